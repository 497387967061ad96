#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/client/http.h"
#include "lib/text/file.h"
#include "lib/text/number.h"
#include "lib/text/opt.h"
#include "loadgen/cli/commands.h"
#include "loadgen/cost/cost.h"
#include "loadgen/cost/profile_report.h"
#include "loadgen/cost/starts.h"
#include "loadgen/cli/options.h"
#include "loadgen/cli/output.h"
#include "loadgen/client/control.h"
#include "loadgen/client/dial.h"
#include "loadgen/run/report.h"
#include "loadgen/workload/clock.h"

enum { DEFAULT_RATE = 2000 };
/* With the check of the slices, these last over a minute, which is a common period of metrics reporters. */
enum { ROUNDS_OF_A_START = 24 };

static struct {
	const char *scenario, *bootstrap, *control, *a, *b, *out, *observer, *validator, *topic, *command_config;
	const char *workload;
	int what, mode, pid, pid_a, pid_b, connections, rounds, batch, size, starts;
	int64_t seed;
	int nrates;
	double rates[LG_RATES_MAX], max_growth;
	double margin, window, slice, warm_up;
	bool json, profile, shares_topic;
	struct kt_list options, changes;
	char **launcher;
	int nwords;   /* of the launcher */
	struct lg_record_options records;
} given = {.what = -1, .mode = -1, .seed = -1, .margin = -1, .warm_up = -1, .max_growth = -1};

enum { OBSERVER, VALIDATOR };

static const char *const modes[] = {"inline", "queued", NULL};
static const char *const switches[] = {"observer", "validator", NULL};

/* "2%". A bare number would be a share to some and percent to others. */
static int read_margin(void *arg, const char *value, struct kt_err *err)
{
	char digits[32];
	size_t n = strlen(value);

	(void)arg;
	if (n == 0 || value[n - 1] != '%')
		return kt_fail(err, KT_ETYPE,
			       "must be a percentage such as \"2%%\", not \"%s\"", value);
	snprintf(digits, sizeof digits, "%.*s", (int)(n - 1), value);
	if (kt_parse_real(digits, 0, 1000, &given.margin, err))
		return err->code;
	given.margin /= 100;
	return 0;
}

static int read_rates(void *arg, const char *value, struct kt_err *err)
{
	(void)arg;
	for (given.nrates = 0;; value++) {
		size_t n = strcspn(value, ",");
		double *rate = &given.rates[given.nrates];
		char digits[64];

		if (given.nrates == LG_RATES_MAX)
			return kt_fail(err, KT_ELIMIT, "must list at most %d rates", LG_RATES_MAX);
		snprintf(digits, sizeof digits, "%.*s", (int)n, value);
		if (lg_rate_parse(digits, 1, 1e7, rate, err))
			return err->code;
		given.nrates++;
		value += n;
		if (!*value)
			return 0;
	}
}

