/* What the plan knows of a case before it runs, and of each attempt afterwards. The executor derives both from the case
 * and from the attempt's row, so that no decision has to read JSON. Neither changes later. */
#ifndef KASSAY_CONFORMANCE_ENDING_H
#define KASSAY_CONFORMANCE_ENDING_H

#include "conformance/base/attempts.h"
#include "conformance/run/result/row.h"
#include "conformance/suite/access.h"
#include "conformance/target/broken.h"

/* In place of the index of a task. */
#define CF_NO_TASK SIZE_MAX

/* What every client needs; the real clients' ordinary tasks; their further tasks, the core cases and the rules; all
 * other cases. */
enum cf_run_stage { CF_BASICS, CF_WITNESSES, CF_BREADTH, CF_DEPTH, CF_STAGES };

/* Cases are alike if they share a mark: a rule that they test, or a path that their requests take. */
enum { CF_MARKS = 512, CF_MARKS_OF_A_CASE = 12 };

struct cf_nature {
	const char *id;
	enum cf_run_stage stage;
	const void *cas;	/* the same for all versions of a case */
	uint64_t family;	/* one bit */
	struct cf_api_set apis; /* that its steps are known to use, and CreateTopics for its set-up */
	enum cf_bounce bounce;
	uint16_t marks[CF_MARKS_OF_A_CASE]; /* each below CF_MARKS */
	int nmarks;

	/* Of a real client's task. */
	int client; /* its number, from 1; 0 for any other case */
	int workflow;
	bool is_further_task;

	bool is_alone;	    /* it runs beside no other case */
	bool uses_settings; /* of the cluster, so it runs beside no other such case (footprint.h) */
	bool is_staggered;  /* it begins when the one before has ended or stalled */
	bool ages;	    /* it begins early, and waits at its `age` step for its turn */
	bool is_risky;	    /* the broker may not survive it */
	bool can_run;	    /* it is neither disabled nor unsupported */
	bool can_repeat;

	bool is_opening;       /* the sanity case, at the start of the run */
	bool is_essential;     /* a basic, a client's task or the closing sanity case: it runs whatever it costs */
	bool tests_rules;      /* for records or configs, which is the first question of a run */
	bool sweeps_configs;   /* it tries hundreds of values in turn, which takes minutes on a slow broker */
	bool is_version;       /* one of several versions of its case */
	bool is_restart_basic; /* durability.basic */
	bool writes;
	bool keeps_failure;			   /* even if a basic has the same symptom */
	bool may_fail;				   /* a basic: the profile expects cases that need it to fail */
	bool has_passed_before, has_failed_before; /* in the baseline; there or in the result of --rerun */
};

/* A restart of the case's own that has left the broker down. */
enum cf_restart_fault { CF_RESTART_WORKED, CF_BROKER_DID_NOT_START, CF_RESTART_COMMAND_FAILED };

/* The ways in which a conclusion can read an attempt. */
enum cf_reading {
	CF_WHOLE,
	CF_FIRM_PART, /* without the differences that an obstacle may explain */
	CF_AS_SET_UP,
	CF_AS_CRASH,
	CF_AS_OUTAGE, /* a crash for which its request is only a guess */
	CF_READINGS
};

struct cf_ending {
	struct cf_attempt attempt;
	const struct cf_row
		*rows[CF_READINGS]; /* before levels and the profile; NULL for a reading that cannot apply */
	enum cf_verdict weighed;    /* the attempt's verdict after levels and the profile */
	enum cf_kind firm_kind;	    /* of the first difference that needs no confirmation, or CF_KIND_NONE */
	int64_t ms;

	/* The request of the decisive step; its API is negative if there is none. */
	int api, version, error;
	/* The request that has ended the case, or the broker; and what the broker had served by then. */
	struct cf_failed_request stuck;
	bool was_api_served, was_version_served, was_shape_survived;
	int oldest_version; /* that is worth trying in place of cf_culprit() */

	bool is_lost;	  /* the tested broker no longer responds */
	bool is_down;	  /* a broker has refused a connection, so it crashed even if it is back */
	bool is_refused;  /* that was the tested one */
	bool has_request; /* the case has reached the broker; the next three describe its last request */
	bool has_lost_connection;
	unsigned excuses; /* higher if more speaks against it as the cause of a crash */
	int64_t sent_at;
	bool follows_failed_deletion; /* of other cases' topics, just before it began */
	enum cf_restart_fault restart_fault;

	bool has_waited;	/* in vain, for a response or a state */
	bool was_slow;		/* a response came, but later than the profile's timeout */
	bool has_quota;		/* a mutation quota has rejected a request of the run */
	bool is_completed;	/* it has failed, but got through its steps */
	bool is_unrestored;	/* a change of the cluster could not be undone */
	bool is_blocked;	/* it has met a request that is known not to work */
	bool is_cut_off;	/* by a signal or the time limit */
	bool has_own_symptom;	/* a real client seldom says which request has stalled */
	bool has_client_failed; /* a real client has reported a failure */
	bool wants_second_look; /* a witness's failed task, or a symptom that is unsteady in the baseline */
	bool loses_records;	/* in a restart */
	size_t like_basic;	/* the broken basic that has all of its symptoms, or CF_NO_TASK */

	/* Of a basic. */
	bool stops_clients;	/* if it is a failure */
	bool has_broken_set_up; /* by the broker's fault, and not by a limit of the cluster */
	bool is_rule_rejection; /* the broker's own rule rejects a plain record, so nothing can be tested */
};

/* The request that has failed, or else the one whose response was wrong. */
static inline struct cf_failed_request cf_culprit(const struct cf_ending *ending)
{
	if (ending->stuck.outcome)
		return ending->stuck;
	return (struct cf_failed_request){.api = ending->api, .version = ending->version};
}

/* The kind of a failure of the set-up. */
static inline enum cf_kind cf_set_up_kind(const struct cf_ending *ending)
{
	int outcome = ending->stuck.outcome;

	return outcome == CF_GOT_SILENCE || outcome == CF_GOT_CLOSE ? CF_KIND_NO_RESPONSE : CF_KIND_REJECTED;
}

static inline bool cf_has_gone_wrong(const struct cf_ending *ending)
{
	return (ending->weighed == CF_FAIL || ending->weighed == CF_INCONCLUSIVE) && !ending->is_blocked;
}

static inline bool cf_is_in_set_up(const struct cf_ending *ending)
{
	return ending->attempt.verdict > CF_PASS_LENIENT && ending->attempt.step == 0;
}

#endif
