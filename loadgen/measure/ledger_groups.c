/* The ledger of a workload, whose partitions have several producers and are read by several groups. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/text/array.h"
#include "loadgen/measure/ledger_page.h"

/* ---- producers ---- */

void lg_ledger_expect_groups(struct lg_ledger *ledger, uint64_t writers_with_acks_1)
{
	ledger->writers_with_acks_1 = writers_with_acks_1;
	ledger->has_marks = true;
	for (int32_t p = 0; p < ledger->npartitions; p++)
		ledger->pages[p].has_groups = true;
}

int64_t lg_ledger_open_as(struct lg_ledger *ledger, int32_t partition, int32_t n, int writer, bool is_transactional)
{
	int64_t sequence = lg_ledger_open(ledger, partition, n);
	struct page *page = lock_page(ledger, partition);

	if (sequence >= 0)
		memset(page->marks + sequence, writer << WRITER_SHIFT | (is_transactional ? (int)UNCOMMITTED : 0),
		       (size_t)n);
	pthread_mutex_unlock(&page->lock);
	return sequence;
}

int lg_ledger_writer(const struct lg_ledger *ledger, int32_t partition, int64_t sequence)
{
	const struct page *page = &ledger->pages[partition];

	return page->has_groups && sequence >= 0 && sequence < page->n ? page->marks[sequence] >> WRITER_SHIFT : 0;
}

void lg_ledger_note_reordered(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int64_t offset)
{
	struct page *page = lock_page(ledger, partition);

	page->passes[LG_FINAL].reordered++;
	lg_page_note(page, LG_FINDING(reordered),
		     (struct lg_sighting){.pass = LG_FINAL, .sequence = sequence, .offset = offset});
	pthread_mutex_unlock(&page->lock);
}

/* ---- leaders ---- */

void lg_ledger_note_new_leader(struct lg_ledger *ledger, int32_t partition)
{
	struct page *page = lock_page(ledger, partition);

	page->before_new_leader = page->n;
	pthread_mutex_unlock(&page->lock);
}

bool lg_ledger_may_be_unreplicated(const struct lg_ledger *ledger, int32_t partition, int64_t sequence)
{
	const struct page *page = &ledger->pages[partition];

	return sequence < page->before_new_leader && !(page->entries[sequence] & SEEN(LG_LIVE)) &&
	       ledger->writers_with_acks_1 >> lg_ledger_writer(ledger, partition, sequence) & 1;
}

void lg_page_forget_unreplicated(struct page *page)
{
	struct lg_extents kept = {0};
	bool has_memory = true;

	for (const struct lg_extent *it = page->extents.v; it < page->extents.v + page->extents.n; it++)
		for (int64_t i = 0; i < it->count; i++)
			if (!(page->entries[it->sequence + i] & UNREPLICATED))
				has_memory &= lg_extents_add(
					&kept, &(struct lg_extent){it->sequence + i, it->offset + i, 1, it->second});
	free(has_memory ? page->extents.v : kept.v);
	if (has_memory)
		page->extents = kept;
}

/* ---- consumers ---- */

/* The first group to get a record has the live reading. The others must find it at the same offset. */
void lg_ledger_consume(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int64_t offset)
{
	struct page *page = lock_page(ledger, partition);
	struct lg_sighting sighting = {.pass = LG_LIVE, .sequence = sequence, .offset = offset};

	if (offset >= page->consumed || sequence < 0 || sequence >= page->n ||
	    !(page->entries[sequence] & SEEN(LG_LIVE))) {
		lg_page_see(page, LG_LIVE, sequence, offset);
	} else if (page->passes[LG_LIVE].duplicated == 0 && !is_in_place(&page->live, sequence, offset)) {
		page->inconsistent++;
		lg_page_note(page, LG_FINDING(inconsistent), sighting);
	}
	page->consumed = MAX(page->consumed, offset + 1);
	pthread_mutex_unlock(&page->lock);
}

bool lg_ledger_skip(struct lg_ledger *ledger, int32_t partition, int64_t from, int64_t to)
{
	struct page *page = lock_page(ledger, partition);
	struct skips *skips = &page->skips;
	bool has_memory = KT_RESERVE(skips->v, skips->capacity, skips->n + 1);

	if (has_memory)
		skips->v[skips->n++] = (struct skip){from, to};
	pthread_mutex_unlock(&page->lock);
	return has_memory;
}

static int compare_skips(const void *left, const void *right)
{
	const struct skip *a = left, *b = right;

	return (a->from > b->from) - (a->from < b->from);
}

void lg_ledger_check_skips(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int64_t offset)
{
	struct page *page = &ledger->pages[partition];
	struct skips *skips = &page->skips;

	if (!skips->is_sorted && skips->n > 0)
		qsort(skips->v, skips->n, sizeof *skips->v, compare_skips);
	skips->is_sorted = true;
	while (skips->passed < skips->n && skips->v[skips->passed].to <= offset)
		skips->passed++;
	if (skips->passed == skips->n || skips->v[skips->passed].from > offset)
		return;
	page->inconsistent++;
	lg_page_note(page, LG_FINDING(inconsistent),
		     (struct lg_sighting){.pass = LG_FINAL, .sequence = sequence, .offset = offset});
}
