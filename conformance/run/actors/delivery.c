#include "conformance/run/actors/delivery.h"

#include <stdio.h>
#include <string.h>

#include "conformance/run/verbs/consumed.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/wire/batch.h"

/* Clients use OffsetForLeaderEpoch from this version on. */
enum { VALIDATES_SINCE = 3 };

struct delivery {
	struct cf_call *call;
	const struct cf_partition *partition;
	const char *label;
	const struct cf_log *log;
	size_t readable; /* entries of the log that the consumer may reach */
	bool committed_only;
	struct cf_abort_filter filter;
	json_int_t position, delivered;
};

static size_t readable(const struct cf_log *log, bool committed_only)
{
	return committed_only ? cf_log_stable(log) : log->n;
}

json_int_t cf_delivery_goal(struct cf_call *call, const struct cf_partition *partition)
{
	const struct cf_log *log = cf_log_of(call->run->history, partition);

	return cf_log_end(log, readable(log, cf_integer(call->args, "isolationLevel", 0) == 1));
}

static bool is_aborted(const struct cf_entry *entry)
{
	return cf_state_of(entry->transaction) == CF_TXN_ABORTED;
}

bool cf_log_is_obsolete(const struct cf_log *log, size_t index)
{
	json_t *key = json_object_get(log->entries[index].record, "key");

	for (size_t i = index + 1; i < log->n; i++)
		if (cf_state_of(log->entries[i].transaction) == CF_TXN_COMMITTED &&
		    json_equal(key, json_object_get(log->entries[i].record, "key")))
			return true;
	return is_aborted(&log->entries[index]);
}

/* Moves the position forward over offsets that were not delivered. */
static void skip_to(struct delivery *d, json_int_t offset)
{
	for (size_t i = cf_log_search(d->log, d->position); i < cf_log_search(d->log, offset); i++) {
		const struct cf_entry *entry = &d->log->entries[i];

		if ((d->committed_only && is_aborted(entry)) ||
		    (cf_flag(d->call->args, "compacted") && cf_log_is_obsolete(d->log, i)))
			continue;
		cf_call_note_miss(d->call, d->partition, entry->offset);
		cf_call_suspect(
			d->call, "records", "the consumer never received the record at offset %lld of partition %s%s",
			(long long)entry->offset, d->label,
			is_aborted(entry) ? "; read_uncommitted must also return the records of aborted transactions"
			: cf_state_of(entry->transaction) == CF_TXN_OPEN ? ", whose transaction is still open"
			: entry->transaction				 ? ", whose transaction was committed"
									 : ", which the broker had acknowledged");
	}
	if (offset > d->position)
		d->position = offset;
}

void cf_delivery_check_time(struct cf_call *call, const char *label, const struct cf_entry *entry, json_t *record,
			    bool broker_time)
{
	json_int_t sent = cf_integer(entry->record, "timestamp", -1), received = cf_integer(record, "timestamp", -1);
	json_int_t claimed = cf_integer(entry->record, CF_CLAIMED_TIME, -1);

	if (broker_time && claimed > 0 && claimed != received) {
		json_t *produce = json_pack("{s:s}", "api", "Produce");
		char text[400];

		snprintf(text, sizeof text,
			 "Produce returned the append time %lld, but offset %lld of partition %.200s has %lld", claimed,
			 entry->offset, label, received);
		cf_run_find(call->run, CF_KIND_WRONG_VALUE, "logAppendTimeMs", text, produce);
		json_decref(produce);
	}
	json_object_del(entry->record, CF_CLAIMED_TIME);
	if (broker_time)
		json_object_set_new(entry->record, "timestamp", json_integer(received));
	else if (claimed > 0)
		sent = claimed;
	if (!broker_time && received != sent)
		cf_call_note_wrong_value(
			call, "timestamp",
			"the record at offset %lld of partition %.300s differs from the produced record: "
			"timestamp: expected %lld, got %lld",
			(long long)entry->offset, label, (long long)sent, (long long)received);
}

