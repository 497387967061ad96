/* Keeps the writes and their outcomes. check.c compares fetched records with them. */
#include "conformance/ledger/ledger.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/target/resend.h"
#include "lib/text/array.h"
#include "lib/wire/errors.h"

/* A broker remembers five batches of each producer, but the batches of other producers may lie between them. */
enum { BATCH_MAGIC = 2, RETRY_WINDOW = 256 };

void cf_ledger_fini(struct cf_ledger *ledger)
{
	free(ledger->writes);
	free(ledger->placed);
	cf_digests_fini(&ledger->records);
}

/* ---- offsets ---- */

size_t cf_ledger_search(const struct cf_ledger *ledger, int64_t offset)
{
	size_t low = 0, high = ledger->nplaced;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct cf_write *write = &ledger->writes[ledger->placed[middle]];

		if (write->offset + (int64_t)write->count <= offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void displace(struct cf_ledger *ledger, size_t index)
{
	struct cf_write *write = &ledger->writes[index];

	if (write->offset < 0)
		return;
	size_t at = cf_ledger_search(ledger, write->offset);

	memmove(&ledger->placed[at], &ledger->placed[at + 1], (--ledger->nplaced - at) * sizeof *ledger->placed);
	write->offset = -1;
	write->was_seen = false;
	if (index < ledger->first_open)
		ledger->first_open = index;
}

void cf_ledger_place(struct cf_ledger *ledger, size_t index, int64_t offset)
{
	struct cf_write *write = &ledger->writes[index];

	displace(ledger, index);
	if (write->count == 0 || !cf_is_plausible_offset(offset))
		return;
	if (!KT_RESERVE(ledger->placed, ledger->placed_capacity, ledger->nplaced + 1)) {
		ledger->is_void = true;
		return;
	}
	size_t at = cf_ledger_search(ledger, offset);

	while (at < ledger->nplaced && ledger->writes[ledger->placed[at]].offset < offset + (int64_t)write->count)
		displace(ledger, ledger->placed[at]);
	memmove(&ledger->placed[at + 1], &ledger->placed[at], (ledger->nplaced++ - at) * sizeof *ledger->placed);
	ledger->placed[at] = index;
	write->offset = offset;
}

/* ---- requests ---- */

struct intake {
	struct cf_ledger *ledger;
	const struct kw_batch *batch; /* NULL in an old message format */
};

static int take_record(void *arg, int32_t index, const struct kw_item *item)
{
	const struct intake *intake = arg;

	if (intake->batch && (uint64_t)item->offset - (uint64_t)intake->batch->baseOffset != (uint64_t)index)
		return KT_ECORRUPT;
	return kw_item_check(item, NULL) || !cf_digests_add(&intake->ledger->records, item) ? KT_ECORRUPT : 0;
}

/* Returns whether the entry is well-formed. */
static bool take_entry(struct cf_ledger *ledger, struct cf_write *write, const struct kw_entry *entry)
{
	struct intake intake = {.ledger = ledger};
	size_t before = ledger->records.n;
	struct kw_batch batch;
	enum kw_walk why;

	if (entry->magic == BATCH_MAGIC) {
		if (kw_batch_parse(entry->p, entry->size, &batch, NULL) || batch.count <= 0)
			return false;
		intake.batch = &batch;
		write->least_offsets += batch.lastOffsetDelta >= 0;
		if (entry->at == 0) {
			write->producer_id = batch.producerId;
			write->epoch = batch.producerEpoch;
			write->sequence = batch.baseSequence;
			write->codec = (int8_t)(batch.attributes & KW_A_CODEC);
			write->transaction =
				batch.attributes & KW_A_TRANSACTIONAL ? CF_UNCOMMITTED : write->transaction;
		}
		if ((batch.attributes & KW_A_CONTROL) || batch.lastOffsetDelta != batch.count - 1)
			return false;
	}
	return !kw_entry_check(entry, NULL) && !kw_entry_walk(entry, NULL, take_record, &intake, &why, NULL) &&
	       ledger->records.n > before;
}

/* Kafka ignores a part of a batch that follows a whole one. */
static void take_records(struct cf_ledger *ledger, struct cf_write *write, struct kw_slice records)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct kw_entry entry;

	write->first = ledger->records.n;
	while (kw_set_next(&set, &entry, NULL) > 0)
		write->is_malformed |= !take_entry(ledger, write, &entry);
	write->is_malformed |= records.n > 0 && set.at == 0;
	if (write->is_malformed) {
		ledger->records.n = write->first;
		return;
	}
	write->count = ledger->records.n - write->first;
	write->least_offsets = (int64_t)write->count;
}

static size_t find_original(const struct cf_ledger *ledger, const struct cf_write *retry)
{
	size_t oldest = ledger->nwrites > RETRY_WINDOW ? ledger->nwrites - RETRY_WINDOW : 0;

	for (size_t i = ledger->nwrites; retry->producer_id >= 0 && retry->sequence >= 0 && i-- > oldest;) {
		const struct cf_write *write = &ledger->writes[i];

		if (write->state != CF_REJECTED && write->producer_id == retry->producer_id &&
		    write->epoch == retry->epoch && write->sequence == retry->sequence && write->count == retry->count)
			return write->state == CF_DEDUPLICATED ? write->original : i;
	}
	return ledger->nwrites;
}

static bool have_same_records(const struct cf_ledger *ledger, const struct cf_write *a, const struct cf_write *b)
{
	for (size_t i = 0; i < a->count; i++)
		if (cf_digests_differ(&ledger->records, a->first + i, &ledger->records, b->first + i, false))
			return false;
	return !a->is_malformed;
}

size_t cf_ledger_send(struct cf_ledger *ledger, struct kw_slice records)
{
	struct cf_write write = {.acknowledged_at = -1, .offset = -1, .producer_id = -1};

	if (!KT_RESERVE(ledger->writes, ledger->writes_capacity, ledger->nwrites + 1)) {
		ledger->is_void = true;
		return SIZE_MAX;
	}
	take_records(ledger, &write, records);
	write.original = find_original(ledger, &write);
	if (write.original < ledger->nwrites && have_same_records(ledger, &ledger->writes[write.original], &write))
		write.state = CF_DEDUPLICATED;
	else if (ledger->shares_producer_id)
		write.original = ledger->nwrites;
	ledger->malformed += write.is_malformed;
	ledger->writes[ledger->nwrites] = write;
	return ledger->nwrites++;
}

/* ---- responses ---- */

/* Even NOT_LEADER_OR_FOLLOWER can follow the append, if the leader changes before the response. NOT_ENOUGH_REPLICAS
 * cannot, because there is a separate code for that. */
static bool leaves_doubt(int error)
{
	if (error == KW_ERR_NOT_ENOUGH_REPLICAS)
		return false;
	return cf_is_undecided(error) || error == KW_ERR_KAFKA_STORAGE_ERROR ||
	       error == KW_ERR_DUPLICATE_SEQUENCE_NUMBER;
}

/* A write that a Fetch has shown where the response assumes it stays seen. A record that was acknowledged and seen is
 * not displaced by a later promise. */
static void acknowledge(struct cf_ledger *ledger, size_t index, int64_t offset)
{
	struct cf_write *write = &ledger->writes[index];

	write->state = CF_ACKNOWLEDGED;
	write->acknowledged_at = cf_is_plausible_offset(offset) ? offset : -1;
	if (write->offset == offset || write->acknowledged_at < 0)
		return;
	for (size_t at = cf_ledger_search(ledger, offset); at < ledger->nplaced; at++) {
		struct cf_write *other = &ledger->writes[ledger->placed[at]];

		if (other->offset >= offset + (int64_t)write->count)
			break;
		if (other->state == CF_ACKNOWLEDGED && other != write) {
			other->was_overwritten = true;
			return;
		}
	}
	cf_ledger_place(ledger, index, offset);
}

/* Whether a write repeats the last batch of its producer, within the same transaction if there is one. */
static bool is_immediate_retry(const struct cf_ledger *ledger, const struct cf_write *retry)
{
	const struct cf_write *original = &ledger->writes[retry->original];

	for (const struct cf_write *between = original + 1; between < retry; between++)
		if (between->producer_id == retry->producer_id && cf_may_be_stored(between))
			return false;
	return retry->state == CF_DEDUPLICATED && original->transaction == retry->transaction;
}

static bool is_taken(const struct cf_ledger *ledger, int64_t offset)
{
	size_t at = cf_ledger_search(ledger, offset);

	return at < ledger->nplaced && ledger->writes[ledger->placed[at]].offset <= offset;
}

/* A broker recognizes a retry by its sequence alone, and returns the original's offset. With another offset, it says
 * that it has stored the batch again. That is allowed only if it may have forgotten the original. Otherwise the retry
 * explains no record, so that a second copy in the log is a duplicate. The offset of another batch says nothing about
 * a second copy, so the retry stays in doubt. */
static void acknowledge_retry(struct cf_ledger *ledger, size_t index, int64_t offset)
{
	struct cf_write *retry = &ledger->writes[index], *original = &ledger->writes[retry->original];
	bool must_recognize =
		ledger->keeps_producers && !original->may_be_truncated && is_immediate_retry(ledger, retry);

	if (original->state == CF_IN_DOUBT && retry->state == CF_DEDUPLICATED)
		acknowledge(ledger, retry->original, offset);
	else if (original->state == CF_ACKNOWLEDGED &&
		 (must_recognize || offset < 0 || offset == original->acknowledged_at))
		retry->state = CF_DEDUPLICATED;
	else if (original->state != CF_IN_DOUBT && !(original->state == CF_ACKNOWLEDGED && is_taken(ledger, offset)))
		acknowledge(ledger, index, offset);
	if (index < ledger->first_open)
		ledger->first_open = index;
}

void cf_ledger_reject(struct cf_ledger *ledger, size_t index)
{
	if (index >= ledger->nwrites || ledger->writes[index].state != CF_IN_DOUBT)
		return;
	displace(ledger, index);
	ledger->writes[index].state = CF_REJECTED;
	ledger->malformed -= ledger->writes[index].is_malformed;
}

void cf_ledger_settle(struct cf_ledger *ledger, size_t index, int error, int64_t base_offset)
{
	if (index >= ledger->nwrites)
		return;
	struct cf_write *write = &ledger->writes[index];

	write->error = error;
	if (!error && write->original != index) {
		acknowledge_retry(ledger, index, base_offset);
	} else if (!error) {
		acknowledge(ledger, index, base_offset);
	} else if (!leaves_doubt(error)) {
		cf_ledger_reject(ledger, index);
	}
}

void cf_ledger_end_transaction(struct cf_ledger *ledger, int64_t producer_id, int epoch, bool committed)
{
	for (size_t i = ledger->nwrites; i-- > 0;) {
		struct cf_write *write = &ledger->writes[i];

		if (write->producer_id != producer_id || write->transaction == CF_OUTSIDE_TRANSACTION)
			continue;
		if (write->transaction != CF_UNCOMMITTED)
			return;
		/* A new epoch has aborted the transaction of an older one. */
		if (write->epoch <= epoch)
			write->transaction = committed && write->epoch == epoch ? CF_COMMITTED : CF_ABORTED;
	}
}

bool cf_ledger_has_surplus(const struct cf_ledger *ledger)
{
	for (size_t i = 0; i < ledger->nwrites; i++)
		if (ledger->writes[i].state == CF_IN_DOUBT && ledger->writes[i].error && ledger->writes[i].was_seen)
			return true;
	return false;
}
