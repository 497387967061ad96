/* What commands that speak to a target begin with: suite, profile, target. */
#ifndef KASSAY_CONFORMANCE_SETUP_H
#define KASSAY_CONFORMANCE_SETUP_H

#include <signal.h>
#include <stdatomic.h>

#include "conformance/cli/command.h"
#include "conformance/run/session/lease.h"
#include "conformance/target/launcher.h"
#include "conformance/target/target.h"

struct cf_setup {
	struct cf_suite suite;
	struct cf_profile profile;
	struct cf_target target;
	struct kc_lease lease;
	const char *profile_file;     /* or NULL */
	json_t *topic_configs;        /* that the profile borrows */
	const struct cf_items *items; /* the selected cases, or NULL if they are not known */
	const char *bootstrap;        /* at which the target was probed */
	int64_t waited_ms;            /* for other runs */
	bool tests_proposals;         /* a launcher gets the test plugins for those cases */
};

/* Options that override the profile. */
struct cf_target_options {
	const char *command_config, *unprivileged_config, *unprivileged_principal, *control_token, *topic_prefix;
	const char *java_client;
	struct kt_list topic_configs;
	int replication_factor;
	bool cluster_wide, destructive, grant_acls, shared_topic;
};

#define CF_PREFIX_OPTION(to) \
	KT_STR(0, "topic-prefix", "TEXT", &(to)->topic_prefix, \
	       "prefix of topics, groups and transactional ids (default: kassay-)")

#define CF_TOPIC_CONFIG_OPTION(to)                                     \
	KT_LIST(0, "topic-config", "NAME=VALUE", &(to)->topic_configs, \
		"config of the test topics, for a cluster whose policy demands it; may be repeated")

/* For commands that run cases. */
#define CF_TARGET_OPTIONS(to)                                                                                   \
	CF_COMMAND_CONFIG_OPTION(&(to)->command_config), CF_PREFIX_OPTION(to),                                  \
	CF_TOPIC_CONFIG_OPTION(to),                                                                             \
	KT_STR(0, "unprivileged-config", "FILE", &(to)->unprivileged_config,                                    \
	       "client properties of a principal without ACLs, for the authorization cases"),                   \
	KT_RISKY_FLAG(0, "grant-acls", &(to)->grant_acls,                                                       \
	       "let cases create and delete ACLs for that principal, on the run's own names"),                  \
	KT_STR(0, "unprivileged-principal", "User:NAME", &(to)->unprivileged_principal,                         \
	       "that principal's name in ACLs (default: from its PLAIN or SCRAM user name)"),                   \
	KT_STR(0, "java-client", "PATH", &(to)->java_client,                                                    \
	       "also test with Kafka's Java client, 3.0 or later: a folder of its jars, or a class path"),      \
	KT_STR(0, "control-token", "TOKEN", &(to)->control_token,                                               \
	       "token of a fakebroker's control API (default: $KASSAY_CONTROL_TOKEN)"),                         \
	KT_INT(0, "replication-factor", "N", &(to)->replication_factor, 1, INT16_MAX,                           \
	       "replication factor of the test topics (default: 1, or what is accepted)"),                      \
	KT_RISKY_FLAG(0, "cluster-wide", &(to)->cluster_wide,                                                   \
		"let cases register brokers, change broker configs and feature levels, and go on after a "      \
		"crash; this can delete the records of other topics. --dry-run shows what would change")

/* Completes "the case needs" or "the cases need". */
#define CF_NEEDS_CLUSTER_WIDE "--cluster-wide, which " CF_CLUSTER_WIDE_RISK "; nothing was written"

/* Replaces login by the settings of a --command-config file, unless file is NULL. */
int cf_login_load(struct kc_login *login, const char *file, struct kt_err *err);

/* Opens the suite and loads the profile, whose file may be NULL. Loads the cases only if the profile names some.
 * Reports errors on stderr. 0 or the exit code. cf_setup_fini() may be called whatever the outcome. */
int cf_setup_open(struct cf_setup *setup, const char *data, const char *profile, const char *program);
/* The same, and always loads the cases. */
int cf_setup_load(struct cf_setup *setup, const char *data, const char *profile, const struct cf_case_filter *filter,
		  const char *program);
/* The address that was given, or else the profile's. NULL, with a message, if there is neither. */
const char *cf_setup_bootstrap(const struct cf_setup *setup, const char *given, const char *program);
/* Finds out about the target, by bootstrap or as the profile says. 0 or the exit code. */
int cf_setup_target(struct cf_setup *setup, const char *bootstrap, const char *program);
/* Probes the target again, because another run may have changed it. 0 or the exit code. */
int cf_setup_probe_again(struct cf_setup *setup, const char *program);
/* Applies options to the profile; call it before cf_setup_target(). 0 or the exit code. */
int cf_setup_options(struct cf_setup *setup, const struct cf_target_options *options, const char *program);
/* Cuts `-- COMMAND` off the arguments, and returns its words; NULL if there are none. */
char **cf_take_command(int *argc, char **argv);
/* Starts the broker with the user's command, and waits until it responds; call it before cf_setup_target(). Its output
 * goes to broker.log in `out`, unless that is NULL. 0 or the exit code. */
int cf_setup_launch(struct cf_setup *setup, struct cf_launcher *launcher, const char *bootstrap, char **command,
		    const char *out, const char *program);
/* Warns of the topics and cluster-wide changes that other runs have left. */
void cf_warn_of_leftovers(const struct cf_target *target, const char *program);
/* Set by SIGINT, SIGTERM, SIGHUP and SIGPIPE after cf_catch_signals(). Running cases end and clean up. */
extern atomic_int cf_interrupted;
void cf_catch_signals(void);
/* On a shared cluster, makes a crash set cf_interrupted (target/crash_watch.h). cf_turn_begin() calls it. */
void cf_setup_watch(struct cf_setup *setup);
/* Ends that, and takes the crash back from cf_interrupted. Returns what the watch has seen. */
enum cf_crashed cf_setup_end_watch(struct cf_setup *setup);

/* Sets cf_interrupted to CF_TIME_IS_UP after that time. */
enum { CF_TIME_IS_UP = 2 };
void cf_limit_time(int seconds);

void cf_setup_fini(struct cf_setup *setup);

#endif
