#include "conformance/run/actors/delivery.h"

#include <string.h>

#include "conformance/base/match.h"
#include "conformance/run/consumed.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/wire/batch.h"

/* Clients use OffsetForLeaderEpoch from this version on. */
enum { VALIDATES_SINCE = 3 };

struct delivery {
	struct cf_call *call;
	const char *label;
	json_t *log;
	size_t readable; /* entries of the log that the consumer may reach */
	bool committed_only;
	struct cf_abort_filter filter;
	json_int_t position, delivered;
};

static bool reads_committed(const struct cf_call *call)
{
	return cf_integer(call->args, "isolationLevel", 0) == 1;
}

static size_t readable(const struct cf_call *call, json_t *log)
{
	return reads_committed(call) ? cf_log_stable(log) : json_array_size(log);
}

json_int_t cf_delivery_goal(struct cf_call *call, json_t *partition)
{
	json_t *log = cf_log_of(call->run->history, partition);

	return cf_entry_offset(json_array_get(log, readable(call, log) - 1)) + 1;
}

static bool is_aborted(json_t *entry)
{
	return strcmp(cf_entry_state(entry), "aborted") == 0;
}

/* Whether compaction may have removed an entry. */
static bool is_obsolete(json_t *log, size_t index)
{
	json_t *key = json_object_get(json_object_get(json_array_get(log, index), "record"), "key");

	for (size_t i = index + 1; i < json_array_size(log); i++)
		if (strcmp(cf_entry_state(json_array_get(log, i)), "committed") == 0 &&
		    json_equal(key, json_object_get(json_object_get(json_array_get(log, i), "record"), "key")))
			return true;
	return is_aborted(json_array_get(log, index));
}

/* Moves the position forward over offsets that were not delivered. */
static void skip_to(struct delivery *d, json_int_t offset)
{
	for (size_t i = cf_log_search(d->log, d->position); i < cf_log_search(d->log, offset); i++) {
		json_t *entry = json_array_get(d->log, i);

		if ((d->committed_only && is_aborted(entry)) ||
		    (cf_flag(d->call->args, "compacted") && is_obsolete(d->log, i)))
			continue;
		cf_call_violation(d->call, CF_KIND_LOST,
				  "the consumer never received the record at offset %lld of partition %s%s",
				  (long long)cf_entry_offset(entry), d->label,
				  is_aborted(entry)
					  ? "; read_uncommitted must also return the records of aborted transactions"
				  : strcmp(cf_entry_state(entry), "open") == 0 ? ", whose transaction is still open"
				  : json_object_get(entry, "transaction")      ? ", whose transaction was committed"
									       : ", which the broker had acknowledged");
	}
	if (offset > d->position)
		d->position = offset;
}

static void report_change(struct delivery *d, json_int_t offset, const struct cf_mismatch *why)
{
	char text[sizeof why->path + sizeof why->text + 400];

	snprintf(text, sizeof text,
		 "the record at offset %lld of partition %.300s differs from the produced record: %s: %s",
		 (long long)offset, d->label, why->path, why->text);
	if (strcmp(why->path, "timestamp") == 0)
		cf_call_wrong_value(d->call, "timestamp", "%s", text);
	else
		cf_call_violation(d->call, CF_KIND_CHANGED, "%s", text);
}

static void deliver_record(struct delivery *d, json_t *record, bool broker_time)
{
	json_int_t offset = cf_integer(record, "offset", -1);
	size_t index = cf_log_search(d->log, offset);
	json_t *entry = json_array_get(d->log, index), *expected;
	struct cf_mismatch why = {0};

	if (offset < d->position)
		return;
	skip_to(d, offset);
	d->position = offset + 1;
	d->delivered++;
	if (cf_entry_offset(entry) != offset)
		cf_call_violation(d->call, CF_KIND_DUPLICATED,
				  "the consumer received a record at offset %lld of partition %s, but no Produce was "
				  "acknowledged at that offset",
				  (long long)offset, d->label);
	else if (d->committed_only && (index >= d->readable || is_aborted(entry)))
		cf_call_violation(d->call, CF_KIND_UNCOMMITTED,
				  "a read_committed consumer received offset %lld of partition %s, which is %s",
				  (long long)offset, d->label,
				  is_aborted(entry) ? "in an aborted transaction" : "in or after an open transaction");
	expected = json_copy(json_object_get(entry, "record"));
	if (broker_time)
		json_object_del(expected, "timestamp");
	if (expected && !cf_match(expected, record, &why))
		report_change(d, offset, &why);
	json_decref(expected);
}

