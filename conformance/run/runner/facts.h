/* The facts of a run, and the orders that follow from them.
 *
 *	cf_plan_next(facts) -> order -> execute.c -> a fact -> cf_plan_note(facts, fact)
 *	cf_conclude(facts, task) -> conclusion -> rows.c -> the reports
 *
 * struct cf_facts is a digest of all facts so far: the same facts in the same order give the same digest, and so the
 * same orders and verdicts. Nothing behind it has a thread, a clock, a socket or JSON, so a test can drive a whole run
 * with a virtual clock and a scripted broker (tests/run/runner/test_simulation.c).
 *
 * Each selected case is a task with one state. The plan adds further tasks: a probe runs a basic again, to learn
 * whether the broker hangs or an older version works; a finding reports a fault that belongs to no case. */
#ifndef KASSAY_CONFORMANCE_FACTS_H
#define KASSAY_CONFORMANCE_FACTS_H

#include "conformance/run/runner/ending.h"

enum { CF_NEAR_JOBS = 16, CF_MAX_JOBS = 64 };

/* ---- orders ---- */

/* Why an attempt is made. While one is due for a later aim, none begins for an earlier one. */
enum cf_aim {
	CF_AIM_RESULT,
	CF_AIM_RETRY,	/* an obstacle like its own did not recur */
	CF_AIM_CONFIRM, /* alone, and with a client's patience */
	CF_AIM_BLAME,	/* it was running when the broker crashed or hung */
	CF_AIM_PROBE,
};

struct cf_mode {
	enum cf_aim aim;
	bool is_patient;
	bool keeps_topics; /* until the end of the run */
	bool is_ahead;	   /* of its turn, so it waits at its gate */
	bool is_hurried;   /* a restart has cost it its aged data, and it does not wait for new data to age */
	bool has_ceiling;  /* it sends `api` in no version above `ceiling` */
	int api, ceiling;
};

enum cf_command {
	CF_DO_RUN,	   /* begin an attempt of the task */
	CF_DO_OPEN_GATE,   /* let the attempt go on from its `age` step */
	CF_DO_ABANDON,	   /* end it there */
	CF_DO_LEND_JOB,	   /* the attempt only waits, and no longer counts towards the jobs */
	CF_DO_SKIP,	   /* a known fault keeps the task from running */
	CF_DO_REPORT,	   /* its conclusion is final */
	CF_DO_ANNOUNCE,	   /* tell the user of its failure, because confirming it takes a while */
	CF_DO_PING,	   /* see whether the broker responds to a handshake */
	CF_DO_REVIVE,	   /* start a lost broker again, or wait for it */
	CF_DO_RESTART,	   /* a broker that hangs */
	CF_DO_ADD_BREAK,   /* `request` does not work, as the task shows, down to `lowest_version` */
	CF_DO_SET_CEILING, /* the task shows that `request` is the newest version that works */
	CF_DO_RECALIBRATE, /* topics are now set up in another way */
	CF_DO_GIVE_UP,	   /* the task shows that nothing can be tested */
	CF_DO_WAIT,	   /* for a fact, but at most until `until` */
	CF_DO_END,
};

struct cf_order {
	enum cf_command command;
	size_t task;
	struct cf_mode mode;
	int pause_ms; /* before the attempt */
	int64_t until;
	struct cf_break request; /* without what the executor adds: the cause's id, and what the baseline says */
	int lowest_version;
	bool is_for_peer; /* a revival of another broker than the tested one */
};

/* ---- facts ---- */

enum cf_event { CF_ORDER_DONE, CF_ORDER_FAILED, CF_ATTEMPT_ENDED, CF_GATE_REACHED, CF_RUN_INTERRUPTED };

struct cf_fact {
	enum cf_event event;
	int64_t at;
	struct cf_order order;		/* of an attempt, only the task is needed */
	const struct cf_ending *ending; /* it must outlive the facts */
};

/* ---- tasks ---- */

/* The last two are final. */
enum cf_task_state {
	CF_IS_NEW,
	CF_IS_DUE, /* for an attempt in its mode */
	CF_IS_RUNNING,
	CF_IS_REPEATING,   /* due at once, in the same mode */
	CF_IS_AGING,	   /* at its gate */
	CF_IS_UNCONFIRMED, /* its obstacle must be confirmed */
	CF_IS_SUSPECT,	   /* the broker was lost during its attempt */
	CF_IS_HELD,	   /* its result counts once the basics have been checked */
	CF_IS_UNEXAMINED,  /* a basic or a finding that may still get a detour */
	CF_IS_ENDED,
	CF_IS_REPORTED,
};

