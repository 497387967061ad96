/* The counter on standard error during a run: "120 of 1406 cases in 12 s, testing fetch, 14 restarts left". It has
 * no estimate of the time, because a few failing cases can wait longer than all others run. */
#ifndef KASSAY_CONFORMANCE_PROGRESS_H
#define KASSAY_CONFORMANCE_PROGRESS_H

#include <pthread.h>

#include "conformance/run/runner/runner.h"

/* A thread keeps it moving while no case ends. A terminal always has it; a log gets a line after a while without
 * output, which is shorter if the target is distant. */
struct cf_progress {
	const struct cf_items *items;
	struct cf_bounces *bounces; /* of the target; NULL if it cannot be restarted */
	bool on_terminal, is_distant;
	int64_t started_at;
	/* private */
	pthread_mutex_t lock;
	pthread_cond_t stopped;
	pthread_t thread;
	bool ticks;
	int64_t shown_at;
	unsigned restarts; /* that the selected cases need */
};

void cf_progress_start(struct cf_progress *progress);
/* Other output goes between these two. */
void cf_progress_hide(struct cf_progress *progress);
void cf_progress_show(struct cf_progress *progress);
void cf_progress_stop(struct cf_progress *progress);

#endif
