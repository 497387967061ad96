/* One of several loadgen processes that share a scenario. Workers never talk to each other. */
#ifndef KASSAY_LOADGEN_WORKER_H
#define KASSAY_LOADGEN_WORKER_H

#include <stdint.h>

#include "lib/text/err.h"

enum { LG_WORKERS_MAX = 10000 };

struct lg_worker {
	int index, count; /* count is 0 without --worker */
};

/* Parses "I/N" with I from 0, or "auto" or "auto/N", which read the launcher's environment variables. */
int lg_worker_parse(struct lg_worker *worker, const char *text, struct kt_err *err);
/* Parses seconds since 1970 or an ISO 8601 time with a zone, into nanoseconds since 1970. */
int lg_start_time_parse(const char *text, int64_t *wall, struct kt_err *err);

#endif
