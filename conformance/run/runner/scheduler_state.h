/* The scheduler's state, the events that change it, and the actions that follow from it.
 *
 *	cf_scheduler_next(sched) -> action -> execute.c -> event -> cf_scheduler_handle(sched, event)
 *	cf_conclude(sched, unit) -> conclusion -> rows.c -> the reports
 *
 * The scheduler is deterministic: the same events in the same order give the same actions and verdicts. It uses no
 * thread, clock, socket or JSON, so a test can drive a whole run with a virtual clock and a scripted broker
 * (tests/run/runner/test_simulation.c).
 *
 * Each selected case is a unit of work. A "basic" is one of the basic checks that begin a run: a case for a few
 *requests that every client needs. The scheduler adds two other kinds of unit. A recheck runs a basic again, to learn
 *whether the broker hangs or an older API version works. A finding reports a fault that belongs to no case. */
#ifndef KASSAY_CONFORMANCE_RUNNER_SCHEDULER_STATE_H
#define KASSAY_CONFORMANCE_RUNNER_SCHEDULER_STATE_H

#include "conformance/run/runner/attempt_result.h"

enum { CF_NEAR_JOBS = 16, CF_MAX_JOBS = 64 };

/* ---- actions ---- */

/* Why an attempt is made, by rising priority. While an attempt is queued, none of a lower priority begins. */
enum cf_purpose {
	CF_PURPOSE_RESULT,    /* the case's ordinary attempt */
	CF_PURPOSE_RETRY,     /* another unit's similar obstacle did not recur */
	CF_PURPOSE_CONFIRM,   /* to see whether an obstacle recurs alone, with the long timeout */
	CF_PURPOSE_REPRODUCE, /* the unit was running when the broker crashed or hung */
	CF_PURPOSE_RECHECK,
};

/* How an attempt runs. */
struct cf_mode {
	enum cf_purpose purpose;
	bool is_patient;   /* the attempt has the long timeout, as a real client does */
	bool keeps_topics; /* its topics are deleted only at the end of the run */
	bool is_ahead;	   /* it starts before its turn, and waits at its `age` step (actors/age.h) */
	bool skips_aging;  /* a restart has cost it its aged data, and it does not wait for new data to age */
	bool has_ceiling;  /* it sends `api` in no version above `ceiling` */
	int api, ceiling;
};

enum cf_command {
	CF_DO_RUN,	   /* begin an attempt of the unit */
	CF_DO_OPEN_GATE,   /* let the attempt go on from its `age` step */
	CF_DO_ABANDON,	   /* end the attempt at its `age` step */
	CF_DO_RELEASE_JOB, /* the attempt only waits, so it no longer counts towards --jobs */
	CF_DO_SKIP,	   /* a known fault keeps the unit from running */
	CF_DO_REPORT,	   /* write the unit's row, because its conclusion is final */
	CF_DO_ANNOUNCE,	   /* print the unit's failure now, because confirming it takes a while */
	CF_DO_PING,	   /* see whether the broker responds to a handshake */
	CF_DO_REVIVE,	   /* start a lost broker again, or wait for it */
	CF_DO_RESTART,	   /* restart a broker that hangs */
	CF_DO_ADD_BREAK,   /* note that `request` does not work, down to `lowest_version` (target/broken.h) */
	CF_DO_SET_CEILING, /* note that `request` is the newest version that works */
	CF_DO_RECALIBRATE, /* calibrate again, because topics are now set up in another way */
	CF_DO_GIVE_UP,	   /* stop the run, because the unit shows that nothing can be tested */
	CF_DO_WAIT,	   /* wait for an event, but at most until `until` */
	CF_DO_END,
};

struct cf_sched_action {
	enum cf_command command;
	size_t unit;
	struct cf_mode mode;
	int pause_ms; /* before the attempt */
	int64_t until;
	struct cf_break request; /* without what the executor adds: the cause's id, and what the baseline says */
	int lowest_version;
	bool is_for_peer; /* a revival of another broker than the tested one */
};

/* ---- events ---- */

