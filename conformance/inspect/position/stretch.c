#include "conformance/inspect/position/stretch.h"

#include <sys/param.h>
#include <uthash.h>

#include "lib/text/array.h"
#include "lib/wire/control.h"

/* Aborted transactions can fill any part of a log, but an incident file must stay readable. So the run ends after
 * RUN_MAX bytes. Up to SEARCH_MAX, the first batch of each later transaction is kept in case it commits. */
enum { RUN_MAX = 8 << 20, SEARCH_MAX = 16 << 20, GARBAGE_MAX = 256 };

struct cf_open_transaction {
	int64_t producer_id;
	struct kw_buf first_batch; /* in a lead-in */
	size_t opened_at;	   /* in a stretch */
	UT_hash_handle hh;
};

/* ---- batches ---- */

/* Payload may have overwritten a header, and must not be reported as offsets. Real ones begin with a zero byte. */
bool cf_batch_offsets(struct kw_slice bytes, int64_t *first, int64_t *last)
{
	const uint8_t *p = bytes.p;

	*first = *last = -1;
	if (bytes.n <= KW_E_MAGIC || p[KW_E_MAGIC] > 2 || p[KW_E_OFFSET] != 0)
		return false;
	*first = *last = (int64_t)kw_rd64(p + KW_E_OFFSET);
	if (p[KW_E_MAGIC] == 2 && bytes.n >= KW_B_RECORDS && p[KW_B_LAST_OFFSET_DELTA] == 0)
		*last += kw_rd32(p + KW_B_LAST_OFFSET_DELTA);
	return true;
}

static struct cf_kept_batch read_header(struct kw_slice bytes)
{
	struct cf_kept_batch batch = {.next_record = -1, .producer_id = -1};

	cf_batch_offsets(bytes, &batch.first, &batch.last);
	batch.has_old_format = bytes.n > KW_E_MAGIC && bytes.p[KW_E_MAGIC] < 2;
	if (bytes.n >= KW_B_RECORDS && bytes.p[KW_E_MAGIC] == 2) {
		batch.attributes = kw_rd16(bytes.p + KW_B_ATTRIBUTES);
		batch.producer_id = (int64_t)kw_rd64(bytes.p + KW_B_PRODUCER_ID);
	}
	batch.state = batch.attributes & KW_A_TRANSACTIONAL ? CF_TXN_OPEN : CF_TXN_NONE;
	return batch;
}

struct record_search {
	struct cf_kept_batch *batch;
	int64_t position;
};

static int read_record(void *arg, int32_t index, const struct kw_item *item)
{
	const struct record_search *search = arg;
	struct cf_kept_batch *batch = search->batch;
	int type;

	if (index == 0 && item->magic < 2 && item->offset >= 0)
		batch->first = MIN(batch->first, item->offset);
	if (!(batch->attributes & KW_A_CONTROL))
		batch->next_record = item->offset >= search->position ? item->offset : -1;
	else if (batch->state && kw_control_read_key(item->key, NULL, &type, NULL) == 0 && type == KW_CONTROL_ABORT)
		batch->state = CF_TXN_ABORTED;
	return batch->next_record >= 0;
}

/* A marker that compaction has emptied aborts nothing. */
static void read_records(struct cf_kept_batch *batch, struct kw_slice bytes, int64_t position)
{
	struct kw_entry entry;
	enum kw_walk why;

	if (batch->state && batch->attributes & KW_A_CONTROL)
		batch->state = CF_TXN_COMMITTED;
	if (kw_set_next(&(struct kw_set){.p = bytes.p, .n = bytes.n}, &entry, NULL) > 0 &&
	    kw_entry_check(&entry, NULL) == 0)
		kw_entry_walk(&entry, NULL, read_record, &(struct record_search){batch, position}, &why, NULL);
}

static void store(struct kw_buf *buf, struct kw_slice bytes)
{
	struct kw_entry entry;

	if (bytes.n > GARBAGE_MAX && kw_set_next(&(struct kw_set){.p = bytes.p, .n = bytes.n}, &entry, NULL) < 0 &&
	    entry.size != bytes.n)
		bytes.n = GARBAGE_MAX;
	kw_buf_clear(buf);
	kw_put(buf, bytes.p, bytes.n);
}

