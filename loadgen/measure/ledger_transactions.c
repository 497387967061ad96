/* The outcomes of transactions in the ledger. */
#include "loadgen/measure/ledger_page.h"

static void release(struct lg_ledger *ledger, const struct lg_records *records)
{
	struct page *page = &ledger->pages[records->partition];

	for (int64_t i = records->first; page->marks && i < records->first + records->n; i++)
		page->marks[i] &= (uint8_t)~UNCOMMITTED;
}

/* LG_IN_FLIGHT means that the commit is about to be sent. */
static void apply_outcome(struct lg_ledger *ledger, const struct lg_records *records, enum lg_fate outcome)
{
	struct page *page = &ledger->pages[records->partition];

	release(ledger, records);
	if (outcome == LG_IN_FLIGHT)
		return;
	for (int64_t i = records->first; outcome != LG_ACKED && i < records->first + records->n; i++)
		if (may_be_present(page->entries[i] & FATE))
			set_fates(page->entries + i, 1, outcome);
	if (outcome == LG_UNKNOWN && records->n > 0)
		lg_extents_add(&page->in_doubt,
			       &(struct lg_extent){records->first, 0, (uint32_t)records->n, ledger->in_doubt});
	while (page->transaction < page->n && !(page->marks && (page->marks[page->transaction] & UNCOMMITTED)))
		page->transaction++;
}

static void apply_to_all(struct lg_ledger *ledger, const struct lg_transaction_records *transaction,
			 enum lg_fate outcome)
{
	size_t n = transaction ? transaction->n : (size_t)ledger->npartitions;

	for (size_t i = 0; i < n; i++) {
		int32_t partition = transaction ? transaction->v[i].partition : (int32_t)i;
		struct page *page = lock_page(ledger, partition);
		struct lg_records open = {partition, page->transaction, page->n - page->transaction};

		apply_outcome(ledger, transaction ? &transaction->v[i] : &open, outcome);
		pthread_mutex_unlock(&page->lock);
	}
}

void lg_ledger_begin_commit(struct lg_ledger *ledger, const struct lg_transaction_records *transaction)
{
	apply_to_all(ledger, transaction, LG_IN_FLIGHT);
}

void lg_ledger_end_transaction(struct lg_ledger *ledger, const struct lg_transaction_records *transaction,
			       enum lg_fate outcome)
{
	apply_to_all(ledger, transaction, outcome);
	ledger->in_doubt += outcome == LG_UNKNOWN;
}

bool lg_ledger_is_aborted(struct lg_ledger *ledger, int32_t partition, int64_t sequence)
{
	struct page *page = lock_page(ledger, partition);
	bool aborted = sequence >= 0 && sequence < page->n && (page->entries[sequence] & FATE) == LG_ABORTED;

	pthread_mutex_unlock(&page->lock);
	return aborted;
}

/* Was a record of this transaction in doubt read? With `commit`, its acknowledged records become due. */
static bool visit_in_doubt(struct page *page, uint32_t number, bool commit)
{
	bool seen = false;

	for (size_t k = 0; k < page->in_doubt.n; k++) {
		const struct lg_extent *range = &page->in_doubt.v[k];

		for (int64_t i = range->sequence; range->second == number && i < range->sequence + range->count; i++) {
			seen |= (page->entries[i] & SEEN(LG_FINAL)) != 0;
			if (commit && lg_extents_find(&page->extents, i))
				set_fates(page->entries + i, 1, LG_ACKED);
		}
	}
	return seen;
}

void lg_ledger_resolve_transactions(struct lg_ledger *ledger)
{
	for (uint32_t number = 0; number < ledger->in_doubt; number++) {
		bool seen = false;

		for (int32_t p = 0; p < ledger->npartitions; p++)
			seen |= visit_in_doubt(&ledger->pages[p], number, false);
		for (int32_t p = 0; p < ledger->npartitions && seen; p++)
			visit_in_doubt(&ledger->pages[p], number, true);
	}
}
