#include "fakebroker/rules/scheduler.h"

#include <stdlib.h>

#include "fakebroker/base/thread.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/rules/events.h"

enum { QUEUE_MAX = 10000 };

struct fb_scheduler {
	struct fb_cluster *cluster;
	pthread_mutex_t running; /* held while an event runs; taken before `lock` */
	pthread_mutex_t lock;	 /* guards what follows */
	pthread_cond_t changed;
	pthread_t thread;
	bool started, stopping;
	bool counting; /* origin_ms is set */
	json_t *queue; /* arrays of events */
	uint64_t submitted, finished;
	json_t *timeline;
	int64_t origin_ms;
	struct fb_scheduler_status status;
};

/* ---- the thread; all under the lock ---- */

static void note_failure(struct fb_scheduler *s, const char *text)
{
	s->status.failed++;
	snprintf(s->status.last_error, sizeof s->status.last_error, "%s", text);
	fb_log_repeated(KASSAY_WARN, "a scripted event failed: %s", text);
}

static void run_event(struct fb_scheduler *s, json_t *json)
{
	struct kt_err err = {0};
	struct kt_obj event;
	char line[600];

	pthread_mutex_unlock(&s->lock);
	kt_obj_open(&event, NULL, json, "$", &err);
	kt_obj_any(&event, "atMs");
	fb_scheduler_pause(s);
	fb_event_run(s->cluster, &event, NULL);
	fb_scheduler_resume(s);
	pthread_mutex_lock(&s->lock);
	if (err.code)
		note_failure(s, kt_err_line(&err, line, sizeof line));
}

static void run_queued(struct fb_scheduler *s)
{
	json_t *events = json_array_get(s->queue, 0);

	for (size_t i = 0; i < json_array_size(events); i++)
		run_event(s, json_array_get(events, i));
	json_array_remove(s->queue, 0);
	s->finished++;
	fb_server_wake(s->cluster->server, s);
}

static void follow_timeline(struct fb_scheduler *s)
{
	json_t *next = s->counting ? json_array_get(s->timeline, s->status.timeline_done) : NULL;
	int64_t left_ms = s->origin_ms + json_integer_value(json_object_get(next, "atMs")) - fb_cluster_now(s->cluster);

	if (next && left_ms <= 0) {
		run_event(s, next);
		s->status.timeline_done++;
	} else if (next && !fb_clock_frozen(s->cluster->clock)) {
		int64_t due_ms = fb_now_ns() / 1000000 + left_ms;

		pthread_cond_timedwait(&s->changed, &s->lock,
				       &(struct timespec){due_ms / 1000, due_ms % 1000 * 1000000});
	} else {
		pthread_cond_wait(&s->changed, &s->lock);
	}
}

static void *work(void *arg)
{
	struct fb_scheduler *s = arg;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping) {
		if (json_array_size(s->queue) > 0)
			run_queued(s);
		else
			follow_timeline(s);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

static bool ensure_thread(struct fb_scheduler *s)
{
	if (!s->started && !s->stopping) {
		s->started = fb_thread_start(&s->thread, NULL, work, s) == 0;
		if (!s->started)
			note_failure(s, "cannot start the thread that runs scripted events");
	}
	return s->started;
}

/* ---- life ---- */

struct fb_scheduler *fb_scheduler_new(struct fb_cluster *cluster)
{
	struct fb_scheduler *s = calloc(1, sizeof *s);
	pthread_condattr_t monotonic;

	if (!s)
		return NULL;
	s->cluster = cluster;
	s->queue = json_array();
	pthread_mutex_init(&s->running, NULL);
	pthread_mutex_init(&s->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&s->changed, &monotonic);
	pthread_condattr_destroy(&monotonic);
	return s;
}

void fb_scheduler_read_timeline(struct fb_scheduler *s, struct kt_arr *timeline)
{
	struct kt_obj event;
	int64_t at = 0, previous = 0;

	for (; kt_arr_object(timeline, &event); previous = at) {
		kt_obj_need(&event, "atMs", NULL);
		if (kt_obj_int64(&event, "atMs", 0, INT32_MAX, &at) && at < previous)
			kt_obj_fail(&event, "atMs", KT_ERANGE,
				    "is less than the previous event's atMs; list the timeline in chronological order");
		fb_event_check(s->cluster, &event);
	}
	s->timeline = json_incref(timeline->json);
	s->status.timeline_size = timeline->n;
}

void fb_scheduler_start(struct fb_scheduler *s)
{
	pthread_mutex_lock(&s->lock);
	s->origin_ms = fb_cluster_now(s->cluster);
	s->counting = true;
	pthread_cond_signal(&s->changed);
	if (s->status.timeline_size > 0)
		ensure_thread(s);
	pthread_mutex_unlock(&s->lock);
}

void fb_scheduler_stop(struct fb_scheduler *s)
{
	bool started;

	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	started = s->started;
	s->started = false;
	s->stopping = true;
	pthread_cond_signal(&s->changed);
	pthread_mutex_unlock(&s->lock);
	if (started)
		pthread_join(s->thread, NULL);
}

void fb_scheduler_free(struct fb_scheduler *s)
{
	if (!s)
		return;
	fb_scheduler_stop(s);
	json_decref(s->queue);
	json_decref(s->timeline);
	pthread_cond_destroy(&s->changed);
	pthread_mutex_destroy(&s->lock);
	pthread_mutex_destroy(&s->running);
	free(s);
}

/* ---- for other threads ---- */

uint64_t fb_scheduler_submit(struct fb_scheduler *s, json_t *events)
{
	uint64_t ticket = 0;

	pthread_mutex_lock(&s->lock);
	if (ensure_thread(s)) {
		if (json_array_size(s->queue) < QUEUE_MAX && json_array_append(s->queue, events) == 0)
			ticket = ++s->submitted;
		else
			note_failure(s, "the event was dropped, because too many events are already waiting to run");
	}
	pthread_cond_signal(&s->changed);
	pthread_mutex_unlock(&s->lock);
	return ticket;
}

bool fb_scheduler_finished(struct fb_scheduler *s, uint64_t ticket)
{
	bool finished;

	pthread_mutex_lock(&s->lock);
	finished = s->finished >= ticket;
	pthread_mutex_unlock(&s->lock);
	return finished;
}

void fb_scheduler_clock_moved(struct fb_scheduler *s)
{
	pthread_mutex_lock(&s->lock);
	pthread_cond_signal(&s->changed);
	pthread_mutex_unlock(&s->lock);
}

void fb_scheduler_pause(struct fb_scheduler *s)
{
	pthread_mutex_lock(&s->running);
}

void fb_scheduler_resume(struct fb_scheduler *s)
{
	pthread_mutex_unlock(&s->running);
}

struct fb_scheduler_status fb_scheduler_status(struct fb_scheduler *s)
{
	struct fb_scheduler_status status;

	pthread_mutex_lock(&s->lock);
	status = s->status;
	pthread_mutex_unlock(&s->lock);
	return status;
}
