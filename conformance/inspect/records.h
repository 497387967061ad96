/* Shows the records of one batch or message. Private to set.c. */
#ifndef KASSAY_CONFORMANCE_INSPECT_RECORDS_H
#define KASSAY_CONFORMANCE_INSPECT_RECORDS_H

#include "conformance/inspect/inspect.h"

enum { CF_ENTRY_FAULTS = 16 };

struct cf_entry_faults {
	struct kw_fault v[CF_ENTRY_FAULTS];
	size_t n;
};

/* Whether a fault touches these bytes of the entry, or of its inflated records. */
bool cf_faults_touch(const struct cf_entry_faults *faults, size_t at, size_t size, bool inflated);

/* batch starts at the place `at`. inflated has its records if it is compressed. */
void cf_inspect_records(struct cf_inspector *inspector, const struct kw_batch *batch, size_t at,
			struct kw_slice inflated, const struct cf_entry_faults *faults);
/* The same for magic 0 and 1. Unless inspector->records is set, they are only counted. */
void cf_inspect_messages(struct cf_inspector *inspector, const struct kw_entry *entry);

#endif