/* records[first] is the first record of the batch. */
static void deliver_batch(struct delivery *d, json_t *batch, json_t *records, size_t first)
{
	json_int_t last = cf_integer(batch, "baseOffset", 0) + cf_integer(batch, "lastOffsetDelta", 0);
	json_int_t attributes = cf_integer(batch, "attributes", 0), count = cf_integer(batch, "count", 0);
	bool skipped = d->committed_only &&
		       cf_abort_filter_skips(&d->filter, batch, count > 0 ? json_array_get(records, first) : NULL);

	if (!cf_flag(batch, "crcIsRight"))
		cf_call_violation(d->call, CF_KIND_CORRUPT_BATCH,
				  "the batch at offset %lld of partition %s has a wrong CRC",
				  (long long)cf_integer(batch, "baseOffset", 0), d->label);
	for (size_t i = 0; !skipped && !(attributes & KW_A_CONTROL) && (json_int_t)i < count; i++)
		deliver_record(d, json_array_get(records, first + i), attributes & KW_A_LOG_APPEND_TIME);
	skip_to(d, last + 1);
}

json_int_t cf_deliver(struct cf_call *call, json_t *partition, json_t *fetched, json_t *cursor)
{
	struct delivery d = {.call = call,
			     .label = cf_text(partition, "label"),
			     .log = cf_log_of(call->run->history, partition),
			     .committed_only = reads_committed(call),
			     .filter = cf_abort_filter_new(fetched),
			     .position = cf_integer(cursor, "position", 0)};
	json_t *decoded = json_pack("{s:[], s:[]}", "records", "batches"),
	       *records = json_object_get(decoded, "records");
	json_t *batch, *last;
	size_t i, first = 0;

	d.readable = readable(call, d.log);
	cf_records_decode(fetched, decoded);
	last = json_array_get(records, json_array_size(records) - 1);
	if (json_object_get(last, "unreadable"))
		cf_call_violation(call, CF_KIND_CORRUPT_BATCH, "a batch of partition %s cannot be decoded: %s", d.label,
				  cf_text(last, "unreadable"));
	json_array_foreach (json_object_get(decoded, "batches"), i, batch) {
		if (cf_integer(batch, "baseOffset", 0) < 0 || cf_integer(batch, "baseOffset", 0) > INT64_MAX / 2)
			cf_call_violation(call, CF_KIND_CORRUPT_BATCH,
					  "a batch of partition %s has an invalid base offset", d.label);
		if (cf_call_ok(call))
			deliver_batch(&d, batch, records, first);
		json_object_set(cursor, "batchEpoch", json_object_get(batch, "partitionLeaderEpoch"));
		first += (size_t)cf_integer(batch, "count", 0);
	}
	json_decref(decoded);
	cf_abort_filter_fini(&d.filter);
	json_object_set_new(cursor, "position", json_integer(d.position));
	json_object_set(cursor, "leaderEpoch", json_object_get(partition, "leaderEpoch"));
	return d.delivered;
}

void cf_delivery_validate(struct cf_call *call, json_t *partition, json_t *cursor)
{
	struct cf_versions versions = CF_ANY_VERSION;
	json_t *topics, *response;
	json_int_t end;
	int min, max;

	if (cf_integer(cursor, "batchEpoch", -1) < 0 || cf_integer(partition, "leaderEpoch", -1) < 0 ||
	    !cf_target_lists(call->run->target->apis, KW_API_OffsetForLeaderEpoch, &min, &max) || max < VALIDATES_SINCE)
		return;
	versions.min = VALIDATES_SINCE;
	topics = json_array();
	cf_partition_add(topics, "topic", "partitions", partition,
			 json_pack("{s:O, s:O, s:O}", "partition", json_object_get(partition, "partition"),
				   "currentLeaderEpoch", json_object_get(partition, "leaderEpoch"), "leaderEpoch",
				   json_object_get(cursor, "batchEpoch")));
	response = cf_call_ask(call, cf_leader_of(partition), KW_API_OffsetForLeaderEpoch, versions,
			       json_pack("{s:i, s:o}", "replicaId", -1, "topics", topics));
	end = cf_integer(cf_partition_result(response, "topics", "topic", "partitions", "partition", partition),
			 "endOffset", -1);
	if (end < cf_integer(cursor, "position", 0))
		cf_call_wrong_value(call, "endOffset",
				    "OffsetForLeaderEpoch returned end offset %lld for partition %s, so a consumer at "
				    "offset %lld wrongly concludes that the log was truncated",
				    (long long)end, cf_text(partition, "label"),
				    (long long)cf_integer(cursor, "position", 0));
}
