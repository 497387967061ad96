/* Measures what a change costs a broker. The baseline (A) and the change (B) get the same requests in turns, so that a
 * drift of the machine is not taken for a difference. README.md has the terms and the order of the files. */
#ifndef KASSAY_LOADGEN_COST_H
#define KASSAY_LOADGEN_COST_H

#include <sys/types.h>

#include "lib/text/json.h"
#include "loadgen/cost/blocks.h"
#include "loadgen/cost/brokers.h"
#include "loadgen/cost/progress.h"
#include "loadgen/cost/quads.h"
#include "loadgen/cost/blocks.h"
#include "loadgen/client/sender.h"

enum lg_switch { LG_SWITCH_NONE, LG_SWITCH_OBSERVER, LG_SWITCH_VALIDATOR };

enum { LG_DOSES_MAX = 16, LG_RATES_MAX = 16, LG_ROUNDS_MIN = 4, LG_ROUNDS_MAX = 300, LG_PERCENTILES = 3 };
enum { LG_STARTS_MIN = 2, LG_STARTS_MAX = 50 };

/* X(symbol, name, exit code) */
#define LG_COST_VERDICTS(X)                                \
	X(LG_COST_PASS, "pass", KT_EXIT_OK)                \
	X(LG_COST_FAIL, "fail", KT_EXIT_VERDICT)           \
	X(LG_COST_MEASURED, "measured", KT_EXIT_OK)        \
	X(LG_COST_INCONCLUSIVE, "inconclusive", KT_EXIT_INCOMPLETE)

enum lg_cost_verdict {
#define LG_X(symbol, name, exit) symbol,
	LG_COST_VERDICTS(LG_X)
#undef LG_X
};

/* One of the two that are compared. */
struct lg_variant {
	/* observer.class.name or record.validator.classes, "" for no validators; NULL: the scenario does not say. */
	const char *classes;
	const char *mode;            /* of observers, or NULL */
	json_t *options;             /* {"NAME.OPTION": text}, or NULL */
};

/* What a scenario of costs says (docs/reference/load-files.md). */
struct lg_cost_spec {
	const char *name;
	const char *bootstrap;       /* NULL: not given */
	const char *command_config;  /* the file of requests.login, or NULL */
	struct lg_requests requests;
	int64_t seed;
	double margin;               /* of CPU per request; 0.02: 2 % */
	struct lg_variant a, b;
	int ndoses;                  /* 0: A against B once */
	int doses[LG_DOSES_MAX];     /* microseconds of SlowObserver */
	const char *dose_mode;       /* "inline" or "queued" */
	double rate;                 /* requests per second */
	bool rate_is_default;        /* the user named none, so it may be lowered */
	int nrates;                  /* more than 1: a sweep */
	double rates[LG_RATES_MAX];  /* ascending; the first is `rate` */
	struct lg_workload workload;
	bool has_max_growth;
	double max_growth;           /* bytes per request */
	int connections, rounds;
	double window, warm_up_seconds;   /* the latter negative: as fits the broker */
	double slice;                /* seconds for which one window of a round runs before the next has its turn */
	bool progress, profile;
	struct lg_properties changes;      /* of --change; without any, loadgen starts no brokers */
	const char *const *launchers[2];   /* the commands that start A and B */
	int starts;                  /* 0: as many as fit the default time */
	json_t *own_options;         /* those of b, if the scenario has none */
	struct kw_arena arena;
	struct kt_json json;
};

void lg_cost_spec_init(struct lg_cost_spec *spec);
void lg_cost_spec_fini(struct lg_cost_spec *spec);
/* Every error names file, line and member. */
int lg_cost_spec_load(struct lg_cost_spec *spec, const char *file, struct kt_err *err);

struct lg_cost_target {
	enum lg_switch what;
	const char *control;         /* URL of a fakebroker's control API, or NULL */
	const char *a, *b;           /* HOST:PORT of two brokers, or NULL */
	pid_t pid_a, pid_b;          /* 0: unknown, or not of this machine, so that there is no CPU time */
	struct lg_start start;       /* all zero unless loadgen started the two brokers */
};

struct lg_comparison {
	struct lg_effect cpu, wall;  /* A against B */
	struct lg_effect cpu_same, wall_same;   /* A against A */
	/* wall is the time per request at maximum throughput */
	struct lg_effect latency[LG_PERCENTILES], latency_same[LG_PERCENTILES], throughput, throughput_same;
};

extern const char *const lg_percentile_names[LG_PERCENTILES];   /* "p50", ... */

struct lg_api_latency {
	double share;                /* of the requests; 0: too few were sent */
	struct lg_effect p50, p50_same, p99, p99_same;
	bool has_objection;          /* its latency rules out a pass */
};

/* Of one gauge. */
struct lg_growth {
	struct lg_effect retained;   /* per request; the shares are meaningless */
	double level;                /* at the end; 0: unknown */
	int64_t grew_until;          /* requests of B when growth was last seen; 0: never */
	bool growing;                /* it is not known to have levelled off */
	bool stopped;                /* growth has stopped, but too recently to rule out an array that doubles */
	bool undecided;              /* it grew with each request, but too little in total to count as growing */
	bool on_timer;               /* it grew under A too, while B had threads of its own */
};

struct lg_memory {
	json_t *readings;            /* NULL: not measured */
	struct lg_growth gauges[LG_GAUGES];
	struct lg_effect allocated;  /* bytes per request */
	int64_t requests, total_requests;       /* of B: in the last pass, and until its end */
	bool preallocated;           /* resident memory grew inside mappings that existed already */
	bool is_jvm;
};

enum { LG_STALLS = 3 };

/* The longest response of each window or slice after the warm-up, in ns: the largest few, in descending order. */
struct lg_stalls {
	int64_t longest[LG_STALLS];
};

