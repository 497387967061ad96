/* The state of a run, and the threads that work off its cases. Only the runner's own files use this. */
#ifndef KASSAY_CONFORMANCE_WORK_H
#define KASSAY_CONFORMANCE_WORK_H

#include <pthread.h>

#include "conformance/run/runner/supervise.h"

/* What has become of one item. */
struct cf_task {
	struct cf_trial trial;
	struct cf_head_start head_start;
	struct cf_ending ending; /* of the last attempts; its row is NULL before them */
	int64_t started_at;	 /* kc_now_ms() when a thread took it */
	int rank;		 /* queued items with a lower one go first */
	bool is_running;
	bool awaits_repeat; /* the row is held back meanwhile */
	bool is_example;    /* its obstacle persisted when it ran alone */
	bool is_suspect;    /* it was running when the target was lost */
	bool is_unchecked;  /* it has gone wrong since the basics last worked */
	bool is_queued;	    /* for another attempt */
	bool runs_alone;    /* that attempt is a confirmation */
	bool was_queued;    /* because an obstacle like its own did not recur */
	bool has_lent_job;  /* see lend_jobs() */
	bool is_sound;	    /* it is a basic, and works */
};

struct cf_work {
	struct cf_runner *runner;
	struct cf_task *tasks;
	pthread_mutex_t lock; /* guards the tasks and all below while threads run */
	size_t next;	      /* the first item that has not begun */
	size_t end;	      /* of the items that may now begin */
	size_t last_started;
	size_t told;		  /* rows that on_row has seen */
	enum cf_run_stage stage;  /* the first that has not ended */
	int jobs;		  /* the runner's, less those that have retired */
	int lent_jobs;		  /* of cases that are still running */
	int gap_ms;		  /* for which a case runs before the next one begins beside it */
	bool repeating;		  /* the threads take the queued items, not new ones */
	bool is_draining;	  /* they take no more items */
	bool holds_rows;	  /* they may still be replaced */
	bool lost;		  /* the target is gone; rows are held back until the culprit is known */
	bool down;		  /* it has refused a connection, so it crashed even if it is back */
	bool tested_lost;	  /* the tested broker was lost, and not only another one of its cluster */
	bool is_ailing;		  /* a basic that worked has just failed */
	bool is_incurable;	  /* a restart has not helped it */
	bool is_checking;	  /* a thread runs the basics again */
	size_t unchecked, checks; /* cases that have gone wrong since then; such runs so far */
	int false_alarms, hangs, explained_hangs;
	size_t next_at_hang;
};

static inline bool cf_work_goes_on(const struct cf_work *work)
{
	return !*work->runner->stop && !work->runner->stopped[0];
}

static inline const struct cf_item *cf_work_item(const struct cf_work *work, size_t i)
{
	return &work->runner->items.v[i];
}

/* Runs an item in the calling thread, and stores its row. If the target was lost meanwhile, it becomes a suspect. */
void cf_work_run_item(struct cf_work *work, size_t i, bool is_alone);
/* Runs the queued items, and those from `next` to `end`. It stops early if the target is lost or ailing, or an earlier
 * stage needs repeats. */
void cf_work_run_new(struct cf_work *work, int jobs);
/* Runs the queued items. If the target is lost or ailing, the rest stay queued. */
void cf_work_run_queued(struct cf_work *work, int jobs);
size_t cf_work_queued(const struct cf_work *work);
/* Whether the broker has a confirmed failure, and no sign of being slow. A slow case is then taken to wait in vain. */
bool cf_work_may_overlap_waits(const struct cf_work *work);
/* Takes the row. */
void cf_work_set_row(struct cf_work *work, size_t i, json_t *row);
/* Reports the rows that are final. */
void cf_work_report(struct cf_work *work);
/* Returns a new array with the reported rows. */
json_t *cf_work_rows(const struct cf_work *work);

#endif
