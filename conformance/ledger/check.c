/* Compares fetched records with the ledger's writes. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/ledger/ledger.h"
#include "lib/text/array.h"
#include "lib/wire/record_time.h"

enum { BATCH_MAGIC = 2 };

struct check {
	struct cf_ledger *ledger;
	struct cf_finding *finding;
	/* The batch that is being compared. */
	struct cf_digests records;
	int64_t *offsets;
	size_t offsets_capacity;
	int64_t base;
	int64_t position; /* up to which a consumer has been served; -1 if that is unknown */
	bool may_skip;
};

static __attribute__((format(printf, 3, 4))) void report(struct cf_finding *finding, enum cf_kind kind,
							 const char *format, ...)
{
	va_list ap;

	if (finding->kind)
		return;
	finding->kind = kind;
	va_start(ap, format);
	vsnprintf(finding->text, sizeof finding->text, format, ap);
	va_end(ap);
}

/* Adds to a finding how its records were sent, unless that was in a plain batch. */
static void name_write(struct cf_finding *finding, const struct cf_write *write)
{
	const char *producer = write->transaction	 ? " in a transaction"
			       : write->producer_id >= 0 ? " by an idempotent producer"
							 : "";
	const char *codec = write->codec ? kw_codec_name(write->codec) : NULL;
	size_t used = strlen(finding->text);

	if (*producer || codec)
		snprintf(finding->text + used, sizeof finding->text - used, " (sent%s%s%s)", producer,
			 codec ? " with " : "", codec ? codec : "");
}

/* ---- missing records ---- */

static bool is_superseded(const struct cf_ledger *ledger, const struct cf_write *write, size_t nth)
{
	const struct cf_digest *record = &ledger->records.v[write->first + nth];

	if (!record->has_key || !record->has_value)
		return true;
	/* Writes on different connections may be stored in any order. */
	for (const struct cf_write *other = ledger->writes; other < ledger->writes + ledger->nwrites; other++) {
		if (!cf_may_be_stored(other) || (other->offset >= 0 && other->offset < write->offset))
			continue;
		for (size_t i = other == write ? nth + 1 : 0; i < other->count; i++)
			if (ledger->records.v[other->first + i].key == record->key)
				return true;
	}
	return false;
}

static int64_t offset_of(const struct cf_write *write, size_t nth)
{
	return MAX(write->offset >= 0 ? write->offset : write->acknowledged_at, 0) + (int64_t)nth;
}

/* Why the log need not have an acknowledged record. `start` is the log's start offset, or 0 if the record cannot lie
 * before it. Removing a record never frees its offset, so that explains neither a log that ends before the record, nor
 * an offset that is acknowledged again. */
static enum cf_gap excuse_for(const struct cf_ledger *ledger, const struct cf_write *write, size_t nth, int64_t start,
			      int64_t end)
{
	int64_t offset = offset_of(write, nth);

	if (write->transaction == CF_UNCOMMITTED || write->transaction == CF_ABORTED)
		return CF_GAP_UNCOMMITTED;
	if (write->may_be_truncated && !write->was_seen)
		return CF_GAP_TRUNCATED;
	if (offset >= end || (write->was_overwritten && !write->was_seen && !ledger->is_shared))
		return CF_GAP_NONE;
	if (offset < ledger->deleted_before)
		return CF_GAP_DELETED;
	if (ledger->may_expire && offset < start)
		return CF_GAP_EXPIRED;
	return ledger->may_compact && (ledger->is_shared || is_superseded(ledger, write, nth)) ? CF_GAP_COMPACTED
											       : CF_GAP_NONE;
}

/* A retry cannot be stored before its original. So what was taken for it is the original, with a wrong offset in its
 * acknowledgement. */
static bool was_seen_as_retry(const struct cf_ledger *ledger, const struct cf_write *write, size_t nth)
{
	for (const struct cf_write *retry = write + 1; !write->was_seen && retry < ledger->writes + ledger->nwrites;
	     retry++)
		if (&ledger->writes[retry->original] == write && retry->was_seen &&
		    retry->offset < write->acknowledged_at &&
		    !cf_digests_differ(&ledger->records, write->first + nth, &ledger->records, retry->first + nth,
				       false))
			return true;
	return false;
}

static bool is_owed(const struct cf_ledger *ledger, const struct cf_write *write, size_t nth, int64_t start,
		    int64_t end)
{
	return write->state == CF_ACKNOWLEDGED && excuse_for(ledger, write, nth, start, end) == CF_GAP_NONE &&
	       !was_seen_as_retry(ledger, write, nth);
}

