/* The state of one attempt of a case. Code that needs only its connections takes a cf_session, and code that changes
 * the cluster takes a cf_undo. */
#ifndef KASSAY_CONFORMANCE_STATE_H
#define KASSAY_CONFORMANCE_STATE_H

#include "conformance/run/session/guard.h"
#include "conformance/suite/fetches.h"
#include "lib/text/random.h"

/* See ledgers.h. */
struct cf_ledgers {
	struct cf_partition_ledger *partitions;
	struct cf_awaited *awaited;    /* the requests without a response so far, newest first */
	struct cf_topic_facts *topics; /* see topic_facts.h */
	bool are_kept;		       /* only a case keeps them */
	bool has_other_writer;	       /* a real client, or a request that cannot be decoded */
	bool has_given_up;
	bool shares_producer_id;    /* see struct cf_ledger */
	const struct cf_step *step; /* the current one, also while it is judged */
};

/* The data of a case with an `age` step; see actors/age.h. */
struct cf_aging {
	bool has_fresh_data;   /* that step has not spanned the other cases */
	bool has_aged_data;    /* that step has spanned them */
	bool misses_aged_data; /* this attempt or an earlier one has failed on the aged data */
};

/* What a case needs to check the broker's observer. Positions are those in the observation channel. */
struct cf_observing {
	int64_t observed_from;	/* the position at which the case began to observe, or -1 */
	json_t *exchanges;	/* see exchanges.h; NULL unless the case observes the broker */
	int64_t exchanges_from; /* the position at which those exchanges begin */
};

struct cf_run {
	const struct cf_target *target;
	const struct cf_instance *instance;
	struct cf_session session;
	struct cf_undo undo;
	struct cf_guard guard;

	/* Set by the runner. */
	const struct cf_trail *trail; /* of the thread */
	struct cf_readers *readers;   /* rules/readers.h; NULL if no consumer is to try accepted batches */
	json_t *stand_ins;	      /* for the ids that the case makes up (stand_ins.h), or NULL; borrowed */
	json_t *shared_change;	      /* a change of the cluster's state that an attempt has seen; see effects.h */
	bool is_repeat;		      /* the case has had an earlier attempt */
	uint64_t random;

	/* The records of what the case has done, against which it is checked. */
	struct cf_history *history; /* actors/history.h; NULL until a step needs it */
	void (*free_history)(struct cf_history *history);
	struct cf_ledgers ledgers;
	struct cf_effects *effects; /* verdict/effects.h; NULL unless they are read back */
	struct cf_fetches fetches;
	struct cf_aging aging;
	struct cf_observing observing;
	json_t *permissions; /* the accesses that the broker has permitted, as keys */
	int joins;	     /* the number of requests that were to add a member to a group */
	json_t *members;     /* member id -> its timers, which only verdict/members.c reads */
	bool has_resent;     /* a batch without a sequence, after an error that may follow the append */
	int resent_after;    /* the last error that made a producer resend requests in flight, or 0 */

	/* The progress of its steps. */
	json_t *findings;	/* of all attempts of the current step; see cf_run_find() */
	size_t checked;		/* the number of steps that were not skipped */
	bool skips_side_checks; /* because one has failed */
};

/* Notes a difference that does not end the current step, unless the step has one of this kind and field already.
 * `evidence` is that of its exchange, and is copied. */
void cf_run_find(struct cf_run *run, enum cf_kind kind, const char *field, const char *reason, json_t *evidence);

/* A number in 0..2^64-1; the sequence depends on the seed of the run and the instance alone. */
static inline uint64_t cf_random(struct cf_run *run)
{
	return kt_random(&run->random);
}

#endif
