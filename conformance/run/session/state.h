/* One instance of a case while it runs: its connections, variables, and what has to be taken back at the end. */
#ifndef KASSAY_CONFORMANCE_STATE_H
#define KASSAY_CONFORMANCE_STATE_H

#include <stdarg.h>
#include <stdio.h>

#include "conformance/base/attempts.h"
#include "conformance/base/ids.h"
#include "conformance/base/portable.h"
#include "conformance/run/session/step_state.h"
#include "conformance/suite/case.h"
#include "conformance/suite/fetches.h"
#include "conformance/target/trail.h"
#include "lib/text/random.h"

struct cf_request {
	struct cf_run *run; /* that sent it; NULL if the frame has more than its body shows */
	struct cf_link *link;
	struct cf_port port;
	bool verbatim;	  /* the body is not ported */
	json_t *evidence; /* owned from cf_request_send() until cf_request_receive() */
};

enum { CF_LINKS = 64, CF_PENDING = 16 };

struct cf_actor_link {
	char actor[CF_ACTOR_SIZE];
	struct cf_link link;
};

/* A request whose response a later step reads. */
struct cf_pending {
	char actor[CF_ACTOR_SIZE];
	struct cf_request request;
};

/* Prefix of the reason of a case that needs --cluster-wide. */
#define CF_NOT_CLUSTER_WIDE "cluster-wide: runs only with --cluster-wide"

/* See ledgers.h. */
struct cf_ledgers {
	struct cf_partition_ledger *partitions;
	struct cf_awaited *awaited;    /* the requests without a response so far, newest first */
	struct cf_topic_facts *topics; /* see topic_facts.h */
	bool has_other_writer;	       /* a real client, or a request that cannot be decoded */
	bool has_given_up;
	bool shares_producer_id;    /* see struct cf_ledger */
	const struct cf_step *step; /* the current one, also while it is judged */
};

struct cf_run {
	const struct cf_target *target;
	const struct cf_instance *instance;
	json_t *prefix;		       /* of the run's names; unlike $run, a case cannot change it */
	json_t *vars;		       /* variable -> value */
	struct cf_step_state *current; /* `step_state`, or that of a side request */
	struct cf_step_state step_state;
	struct cf_actor_link links[CF_LINKS];
	size_t nlinks;
	struct cf_pending pending[CF_PENDING]; /* oldest first */
	size_t npending;
	struct cf_history *history; /* actors/history.h; NULL until a step needs it */
	void (*free_history)(struct cf_history *history);
	struct cf_link lookup; /* finds leaders and coordinators without disturbing those links */
	json_t *routes;	       /* actor and destination -> index in links; cleared when one may be stale */
	uint64_t random;
	json_t *topics;	       /* names of topics that were created */
	json_t *pinned_topics; /* those of them that got the target's pins */
	json_t *topic_ids;     /* name -> id as text */
	struct cf_ids ids;     /* that the broker gave to the run */
	json_t *stand_ins;     /* for the ids that the case makes up (stand_ins.h), or NULL; borrowed */
	struct cf_ledgers ledgers;
	struct cf_effects *effects; /* verdict/effects.h; NULL unless they are read back */
	struct cf_fetches fetches;
	json_t *findings;		  /* of the current step; see cf_run_find() */
	bool has_resent;		  /* a batch without a sequence, after an error that may follow the append */
	int joins;			  /* the number of requests that were to add a member to a group */
	size_t checked;			  /* the number of steps that were not skipped */
	json_t *brokers;		  /* ids that were registered */
	json_t *sensitive_configs;	  /* broker resource name -> one that it had before the case, or "" */
	json_t *restore_points;		  /* see restore_points.h */
	json_t *static_configs;		  /* config that a restart overrides -> its original DescribeConfigs entry */
	bool must_restart;		  /* the broker is not running with its original configuration */
	json_t *transactions, *groups;	  /* ids that were used */
	json_t *acls;			  /* that the case may have created (acls.h) */
	bool acls_in_doubt;		  /* a creation may still take effect */
	json_t *permissions;		  /* the accesses that the broker has permitted, as keys */
	json_t *violations;		  /* invariant id -> the first exchange that broke it */
	const struct cf_watcher *watcher; /* of all links, or NULL */
	const struct cf_trail *trail;	  /* of the thread, if the run is an instance's */
	struct cf_readers *readers;	  /* rules/readers.h; NULL if no consumer is to try accepted batches */
	json_t *struck_exchange;	  /* the evidence of that request */
	json_t *served;			  /* the APIs that have responded without one, as keys */
	bool has_fresh_data;		  /* its `age` step has not spanned the other cases */
	bool has_aged_data;		  /* it has */
	bool misses_aged_data;		  /* this attempt or an earlier one failed on that data */
	bool keeps_to_own_names;	  /* other cases run beside it, and rely on that (footprint.h) */
	json_t *shared_change;		  /* a change of the cluster's state that an attempt has seen; see effects.h */
	bool is_repeat;			  /* the case has had an earlier attempt */
	bool batches_deletions;		  /* see deletions.h */
	bool is_undoing;		  /* cf_run_undo() has begun */
	bool was_denied;		  /* for undo: the run has ended for lack of access */
	bool unrestored;		  /* undo could not revert a cluster-wide change */
	bool left_only_topics;		  /* all that undo could not do was to delete a topic */
	int undo_error;			  /* the first error code that undo got, or 0 */
	int setup_api;			  /* CreateTopics or ListOffsets, if a topic's set-up failed at it; else 0 */
	int setup_error;		  /* with which the broker rejected the last topic of the set-up, or 0 */
	bool setup_is_plain;		  /* that topic asked for no more than that of the sanity case */
	json_t *leaders;		  /* ids of the brokers that lead the topics of the set-up */
	bool misplaced;			  /* the case configures or observes a broker that does not lead its topics */
	bool skips_side_checks;		  /* because one has failed */
	int resent_after;		  /* the last error that made a producer resend requests in flight, or 0 */
	FILE *journal;			  /* see journal.h; NULL until the case changes the cluster */
	int64_t observed_from;		  /* where in the observation channel the case begins, -1 = it does not look */
	json_t *exchanges;		  /* see exchanges.h; NULL unless the case observes the broker */
	int64_t exchanges_from;		  /* where in the observation channel they begin */
	bool has_fresh_level;		  /* it has changed a feature level, and brokers may not show that yet */
};

