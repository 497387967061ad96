/* A capture has no topic configs, but each accepted or rejected batch bounds them. A limit is assumed only if Kafka's
 * default does not fit, and only if one value separates all accepted batches of the topic from the rejected ones. If
 * none does, the config has changed during the capture or something else, such as a validator, is the cause. */
#include "conformance/pcap/topics.h"

#include <stdlib.h>
#include <sys/param.h>

#include "conformance/pcap/rejected.h"
#include "lib/wire/check.h"
#include "lib/wire/verdict.h"

enum { DEFAULT_MAX_BYTES = 1048588, DEFAULT_AFTER_MS = 3600000, CLOCK_MARGIN_MS = 30000, SECOND_MS = 1000 };
enum { SIGHTINGS_MAX = 20000, SIGHTING_KEY_SIZE = 48 };

/* The largest accepted value, and the smallest rejected one or 0. */
struct bounds {
	int64_t accepted, rejected;
};

struct evidence {
	struct bounds size, ahead, behind; /* in bytes, and in ms from the packet's time */
	int64_t fetched_record;		   /* the largest, uncompressed */
	bool accepts_keyless;
	int keyless_error;
};

struct traits {
	int64_t time_ms, size, record_size, ahead, behind;
	bool has_keyless;
};

static void learn_names(struct cf_seen_topics *topics, json_t *response)
{
	json_t *topic;
	size_t i;

	if (!topics->names)
		topics->names = json_object();
	json_array_foreach (json_object_get(response, "topics"), i, topic)
		if (*cf_text(topic, "name") && *cf_text(topic, "topicId") &&
		    strcmp(cf_text(topic, "topicId"), KW_ZERO_UUID) != 0)
			json_object_set(topics->names, cf_text(topic, "topicId"), json_object_get(topic, "name"));
}

/* A capture that begins mid-stream may have only a topic's id. Kafka's messages often have its name, which serves only
 * as a label, as in "... in topic partition users-0". */
static void learn_name_from_message(struct cf_seen_topics *topics, const struct cf_record_set *set, json_t *result)
{
	const char *name = strstr(cf_result_message(result), "topic partition "), *dash;
	size_t n;

	if (!name || json_object_get(set->topic_json, "name") || json_object_get(topics->names, set->topic))
		return;
	name += strlen("topic partition ");
	n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
	dash = memrchr(name, '-', n);
	if (dash && dash > name && strtol(dash + 1, NULL, 10) == set->partition)
		json_object_set_new(topics->names, set->topic, json_stringn(name, (size_t)(dash - name)));
}

/* A client may write to a topic by name and fetch from it by id, as librdkafka does. Without a Metadata response, only
 * a batch that was written and fetched at the same place shows that the two are one. Memory is bounded, so only the
 * first batches of a capture are remembered. */
struct sighting {
	const char *name, *id; /* of the batch's topic; NULL if not seen */
	bool is_ambiguous;     /* several topics have this batch */
};

static void see_batch(struct cf_seen_topics *topics, const struct cf_record_set *set, const struct kw_batch *batch,
		      int64_t offset)
{
	bool is_id = strcmp(cf_text(set->topic_json, "topicId"), set->topic) == 0;
	char key[SIGHTING_KEY_SIZE];
	struct sighting *sighting;
	const char **topic;

	snprintf(key, sizeof key, "%d %lld %x", (int)set->partition, (long long)offset, (unsigned)batch->crc);
	if (!json_object_get(topics->sightings.index, key) && topics->nsightings[is_id]++ >= SIGHTINGS_MAX)
		return;
	sighting = CF_TABLE_GET(&topics->sightings, struct sighting, "%s", key);
	topic = is_id ? &sighting->id : &sighting->name;
	if (!*topic)
		*topic = cf_table_text(&topics->sightings, set->topic);
	sighting->is_ambiguous |= strcmp(*topic, set->topic) != 0;
}

/* A written batch gets its offset from the `result`, which is NULL for fetched ones. */
static void see_batches(struct cf_seen_topics *topics, const struct cf_record_set *set, json_t *result)
{
	struct kw_set entries = {.p = set->bytes.p, .n = set->bytes.n};
	struct kw_entry entry;
	struct kw_batch batch;

	while (kw_set_next(&entries, &entry, NULL) > 0 && kw_batch_parse(entry.p, entry.size, &batch, NULL) == 0)
		see_batch(topics, set, &batch,
			  cf_integer(json_object_get(result, "at"), "baseOffset", batch.baseOffset));
}

