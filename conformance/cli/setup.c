#include "conformance/cli/setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conformance/client/java.h"
#include "conformance/run/runner/runner.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/run/runner/unprivileged.h"
#include "conformance/run/session/run.h"
#include "conformance/suite/globs.h"
#include "conformance/target/others.h"
#include "conformance/target/probe_hooks.h"
#include "conformance/target/release.h"
#include "lib/client/http.h"
#include "lib/client/wait.h"
#include "lib/text/secret.h"
#include "lib/text/shell.h"
#include "lib/text/wrap.h"
#include "lib/wire/acl.h"

static int open_files(struct cf_setup *setup, const char *data, const char *profile, const char *program)
{
	char defaults[PATH_MAX + 32];
	struct kt_err err = {0};

	memset(setup, 0, sizeof *setup);
	setup->profile_file = profile;
	if (cf_suite_open(&setup->suite, cf_verbs, data, &err) == 0) {
		snprintf(defaults, sizeof defaults, "%s/profiles/default.json", setup->suite.data.dir);
		cf_profile_load(&setup->profile, defaults, profile, &err);
	}
	if (!err.code)
		return 0;
	kt_complain(program, &err);
	return KT_EXIT_USAGE;
}

/* Also checks the profile's globs. */
static int load_cases(struct cf_setup *setup, const struct cf_case_filter *filter, const char *program)
{
	struct kt_err err = {0};

	if (cf_load_cases_or_complain(&setup->suite, filter, program))
		return KT_EXIT_USAGE;
	if (cf_globs_check_profile(&setup->profile, &setup->suite, &err) == 0)
		return 0;
	kt_complain(program, &err);
	return KT_EXIT_USAGE;
}

int cf_setup_open(struct cf_setup *setup, const char *data, const char *profile, const char *program)
{
	int status = open_files(setup, data, profile, program);

	return !status && (setup->profile.ndisabled || setup->profile.nfailures) ? load_cases(setup, NULL, program)
										 : status;
}

int cf_setup_load(struct cf_setup *setup, const char *data, const char *profile, const struct cf_case_filter *filter,
		  const char *program)
{
	int status = open_files(setup, data, profile, program);

	return status ? status : load_cases(setup, filter, program);
}

int cf_login_load(struct kc_login *login, const char *file, struct kt_err *err)
{
	if (file)
		kc_login_fini(login);
	if (!login->how)
		login->how = "set the login with --command-config";
	return file && kc_login_load(login, file, err) == 0 ? kc_login_check(login, err) : err->code;
}

static int load_unprivileged(struct cf_profile *profile, const char *file, struct kt_err *err)
{
	const struct kc_login *own = &profile->login;
	struct kc_login *other;

	if (!file)
		return 0;
	other = profile->unprivileged = calloc(1, sizeof *other);
	if (!other)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (cf_login_load(other, file, err))
		return err->code;
	if (own->tls != other->tls || own->sasl != other->sasl)
		return kt_fail(err, KT_EUSAGE, "--unprivileged-config: security.protocol must be the same as in "
			       "--command-config");
	if (own->user && other->user && strcmp(own->user, other->user) == 0)
		return kt_fail(err, KT_EUSAGE, "--unprivileged-config: must name a different user than "
			       "--command-config");
	if (!other->sasl && !other->tls)
		return kt_fail(err, KT_EUSAGE, "--unprivileged-config: must use SASL or TLS, so that the broker can "
					       "identify the principal");
	return 0;
}

