#include "conformance/report/progress.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define ERASE_LINE "\r\033[K"

enum { DISTANT_SILENCE_MS = 5000, NEAR_SILENCE_MS = 20000 };

/* The time left is the time so far, scaled by the work that is left. Cases differ widely: on the fakebroker a history
 * takes about six times as long as a single exchange, and one about groups, which waits for session timeouts, fifty
 * times. The estimate ignores cases that the broker does not support, and waits for compaction. These weights do not
 * hold for a distant target, which gets no estimate. */
enum { HISTORY_WEIGHT = 6, GROUP_WEIGHT = 50, SETTLED_MS = 3000, ROUNDING_S = 5 };

static int64_t weight_of(const struct cf_item *item)
{
	const struct cf_case *cas = item->instance.cas;

	if (item->disabled)
		return 0;
	if (!cas->workflow)
		return 1;
	return strcmp(cas->family, "groups") == 0 ? GROUP_WEIGHT : HISTORY_WEIGHT;
}

static void print(const struct cf_progress *progress)
{
	int64_t behind = 0, ahead = 0, elapsed_ms = kc_now_ms() - progress->started_at;
	const struct cf_items *items = progress->items;

	for (size_t i = 0; i < items->n; i++)
		*(i < progress->done ? &behind : &ahead) += weight_of(&items->v[i]);
	fprintf(stderr, "%zu of %zu cases in %lld s", progress->done, items->n, (long long)(elapsed_ms / 1000));
	if (elapsed_ms >= SETTLED_MS && behind > 0 && !progress->is_distant)
		fprintf(stderr, ", about %lld s left",
			(long long)(elapsed_ms * ahead / behind / 1000 / ROUNDING_S + 1) * ROUNDING_S);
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
			fputs(ERASE_LINE, stderr);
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
	progress->ticks = true;
	if (pthread_create(&progress->thread, NULL, tick, progress) != 0)
		progress->ticks = false;
}

void cf_progress_hide(struct cf_progress *progress)
{
	pthread_mutex_lock(&progress->lock);
	if (progress->on_terminal)
		fputs(ERASE_LINE, stderr);
}

void cf_progress_show(struct cf_progress *progress, size_t done)
{
	progress->done = done;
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
		fputs(ERASE_LINE, stderr);
	pthread_cond_destroy(&progress->stopped);
	pthread_mutex_destroy(&progress->lock);
}