enum cf_sched_event_type { CF_ACTION_DONE, CF_ACTION_FAILED, CF_ATTEMPT_ENDED, CF_GATE_REACHED, CF_RUN_INTERRUPTED };

struct cf_sched_event {
	enum cf_sched_event_type type;
	int64_t at;
	struct cf_sched_action action;		/* for an event of an attempt, only the unit is needed */
	const struct cf_attempt_result *result; /* of an attempt that has ended; it must outlive the scheduler */
};

/* ---- units ---- */

/* unit_state.c shows the transitions. The last two states are final. */
enum cf_unit_state {
	CF_UNIT_NEW,
	CF_UNIT_QUEUED, /* for an attempt in its mode */
	CF_UNIT_RUNNING,
	CF_UNIT_REPEATING,	   /* it runs again at once, in the same mode */
	CF_UNIT_AGING,		   /* it waits at its `age` step */
	CF_UNIT_UNCONFIRMED,	   /* it must run alone, to confirm its obstacle */
	CF_UNIT_SUSPECT,	   /* the broker was lost during its attempt */
	CF_UNIT_AWAITING_HEALTH,   /* its result counts once a health check has passed */
	CF_UNIT_AWAITING_FALLBACK, /* a basic or a finding for which a fallback may be needed */
	CF_UNIT_ENDED,
	CF_UNIT_REPORTED,
};

enum cf_unit_role {
	CF_ROLE_CASE,
	CF_ROLE_RECHECK,	  /* it has no row, unless it becomes a finding in one of the following roles */
	CF_ROLE_FURTHER_FAULT,	  /* a second fault of a basic, behind the one that its own row reports */
	CF_ROLE_CRASHING_VERSION, /* an older version that crashed the broker when it was tried as a fallback */
	CF_ROLE_HANG,
	CF_ROLE_CRASH,	    /* a crash that no case explains */
	CF_ROLE_PEER_CRASH, /* such a crash of another broker of the cluster */
};

/* Why a unit is not run, or its result is not used. */
enum cf_block_reason {
	CF_NOT_BLOCKED,
	CF_CASE_CRASHES,  /* other versions of the case have crashed the broker */
	CF_RESTART_LOSES, /* the case writes and restarts, and a restart loses records */
	CF_STOP_IS_SLOW,
	CF_SET_UP_CRASHES,
	CF_BROKER_HANGS,
	CF_OVER_BUDGET,
	CF_ORDINARY_TASK_FAILS, /* its client has failed the ordinary task of its workflow */
};

/* How certain it is that a unit has caused a crash or a hang. */
enum cf_blame {
	CF_UNBLAMED,
	CF_GUESSED,	 /* a finding, which names the likeliest request */
	CF_ONLY_SUSPECT, /* no other unit was running */
	CF_REPRODUCED,	 /* the unit did it again, alone on a restarted broker */
};

struct cf_unit {
	const struct cf_case_info *info;
	size_t item; /* the index of its case; for a recheck or a finding, that of its basic */
	enum cf_unit_role role;
	enum cf_unit_state state;
	struct cf_mode mode;

	const struct cf_attempt_result *results[CF_MAX_ATTEMPTS]; /* of the attempts that count */
	size_t count;
	const struct cf_attempt_result *last;	    /* of the last attempt, even if that was discarded */
	const struct cf_attempt_result *wrong_data; /* the first result with wrong data, which is never discarded */
	const struct cf_attempt_result *crash; /* of the attempt that crashed the broker, if the unit has any blame */
	enum cf_blame blame;
	enum cf_block_reason block_reason;
	size_t depends_on; /* the unit that blocks it or confirms its symptom, or CF_NO_UNIT */

	int64_t begun_at;
	double cost_ms;	       /* of the current attempt (budget.c) */
	unsigned broker_epoch; /* in which that attempt began */
	int rank;	       /* of two queued units, the lower goes first */
	int discarded;	       /* the number of its attempts that a crash or a hang has invalidated */
	size_t representative; /* the unit with the same symptom that runs alone in its place */
	bool has_had_turn;     /* it has begun in its place in the order of the cases */
	bool ran_concurrently; /* its last attempt has overlapped with another */
	bool has_released_job, is_abandoned;
	bool is_unchecked;     /* it was unsuccessful, and no health check has passed since */
	bool confirms_symptom; /* its obstacle persisted when it ran alone */
	bool is_symptom_new;   /* no unit has confirmed its symptom so far */
	bool is_untried;       /* it may have caused a hang, and has not run alone since */
	bool was_retried;

