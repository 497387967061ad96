#include "conformance/run/runner/pace.h"

#include <pthread.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/notice.h"

enum { MANY_STEPS = 25, VERY_MANY_STEPS = 100, CONNECTIONS_PER_JOB = 6 };

/* With one job for each millisecond of the round trip, a distant cluster gets about 1,000 requests a second, which is
 * less than a near one gets. It does hold more topics at a time. */
int cf_pace_jobs(const struct cf_target *target)
{
	int jobs = MIN(MAX(target->distance_ms, CF_NEAR_JOBS), CF_MAX_JOBS), limit = target->limits->max_connections;

	if (!limit || limit / CONNECTIONS_PER_JOB >= jobs)
		return jobs;
	jobs = MAX(limit / CONNECTIONS_PER_JOB, 1);
	fprintf(cf_notice(), "conformance run: the broker's %s is %d, so the run uses --jobs %d\n",
		target->limits->connection_setting, limit, jobs);
	return jobs;
}

/* An application has up to a dozen clients, each with several connections. */
bool cf_pace_needs_room(const struct cf_target *target, const struct cf_case *cas)
{
	int limit = target->limits ? target->limits->max_connections : 0;

	return limit && limit < CF_NEAR_JOBS * CONNECTIONS_PER_JOB && cf_case_has(cas, CF_VERB_RUNS_CLIENT);
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t finished = PTHREAD_COND_INITIALIZER;
static int creating;

/* A broker creates logs one after another, and applies no other change of metadata meanwhile. More jobs must not make
 * that queue longer, or cases time out in it. */
int cf_pace_create_topics(struct cf_run *run, struct kt_err *err)
{
	const struct cf_target *target = run->target;
	int code;

	if (!target->distance_ms && !(target->limits && target->limits->has_failure))
		return cf_topics_create(&run->session, err);
	pthread_mutex_lock(&lock);
	while (creating == CF_NEAR_JOBS)
		pthread_cond_wait(&finished, &lock);
	creating++;
	pthread_mutex_unlock(&lock);

	code = cf_topics_create(&run->session, err);

	pthread_mutex_lock(&lock);
	creating--;
	pthread_cond_signal(&finished);
	pthread_mutex_unlock(&lock);
	return code;
}

bool cf_pace_is_creation_slow(void)
{
	pthread_mutex_lock(&lock);
	bool is_slow = creating > CF_NEAR_JOBS / 2;

	pthread_mutex_unlock(&lock);
	return is_slow;
}

/* A slow case that starts late runs on while the other jobs idle. Cases are slow if they send many requests, or if
 * they wait for the broker's timers. Those that try many configs in turn come even
 * before the record cases, because the first table waits for them too. */
static int rank(const struct cf_item *item)
{
	enum { MANY_CONFIGS, RECORDS, LONGEST, LONG, WAITING, QUICK };
	const struct cf_case *cas = item->instance.cas;

	if (cf_case_has(cas, CF_VERB_TRIES_CONFIGS))
		return MANY_CONFIGS;
	if (cas->family_flags & CF_FAMILY_RECORDS)
		return RECORDS;
	if (cas->steps.n >= VERY_MANY_STEPS)
		return LONGEST;
	if (cas->steps.n >= MANY_STEPS || cf_case_has(cas, CF_VERB_GENERATES_REQUESTS))
		return LONG;
	if (cas->family_flags & CF_FAMILY_AWAITS_TIMERS)
		return WAITING;
	return QUICK;
}

static bool is_movable(const struct cf_item *item)
{
	return !item->alone && !item->staggered && !item->ages;
}

void cf_pace_order(struct cf_items *items, const struct cf_target *target)
{
	for (size_t i = 1; target->distance_ms && i < items->n; i++) {
		struct cf_item item = items->v[i];
		size_t at = i;

		for (; at > 0 && is_movable(&item) && is_movable(&items->v[at - 1]) &&
		       items->v[at - 1].stage == item.stage && rank(&items->v[at - 1]) > rank(&item);
		     at--)
			items->v[at] = items->v[at - 1];
		items->v[at] = item;
	}
}
