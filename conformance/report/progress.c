#include "conformance/report/progress.h"

#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "conformance/base/notice.h"
#include "conformance/target/bounce.h"

enum { DISTANT_SILENCE_MS = 5000, NEAR_SILENCE_MS = 20000 };

static unsigned count_bounces(const struct cf_item *item)
{
	const struct cf_steps *steps = &item->instance.cas->steps;
	unsigned count = 0;

	for (size_t i = 0; !item->disabled && i < steps->n; i++)
		count += cf_step_has(&steps->v[i], CF_VERB_BOUNCES);
	return count;
}

/* Neighbours that stop the broker in the same way share their restarts (target/bounce.h). */
static unsigned count_restarts(const struct cf_items *items)
{
	unsigned total = 0, shared = 0;

	for (size_t i = 0; i < items->n; i++) {
		const struct cf_item *item = &items->v[i];

		if (i > 0 && (item->alone || item[-1].alone ||
			      cf_instance_bounce(&item->instance) != cf_instance_bounce(&item[-1].instance))) {
			total += shared;
			shared = 0;
		}
		shared = MAX(shared, count_bounces(item));
	}
	return total + shared;
}

/* Rows end out of order. */
static const struct cf_item *first_open(const struct cf_items *items)
{
	for (size_t i = 0; i < items->n; i++)
		if (!items->v[i].has_ended)
			return &items->v[i];
	return NULL;
}

static void print(const struct cf_progress *progress)
{
	const struct cf_items *items = progress->items;
	const struct cf_item *next = first_open(items);
	unsigned done = cf_bounce_count(progress->bounces);
	unsigned restarts = next && progress->restarts > done ? progress->restarts - done : 0;
	size_t ended = 0, total = 0;

	/* The summary does not count the basics that were not selected either. */
	for (const struct cf_item *item = items->v; item < items->v + items->n; item++) {
		total += !item->is_implied;
		ended += !item->is_implied && item->has_ended;
	}
	fprintf(stderr, "%zu of %zu cases in %lld s", ended, total,
		(long long)((kc_now_ms() - progress->started_at) / 1000));
	if (next)
		fprintf(stderr, ", testing %s", next->instance.cas->family);
	if (restarts)
		fprintf(stderr, ", %u %s left", restarts, restarts == 1 ? "restart" : "restarts");
}

static void *tick(void *arg)
{
	struct cf_progress *progress = arg;
	int silence_ms = progress->is_distant ? DISTANT_SILENCE_MS : NEAR_SILENCE_MS;
	struct timespec next;

	pthread_mutex_lock(&progress->lock);
	while (progress->ticks) {
		clock_gettime(CLOCK_REALTIME, &next);
		next.tv_sec++;
		if (pthread_cond_timedwait(&progress->stopped, &progress->lock, &next) == 0)
			continue;
		if (progress->on_terminal) {
			fputs(CF_ERASE_LINE, stderr);
			print(progress);
		} else if (kc_now_ms() - progress->shown_at >= silence_ms) {
			print(progress);
			fputc('\n', stderr);
			progress->shown_at = kc_now_ms();
		}
	}
	pthread_mutex_unlock(&progress->lock);
	return NULL;
}

void cf_progress_start(struct cf_progress *progress)
{
	pthread_mutex_init(&progress->lock, NULL);
	pthread_cond_init(&progress->stopped, NULL);
	progress->shown_at = kc_now_ms();
	progress->restarts = progress->bounces ? count_restarts(progress->items) : 0;
	progress->ticks = true;
	if (pthread_create(&progress->thread, NULL, tick, progress) != 0)
		progress->ticks = false;
}

void cf_progress_hide(struct cf_progress *progress)
{
	pthread_mutex_lock(&progress->lock);
	if (progress->on_terminal)
		fputs(CF_ERASE_LINE, stderr);
}

void cf_progress_show(struct cf_progress *progress)
{
	progress->shown_at = kc_now_ms();
	if (progress->on_terminal)
		print(progress);
	pthread_mutex_unlock(&progress->lock);
}

void cf_progress_stop(struct cf_progress *progress)
{
	if (progress->ticks) {
		pthread_mutex_lock(&progress->lock);
		progress->ticks = false;
		pthread_cond_signal(&progress->stopped);
		pthread_mutex_unlock(&progress->lock);
		pthread_join(progress->thread, NULL);
	}
	if (progress->on_terminal)
		fputs(CF_ERASE_LINE, stderr);
	pthread_cond_destroy(&progress->stopped);
	pthread_mutex_destroy(&progress->lock);
}