/* ---- open transactions ---- */

static struct cf_open_transaction *transaction_of(struct cf_open_transaction *table, const struct cf_kept_batch *batch)
{
	struct cf_open_transaction *transaction = NULL;

	if (batch->state)
		HASH_FIND(hh, table, &batch->producer_id, sizeof batch->producer_id, transaction);
	return transaction;
}

/* NULL without memory. */
static struct cf_open_transaction *open_transaction(struct cf_open_transaction **table, int64_t producer_id)
{
	struct cf_open_transaction *transaction = calloc(1, sizeof *transaction);

	if (transaction) {
		transaction->producer_id = producer_id;
		HASH_ADD(hh, *table, producer_id, sizeof producer_id, transaction);
	}
	return transaction;
}

static void close_transaction(struct cf_open_transaction **table, struct cf_open_transaction *transaction)
{
	HASH_DEL(*table, transaction);
	kw_buf_fini(&transaction->first_batch);
	free(transaction);
}

static void free_transactions(struct cf_open_transaction **table)
{
	struct cf_open_transaction *transaction = *table;

	HASH_CLEAR(hh, *table);
	for (struct cf_open_transaction *next; transaction; transaction = next) {
		next = transaction->hh.next;
		kw_buf_fini(&transaction->first_batch);
		free(transaction);
	}
}

/* ---- the lead-in ---- */

void cf_lead_in_set_previous(struct cf_lead_in *lead_in, struct kw_slice bytes)
{
	store(&lead_in->previous, bytes);
}

void cf_lead_in_follow_transaction(struct cf_lead_in *lead_in, struct kw_slice bytes)
{
	struct cf_kept_batch batch = read_header(bytes);
	struct cf_open_transaction *transaction = transaction_of(lead_in->open, &batch);

	if (batch.attributes & KW_A_CONTROL) {
		if (transaction)
			close_transaction(&lead_in->open, transaction);
	} else if (batch.state && !transaction && (transaction = open_transaction(&lead_in->open, batch.producer_id))) {
		store(&transaction->first_batch, bytes);
	}
}

void cf_lead_in_fini(struct cf_lead_in *lead_in)
{
	kw_buf_fini(&lead_in->previous);
	free_transactions(&lead_in->open);
}

/* ---- the stretch ---- */

static bool is_deliverable(const struct cf_kept_batch *batch)
{
	return batch->next_record >= 0 && (batch->state == CF_TXN_NONE || batch->state == CF_TXN_COMMITTED);
}

static void end_transaction(struct cf_stretch *stretch, const struct cf_kept_batch *marker)
{
	for (struct cf_kept_batch *batch = &stretch->v[marker->opened_at]; batch < marker; batch++) {
		if (batch->opened_at == marker->opened_at) {
			batch->state = marker->state;
			stretch->delivers |= is_deliverable(batch);
		}
	}
}

static void keep(struct cf_stretch *stretch, struct kw_slice bytes)
{
	struct cf_open_transaction *transaction;
	struct cf_kept_batch *batch;

	stretch->failed |= !KT_RESERVE(stretch->v, stretch->capacity, stretch->n + 1);
	if (stretch->failed)
		return;
	batch = &stretch->v[stretch->n];
	*batch = read_header(bytes);
	read_records(batch, bytes, stretch->position);
	store(&batch->bytes, bytes);
	transaction = transaction_of(stretch->open, batch);
	batch->opened_at = transaction ? transaction->opened_at : stretch->n;
	if (transaction && batch->attributes & KW_A_CONTROL) {
		end_transaction(stretch, batch);
		close_transaction(&stretch->open, transaction);
	} else if (!transaction && batch->state == CF_TXN_OPEN) {
		transaction = open_transaction(&stretch->open, batch->producer_id);
		stretch->failed |= !transaction;
		if (transaction)
			transaction->opened_at = stretch->n;
	}
	stretch->failed |= batch->bytes.failed != 0;
	stretch->delivers |= is_deliverable(batch);
	stretch->n++;
}

static void extend_run(struct cf_stretch *stretch, struct kw_slice bytes)
{
	keep(stretch, bytes);
	stretch->end = stretch->n;
	if (stretch->bytes <= CF_DEFAULT_FETCH_BYTES)
		stretch->fetch_end = stretch->n;
	stretch->bytes += bytes.n;
}

