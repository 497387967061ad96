/* Counts corrupt batches apart from records, because the number of their records is unknown. */
#ifndef KASSAY_CONFORMANCE_SCAN_DAMAGE_H
#define KASSAY_CONFORMANCE_SCAN_DAMAGE_H

#include "conformance/inspect/payloads/payloads.h"

struct cf_scan_damage {
	int64_t batches;  /* each is also one of the invalid records */
	int64_t readable; /* other batches with a finding, which also count as one invalid record each */
	int64_t valid;	  /* records outside the corrupt batches */
	char first[100];  /* the offsets of the first one */
};

/* Adds a corrupt batch. A partition or last offset of -1 is not named. */
void cf_damage_add(struct cf_scan_damage *damage, int32_t partition, int64_t first, int64_t last);
/* Adds any batch, by the counts of a pass before and after it. */
void cf_damage_add_batch(struct cf_scan_damage *damage, int32_t partition, const struct kw_entry *entry,
			 const struct cf_pass *before, const struct cf_pass *after);
void cf_damage_merge(struct cf_scan_damage *sum, const struct cf_scan_damage *part);

#endif