static const struct kt_opt options[] = {
	KT_GROUP("Subject of the measurement"),
	KT_LIST(0, "change", "NAME=VALUE", &given.changes,
		"measure a broker config that needs a restart, such as an Authorizer; may be repeated. loadgen starts "
		"single nodes, without replication, with LAUNCHER, such as `kafka.sh run`, and appends --set "
		"NAME=VALUE for the changed one"),
	KT_INT(0, "starts", "N", &given.starts, LG_STARTS_MIN, LG_STARTS_MAX,
	       "how many times --change starts a new pair of brokers (default 5, or as many as fit in 15 minutes)"),
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap,
	       "address of a fakebroker, or of a Kafka cluster without other clients whose brokers all run kassay's "
	       "Java agent; the plugin is switched and measured on every broker"),
	KT_STR(0, "observer", "CLASSES", &given.observer,
	       "measure these request observer plugins; the baseline is NoOpObserver, which does nothing"),
	KT_STR(0, "validator", "CLASSES", &given.validator,
	       "measure these record validator plugins; the baseline is no validator"),
	KT_LIST(0, "option", "NAME.OPTION=VALUE", &given.options,
		"set an option of the observer or validator NAME (fakebroker only); may be repeated"),
	KT_CHOICE(0, "mode", "MODE", &given.mode, modes,
		  "how observers are called (fakebroker only). inline: on the thread that handles the request; "
		  "queued: on a separate thread"),
	KT_CALL(0, "margin", "P%", read_margin, NULL,
		"maximum acceptable increase in CPU time and elapsed time per request, in percent; required for a "
		"pass or fail verdict"),
	KT_REAL(0, "max-growth", "BYTES", &given.max_growth, 0, 1e9,
		"allow the observer or validator to retain this many bytes per request (default: none)"),
	KT_FLAG(0, "profile", &given.profile,
		"after the measurement, find the plugin's hottest functions and its time for each API; with --out, "
		"also write a flame graph and " LG_FOLDED_FILE " (docs/howto-measure-overhead.md)"),
	KT_GROUP("Load"),
	KT_STR(0, "workload", "NAME|FILE", &given.workload,
	       "emulate a cluster's traffic, with many producers, topics and consumer groups. Give \"mixed\", "
	       "\"churn\" (which adds transactions, rebalances and new connections) or a JSON workload file "
	       "(default: one producer)"),
	KT_CALL('r', "rate", "R[,R...]", read_rates, NULL,
		"requests per second (default: the workload's rate, or else 2000, or less if the baseline cannot "
		"sustain that); 2x doubles the workload's rate. "
		"If several rates are listed, the verdict is based on the first, "
		"and the report adds a table of the latency at each rate"),
	KT_INT(0, "connections", "N", &given.connections, 1, KW_WORKLOAD_CONNECTIONS,
	       "number of connections over which the requests are spread (default 4); with --workload, a limit above "
	       "which its clients share them"),
	KT_INT(0, "rounds", "N", &given.rounds, LG_ROUNDS_MIN, LG_ROUNDS_MAX,
	       "number of measurement rounds, each with three time windows: baseline (A), change (B) and baseline "
	       "again (default 16). With --change, each start has N rounds of A and B (default 24)"),
	KT_REAL(0, "window", "S", &given.window, 0.01, 600, "length of a measurement window in seconds (default 1)"),
	KT_REAL(0, "slice", "S", &given.slice, 0.001, 600,
		"interleave the three windows of a round in slices of S seconds (default 0.02); a slice has at least "
		"32 requests, and 0.1 s on a Kafka cluster or on another machine"),
	KT_REAL(0, "warm-up", "S", &given.warm_up, 0, 3600, "seconds of warm-up (default 2 on a fakebroker, 24 on "
							    "other brokers; two JVMs get 20 to 80, until they settle)"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX,
		 "random seed for the order of the measurement windows (default 1)"),
	KT_GROUP("Records"),
	KT_STR('t', "topic", "NAME", &given.topic,
	       "topic to write to; it must be new or empty, because its records are deleted (default: cost)"),
	KT_RISKY_FLAG(0, "shared-topic", &given.shares_topic,
		      "write to the topic even if others' groups use it; their consumers then get test records"),
	KT_INT(0, "batch", "N", &given.batch, 1, 10000, "records per request (default 1)"),
	KT_INT('s', "size", "N", &given.size, 1, 1 << 20, "size of a record value in bytes (default 100)"),
	LG_OPT_RECORDS(given.records),
	KT_GROUP("Cost scenarios (docs/reference/load-files.md); command-line options override their settings"),
	KT_STR(0, "scenario", "FILE", &given.scenario,
	       "JSON file that describes the requests, the baseline (A) and the change (B)"),
	KT_CHOICE(0, "switch", "WHAT", &given.what, switches,
		  "the kind of plugin that the scenario file names: observer (request observers) or validator (record "
		  "validators)"),
	KT_GROUP("Access"),
	LG_OPT_COMMAND_CONFIG(&given.command_config),
	KT_STR(0, "control", "URL", &given.control,
	       "URL of the fakebroker's control API (default: the URL that the broker reports)"),
	LG_OPT_CONTROL_TOKEN,
	KT_INT(0, "pid", "PID", &given.pid, 1, INT32_MAX,
	       "the process id on this machine of a single broker that does not report its CPU time, or that runs in a "
	       "container and is to be checked for leaks outside its heap"),
	KT_GROUP("Comparing two running brokers; for a verdict on Kafka, use --change"),
	KT_STR(0, "a", "HOST:PORT", &given.a, "address of the baseline broker, A"),
	KT_ALIAS(0, "baseline-server"),
	KT_STR(0, "b", "HOST:PORT", &given.b, "address of the broker with the changed setting, B"),
	KT_ALIAS(0, "changed-server"),
	KT_INT(0, "pid-a", "PID", &given.pid_a, 1, INT32_MAX,
	       "process id of broker A on this machine, to measure its CPU time"),
	KT_INT(0, "pid-b", "PID", &given.pid_b, 1, INT32_MAX,
	       "process id of broker B; without --pid-a and --pid-b, CPU is not measured and the verdict cannot be a "
	       "pass"),
	KT_GROUP("Output"),
	KT_FLAG('j', "json", &given.json, "print the result as JSON"),
	KT_STR('o', "out", "DIR", &given.out, "write result.json and report.html to this directory"),
	KT_END
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	return lg_output_clear(dir, &(struct lg_worker){0}, how, err);
}

