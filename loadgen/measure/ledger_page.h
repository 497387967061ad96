/* The ledger's state, for its own source files. Each partition has a page. */
#ifndef KASSAY_LOADGEN_LEDGER_PAGE_H
#define KASSAY_LOADGEN_LEDGER_PAGE_H

#include <pthread.h>

#include "loadgen/measure/ledger.h"

/* The bits of an entry. */
#define FATE 7u
#define SEEN(pass) (8u << (pass))
#define IN_PLACE 32u	  /* the final read found it at its acknowledged offset, or it has none */
#define ACCOUNTED 64u	  /* missing, but counted as corrupt, expired or compacted */
#define UNREPLICATED 128u /* missing, and its leader may have been the only one to have it */

/* The bits of a mark, the second byte that a record has with transactions or random readers. */
#define UNCOMMITTED 1u /* its transaction is open, and no commit has been sent */
#define PREMATURE 2u   /* it was read in that state */
#define PROBED 4u      /* a random reader received it */
#define PASSED_OVER 8u /* a random reader got past its offset without receiving it */
#define MOVED 16u      /* a random reader received it at another offset */
/* A workload has no random readers. From this bit on, its marks have the record's class of producers. */
#define WRITER_SHIFT 2

/* Offsets that groups have passed without receiving a record. */
struct skips {
	struct skip {
		int64_t from, to;
	} * v;
	size_t n, capacity;
	size_t passed; /* by the final read */
	bool is_sorted;
};

struct pass {
	int64_t highest; /* greatest sequence read */
	int64_t duplicated, reordered, unsent_present, corrupt;
};

struct page {
	pthread_mutex_t lock;
	uint8_t *entries, *marks;
	int64_t n, cap;
	int64_t transaction; /* first entry of an open transaction */
	struct lg_extents extents;
	struct lg_extents live; /* where the live reader first saw each record */
	int64_t live_from, live_to, inconsistent;
	struct lg_extents in_doubt; /* transactions of unknown outcome; `second` numbers them */
	struct pass passes[LG_NPASSES];
	int64_t expired, compacted, lost_with_leader;
	struct lg_sighting first[LG_NFINDINGS];

	/* of a workload */
	bool has_groups;
	int64_t consumed;	   /* the offset that the foremost group has reached */
	int64_t before_new_leader; /* entries that were opened before the last change of the leader was known */
	struct skips skips;
};

struct lg_ledger {
	int32_t npartitions;
	struct page *pages;
	uint32_t in_doubt;
	uint64_t writers_with_acks_1; /* a bit for each */
	bool has_marks, is_transactional;
};

static inline bool may_be_present(enum lg_fate fate)
{
	static const bool may_be[] = {
#define LG_X(symbol, name, may, must) may,
		LG_FATES(LG_X)
#undef LG_X
	};
	return may_be[fate];
}

static inline struct page *lock_page(struct lg_ledger *ledger, int32_t partition)
{
	pthread_mutex_lock(&ledger->pages[partition].lock);
	return &ledger->pages[partition];
}

static inline void set_fates(uint8_t *entries, int64_t n, enum lg_fate fate)
{
	for (int64_t i = 0; i < n; i++)
		entries[i] = (uint8_t)((entries[i] & ~FATE) | fate);
}

/* The bits of a record's mark that random readers have set. */
static inline unsigned probes_of(const struct page *page, int64_t sequence)
{
	return page->marks && !page->has_groups ? page->marks[sequence] & (PROBED | PASSED_OVER | MOVED) : 0;
}

static inline bool is_in_place(const struct lg_extents *extents, int64_t sequence, int64_t offset)
{
	const struct lg_extent *extent = lg_extents_find(extents, sequence);

	return !extent || extent->offset + (sequence - extent->sequence) == offset;
}

void lg_page_see(struct page *page, enum lg_pass which, int64_t sequence, int64_t offset);
/* Removes the acknowledged offsets of the records that are UNREPLICATED. */
void lg_page_forget_unreplicated(struct page *page);
/* Keeps the sighting if it is the page's first of this finding. */
void lg_page_note(struct page *page, enum lg_finding finding, struct lg_sighting sighting);
/* Notes a sighting of a sent record that no reader may receive at this time. */
void lg_page_check_visible(struct page *page, struct lg_sighting sighting);
/* Adds the findings that only the marks show. */
void lg_page_tally_marks(const struct page *page, struct lg_tally *tally);

#endif