/* A broker lists an aborted transaction by its first offset, and withholds all that follows an open one. */
void cf_stretch_begin(struct cf_stretch *stretch, const struct cf_lead_in *lead_in, struct kw_slice bytes)
{
	struct kw_slice previous = {lead_in->previous.p, lead_in->previous.n};
	int64_t run_start = read_header(previous.n ? previous : bytes).first;

	for (const struct cf_open_transaction *it = lead_in->open; it && stretch->position >= 0; it = it->hh.next) {
		struct kw_slice first = {it->first_batch.p, it->first_batch.n};

		if (first.n && read_header(first).first < run_start)
			keep(stretch, first);
	}
	stretch->start = stretch->n;
	if (previous.n)
		keep(stretch, previous);
	stretch->focus = stretch->n;
	extend_run(stretch, bytes);
}

static bool seeks_record(const struct cf_stretch *stretch, size_t max_bytes)
{
	return stretch->position >= 0 && !stretch->delivers && stretch->bytes < max_bytes &&
	       stretch->v[stretch->n - 1].last < stretch->stable_end;
}

static bool run_goes_on(const struct cf_stretch *stretch)
{
	if (stretch->position < 0)
		return stretch->n - stretch->focus < stretch->max_batches;
	return stretch->bytes <= CF_DEFAULT_FETCH_BYTES || seeks_record(stretch, RUN_MAX);
}

void cf_stretch_add(struct cf_stretch *stretch, struct kw_slice bytes)
{
	struct cf_kept_batch batch = read_header(bytes);
	bool is_marker = batch.attributes & KW_A_CONTROL, is_awaited = transaction_of(stretch->open, &batch);

	if (stretch->failed)
		return;
	if (run_goes_on(stretch)) {
		extend_run(stretch, bytes);
	} else if (is_marker ? is_awaited : !is_awaited && seeks_record(stretch, SEARCH_MAX)) {
		keep(stretch, bytes);
		stretch->bytes += bytes.n;
	}
}

size_t cf_stretch_oldest_open(const struct cf_stretch *stretch)
{
	return stretch->open ? stretch->open->opened_at : SIZE_MAX;
}

/* No consumer gets to the outcome of the transactions from the last stable offset on. */
bool cf_stretch_is_complete(const struct cf_stretch *stretch)
{
	if (stretch->failed || stretch->n == 0)
		return stretch->failed;
	return !run_goes_on(stretch) && !seeks_record(stretch, SEARCH_MAX) &&
	       (!stretch->open || stretch->v[stretch->open->opened_at].first >= stretch->stable_end);
}

const struct cf_kept_batch *cf_stretch_first_delivery(const struct cf_stretch *stretch)
{
	for (size_t i = 0; i < stretch->n; i++)
		if (stretch->v[i].state == CF_TXN_OPEN || is_deliverable(&stretch->v[i]))
			return &stretch->v[i];
	return NULL;
}

void cf_stretch_finish(struct cf_stretch *stretch)
{
	const struct cf_kept_batch *delivery = cf_stretch_first_delivery(stretch);
	size_t at = delivery ? (size_t)(delivery - stretch->v) : SIZE_MAX, n = stretch->n;

	if (stretch->position < 0 || stretch->is_finished)
		return;
	stretch->is_finished = true;
	if (at < stretch->end)
		stretch->end = MAX(stretch->fetch_end, at + 1);
	stretch->n = stretch->end;
	for (size_t i = stretch->end; i < n; i++) {
		struct cf_kept_batch *batch = &stretch->v[i];

		if (i == at ||
		    (batch->attributes & KW_A_CONTROL && (batch->opened_at < stretch->end || batch->opened_at == at)))
			stretch->v[stretch->n++] = *batch;
		else
			kw_buf_fini(&batch->bytes);
	}
}

void cf_stretch_fini(struct cf_stretch *stretch)
{
	for (size_t i = 0; i < stretch->n; i++)
		kw_buf_fini(&stretch->v[i].bytes);
	free(stretch->v);
	free_transactions(&stretch->open);
	*stretch = (struct cf_stretch){0};
}
