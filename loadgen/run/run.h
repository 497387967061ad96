/* A whole run: topics, phases one after the other, the timeline beside them, the verifying reader behind them. */
#ifndef KASSAY_LOADGEN_RUN_H
#define KASSAY_LOADGEN_RUN_H

#include "loadgen/client/cluster.h"
#include "loadgen/client/lease.h"
#include "loadgen/measure/added_headers.h"
#include "loadgen/measure/load.h"
#include "loadgen/engine/reader.h"
#include "loadgen/run/steps.h"
#include "loadgen/engine/view.h"
#include "loadgen/group/consumer_group.h"
#include "loadgen/run/cleanup.h"

/* The final read of one partition, apart from what went to ledgers. */
struct lg_log_check {
	const char *topic;
	int32_t partition;
	bool complete, missing;
	int64_t log_start, log_end;
	int64_t known_end;           /* the highest end offset that was listed, acknowledged or read before */
	int64_t records, foreign;
	int64_t stray;               /* corrupt records that belong to no phase */
	int64_t bad_batches;         /* that only the live reader met */
	int64_t reused, first_reused;   /* offsets that were acknowledged twice */
	char damage[160];            /* the first corrupt record, "" if none */
};

static inline bool lg_log_went_back(const struct lg_log_check *log)
{
	return log->complete && log->log_end < log->known_end;
}

static inline int64_t lg_log_violations(const struct lg_log_check *log)
{
	return log->stray + log->bad_batches + log->reused + lg_log_went_back(log);
}

struct lg_lost_range {
	int phase;
	int32_t partition;
	int64_t sequence, count;
	int64_t offset;              /* LG_NO_OFFSET if none was acknowledged */
	int64_t second;              /* since 1970: acknowledged then or later */
};

enum { LG_LOST_RANGES = 100 };

struct lg_run_topic {
	const char *name;
	int32_t npartitions;
	struct lg_range *before;     /* what each partition held before the run */
	struct lg_cleanup cleanup;
	struct lg_load *owner;       /* of the workload that has created it, or NULL; the live reader leaves it out */
	int32_t first_slot;          /* the number that its partition 0 has in a ledger */
	bool is_like_last;           /* it has the configs of the topic before it */
};

struct lg_run_phase {
	struct lg_load load;
	bool made;                   /* lg_load_init() has been called */
	struct kt_err err;           /* why the engine gave up, code 0 if it did not */
	struct lg_consumer_group *groups[LG_GROUP_ROLES];   /* NULL: none */
	struct lg_run_workload *workload;                   /* or NULL */
	int nviews;
	struct lg_view views[LG_ILLEGAL_MAX];
};

struct lg_run {
	const struct lg_plan *plan;
	uint64_t id;                 /* in every stamp */
	int64_t began_ms;            /* ms since 1970 */
	int64_t start;               /* of the first phase, ns of lg_now() */
	double seconds;              /* of everything */
	int64_t start_ms;            /* start, in ms since 1970 */
	int ntopics;
	struct lg_run_topic *topics; /* those of workloads come last */
	struct lg_run_phase *phases; /* plan->nphases of them */
	struct lg_steps *steps;
	struct lg_lease lease;
	json_t *levels_before, *levels_after;   /* of lg_upgrade_levels(), or NULL */
	struct lg_reader *reader;    /* NULL without verification */
	bool verified;               /* the final read saw every partition to its end */
	double verify_began;         /* seconds after the start */
	size_t nlogs;
	struct lg_log_check *logs;   /* in the order of the topics */
	struct lg_added_headers added_headers;   /* of the run's records in the final read */
	int nlost;
	struct lg_lost_range lost[LG_LOST_RANGES];   /* the first ones */
	_Atomic int64_t steps_end;   /* ns of lg_now(); INT64_MAX while steps remain */
	bool stopped;                /* by the user */
	char doubt[320];             /* why the run is inconclusive, "" if it is not */
};

struct lg_run_opts {
	const char *out;             /* directory for the histogram logs; NULL: none */
	bool progress;               /* a line per second on stderr */
	bool tell_phases;            /* without progress: a line at the start and one per phase on stderr */
	bool tell_steps;             /* each step on stdout as it happens */
};

/* Runs the plan. Errors that keep the first record from being sent are returned: KT_ENET, KT_EUSAGE, KT_EFILE. What
 * happens later is in run. lg_run_fini() may be called whatever the outcome. */
int lg_run(struct lg_run *run, struct lg_plan *plan, const struct lg_run_opts *opts, struct kt_err *err);
void lg_run_fini(struct lg_run *run);

/* Makes the run inconclusive; the first reason stays. */
void lg_run_doubt(struct lg_run *run, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The phase of a stamp's producer, if it sends to this topic; else NULL. */
struct lg_load *lg_run_load_of(const struct lg_run *run, uint32_t producer, uint32_t topic);
/* Reads the configs that remove records. Call this for a workload's topics in order. */
void lg_run_update_cleanup(const struct lg_run *run, struct lg_run_topic *topic);
/* Reads everything that the run wrote once more, and stops the live reader (verify.c). */
void lg_run_verify(struct lg_run *run);

/* Did the final read reach the end of this partition of the phase? */
bool lg_run_was_read(const struct lg_run *run, int phase, int32_t partition);
/* The comparison of phase and partition; -1 sums up all partitions. */
void lg_run_tally(const struct lg_run *run, int phase, int32_t partition, struct lg_tally *tally);
/* Answers, records and steps that are not as they must be. */
int64_t lg_run_violations(const struct lg_run *run);
/* The exit code of the program: violations come before doubts. */
int lg_run_exit(const struct lg_run *run);

#endif
