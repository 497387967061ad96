/* ListOffsets and Fetch, for cf_leaders_ask(). */
#ifndef KASSAY_CONFORMANCE_SCAN_QUERIES_H
#define KASSAY_CONFORMANCE_SCAN_QUERIES_H

#include "conformance/scan/leaders.h"

/* Timestamps of ListOffsets. Any other gives the first offset at or after it, or -1. */
enum { CF_LOG_END = -1, CF_LOG_START = -2 };

extern const struct cf_query_api cf_list_offsets_query, cf_fetch_query;

#endif