/* Only the broker knows which principal a certificate or a token stands for. */
static int choose_grantee(struct cf_profile *profile, const struct cf_target_options *options, struct kt_err *err)
{
	const struct kc_login *login = profile->unprivileged;
	const char *name = options->unprivileged_principal;

	if (!options->grant_acls)
		return name ? kt_fail(err, KT_EUSAGE, "--unprivileged-principal needs --grant-acls") : 0;
	if (!login)
		return kt_fail(err, KT_EUSAGE, "--grant-acls needs --unprivileged-config");
	if (!name && (!login->sasl || !login->user || login->delegation_token || login->mechanism == KC_OAUTHBEARER))
		return kt_fail(err, KT_EUSAGE, "--grant-acls needs --unprivileged-principal, because "
			       "--unprivileged-config has no PLAIN or SCRAM user name");
	if (!cf_path(profile->grantee, sizeof profile->grantee, "%s%s", name ? "" : "User:",
		     name ? name : login->user) ||
	    !strchr(profile->grantee, ':') || strcmp(profile->grantee, KW_ACL_ANY_USER) == 0)
		return kt_fail(err, KT_EUSAGE, "--unprivileged-principal: must name one principal, such as User:bob");
	if (cf_is_principal_of(&profile->login, profile->grantee))
		return kt_fail(err, KT_EUSAGE, "--unprivileged-principal: must name a different user than "
			       "--command-config");
	return 0;
}

static int read_topic_configs(struct cf_setup *setup, const struct kt_list *words, struct kt_err *err)
{
	json_t *configs = setup->profile.topic_configs = setup->topic_configs = json_object();

	for (size_t i = 0; i < words->n; i++) {
		const char *word = words->v[i];
		size_t n = strcspn(word, "=");

		if (n == 0 || !word[n] || json_object_setn_new(configs, word, n, json_string(word + n + 1)))
			return kt_fail(err, KT_EUSAGE, "--topic-config: must be NAME=VALUE, not \"%s\"", word);
	}
	return 0;
}

static int start_java(struct cf_profile *profile, const char *path, struct kt_err *err)
{
	if (path && profile->login.tls && !ks_verifies_peer(&profile->login.ssl))
		return kt_fail(err, KT_EUSAGE, "--java-client: the Java client always verifies the broker's "
					       "certificate, so --command-config must name a truststore");
	profile->java = path ? cf_java_open(path, err) : NULL;
	return err->code;
}

/* A value that cannot be shown, or does not fit, is left to the user. */
static void add_cleanup_option(struct cf_profile *profile, const char *option, const char *value)
{
	size_t n = strlen(profile->cleanup);
	char word[sizeof profile->cleanup / 3];

	if (value)
		snprintf(profile->cleanup + n, sizeof profile->cleanup - n, " %s %s", option,
			 kt_shell_is_printable(value) && *kt_shell_word(value, word, sizeof word) ? word : "FILE");
}

/* cleanup finds nothing without the run's login and prefix, which the profile may hold too. */
static void compose_cleanup(struct cf_setup *setup, const struct cf_target_options *options)
{
	snprintf(setup->profile.cleanup, sizeof setup->profile.cleanup, "conformance cleanup -b BROKER");
	add_cleanup_option(&setup->profile, "--profile", setup->profile_file);
	add_cleanup_option(&setup->profile, "--command-config", options->command_config);
	add_cleanup_option(&setup->profile, "--topic-prefix", options->topic_prefix);
}

int cf_setup_options(struct cf_setup *setup, const struct cf_target_options *options, const char *program)
{
	struct cf_profile *profile = &setup->profile;
	struct kt_err err = {0};

	kc_http_set_token(options->control_token);
	compose_cleanup(setup, options);
	profile->replication_factor = options->replication_factor;
	if (options->cluster_wide || options->destructive)
		profile->cluster_wide = CF_CLAIMS_PRESENT;
	if (options->topic_prefix)
		profile->topicPrefix = options->topic_prefix;
	if (!cf_prefix_is_valid(profile->topicPrefix))
		kt_fail(&err, KT_EUSAGE, "--topic-prefix: must have at most 60 characters, and may contain only "
					 "ASCII letters, digits, '.', '_' and '-'");
	else if (cf_login_load(&profile->login, options->command_config, &err) == 0 &&
		 load_unprivileged(profile, options->unprivileged_config, &err) == 0 &&
		 read_topic_configs(setup, &options->topic_configs, &err) == 0 &&
		 choose_grantee(profile, options, &err) == 0 &&
		 start_java(profile, options->java_client, &err) == 0)
		return 0;
	kt_complain(program, &err);
	return KT_EXIT_USAGE;
}

