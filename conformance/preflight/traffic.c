#include "conformance/preflight/traffic.h"

#include <stdlib.h>
#include <sys/param.h>

#include "kw_messages.h"
#include "lib/config/parse.h"
#include "lib/text/array.h"

/* Room for the descriptions of about 50,000 uses. */
enum { INDEX_BYTES_MAX = 4 << 20 };

static bool is_removed(const struct cf_traffic *traffic, int api, int version)
{
	struct fb_range served = fb_release_api_versions(traffic->release, api);

	/* The tables are those of 4.0.0. Its first patch restored these versions (KAFKA-19444). */
	if (api == KW_API_JoinGroup && traffic->release_version >= CF_KAFKA(4, 0, 1) &&
	    traffic->release_version < CF_KAFKA(4, 1, 0))
		return false;
	/* The only APIs that were removed whole are those of ZooKeeper's controller, which is no client. */
	return served.max >= 0 && version < served.min;
}

/* Before 2.6.1, librdkafka repeats its nonce in SCRAM's final message, which Kafka 4 rejects. */
static bool repeats_nonce(struct kw_str librdkafka)
{
	char text[sizeof "99.99.99-"];

	snprintf(text, sizeof text, "%.*s", FB_STR(librdkafka));
	return cf_kafka_version(text) && cf_kafka_version(text) < CF_KAFKA(2, 6, 1);
}

static bool may_be_affected(const struct cf_traffic *traffic, const struct cf_sighting *seen)
{
	if (seen->kind == CF_USES_API)
		return is_removed(traffic, seen->api, seen->version);
	return (seen->kind != CF_LOGS_IN && seen->kind != CF_USES_SASL_LISTENER) || repeats_nonce(seen->value);
}

static const char *copy(struct cf_snapshot *snapshot, struct kw_str text)
{
	return text.n > 0 ? cf_snapshot_text(snapshot, "%.*s", FB_STR(text)) : "";
}

static void add_use(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const struct cf_sighting *seen,
		    const char *key)
{
	if (traffic->index_bytes > INDEX_BYTES_MAX) {
		if (!traffic->is_full)
			cf_snapshot_miss_as(snapshot, "there are too many clients to list",
					    cf_snapshot_text(snapshot, "clients after the first %zu", traffic->n),
					    "give fewer or shorter files at a time");
		traffic->is_full = true;
		return;
	}
	if (!traffic->index)
		traffic->index = json_object();
	if (!KT_RESERVE(traffic->uses, traffic->capacity, traffic->n + 1) ||
	    json_object_set_new_nocheck(traffic->index, key, json_integer((json_int_t)traffic->n))) {
		snapshot->arena.failed = true;
		return;
	}
	traffic->index_bytes += strlen(key);
	traffic->uses[traffic->n++] = (struct cf_use){
		.kind = seen->kind,
		.id = copy(snapshot, seen->id),
		.address = copy(snapshot, seen->address),
		.principal = copy(snapshot, seen->principal),
		.api = seen->api,
		.version = seen->version,
		.name = copy(snapshot, seen->name),
		.value = copy(snapshot, seen->value),
		.ahead_ms = seen->ahead_ms,
	};
}

void cf_traffic_add(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const struct cf_sighting *seen)
{
	char *key;

	if (!may_be_affected(traffic, seen))
		return;
	if (asprintf(&key, "%d %d %d %.*s\n%.*s\n%.*s\n%.*s\n%.*s", seen->kind, seen->api, seen->version,
		     FB_STR(seen->id), FB_STR(seen->address), FB_STR(seen->principal), FB_STR(seen->name),
		     FB_STR(seen->value)) < 0) {
		snapshot->arena.failed = true;
		return;
	}
	json_t *position = json_object_get(traffic->index, key);

	if (position) {
		struct cf_use *use = &traffic->uses[json_integer_value(position)];

		use->ahead_ms = MAX(use->ahead_ms, seen->ahead_ms);
	} else {
		add_use(traffic, snapshot, seen, key);
	}
	free(key);
}

/* A binding reports either its own version, followed by "-rdkafka-" or "-librdkafka-" and the library's, or only the
 * library's. A framework puts its version before those, as in "v2.4.0-rdkafka-ruby-v0.15.1-librdkafka-v2.3.0". */
struct kw_str cf_librdkafka_version(struct kw_str software, struct kw_str version)
{
	static const char separator[] = "rdkafka-";
	const int32_t n = sizeof separator - 1;

	for (int32_t at = version.n - 1; at >= n; at--) {
		if (memcmp(version.s + at - n, separator, (size_t)n) != 0)
			continue;
		at += version.s[at] == 'v';
		return (struct kw_str){version.s + at, version.n - at};
	}
	if (kw_str_is(software, "librdkafka") || kw_str_is(software, "confluent-kafka-go") ||
	    kw_str_is(software, "confluent-kafka-dotnet"))
		return version;
	return KW_NULL_STR;
}

void cf_traffic_fini(struct cf_traffic *traffic)
{
	free(traffic->uses);
	json_decref(traffic->index);
}
