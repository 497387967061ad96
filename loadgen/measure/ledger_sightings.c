/* The readings of random readers, and the first sighting of each finding. A random reader meets a record any number of
 * times, so its findings are marks on the record, which are counted at the end. */
#include "loadgen/measure/ledger_page.h"
#include "loadgen/workload/clock.h"

void lg_page_note(struct page *page, enum lg_finding finding, struct lg_sighting sighting)
{
	if (page->first[finding].at)
		return;
	sighting.at = lg_now();
	page->first[finding] = sighting;
}

struct lg_sighting lg_ledger_first_sighting(const struct lg_ledger *ledger, int32_t partition, enum lg_finding finding)
{
	return ledger->pages[partition].first[finding];
}

void lg_page_check_visible(struct page *page, struct lg_sighting sighting)
{
	enum lg_fate fate = page->entries[sighting.sequence] & FATE;

	if (page->marks && (page->marks[sighting.sequence] & UNCOMMITTED)) {
		page->marks[sighting.sequence] |= PREMATURE;
		lg_page_note(page, LG_FINDING(premature), sighting);
	} else if (!may_be_present(fate)) {
		lg_page_note(page, fate == LG_ABORTED ? LG_FINDING(aborted_present) : LG_FINDING(refused_present),
			     sighting);
	}
}

void lg_ledger_probe(struct lg_ledger *ledger, int32_t partition, struct lg_sighting sighting)
{
	struct page *page = lock_page(ledger, partition);

	if (sighting.sequence < 0 || sighting.sequence >= page->n) {
		lg_page_note(page, LG_FINDING(corrupt), sighting);
	} else {
		page->marks[sighting.sequence] |= PROBED;
		lg_page_check_visible(page, sighting);
		if (!is_in_place(&page->extents, sighting.sequence, sighting.offset)) {
			page->marks[sighting.sequence] |= MOVED;
			lg_page_note(page, LG_FINDING(misread), sighting);
		}
	}
	pthread_mutex_unlock(&page->lock);
}

void lg_ledger_probe_gap(struct lg_ledger *ledger, int32_t partition, struct lg_sighting from, int64_t end)
{
	struct page *page = lock_page(ledger, partition);

	from.is_absence = true;
	for (; from.offset < end; from.offset++) {
		from.sequence = lg_extents_sequence_at(&page->extents, from.offset);
		if (from.sequence < 0)
			continue;
		page->marks[from.sequence] |= PASSED_OVER;
		if (page->entries[from.sequence] & SEEN(LG_LIVE))
			lg_page_note(page, LG_FINDING(misread), from);
	}
	pthread_mutex_unlock(&page->lock);
}

void lg_page_tally_marks(const struct page *page, struct lg_tally *tally)
{
	if (tally->corrupt == 0 && page->first[LG_FINDING(corrupt)].at)
		tally->corrupt = 1;
	for (int64_t i = 0; page->marks && i < page->n; i++) {
		unsigned entry = page->entries[i], mark = probes_of(page, i);
		enum lg_fate fate = entry & FATE;

		tally->premature += (page->marks[i] & PREMATURE) != 0;
		/* The final read shows that neither an abort nor compaction had removed the record. */
		tally->misread += (mark & (PASSED_OVER | MOVED)) && (entry & IN_PLACE) && may_be_present(fate);
		if (!(mark & PROBED) || (entry & (SEEN(LG_LIVE) | SEEN(LG_FINAL))))
			continue;
		if (fate == LG_ABORTED)
			tally->aborted_present++;
		else if (!may_be_present(fate))
			tally->refused_present++;
	}
}
