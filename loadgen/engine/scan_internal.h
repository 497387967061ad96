/* What scan.c, which schedules a scanner's requests, shares with scan_requests.c, which builds and reads them. */
#ifndef KASSAY_LOADGEN_SCAN_INTERNAL_H
#define KASSAY_LOADGEN_SCAN_INTERNAL_H

#include "lib/client/route.h"
#include "loadgen/client/task.h"
#include "loadgen/engine/scan.h"

/* The request that a scan needs next. After an error, it starts over with the first. */
enum lg_scan_stage { LG_SCAN_LEADER, LG_SCAN_LOG_START, LG_SCAN_LOG_END, LG_SCAN_FETCH, LG_SCAN_ENDED };

/* Times are ns of lg_now(). */
struct lg_scan_state {
	struct lg_scan *scan;
	enum lg_scan_stage stage;
	int32_t leader;
	bool is_asked;	       /* the response that is being read has not named it yet */
	bool is_located;       /* position and log_end are set */
	int64_t due;	       /* of the next request */
	int64_t waiting_since; /* the first request since the last progress; 0: none yet */
	int64_t grace_end;     /* 0: not begun */
	int64_t missing_since; /* 0: the last Metadata response had the partition */
};

/* One request for several scans, which are in the same stage. */
struct lg_scan_call {
	enum lg_scan_stage stage;
	struct lg_scan_state **states; /* ordered by lg_scan_compare() */
	size_t n;
	struct kc_cluster *cluster;
	struct kc_request request;
	int64_t timeout_ms;
	const void *response; /* NULL after a failure */
	struct kt_err failure;
	struct kw_arena arena; /* of the request and the response */
};

struct lg_scan_leader {
	struct lg_scan_leader *next;
	int32_t id;
	bool is_busy; /* the task has the call */
	struct lg_task task;
	struct lg_scan_call call;
};

struct lg_scanner {
	const struct lg_plan *plan;
	int64_t patience;
	struct lg_scan_call lookup;
	struct lg_scan_leader *leaders;
};

/* The state of one lg_scanner_read(). */
struct lg_scan_pass {
	struct lg_scanner *scanner;
	struct lg_scan_state *states; /* ordered by lg_scan_compare() */
	size_t n, ended;
	int64_t patience;
	bool has_warned;
};

/* Orders partitions by topic and index. */
int lg_scan_compare(struct kw_str topic, int32_t partition, const struct lg_scan *scan);
void lg_scan_end(struct lg_scan_pass *pass, struct lg_scan_state *state);
/* Repeats the scan from `stage` after a pause, or fails it if its patience has run out. */
void lg_scan_retry(struct lg_scan_pass *pass, struct lg_scan_state *state, enum lg_scan_stage stage,
		   const struct kt_err *why);
/* The same without an error. */
void lg_scan_postpone(struct lg_scan_state *state, enum lg_scan_stage stage);

/* Sets the call's request, except for its route. False when out of memory. */
bool lg_scan_build_request(struct lg_scan_call *call, int32_t fetch_bytes);
/* Advances or retries each scan of a call that has returned. */
void lg_scan_apply_response(struct lg_scan_pass *pass, struct lg_scan_call *call);

#endif