static const struct kt_cli cli = {
	.program = "loadgen cost",
	.args = "[-- LAUNCHER [ARG]...]",
	.max_args = -1,
	.about = "Measures the overhead of a request observer plugin, a record validator plugin or a broker setting: "
		 "the brokers' CPU per request, latency, memory and maximum throughput. The baseline (A) and the "
		 "change (B) are measured in turns, in random order. The noise is estimated by measuring A twice or, "
		 "with --change, from several pairs of brokers. "
		 "Afterwards the configuration is restored and the records are deleted.",
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.examples =
		"loadgen cost -b localhost:9092 --observer TrafficObserver --workload mixed\n"
		"loadgen cost -b localhost:9092 --validator NonEmptyValue --margin 10%\n"
		"loadgen cost --change authorizer.class.name=MyAudit --margin 10% \\\n"
		"    -- kassay-kafka run --jar audit.jar\n"
		"\n"
		"loadgen cost -b localhost:9092 --observer TrafficObserver --rate 1000,5000,20000\n"
		"loadgen cost -b localhost:9092 --validator JsonSyntax --payload-file a.jsonl --out out/cost\n"
		"loadgen cost --scenario my-cost.json -b localhost:9092 --switch observer --margin 2%\n"
		"loadgen cost --scenario my-cost.json --a localhost:9092 --b localhost:9192 --pid-a 4711 --pid-b 4712",
	.common = "change bootstrap-server observer validator margin profile workload out",
	.exits = {"no leak was seen, and the overhead is within --margin, if given, with 95 % confidence",
		  "the overhead exceeds --margin, or the change leaks memory, threads or file descriptors",
		  "invalid usage or scenario, a launcher that cannot be run or exits with 2, an observer or validator "
		  "that cannot be installed or restored, a topic or cluster that is in use, a broker that cannot be "
		  "measured, or --change did not take effect",
		  "a broker cannot be started or reached, does not respond, or rejects requests",
		  "inconclusive: the measurement was too noisy or was interrupted, a leak cannot be ruled "
		  "out, the observer or validator failed, --change is not confirmed, or --a and --b may be JVMs"},
};

static int take_variant(struct lg_cost_spec *spec, struct kt_err *err)
{
	if (!!given.observer + !!given.validator + (given.what >= 0) > 1)
		return kt_fail(err, KT_EUSAGE, "give only one of --observer, --validator and --switch");
	if (given.observer || given.validator) {
		given.what = given.observer ? OBSERVER : VALIDATOR;
		spec->b = (struct lg_variant){.classes = given.observer ? given.observer : given.validator};
	}
	if (given.mode >= 0)
		spec->b.mode = modes[given.mode];
	if (given.options.n > 0 && !spec->b.options)
		spec->b.options = spec->own_options = json_object();
	for (size_t i = 0; i < given.options.n; i++) {
		struct lg_property option;

		if (lg_property_cut(&spec->arena, given.options.v[i], &option, NULL) ||
		    json_object_set_new(spec->b.options, option.name, json_string(option.value)))
			return kt_fail(err, KT_EUSAGE, "--option must be NAME.OPTION=VALUE");
	}
	return 0;
}

