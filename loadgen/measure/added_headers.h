/* Counts the records to which a proxy has added a header, by the header's name. */
#ifndef KASSAY_LOADGEN_ADDED_HEADERS_H
#define KASSAY_LOADGEN_ADDED_HEADERS_H

#include <jansson.h>

#include "loadgen/workload/record.h"

enum { LG_ADDED_NAMES = 16, LG_ADDED_NAME_SIZE = 64 };

/* All zero is empty. Names beyond the limit share the last entry. */
struct lg_added_headers {
	int n;
	struct {
		char name[LG_ADDED_NAME_SIZE];
		int64_t records;
	} v[LG_ADDED_NAMES + 1];
};

/* The record must be intact. */
void lg_added_headers_count(struct lg_added_headers *added, const struct kw_record *record,
			    const struct lg_stamp *stamp);
/* {name: records}, as a new reference. */
json_t *lg_added_headers_json(const struct lg_added_headers *added);

#endif
