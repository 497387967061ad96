#include <string.h>
#include <sys/param.h>

#include "conformance/run/actors/delivery.h"
#include "conformance/run/actors/share.h"
#include "conformance/run/verbs/consumed.h"

enum { MAX_OFFSET = 1000000, TIMER_SLACK_MS = 200 };
/* The range of delivery count limits that Kafka can be given. */
enum { LOWEST_LIMIT = 2, HIGHEST_LIMIT = 25 };

void *cf_share_alloc(struct cf_call *call, size_t size)
{
	void *p = kw_alloc(&call->run->history->arena, size);

	if (!p)
		kt_fail(call->err, KT_ENOMEM, "out of memory");
	return p;
}

struct cf_share_ledger *cf_share_ledger_of(struct cf_call *call, const struct cf_partition *partition)
{
	struct cf_share_ledger **at = &call->actor->share->group->ledgers;

	while (*at && (*at)->partition != partition)
		at = &(*at)->next;
	if (!*at)
		*at = cf_share_alloc(call, sizeof **at);
	if (*at)
		(*at)->partition = partition;
	return *at;
}

static bool reserve(struct cf_call *call, struct cf_share_ledger *ledger, json_int_t offset)
{
	json_int_t n = 2 * offset + 1;
	struct cf_share_record *records;

	if (offset < ledger->n)
		return true;
	records = cf_share_alloc(call, (size_t)n * sizeof *records);
	if (!records)
		return false;
	if (ledger->n > 0)
		memcpy(records, ledger->records, (size_t)ledger->n * sizeof *records);
	ledger->records = records;
	ledger->n = n;
	return true;
}

static bool is_hidden(const struct cf_share_group *group, const struct cf_log *log, size_t index)
{
	return group->committed_only &&
	       (index >= cf_log_stable(log) || cf_state_of(log->entries[index].transaction) == CF_TXN_ABORTED);
}

/* Whether the group has a right to an entry of the log. */
static bool is_promised(const struct cf_call *call, const struct cf_share_ledger *ledger, const struct cf_log *log,
			size_t index)
{
	return log->entries[index].offset >= MAX(ledger->start, log->start) &&
	       !is_hidden(call->actor->share->group, log, index) &&
	       !(cf_flag(call->args, "compacted") && cf_log_is_obsolete(log, index));
}

static void lock(const struct cf_call *call, struct cf_share_record *record, int64_t sent_at)
{
	record->state = CF_SHARE_HELD;
	record->owner = call->actor;
	record->locked_until = sent_at + call->actor->share->group->lock_ms - TIMER_SLACK_MS;
}

/* ---- deliveries ---- */

static void check_state(struct cf_call *call, const struct cf_share_ledger *ledger, json_int_t offset, int count)
{
	const struct cf_share_record *record = &ledger->records[offset];
	const char *label = ledger->partition->label;
	int limit = call->actor->share->group->delivery_limit;

	if (record->state == CF_SHARE_ACCEPTED || record->state == CF_SHARE_REJECTED)
		cf_call_violation(call, CF_KIND_SHARE_REDELIVERED,
				  "offset %lld of partition %s was delivered again after member %s had %s it", offset,
				  label, record->owner->name,
				  record->state == CF_SHARE_ACCEPTED ? "accepted" : "rejected");
	else if (record->state == CF_SHARE_HELD && kc_now_ms() < record->locked_until)
		cf_call_violation(call, CF_KIND_SHARE_LOCK_IGNORED,
				  "offset %lld of partition %s was delivered again while member %s held its lock",
				  offset, label, record->owner->name);
	else if (count != record->deliveries + 1)
		cf_call_wrong_value(call, "deliveryCount",
				    "offset %lld of partition %s has the delivery count %d, expected %d", offset, label,
				    count, record->deliveries + 1);
	else if (limit > 0 && count > limit)
		cf_call_wrong_value(call, "deliveryCount",
				    "offset %lld of partition %s was delivered %d times, but the limit is %d", offset,
				    label, count, limit);
	else if (limit == 0 && count > HIGHEST_LIMIT)
		cf_call_wrong_value(
			call, "deliveryCount",
			"offset %lld of partition %s was delivered %d times, so the broker seems to have no limit",
			offset, label, count);
	else if (offset < ledger->floor)
		cf_call_wrong_value(call, "acquiredRecords",
				    "offset %lld of partition %s was delivered, but the group starts at offset %lld",
				    offset, label, ledger->floor);
}

