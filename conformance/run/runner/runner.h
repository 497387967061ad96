/* Runs the selected cases on a target. */
#ifndef KASSAY_CONFORMANCE_RUNNER_H
#define KASSAY_CONFORMANCE_RUNNER_H

#include <signal.h>
#include <stdatomic.h>
#include <string.h>

#include "lib/client/lease/run_name.h"
#include "conformance/run/result/result.h"
#include "conformance/run/runner/attempt_result.h"
#include "conformance/run/runner/instance.h"
#include "conformance/suite/footprint.h"
#include "lib/text/opt.h"

/* The reason of a row that only --destructive runs. */
#define CF_NOT_DESTRUCTIVE "destructive: runs only with --destructive"

struct cf_selection {
	const struct kt_list *only, *skip;   /* globs of ids; an empty `only` means all */
	const char *origin;                  /* of a case's strongest requirement; NULL: any */
	bool destructive;                    /* run the destructive cases, too */
	bool for_mutants;                    /* leave out the families `client` and `authentication` */
	json_t *rerun;                       /* a result: what was not as expected in it, or not run; or NULL */
};

struct cf_item {
	struct cf_instance instance;
	enum cf_run_stage stage;
	enum cf_footprint footprint;
	uint64_t rank;                       /* by its turn, and then by its place in the suite */
	bool is_implied;                     /* a basic that was not selected; only its failure gets a row */
	bool may_fail;                       /* a basic: the profile expects cases that need it to fail */
	bool disabled;
	bool alone;                          /* not beside others: sanity, and what changes the cluster */
	bool staggered;                      /* starts when the one before has ended or stalled */
	bool ages;                           /* starts first, and waits at its `age` step for its turn */
	const char *disabled_by;             /* why: cf_left_out_by() */
	atomic_bool has_ended;               /* its row may still wait for earlier ones */
	atomic_bool is_reported;             /* on_row has had its row */
};

struct cf_items {
	struct cf_item *v;
	size_t n;
};

/* Why options and profile leave an instance out: a glob, or CF_NOT_DESTRUCTIVE. NULL: it may run. */
const char *cf_left_out_by(const struct cf_selection *selection, const struct cf_profile *profile,
			   const struct cf_instance *instance);

/* What is to run: the basics, the real clients' tasks, the core cases and rules, record cases, the others in the order
 * of the suite, those that run alone, frame cases, the destructive ones, then the sanity case again.
 * KT_EUSAGE when no case is selected, or a glob fits
 * none. items->v is the caller's to free, whatever the outcome. */
int cf_select(const struct cf_suite *suite, const struct cf_profile *profile, const struct cf_selection *selection,
	      struct cf_items *items, struct kt_err *err);

/* Whether a glob of --only fits cases, but --origin leaves out all of them. */
bool cf_origin_leaves_out(const struct cf_suite *suite, const struct cf_selection *selection, const char *glob);

/* The filter (suite/case.h) for the instances that cf_select() may return with a struct cf_selection. */
bool cf_selection_needs(const void *selection, const struct cf_instance *instance);
/* Whether a glob of --only begins with the name of a family that has one of these flags, or with that of a case
 * that it selects and that has one. */
bool cf_names_family(const struct cf_selection *selection, const struct cf_suite *suite, unsigned flags);

/* Whether the case, or every selected one, needs --cluster-wide, which was not given. */
bool cf_case_lacks_permission(const struct cf_case *cas, const struct cf_target *target);
bool cf_items_lack_permission(const struct cf_items *items, const struct cf_target *target);
/* Whether the case, or a selected one that can run, changes cluster-wide state or stops a broker. */
bool cf_case_needs_cluster(const struct cf_case *cas, const struct cf_target *target);
bool cf_items_need_cluster(const struct cf_items *items, const struct cf_target *target);

/* Is told of every row in order, as soon as it and those before it are there. A row that awaits a repeat comes
 * later. Called from the thread of cf_runner_run(). */
typedef void cf_row_fn(void *arg, json_t *row);

/* Is told that a stage other than the last has ended, and gets the rows so far. Called like cf_row_fn. */
typedef void cf_stage_fn(void *arg, enum cf_run_stage stage, json_t *rows);

struct cf_runner {
	const struct cf_suite *suite;
	const struct cf_target *target;
	struct cf_items items;
	int jobs;
	bool paced;                          /* cf_pace_jobs() chose `jobs`, so the run may lower it */
	uint64_t seed;
	bool strict;
	const struct cf_baseline *baseline;  /* or NULL */
	const struct cf_baseline *rerun;     /* the result of --rerun as a baseline, or NULL */
	const atomic_int *stop;              /* once it is not 0, no further case is begun */
	cf_row_fn *on_row;                   /* may be NULL */
	cf_stage_fn *on_stage;               /* may be NULL */
	void (*on_rules)(void *arg, json_t *rows); /* the cases on rules have gone first (priority.h); may be NULL */
	void (*on_other_way)(void *arg);     /* topics are now set up in another way; may be NULL */
	void *arg;
	struct cf_readers *readers;          /* run/rules/readers.h; set while a supervised run lasts */
	bool repeats_passes;                 /* every item has passed in a baseline */
	bool unordered;                      /* on_row does not wait for earlier rows */
	bool supervised;                     /* handle a lost target; stop if the sanity case cannot run */
	char name[KC_RUN_NAME_SIZE];         /* out: of this run, in the names of its topics */
	int crashes;                         /* out: how often the target was lost */
	bool is_exhausted;                   /* out: it stopped for lack of memory or threads */
	char stopped[2400];                  /* out: why a supervised run stopped, or "" */
};

/* The rows of result.json, without those that were not begun when it had to stop; a new array. */
json_t *cf_runner_run(struct cf_runner *runner);
/* The first of those rows that reports a crash or a hang which no case explains, or NULL. */
json_t *cf_rows_find_outage(json_t *rows);
/* Deletes what the cases have left, and withdraws the warnings in `rows` that this makes untrue. */
void cf_runner_sweep(const struct cf_runner *runner, json_t *rows);

/* The row of one item, as a run of only that item gives it. */
json_t *cf_item_run(const struct cf_item *item, const struct cf_target *target, uint64_t seed, bool strict);

/* Whether --skip or the profile leaves out a row that is no case. */
bool cf_is_skipped(const char *id, const struct cf_profile *profile, const struct kt_list *skip);
/* Returns a new array with one row for each invariant that the cases of `rows` violated, unless it is skipped. */
json_t *cf_invariant_rows(json_t *rows, const struct cf_profile *profile, const struct kt_list *skip);

#endif
