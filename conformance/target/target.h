/* The broker or cluster under test, as far as the suite has to know it before cases run. */
#ifndef KASSAY_CONFORMANCE_TARGET_H
#define KASSAY_CONFORMANCE_TARGET_H

#include <stdatomic.h>

#include "conformance/base/capability.h"
#include "conformance/target/link.h"
#include "conformance/suite/profile.h"

/* Actors whose connections have no SASL login, and the login of --unprivileged-config. */
#define CF_ANONYMOUS "anonymous"
#define CF_UNPRIVILEGED "unprivileged"

#define CF_VALIDATOR_CLASSES "record.validator.classes"

enum cf_compaction { CF_COMPACTION_UNKNOWN, CF_COMPACTION_SEEN, CF_COMPACTION_ABSENT };

struct cf_target {
	const struct cf_profile *profile;
	char host[KT_HOST_MAX];          /* of the broker that is asked; advertised by the target, or bootstrap */
	int port;
	char given[KT_ADDRESS_MAX];      /* the bootstrap address that has responded */
	bool is_bootstrap_advertised;    /* it is also a broker's address */
	bool is_disposable;              /* a fakebroker that no proxy is in front of */
	bool is_served_by_command;       /* the run's command serves the address of at least one broker */
	bool is_bypassed;                /* the run's command serves it, but no broker's address */
	int broker_id, brokers;          /* its node id; brokers in the cluster */
	int distance_ms;                 /* the round trip to a distant target; 0 for a near one */
	json_t *metadata;                /* the answer, owned */
	json_t *topics;                  /* the names of all, read before any setting; owned */
	const char *cluster_id;          /* in metadata, or "" */
	char note[800];                  /* what whoever gave the address should know, or "" */
	char controller_host[KT_HOST_MAX];   /* "" if there is none */
	int controller_port, controller_id;
	json_t *apis, *controller_apis;  /* answers to ApiVersions, owned; the latter may be NULL */
	int level, min_level, max_level; /* of metadata.version; -1 = not known */
	char control_url[256];           /* of the kit's control API, or "" */
	char observations[512];          /* file of the observation channel, or "" */
	struct cf_ability can[CF_NCAPABILITIES];
	bool cluster_wide;               /* cases may change more than their own topics, groups and transactions */
	bool is_own;                     /* the run has started the broker, and nobody else uses it */
	bool journaled;                  /* cluster-wide changes are written to the undo journal */
	bool steered;                    /* topic names choose the validators, not topic configs */
	struct kc_login anonymous;       /* the profile's login without SASL; it borrows the TLS settings */
	bool owns_restart;               /* the profile has a restart command and names no other broker */
	char create_failure[300];        /* why CreateTopics is of no use, so that topics are auto-created; or "" */
	bool lookup_fails;               /* ListOffsets fails on a new topic, so Metadata must show that it is ready */
	bool keeps_topics;               /* topics cannot be deleted */
	bool settings_denied;            /* an ACL hides the broker's configs */
	json_t *settings;                /* name -> text: broker configs, topic defaults, feature levels; owned */
	json_t *pins;                    /* topic configs that restore the defaults which cases assume; owned */
	json_t *unpinned;                /* the configs that could not be pinned, with their values; owned */
	json_t *stricter;                /* of both, those whose default may reject more than cases assume; owned */
	struct cf_limits *limits;        /* owned; NULL only if the target was not probed */
	struct cf_bounces *bounces;      /* bounce.h; owned, NULL unless the broker can be bounced */
	atomic_int *compaction;          /* enum cf_compaction, shared by running cases; owned, may be NULL */
};

/* Asks the target at "host:port" who it is and what it can do. Fails when it cannot be reached, or does not answer
 * ApiVersions and Metadata; everything else is a capability that is absent. cf_target_fini() may be called whatever the
 * outcome. */
int cf_target_probe(struct cf_target *target, const char *bootstrap, const struct cf_profile *profile,
		    struct kt_err *err);
/* Settles the capabilities that depend on topic configs, by CreateTopics with validateOnly. A broker that ignores the
 * flag creates topics whose names begin with `stem`; the caller deletes them. */
void cf_target_try_topic_configs(struct cf_target *target, const char *stem);
void cf_target_fini(struct cf_target *target);

/* Adds a sentence to target->note. */
__attribute__((format(printf, 2, 3))) void cf_target_note(struct cf_target *target, const char *format, ...);

/* Host and port of a node in an answer. KT_ENET when they are no address, such as a host that is no text. */
int cf_node_address(json_t *node, char host[KT_HOST_MAX], int *port, struct kt_err *err);

/* Links to the broker and the controller of the target, not yet open. */
struct cf_link cf_target_broker(const struct cf_target *target);
struct cf_link cf_target_controller(const struct cf_target *target);
/* A link to the broker that waits as long as a client does, for requests on which the whole run depends. */
struct cf_link cf_target_patient_broker(const struct cf_target *target);
/* How long a real client waits for a response. */
int cf_client_patience_ms(const struct cf_profile *profile);

/* Gives a link that is not yet open the login of a reserved actor; other actors keep theirs. KT_EABSENT if the run has
 * no such login. */
int cf_target_act_as(const struct cf_target *target, const char *actor, struct cf_link *link, struct kt_err *err);

/* A link to the broker with this id, or to the target's broker if Metadata lists none. */
struct cf_link cf_target_node(const struct cf_target *target, const char *id);
/* Whether the broker still answers on a new connection, within a few attempts. */
bool cf_target_is_alive(const struct cf_target *target);
/* Adds the non-sensitive values of a DescribeConfigs response to target->settings. */
void cf_target_add_settings(struct cf_target *target, json_t *described);

/* Versions of an API that ApiVersions listed; false if none. */
bool cf_target_lists(json_t *apis, int api, int *min, int *max);

/* Whether the target is an Apache Kafka with ZooKeeper. */
bool cf_target_has_zookeeper(const struct cf_target *target);
/* The newest metadata.version of the Kafka release that the target claims to be, also with ZooKeeper;
 * -1 if it is not known. */
int cf_target_claimed_level(const struct cf_target *target);

/* Does the target have what a need asks for? why gets the evidence when it does not. */
bool cf_target_has(const struct cf_target *target, const char *need, char *why, size_t size);

/* Which of the capabilities that are missed (an element each) a fakebroker would have, and what it has to be given for
 * them;
 * "" if it is none, or there is nothing to give. */
void cf_target_hint(const struct cf_target *target, const bool *missed, char *text, size_t size);

/* Name, supported range and finalized level of a feature in an answer to ApiVersions; -1 what is not there. */
void cf_feature(json_t *apis, const char *name, int *min, int *max, int *level);

/* What is known of the target, for result.json and for `probe`; a new value. */
json_t *cf_target_json(const struct cf_target *target);

#endif