static enum cf_gap gap_of(const struct cf_ledger *ledger, const struct cf_write *write, size_t nth, int64_t start)
{
	if (ledger->is_void)
		return CF_GAP_VOID;
	if (ledger->malformed)
		return CF_GAP_MALFORMED;
	return ledger->is_shared ? CF_GAP_SHARED : excuse_for(ledger, write, nth, start, INT64_MAX);
}

void cf_ledger_count(const struct cf_ledger *ledger, int64_t start, struct cf_account *account)
{
	for (size_t index = 0; index < ledger->nwrites; index++) {
		const struct cf_write *write = &ledger->writes[index];

		if (write->state != CF_ACKNOWLEDGED)
			continue;
		account->acknowledged += write->least_offsets;
		account->gaps[CF_GAP_MALFORMED] += write->is_malformed ? write->least_offsets : 0;
		for (size_t i = 0; i < write->count; i++) {
			if (ledger->records.v[write->first + i].was_compared)
				account->compared++;
			else
				account->gaps[gap_of(ledger, write, i, start)]++;
		}
	}
}

/* Moves the consumer forward to an offset, past those for which the response has nothing. */
static void skip_to(struct check *check, int64_t offset)
{
	const struct cf_ledger *ledger = check->ledger;
	int64_t from = check->position;

	check->position = MAX(from, offset);
	if (from < 0 || from >= offset || check->may_skip)
		return;
	for (size_t at = cf_ledger_search(ledger, from); at < ledger->nplaced && !check->finding->kind; at++) {
		const struct cf_write *write = &ledger->writes[ledger->placed[at]];
		int64_t end = MIN(offset, write->offset + (int64_t)write->count);

		if (write->offset >= offset)
			return;
		for (int64_t skipped = MAX(from, write->offset); skipped < end && !check->finding->kind; skipped++)
			if (is_owed(ledger, write, (size_t)(skipped - write->offset), 0, INT64_MAX))
				report(check->finding, CF_KIND_LOST,
				       "the consumer never received the record at offset %" PRId64
				       " of partition %s, which the broker had acknowledged",
				       skipped, ledger->label);
		if (check->finding->kind)
			name_write(check->finding, write);
	}
}

bool cf_ledger_check_complete(const struct cf_ledger *ledger, int64_t start, int64_t end, struct cf_finding *finding)
{
	bool checks_only_end = ledger->malformed || ledger->has_skipped;
	int64_t least_end = 0;

	for (const struct cf_write *write = ledger->writes;
	     !ledger->is_void && write < ledger->writes + ledger->nwrites; write++) {
		int64_t offset = offset_of(write, 0);

		least_end += write->state == CF_ACKNOWLEDGED && !write->may_be_truncated ? write->least_offsets : 0;
		for (size_t i = 0; !checks_only_end && i < write->count; i++, offset++) {
			if ((write->was_seen && offset >= start && offset < end) ||
			    !is_owed(ledger, write, i, start, end))
				continue;
			if (finding->kind)
				return offset >= end;
			if (offset >= end)
				report(finding, CF_KIND_LOST,
				       "the batch was acknowledged, but the log of partition %s still ends at offset "
				       "%" PRId64,
				       ledger->label, end);
			else
				report(finding, CF_KIND_LOST,
				       "the record that was acknowledged at offset %" PRId64
				       " of partition %s is not in "
				       "the log, which has the offsets from %" PRId64 " to %" PRId64,
				       offset, ledger->label, start, end - 1);
			name_write(finding, write);
			return offset >= end;
		}
	}
	if (checks_only_end && end < least_end)
		report(finding, CF_KIND_LOST,
		       "the batch was acknowledged, but the log of partition %s still ends at offset %" PRId64,
		       ledger->label, end);
	return checks_only_end && end < least_end;
}

void cf_ledger_check_passed(const struct cf_ledger *ledger, int64_t offset, struct cf_finding *finding)
{
	size_t at = cf_ledger_search(ledger, offset);
	const struct cf_write *write = at < ledger->nplaced ? &ledger->writes[ledger->placed[at]] : NULL;

	if (!ledger->is_void && write && write->offset <= offset && write->state == CF_ACKNOWLEDGED)
		report(finding, CF_KIND_LOST, "the broker had acknowledged a record at offset %" PRId64, offset);
}

