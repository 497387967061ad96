/* Sends the pre-encoded requests for one window of time, over several connections. */
#ifndef KASSAY_LOADGEN_SENDER_H
#define KASSAY_LOADGEN_SENDER_H

#include "lib/hist/hist.h"
#include "loadgen/cost/blocks.h"
#include "loadgen/workload/workload.h"

/* The variants, and the roles of a round's windows: the control is A again. */
enum { LG_A, LG_B, LG_CONTROL, LG_ROLES };
/* A window that falls behind its rate stops sending at this multiple of its length. */
enum { LG_WINDOW_OVERRUN = 2 };

struct lg_window {
	double rate;		 /* requests per second; 0: as fast as the broker responds */
	double seconds;		 /* 0: one block instead */
	int64_t enough;		 /* if not 0: after so many requests, it ends as soon as none is outstanding or due */
	int64_t limit;		 /* if not 0: it ends after so many requests */
	bool may_drop;		 /* an observer's queue may overflow, although there is a rate */
	int role;		 /* selects the position in a workload's sequence of APIs */
	int slices;		 /* that have run before */
	struct kh_hist *latency; /* from the intended time; may be NULL */
	struct kh_hist *by_api;	 /* the same for each of the LG_APIS of a workload; may be NULL */
	int64_t requests;
	int64_t began, wall; /* ns of lg_now() */
	int64_t longest;     /* ns from sending a request to its response */
	double cpu;	     /* ns, of the broker; 1 per request if unknown */
	double threads_cpu;  /* the part of it that the hook's own threads used */
};

struct lg_sender;

/* Connects to the topic's leader. lg_sender_free() may be called whatever the outcome. */
int lg_sender_new(const struct lg_blocks *blocks, int connections, struct lg_sender **out, struct kt_err *err);
void lg_sender_free(struct lg_sender *sender);
/* Returns when all responses have arrived. */
int lg_sender_run(struct lg_sender *sender, struct lg_blocks *blocks, struct lg_window *window, struct kt_err *err);

#endif
