#include "conformance/target/bounce.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "conformance/target/launcher.h"

struct cf_bounces {
	pthread_mutex_t lock; /* guards all below */
	pthread_cond_t changed;
	int running, waiting; /* cases */
	unsigned round;	      /* the number of restarts that have ended */
	bool is_underway;
	bool kill;	      /* in the next or current restart */
	int unready;	      /* cases that have yet to send the requests which that restart must meet */
	struct kt_err result; /* of the last one */
	bool was_cut_short;   /* a signal ended it before the broker was back */
	bool stop_loses_all, kill_loses_all;
};

/* Returns why the broker can or cannot be bounced. */
static const char *find_means(const struct cf_target *target, bool *present)
{
	const struct cf_profile *profile = target->profile;

	*present = false;
	if (cf_launcher_takes_configs(profile->launcher) && target->can[CF_CAN_CONTROL].present)
		return "a fakebroker keeps its data only in memory";
	if (profile->launcher && !cf_launcher_keeps_address(profile->launcher))
		return CF_IGNORES_PORT;
	*present = profile->launcher || (target->can[CF_CAN_RESTART].present && target->cluster_wide);
	if (profile->launcher)
		return "the run has started the broker";
	if (*present || profile->restart)
		return target->can[CF_CAN_RESTART].evidence;
	if (target->can[CF_CAN_CONTROL].present)
		return "a fakebroker is restarted only with --cluster-wide";
	return "restarts were not tested; let the run start the broker: conformance run -b HOST:PORT -- COMMAND";
}

int cf_probe_bounce(struct cf_target *target, struct kt_err *err)
{
	struct cf_ability *ability = &target->can[CF_CAN_BOUNCE];

	snprintf(ability->evidence, sizeof ability->evidence, "%.399s", find_means(target, &ability->present));
	if (!ability->present)
		return 0;
	target->bounces = calloc(1, sizeof *target->bounces);
	if (!target->bounces)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	pthread_mutex_init(&target->bounces->lock, NULL);
	pthread_cond_init(&target->bounces->changed, NULL);
	return 0;
}

void cf_bounces_free(struct cf_bounces *bounces)
{
	if (!bounces)
		return;
	pthread_mutex_destroy(&bounces->lock);
	pthread_cond_destroy(&bounces->changed);
	free(bounces);
}

void cf_bounce_enter(struct cf_bounces *bounces)
{
	if (!bounces)
		return;
	pthread_mutex_lock(&bounces->lock);
	while (bounces->is_underway)
		pthread_cond_wait(&bounces->changed, &bounces->lock);
	bounces->running++;
	pthread_mutex_unlock(&bounces->lock);
}

void cf_bounce_leave(struct cf_bounces *bounces)
{
	if (!bounces)
		return;
	pthread_mutex_lock(&bounces->lock);
	bounces->running--;
	pthread_cond_broadcast(&bounces->changed);
	pthread_mutex_unlock(&bounces->lock);
}

/* The caller holds the lock. */
static void end_round(struct cf_bounces *bounces, const struct kt_err *result)
{
	bounces->result = *result;
	bounces->round++;
	bounces->waiting = 0;
	bounces->is_underway = bounces->kill = false;
	pthread_cond_broadcast(&bounces->changed);
}

/* Nothing changes `kill` while the restart is underway. */
static void *restart(void *arg)
{
	const struct cf_bounce_ticket *ticket = arg;
	struct cf_bounces *bounces = ticket->target->bounces;
	const atomic_int *stop = ticket->target->limits->stop;
	struct kt_err err = {0};

	pthread_mutex_lock(&bounces->lock);
	while (bounces->unready > 0)
		pthread_cond_wait(&bounces->changed, &bounces->lock);
	pthread_mutex_unlock(&bounces->lock);
	/* The waiting cases need the broker to clean up. */
	bool is_begun = !(stop && *stop);

	if (is_begun)
		ticket->restart(ticket->target, bounces->kill, &err);
	else
		kt_fail(&err, KT_ETIMEOUT, "the run was interrupted");
	pthread_mutex_lock(&bounces->lock);
	bounces->was_cut_short |= is_begun && err.code == KT_ETIMEOUT && stop && *stop;
	end_round(bounces, &err);
	pthread_mutex_unlock(&bounces->lock);
	return NULL;
}

