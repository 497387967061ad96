/* What a run is to do: read from a scenario file or made of command line options. */
#ifndef KASSAY_LOADGEN_PLAN_H
#define KASSAY_LOADGEN_PLAN_H

#include "lib/client/login.h"
#include "lib/text/json.h"
#include "lib/wire/arena.h"
#include "loadgen/workload/fault_spec.h"
#include "loadgen/workload/group_spec.h"
#include "loadgen/workload/illegal.h"
#include "loadgen/workload/record.h"
#include "loadgen/workload/schedule.h"
#include "loadgen/workload/allowed.h"
#include "loadgen/workload/worker.h"
#include "loadgen/workload/workload.h"

struct lg_property {
	const char *name, *value;    /* value NULL: delete (in steps only) */
};

struct lg_properties {
	int n;
	struct lg_property *v;
};

struct lg_topic {
	const char *name;
	int partitions;
	int replication_factor;
	bool has_partitions, has_replication_factor; /* the user has set them */
	struct lg_properties configs;
};

enum lg_engine { LG_RDKAFKA, LG_WIRE };

enum lg_transaction_protocol { LG_BOTH_PROTOCOLS, LG_TRANSACTIONS_V1, LG_TRANSACTIONS_V2 };
enum { LG_PRODUCERS_MAX = 64, LG_RANDOM_READERS_MAX = 64 };

struct lg_phase {
	const char *name;            /* [A-Za-z0-9._-]+, unique: it names files */
	const char *topic;           /* with a workload: "" at first, and then the prefix of its topics */
	struct lg_workload *workload;   /* or NULL; with one, the rate is in requests */
	struct lg_properties topic_configs;   /* of the workload's topics */
	enum lg_engine engine;
	bool engine_named;           /* by the user, so that it must not be replaced */
	struct lg_plan_rate rate;    /* in records */
	struct lg_shape shape;
	int codec;                   /* enum kw_codec */
	const char *dropped_codec;   /* why librdkafka will not use the requested codec, or NULL */
	int acks;                    /* -1, 0, 1 */
	int batch;                   /* wire: records per batch */
	int in_flight;               /* wire: requests without an answer, per connection */
	struct lg_illegal_mix illegal;
	bool show_rdkafka_view;
	struct lg_allowed allowed;
	double drain_timeout;        /* seconds; 0: the default of lg_load_drain_timeout() */
	double max_unavailable;      /* seconds; negative: no limit */
	double latency_limit_ms;     /* of a ramp; 0: the default */
	int transaction;             /* records per transaction; 0: no transactions */
	double abort_share;          /* of the transactions */
	int producers;               /* wire: transactional producers */
	int transaction_protocol;    /* wire: enum lg_transaction_protocol */
	double crash_share;          /* wire: of the transactions, which their producer abandons */
	int random_readers;
	struct lg_group_spec groups[LG_GROUP_ROLES];
	bool until_steps;            /* the phase ends early, once all steps are done */
	struct lg_properties properties;   /* rdkafka: of librdkafka, after those of the plan */
};

enum { LG_PHASE_BATCH = 10, LG_PHASE_IN_FLIGHT = 32, LG_PHASE_SIZE = 256 };

/* UpgradeType of UpdateFeatures (KIP-584, KIP-778). */
enum lg_upgrade_type { LG_UPGRADE = 1, LG_SAFE_DOWNGRADE = 2, LG_UNSAFE_DOWNGRADE = 3 };

/* ConfigResource.Type */
enum { LG_RESOURCE_TOPIC = 2, LG_RESOURCE_BROKER = 4 };

enum { LG_STEP_MESSAGES = 8, LG_STEP_REPLICAS = 16 };

struct lg_step {
	double at;                   /* seconds after the first phase began */
	double after;                /* and at least so many seconds after the previous step ended */
	const char *name;            /* NULL: made from the action */
	enum {
		LG_STEP_FEATURE, LG_STEP_CONFIG, LG_STEP_STOP, LG_STEP_START, LG_STEP_EXEC,
		LG_STEP_FAULT, LG_STEP_AWAIT, LG_STEP_MOVE, LG_STEP_ELECT, LG_STEP_RESTART,
	} action;
	/* feature */
	const char *feature;
	int level;
	enum lg_upgrade_type type;
	/* config */
	int resource_type;
	const char *resource;        /* "" for a broker: the cluster's default */
	struct lg_properties changes;        /* start: of static values; value NULL: none of its own any more */
	bool validate_only;
	/* stop, start, restart; for exec, the broker that it must restart, or -1 */
	int node;
	const char *release;         /* start, restart: NULL keeps the node's */
	/* exec */
	const char **argv;           /* ends with NULL */
	double timeout;              /* seconds */
	int exit_code;               /* expected */
	bool outlasts_signals;
	/* fault */
	struct lg_fault fault;
	/* await, with the timeout of exec */
	int member_changes;
	/* move, with the timeout of exec, and elect; the topic is `resource` */
	int partition, nreplicas;
	int32_t replicas[LG_STEP_REPLICAS];
	bool unclean;
	/* expectation */
	int error;                   /* 0: it must succeed */
	int nmessages;
	const char *messages[LG_STEP_MESSAGES];   /* each must occur in the broker's message */
};

