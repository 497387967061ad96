#include "conformance/inspect/rejections.h"

#include "conformance/inspect/recorded.h"
#include "kw_messages.h"
#include "lib/config/configdef.h"
#include "lib/config/features.h"
#include "lib/wire/errors.h"

enum { CLIENT_ID_SHOWN = 100 };

#define CONFIG "the topic config "
#define COMPACTION CONFIG "cleanup.policy=compact (for a record without a key)"
#define INFLATION "max.decompressed.message.bytes"
#define VALIDATOR "a record validator"
#define DAMAGE "damage to its bytes after the point of capture"

/* What makes Kafka return this error for a batch that was captured well-formed; NULL if it is not about the content.
 * For a missing key, releases before 2.4 return CORRUPT_MESSAGE. */
static const char *content_cause(int code, struct cf_rejected_content batch)
{
	switch (code) {
	case KW_ERR_INVALID_TIMESTAMP:
		return CONFIG "message.timestamp.before.max.ms or message.timestamp.after.max.ms (up to Kafka 3.9 "
			      "also message.timestamp.difference.max.ms)";
	case KW_ERR_MESSAGE_TOO_LARGE:
		return CONFIG "max.message.bytes";
	case KW_ERR_RECORD_LIST_TOO_LARGE:
		return CONFIG "segment.bytes";
	case KW_ERR_INVALID_RECORD:
		if (batch.lacks_key)
			return batch.is_compressed ? COMPACTION ", " INFLATION " or " VALIDATOR
						   : COMPACTION " or " VALIDATOR;
		return batch.is_compressed ? VALIDATOR " or " CONFIG INFLATION : VALIDATOR;
	case KW_ERR_CORRUPT_MESSAGE:
		return batch.lacks_key ? DAMAGE " or, before Kafka 2.4, " COMPACTION : DAMAGE;
	case KW_ERR_UNSUPPORTED_COMPRESSION_TYPE:
		return CONFIG "compression.type";
	case KW_ERR_UNSUPPORTED_FOR_MESSAGE_FORMAT:
		return CONFIG "message.format.version";
	default:
		return NULL;
	}
}

bool cf_blames_content(int code)
{
	return content_cause(code, (struct cf_rejected_content){0}) != NULL;
}

void cf_inspect_rejection(struct cf_inspector *inspector, int api, const char *outcome)
{
	const char *name = kw_api_name(api);

	if (inspector->recorded)
		inspector->recorded->has_rejection = true;
	if (inspector->rejections++ == 0)
		snprintf(inspector->rejection, sizeof inspector->rejection, "%s got %s", name ? name : "a request",
			 outcome ? outcome : "an unknown error");
}

void cf_inspect_error_code(struct cf_inspector *inspector, const struct cf_place *place, int api, int code)
{
	struct cf_rejected_content batch =
		inspector->recorded ? inspector->recorded->rejected : (struct cf_rejected_content){true, true};
	const char *cause =
		api == KW_API_Produce && inspector->request_seemed_valid ? content_cause(code, batch) : NULL;
	char text[300];

	if (api == KW_API_Produce && (code == KW_ERR_NONE || code == KW_ERR_DUPLICATE_SEQUENCE_NUMBER))
		inspector->has_written = true;
	else if (api == KW_API_Produce)
		inspector->write_error = code;
	if (!inspector->asked || cf_is_routine(api, code))
		return;
	if (!cause) {
		cf_inspect_rejection(inspector, api, kw_error_name(code));
		return;
	}
	if (*cf_recorded_message(inspector->recorded, code))
		snprintf(text, sizeof text, "the broker rejected a batch with %s (%d): %.220s", kw_error_name(code),
			 code, cf_recorded_message(inspector->recorded, code));
	else
		snprintf(text, sizeof text, "the broker rejected a batch with %s (%d), which %s can cause",
			 kw_error_name(code), code, cause);
	kt_clean(text);
	cf_inspect_fault(inspector, place, NULL, "", text, code);
}

static struct fb_range served_versions(const struct cf_inspector *inspector, int api)
{
	return fb_release_api_versions(fb_release_find(inspector->asked->release->name), api);
}

const char *cf_client_text(const struct cf_inspector *inspector, char text[CF_CLIENT_TEXT_SIZE])
{
	struct kw_slice id = inspector->client_id;

	*text = '\0';
	if (id.n)
		snprintf(text, CF_CLIENT_TEXT_SIZE, " (client id \"%.*s\")",
			 id.n < CLIENT_ID_SHOWN ? (int)id.n : CLIENT_ID_SHOWN, (const char *)id.p);
	kt_clean(text);
	return text;
}

void cf_unserved_text(const struct cf_inspector *inspector, int api, int version, char *text, size_t size)
{
	const char *release = inspector->asked->release->name;
	struct fb_range served = served_versions(inspector, api);
	char client[CF_CLIENT_TEXT_SIZE];

	cf_client_text(inspector, client);
	if (served.max < 0)
		snprintf(text, size, "Kafka %s does not support %s v%d or any other version%s", release,
			 kw_api_name(api), version, client);
	else
		snprintf(text, size, "Kafka %s supports %s v%d to v%d, not v%d%s", release, kw_api_name(api),
			 served.min, served.max, version, client);
}

/* A version that is too new is no fault, because its client would negotiate an older one. */
void cf_inspect_request_version(struct cf_inspector *inspector, int api, int version)
{
	char text[300];

	if (!inspector->asked || inspector->asked->any_release)
		return;
	struct fb_range served = served_versions(inspector, api);

	if (served.max >= 0 && version >= served.min)
		return;
	cf_unserved_text(inspector, api, version, text, sizeof text);
	cf_inspect_fault(inspector, &(struct cf_place){.none = true}, NULL, "", text, KW_ERR_UNSUPPORTED_VERSION);
}

static void check_topic_config(struct cf_inspector *inspector, const struct fb_configdefs *defs, const char *topic,
			       json_t *config)
{
	const char *name = cf_text(config, "name");
	char text[300];

	if (cf_integer(config, "configOperation", CF_CONFIG_SET) != CF_CONFIG_SET ||
	    fb_configdef_find(defs, FB_TOPIC, kw_str(name)))
		return;
	snprintf(text, sizeof text, "Kafka %s has no topic config %.100s, which the request sets on topic %.100s",
		 inspector->asked->release->name, name, topic);
	kt_clean(text);
	cf_inspect_fault(inspector, &(struct cf_place){.none = true}, NULL, "", text, KW_ERR_INVALID_CONFIG);
}

void cf_inspect_request_configs(struct cf_inspector *inspector, int api, struct kw_slice frame)
{
	bool creates = api == KW_API_CreateTopics;
	struct fb_configdefs *defs;
	json_t *request, *resource, *config;
	size_t i, k;

	if (!inspector->asked || inspector->asked->any_release ||
	    (!creates && api != KW_API_AlterConfigs && api != KW_API_IncrementalAlterConfigs))
		return;
	request = cf_request_decode(frame.p, frame.n).body;
	defs = fb_configdefs_new_as_of(inspector->asked->release->name);
	json_array_foreach (defs ? json_object_get(request, creates ? "topics" : "resources") : NULL, i, resource)
		if (creates || cf_integer(resource, "resourceType", 0) == CF_CONFIG_TOPIC)
			json_array_foreach (json_object_get(resource, "configs"), k, config)
				check_topic_config(inspector, defs,
						   cf_text(resource, creates ? "name" : "resourceName"), config);
	fb_configdefs_free(defs);
	json_decref(request);
}