void cf_seen_topics_match_ids(struct cf_seen_topics *topics)
{
	json_t *taken = json_object(), *name;
	const char *id;

	json_object_foreach (topics->names, id, name)
		json_object_set_new(taken, json_string_value(name), json_true());
	for (size_t i = 0; i < topics->sightings.n; i++) {
		const struct sighting *it = topics->sightings.v[i].value;

		if (!it->name || !it->id || it->is_ambiguous || json_object_get(topics->names, it->id) ||
		    json_object_get(taken, it->name))
			continue;
		json_object_set_new(topics->names, it->id, json_string(it->name));
		json_object_set_new(taken, it->name, json_true());
	}
	json_decref(taken);
}

/* ---- evidence ---- */

static int see_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct traits *traits = arg;
	int64_t timestamp = MIN(MAX(item->timestamp, INT64_MIN / 4), INT64_MAX / 4);

	(void)index;
	traits->record_size = MAX(traits->record_size, (int64_t)item->size);
	traits->has_keyless |= item->key.n < 0;
	if (item->timestamp != KW_NO_TIMESTAMP) {
		traits->ahead = MAX(traits->ahead, timestamp - traits->time_ms);
		traits->behind = MAX(traits->behind, traits->time_ms - timestamp);
	}
	return 0;
}

static struct traits traits_of(struct kw_slice records, int64_t time_ms)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct traits traits = {.time_ms = time_ms};
	struct kw_entry entry;
	enum kw_walk why;

	while (kw_set_next(&set, &entry, NULL) > 0) {
		traits.size = MAX(traits.size, (int64_t)entry.size);
		kw_entry_walk(&entry, NULL, see_record, &traits, &why, NULL);
	}
	return traits;
}

bool cf_set_has_keyless(struct kw_slice records)
{
	return traits_of(records, 0).has_keyless;
}

static void tighten(struct bounds *bounds, struct bounds other)
{
	bounds->accepted = MAX(bounds->accepted, other.accepted);
	if (other.rejected && (!bounds->rejected || other.rejected < bounds->rejected))
		bounds->rejected = other.rejected;
}

static void add_evidence(struct evidence *to, const struct evidence *more)
{
	tighten(&to->size, more->size);
	tighten(&to->ahead, more->ahead);
	tighten(&to->behind, more->behind);
	to->fetched_record = MAX(to->fetched_record, more->fetched_record);
	to->accepts_keyless |= more->accepts_keyless;
	if (more->keyless_error)
		to->keyless_error = more->keyless_error;
}

static void note_result(struct cf_seen_topics *topics, const struct cf_record_set *set, int code, int64_t time_ms)
{
	struct traits traits = traits_of(set->bytes, time_ms);
	struct evidence seen = {0};

	if (code == KW_ERR_NONE)
		seen = (struct evidence){.size.accepted = traits.size,
					 .ahead.accepted = traits.ahead,
					 .behind.accepted = traits.behind,
					 .accepts_keyless = traits.has_keyless};
	else if (code == KW_ERR_MESSAGE_TOO_LARGE)
		seen.size.rejected = traits.size;
	else if (code == KW_ERR_INVALID_TIMESTAMP && traits.ahead > traits.behind)
		seen.ahead.rejected = traits.ahead;
	else if (code == KW_ERR_INVALID_TIMESTAMP)
		seen.behind.rejected = traits.behind;
	else if ((code == KW_ERR_INVALID_RECORD || code == KW_ERR_CORRUPT_MESSAGE) && traits.has_keyless &&
		 !cf_set_is_malformed(set->bytes, KW_OLD_PRODUCE))
		seen.keyless_error = code;
	add_evidence(CF_TABLE_GET(&topics->evidence, struct evidence, "%s", set->topic), &seen);
}

void cf_seen_topics_add(struct cf_seen_topics *topics, const struct cf_message *request,
			const struct cf_message *response, int64_t time_ms)
{
	learn_names(topics, response->body);
	for (size_t i = 0; i < request->nsets; i++) {
		const struct cf_record_set *set = &request->sets[i];
		json_t *result = cf_result_of(response->results, set->topic, set->partition);

		if (!result)
			continue;
		learn_name_from_message(topics, set, result);
		note_result(topics, set, cf_result_code(result), time_ms);
	}
}

void cf_seen_topics_add_batches(struct cf_seen_topics *topics, const struct cf_message *request,
				const struct cf_message *response)
{
	for (size_t i = 0; i < request->nsets; i++) {
		json_t *result = cf_result_of(response->results, request->sets[i].topic, request->sets[i].partition);

		if (result && !cf_result_code(result))
			see_batches(topics, &request->sets[i], result);
	}
	for (size_t i = 0; i < response->nsets; i++) {
		const struct cf_record_set *set = &response->sets[i];
		struct evidence seen = {.fetched_record = traits_of(set->bytes, 0).record_size};

		see_batches(topics, set, NULL);
		add_evidence(CF_TABLE_GET(&topics->evidence, struct evidence, "%s", set->topic), &seen);
	}
}

/* ---- configs ---- */