	/* Of a basic, or a finding. */
	bool works;		     /* its requests work, at least with a fallback */
	int broken_api, works_up_to; /* negative for none */
};

static inline bool cf_is_finding(const struct cf_unit *unit)
{
	return unit->role != CF_ROLE_CASE && unit->role != CF_ROLE_RECHECK;
}

/* Whether the unit reports a crash that no case explains. It has no attempt of its own, only that of the likeliest
 * suspect. */
static inline bool cf_is_crash_finding(const struct cf_unit *unit)
{
	return unit->role == CF_ROLE_CRASH || unit->role == CF_ROLE_PEER_CRASH;
}

static inline bool cf_is_sole_cause(const struct cf_unit *unit)
{
	return unit->blame == CF_ONLY_SUSPECT || unit->blame == CF_REPRODUCED;
}

/* ---- the state of budget.c, crash_recovery.c, health_check.c and fallback.c ---- */

/* The causes of stalls or crashes are the APIs, and then the kinds of the failures that have no API. */
enum { CF_UNKNOWN_API = KC_API_KEYS, CF_CAUSES = CF_UNKNOWN_API + CF_NKINDS };

/* The time that one cause of stalls or crashes has cost the run. */
struct cf_cost {
	size_t confirmed_by; /* a unit that has certainly failed by this cause, or CF_NO_UNIT */
	bool is_known;	     /* the baseline has that failure */
	double ms;
	uint64_t families;  /* the families of the cases that have met the cause, one bit each */
	uint64_t hidden_in; /* those with such a case that is not known to use the API */
	int times;
	uint8_t met_by[CF_TAGS]; /* how often cases with each tag have met the cause */
	int unlike[2];		 /* how many of them shared no tag with earlier ones; by tests_rules */
	bool is_outage;		 /* the cause has crashed or hung the broker */
	bool is_general;	 /* the cause affects any request of its API */
	bool is_lasting;	 /* the broker hangs at that API, and does not come back */
};

struct cf_budget {
	struct cf_cost of[CF_CAUSES];
	int confirmed[CF_CAUSES], nconfirmed; /* the causes that a unit has confirmed */
	struct cf_cost outages;		      /* the crashes and hangs that no case explains */
	int unaffected;			      /* cases that have run to their verdict without meeting any cause */
	int unaffected_rules[CF_CAUSES];      /* those of them that test rules, by the APIs that they use */
	uint16_t unaffected_with[CF_TAGS];    /* those of them with each mark */
};

struct cf_crash_recovery {
	enum { CF_BROKER_UP, CF_BROKER_SILENT, CF_BROKER_LOST, CF_SEEKING_CULPRIT } phase;
	bool is_failure;		       /* the tested broker was lost, or another one stays down */
	const struct cf_attempt_result *guess; /* the likeliest cause so far; NULL unless a search is open */
	int64_t began_at;
	int rounds;
};

struct cf_health {
	enum {
		CF_HEALTHY,
		CF_CHECKING,
		CF_UNHEALTHY,
		CF_RECHECKING,
		CF_RESTARTING,
		CF_RUNNING_SUSPECT,
		CF_CHECKING_SUSPECT
	} phase;
	size_t recheck, hang, suspect;
	struct cf_api_set suspicious; /* the APIs at which unchecked units have stopped */
	size_t unchecked;
	bool is_urgent, survives_restart;
	bool restarts_for_rules; /* hangs have spent their budget, and only the cases on rules still run */
	int false_alarms, hangs, suspects_left;
	int64_t began_at;
	size_t lasting_hang; /* the finding of a hang that the run cannot end, or CF_NO_UNIT */
};