enum cf_task_role {
	CF_ROLE_CASE,
	CF_ROLE_PROBE,		  /* it has no row, unless it becomes one of the following */
	CF_ROLE_FURTHER_FAULT,	  /* of a basic, behind the one that its own row reports */
	CF_ROLE_CRASHING_VERSION, /* an older version that a detour has tried */
	CF_ROLE_HANG,
	CF_ROLE_CRASH,	    /* that no case explains */
	CF_ROLE_PEER_CRASH, /* the same for another broker of the cluster */
};

/* Why a task is not run, or its result says nothing. */
enum cf_hindrance {
	CF_UNHINDERED,
	CF_CASE_CRASHES,  /* other versions of it have crashed the broker */
	CF_RESTART_LOSES, /* it writes and restarts, and a restart loses records */
	CF_STOP_IS_SLOW,
	CF_SET_UP_CRASHES,
	CF_BROKER_HANGS,
	CF_OVER_BUDGET,
	CF_BASE_FAILS, /* its client has failed the ordinary task of its workflow */
};

/* How much speaks for a task as the cause of a crash. */
enum cf_blame {
	CF_UNBLAMED,
	CF_GUESSED, /* a finding, which names the likeliest request */
	CF_ONLY_SUSPECT,
	CF_CONVICTED,
};

struct cf_task {
	const struct cf_nature *nature;
	size_t item; /* of a probe or a finding: its basic */
	enum cf_task_role role;
	enum cf_task_state state;
	struct cf_mode mode;

	const struct cf_ending *endings[CF_MAX_ATTEMPTS]; /* those that count */
	size_t count;
	const struct cf_ending *last;	    /* even if a crash or a hang has voided it */
	const struct cf_ending *wrong_data; /* the first that shows any; nothing voids it */
	const struct cf_ending *crash;	    /* unless it is CF_UNBLAMED */
	enum cf_blame blame;
	enum cf_hindrance hindrance;
	size_t rests_on; /* the cause of its hindrance, or the example that confirms it; or CF_NO_TASK */

	int64_t begun_at;
	double cost_ms;	  /* of the current attempt (budget.c) */
	unsigned life;	  /* of the broker when that began */
	int rank;	  /* of two due tasks, the lower goes first */
	int voids;	  /* how often a crash or a hang has cost it an attempt */
	size_t stand_in;  /* in a round of confirmations: the task that runs in its place */
	bool is_called;	  /* its turn has come */
	bool had_company; /* another attempt has run beside its last one */
	bool has_lent_job, is_abandoned;
	bool is_unchecked;   /* it has gone wrong since the basics last worked */
	bool is_example;     /* its obstacle persisted when it ran alone */
	bool is_symptom_new; /* no example so far confirms it */
	bool is_untried;     /* a hang has voided it, and it may be the cause */
	bool was_retried;

	/* Of a basic, or a finding. */
	bool is_sound;		     /* it works, at least on a detour */
	int broken_api, works_up_to; /* negative for none */
};

static inline bool cf_is_finding(const struct cf_task *task)
{
	return task->role != CF_ROLE_CASE && task->role != CF_ROLE_PROBE;
}

/* Such a finding has no attempt of its own, only that of the likeliest suspect. */
static inline bool cf_is_crash_finding(const struct cf_task *task)
{
	return task->role == CF_ROLE_CRASH || task->role == CF_ROLE_PEER_CRASH;
}

static inline bool cf_is_sole_cause(const struct cf_task *task)
{
	return task->blame == CF_ONLY_SUSPECT || task->blame == CF_CONVICTED;
}

/* ---- the mechanisms; each has a file that describes it ---- */

/* The causes of stalls or crashes are the APIs, and then the kinds of the failures that have no API. */
enum { CF_UNKNOWN_API = KC_API_KEYS, CF_CAUSES = CF_UNKNOWN_API + CF_NKINDS };

struct cf_cost {
	size_t example; /* a confirmed failure, or CF_NO_TASK */
	bool is_known;	/* to the baseline */
	double ms;
	uint64_t families;  /* that have met it */
	uint64_t hidden_in; /* those that did so in a case which is not known to use the API */
	int times;
	uint8_t met_by[CF_MARKS]; /* how often cases with each mark have met it */
	int unlike[2];		  /* of those cases, the ones unlike all before them; by cf_nature.tests_rules */
	bool is_outage;		  /* it has crashed or hung the broker */
	bool is_general;	  /* it is known to strike any request of its API */
	bool is_lasting;	  /* the broker hangs at that API, and does not come back */
};

struct cf_budget {
	struct cf_cost of[CF_CAUSES];
	int confirmed[CF_CAUSES], nconfirmed; /* the causes with an example */
	struct cf_cost outages;		      /* that no case explains */
	int spared;			      /* cases that have run to their verdict without meeting any cause */
	int spared_rules[CF_CAUSES];	      /* those of them that test rules, by the APIs that they use */
	uint16_t spared_with[CF_MARKS];	      /* those of them with each mark */
};

