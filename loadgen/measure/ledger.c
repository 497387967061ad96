#include "loadgen/measure/ledger_page.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

const char *lg_fate_name(enum lg_fate fate)
{
	static const char *const names[] = {
#define LG_X(symbol, name, may, must) name,
		LG_FATES(LG_X)
#undef LG_X
	};
	return names[fate];
}

static bool must_be_present(enum lg_fate fate)
{
	static const bool must_be[] = {
#define LG_X(symbol, name, may, must) must,
		LG_FATES(LG_X)
#undef LG_X
	};
	return must_be[fate];
}

const char *lg_guarantee_text(const struct lg_guarantee *guarantee)
{
	if (!guarantee->kept)
		return "none (acks=0): records may be lost";
	if (guarantee->once && guarantee->ordered)
		return "every acknowledged record exactly once, in order";
	if (guarantee->once)
		return "every acknowledged record exactly once, in any order";
	if (guarantee->ordered)
		return "every acknowledged record at least once, in order";
	return "every acknowledged record at least once, in any order";
}

void lg_tally_add(struct lg_tally *sum, const struct lg_tally *part)
{
	for (int i = 0; i < LG_NFATES; i++)
		sum->fates[i] += part->fates[i];
#define LG_X(member, name, text, violation) sum->member += part->member;
	LG_FINDINGS(LG_X)
#undef LG_X
}

bool lg_duplicates_allowed(const struct lg_tally *tally, const struct lg_guarantee *guarantee)
{
	return !guarantee->once && (!guarantee->counted || tally->duplicated <= guarantee->resent);
}

/* With acks=0, records on a broken connection may arrive after later ones without being resent. */
bool lg_reordering_allowed(const struct lg_tally *tally, const struct lg_guarantee *guarantee)
{
	return !guarantee->ordered &&
	       (!guarantee->counted || !guarantee->kept || tally->reordered <= guarantee->resent);
}

int64_t lg_tally_violations(const struct lg_tally *tally, const struct lg_guarantee *guarantee)
{
	int64_t n = 0;

#define LG_X(member, name, text, violation) n += (violation) ? tally->member : 0;
	LG_FINDINGS(LG_X)
#undef LG_X
	return n;
}

int lg_ledger_new(int32_t npartitions, struct lg_ledger **out, struct kt_err *err)
{
	struct lg_ledger *ledger = calloc(1, sizeof *ledger);

	*out = NULL;
	if (ledger)
		ledger->pages = calloc((size_t)npartitions, sizeof *ledger->pages);
	if (!ledger || !ledger->pages) {
		free(ledger);
		return kt_fail(err, KT_ENOMEM, "out of memory for tracking %d partitions", (int)npartitions);
	}
	ledger->npartitions = npartitions;
	for (int32_t i = 0; i < npartitions; i++)
		pthread_mutex_init(&ledger->pages[i].lock, NULL);
	*out = ledger;
	return 0;
}

void lg_ledger_free(struct lg_ledger *ledger)
{
	if (!ledger)
		return;
	for (int32_t i = 0; i < ledger->npartitions; i++) {
		pthread_mutex_destroy(&ledger->pages[i].lock);
		free(ledger->pages[i].entries);
		free(ledger->pages[i].marks);
		free(ledger->pages[i].extents.v);
		free(ledger->pages[i].live.v);
		free(ledger->pages[i].in_doubt.v);
		free(ledger->pages[i].skips.v);
	}
	free(ledger->pages);
	free(ledger);
}

int32_t lg_ledger_partitions(const struct lg_ledger *ledger)
{
	return ledger->npartitions;
}

void lg_ledger_expect(struct lg_ledger *ledger, bool transactions, bool probes)
{
	ledger->is_transactional = transactions;
	ledger->has_marks = transactions || probes;
}

static bool page_grow(struct page *page, int32_t n, bool has_marks)
{
	int64_t cap = 2 * page->cap + MAX(n, 4096);
	uint8_t *entries = realloc(page->entries, (size_t)cap);

	if (!entries)
		return false;
	page->entries = entries;
	if (has_marks) {
		uint8_t *marks = realloc(page->marks, (size_t)cap);

		if (!marks)
			return false;
		page->marks = marks;
	}
	page->cap = cap;
	return true;
}

int64_t lg_ledger_open(struct lg_ledger *ledger, int32_t partition, int32_t n)
{
	struct page *page = lock_page(ledger, partition);
	int64_t sequence = -1;

	if (page->n + n <= page->cap || page_grow(page, n, ledger->has_marks)) {
		sequence = page->n;
		memset(page->entries + sequence, LG_IN_FLIGHT, (size_t)n);
		if (page->marks)
			memset(page->marks + sequence, ledger->is_transactional ? UNCOMMITTED : 0, (size_t)n);
		page->n += n;
	}
	pthread_mutex_unlock(&page->lock);
	return sequence;
}

/* A delivery report may arrive after its transaction has been aborted, or has ended with an unknown outcome. It then
 * says nothing about whether the record is visible. */
