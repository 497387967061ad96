/* What the scheduler knows of a case before it runs, and of each attempt afterwards. The executor derives both from
 * the case and from the attempt's row, so that no decision has to read JSON. Neither changes later. */
#ifndef KASSAY_CONFORMANCE_RUNNER_ATTEMPT_RESULT_H
#define KASSAY_CONFORMANCE_RUNNER_ATTEMPT_RESULT_H

#include "conformance/base/attempts.h"
#include "conformance/run/result/row.h"
#include "conformance/suite/access.h"
#include "conformance/target/broken.h"

/* In place of the index of a unit. */
#define CF_NO_UNIT SIZE_MAX

/* The stages of a run: the basic checks; the ordinary tasks of the real clients; their further tasks, the core cases
 * and the cases on rules; all other cases. */
enum cf_run_stage { CF_BASICS, CF_CLIENT_TASKS, CF_CORE_CASES, CF_OTHER_CASES, CF_STAGES };

/* Cases are alike if they share a tag: a rule that they test, or a path that their requests take. */
enum { CF_TAGS = 512, CF_TAGS_PER_CASE = 12 };

struct cf_case_info {
	const char *id;
	enum cf_run_stage stage;
	const void *cas;	/* the same for all versions of a case */
	uint64_t family;	/* one bit */
	struct cf_api_set apis; /* that its steps are known to use, and CreateTopics for its set-up */
	enum cf_bounce bounce;
	uint16_t tags[CF_TAGS_PER_CASE]; /* each below CF_TAGS */
	int ntags;

	/* Of a real client's task. */
	int client; /* its number, from 1; 0 for any other case */
	int workflow;
	bool is_further_task;

	bool is_alone;	    /* no other case may run meanwhile */
	bool uses_settings; /* it relies on the cluster's settings, as no concurrent case may (footprint.h) */
	bool is_staggered;  /* it begins when the case before has ended or stalled */
	bool ages;	    /* it begins early, and waits at its `age` step for its turn */
	bool is_risky;	    /* the broker may not survive it */
	bool can_run;	    /* it is neither disabled nor unsupported */
	bool can_repeat;

	bool is_opening;       /* the sanity case, at the start of the run */
	bool is_essential;     /* a basic, a client's task or the closing sanity case: it runs whatever it costs */
	bool tests_rules;      /* it tests the validation of records or configs */
	bool sweeps_configs;   /* it tries hundreds of values in turn, which takes minutes on a slow broker */
	bool is_version;       /* one of several versions of its case */
	bool is_restart_basic; /* durability.basic */
	bool writes;
	bool keeps_failure;			   /* it is not blocked, even if a basic has the same symptom */
	bool may_fail;				   /* a basic: the profile expects cases that need it to fail */
	bool has_passed_before, has_failed_before; /* in the baseline; there or in the result of --rerun */
};

/* A restart of the case's own that has left the broker down. */
enum cf_restart_fault { CF_RESTART_WORKED, CF_BROKER_DID_NOT_START, CF_RESTART_COMMAND_FAILED };

/* The versions of an attempt's row, of which a conclusion chooses one. */
enum cf_row_variant {
	CF_WHOLE,
	CF_CONFIRMED_PART, /* without the differences that an obstacle may explain */
	CF_AS_SET_UP,	   /* as a failure of the set-up */
	CF_AS_CRASH,	   /* as the cause of a crash */
	CF_AS_OUTAGE,	   /* as a crash of unknown cause, for which its request is only a guess */
	CF_ROW_VARIANTS
};

struct cf_attempt_result {
	struct cf_attempt attempt;
	const struct cf_row
		*rows[CF_ROW_VARIANTS]; /* before levels and the profile; NULL for a reading that cannot apply */
	enum cf_verdict weighed;	/* the attempt's verdict after levels and the profile */
	enum cf_kind confirmed_kind;	/* of the first difference that needs no confirmation, or CF_KIND_NONE */
	int64_t ms;

	/* The request of the decisive step; its API is negative if there is none. */
	int api, version, error;
	/* The request that has ended the case, or the broker; and what the broker had served by then. */
	struct cf_failed_request stuck;
	bool was_api_served, was_version_served, was_shape_survived;
	int oldest_version; /* of cf_request_at_fault() that is worth trying as a fallback */

	bool is_lost;	  /* the tested broker no longer responds */
	bool is_down;	  /* a broker has refused a connection, so it crashed even if it is back */
	bool is_refused;  /* the broker that refused was the tested one */
	bool has_request; /* the case has reached the broker; the next three describe its last request */
	bool has_lost_connection;
	unsigned unlikelihood; /* that the request has caused a crash; see cf_request_unlikelihood() */
	int64_t sent_at;
	bool follows_failed_deletion; /* deleting other cases' topics failed just before it began */
	enum cf_restart_fault restart_fault;

	bool has_waited;	/* it has waited for a response or a state that never came */
	bool was_slow;		/* a response came, but later than the profile's timeout */
	bool has_quota;		/* a mutation quota has rejected a request of the run */
	bool is_completed;	/* it has failed, but got through its steps */
	bool is_unrestored;	/* a change of the cluster could not be undone */
	bool is_blocked;	/* it has met a request that is known not to work */
	bool is_cut_off;	/* by a signal or the time limit */
	bool has_own_symptom;	/* it shares no symptom, as a real client names no stalled request */
	bool has_client_failed; /* a real client has reported a failure */
	bool wants_retry;	/* a real client has failed, or the symptom is flaky in the baseline */
	bool loses_records;	/* a restart has lost its records */
	size_t like_basic;	/* the broken basic that has all of its symptoms, or CF_NO_UNIT */

	/* Of a basic. */
	bool stops_clients;	/* its failure would stop every client */
	bool has_broken_set_up; /* it got no topic, and no limit of the cluster explains that */
	bool is_rule_rejection; /* the broker's own rule rejects a plain record, so nothing can be tested */
};

/* The request that has failed, or else the one whose response was wrong. */
static inline struct cf_failed_request cf_request_at_fault(const struct cf_attempt_result *result)
{
	if (result->stuck.outcome)
		return result->stuck;
	return (struct cf_failed_request){.api = result->api, .version = result->version};
}

/* The kind of a failure of the set-up. */
static inline enum cf_kind cf_set_up_kind(const struct cf_attempt_result *result)
{
	int outcome = result->stuck.outcome;

	return outcome == CF_GOT_SILENCE || outcome == CF_GOT_CLOSE ? CF_KIND_NO_RESPONSE : CF_KIND_REJECTED;
}

/* Whether the attempt has failed or is inconclusive, and was not blocked by another unit's fault. */
static inline bool cf_is_unsuccessful(const struct cf_attempt_result *result)
{
	return (result->weighed == CF_FAIL || result->weighed == CF_INCONCLUSIVE) && !result->is_blocked;
}

/* Whether the attempt has ended before its first step. */
static inline bool cf_is_in_set_up(const struct cf_attempt_result *result)
{
	return result->attempt.verdict > CF_PASS_LENIENT && result->attempt.step == 0;
}

#endif
