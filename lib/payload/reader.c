#include "lib/payload/reader.h"

#include <pthread.h>
#include <stdlib.h>
#include <uthash.h>

#include "lib/payload/avro.h"

struct resolution {
	const struct kp_schema *writer;
	struct kp_schema resolved; /* its `avro` is NULL if a limit was reached */
	UT_hash_handle hh;
};

struct kp_reader {
	const struct kp_schema *schema;
	pthread_mutex_t lock; /* of the rest */
	struct kw_arena arena;
	struct resolution *resolutions;
};

struct kp_reader *kp_reader_new(const struct kp_schema *schema)
{
	struct kp_reader *reader = calloc(1, sizeof *reader);

	if (!reader)
		return NULL;
	reader->schema = schema;
	reader->arena.limit = KP_COMPILED_MAX;
	pthread_mutex_init(&reader->lock, NULL);
	return reader;
}

void kp_reader_free(struct kp_reader *reader)
{
	if (!reader)
		return;
	HASH_CLEAR(hh, reader->resolutions);
	kw_arena_fini(&reader->arena);
	pthread_mutex_destroy(&reader->lock);
	free(reader);
}

static const struct kp_schema *resolve_once(struct kp_reader *reader, const struct kp_schema *writer)
{
	struct resolution *found;

	pthread_mutex_lock(&reader->lock);
	HASH_FIND_PTR(reader->resolutions, &writer, found);
	if (!found && (found = kw_alloc(&reader->arena, sizeof *found))) {
		found->writer = writer;
		found->resolved = *writer;
		found->resolved.avro = kp_avro_resolve(writer->avro, reader->schema->avro, &reader->arena);
		HASH_ADD_PTR(reader->resolutions, writer, found);
	}
	pthread_mutex_unlock(&reader->lock);
	return found && found->resolved.avro ? &found->resolved : NULL;
}

bool kp_reader_diagnose(struct kp_reader *reader, const struct kp_type *writer, const uint8_t *p, size_t n,
			struct kp_fault *fault)
{
	struct kp_type resolved = *writer;
	struct kp_fault own;

	if (!writer->schema->avro)
		return KP_FAIL_AS(KP_INCOMPATIBLE, fault, NULL, 0, "the writer's schema is not Avro");
	/* Deserializers return such bytes without decoding them. */
	if (writer->framed && writer->schema->avro->kind == KP_AVRO_BYTES)
		return true;
	resolved.schema = resolve_once(reader, writer->schema);
	if (!resolved.schema)
		return KP_FAIL_AS(
			KP_UNDECIDED, fault, NULL, 0,
			"validation stopped: resolving the reader's schema takes more than %d levels or %d MiB",
			KP_AVRO_DEPTH, KP_COMPILED_MAX >> 20);
	if (kp_type_diagnose(&resolved, p, n, fault))
		return true;
	if (fault->cause != KP_UNREADABLE)
		return false;
	if (kp_type_diagnose(writer, p, n, &own) || own.cause != KP_UNREADABLE)
		fault->cause = KP_INCOMPATIBLE;
	else
		*fault = own;
	return false;
}