static inline bool lg_is_node_step(const struct lg_step *step)
{
	return step->action == LG_STEP_STOP || step->action == LG_STEP_START || step->action == LG_STEP_RESTART;
}

struct lg_plan {
	const char *name;
	const char *bootstrap;       /* host:port[,host:port...]; NULL: not given yet */
	uint64_t seed;
	bool verify;
	bool shares_topics;          /* it may write to topics that have others' data */
	double verify_at;            /* seconds after the start before which the final read does not begin */
	double verify_timeout;       /* seconds that the final read waits for an unavailable partition */
	struct lg_worker worker;
	int64_t start_at;            /* ns since 1970; 0: at once */
	const char *brokers;         /* bootstrap and the brokers it named; set by lg_cluster_open() */
	const char *command_config;  /* file of client properties, or NULL */
	int ntopics, nphases, nsteps;
	struct lg_topic *topics;
	struct lg_phase *phases;
	struct lg_step *steps;       /* in the order of `at` */
	struct lg_fault_commands fault_commands[LG_FAULT_KINDS];
	struct lg_properties properties;
	struct kc_login login;       /* of the kit's own connections; set by lg_cluster_open() */
	/* ownership */
	struct kw_arena arena;
	struct kt_json json;
	struct lg_owned_workload *workloads;
};

void lg_plan_init(struct lg_plan *plan);
void lg_plan_fini(struct lg_plan *plan);
/* The addresses to connect to: with all known brokers, a run survives the loss of its bootstrap server. */
static inline const char *lg_plan_brokers(const struct lg_plan *plan)
{
	return plan->brokers ? plan->brokers : plan->bootstrap;
}
/* Reduces the rates and record counts to the share of plan->worker. */
int lg_plan_divide(struct lg_plan *plan, struct kt_err *err);
/* The value that librdkafka gets for a property in this phase, or NULL. */
const char *lg_phase_property(const struct lg_plan *plan, const struct lg_phase *phase, const char *name);
/* Gives invalid payloads a share of 1 % unless the phase sets one. */
int lg_phase_mix_invalid(struct lg_phase *phase, struct kt_err *err);
/* All at its default; name and topic NULL, no end. */
void lg_phase_init(struct lg_phase *phase);
/* Loads the phase's workload into the plan's memory. A rate or acks that the user has set overrides its own. */
int lg_phase_load_workload(struct lg_plan *plan, struct lg_phase *phase, const char *source, bool has_rate,
			   bool has_acks, struct kt_err *err);
/* What the phase's rate counts. */
static inline const char *lg_phase_unit(const struct lg_phase *phase)
{
	return phase->workload ? "requests" : "records";
}
static inline bool lg_phase_has_transactions(const struct lg_phase *phase)
{
	for (int i = 0; phase->workload && i < phase->workload->nproducers; i++)
		if (phase->workload->producers[i].transaction > 0)
			return true;
	return phase->transaction > 0;
}
/* Judges what no single member shows, like an illegal record that the engine cannot make. On failure *member names the
 * member that is at fault. */
int lg_phase_check(const struct lg_phase *phase, const char **member, struct kt_err *err);

/* Cuts "NAME=VALUE": the name is copied to the arena, the value points into text. KT_ESYNTAX, KT_ENOMEM. */
int lg_property_cut(struct kw_arena *arena, const char *text, struct lg_property *property, struct kt_err *err);
/* The same for n texts, appended to a properties that is empty. */
int lg_properties_cut(struct kw_arena *arena, const char *const *texts, size_t n, struct lg_properties *properties,
		      struct kt_err *err);

/* The phase's own member that a property of librdkafka would contradict ("acks"), or NULL. */
const char *lg_property_owner(const char *name);

extern const char *const lg_engine_names[];      /* by enum lg_engine; NULL at the end */
extern const char *const lg_upgrade_names[];     /* "unknown", then by enum lg_upgrade_type; NULL at the end */

/* Reads a scenario. Every error names file, line and member. */
int lg_plan_load(struct lg_plan *plan, const char *file, struct kt_err *err);
int lg_plan_parse(struct lg_plan *plan, const char *name, const char *text, size_t n, struct kt_err *err);

#endif
