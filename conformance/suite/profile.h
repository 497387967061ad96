/* A profile describes a target: where it is, what it claims, how its hooks are named, and what is known to fail.
 *
 *	{"name": "my broker", "bootstrap": "127.0.0.1:9092", "controller": "127.0.0.1:9093", "topicPrefix": "kassay-",
 *	 "timeoutMs": 5000, "login": {"username": "alice", "password": "wonder"},
 *	 "observations": "/tmp/observed.jsonl", "capabilities": {"validators": true},
 *	 "names": {"validator.even": "com.example.Even"}, "disabled": ["frames.size.*"],
 *	 "expectedFailures": [{"case": "records.crc.*", "step": 1, "why": "https://issues.example/7"}]}
 *
 * Every member is optional. The names of profiles/default.json hold where a profile gives none; null says that the
 * target has nothing of the kind.
 */
#ifndef KASSAY_CONFORMANCE_PROFILE_H
#define KASSAY_CONFORMANCE_PROFILE_H

#include "conformance/base/difference.h"
#include "conformance/base/capability.h"
#include "conformance/base/registration_layout.h"
#include "lib/client/login.h"
#include "lib/text/address.h"
#include "lib/text/json.h"

/* Every message that suggests --cluster-wide says this of it. */
#define CF_CLUSTER_WIDE_RISK "can delete other topics' records"

enum cf_claim { CF_CLAIMS_NOTHING, CF_CLAIMS_PRESENT, CF_CLAIMS_ABSENT };

struct cf_profile {
	struct kt_json doc, defaults, release;
	const char *name, *bootstrap, *topicPrefix;
	char cleanup[400];                       /* the command that removes a run's leftovers, for messages */
	const char *topic_template;              /* of --policy, or NULL */
	int partitions;                          /* of --policy, for topics that need no certain number; or 0 */
	const char *controller;                  /* as it is written, or NULL */
	char controller_host[KT_HOST_MAX];
	int controller_port;
	struct kc_login login;
	struct kc_login *unprivileged;           /* of a principal without rights, or NULL; owned */
	char grantee[512];                       /* that principal's name, if cases may create ACLs for it; or "" */
	const char *observations;                /* file of the observation channel, or NULL */
	json_t *restart;                         /* words of the command that restarts the broker, or NULL */
	json_t *crash;                           /* of the one that kills and then starts it, or NULL */
	struct cf_launcher *launcher;            /* of the broker that the run has started, or NULL; borrowed */
	struct cf_java *java;                    /* of --java-client, or NULL; borrowed */
	bool tests_durability;                   /* --only or --require names it */
	bool steered_validators;                 /* the broker's static chain is SteeredFirst, SteeredSecond */
	struct cf_registration_layout registration;
	int cluster_wide;                        /* enum cf_claim: whether cases may change the whole cluster */
	int replication_factor;                  /* of the topics of cases; 0 means 1, -1 the broker's default */
	bool avoids_unreadable;                  /* set-up falls back to older API versions */
	json_t *topic_configs;                   /* --topic-config: name -> value, or NULL; borrowed */
	int newest_level;                        /* identifies the Kafka release of a shipped profile, or 0 */
	int timeout;                             /* ms for one answer */
	int recovery_ms;                         /* how long a lost target may take to come back */
	int aged_ms;                             /* that an `age` step waits at least; -1 if the profile omits it */
	int patience;                            /* ms that anything may take to come true at most; 0 = as
						    the case says */
	int claims[CF_NCAPABILITIES];            /* enum cf_claim */
	json_t *names;                           /* merged; name -> string or null; owned */
	const char **disabled;
	size_t ndisabled;
	struct cf_expected_failure *failures;
	size_t nfailures;
	struct cf_store store;                   /* of `failures` */
};

/* defaults is a profile file whose names hold unless `file`, which may be NULL, gives others. cf_profile_fini() may be
 * called whatever the outcome. */
int cf_profile_load(struct cf_profile *profile, const char *defaults, const char *file, struct kt_err *err);
/* The file with the differences of an older release that was adopted, or NULL. */
const char *cf_profile_older_release(const struct cf_profile *profile);
void cf_profile_fini(struct cf_profile *profile);

/* Whether topic names may begin with this text. */
bool cf_prefix_is_valid(const char *prefix);
/* Adds the expected failures of the profiles in `dir` whose "newestLevel" is at least the target's. They follow those
 * of the user's profile. profile->release.name is then the file of the nearest release. */
void cf_profile_adopt_release(struct cf_profile *profile, const char *dir, int newest_level);

/* How long to wait for what a case, or the kit itself, gives ms. */
static inline int cf_profile_wait(const struct cf_profile *profile, int ms)
{
	return profile->patience && profile->patience < ms ? profile->patience : ms;
}

#endif
