/* Runs generated sequences on both brokers, several at a time, and turns each new difference into a finding.
 *
 * Sequences first run with short waits. A new difference is confirmed (play.h), and then shrunk. */
#ifndef KASSAY_CONFORMANCE_DIFF_SEARCH_H
#define KASSAY_CONFORMANCE_DIFF_SEARCH_H

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

#include "lib/client/lease/run_name.h"
#include "conformance/diff/known.h"
#include "conformance/diff/stream.h"

/* What ends a run of any family. */
struct cf_diff_limits {
	uint64_t seed;
	int count; /* of requests or sequences */
	int max_findings;
	int64_t deadline; /* of kc_now_ms() */
	const atomic_int *stop;
};

/* Confirming and shrinking go on for a while after the time limit. The help's 20 s include a quick clean-up. */
enum { CF_DIFF_OVERTIME_MS = 18000 };

static inline int64_t cf_diff_after_limit(const struct cf_diff_limits *limits, int ms)
{
	return limits->deadline == INT64_MAX ? INT64_MAX : limits->deadline + ms;
}

static inline bool cf_diff_time_is_up(const struct cf_diff_limits *limits)
{
	return *limits->stop || kc_now_ms() > cf_diff_after_limit(limits, CF_DIFF_OVERTIME_MS);
}

struct cf_search {
	const struct cf_target *targets[CF_SIDES];
	struct cf_generator generator;
	struct cf_diff_limits limits;
	int jobs;
	bool compares_messages;
	struct cf_known *known;
	const char *title; /* of the family, if the findings are shared with other searches; otherwise NULL */
	json_t *findings;  /* borrowed: cause -> finding (findings.h), which the search adds to under `lock` */

	/* The results; `lock` guards them while the search runs. */
	pthread_mutex_t lock;
	char name[KC_RUN_NAME_SIZE];
	bool leader_epochs, one_leader;
	atomic_bool cluster_denied;
	json_t *absent;	     /* APIs that one broker lacks */
	json_t *unfinished;  /* why sequences ended early: its values are {"text", "count"} */
	json_t *unconfirmed; /* the same for the causes that did not recur */
	json_t *undecided;   /* for those that recurred, but too rarely */
	json_t *random;	     /* for those that the reference showed against itself */
	json_t *left_behind; /* and for what could not be deleted */
	json_t *succeeded;   /* has the APIs that have succeeded on the target */
	int begun, done, found, broken_off, denied, late;
	struct cf_stream stream; /* of a family that counts requests */
	int compared;		 /* in the unit of limits.count */
	size_t steps, plays;
	int64_t shown_at;
	bool lost[CF_SIDES]; /* the broker stopped responding */
};

/* KT_EUSAGE if both are one broker, KT_EABSENT if one lacks the family's API, or why a topic cannot be created.
 * cf_search_fini() may be called whatever the outcome. */
int cf_search_run(struct cf_search *search, struct kt_err *err);
/* The number of sequences that ended early without a difference. */
int cf_search_unfinished(const struct cf_search *search);
/* Whether enough was compared for the absence of findings to mean something. */
bool cf_search_is_complete(const struct cf_search *search, struct kt_err *why);
/* The name of a central API of the family that has never succeeded on the target, or NULL. */
const char *cf_search_untested_api(const struct cf_search *search);
void cf_search_fini(struct cf_search *search);

#endif