static void take_load(struct lg_cost_spec *spec)
{
	spec->nrates = given.nrates;
	memcpy(spec->rates, given.rates, sizeof spec->rates);
	spec->has_max_growth = given.max_growth >= 0;
	spec->max_growth = given.max_growth;
	if (given.connections)
		spec->workload.connections = given.connections;
	if (given.nrates > 0)
		spec->rate = given.rates[0];
	spec->rate_is_default = spec->rate == 0 && (!given.workload || spec->workload.is_relative ||
						    lg_workload_is_built_in(given.workload));
	if (spec->rate == 0 && !spec->workload.is_relative)
		spec->rate = spec->workload.rate;
	if (spec->rate == 0)
		spec->rate = DEFAULT_RATE;
	spec->connections = given.connections ? given.connections : spec->connections;
	spec->rounds = given.rounds ? given.rounds : spec->rounds;
	spec->window = given.window > 0 ? given.window : spec->window;
	spec->slice = given.slice > 0 ? given.slice : spec->slice;
	spec->warm_up_seconds = given.warm_up >= 0 ? given.warm_up : spec->warm_up_seconds;
	spec->requests.topic = given.topic ? given.topic : spec->requests.topic;
	spec->requests.may_rename = !spec->requests.topic && spec->workload.name;
	if (!spec->requests.topic)
		spec->requests.topic = "cost";
	spec->requests.shares_topic = given.shares_topic;
	spec->requests.records = given.batch ? given.batch : spec->requests.records;
	spec->requests.size = given.size ? given.size : spec->requests.size;
	spec->profile = given.profile;
	spec->starts = given.starts;
	spec->progress = !given.json;
}

static int take_options(struct lg_cost_spec *spec, struct kt_err *err)
{
	if (given.bootstrap)
		spec->bootstrap = given.bootstrap;
	if (given.seed >= 0)
		spec->seed = given.seed;
	if (given.margin >= 0)
		spec->margin = given.margin;
	if (given.workload && lg_workload_load(&spec->workload, given.workload, err))
		return err->code;
	for (int i = 0; i < (int)given.nrates; i++) {
		if (lg_rate_resolve(&spec->workload, &given.rates[i], err))
			return err->code;
		if (i > 0 && given.rates[i] <= given.rates[i - 1])
			return kt_fail(err, KT_EUSAGE, "--rate must list the rates in ascending order");
	}
	take_load(spec);
	if (take_variant(spec, err))
		return err->code;
	return lg_record_options_apply(&given.records, &spec->requests.shape, &spec->arena, err);
}

static int check_two(const struct lg_cost_spec *spec, struct kt_err *err)
{
	if (!given.a || !given.b)
		return kt_fail(err, KT_EUSAGE, "--a and --b must be given together");
	if (given.what >= 0 || given.bootstrap || spec->b.classes || spec->ndoses > 0 || given.pid ||
	    spec->b.mode || spec->b.options || given.profile)
		return kt_fail(err, KT_EUSAGE, "%s cannot be used with --a and --b; it is only for measuring a plugin "
			       "with --bootstrap-server",
			       given.profile ? "--profile" :
			       given.observer ? "--observer" : given.validator ? "--validator" :
			       given.what >= 0 ? "--switch" : given.bootstrap ? "--bootstrap-server" :
			       given.pid ? "--pid" : given.mode >= 0 ? "--mode" : given.options.n > 0 ? "--option" :
			       spec->ndoses > 0 ? "the scenario file's \"doses\" key" :
			       "the scenario file's \"b\" key");
	if (!given.pid_a != !given.pid_b)
		return kt_fail(err, KT_EUSAGE, "--pid-a and --pid-b must be given together");
	return 0;
}