static void report_fates(struct page *page, int64_t sequence, int64_t n, enum lg_fate fate)
{
	for (; n > 0 && sequence < page->transaction; sequence++, n--)
		if ((page->entries[sequence] & FATE) == LG_IN_FLIGHT)
			set_fates(page->entries + sequence, 1, fate);
	set_fates(page->entries + sequence, n, fate);
}

void lg_ledger_settle(struct lg_ledger *ledger, int32_t partition, int64_t sequence, int32_t n, enum lg_fate fate)
{
	struct page *page = lock_page(ledger, partition);

	report_fates(page, sequence, n, fate);
	pthread_mutex_unlock(&page->lock);
}

bool lg_ledger_ack(struct lg_ledger *ledger, int32_t partition, const struct lg_extent *extent)
{
	struct page *page = lock_page(ledger, partition);
	bool stored = lg_extents_add(&page->extents, extent);

	report_fates(page, extent->sequence, extent->count, LG_ACKED);
	pthread_mutex_unlock(&page->lock);
	return stored;
}

void lg_ledger_set_live_range(struct lg_ledger *ledger, int32_t partition, int64_t from, int64_t to)
{
	ledger->pages[partition].live_from = from;
	ledger->pages[partition].live_to = to;
}

/* Both reads must find a record's first copy at the same offset, unless cleanup can have left a later copy. */
static void compare_passes(struct page *page, enum lg_pass which, int64_t sequence, int64_t offset)
{
	if (which == LG_LIVE)
		lg_extents_add(&page->live, &(struct lg_extent){sequence, MIN(offset, LG_OFFSET_MAX), 1, 0});
	else if (!(page->entries[sequence] & SEEN(LG_LIVE)))
		page->inconsistent += offset >= page->live_from && offset < page->live_to &&
				      (page->entries[sequence] & FATE) != LG_ABORTED;
	else if (page->passes[LG_LIVE].duplicated == 0 && (offset < page->live_to || page->has_groups))
		page->inconsistent += !is_in_place(&page->live, sequence, offset);
}

void lg_page_see(struct page *page, enum lg_pass which, int64_t sequence, int64_t offset)
{
	struct pass *pass = &page->passes[which];
	struct lg_sighting sighting = {.pass = which, .sequence = sequence, .offset = offset};
	int64_t inconsistent = page->inconsistent;
	uint8_t *entry;

	if (sequence < 0 || sequence >= page->n) {
		pass->unsent_present++;
		lg_page_note(page, LG_FINDING(unsent_present), sighting);
		return;
	}
	entry = &page->entries[sequence];
	if (page->marks || !may_be_present(*entry & FATE))
		lg_page_check_visible(page, sighting);
	if (*entry & SEEN(which)) {
		pass->duplicated++;
		lg_page_note(page, LG_FINDING(duplicated), sighting);
	} else {
		/* a write that was given up may arrive at any later time */
		if (sequence < pass->highest && (*entry & FATE) != LG_UNKNOWN && !page->has_groups) {
			pass->reordered++;
			lg_page_note(page, LG_FINDING(reordered), sighting);
		}
		compare_passes(page, which, sequence, offset);
		if (page->inconsistent > inconsistent)
			lg_page_note(page, LG_FINDING(inconsistent), sighting);
	}
	pass->highest = MAX(pass->highest, sequence);
	*entry |= (uint8_t)SEEN(which);
	if (which == LG_FINAL && is_in_place(&page->extents, sequence, offset))
		*entry |= IN_PLACE;
	else if (which == LG_FINAL)
		lg_page_note(page, LG_FINDING(misplaced), sighting);
}

void lg_ledger_see(struct lg_ledger *ledger, enum lg_pass pass, int32_t partition, int64_t sequence, int64_t offset)
{
	struct page *page;

	if (partition < 0 || partition >= ledger->npartitions)
		return;
	page = lock_page(ledger, partition);
	lg_page_see(page, pass, sequence, offset);
	pthread_mutex_unlock(&page->lock);
}

void lg_ledger_see_corrupt(struct lg_ledger *ledger, enum lg_pass pass, int32_t partition, int64_t sequence)
{
	struct page *page;

	if (partition < 0 || partition >= ledger->npartitions)
		return;
	page = lock_page(ledger, partition);
	page->passes[pass].corrupt++;
	if (sequence >= 0 && sequence < page->n) {
		page->entries[sequence] |= ACCOUNTED;
		lg_page_note(page, LG_FINDING(corrupt),
			     (struct lg_sighting){.pass = pass, .sequence = sequence, .offset = -1});
	}
	pthread_mutex_unlock(&page->lock);
}

int64_t lg_ledger_acked_end(struct lg_ledger *ledger, int32_t partition, bool transactional)
{
	struct page *page = lock_page(ledger, partition);
	int64_t limit = transactional ? page->transaction : page->n, end = 0;
	size_t n = page->extents.n;

	while (n > 0 && page->extents.v[n - 1].sequence >= limit)
		n--;
	if (n > 0)
		end = page->extents.v[n - 1].offset +
		      MIN(page->extents.v[n - 1].count, limit - page->extents.v[n - 1].sequence);
	pthread_mutex_unlock(&page->lock);
	return MAX(end, 0);
}