/* received is NULL if the response has no record at this acquired offset. */
static void check_record(struct cf_call *call, const struct cf_share_ledger *ledger, json_int_t offset,
			 json_t *received)
{
	const struct cf_log *log = cf_log_of(call->run->history, ledger->partition);
	size_t index = cf_log_search(log, offset);
	bool written = cf_log_offset(log, index) == offset;
	const char *label = ledger->partition->label;

	if (!received && written && is_promised(call, ledger, log, index)) {
		cf_call_note_miss(call, ledger->partition, offset);
		cf_call_suspect(call, "records",
				"offset %lld of partition %s was acquired without its record, so clients "
				"acknowledge it as a gap",
				offset, label);
	}
	if (received && !written)
		cf_call_suspect(call, "records",
				"the share consumer received a record at offset %lld of partition %s, but no Produce "
				"was acknowledged at that offset",
				offset, label);
	else if (received && is_hidden(call->actor->share->group, log, index))
		cf_call_violation(
			call, CF_KIND_SHARE_UNCOMMITTED,
			"a read_committed share group received offset %lld of partition %s, which is %s", offset, label,
			index < cf_log_stable(log) ? "in an aborted transaction" : "in or after an open transaction");
	else if (received)
		cf_delivery_check_time(call, label, &log->entries[index], received, cf_flag(received, "logAppendTime"));
}

/* Removes the range's records from the front of `received`. */
static void deliver_range(struct cf_call *call, struct cf_share_ledger *ledger, json_t *range, json_t *received,
			  int64_t sent_at)
{
	json_int_t first = cf_integer(range, "firstOffset", -1), last = cf_integer(range, "lastOffset", -1);
	int count = (int)cf_integer(range, "deliveryCount", 0);

	if (first < 0 || last < first || last > MAX_OFFSET)
		cf_call_wrong_value(call, "acquiredRecords", "partition %s has the invalid acquired range %lld to %lld",
				    ledger->partition->label, first, last);
	if (ledger->n == 0 && cf_flag(call->args, "starting"))
		ledger->start = first;
	for (json_int_t offset = first; offset <= last && cf_call_ok(call) && reserve(call, ledger, offset); offset++) {
		struct cf_share_record *record = &ledger->records[offset];

		if (record->may_be_uncounted && count == record->deliveries)
			record->deliveries--;
		record->may_be_uncounted = false;
		record->is_gap = cf_integer(json_array_get(received, 0), "offset", -1) != offset;
		check_record(call, ledger, offset, record->is_gap ? NULL : json_array_get(received, 0));
		if (!record->is_gap) {
			check_state(call, ledger, offset, count);
			json_array_remove(received, 0);
		}
		record->deliveries++;
		lock(call, record, sent_at);
	}
}

/* Clients walk the ranges and the records together, so they miss the records of a range that comes too late. */
static void check_order(struct cf_call *call, const struct cf_share_ledger *ledger, json_t *ranges)
{
	for (size_t i = 1; i < json_array_size(ranges); i++) {
		json_int_t first = cf_integer(json_array_get(ranges, i), "firstOffset", 0);

		if (first >= cf_integer(json_array_get(ranges, i - 1), "firstOffset", 0))
			continue;
		cf_call_note_miss(call, ledger->partition, first);
		cf_call_suspect(call, "acquiredRecords",
				"the acquired ranges of partition %s are not in ascending order",
				ledger->partition->label);
	}
}

json_int_t cf_share_deliver(struct cf_call *call, struct cf_share_ledger *ledger, json_t *fetched, int64_t sent_at)
{
	json_t *copy = json_deep_copy(fetched), *received, *item;
	size_t i, n;

	check_order(call, ledger, json_object_get(fetched, "acquiredRecords"));
	cf_consume_acquired(copy);
	received = json_object_get(copy, "records");
	n = json_array_size(received);
	json_array_foreach (received, i, item)
		if (json_object_get(item, "unreadable"))
			cf_call_violation(call, CF_KIND_UNREADABLE, "a batch of partition %s cannot be decoded: %s",
					  ledger->partition->label, cf_text(item, "unreadable"));
	json_array_foreach (json_object_get(copy, "acquiredRecords"), i, item)
		deliver_range(call, ledger, item, received, sent_at);
	json_decref(copy);
	return (json_int_t)n;
}