static int check_one(const struct lg_cost_spec *spec, struct kt_err *err)
{
	static char control[300];

	if (given.what < 0)
		return kt_fail(err, KT_EUSAGE,
			       "nothing to measure: give --observer, --validator, --change, --scenario with --switch, "
			       "or --a and --b");
	if (given.control && kc_http_server(given.control, control, sizeof control, err)) {
		snprintf(err->path, sizeof err->path, "--control");
		return err->code;
	}
	given.control = given.control ? control : NULL;
	if (!spec->bootstrap)
		return kt_fail(err, KT_EUSAGE, "no broker address was given, either with --bootstrap-server "
					       "or in the scenario");
	if (given.pid_a || given.pid_b)
		return kt_fail(err, KT_EUSAGE, "--pid-a and --pid-b need --a and --b; for a single broker, "
			       "use --pid");
	if (!spec->b.classes && spec->ndoses == 0)
		return kt_fail(err, KT_EUSAGE, "%s",
			       !given.scenario ? "--switch needs --scenario" :
			       "the scenario needs either \"b\" (the configuration to compare with the baseline) or "
			       "\"doses\" (a list of delays to inject)");
	if (spec->ndoses > 0 && strcmp(switches[given.what], "observer") != 0)
		return kt_fail(err, KT_EUSAGE,
			       "\"doses\" (injected delays) in a scenario can be used only with observers, not with "
			       "validators");
	if (given.what == VALIDATOR && (spec->a.mode || spec->b.mode))
		return kt_fail(err, KT_EUSAGE,
			       "a mode (inline or queued) can be set only for observers, not for validators");
	return 0;
}

static int check_change(const struct lg_cost_spec *spec, struct kt_err *err)
{
	const struct {
		bool is_given;
		const char *name;
	} conflicts[] = {
		{given.observer, "--observer"}, {given.validator, "--validator"}, {given.what >= 0, "--switch"},
		{given.bootstrap, "--bootstrap-server"}, {given.control, "--control"},
		{given.a || given.b, "--a and --b"}, {given.pid || given.pid_a || given.pid_b, "a process id"},
		{given.mode >= 0, "--mode"}, {given.options.n > 0, "--option"}, {given.profile, "--profile"},
		{given.max_growth >= 0, "--max-growth"}, {given.nrates > 1, "several rates"},
		{spec->a.classes || spec->b.classes || spec->ndoses > 0, "a scenario that names plugins"},
	};

	for (size_t i = 0; i < sizeof conflicts / sizeof *conflicts; i++)
		if (conflicts[i].is_given)
			return kt_fail(err, KT_EUSAGE, "--change cannot be combined with %s", conflicts[i].name);
	if (given.nwords == 0)
		return kt_fail(err, KT_EUSAGE,
			       "--change needs a command that starts a broker: end the line with `-- kafka.sh run`");
	if (strchr(*given.launcher, '=') && access(*given.launcher, X_OK))
		return kt_fail(err, KT_EUSAGE, "unexpected argument \"%s\": each config needs its own --change",
			       *given.launcher);
	return 0;
}

static int check(const struct lg_cost_spec *spec, struct kt_err *err)
{
	if (given.changes.n > 0 && check_change(spec, err))
		return err->code;
	if (given.changes.n == 0 && given.nwords > 0)
		return kt_fail(err, KT_EUSAGE, "unexpected argument \"%s\"; a launcher needs --change",
			       *given.launcher);
	if (given.changes.n == 0 && given.starts)
		return kt_fail(err, KT_EUSAGE, "--starts needs --change");
	if (spec->ndoses > 0 && (given.profile || given.nrates > 1 || given.max_growth >= 0))
		return kt_fail(err, KT_EUSAGE, "a scenario with \"doses\" (injected delays) cannot be combined with %s",
			       given.profile ? "--profile" : given.nrates > 1 ? "several rates" : "--max-growth");
	if (given.workload && (given.size || given.batch || spec->requests.api == LG_BLOCK_FETCH))
		return kt_fail(err, KT_EUSAGE, "--workload cannot be combined with %s",
			       given.size ? "--size" : given.batch ? "--batch" :
			       "a scenario that has \"api\": \"fetch\"");
	if (given.size && spec->requests.shape.values.n > 0)
		return kt_fail(err, KT_EUSAGE, "--size cannot be combined with a payload file");
	if (spec->requests.shape.invalid.n > 0 && spec->requests.api == LG_BLOCK_FETCH)
		return kt_fail(err, KT_EUSAGE, "invalid payloads can be sent only in Produce requests, but the "
			       "scenario has \"api\": \"fetch\"");
	if (given.changes.n > 0)
		return 0;
	return given.a || given.b ? check_two(spec, err) : check_one(spec, err);
}

