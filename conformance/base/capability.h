/* What a target can do, as far as cases ask for it. */
#ifndef KASSAY_CONFORMANCE_CAPABILITY_H
#define KASSAY_CONFORMANCE_CAPABILITY_H

#include <jansson.h>
#include <stdbool.h>

#include "lib/text/err.h"

#define CF_DEMO "the bundled scenario demo.json"

/* X(symbol, name, meaning, what a fakebroker has it with when that is given at its start, or NULL) */
#define CF_CAPABILITIES(X)                                                                                          \
	X(CONTROLLER, "controller", "a reachable controller listener", NULL)                              \
	X(REGISTRATION, "registration", "the controller serves BrokerRegistration", NULL)                            \
	X(STATIC_CONFIGS, "static-configs", "BrokerRegistration version 5: static configs are reported (KIP-1294)", \
	  NULL)                                                                                                     \
	X(FEATURES, "features", "metadata.version is a finalized feature and UpdateFeatures is served", NULL)       \
	X(ELR, "elr", "eligible.leader.replicas.version is finalized at 1 or above (KIP-966)", NULL)                \
	X(SHARE_GROUPS, "share-groups", "share groups are enabled and can store their state (KIP-932)", NULL)       \
	X(VALIDATORS, "validators", "record validators can be selected by topic config or by topic name (KIP-729)", \
	  NULL)                                                                                                     \
	X(TOPIC_VALIDATORS, "topic-validators", "record.validator.classes is a topic config", NULL)                 \
	X(MV_CONFIG, "mv-config", "a broker config with metadata version rules (KIP-1294)", CF_DEMO)                \
	X(MV_TOPIC_CONFIG, "mv-topic-config", "a topic config with metadata version rules (KIP-1294)", CF_DEMO)     \
	X(MV_SYNONYM, "mv-synonym", "a broker config inherited by a topic config that has metadata version " \
	  "rules", CF_DEMO)        \
	X(MV_RELAXED, "mv-relaxed", "a broker config whose rule a later metadata version relaxes", CF_DEMO) \
	X(BROKERS, "brokers", "more than one broker", "--nodes 3")                                                  \
	X(OBSERVER, "observer", "observer.class.name is a broker config (KIP-388)", NULL)                           \
	X(DYNAMIC_OBSERVER, "dynamic-observer", "observer.class.name can be altered at run time", NULL)             \
	X(RESTART, "restart", "the broker can be restarted with other static configs", NULL)                        \
	X(BOUNCE, "bounce", "the broker can be stopped and started again, to test what it keeps", NULL)             \
	X(SASL, "sasl", "the run logs in with SASL, so connections without a login can be tested", NULL)            \
	X(UNPRIVILEGED, "unprivileged", "--unprivileged-config names a principal without ACLs", NULL)                 \
	X(GRANT_ACLS, "grant-acls", "--grant-acls lets cases create ACLs for that principal", NULL)                 \
	X(JAVA_CLIENT, "java-client", "--java-client names the jars of Kafka's Java client", NULL)                  \
	X(CONTROL, "control", "a fakebroker control API, which reports the observers' data", NULL)                  \
	X(OBSERVATIONS, "observations", "a file in which the target's observer records its calls",      \
	  "--set observer.JournalObserver.file=FILE")

enum cf_capability {
#define CF_X(sym, name, meaning, given) CF_CAN_##sym,
	CF_CAPABILITIES(CF_X)
#undef CF_X
	CF_NCAPABILITIES
};

struct cf_ability {
	bool present;
	bool uncertain;           /* the probe failed, so absence is not established */
	bool is_assumed;          /* not detected, but the profile declares it, so its cases run */
	char evidence[400];       /* what was asked and answered */
};

const char *cf_capability_name(enum cf_capability capability);
const char *cf_capability_meaning(enum cf_capability capability);
/* What a fakebroker has it with, when it is given at its start; NULL: it always has it. */
const char *cf_capability_given(enum cf_capability capability);
/* CF_NCAPABILITIES for a name that is none. */
enum cf_capability cf_capability_find(const char *name);

/* A need of a case is the name of a capability, or "api:NAME", "api:NAME@VERSION", "level:N" (of metadata.version, that
 * the target can be moved to). */
int cf_need_check(const char *need, struct kt_err *err);
/* Splits "api:NAME@VERSION"; version -1 if none is named. False when need is none of that form. */
bool cf_need_api(const char *need, int *api, int *version);
/* The level of "level:N", 1-32767. False when need is none of that form. */
bool cf_need_level(const char *need, int *level);

#define CF_CHECK_INTERVALS "*.check.interval.ms" /* the configs that time a broker's periodic tasks */

/* A condition on a broker config, a topic default or a finalized feature level. */
struct cf_setting_need {
	char name[100];
	char relation; /* '=', '~' for contains, '<' for <=, '>' for >=, or 0 if it only has to be reported */
	const char *value;
};

/* Parses "setting:NAME", alone or followed by "=TEXT", "~TEXT", "<=N" or ">=N". False for any other need. */
bool cf_need_setting(const char *need, struct cf_setting_need *setting);

#endif