json_int_t cf_share_due(struct cf_call *call, const struct cf_share_ledger *ledger, json_int_t *first)
{
	const struct cf_log *log = cf_log_of(call->run->history, ledger->partition);
	int limit = call->actor->share->group->delivery_limit;
	json_int_t due = 0;

	for (size_t i = log->n; i-- > 0;) {
		json_int_t offset = log->entries[i].offset;
		struct cf_share_record record =
			offset >= 0 && offset < ledger->n ? ledger->records[offset] : (struct cf_share_record){0};
		bool expires =
			record.state == CF_SHARE_HELD && record.owner != call->actor && cf_flag(call->args, "expired");

		if ((record.state == CF_SHARE_AVAILABLE || expires) && record.deliveries < MAX(limit, LOWEST_LIMIT) &&
		    is_promised(call, ledger, log, i)) {
			*first = offset;
			due++;
		}
	}
	return due;
}

/* ---- acknowledgements ---- */

static bool holds(const struct cf_call *call, const struct cf_share_ledger *ledger, json_int_t offset)
{
	return offset < ledger->n && ledger->records[offset].state == CF_SHARE_HELD &&
	       ledger->records[offset].owner == call->actor;
}

/* As in the Java client, a range has one type if all its offsets agree. */
static json_t *ack_batch(const struct cf_share_ledger *ledger, json_int_t first, json_int_t last)
{
	json_t *types = json_array();
	bool uniform = true;

	for (json_int_t offset = first; offset <= last; offset++)
		uniform &= ledger->records[offset].ack == ledger->records[first].ack;
	for (json_int_t offset = first; offset <= (uniform ? first : last); offset++)
		json_array_append_new(types, json_integer(ledger->records[offset].ack));
	return json_pack("{s:I, s:I, s:o}", "firstOffset", first, "lastOffset", last, "acknowledgeTypes", types);
}

json_t *cf_share_acks(struct cf_call *call, struct cf_share_ledger *ledger, const enum cf_ack *types, size_t n)
{
	json_t *batches = json_array();
	json_int_t first = 0;
	size_t turn = 0;

	for (json_int_t offset = 0; n > 0 && offset < ledger->n; offset++) {
		if (!holds(call, ledger, offset)) {
			first = offset + 1;
			continue;
		}
		ledger->records[offset].ack = ledger->records[offset].is_gap ? CF_ACK_GAP : types[turn++ % n];
		if (!holds(call, ledger, offset + 1))
			json_array_append_new(batches, ack_batch(ledger, first, offset));
	}
	return batches;
}

void cf_share_acknowledged(struct cf_call *call, struct cf_share_ledger *ledger, int error, int64_t sent_at)
{
	bool may_have_expired = false;

	for (json_int_t offset = 0; offset < ledger->n; offset++) {
		struct cf_share_record *record = &ledger->records[offset];

		if (!holds(call, ledger, offset))
			continue;
		if (error)
			may_have_expired |= kc_now_ms() >= record->locked_until;
		else if (record->ack == CF_ACK_RENEW)
			lock(call, record, sent_at);
		else if (record->ack == CF_ACK_RELEASE)
			record->state = CF_SHARE_AVAILABLE;
		else
			record->state = record->ack == CF_ACK_ACCEPT ? CF_SHARE_ACCEPTED : CF_SHARE_REJECTED;
	}
	if (error != KW_ERR_INVALID_RECORD_STATE || !may_have_expired)
		cf_call_fail_on_error(call, error);
}

static void release_all(const struct cf_actor *actor, bool may_be_uncounted)
{
	for (struct cf_share_ledger *ledger = actor->share->group->ledgers; ledger; ledger = ledger->next) {
		for (json_int_t offset = 0; offset < ledger->n; offset++) {
			struct cf_share_record *record = &ledger->records[offset];

			if (record->state != CF_SHARE_HELD || record->owner != actor)
				continue;
			record->state = CF_SHARE_AVAILABLE;
			record->may_be_uncounted = may_be_uncounted;
		}
	}
}

void cf_share_release_all(struct cf_call *call)
{
	release_all(call->actor, false);
}

void cf_share_lose_sessions(const struct cf_actor *actor)
{
	if (!actor->share)
		return;
	actor->share->sessions = NULL;
	release_all(actor, true);
}
