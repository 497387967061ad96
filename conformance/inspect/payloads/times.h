/* The range of records' timestamps, and the first one that is legal but implausible. */
#ifndef KASSAY_CONFORMANCE_INSPECT_TIMES_H
#define KASSAY_CONFORMANCE_INSPECT_TIMES_H

#include "lib/wire/check.h"

enum { CF_TIME_SIZE = 48 };

/* Zeroed at first. */
struct cf_times {
	bool has_range;
	int64_t earliest, latest;
	char note[400];	      /* the first implausible one, its likely cause and its effect; or "" */
	char batch_note[400]; /* the first batch without a maxTimestamp; or "" */
};

/* The partition is -1 if it is unknown. The offset of a record that is not stored counts from its batch. */
void cf_times_add(struct cf_times *times, const struct kw_item *item, int32_t partition, bool is_stored);
/* Notes a tolerated fault of the batch at that offset. */
void cf_times_add_fault(struct cf_times *times, const struct kw_fault *fault, int32_t partition, int64_t offset);
/* The date, or the number if it is no date. Returns text. */
const char *cf_timestamp_text(int64_t timestamp, char text[CF_TIME_SIZE]);

#endif
