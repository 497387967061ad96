/* Runs the steps of one sequence on the reference and on the target in lockstep, and compares each pair of responses.
 *
 * A step is in the format of cases, and runs through the same verbs and the same guard. Both brokers get the same
 * step, in which variables stand for their ids. A retriable error repeats a request on the broker that returned it. A
 * read is repeated on both if it may differ only because a change is not visible yet. */
#ifndef KASSAY_CONFORMANCE_DIFF_PAIR_H
#define KASSAY_CONFORMANCE_DIFF_PAIR_H

#include "conformance/run/session/run.h"

enum { CF_A, CF_B, CF_SIDES }; /* the reference and the target */

enum { CF_SLOW = 6 };

struct cf_pace {
	int settle_ms;	 /* a request that neither broker answers in this time counts as blocked */
	int patience_ms; /* how long one broker may lag behind the other */
};

struct cf_pair_setup {
	const struct cf_target *targets[CF_SIDES];
	bool leader_epochs;	     /* both brokers number leader epochs from 0 */
	bool messages;		     /* exact steps compare error messages */
	bool one_leader;	     /* all partitions of a topic have one leader, so a request may name several */
	atomic_bool *cluster_denied; /* an ACL has denied a step that needs rights on the cluster */
	struct cf_pace pace;
	/* Times of kc_now_ms(): no step begins after the first, and a running step is cut off at the second. */
	int64_t last_start, deadline;
	/* Whether a difference is established, so that waiting for it to pass is pointless. */
	bool (*is_established)(void *arg, const char *cause);
	void *arg;
};

/* Why a sequence takes no further steps. */
enum cf_exchange_end {
	CF_RUNNING,
	CF_DIVERGED,  /* the brokers' states differ */
	CF_CHOSE,     /* they made different legal choices */
	CF_DENIED,    /* a step needs rights on the cluster */
	CF_LATE,      /* the time was up; the steps before were compared */
	CF_CUT_OFF,   /* the same, while a step may have been waiting for a difference to pass */
	CF_BROKE_OFF, /* for any other reason, which says nothing about the target's conformance */
};

struct cf_pair {
	struct cf_pair_setup setup;
	struct cf_run runs[CF_SIDES];
	struct cf_watcher watchers[CF_SIDES];
	json_t *topics;	     /* as in a case */
	json_t *log;	     /* of {"step", "api", "a", "b", "reads", "waits", "barrier"}; a and b are views */
	json_t *differences; /* as from cf_compare(), each with the index of its "step" in the log */
	json_t *ids;	     /* the brokers' ids so far, which views replace by variables */
	json_t *blocked;     /* actor -> {"api", "scope"} of its blocked request */
	json_t *responses;   /* actor -> the view of the body of a response to a blocked request */
	enum cf_exchange_end ending;
	char reason[400];      /* of CF_DENIED, CF_CUT_OFF and CF_BROKE_OFF */
	char left_behind[400]; /* what cf_pair_undo() could not delete, or "" */
};

struct cf_step_traits {
	const char *scope;	/* the group or transactional id within which epochs count */
	bool may_block;		/* until another actor does something */
	bool changes;		/* the broker's state, although its API only reads */
	bool needs_cluster;	/* rights on the cluster; without them, later sequences leave such steps out */
	bool slow;		/* it waits for work in the background, and gets CF_SLOW times the patience */
	bool barrier;		/* a read that waits for the effect of the step before */
	int passing_error;	/* the request is repeated after it, as after a retriable error */
	bool exact;		/* compare all fields of a rejection, and do not resend a write */
	bool may_be_unsendable; /* it is left out if it cannot be encoded, or the guard blocks it */
};

/* The names of a side's topics and groups begin with the run's name and its index. */
void cf_pair_init(struct cf_pair *pair, const struct cf_pair_setup *setup, const char *run_name,
		  const size_t indexes[CF_SIDES]);
/* Deletes what the sequence created on both brokers. The log and the differences stay until cf_pair_fini(). */
void cf_pair_undo(struct cf_pair *pair);
void cf_pair_fini(struct cf_pair *pair);

/* Creates "$topic" on both. spec is as in a case's `topics`, and is taken. As in a case, only a topic
 * that gets records has the configs that undo unusual defaults. */
void cf_pair_create_topic(struct cf_pair *pair, json_t *spec, bool gets_records);
/* Runs a step, which is taken. Returns the view of the reference's response body, borrowed from the log; NULL if there
 * is none, or the sequence has ended. */
json_t *cf_pair_step(struct cf_pair *pair, json_t *step, struct cf_step_traits traits);
/* Sends a request to one broker whatever the ending is, without comparing or logging it. */
void cf_pair_release(struct cf_pair *pair, int side, json_t *step);

#endif