static void deliver_record(struct delivery *d, json_t *record, bool broker_time)
{
	json_int_t offset = cf_integer(record, "offset", -1);
	size_t index = cf_log_search(d->log, offset);
	const struct cf_entry *entry = index < d->log->n ? &d->log->entries[index] : NULL;

	if (offset < d->position)
		return;
	skip_to(d, offset);
	d->position = offset + 1;
	d->delivered++;
	if (!entry || entry->offset != offset)
		cf_call_suspect(d->call, "records",
				"the consumer received a record at offset %lld of partition %s, but no Produce was "
				"acknowledged at that offset",
				(long long)offset, d->label);
	else if (d->committed_only && (index >= d->readable || is_aborted(entry)))
		cf_call_violation(d->call, CF_KIND_UNCOMMITTED,
				  "a read_committed consumer received offset %lld of partition %s, which is %s",
				  (long long)offset, d->label,
				  is_aborted(entry) ? "in an aborted transaction" : "in or after an open transaction");
	if (entry)
		cf_delivery_check_time(d->call, d->label, entry, record, broker_time);
}

/* records[first] is the first record of the batch. */
static void deliver_batch(struct delivery *d, json_t *batch, json_t *records, size_t first)
{
	json_int_t last = cf_integer(batch, "baseOffset", 0) + cf_integer(batch, "lastOffsetDelta", 0);
	json_int_t attributes = cf_integer(batch, "attributes", 0), count = cf_integer(batch, "count", 0);
	bool skipped = d->committed_only &&
		       cf_abort_filter_skips(&d->filter, batch, count > 0 ? json_array_get(records, first) : NULL);

	if (!cf_flag(batch, "crcIsRight"))
		cf_call_violation(d->call, CF_KIND_WRONG_CRC,
				  "the batch at offset %lld of partition %s has a wrong CRC",
				  (long long)cf_integer(batch, "baseOffset", 0), d->label);
	for (size_t i = 0; !skipped && !(attributes & KW_A_CONTROL) && (json_int_t)i < count; i++)
		deliver_record(d, json_array_get(records, first + i), attributes & KW_A_LOG_APPEND_TIME);
	skip_to(d, last + 1);
}

json_int_t cf_deliver(struct cf_call *call, const struct cf_partition *partition, json_t *fetched,
		      struct cf_cursor *cursor, bool committed_only)
{
	struct delivery d = {.call = call,
			     .partition = partition,
			     .label = partition->label,
			     .log = cf_log_of(call->run->history, partition),
			     .committed_only = committed_only,
			     .filter = cf_abort_filter_new(fetched),
			     .position = cursor->position};
	json_t *decoded = json_pack("{s:[], s:[]}", "records", "batches"),
	       *records = json_object_get(decoded, "records");
	json_t *batch, *last;
	size_t i, first = 0;

	d.readable = readable(d.log, committed_only);
	if (!cursor->has_fetched)
		cursor->batch_epoch = -1;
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
		cursor->batch_epoch = cf_integer(batch, "partitionLeaderEpoch", -1);
		first += (size_t)cf_integer(batch, "count", 0);
	}
	json_decref(decoded);
	cf_abort_filter_fini(&d.filter);
	cursor->position = d.position;
	cursor->has_fetched = true;
	cursor->end = cf_integer(fetched, committed_only ? "lastStableOffset" : "highWatermark", -1);
	cursor->leader_epoch = partition->leader_epoch;
	return d.delivered;
}

void cf_delivery_validate(struct cf_call *call, const struct cf_partition *partition, const struct cf_cursor *cursor)
{
	struct cf_versions versions = CF_ANY_VERSION;
	json_t *topics, *response;
	json_int_t end;
	int min, max;

	if (!cursor->has_fetched || cursor->batch_epoch < 0 || partition->leader_epoch < 0 ||
	    !cf_target_lists(call->run->target->apis, KW_API_OffsetForLeaderEpoch, &min, &max) || max < VALIDATES_SINCE)
		return;
	versions.min = VALIDATES_SINCE;
	topics = json_array();
	cf_partition_add(topics, "topic", "partitions", partition,
			 json_pack("{s:i, s:i, s:I}", "partition", partition->index, "currentLeaderEpoch",
				   partition->leader_epoch, "leaderEpoch", cursor->batch_epoch));
	response = cf_call_ask(call, cf_leader_of(partition), KW_API_OffsetForLeaderEpoch, versions,
			       json_pack("{s:i, s:o}", "replicaId", -1, "topics", topics));
	end = cf_integer(cf_partition_result(response, "topics", "topic", "partitions", "partition", partition),
			 "endOffset", -1);
	if (end < cursor->position)
		cf_call_note_wrong_value(
			call, "endOffset",
			"OffsetForLeaderEpoch returned end offset %lld for partition %s, so a consumer at "
			"offset %lld wrongly concludes that the log was truncated",
			(long long)end, partition->label, (long long)cursor->position);
}