void cf_ledger_check_one_way(const struct cf_ledger *ledger, struct cf_finding *finding)
{
	bool is_passed = false;

	for (size_t i = ledger->nwrites; !ledger->is_void && !ledger->may_compact && i-- > 0;) {
		if (is_passed && ledger->writes[i].is_one_way && !ledger->writes[i].was_seen)
			report(finding, CF_KIND_LOST, "partition %s lacks a batch that had acks=0", ledger->label);
		is_passed |= ledger->writes[i].was_seen;
	}
}

struct cf_tally cf_ledger_check_kept(const struct cf_ledger *ledger, size_t first, struct cf_finding *finding)
{
	struct cf_tally tally = {0};

	for (size_t index = first; index < ledger->nwrites; index++) {
		const struct cf_write *write = &ledger->writes[index];
		bool must_keep = write->state == CF_ACKNOWLEDGED || (write->state == CF_IN_DOUBT && write->is_one_way);

		for (size_t i = 0; i < write->count; i++) {
			bool was_fetched = ledger->records.v[write->first + i].was_compared;

			tally.owed += must_keep;
			tally.missing += must_keep && !was_fetched;
			tally.fetched += was_fetched;
		}
	}
	if (tally.missing)
		report(finding, CF_KIND_LOST,
		       "%" PRId64 " record(s) were sent to %s without an error, but a consumer reads %" PRId64,
		       tally.owed, ledger->label, tally.owed - tally.missing);
	return tally;
}

/* ---- present records ---- */

void cf_ledger_check_retries(const struct cf_ledger *ledger, struct cf_finding *finding)
{
	for (const struct cf_write *retry = ledger->writes; retry < ledger->writes + ledger->nwrites; retry++) {
		const struct cf_write *original = &ledger->writes[retry->original];

		if (retry != original && retry->was_seen && original->was_seen)
			report(finding, CF_KIND_DUPLICATED,
			       "the batch at offset %" PRId64 " of partition %s is stored again at offset %" PRId64,
			       original->offset, ledger->label, retry->offset);
	}
}

static const char *difference(const struct check *check, size_t sent_index, size_t index)
{
	return cf_digests_differ(&check->ledger->records, sent_index, &check->records, index,
				 check->ledger->allows_added_headers);
}

/* Whether the batch has this write from its record `index` on, if the write begins at `offset`. */
static bool fits(const struct check *check, const struct cf_write *write, int64_t offset, size_t index)
{
	int64_t end = offset + (int64_t)write->count;

	if (offset < 0 || offset > check->offsets[index] || end <= check->offsets[index])
		return false;
	for (size_t i = index; i < check->records.n && check->offsets[i] < end; i++)
		if (check->offsets[i] < offset ||
		    difference(check, write->first + (size_t)(check->offsets[i] - offset), i))
			return false;
	return true;
}

/* The offset at which a write must begin to have the batch's record `index`, or -1. Most brokers keep a write as one
 * batch, but some split or join them. */
static int64_t locate(const struct check *check, const struct cf_write *write, size_t index)
{
	if (fits(check, write, check->base, index))
		return check->base;
	for (size_t nth = 0; nth < write->count; nth++)
		if (fits(check, write, check->offsets[index] - (int64_t)nth, index))
			return check->offsets[index] - (int64_t)nth;
	return -1;
}

static bool overlaps_seen(const struct cf_ledger *ledger, int64_t offset, size_t count)
{
	for (size_t at = cf_ledger_search(ledger, offset); at < ledger->nplaced; at++) {
		const struct cf_write *other = &ledger->writes[ledger->placed[at]];

		if (other->offset >= offset + (int64_t)count)
			break;
		if (other->was_seen)
			return true;
	}
	return false;
}

/* Finds a write that has not been seen and has the record. Of several with the same content, the best one is not
 * assumed elsewhere, is as long as the batch, and was acknowledged or else had acks=0, because any other copy in
 * doubt need not appear. */
static struct cf_write *find_unseen(const struct check *check, size_t index, int64_t *offset)
{
	enum { UNPLACED = 8, WHOLE = 4, OWED = 2, ONE_WAY = 1 };
	struct cf_ledger *ledger = check->ledger;
	struct cf_write *best = NULL;
	int best_score = -1;

	for (size_t i = ledger->first_open; i < ledger->nwrites && best_score < UNPLACED + WHOLE + OWED; i++) {
		struct cf_write *write = &ledger->writes[i];
		bool is_open = cf_may_be_stored(write) && !write->was_seen;
		int score = (write->offset < 0 ? UNPLACED : 0) + (write->count == check->records.n ? WHOLE : 0) +
			    (write->state == CF_ACKNOWLEDGED ? OWED : 0) + (write->is_one_way ? ONE_WAY : 0);
		int64_t at = is_open && score > best_score ? locate(check, write, index) : -1;

		ledger->first_open += !is_open && i == ledger->first_open;
		if (at < 0 || overlaps_seen(ledger, at, write->count))
			continue;
		best = write;
		best_score = score;
		*offset = at;
	}
	return best;
}

