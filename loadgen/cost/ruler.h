/* Measures one window: switches the broker, sends the requests, lets its observers catch up, and reads the
 * clocks. Both variants stay alive from the first switch to the last. */
#ifndef KASSAY_LOADGEN_RULER_H
#define KASSAY_LOADGEN_RULER_H

#include "loadgen/client/lease.h"
#include "loadgen/cost/cost.h"
#include "loadgen/cost/meter.h"
#include "loadgen/cost/progress.h"

/* A or B. */
struct lg_side {
	const struct lg_variant *variant;
	int64_t id;                    /* under which the broker keeps its observers */
	struct lg_blocks *blocks;
	struct lg_brokers *brokers;
	const char *control;           /* URL of the control API, if the broker is a fakebroker */
	int64_t requests;              /* since the variant was created */
	struct lg_stalls stalls;       /* since lg_ruler_reset() */
	int threads;                   /* that its plugins have started, on all brokers */
	bool is_jvm;
	struct lg_usage used;          /* sums over its windows since lg_ruler_reset() */
	struct lg_usage busiest;       /* the one of these windows with the most lg_own_part() */
	int64_t own_cpu_before;
	double deferred;               /* ns of CPU per request that its windows lack; negative for a surplus */
	bool has_late_burst;           /* of CPU, long after its last request, and only once */
	double timer_share;            /* of a core, without requests */
};

struct lg_yield {
	int64_t arrivals, answered;
};

struct lg_ruler {
	const struct lg_cost_spec *spec;
	const struct lg_cost_target *target;
	struct lg_blocks blocks[2];    /* the second: of broker B, or A's topic beside a validator's */
	struct lg_brokers brokers[2];  /* the second: of broker B */
	struct lg_side sides[2];
	struct lg_sender *senders[2];  /* one for each broker */
	bool has_cpu;
	int roles;                     /* in a round; several starts show the noise without a control */
	bool unverified_pid;           /* the user gave it, and the broker does not report its identity */
	struct lg_lease leases[2];   /* of the clusters */
	int claim;                     /* of lg_cost_claim(), or -1 */
	struct lg_switcher switcher;
	struct lg_in_force now;        /* what the last switch brought */
	bool queued;                   /* one of those that are compared is: observers are waited for */
	int64_t sent, foreign;         /* requests of the windows, and those that a fakebroker has seen beyond them */
	int64_t dropped;               /* exchanges that found a queue full at maximum throughput */
	bool short_of_memory;          /* B leaks so fast that further requests must be few */
	int connections;
	struct lg_yield yields[2];     /* of A's windows: without a rate, and with one */
	double rate;                   /* of paced windows: the spec's, unless it was lowered */
	struct lg_cost_progress progress;
	int64_t reset_at;
	double baseline;               /* A's CPU per request before B existed */
	struct kw_arena arena;
};

/* lg_ruler_close() is to be called whatever the outcome. spec and target outlive it. */
int lg_ruler_open(struct lg_ruler *ruler, const struct lg_cost_spec *spec, const struct lg_cost_target *target,
		  struct kt_err *err);
/* Creates the two variants that are compared from now on, and finds the threads that they start. */
int lg_ruler_meet(struct lg_ruler *ruler, const struct lg_variant *const variants[2], struct kt_err *err);
/* Fills in the results of a window of LG_A or LG_B. KT_EPLUGIN when an observer fails or exhausts the broker; KT_EPEER
 * also when another client switches the broker, or an observer's queue overflows; KT_ETIMEOUT also when observers
 * do not catch up. */
int lg_ruler_measure(struct lg_ruler *ruler, int which, struct lg_window *window, struct kt_err *err);
/* Ends the warm-up, and checks that B rejects the invalid payloads. */
int lg_ruler_reset(struct lg_ruler *ruler, struct kt_err *err);
/* The CPU time that belongs to a side whenever it is used: that of its threads or, of two brokers, of its process. */
int64_t lg_ruler_own_cpu(struct lg_ruler *ruler, int side);
/* The part of that in one or more windows. */
int64_t lg_own_part(const struct lg_ruler *ruler, const struct lg_usage *usage);
bool lg_ruler_has_two_jvms(const struct lg_ruler *ruler);
/* Once, in the end: did threads that belong to neither side start later, and use more than 1 % of the CPU? */
bool lg_ruler_has_late_threads(struct lg_ruler *ruler);
/* Deletes what was written so far. */
int lg_ruler_trim(struct lg_ruler *ruler, struct kt_err *err);
/* Puts back what was in force, and deletes what was written. err may have an error already; what cannot be put back is
 * told all the same, as KT_EPEER. */
void lg_ruler_close(struct lg_ruler *ruler, struct kt_err *err);

/* The requests that A served for each arrival of the schedule. A workload's consumers make that differ from 1. The
 * windows count arrivals, so that A and B get the same writes, and the figures are per request by this count. */
static inline double lg_ruler_yield(const struct lg_ruler *ruler, bool is_paced)
{
	const struct lg_yield *yield = &ruler->yields[is_paced];

	return yield->answered > 0 ? (double)yield->answered / (double)yield->arrivals : 1;
}

#endif