/* Replaces the state of the previous step. */
void cf_step_begin(struct cf_run *run, const struct cf_step *step, struct cf_send_options options);
/* Later requests are no longer the step's. Its results stay, to be judged. */
void cf_step_end(struct cf_run *run);

/* Begins side requests: those that a step needs, but that must neither fail nor excuse it. Until one of the next two
 * functions ends them, their obstacles and evidence go to `side`, which starts as a copy of the step's state. */
void cf_side_begin(struct cf_run *run, struct cf_step_state *side);
/* Ends the side requests, and drops their obstacle and evidence. */
void cf_side_end(struct cf_run *run);
/* Ends the side requests, and gives their obstacle and evidence to the step. */
void cf_side_merge(struct cf_run *run);

/* Whether the send guard has stopped a request of the current step. */
static inline bool cf_is_blocked(const struct cf_run *run)
{
	enum cf_obstacle met = run->current->met.obstacle;

	return met == CF_OBSTACLE_GUARD || met == CF_OBSTACLE_WITHHELD || met == CF_OBSTACLE_UNCHECKED ||
	       met == CF_OBSTACLE_FOREIGN_ID || met == CF_OBSTACLE_NO_JOURNAL;
}

/* Whether an ACL or a policy has denied one. */
static inline bool cf_is_denied(const struct cf_run *run)
{
	enum cf_obstacle met = run->current->met.obstacle;

	return met == CF_OBSTACLE_DENIAL || met == CF_OBSTACLE_POLICY || met == CF_OBSTACLE_UNCLEAR_DENIAL ||
	       met == CF_OBSTACLE_TOPIC_DENIAL || met == CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL;
}

/* Notes an obstacle. One of the guard keeps the step's requests from being sent, and stays. */
__attribute__((format(printf, 3, 4))) void cf_meet(struct cf_run *run, enum cf_obstacle obstacle, const char *format,
						   ...);

/* Replaces the step's obstacle, also one of the guard. It is for a verb that goes on after obstacles, and reports the
 * one that belongs to its result. */
void cf_set_obstacle(struct cf_run *run, struct cf_sighting sighting);

/* Notes a difference that does not end the current step, unless the step has one of this kind and field already.
 * `evidence` is that of its exchange, and is copied. */
void cf_run_find(struct cf_run *run, enum cf_kind kind, const char *field, const char *reason, json_t *evidence);

/* A number in 0..2^64-1; the sequence depends on the seed of the run and the instance alone. */
static inline uint64_t cf_random(struct cf_run *run)
{
	return kt_random(&run->random);
}

/* Sets a variable; value is taken. */
static inline void cf_run_set(struct cf_run *run, const char *name, json_t *value)
{
	json_object_set_new(run->vars, name, value);
}

#endif