struct cf_fallback {
	enum { CF_NO_FALLBACK, CF_TRYING_OLDER, CF_TRYING_NEWER, CF_TRYING_WITHOUT, CF_TRYING_PATIENCE } phase;
	size_t fault, recheck, working_recheck;
	int version, slow_tries, faults;
	bool is_slow;
};

/* ---- the scheduler ---- */

struct cf_sched_config {
	int jobs;
	bool is_paced;	    /* the user has not given --jobs, so the run may change that number */
	bool is_supervised; /* the run has basics, and recovers from crashes */
	bool is_unordered;  /* a row need not wait for earlier ones */
	bool is_strict, is_distant;
	bool has_launcher;
	bool can_restart;		    /* the run may restart a broker that hangs */
	const struct cf_profile *profile;   /* or NULL */
	const struct cf_baseline *baseline; /* or NULL */
};

enum { CF_MAX_QUEUED_ACTIONS = 8 };

struct cf_scheduler {
	struct cf_sched_config config;
	struct cf_unit *units;
	size_t items, count, capacity; /* numbers of units; the selected cases (items) come first */
	size_t *running, nrunning;     /* in the order of their start */
	size_t nrepeating;
	size_t first_open, next_in_turn; /* the first items that are not reported, and have had no turn */
	struct cf_sched_action queue[CF_MAX_QUEUED_ACTIONS]; /* these come before any other action */
	size_t nqueued;
	int64_t now;

	int jobs;
	unsigned broker_epoch;	   /* how often the broker has been revived or restarted */
	size_t attempts_in_epoch;  /* since the last restart, without rechecks */
	bool has_deleted_in_epoch; /* since then, a case has sent a DeleteTopics of its own */
	int mitigations;	   /* how often an outage has made the run more careful */
	bool is_stopped;
	bool is_slow;	  /* a case needed only the long timeout, so every attempt gets it */
	bool has_failure; /* a failure is certain; only then does the run take shortcuts */
	bool has_quota;
	bool postpones_deletions;
	bool is_confirming;
	bool is_delayed; /* a basic or a real client has stalled; see priority.c */
	struct cf_api_set has_break;

	struct cf_budget budget;
	struct cf_crash_recovery recovery;
	struct cf_health health;
	struct cf_fallback fallback;
};

/* `infos` must outlive the scheduler. Returns false if there is no memory. */
bool cf_scheduler_init(struct cf_scheduler *sched, const struct cf_sched_config *config,
		       const struct cf_case_info *infos, size_t items);
void cf_scheduler_fini(struct cf_scheduler *sched);

/* Adds a unit for the item, and returns its index. That may move all units. Without memory, it stops the run and
 * returns CF_NO_UNIT. */
size_t cf_unit_add(struct cf_scheduler *sched, size_t item, enum cf_unit_role role);
/* Like cf_unit_add(), for a recheck of a basic. The recheck is queued. */
size_t cf_recheck_add(struct cf_scheduler *sched, size_t basic, struct cf_mode mode);
/* Turns a recheck into a finding, unless an earlier finding has the same id. Returns the finding with that id. */
size_t cf_finding_add(struct cf_scheduler *sched, size_t recheck, enum cf_unit_role role);
/* Queues an action that must be carried out before any other. */
void cf_action_enqueue(struct cf_scheduler *sched, struct cf_sched_action action);

/* Whether the broker has a failure and no sign of overload, so that a slow attempt is taken to have stalled. */
bool cf_is_faulty_not_slow(const struct cf_scheduler *sched);

/* Queues the unit for another attempt. */
void cf_unit_queue(struct cf_unit *unit, enum cf_purpose purpose);
/* Whether the unit needs a repeat, by cf_next() on its results. It must have a result. */
struct cf_decision cf_unit_decision(const struct cf_scheduler *sched, const struct cf_unit *unit);
/* Whether the unit has failed and then passed a retry. Its first attempt decides in that case. */
bool cf_unit_is_flaky(const struct cf_scheduler *sched, const struct cf_unit *unit);
/* Whether the attempts of two units may overlap. */
bool cf_units_fit(const struct cf_unit *a, const struct cf_unit *b);

#endif
