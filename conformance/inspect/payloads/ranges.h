/* Folds adjacent findings of one cause into ranges, and words them. */
#ifndef KASSAY_CONFORMANCE_INSPECT_RANGES_H
#define KASSAY_CONFORMANCE_INSPECT_RANGES_H

#include "conformance/inspect/payloads/payloads.h"

struct cf_range {
	struct cf_finding first; /* without its record */
	int64_t last_offset, count;
	bool several_producers;
	uint32_t cause;
	json_t *key, *decoded; /* of the first record; NULL if it has none, or after CF_RANGES_DECODED ranges */
	char reason[1024];
};

enum { CF_RANGES_DECODED = 100, CF_RANGES_OPEN = 4 };

/* Set up by cf_ranges_init(). */
struct cf_ranges {
	struct cf_reporter reporter;
	const struct cf_payloads *payloads;
	void (*ended)(struct cf_ranges *self, const struct cf_range *range);
	struct cf_range open[CF_RANGES_OPEN]; /* oldest first; a record can have a finding for each part */
	size_t nopen;
	int64_t begun;
	int64_t current, previous; /* the offsets of the last two records with findings */
};

void cf_ranges_init(struct cf_ranges *ranges, const struct cf_payloads *payloads,
		    void (*ended)(struct cf_ranges *self, const struct cf_range *range));
/* Ends the open ranges. Call it at the end of a partition. */
void cf_ranges_flush(struct cf_ranges *ranges);

/* "offset 7" or "offsets 7 to 9 (3 records)", and "2026-01-31T10:00:00.000Z, producer 4002". They return out. */
const char *cf_range_offsets(const struct cf_range *range, char *out, size_t size);
const char *cf_range_source(const struct cf_range *range, char *out, size_t size);
/* {"partition", "offset", "part", "reason", "timestamp", "producerId"} */
json_t *cf_finding_json(const struct cf_finding *finding);
/* The same with "lastOffset", "count", "key" and "decoded". */
json_t *cf_range_json(const struct cf_range *range);

/* What two censuses have counted: [{"part", "format", "schemaId", "inHeader", "count", "partition", "offset"}], and the
 * same as lines. Keys are left out if all are null. */
json_t *cf_formats_json(const struct kp_census *census);
void cf_formats_print(FILE *out, const struct kp_census *census);

#endif
