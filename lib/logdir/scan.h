/* Finds the damaged byte ranges of a segment, and the intact batches between them. */
#ifndef KASSAY_LOGDIR_SCAN_H
#define KASSAY_LOGDIR_SCAN_H

#include "lib/logdir/reader.h"

enum kw_damage_kind {
	KW_DAMAGE_CRC,
	KW_DAMAGE_HEADER, /* invalid length or magic */
	KW_DAMAGE_TORN,	  /* the file ends inside a batch */
	KW_DAMAGE_ZEROS,
	KW_DAMAGE_OFFSET, /* one batch has a valid CRC and a base offset that does not fit its neighbours */
	KW_DAMAGE_ORDER,  /* valid batches that repeat earlier offsets or belong elsewhere */
};

struct kw_damage {
	enum kw_damage_kind kind;
	size_t at, end;
	int64_t first;	     /* the offset after the preceding intact batch */
	int64_t next;	     /* the offset of the intact batch at `end`; -1 at the end of the file */
	size_t ambiguous_at; /* the batch before or after this byte has a wrong base offset; 0 if that is not in doubt
			      */
	bool is_merged;	     /* from several adjacent faults */
};

struct kw_offsets {
	int64_t first, last;
};

/* Finds offsets that go back inside a compressed message of magic 0 or 1, whose header has only the last offset. */
struct kw_repeats {
	int64_t next; /* set by the caller: the offset after the preceding batches */
	size_t count;
	struct kw_offsets offsets;
};

/* A kw_item_fn for the message's records; `arg` is a struct kw_repeats. */
int kw_repeats_add(void *arg, int32_t index, const struct kw_item *item);

enum { KW_GAPS_KEPT = 8 };

struct kw_scan {
	/* Set by the caller. */
	int64_t base, limit;  /* the base offsets of this segment and the next one, or INT64_MAX */
	int64_t expected_end; /* of the last segment, from a checkpoint; not positive if unknown */
	bool may_lag;	      /* that checkpoint is from before a crash */
	void (*visit)(void *arg, struct kw_reader *reader,
		      const struct kw_stored *batch); /* intact ones; may be NULL */
	void *arg;

	int64_t end; /* the offset after the last intact batch */
	int64_t max_timestamp;
	size_t batches;
	struct kw_damage *damage;
	size_t ndamage, cap;
	struct kw_offsets gaps[KW_GAPS_KEPT]; /* the first offset ranges that are absent without damage */
	size_t ngaps;			      /* all of them */
	bool thinned;			      /* compaction removed records from a batch */
	size_t overlap_at;		      /* of the first intact batch at or above `limit`; 0 if none */
};

/* Errors are in reader->err. */
void kw_scan_run(struct kw_scan *scan, struct kw_reader *reader);
/* Scans a file that has no next segment. Call kw_scan_fini() whatever the outcome. */
struct kw_scan kw_scan_file(const char *path, int64_t base, struct kt_err *err);
void kw_scan_fini(struct kw_scan *scan);

/* Whether no intact batch follows the last damage. */
static inline bool kw_scan_ends_damaged(const struct kw_scan *scan)
{
	return scan->ndamage && scan->damage[scan->ndamage - 1].next < 0;
}

/* "bytes 700 to 1399 are zeros; offsets 10 to 19 are damaged, and intact batches resume at offset 20, byte 1400" */
void kw_damage_text(const struct kw_damage *damage, int64_t limit, char *out, size_t size);
/* "offset 7" or "offsets 7 to 9". Use the macro, whose result lives until the end of the enclosing block. */
const char *kw_offsets_text(int64_t first, int64_t last, char out[64]);
#define KW_OFFSETS(first, last) kw_offsets_text(first, last, (char[64]){0})

#endif
