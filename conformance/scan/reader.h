/* Streams a range of a partition's batches as a consumer sees them, one fetch in memory at a time. */
#ifndef KASSAY_CONFORMANCE_SCAN_READER_H
#define KASSAY_CONFORMANCE_SCAN_READER_H

#include "conformance/scan/topic.h"
#include "lib/wire/set.h"

struct cf_reader {
	struct cf_topic *topic;
	int32_t partition;
	int64_t position, end; /* the next offset, and the first one that is not wanted */
	/* Gets each batch, including markers. `aborted` is set only with read_committed. False stops the reader. */
	bool (*batch)(struct cf_reader *self, const struct kw_entry *entry, bool aborted);
	int64_t damaged; /* 1 + the offset of the last damaged batch; 0 at first */
	/* Results */
	int64_t deleted; /* offsets that retention removed while they were being read */
	bool corrupt;	 /* the error is in the log at `position`, and not in the connection */
};

/* Reads until the end, an error, or a stop. */
int cf_reader_run(struct cf_reader *reader, struct kt_err *err);
/* The offset after a batch or message. */
int64_t cf_offset_after(const struct kw_entry *entry);

#endif