/* The caller holds the lock. */
static void begin_round(struct cf_bounces *bounces, struct cf_bounce_ticket *ticket)
{
	struct kt_err err = {0};

	bounces->is_underway = true;
	pthread_cond_broadcast(&bounces->changed);
	ticket->has_thread = pthread_create(&ticket->thread, NULL, restart, ticket) == 0;
	if (ticket->has_thread)
		return;
	kt_fail(&err, KT_ESYS, "cannot create the thread that restarts the broker");
	end_round(bounces, &err);
}

void cf_bounce_join(struct cf_bounce_ticket *ticket)
{
	struct cf_bounces *bounces = ticket->target->bounces;

	pthread_mutex_lock(&bounces->lock);
	ticket->round = bounces->round;
	bounces->waiting++;
	bounces->kill |= ticket->kill;
	bounces->unready += ticket->is_sending;
	while (bounces->round == ticket->round && !bounces->is_underway) {
		if (bounces->waiting >= bounces->running)
			begin_round(bounces, ticket);
		else
			pthread_cond_wait(&bounces->changed, &bounces->lock);
	}
	pthread_mutex_unlock(&bounces->lock);
}

void cf_bounce_ready(const struct cf_bounce_ticket *ticket)
{
	struct cf_bounces *bounces = ticket->target->bounces;

	pthread_mutex_lock(&bounces->lock);
	bounces->unready -= ticket->is_sending;
	pthread_cond_broadcast(&bounces->changed);
	pthread_mutex_unlock(&bounces->lock);
}

bool cf_bounce_is_over(const struct cf_bounce_ticket *ticket)
{
	struct cf_bounces *bounces = ticket->target->bounces;

	pthread_mutex_lock(&bounces->lock);
	bool is_over = bounces->round != ticket->round;

	pthread_mutex_unlock(&bounces->lock);
	return is_over;
}

int cf_bounce_await(struct cf_bounce_ticket *ticket, struct kt_err *err)
{
	struct cf_bounces *bounces = ticket->target->bounces;

	if (ticket->has_thread)
		pthread_join(ticket->thread, NULL);
	pthread_mutex_lock(&bounces->lock);
	while (bounces->round == ticket->round)
		pthread_cond_wait(&bounces->changed, &bounces->lock);
	*err = bounces->result;
	pthread_mutex_unlock(&bounces->lock);
	return err->code;
}

unsigned cf_bounce_count(struct cf_bounces *bounces)
{
	if (!bounces)
		return 0;
	pthread_mutex_lock(&bounces->lock);
	unsigned count = bounces->round;

	pthread_mutex_unlock(&bounces->lock);
	return count;
}

bool cf_bounce_was_cut_short(struct cf_bounces *bounces)
{
	if (!bounces)
		return false;
	pthread_mutex_lock(&bounces->lock);
	bool was_cut_short = bounces->was_cut_short;

	pthread_mutex_unlock(&bounces->lock);
	return was_cut_short;
}

bool cf_bounce_loses_all(struct cf_bounces *bounces, bool kill)
{
	pthread_mutex_lock(&bounces->lock);
	bool loses_all = bounces->stop_loses_all || (kill && bounces->kill_loses_all);

	pthread_mutex_unlock(&bounces->lock);
	return loses_all;
}

void cf_bounce_note_loses_all(struct cf_bounces *bounces, bool kill)
{
	pthread_mutex_lock(&bounces->lock);
	*(kill ? &bounces->kill_loses_all : &bounces->stop_loses_all) = true;
	pthread_mutex_unlock(&bounces->lock);
}
