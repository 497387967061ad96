#include "lib/payload/registry_api.h"

#include "lib/text/near.h"

#define OWNERS_PATH "/schemas/ids/%s/versions?deleted=true"
#define VERSION_PATH "/subjects/%s/versions/%s?deleted=true"

enum { SUBJECT_SIZE = 1024 };

struct fetch {
	struct kp_http *http;
	const char *subject; /* selects the context; may be NULL */
	struct kt_err *err;
};

static int get_version(const struct fetch *fetch, const char *subject, json_int_t version, json_t **json,
		       struct kt_err *err)
{
	char number[24];

	snprintf(number, sizeof number, "%lld", version);
	return kp_http_get(fetch->http, VERSION_PATH, subject, version < 0 ? "latest" : number, json, err);
}

/* A subject in a context is written ":.context:name". Returns the length of the part before the name. */
static int context_length(const char *subject)
{
	const char *colon = subject && strncmp(subject, ":.", 2) == 0 ? strchr(subject + 1, ':') : NULL;

	return colon ? (int)(colon + 1 - subject) : 0;
}

/* ---- schemas ---- */

/* Adds a schema's text, and then its references, which are relative to the context of its subject `owner`. */
static int add_source(const struct fetch *fetch, struct kp_sources *sources, const char *name, const char *owner,
		      json_t *json)
{
	json_t *text = json_object_get(json, "schema"), *reference, *referred;
	char qualified[SUBJECT_SIZE];
	const char *subject;
	json_int_t version;
	size_t i;

	if (!json_is_string(text))
		return kt_fail(fetch->err, KT_EPEER, "the registry's response has no schema");
	if (!kp_sources_add(sources, name, json_string_value(text), json_string_length(text), fetch->err))
		return fetch->err->code;
	json_array_foreach (json_object_get(json, "references"), i, reference) {
		struct kt_err why = {0};

		if (json_unpack(reference, "{s:s, s:s, s:I}", "name", &name, "subject", &subject, "version", &version))
			return kt_fail(fetch->err, KT_EPEER,
				       "the registry's response has a malformed schema reference");
		if (kp_sources_find(sources, name))
			continue;
		snprintf(qualified, sizeof qualified, "%.*s%s", context_length(subject) ? 0 : context_length(owner),
			 owner ? owner : "", subject);
		if (get_version(fetch, qualified, version, &referred, &why))
			return kt_fail(fetch->err, why.code == KT_ENET ? KT_ENET : KT_EPEER,
				       "cannot fetch the referenced schema '%.100s': %s", name, why.text);
		add_source(fetch, sources, name, qualified, referred);
		json_decref(referred);
		if (fetch->err->code)
			return fetch->err->code;
	}
	return 0;
}

/* A server without the route for GUIDs has none of them, provided that it is a registry at all. */
static int get_schema(const struct fetch *fetch, const struct kp_id *id, json_t **json)
{
	char text[KP_ID_TEXT_SIZE];
	struct kt_err why = {0};
	int rc = KT_EABSENT;

	kp_id_text(id, text);
	if (fetch->subject && !id->is_guid)
		rc = kp_http_get(fetch->http, "/schemas/ids/%s?subject=%s", text, fetch->subject, json, &why);
	/* A registry may take the subject for a filter. */
	if (rc == KT_EABSENT) {
		kt_err_init(&why);
		rc = kp_http_get(fetch->http, id->is_guid ? "/schemas/guids/%s" : "/schemas/ids/%s", text, NULL, json,
				 &why);
	}
	if (rc != KT_EUNKNOWN || !id->is_guid)
		return rc ? kt_fail(fetch->err, rc, "%s", why.text) : 0;
	rc = get_schema(fetch, &(struct kp_id){.number = INT32_MAX}, json);
	json_decref(*json);
	*json = NULL;
	return rc ? rc : kt_fail(fetch->err, KT_EABSENT, "the schema registry does not support schema GUIDs");
}

/* Whether a list of the schema's rule set has an enabled rule that changes the data. */
static bool transforms(json_t *schema, const char *list)
{
	json_t *rule;
	size_t i;

	json_array_foreach (json_object_get(json_object_get(schema, "ruleSet"), list), i, rule) {
		const char *kind = json_string_value(json_object_get(rule, "kind"));

		if (!json_is_true(json_object_get(rule, "disabled")) && (!kind || strcmp(kind, "CONDITION") != 0))
			return true;
	}
	return false;
}

int kp_fetch_schema(struct kp_http *http, const struct kp_id *id, const char *subject, struct kp_schema **schema,
		    struct kt_err *err)
{
	const struct fetch fetch = {http, subject, err};
	struct kp_sources sources = {.registered = true};
	struct kt_err why = {0};
	int format = KP_AVRO;
	bool transforms_fields;
	const char *type;
	json_t *json;