static int fit_profile(struct cf_setup *setup, struct kt_err *err)
{
	char dir[PATH_MAX];

	if (setup->profile.replication_factor > setup->target.brokers)
		return kt_fail(err, KT_EUSAGE,
			       "--replication-factor %d exceeds the number of brokers in the cluster (%d)",
			       setup->profile.replication_factor, setup->target.brokers);
	cf_path(dir, sizeof dir, "%s/profiles", setup->suite.data.dir);
	cf_profile_adopt_release(&setup->profile, dir, cf_target_release_level(&setup->target));
	return 0;
}

const char *cf_setup_bootstrap(const struct cf_setup *setup, const char *given, const char *program)
{
	if (!given && !setup->profile.bootstrap)
		fprintf(stderr, "%s: no broker was given; use --bootstrap-server HOST:PORT\n", program);
	return given ? given : setup->profile.bootstrap;
}

static int exit_code_of(const struct kt_err *err, const char *program)
{
	kt_complain(program, err);
	return kt_exit_of(err);
}

char **cf_take_command(int *argc, char **argv)
{
	for (int i = 1; i < *argc - 1; i++) {
		if (strcmp(argv[i], "--") == 0) {
			*argc = i;
			return argv + i + 1;
		}
	}
	return NULL;
}

static bool selects_family(const struct cf_items *items, unsigned flags)
{
	for (size_t i = 0; i < items->n; i++)
		if (!items->v[i].disabled && (items->v[i].instance.cas->family_flags & flags))
			return true;
	return false;
}

/* A broker may implement only one proposal, and reject the configs of another. */
static void load_test_plugins(struct cf_setup *setup)
{
	setup->profile.launcher->plugins = json_object();
	if (selects_family(setup->items, CF_FAMILY_VALIDATORS))
		cf_load_test_validators(&setup->profile);
	if (selects_family(setup->items, CF_FAMILY_OBSERVERS))
		cf_load_test_observer(&setup->profile);
}

int cf_setup_launch(struct cf_setup *setup, struct cf_launcher *launcher, const char *bootstrap, char **command,
		    const char *out, const char *program)
{
	struct cf_profile *profile = &setup->profile;
	struct kt_err err = {0};

	*launcher = (struct cf_launcher){.command = (const char *const *)command, .login = &profile->login,
					 .bootstrap = bootstrap ? bootstrap : profile->bootstrap, .program = program,
					 .stop = &cf_interrupted, .timeout_ms = profile->timeout};
	if (!launcher->bootstrap && kx_workspace_create(&launcher->workspace, &err))
		return exit_code_of(&err, program);
	/* A broker that those commands start would outlive the run. */
	if (profile->restart)
		fprintf(stderr, "%s: warning: the profile's restart commands are not used, because the run starts the "
				"broker itself\n", program);
	profile->restart = profile->crash = NULL;
	profile->launcher = launcher;
	if (setup->tests_proposals && cf_launcher_takes_configs(launcher))
		load_test_plugins(setup);
	fprintf(stderr, "%s: starting the broker\n", program);
	return cf_launcher_start(launcher, out, &err) ? exit_code_of(&err, program) : 0;
}

static void warn_of_ignored_plugins(const struct cf_target *target, const char *program)
{
	json_t *plugins = target->profile->launcher ? target->profile->launcher->plugins : NULL, *given;
	const char *name;

	json_object_foreach(plugins, name, given) {
		json_t *shown = json_object_get(target->settings, name);

		if (json_is_string(shown) && !json_equal(shown, given))
			fprintf(stderr, "%s: warning: the launcher may ignore its arguments: after --set %s=%s, "
					"DescribeConfigs shows another value\n",
				program, name, json_string_value(given));
	}
}

static int probe(struct cf_setup *setup, struct kt_err *err)
{
	struct cf_target *target = &setup->target;

	if (cf_target_probe(target, setup->bootstrap, &setup->profile, err))
		return err->code;
	target->is_own = cf_target_is_own(target);
	target->cluster_wide |= setup->profile.cluster_wide == CF_CLAIMS_NOTHING && cf_target_is_new(target);
	return 0;
}