struct cf_loss {
	enum { CF_BROKER_UP, CF_BROKER_SILENT, CF_BROKER_LOST, CF_SEEKING_CULPRIT } phase;
	bool is_failure;	       /* the tested broker was lost, or another one stays down */
	const struct cf_ending *guess; /* NULL unless a search is open */
	int64_t began_at;
	int rounds;
};

struct cf_health {
	enum { CF_HEALTHY, CF_CHECKING, CF_AILING, CF_RECHECKING, CF_CURING, CF_TRYING, CF_JUDGING } phase;
	size_t probe, hang, on_trial;
	struct cf_api_set suspicious; /* at which unchecked tasks have stopped */
	size_t unchecked;
	bool is_urgent, is_incurable;
	bool restarts_for_rules; /* hangs have spent their budget, and only the cases on rules still run */
	int false_alarms, hangs, trials;
	int64_t began_at;
	size_t lasting_hang; /* the finding of a hang that the run cannot end, or CF_NO_TASK */
};

struct cf_detour {
	enum { CF_NO_DETOUR, CF_TRYING_OLDER, CF_TRYING_NEWER, CF_TRYING_WITHOUT, CF_TRYING_PATIENCE } phase;
	size_t fault, probe, way;
	int version, slow_tries, faults;
	bool is_slow;
};

/* ---- all of it ---- */

struct cf_terms {
	int jobs;
	bool is_paced;	    /* the user has not chosen `jobs` */
	bool is_supervised; /* it has basics, and handles a lost broker */
	bool is_unordered;  /* a row need not wait for earlier ones */
	bool is_strict, is_distant;
	bool has_launcher;
	bool can_restart;		    /* a broker that hangs */
	const struct cf_profile *profile;   /* or NULL */
	const struct cf_baseline *baseline; /* or NULL */
};

enum { CF_MAX_ERRANDS = 8 };

struct cf_facts {
	struct cf_terms terms;
	struct cf_task *tasks;
	size_t items, count, capacity; /* of tasks; the items come first */
	size_t *running, nrunning;     /* in the order of their start */
	size_t nrepeating;
	size_t first_open, first_uncalled;	 /* of the items */
	struct cf_order errands[CF_MAX_ERRANDS]; /* they come before any other order */
	size_t nerrands;
	int64_t now;

	int jobs;
	unsigned life;		  /* how often the broker has been revived or restarted */
	size_t attempts_in_life;  /* without probes */
	bool has_deleted_in_life; /* a case has, with a request of its own */
	int remedies;		  /* outages that have made the run more careful */
	bool is_stopped;
	bool is_slow;	  /* patience was all that a case needed, so every attempt gets it */
	bool has_failure; /* for certain; only then does the run take shortcuts */
	bool has_quota;
	bool postpones_deletions;
	bool is_confirming;
	bool is_held_up; /* a basic or a real client has waited in vain, so the cases on rules go first */
	struct cf_api_set has_break;

	struct cf_budget budget;
	struct cf_loss loss;
	struct cf_health health;
	struct cf_detour detour;
};

/* `natures` must outlive the facts. Returns false if there is no memory. */
bool cf_facts_init(struct cf_facts *facts, const struct cf_terms *terms, const struct cf_nature *natures, size_t items);
void cf_facts_fini(struct cf_facts *facts);

/* Returns a further task for the item. That may move all tasks. Without memory, it stops the run and returns
 * CF_NO_TASK. */
size_t cf_task_add(struct cf_facts *facts, size_t item, enum cf_task_role role);
/* The same for a probe, which is due. */
size_t cf_probe_add(struct cf_facts *facts, size_t basic, struct cf_mode mode);
/* Gives a probe a row, unless an earlier finding has that row's id. Returns the one that has it. */
size_t cf_finding_add(struct cf_facts *facts, size_t probe, enum cf_task_role role);
void cf_errand_add(struct cf_facts *facts, struct cf_order order);

/* A slow attempt is then taken to wait in vain, and not for an overloaded broker. */
bool cf_is_faulty_not_slow(const struct cf_facts *facts);

void cf_task_queue(struct cf_task *task, enum cf_aim aim);
/* cf_next() for the endings that count; there must be one. */
struct cf_decision cf_task_decision(const struct cf_facts *facts, const struct cf_task *task);
/* Whether a second look has not failed, so that the first attempt decides. */
bool cf_task_is_unsteady(const struct cf_facts *facts, const struct cf_task *task);
/* Whether the attempts of two tasks may overlap. */
bool cf_tasks_fit(const struct cf_task *a, const struct cf_task *b);

#endif