/* For a write that is not where it was acknowledged. */
static void check_order(struct check *check, const struct cf_write *moved)
{
	const struct cf_ledger *ledger = check->ledger;

	for (const struct cf_write *other = ledger->writes; other < ledger->writes + ledger->nwrites; other++)
		if (other->was_seen && other->acknowledged_at >= 0 &&
		    other->acknowledged_at != moved->acknowledged_at &&
		    (other->acknowledged_at < moved->acknowledged_at) == (other < moved) &&
		    (other->offset < moved->offset) != (other < moved))
			report(check->finding, CF_KIND_REORDERED,
			       "the batches that were acknowledged at offsets %" PRId64 " and %" PRId64
			       " of partition %s are delivered at offsets %" PRId64 " and %" PRId64,
			       other->acknowledged_at, moved->acknowledged_at, ledger->label, other->offset,
			       moved->offset);
}

/* Searches the writes from `first` on. A batch that is delivered in a second place is more likely a duplicate than a
 * rejected one with the same content. */
static const struct cf_write *find_source(const struct check *check, size_t first, size_t index, bool is_malformed)
{
	const struct cf_ledger *ledger = check->ledger;
	const struct cf_write *source = NULL;

	for (const struct cf_write *write = ledger->writes + first; write < ledger->writes + ledger->nwrites; write++)
		if ((write->was_seen || (!source && write->state == CF_REJECTED)) &&
		    (is_malformed ? write->is_malformed : locate(check, write, index) >= 0))
			source = write;
	return source;
}

static void report_rejected(struct check *check, const struct cf_write *write, int64_t offset)
{
	bool is_denied = cf_is_denial(write->error) && write->error != KW_ERR_POLICY_VIOLATION;

	report(check->finding, is_denied ? CF_KIND_UNAUTHORIZED : CF_KIND_INVALID_RECORDS,
	       "a batch that the broker rejected with %s is stored at offset %" PRId64 " of partition %s",
	       kw_error_name(write->error), offset, check->ledger->label);
}

/* The index in the ledger of the record that a placed write has at an offset. */
static size_t record_at(const struct cf_write *write, int64_t offset)
{
	return write->first + (size_t)(offset - write->offset);
}

static void report_changed(struct check *check, size_t index, const struct cf_write *assumed)
{
	size_t sent = record_at(assumed, check->offsets[index]);
	char values[sizeof check->finding->text / 2];

	cf_digests_show(&check->ledger->records, sent, &check->records, index, values, sizeof values);
	check->ledger->records.v[sent].was_compared = true;
	check->finding->part = difference(check, sent, index);
	report(check->finding, CF_KIND_CHANGED,
	       "the record at offset %" PRId64 " of partition %s differs from the produced record: %s%s",
	       check->offsets[index], check->ledger->label, check->finding->part, values);
	name_write(check->finding, assumed);
}

/* `source` has the record's content, and `assumed` should be at its offset. Both may be NULL. */
static void report_unexplained(struct check *check, size_t index, const struct cf_write *source,
			       const struct cf_write *assumed)
{
	const char *label = check->ledger->label;
	int64_t offset = check->offsets[index];

	if (!source && !assumed)
		source = find_source(check, 0, index, true);
	if (source && source->state == CF_REJECTED)
		report_rejected(check, source, offset);
	else if (assumed && (!source || source == assumed || assumed->was_seen))
		report_changed(check, index, assumed);
	else if (source)
		report(check->finding, CF_KIND_DUPLICATED,
		       "the batch at offset %" PRId64 " of partition %s is delivered again at offset %" PRId64,
		       source->offset, label, offset);
	else
		report(check->finding, CF_KIND_CHANGED,
		       "the consumer received a record at offset %" PRId64 " of partition %s that no producer has sent",
		       offset, label);
	if (source && check->finding->kind == CF_KIND_DUPLICATED && source->producer_id < 0)
		check->ledger->has_plain_duplicate = true;
}

