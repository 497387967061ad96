#include "conformance/inspect/rejections.h"

#include "kw_messages.h"
#include "lib/config/features.h"
#include "lib/wire/errors.h"

enum { CLIENT_ID_SHOWN = 100 };

/* Clients meet these in a healthy cluster, and retry or expect them. */
static bool is_routine(int api, int code)
{
	switch (code) {
	case KW_ERR_NONE:
	case KW_ERR_OFFSET_OUT_OF_RANGE:
	case KW_ERR_UNKNOWN_TOPIC_OR_PARTITION:
	case KW_ERR_UNKNOWN_TOPIC_ID:
	case KW_ERR_INCONSISTENT_TOPIC_ID:
	case KW_ERR_LEADER_NOT_AVAILABLE:
	case KW_ERR_NOT_LEADER_OR_FOLLOWER:
	case KW_ERR_REPLICA_NOT_AVAILABLE:
	case KW_ERR_BROKER_NOT_AVAILABLE:
	case KW_ERR_REQUEST_TIMED_OUT:
	case KW_ERR_NETWORK_EXCEPTION:
	case KW_ERR_FENCED_LEADER_EPOCH:
	case KW_ERR_UNKNOWN_LEADER_EPOCH:
	case KW_ERR_OFFSET_NOT_AVAILABLE:
	case KW_ERR_OFFSET_MOVED_TO_TIERED_STORAGE:
	case KW_ERR_NOT_CONTROLLER:
	case KW_ERR_REBOOTSTRAP_REQUIRED:
	case KW_ERR_THROTTLING_QUOTA_EXCEEDED:
	case KW_ERR_COORDINATOR_LOAD_IN_PROGRESS:
	case KW_ERR_COORDINATOR_NOT_AVAILABLE:
	case KW_ERR_NOT_COORDINATOR:
	case KW_ERR_MEMBER_ID_REQUIRED:
	case KW_ERR_REBALANCE_IN_PROGRESS:
	case KW_ERR_ILLEGAL_GENERATION:
	case KW_ERR_UNKNOWN_MEMBER_ID:
	case KW_ERR_FENCED_MEMBER_EPOCH:
	case KW_ERR_STALE_MEMBER_EPOCH:
	case KW_ERR_GROUP_ID_NOT_FOUND:
	case KW_ERR_UNSTABLE_OFFSET_COMMIT:
	case KW_ERR_CONCURRENT_TRANSACTIONS:
	case KW_ERR_DUPLICATE_SEQUENCE_NUMBER:
	case KW_ERR_OPERATION_NOT_ATTEMPTED:
	case KW_ERR_FETCH_SESSION_ID_NOT_FOUND:
	case KW_ERR_INVALID_FETCH_SESSION_EPOCH:
	case KW_ERR_SHARE_SESSION_NOT_FOUND:
	case KW_ERR_INVALID_SHARE_SESSION_EPOCH:
	case KW_ERR_UNKNOWN_SUBSCRIPTION_ID:
	case KW_ERR_TOPIC_ALREADY_EXISTS:
	case KW_ERR_ELECTION_NOT_NEEDED:
		return true;
	case KW_ERR_UNSUPPORTED_VERSION:
		return api == KW_API_ApiVersions;
	default:
		return false;
	}
}

/* The topic configs with which Kafka returns this error for a well-formed batch; NULL if it is not about the content.
 */
static const char *content_cause(int code)
{
	switch (code) {
	case KW_ERR_INVALID_TIMESTAMP:
		return "message.timestamp.before.max.ms or message.timestamp.after.max.ms (up to Kafka 3.9 "
		       "also message.timestamp.difference.max.ms)";
	case KW_ERR_MESSAGE_TOO_LARGE:
		return "max.message.bytes";
	case KW_ERR_RECORD_LIST_TOO_LARGE:
		return "segment.bytes";
	case KW_ERR_INVALID_RECORD:
	case KW_ERR_CORRUPT_MESSAGE:
		return "cleanup.policy=compact (for a record without a key), max.decompressed.message.bytes "
		       "or a record validator";
	case KW_ERR_UNSUPPORTED_COMPRESSION_TYPE:
		return "compression.type";
	case KW_ERR_UNSUPPORTED_FOR_MESSAGE_FORMAT:
		return "message.format.version";
	default:
		return NULL;
	}
}

void cf_inspect_rejection(struct cf_inspector *inspector, int api, const char *outcome)
{
	const char *name = kw_api_name(api);

	if (inspector->rejections++ == 0)
		snprintf(inspector->rejection, sizeof inspector->rejection, "%s got %s", name ? name : "a request",
			 outcome ? outcome : "an unknown error");
}

void cf_inspect_error_code(struct cf_inspector *inspector, const struct cf_place *place, int api, int code)
{
	const char *cause = api == KW_API_Produce && inspector->request_seemed_valid ? content_cause(code) : NULL;
	char text[300];

	if (api == KW_API_Produce && (code == KW_ERR_NONE || code == KW_ERR_DUPLICATE_SEQUENCE_NUMBER))
		inspector->has_written = true;
	else if (api == KW_API_Produce)
		inspector->write_error = code;
	if (!inspector->asked || is_routine(api, code))
		return;
	if (!cause) {
		cf_inspect_rejection(inspector, api, kw_error_name(code));
		return;
	}
	snprintf(text, sizeof text, "the broker rejected a batch with %s (%d), which the topic config %s can cause",
		 kw_error_name(code), code, cause);
	cf_inspect_fault(inspector, place, NULL, "", text, code);
}

static struct fb_range served_versions(const struct cf_inspector *inspector, int api)
{
	return fb_release_api_versions(fb_release_find(inspector->asked->release->name), api);
}

void cf_unserved_text(const struct cf_inspector *inspector, int api, int version, char *text, size_t size)
{
	const char *release = inspector->asked->release->name;
	struct fb_range served = served_versions(inspector, api);
	struct kw_slice id = inspector->client_id;
	char client[CLIENT_ID_SHOWN + sizeof " (client id \"\")"] = "";

	if (id.n)
		snprintf(client, sizeof client, " (client id \"%.*s\")",
			 id.n < CLIENT_ID_SHOWN ? (int)id.n : CLIENT_ID_SHOWN, (const char *)id.p);
	kt_clean(client);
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
