#include "lib/payload/reader.h"

#include <pthread.h>
#include <stdlib.h>
#include <uthash.h>

#include "lib/payload/avro.h"

struct resolution {
	const struct kp_schema *writer;
	struct kw_arena arena;
	struct kp_schema resolved, structure; /* their `avro` is NULL if a limit was reached */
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
	pthread_mutex_init(&reader->lock, NULL);
	return reader;
}

void kp_reader_free(struct kp_reader *reader)
{
	if (!reader)
		return;
	for (struct resolution *each = reader->resolutions; each; each = each->hh.next)
		kw_arena_fini(&each->arena);
	HASH_CLEAR(hh, reader->resolutions);
	kw_arena_fini(&reader->arena);
	pthread_mutex_destroy(&reader->lock);
	free(reader);
}

static const struct resolution *resolve_once(struct kp_reader *reader, const struct kp_schema *writer)
{
	struct resolution *found;

	pthread_mutex_lock(&reader->lock);
	HASH_FIND_PTR(reader->resolutions, &writer, found);
	if (!found && (found = kw_alloc(&reader->arena, sizeof *found))) {
		found->writer = writer;
		found->arena.limit = KP_COMPILED_MAX;
		found->resolved = found->structure = *writer;
		found->resolved.avro = kp_avro_resolve(writer->avro, reader->schema->avro, &found->arena);
		found->structure.avro = kp_avro_resolve(writer->avro, NULL, &found->arena);
		HASH_ADD_PTR(reader->resolutions, writer, found);
	}
	pthread_mutex_unlock(&reader->lock);
	return found && found->resolved.avro && found->structure.avro ? found : NULL;
}

static bool is_unreadable(struct kp_type type, const struct kp_schema *schema, const uint8_t *p, size_t n,
			  struct kp_fault *fault)
{
	type.schema = schema;
	return !kp_type_diagnose(&type, p, n, fault) && fault->cause == KP_UNREADABLE;
}

bool kp_reader_diagnose(struct kp_reader *reader, const struct kp_type *writer, const uint8_t *p, size_t n,
			struct kp_fault *fault)
{
	struct kp_type resolved = *writer;
	const struct resolution *resolution;
	struct kp_fault own;

	if (!writer->schema->avro)
		return KP_FAIL_AS(KP_INCOMPATIBLE, fault, NULL, 0, "the writer's schema is not Avro");
	resolution = resolve_once(reader, writer->schema);
	if (!resolution)
		return KP_FAIL_AS(
			KP_UNDECIDED, fault, NULL, 0,
			"validation stopped: resolving the reader's schema takes more than %d levels or %d MiB",
			KP_AVRO_DEPTH, KP_COMPILED_MAX >> 20);
	resolved.schema = &resolution->resolved;
	/* Such bytes have no length and are not decoded, so only their type can be wrong. */
	resolved.framed &= writer->schema->avro->kind == KP_AVRO_BYTES;
	if (resolved.framed && resolved.schema->avro->kind != KP_AVRO_MISMATCH)
		return true;
	if (kp_type_diagnose(&resolved, p, n, fault))
		return true;
	if (fault->cause != KP_UNREADABLE)
		return false;
	/* Bad content in another field may be in one that the consumer never decodes. */
	if ((is_unreadable(*writer, writer->schema, p, n, &own) && own.at == fault->at) ||
	    is_unreadable(resolved, &resolution->structure, p, n, &own))
		*fault = own;
	else
		fault->cause = KP_INCOMPATIBLE;
	return false;
}