void lg_stalls_add(struct lg_stalls *stalls, int64_t ns);

/* The cluster of a run that switches a plugin. */
struct lg_cluster_load {
	int brokers;                 /* 0: two brokers were compared */
	int replicas;                /* of each partition; a fakebroker only lists them */
	bool is_fakebroker;          /* its brokers are one process */
	int32_t busiest;             /* the id of the broker that uses the most CPU with B */
	double added_cores;          /* by B on that broker, at the rate */
};

struct lg_cost {
	struct lg_cluster_load cluster;
	bool has_cpu;
	bool unsettled;              /* two JVMs were still warming up, in most of the starts */
	bool single_jvm_pair;        /* A and B may differ only because they are two JVMs */
	struct lg_effect timer;      /* cores used without requests; n is 0 if unknown, and 1 without an interval */
	int n;                       /* comparisons: 1, or one per dose */
	struct lg_comparison v[LG_DOSES_MAX];
	struct lg_api_latency apis[LG_APIS];   /* with a workload */
	struct lg_memory memory;
	struct lg_stalls stalls[2];
	int connections;
	double yield;                /* see lg_ruler_yield() */
	double rate, achieved[2];    /* the requests per second that were due, and that A and B handled */
	char warning[200];           /* that the rate was not reached, or "" */
	bool throttled;              /* a quota applied */
	double seconds;
	enum lg_cost_verdict verdict;
	const char *why;
	bool has_objection;          /* `why` names its own measure, figure and limit */
	const void *objected;        /* the member that such a `why` is about, or NULL */
	char why_text[240];          /* storage for a `why` that is no constant */
	struct lg_line line;         /* of doses */
	bool cannot_tell;            /* of a KT_ETIMEOUT: the user stopped it */
	const char *doubt;           /* the last reason why there can be no pass, or NULL */
	const char *unconfirmed;     /* the doubt that --change took effect, or NULL */
	json_t *notes;               /* array of strings */
	json_t *details;             /* further members of the result */
	json_t *profile;             /* the result's member of that name, or NULL */
};

/* Adds a note, a string constant, that rules out a pass. */
void lg_cost_doubt(struct lg_cost *cost, const char *why);
void lg_cost_fini(struct lg_cost *cost);

/* Measures. KT_ENET, KT_ETIMEOUT, KT_EPEER (a request or switch was refused), KT_EUSAGE (the topic has records, too),
 * KT_EPLUGIN (the observer or validator does not work), KT_ENOMEM. */
int lg_cost_run(const struct lg_cost_spec *spec, const struct lg_cost_target *target, struct lg_cost *cost,
		struct kt_err *err);
/* The exit code of the program after that. */
int lg_cost_exit(const struct lg_cost *cost, const struct kt_err *err);
void lg_cost_print(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost,
		   FILE *out);
/* New reference. */
json_t *lg_cost_json(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost);

/* ---- switching (cost_switch.c) ---- */

#define LG_OTHER_CLIENTS "other clients use the cluster, and their requests would count as the plugin's cost; stop them"
#define LG_INTERFERENCE "another client changed the observer during the measurement: "

/* The observers in force, with their counters summed over the brokers. */
struct lg_in_force {
	char classes[4096];
	bool queued;
	bool replaced;               /* one could not be created, and NoOpObserver stands in for it */
	int64_t seen;                /* exchanges that each of them was shown */
	int64_t failed, waiting, dropped;
};

/* The configs of a broker or topic that are altered, with their earlier values. */
struct lg_saved {
	const char *name;
	struct lg_properties configs;
	bool is_restored;
};

/* Switches the observers of every broker, by a fakebroker's control API or, on Kafka with the agent, by
 * IncrementalAlterConfigs. Validators are not switched: each variant has a topic of its own. */
struct lg_switcher {
	const struct lg_cost_target *target;
	struct lg_brokers *brokers;
	struct lg_blocks *blocks;    /* whose topic and client id are changed */
	const char *command_config;  /* the user's file of client settings, or NULL */
	bool changed;
	struct lg_in_force before;   /* of a fakebroker */
	json_t *options;             /* that a PUT has given those observers, or NULL */
	int nsaved;
	struct lg_saved *saved;      /* of the topic, or of each broker with the agent */
	struct kw_arena arena;
};

/* Saves what is in force. The switcher's first four members must be set. */
int lg_switcher_save(struct lg_switcher *switcher, const struct lg_variant *b, struct kt_err *err);
/* Restores it; harmless on a zeroed switcher. Waits for a broker's restart until the deadline. KT_EPEER. */
int lg_switcher_fini(struct lg_switcher *switcher, int64_t deadline, struct kt_err *err);
/* The observers are created at the first switch with this id, and are kept alive for later ones. */
int lg_switch_observer(struct lg_switcher *switcher, const struct lg_variant *variant, int64_t id,
		       struct lg_in_force *now, struct kt_err *err);
/* Directs the requests to observers that the agent keeps, by their client id. Followers' requests go along.
 * This sends nothing. */
void lg_agent_select(struct lg_switcher *switcher, int64_t id);
/* KT_EPEER also when the brokers' observers differ. */
int lg_read_observer(struct lg_switcher *switcher, struct lg_in_force *now, struct kt_err *err);
/* Sets a topic's validators, and waits until its leader reports them. */
int lg_set_validators(struct lg_blocks *blocks, const struct lg_variant *variant, struct kt_err *err);
/* KT_EPEER if the topic has others. */
int lg_check_validators(struct lg_blocks *blocks, const struct lg_variant *variant, struct kt_err *err);
/* KT_EUSAGE unless every broker is a fakebroker or has the agent. */
int lg_check_agents(const struct lg_brokers *brokers, struct kt_err *err);

#endif