static void assume_limit(json_t *configs, const char *name, int64_t value, int error, const char *reason)
{
	json_object_set_new(configs, name,
			    json_pack("{s:o, s:i, s:o}", "value", json_sprintf("%lld", (long long)value), "error",
				      error, "claim",
				      json_sprintf("has %s=%lld, because %s", name, (long long)value, reason)));
}

/* A replay may have to write a fetched record, which it does without compression. */
static void assume_size(json_t *configs, struct bounds size, int64_t fetched_record)
{
	bool rejects_large = size.rejected > size.accepted;
	char reason[100];

	snprintf(reason, sizeof reason, "a batch of %lld bytes was %s",
		 (long long)(rejects_large ? size.rejected : size.accepted), rejects_large ? "rejected" : "accepted");
	if (rejects_large)
		assume_limit(configs, "max.message.bytes",
			     size.accepted <= DEFAULT_MAX_BYTES ? MIN(size.rejected - 1, DEFAULT_MAX_BYTES)
								: size.rejected - 1,
			     KW_ERR_MESSAGE_TOO_LARGE, reason);
	else if (fetched_record + KW_B_RECORDS > MAX(size.accepted, DEFAULT_MAX_BYTES))
		assume_limit(configs, "max.message.bytes", fetched_record + KW_B_RECORDS, KW_ERR_NONE,
			     "a fetched record needs that much without compression");
	else if (size.accepted > DEFAULT_MAX_BYTES)
		assume_limit(configs, "max.message.bytes", size.accepted, KW_ERR_NONE, reason);
}

/* The limit keeps its distance from both bounds, because a replayed request takes time and clocks differ. */
static void assume_time(json_t *configs, const char *name, struct bounds time, int64_t usual, const char *direction)
{
	bool rejects = time.rejected > time.accepted + SECOND_MS;
	bool usual_fits = usual - CLOCK_MARGIN_MS > time.accepted && usual < time.rejected - CLOCK_MARGIN_MS;
	char reason[100];

	snprintf(reason, sizeof reason, "a timestamp %lld s in the %s was %s",
		 (long long)(rejects ? time.rejected : time.accepted) / SECOND_MS, direction,
		 rejects ? "rejected" : "accepted");
	if (rejects)
		assume_limit(configs, name, usual_fits ? usual : time.accepted + (time.rejected - time.accepted) / 2,
			     KW_ERR_INVALID_TIMESTAMP, reason);
	else if (time.accepted > usual)
		assume_limit(configs, name, INT64_MAX, KW_ERR_NONE, reason);
}

static json_t *configs_of(const struct evidence *seen)
{
	json_t *configs = json_object();

	if (seen->keyless_error && !seen->accepts_keyless)
		json_object_set_new(configs, "cleanup.policy",
				    json_pack("{s:s, s:i, s:s}", "value", "compact", "error", seen->keyless_error,
					      "claim", "is compacted, because a record without a key was rejected"));
	assume_size(configs, seen->size, seen->fetched_record);
	assume_time(configs, CF_TIMESTAMP_AFTER_MAX, seen->ahead, DEFAULT_AFTER_MS, "future");
	assume_time(configs, "message.timestamp.before.max.ms", seen->behind, INT64_MAX, "past");
	return configs;
}

json_t *cf_seen_topics_configs(struct cf_seen_topics *topics)
{
	struct cf_table by_name = {0};
	json_t *all = json_object();

	for (size_t i = 0; i < topics->evidence.n; i++) {
		const char *key = topics->evidence.v[i].key, *name = cf_text(topics->names, key);

		add_evidence(CF_TABLE_GET(&by_name, struct evidence, "%s", *name ? name : key),
			     topics->evidence.v[i].value);
	}
	for (size_t i = 0; i < by_name.n; i++)
		json_object_set_new(all, by_name.v[i].key, configs_of(by_name.v[i].value));
	cf_table_fini(&by_name);
	return all;
}

void cf_seen_topics_fini(struct cf_seen_topics *topics)
{
	json_decref(topics->names);
	cf_table_fini(&topics->evidence);
	cf_table_fini(&topics->sightings);
}

/* ---- malformed batches ---- */

static int see_fault(void *is_malformed, const struct kw_fault *fault)
{
	*(bool *)is_malformed |= fault->code && fault->rule != KW_R_OLD_MAGIC;
	return 0;
}

bool cf_set_is_malformed(struct kw_slice records, int version)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	bool is_malformed = false;
	struct kw_entry entry;
	size_t n = 0;

	for (; kw_set_next(&set, &entry, NULL) > 0; n++) {
		kw_entry_faults(&entry, KW_PRODUCED, see_fault, &is_malformed);
		is_malformed |= version > KW_OLD_PRODUCE && (entry.magic < 2 || n > 0);
	}
	return is_malformed || n == 0 || set.at < set.n;
}