static void check_record(struct check *check, size_t index)
{
	struct cf_ledger *ledger = check->ledger;
	int64_t offset = check->offsets[index], base = -1;
	size_t at = cf_ledger_search(ledger, offset);
	struct cf_write *assumed = at < ledger->nplaced ? &ledger->writes[ledger->placed[at]] : NULL, *found;

	if (assumed && assumed->offset > offset)
		assumed = NULL;
	if (assumed && !difference(check, record_at(assumed, offset), index)) {
		assumed->was_seen = ledger->records.v[record_at(assumed, offset)].was_compared = true;
		return;
	}
	bool may_be_foreign = ledger->is_shared && !assumed;

	if (may_be_foreign && (!ledger->match.is_on || offset < ledger->match.offset))
		return;
	found = find_unseen(check, index, &base);
	if (!found) {
		size_t first = may_be_foreign ? ledger->match.write : 0;
		const struct cf_write *source = find_source(check, first, index, false);

		if (may_be_foreign && !source)
			return;
		report_unexplained(check, index, source, assumed);
		check->finding->offset = offset;
		return;
	}
	cf_ledger_place(ledger, (size_t)(found - ledger->writes), base);
	found->was_seen = ledger->records.v[found->first + (size_t)(offset - base)].was_compared = true;
	if (found->acknowledged_at >= 0 && found->acknowledged_at != base)
		check_order(check, found);
}

/* ---- batches ---- */

static int add_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct check *check = arg;

	(void)index;
	if (!cf_is_plausible_offset(item->offset) || kw_item_check(item, NULL))
		return KT_ECORRUPT;
	if (!KT_RESERVE(check->offsets, check->offsets_capacity, check->records.n + 1))
		return KT_ENOMEM;
	check->offsets[check->records.n] = item->offset;
	return cf_digests_add(&check->records, item) ? 0 : KT_ENOMEM;
}

/* A corrupt batch in a shared log may be another client's. */
static void report_corrupt(struct check *check, enum cf_kind kind, int64_t offset, const char *problem)
{
	const struct cf_write *rejected = find_source(check, 0, 0, true);

	if (rejected)
		report_rejected(check, rejected, offset);
	else if (!check->ledger->is_shared)
		report(check->finding, kind, "the batch at offset %" PRId64 " of partition %s %s", offset,
		       check->ledger->label, problem);
}

static void check_entry(struct check *check, const struct kw_entry *entry, bool is_control)
{
	enum kw_walk why;
	int code;

	check->records.n = check->records.nheaders = 0;
	if (kw_entry_check(entry, NULL)) {
		report_corrupt(check, CF_KIND_WRONG_CRC, entry->offset, "has a wrong CRC");
		return;
	}
	code = kw_entry_walk(entry, NULL, add_record, check, &why, NULL);
	check->ledger->is_void |= code == KT_ENOMEM || code == KT_ELIMIT;
	if (code && !check->ledger->is_void)
		report_corrupt(check, CF_KIND_CORRUPT_BATCH, entry->offset, "cannot be decoded");
	if (code || check->records.n == 0)
		return;
	check->base = entry->magic == BATCH_MAGIC ? entry->offset : check->offsets[0];
	for (size_t i = 0; i < check->records.n && !check->finding->kind; i++) {
		skip_to(check, check->offsets[i]);
		check->position = MAX(check->position, check->offsets[i] + 1);
		if (!is_control && !check->finding->kind)
			check_record(check, i);
	}
}

void cf_ledger_check(struct cf_ledger *ledger, struct cf_fetched *fetched, struct cf_finding *finding)
{
	struct check check = {ledger, finding, .position = fetched->from, .may_skip = fetched->may_skip,
			      .records.keeps_excerpts = ledger->records.keeps_excerpts};
	struct kw_set set = {.p = fetched->bytes.p, .n = fetched->bytes.n};
	struct kw_entry entry;
	int code;

	fetched->next = -1;
	while ((code = kw_set_next(&set, &entry, NULL)) > 0) {
		struct kw_batch batch = {.baseOffset = entry.offset};

		if (entry.magic == BATCH_MAGIC)
			kw_batch_parse(entry.p, entry.size, &batch, NULL);
		fetched->next = MAX(fetched->next, kw_next_offset(&batch));
		if (ledger->is_void || ledger->malformed || finding->kind)
			continue;
		check_entry(&check, &entry, batch.attributes & KW_A_CONTROL);
		skip_to(&check, kw_next_offset(&batch));
	}
	if (code == KT_ECORRUPT && !ledger->is_void && !ledger->malformed)
		report_corrupt(&check, CF_KIND_CORRUPT_BATCH, MAX(fetched->next, 0), "cannot be decoded");
	ledger->has_skipped |= finding->kind != CF_KIND_NONE;
	cf_digests_fini(&check.records);
	free(check.offsets);
}