	*schema = NULL;
	if (get_schema(&fetch, id, &json))
		return err->code;
	type = json_string_value(json_object_get(json, "schemaType"));
	if (type && *type && kt_choose(type, kp_schema_types, &format, NULL))
		kt_fail(err, KT_ESYNTAX, "the schema type '%.40s' is not supported", type);
	else if (transforms(json, "encodingRules"))
		kt_fail(err, KT_ESYNTAX,
			"the schema has an encoding rule, such as payload encryption, so the data cannot be read");
	else
		add_source(&fetch, &sources, "", json_string_value(json_object_get(json, "subject")), json);
	transforms_fields = transforms(json, "domainRules");
	json_decref(json);
	if (err->code)
		kw_arena_fini(&sources.arena);
	else if (!(*schema = kp_schema_new((enum kp_format)format, &sources, &why)))
		kt_fail(err, KT_ESYNTAX, "cannot load the schema as %s: %s", kp_format_names[format], why.text);
	else
		(*schema)->transforms_fields = transforms_fields;
	return err->code;
}

/* ---- subjects ---- */

static bool is_listed(const char *subject, const char *const *subjects, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(subject, subjects[i]) == 0 || strcmp(subject + context_length(subject), subjects[i]) == 0)
			return true;
	return false;
}

static int search_owners(const struct fetch *fetch, json_t *owners, const char *const *subjects, size_t n)
{
	const char *subject = NULL;
	json_t *owner;
	size_t i;

	/* Every schema has a subject, but permissions may hide it. */
	if (json_array_size(owners) == 0)
		return kt_fail(fetch->err, KT_EPEER,
			       "the registry lists no subject for the schema; check the registry user's permissions");
	json_array_foreach (owners, i, owner) {
		if (!(subject = json_string_value(json_object_get(owner, "subject"))))
			return kt_fail(fetch->err, KT_EPEER, "the registry's list of subjects is malformed");
		if (is_listed(subject, subjects, n))
			return 0;
	}
	return kt_fail(fetch->err, KT_EABSENT, "%s", subject);
}

static bool is_same(json_t *version, const struct kp_id *id, const struct kp_schema *schema)
{
	const char *guid = json_string_value(json_object_get(version, "guid"));
	const char *text = json_string_value(json_object_get(version, "schema"));
	struct kp_id other;

	if (!id->is_guid)
		return json_integer_value(json_object_get(version, "id")) == id->number;
	if (guid && kp_id_parse(guid, &other))
		return kp_id_compare(id, &other) == 0;
	return text && strcmp(text, schema->sources.first->text) == 0;
}

/* Looks through the versions of one subject, newest first. */
static bool search_subject(const struct fetch *fetch, const char *subject, const struct kp_id *id,
			   const struct kp_schema *schema)
{
	struct kt_err why = {0};
	json_t *versions, *version;
	bool found = false;

	kp_http_get(fetch->http, "/subjects/%s/versions?deleted=true", subject, NULL, &versions, &why);
	if (versions && !json_is_array(versions))
		kt_fail(&why, KT_EPEER, "the registry's list of the subject's versions is not a JSON array");
	for (size_t i = json_array_size(versions); i-- > 0 && !found && (!why.code || why.code == KT_EABSENT);) {
		kt_err_init(&why);
		get_version(fetch, subject, json_integer_value(json_array_get(versions, i)), &version, &why);
		found = is_same(version, id, schema);
		if (version && !json_is_integer(json_object_get(version, "id")) && !found)
			kt_fail(&why, KT_EPEER, "the registry returned a subject version without a schema id");
		json_decref(version);
	}
	json_decref(versions);
	if (why.code && why.code != KT_EABSENT)
		kt_fail(fetch->err, why.code, "%s", why.text);
	return found;
}

/* One request answers for an id. A GUID has no such route, and some registries have none at all. */
int kp_fetch_membership(struct kp_http *http, const struct kp_id *id, const struct kp_schema *schema,
			const char *const *subjects, size_t n, const char *topic_subject, struct kt_err *err)
{
	const struct fetch fetch = {http, topic_subject, err};
	const char *path = topic_subject ? OWNERS_PATH "&subject=%s" : OWNERS_PATH;
	char text[KP_ID_TEXT_SIZE];
	struct kt_err why = {0};
	json_t *owners;
	int rc =
		id->is_guid ? KT_EUNKNOWN : kp_http_get(http, path, kp_id_text(id, text), topic_subject, &owners, &why);

	if (rc == 0) {
		rc = search_owners(&fetch, owners, subjects, n);
		json_decref(owners);
		return rc;
	}
	if (rc != KT_EUNKNOWN && rc != KT_EABSENT)
		return kt_fail(err, rc, "%s", why.text);
	for (size_t i = 0; i < n && !err->code; i++)
		if (search_subject(&fetch, subjects[i], id, schema))
			return 0;
	return err->code ? err->code : kt_fail(err, KT_EABSENT, "%s", "");
}
