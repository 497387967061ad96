/* A schema keeps all its references in one list, but a registry names with each only those that it uses itself, and
 * deserializers load them in that order. So a source is taken to use the references whose names occur in it. One too
 * many does no harm, and one that would close a cycle is left out. Each reference gets a subject of its own. */
#include "lib/payload/registry_pages.h"

#include <stdlib.h>

#include "lib/text/base64.h"

#define SERIALIZED "serializedSchema"

enum { SUBJECT_SIZE = KP_ID_TEXT_SIZE + 32, PATH_SIZE = SUBJECT_SIZE + 32 };
enum progress { UNSEEN, OPEN, PUBLISHED };

struct publisher {
	json_t *pages;
	const struct kp_schema *schema;
	char id[KP_ID_TEXT_SIZE];
	enum progress references[KP_REFERENCES_MAX + 1];
};

static json_t *page_of(struct publisher *publisher, const struct kp_source *source);

/* An Avro type can be named without its namespace, and a $ref relative to its file. */
static bool mentions(enum kp_format format, struct kw_slice content, const char *name)
{
	const char *separator = strrchr(name, format == KP_AVRO ? '.' : '/'), *text = (const char *)content.p;

	if (format == KP_PROTOBUF)
		return content.n > 0 && memmem(content.p, content.n, name, strlen(name));
	name = separator ? separator + 1 : name;
	for (const char *at = text; *name && (at = strstr(at, name)); at++)
		if (at > text && strchr("\"./", at[-1]) && strchr("\"#", at[strlen(name)]))
			return true;
	return false;
}

/* Returns the element of "references". */
static json_t *publish_reference(struct publisher *publisher, const struct kp_source *source, size_t index)
{
	char subject[SUBJECT_SIZE], path[PATH_SIZE];

	snprintf(subject, sizeof subject, "schema-%s-reference-%zu", publisher->id, index + 1);
	snprintf(path, sizeof path, "subjects/%s/versions/1", subject);
	if (publisher->references[index] == UNSEEN) {
		json_t *page;

		publisher->references[index] = OPEN;
		page = page_of(publisher, source);
		publisher->references[index] = PUBLISHED;
		/* Clients cache it under its id, which must not be that of a record's schema. */
		json_object_update_new(page, json_pack("{s:s, s:i, s:i}", "subject", subject, "version", 1, "id",
						       INT32_MAX - 1 - (int)json_object_size(publisher->pages)));
		json_object_set_new(publisher->pages, path, page);
	}
	return json_pack("{s:s, s:s, s:i}", "name", source->name, "subject", subject, "version", 1);
}

static json_t *base64_of(struct kw_slice bytes)
{
	char *text = calloc(1, kt_base64_len(bytes.n, false) + 1);
	json_t *json;

	if (text)
		kt_base64_encode(bytes.p, bytes.n, false, text);
	json = json_string(text);
	free(text);
	return json;
}

static json_t *page_of(struct publisher *publisher, const struct kp_source *source)
{
	const struct kp_schema *schema = publisher->schema;
	struct kw_slice content = {(const uint8_t *)source->text, source->n};
	json_t *references = json_array(), *page;
	struct kw_arena arena = {0};
	size_t i = 0;

	if (schema->proto)
		content = kp_proto_descriptor(source, &arena);
	for (const struct kp_source *other = schema->sources.first->next; other; other = other->next, i++) {
		bool is_left_over = source == schema->sources.first && publisher->references[i] == UNSEEN;

		if (is_left_over ||
		    (publisher->references[i] != OPEN && mentions(schema->format, content, other->name)))
			json_array_append_new(references, publish_reference(publisher, other, i));
	}
	page = json_pack("{s:s, s:s, s:o, s:o*}", "schemaType", kp_schema_types[schema->format], "schema", source->text,
			 "references", references, SERIALIZED, schema->proto ? base64_of(content) : NULL);
	kw_arena_fini(&arena);
	return page;
}

/* An incident does not say whether a schema is that of keys or of values. */
static void add_owners(json_t *pages, const char *id, const char *topic)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof path, "schemas/ids/%s/versions", id);
	json_object_set_new(pages, path,
			    json_pack("[{s:s+, s:i}, {s:s+, s:i}]", "subject", topic, "-value", "version", 1, "subject",
				      topic, "-key", "version", 1));
}

int kp_pages_add(json_t *pages, const struct kp_folder *folder, const char *topic, struct kt_err *err)
{
	for (size_t i = 0; i < folder->n; i++) {
		const struct kp_folder_entry *entry = &folder->v[i];
		struct publisher publisher = {.pages = pages, .schema = entry->schema};
		char path[PATH_SIZE];
		const char *earlier;

		snprintf(path, sizeof path, "schemas/%s/%s", entry->id.is_guid ? "guids" : "ids",
			 kp_id_text(&entry->id, publisher.id));
		earlier = json_string_value(json_object_get(json_object_get(pages, path), "schema"));
		if (earlier && strcmp(earlier, entry->schema->sources.first->text) != 0)
			kt_fail(err, KT_EUSAGE, "the id %s already has another schema", publisher.id);
		if (earlier)
			continue;
		json_object_set_new(pages, path, page_of(&publisher, entry->schema->sources.first));
		if (!entry->id.is_guid)
			add_owners(pages, publisher.id, topic);
	}
	return err->code;
}

json_t *kp_pages_get(const json_t *pages, const char *path, bool serialized)
{
	json_t *page;

	if (strcmp(path, "schemas/types") == 0)
		return json_pack("[s, s, s]", kp_schema_types[KP_AVRO], kp_schema_types[KP_PROTOBUF],
				 kp_schema_types[KP_JSON]);
	page = json_deep_copy(json_object_get(pages, path));
	if (serialized && json_object_get(page, SERIALIZED))
		json_object_set(page, "schema", json_object_get(page, SERIALIZED));
	json_object_del(page, SERIALIZED);
	return page;
}