static int find_target(struct lg_cost_spec *spec, struct lg_cost_target *target, struct kt_err *err)
{
	struct kt_err why = {0};

	*target = (struct lg_cost_target){.control = given.control, .a = given.a, .b = given.b,
					  .pid_a = given.b ? given.pid_a : given.pid, .pid_b = given.pid_b};
	if (given.b)
		return 0;
	target->what = given.what == OBSERVER ? LG_SWITCH_OBSERVER : LG_SWITCH_VALIDATOR;
	if (!target->control)
		lg_control_find(spec->bootstrap, spec->requests.login, &spec->arena, &target->control, &why);
	if (why.code && why.code != KT_EVERSION)
		return kt_fail(err, why.code, "%s", why.text);
	if (!spec->a.classes && given.what == VALIDATOR)
		spec->a.classes = "";
	else if (!spec->a.classes)
		spec->a.classes = target->control ? "NoOpObserver" : "kassay.observers.NoOpObserver";
	if (target->control || given.what == VALIDATOR)
		return 0;
	if (spec->a.mode || spec->a.options || spec->b.mode || spec->b.options || spec->ndoses > 0)
		return kt_fail(err, KT_EUSAGE, "%s cannot be used, because the broker is not a fakebroker%s",
			       given.options.n > 0 ? "--option" :
			       spec->a.options || spec->b.options ? "the scenario file's \"options\" key" :
			       given.mode >= 0 ? "--mode" :
			       spec->ndoses > 0 ? "the scenario file's \"doses\" key" :
			       "the scenario file's \"mode\" key",
			       spec->a.options || spec->b.options ?
			       "; on Kafka, set the observer's options in the broker's properties" : "");
	return 0;
}

static void report(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost,
		   struct kt_err *err)
{
	json_t *json = lg_cost_json(spec, target, cost);

	if (given.json) {
		json_dumpf(json, stdout, JSON_INDENT(2) | JSON_ENSURE_ASCII);
		putchar('\n');
	} else {
		lg_cost_print(spec, target, cost, stdout);
	}
	if (given.out && lg_result_write(json, given.out, err) == 0)
		lg_html_write(json, given.out, err);
	if (given.out && cost->profile && !err->code)
		lg_profile_write_folded(cost->profile, given.out, err);
	if (!err->code)
		kt_outdir_commit(json);
	json_decref(json);
}

static int measure(struct lg_cost_spec *spec, struct lg_cost_target *target, struct lg_cost *cost, struct kt_err *err)
{
	if (given.changes.n == 0)
		return find_target(spec, target, err) ? err->code : lg_cost_run(spec, target, cost, err);
	if (lg_cost_set_change(spec, &given.changes, given.launcher, (size_t)given.nwords, err))
		return err->code;
	return lg_cost_run_starts(spec, cost, err);
}

static int run(struct lg_cost_spec *spec, struct kc_login *login, struct kt_err *err)
{
	struct lg_cost_target target = {0};
	struct lg_cost cost = {0};
	int status;

	spec->requests.login = login;
	spec->command_config = given.command_config;
	if (given.changes.n > 0)
		spec->rounds = ROUNDS_OF_A_START;
	if ((given.scenario && lg_cost_spec_load(spec, given.scenario, err)) || take_options(spec, err) ||
	    check(spec, err) || (given.command_config && kc_login_load(login, given.command_config, err)) ||
	    kc_login_check(login, err) || (given.out && kt_file_make_dir(given.out, err)))
		return KT_EXIT_USAGE;
	if (measure(spec, &target, &cost, err) == 0)
		report(spec, &target, &cost, err);
	status = lg_cost_exit(&cost, err);
	lg_cost_fini(&cost);
	return status;
}

int lg_cmd_cost(int argc, char **argv)
{
	struct kc_login login = {.how = LG_LOGIN_HINT};
	struct lg_cost_spec spec;
	struct kt_err err = {0};
	int status;

	lg_keep_waiting_after_signals();
	lg_cost_spec_init(&spec);
	if (kt_cli_begin(&cli, &argc, argv, &status)) {
		given.launcher = argv + 1;
		given.nwords = argc - 1;
		status = run(&spec, &login, &err);
	}
	if (err.code)
		kt_complain(cli.program, &err);
	kt_list_fini(&given.options);
	kt_list_fini(&given.changes);
	kt_list_fini(&given.records.headers);
	kc_login_fini(&login);
	lg_cost_spec_fini(&spec);
	return status;
}