const struct lg_extents *lg_ledger_extents(const struct lg_ledger *ledger, int32_t partition)
{
	return &ledger->pages[partition].extents;
}

/* A record that a consumer has seen was committed, even if its producer never learned so. */
static bool is_missing(unsigned entry)
{
	return !(entry & (SEEN(LG_FINAL) | ACCOUNTED)) &&
	       (must_be_present(entry & FATE) || (may_be_present(entry & FATE) && (entry & SEEN(LG_LIVE))));
}

void lg_ledger_explain(struct lg_ledger *ledger, int32_t partition, lg_absence_fn *explain, void *arg)
{
	struct page *page = lock_page(ledger, partition);
	bool has_unreplicated = false;

	for (int64_t i = 0; i < page->n; i++) {
		enum lg_absence absence;

		if (!is_missing(page->entries[i]))
			continue;
		absence = explain(arg, i, lg_extents_find(&page->extents, i));
		page->expired += absence == LG_EXPIRED;
		page->compacted += absence == LG_COMPACTED;
		page->lost_with_leader += absence == LG_LOST_WITH_LEADER;
		if (lg_ledger_may_be_unreplicated(ledger, partition, i)) {
			page->entries[i] |= UNREPLICATED;
			has_unreplicated = true;
		}
		if (absence != LG_LOST)
			page->entries[i] |= ACCOUNTED;
		else
			lg_page_note(page, LG_FINDING(lost),
				     (struct lg_sighting){.pass = LG_FINAL, .sequence = i, .is_absence = true});
	}
	if (has_unreplicated)
		lg_page_forget_unreplicated(page);
	pthread_mutex_unlock(&page->lock);
}

void lg_ledger_each_aborted_visible(struct lg_ledger *ledger,
				    void (*visit)(void *arg, int32_t partition, int64_t offset), void *arg)
{
	for (int32_t partition = 0; partition < ledger->npartitions; partition++) {
		struct page *page = lock_page(ledger, partition);

		for (int64_t i = 0; i < page->n; i++) {
			const struct lg_extent *extent;

			if ((page->entries[i] & FATE) == LG_ABORTED &&
			    ((page->entries[i] & (SEEN(LG_LIVE) | SEEN(LG_FINAL))) ||
			     (probes_of(page, i) & PROBED)) &&
			    (extent = lg_extents_find(&page->extents, i)))
				visit(arg, partition, extent->offset + (i - extent->sequence));
		}
		pthread_mutex_unlock(&page->lock);
	}
}

/* Adds n entries of the same value. */
static void tally_entries(struct lg_tally *tally, unsigned entry, int64_t n, bool with_readings)
{
	enum lg_fate fate = entry & FATE;

	tally->fates[fate] += n;
	if (entry & SEEN(LG_FINAL))
		tally->seen += n;
	if (with_readings && is_missing(entry))
		tally->lost += n;
	if (with_readings && (entry & (SEEN(LG_FINAL) | IN_PLACE | ACCOUNTED)) == SEEN(LG_FINAL))
		tally->misplaced += n;
	if (!(entry & (SEEN(LG_LIVE) | SEEN(LG_FINAL))))
		return;
	if (fate == LG_ABORTED)
		tally->aborted_present += n;
	else if (!may_be_present(fate))
		tally->refused_present += n;
	else if (!must_be_present(fate))
		tally->unacked_present += n;
}

/* The number of entries from `first` on that equal it. */
static int64_t run_length(const struct page *page, int64_t first)
{
	enum { STRIDE = 256 };
	const uint8_t *p = page->entries + first, *last = page->entries + page->n - 1;

	while (last - p >= STRIDE && memcmp(p, p + 1, STRIDE) == 0)
		p += STRIDE;
	while (p < last && p[0] == p[1])
		p++;
	return p - page->entries - first + 1;
}

void lg_ledger_tally(struct lg_ledger *ledger, int32_t partition, bool with_readings, struct lg_tally *tally)
{
	struct page *page = lock_page(ledger, partition);
	const struct pass *live = &page->passes[LG_LIVE], *final = &page->passes[LG_FINAL];

	*tally = (struct lg_tally){
		.duplicated = MAX(live->duplicated, final->duplicated),
		.reordered = MAX(live->reordered, final->reordered),
		.unsent_present = MAX(live->unsent_present, final->unsent_present),
		.corrupt = MAX(live->corrupt, final->corrupt),
		.inconsistent = MAX(page->inconsistent - live->corrupt, 0),
		.expired = page->expired, .compacted = page->compacted, .lost_with_leader = page->lost_with_leader,
	};
	for (int64_t i = 0, n; i < page->n; i += n) {
		n = run_length(page, i);
		tally_entries(tally, page->entries[i], n, with_readings);
	}
	lg_page_tally_marks(page, tally);
	pthread_mutex_unlock(&page->lock);
}