int cf_setup_probe_again(struct cf_setup *setup, const char *program)
{
	struct kt_err err = {0};

	cf_target_fini(&setup->target);
	return probe(setup, &err) ? exit_code_of(&err, program) : 0;
}

int cf_setup_target(struct cf_setup *setup, const char *bootstrap, const char *program)
{
	struct kt_err err = {0};

	bootstrap = setup->bootstrap = cf_setup_bootstrap(setup, bootstrap, program);
	if (!bootstrap)
		return KT_EXIT_USAGE;
	if (kt_terminal_width(stderr) > 0 && !setup->profile.launcher)
		fprintf(stderr, "%s: connecting to %s\n", program, KT_MASKED_URL(bootstrap));
	if (probe(setup, &err) || fit_profile(setup, &err))
		return exit_code_of(&err, program);
	warn_of_ignored_plugins(&setup->target, program);
	return 0;
}

void cf_warn_of_leftovers(const struct cf_target *target, const char *program)
{
	struct kt_err ignored = {0};
	json_t *topics = cf_leftovers_find(target, CF_LEFT_TOPIC, &ignored), *journals = cf_journal_find(target);

	if (json_array_size(topics) || json_array_size(journals))
		fprintf(stderr, "%s: warning: found %zu topic(s) and %zu cluster-wide change(s) left by other "
					"runs that were interrupted or are still running; see `%s --dry-run`\n",
			program, json_array_size(topics), json_array_size(journals), target->profile->cleanup);
	json_decref(topics);
	json_decref(journals);
}

atomic_int cf_interrupted;

static void on_signal(int number)
{
	static const char notice[] =
		"\nconformance: stopping and cleaning up; press Ctrl-C again to exit without cleaning up\n";
	int saved_errno = errno;

	cf_interrupted = 1;
	if (number == SIGINT && write(STDERR_FILENO, notice, sizeof notice - 1) < 0)
		errno = saved_errno;
}

/* A second SIGINT or SIGTERM ends the program at once. A lost terminal can send the other two repeatedly. */
void cf_catch_signals(void)
{
	struct sigaction once = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
	struct sigaction always = {.sa_handler = on_signal}, hangup;

	sigaction(SIGINT, &once, NULL);
	sigaction(SIGTERM, &once, NULL);
	sigaction(SIGPIPE, &always, NULL);
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) /* nohup */
		sigaction(SIGHUP, &always, NULL);
}

/* The first alarm stops the run. The second one shortens every wait of the clean-up. */
static void on_alarm(int number)
{
	enum { PATIENT_CLEANUP_SECONDS = 10 };
	static atomic_int alarms;
	int running = 0;

	(void)number;
	if (alarms++ > 0) {
		kc_hurry();
		return;
	}
	atomic_compare_exchange_strong(&cf_interrupted, &running, CF_TIME_IS_UP);
	alarm(PATIENT_CLEANUP_SECONDS);
}

void cf_limit_time(int seconds)
{
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm, .sa_flags = SA_RESTART}, NULL);
	alarm((unsigned)seconds);
}

void cf_setup_watch(struct cf_setup *setup)
{
	if (cf_target_is_shared(&setup->target))
		setup->target.limits->crash_watch = cf_crash_watch_new(&setup->target, &cf_interrupted);
}

enum cf_crashed cf_setup_end_watch(struct cf_setup *setup)
{
	struct cf_limits *limits = setup->target.limits;

	if (limits) {
		cf_crash_watch_pause(limits->crash_watch);
		cf_crash_watch_clear_stop(limits->crash_watch);
	}
	return cf_limits_crashed(limits);
}

void cf_setup_fini(struct cf_setup *setup)
{
	cf_setup_end_watch(setup);
	cf_lease_release(&setup->lease, &setup->target);
	cf_java_close(setup->profile.java);
	setup->profile.java = NULL;
	cf_target_fini(&setup->target);
	cf_profile_fini(&setup->profile);
	cf_suite_fini(&setup->suite);
	json_decref(setup->topic_configs);
	setup->topic_configs = NULL;
}
