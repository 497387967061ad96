/* run: the suite against a target. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "conformance/cli/bypass.h"
#include "conformance/cli/command.h"
#include "conformance/cli/run_note.h"
#include "conformance/cli/run_session.h"
#include "conformance/cli/turn.h"
#include "conformance/report/output.h"
#include "conformance/report/plan.h"
#include "conformance/run/runner/baseline_file.h"
#include "conformance/run/runner/baseline_repeat.h"
#include "conformance/run/runner/calibrate.h"
#include "conformance/run/runner/control.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/result/evidence.h"
#include "conformance/run/result/redact.h"
#include "conformance/report/report.h"
#include "conformance/run/runner/pace.h"
#include "conformance/run/runner/rows.h"
#include "conformance/run/result/workflows.h"
#include "lib/text/seed.h"
#include "lib/text/file.h"
#include "lib/text/outdir.h"
#include "lib/text/shell.h"
#include "lib/text/wrap.h"

#define PROGRAM CF_RUN_PROGRAM
#define RERUN_FILE "rerun.json"

enum { MAX_TIME_LIMIT = 1000000 };

static struct cf_run_options given = {.origin = -1, .seed = -1};

static int add_format(void *arg, const char *value, struct kt_err *err)
{
	if (!cf_format_find(value))
		return kt_fail(err, KT_EUNKNOWN, "must be tap, junit, json, markdown or html, not \"%s\"", value);
	return kt_list_add(arg, value) ? kt_fail(err, KT_ENOMEM, "out of memory") : 0;
}

static const struct kt_opt options[] = {
	KT_GROUP("Target"),
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap,
	       "brokers of the cluster; the first one that responds is tested"),
	KT_STR(0, "profile", "FILE", &given.profile,
	       "JSON file that describes the target: its address, capabilities, plugin names and expected failures"),
	KT_STR(0, "name", "TEXT", &given.name, "name of the target in reports (default: its address)"),
	CF_TARGET_OPTIONS(&given.target),
	KT_FLAG(0, "dry-run", &given.dry_run,
		"print the changes that the run would make and the ACLs it needs, without running any case"),
	KT_GROUP("Cases"),
	KT_STR(0, "policy", "FILE", &given.policy,
	       "test your own rules for records and configs, from this JSON file, instead of Kafka's"),
	KT_RISKY_FLAG(0, "shared-topic", &given.target.shared_topic,
		"let --policy write to a named topic that has others' records; compaction or retention can then remove "
		"them"),
	KT_LIST(0, "only", "GLOB", &given.only,
		"run only cases whose id matches, such as records.codec.* or *@v9; may be repeated"),
	KT_LIST(0, "skip", "GLOB", &given.skip, "skip cases whose id matches this glob; they are reported as disabled"),
	KT_CHOICE(0, "origin", "ORIGIN", &given.origin, cf_origin_words,
		  "run only cases with this origin, as shown by `conformance list`: proposal (a KIP), kafka (Apache "
		  "Kafka's behaviour) or kit (kassay's own requirements)"),
	KT_STR(0, "rerun", "result.json", &given.rerun,
	       "read this earlier result.json and run only the cases that had an unexpected result or were not "
	       "reached"),
	KT_RISKY_FLAG(0, "destructive", &given.target.destructive,
		"also run the cases that can permanently change or crash the broker"),
	KT_FLAG(0, "strict", &given.strict,
		"treat lenient passes (tolerated deviations from Kafka) and unmet \"should\" requirements as failures"),
	KT_INT('j', "jobs", "N", &given.jobs, 1, CF_MAX_JOBS,
	       "number of cases to run concurrently (default: 16, and up to 64 for a distant cluster, or while "
	       "cases wait for a faulty broker); cases that change the cluster run alone"),
	KT_INT(0, "time-limit", "SECONDS", &given.time_limit, 1, MAX_TIME_LIMIT,
	       "stop after this time, and clean up for at most 30 s more; the most important cases run first "
	       "(default: no limit)"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX,
		 "seed for generated values such as UUIDs (default: random)"),
	CF_DATA_OPTION(&given.data),
	KT_GROUP("Pass or fail"),
	KT_STR(0, "baseline", "result.json", &given.baseline,
	       "compare with this earlier result.json, or its short form from `conformance report --format baseline`, "
	       "and list the fixed cases. The run fails only for new failures, and for previously tested cases that "
	       "are now skipped, unsupported, inconclusive or missing"),
	KT_CALL_EACH(0, "require", "WORKFLOW,...", cf_workflows_parse, &given.required,
		"fail the run unless these application workflows are shown to work, such as "
		"produce,consume,consumer-group"),
	KT_GROUP("Output"),
	KT_CALL_EACH(0, "format", "NAME", add_format, &given.formats,
		"print the report as tap, junit, json, markdown or html instead of text. With --out, the report is "
		"written to a file in DIR, and --format may be repeated"),
	KT_STR('o', "out", "DIR", &given.out, "write result.json, report.html, a folder for each failure and "
	       "COMMAND's output (broker.log) to this directory"),
	KT_END
};

/* Whether --rerun names the result in --out, and that has nothing to repeat. It then remains the current one. */
static bool is_current(const char *dir)
{
	json_t *rerun = given.rerun && cf_output_holds(dir, given.rerun)
				? cf_result_load(given.rerun, &(struct kt_err){0}) /* prepare() reports an error */
				: NULL;
	bool is_done = rerun && !cf_result_again(rerun);

	json_decref(rerun);
	return is_done;
}

/* If --rerun names the result in --out, it follows that file to its new place. A fragment must not replace the last
 * whole result there, so it gets another name. */
static int set_aside(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static char kept[PATH_MAX];
	bool is_fragment = !kt_outdir_spare_kept(dir, NULL, how).out;
	char path[PATH_MAX];

	if (!given.rerun || !cf_output_holds(dir, given.rerun))
		return cf_output_clear(dir, how, err);
	cf_path(path, sizeof path, "%s/result.json", dir);
	cf_path(kept, sizeof kept, "%s/" KT_PREVIOUS "/%s", dir, is_fragment ? RERUN_FILE : "result.json");
	if (is_fragment && rename(path, kept))
		return kt_fail(err, kt_write_failure(), "cannot move %s to %s: %s", path, kept, strerror(errno));
	if (cf_output_clear(dir, how, err) == 0 && !kt_outdir_has_result(dir))
		given.rerun = kept;
	return err->code;
}

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static const struct kt_output reruns[] = {{RERUN_FILE, KT_RESULT_MARK}, {0}};
	static const char *rerun; /* as it was given */
	struct kt_list inputs = {0};
	struct kt_clearing own = *how;

	if (given.dry_run || is_current(given.out))
		return 0;
	/* A rerun has no whole result, so the file that it reads may be set aside. */
	rerun = rerun ? rerun : given.rerun;
	bool may_move = rerun && (how->only_checks || (how->out && cf_output_holds(dir, rerun)));

	for (size_t i = 0; i < how->inputs->n; i++)
		if (!(may_move && how->inputs->v[i] == rerun) && kt_list_add(&inputs, how->inputs->v[i]))
			kt_fail(err, KT_ENOMEM, "out of memory");
	own.inputs = &inputs;
	if (!err->code && how->out)
		set_aside(dir, &own, err);
	else if (!err->code && cf_output_clear(dir, &own, err) == 0 && !how->only_checks)
		kt_outdir_clear(dir, reruns, &own, err);
	kt_list_fini(&inputs);
	return err->code;
}

static const struct kt_cli cli = {
	.program = PROGRAM,
	.args = "[-- COMMAND [ARG]...]",
	.about = "Detects the broker's capabilities, runs the cases that apply and reports which application workflows "
		 "(such as produce or consume) work. By default it changes only its own topics, groups and "
		 "transactions, and removes them again.\n\n"
		 "With a COMMAND, it starts and stops the broker itself, and restarts it with SIGTERM and with SIGKILL "
		 "to test durability. "
		 "Without an address, COMMAND is a launcher: it uses $KASSAY_BROKER_PORT and "
		 "$KASSAY_BROKER_DIR, accepts --set NAME=VALUE, and prints \"ready bootstrap=HOST:PORT\". With "
		 "--origin proposal, a launcher also gets the configs that load the test plugins.",
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.examples =
		"conformance run -b localhost:9092 --out out/run\n"
		"conformance run -b localhost:9092 --only 'records.*' --only 'configs.*'\n"
		"conformance run --only 'records.*' -- fakebroker    # starts the broker\n"
		"\n"
		"conformance run -- kassay-kafka run\n"
		"conformance run --origin proposal --destructive -- ./mybroker\n"
		"conformance run -b localhost:9092 -- ./mybroker --data-dir data\n"
		"conformance run -b kafka:9093 --command-config client.properties --dry-run\n"
		"conformance run -b localhost:9092 --out out/kafka --format tap --format junit\n"
		"conformance run -b localhost:9092 --rerun out/kafka/result.json\n"
		"conformance run -b localhost:9092 --baseline main.json --require produce,consume",
	.common = "bootstrap-server command-config java-client cluster-wide dry-run policy only baseline out",
	.exits = {
		[KT_EXIT_OK] = "every case had the expected result",
		[KT_EXIT_VERDICT] = "a case failed unexpectedly, clients lack an API version, an expected failure "
				    "passed, a --require workflow does not work, or a case in the --baseline file is "
				    "no longer tested",
		[KT_EXIT_USAGE] = "invalid usage, an invalid file, a glob that matches no case, or a run that would "
				  "change others' data",
		[KT_EXIT_ENGINE] = "the target cannot be reached, another run has held it too long, a case is invalid, "
				   "or the program itself failed",
		[KT_EXIT_INCOMPLETE] = "the run was interrupted or reached its time limit, a case was inconclusive, "
				       "the basic check or all selected cases could not be run, or a selected "
				       "workflow lacks an ACL",
	},
};

/* ---- while it runs ---- */

/* What the environment said of the data is no longer there when it is run again. */
static int make_repeat(struct cf_run_session *session)
{
	struct kt_list *words = &session->repeat;
	const char *env = getenv("KASSAY_DATA");
	int failed = cf_repeat_add_target(words, &given.target, &session->target_words);

	if (given.strict)
		failed |= kt_list_add(words, "--strict");
	if (json_object_size(session->launcher.plugins) > 0)
		failed |= kt_list_add(words, "--origin") || kt_list_add(words, cf_origin_words[CF_PROPOSAL]);
	if (given.policy)
		failed |= cf_repeat_add_path(words, "--policy", given.policy, session->policy);
	if (given.profile)
		failed |= cf_repeat_add_path(words, "--profile", given.profile, session->profile);
	if (given.data || (env && *env))
		failed |= cf_repeat_add_path(words, "--data", session->setup.suite.data.dir, session->data);
	for (size_t i = 0; i < given.skip.n; i++)
		failed |= kt_list_add(words, "--skip") || kt_list_add(words, given.skip.v[i]);
	failed |= kt_list_add(words, "--seed") || kt_list_add(words, session->seed);
	if (given.command)
		failed |= kt_list_add(words, "--");
	for (char **word = given.command; word && *word; word++)
		failed |= kt_list_add(words, *word);
	return failed;
}

static bool describe_run(struct cf_run_session *session)
{
	time_t now = time(NULL);
	char started[32];
	struct tm tm;

	if (given.name)
		session->setup.profile.name = given.name;
	strftime(started, sizeof started, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
	if (make_repeat(session) == 0)
		session->result = json_pack("{s:o, s:o, s:s, s:s, s:b, s:o, s:o}", "target",
					    cf_target_json(&session->setup.target), "repeat",
					    cf_words_json(&session->repeat), "started", started, "seed", session->seed,
					    "strict", given.strict, "only", cf_words_json(&given.only), "skip",
					    cf_words_json(&given.skip));
	if (cf_launcher_takes_configs(&session->launcher))
		json_object_set_new(session->result, "launcher", json_true());
	if (given.rerun)
		json_object_set_new(session->result, "rerun", json_true());
	if (session->selection.origin)
		json_object_set_new(session->result, "origin", json_string(session->selection.origin));
	return session->result != NULL;
}

/* A target that was lost during set-up gets a row of its own. The run stops unless it comes back. */
static void check_setup(struct cf_run_session *session, struct cf_runner *runner)
{
	struct kt_err err = {0};

	if (!session->setup_crash)
		return;
	cf_session_on_row(session, session->setup_crash);
	if (cf_recover(runner->target, &cf_interrupted, &err) || cf_may_risk_crash(runner->target, &err))
		snprintf(runner->stopped, sizeof runner->stopped, "%s The run stopped: %s.", session->setup_note,
			 err.text);
}

/* The first calibration has met the same fault, or has chosen configs that no longer can be set. */
static void calibrate_again(void *arg)
{
	struct cf_setup *setup = &((struct cf_run_session *)arg)->setup;

	cf_calibrate(&setup->target, &setup->profile, &(struct kt_err){0});
}

static void run_cases(struct cf_run_session *session)
{
	struct cf_runner runner = {
		.suite = &session->setup.suite, .target = &session->setup.target, .items = session->items,
		.jobs = given.jobs ? given.jobs : cf_pace_jobs(&session->setup.target),
		.paced = !given.jobs && !session->setup.target.limits->max_connections,
		.seed = (uint64_t)given.seed, .strict = given.strict, .stop = &cf_interrupted,
		.on_row = cf_session_on_row, .on_stage = cf_session_on_stage, .on_rules = cf_session_on_rules,
		.on_other_way = calibrate_again, .arg = session, .supervised = true,
		.baseline = session->marks.baseline, .rerun = &session->rerun_baseline,
		.unordered = session->brief || session->setup.target.distance_ms > 0,
	};
	json_t *rows;

	session->lost = !describe_run(session);
	if (session->lost)
		return;
	cf_pace_order(&session->items, runner.target);
	session->progress = (struct cf_progress){.items = &session->items, .on_terminal = isatty(STDERR_FILENO),
						 .is_distant = runner.target->distance_ms > 0,
						 .bounces = runner.target->bounces, .started_at = session->start};
	cf_progress_start(&session->progress);
	check_setup(session, &runner);
	rows = cf_runner_run(&runner);
	cf_progress_stop(&session->progress);
	cf_baseline_repeat(&runner, session->awaiting_pass);
	for (size_t i = 0; i < json_array_size(session->awaiting_pass); i++)
		cf_session_report_row(session, json_array_get(session->awaiting_pass, i));
	bool interrupted = cf_interrupted || runner.stopped[0];

	session->lost = !interrupted && !cf_all_have_run(&session->items);
	cf_runner_sweep(&runner, rows);
	cf_controls_run(&runner, rows);
	if (cf_setup_end_watch(&session->setup) && !runner.stopped[0]) {
		snprintf(runner.stopped, sizeof runner.stopped, "A broker went down after the last case.");
		interrupted = true;
	}
	if (runner.is_exhausted)
		json_object_set_new(session->result, CF_RUN_ABORTED, json_true());
	cf_session_complete(session, rows,
			    cf_run_note(&runner, rows, session->setup_crash ? session->setup_note : NULL, interrupted),
			    interrupted || session->lost);
	json_decref(rows);
}

/* No case can run, but the broker's author needs the request and the response. A crash is a verdict; without one, the
 * target is out of any client's reach. Returns the exit code. */
static int report_failed_handshake(struct cf_run_session *session)
{
	const struct cf_target *target = &session->setup.target;
	bool is_unreadable = !target->metadata && target->limits && json_object_size(target->limits->unreadable) > 0;

	if ((!session->setup_crash && !is_unreadable) || !describe_run(session))
		return KT_EXIT_ENGINE;
	json_t *rows = json_array();

	if (session->setup_crash)
		cf_session_on_row(session, session->setup_crash);
	else
		json_object_set_new(session->result, CF_RUN_ABORTED, json_true());
	cf_session_complete(
		session, rows,
		session->setup_crash
			? json_sprintf("%s The run stopped.", session->setup_note)
			: json_string("Nothing can be tested: a response that every client needs cannot be decoded."),
		true);
	json_decref(rows);
	return cf_session_tell(session);
}

/* Takes the row. Returns the exit code. */
static int report_bypass(struct cf_run_session *session, json_t *row)
{
	json_t *rows = json_pack("[o]", row);

	/* No baseline excuses it, and the cases of one are not missing. */
	session->marks.baseline = NULL;
	*session->setup.target.note = '\0'; /* it names the broker that would have been tested */
	session->baseline.nentries = 0;
	given.baseline = NULL;
	if (describe_run(session)) {
		cf_session_on_row(session, row);
		cf_session_complete(session, rows, json_string("Nothing was tested."), true);
	}
	json_decref(rows);
	return cf_session_tell(session);
}

/* Probes and calibrates the target. Returns 0 or the exit code. */
static int reach_target(struct cf_run_session *session)
{
	struct cf_setup *setup = &session->setup;
	struct kt_err err = {0};
	struct cf_trail trail;
	int status;

	session->start = kc_now_ms();
	setup->profile.avoids_unreadable = true;
	cf_trail_begin(&trail, &setup->target);
	trail.announces_waits = true;
	status = (given.dry_run ? cf_setup_target : cf_turn_reach)(
		setup, given.command ? session->launcher.bootstrap : given.bootstrap, PROGRAM);
	json_t *bypass = status == 0 && !given.dry_run ? cf_bypass_row(&setup->target, session->marks.baseline) : NULL;

	if (bypass) {
		cf_trail_end(&trail);
		return report_bypass(session, bypass);
	}
	if (status == 0 && (!setup->target.is_bootstrap_advertised || kt_terminal_width(stderr) > 0))
		cf_announce_addresses(&setup->target, PROGRAM);
	if (status == 0 && !given.dry_run && cf_items_lack_permission(&session->items, &setup->target))
		kt_fail(&err, KT_EUSAGE, "the selected cases need " CF_NEEDS_CLUSTER_WIDE);
	if (status == 0 && cf_rules_check_topics(&session->rules, &setup->target, given.target.shared_topic, &err))
		status = KT_EXIT_USAGE;
	if (status == 0 && !given.dry_run) {
		cf_warn_of_leftovers(&setup->target, PROGRAM);
		status = cf_turn_begin(setup, false, PROGRAM);
		if (status == 0 && cf_rules_check_creation(&session->rules, &setup->target, &err))
			status = KT_EXIT_USAGE;
	}
	if (err.code)
		kt_complain(PROGRAM, &err);
	if (status != KT_EXIT_USAGE && !given.dry_run)
		session->setup_crash = cf_setup_crash(&trail, session->setup_note, sizeof session->setup_note);
	cf_trail_end(&trail);
	session->start += setup->waited_ms;
	if (session->setup_crash)
		cf_row_conclude(session->setup_crash, &setup->profile);
	return status == KT_EXIT_ENGINE && !given.dry_run ? report_failed_handshake(session) : status;
}

static int load_suite(struct cf_run_session *session)
{
	const struct cf_selection *selection = &session->selection;
	const struct cf_case_filter filter = {cf_selection_needs, selection};
	bool selects_all = selection->only->n == 0 && !selection->rerun && !selection->origin;

	if (given.policy)
		return cf_setup_open(&session->setup, given.data, given.profile, PROGRAM);
	return cf_setup_load(&session->setup, given.data, given.profile, selects_all ? NULL : &filter, PROGRAM);
}

static int prepare(struct cf_run_session *session)
{
	struct cf_selection selection = {.only = &given.only, .skip = &given.skip,
					 .origin = given.origin < 0 ? NULL : cf_origin_words[given.origin],
					 .destructive = given.target.destructive};
	struct kt_err err = {0}, warning = {0};
	int status;

	if (given.rerun)
		selection.rerun = session->rerun = cf_result_load(given.rerun, &err);
	session->selection = selection;
	session->nothing = selection.rerun && !cf_result_again(selection.rerun);
	if (session->rerun)
		cf_baseline_read(&session->rerun_baseline, session->rerun);
	session->awaiting_pass = json_array();
	if (given.baseline && err.code == KT_OK && cf_baseline_load(&session->baseline, given.baseline, &warning, &err))
		session->marks.baseline = &session->baseline;
	if (warning.code)
		kt_complain(PROGRAM, &warning);
	status = load_suite(session);
	if (status == 0)
		status = cf_setup_options(&session->setup, &given.target, PROGRAM);
	if (status)
		return status;
	session->setup.profile.tests_durability =
		cf_names_family(&selection, &session->setup.suite, CF_FAMILY_DURABILITY) ||
		cf_mentions(given.required, "durability");
	if (given.policy && err.code == KT_OK)
		cf_rules_install(&session->rules, given.policy, &session->setup.suite, &session->setup.profile, &err);
	if (!given.out && given.formats.n > 1)
		kt_fail(&err, KT_EUSAGE, "--format can be repeated only together with --out DIR");
	if (given.name && !kt_is_utf8(given.name))
		kt_fail(&err, KT_EUSAGE, "--name: the name is not valid UTF-8");
	if (session->nothing && given.required)
		kt_fail(&err, KT_EUSAGE, "--require cannot be checked: no case would run, because every case in the "
					 "--rerun file had the expected result");
	if (session->nothing && err.code == KT_OK)
		return cf_text_no_rerun(stdout, session->rerun, given.rerun);
	if (err.code == KT_OK)
		cf_select(&session->setup.suite, &session->setup.profile, &selection, &session->items, &err);
	if (err.code == KT_OK && given.out && !given.dry_run)
		kt_file_make_dir(given.out, &err);
	if (err.code) {
		kt_complain(PROGRAM, &err);
		return KT_EXIT_USAGE;
	}
	for (size_t i = 0; i < selection.only->n; i++)
		if (cf_origin_leaves_out(&session->setup.suite, &selection, selection.only->v[i]))
			fprintf(stderr, PROGRAM ": warning: --only \"%s\" selects no case of --origin %s\n",
				selection.only->v[i], selection.origin);
	if (given.baseline && !cf_baseline_covers(&session->baseline, &session->items))
		fputs(PROGRAM ": warning: the baseline has none of the selected cases, so nothing is compared\n",
		      stderr);
	session->setup.items = &session->items;
	session->setup.tests_proposals = given.origin == CF_PROPOSAL;
	if (given.command)
		status = cf_setup_launch(&session->setup, &session->launcher, given.bootstrap, given.command,
					 given.dry_run ? NULL : given.out, PROGRAM);
	return status ? status : reach_target(session);
}

int cf_command_run(int argc, char **argv)
{
	struct cf_run_session session = {.given = &given};
	int status;

	given.command = cf_take_command(&argc, argv);
	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	if (given.seed < 0)
		given.seed = kt_random_seed();
	snprintf(session.seed, sizeof session.seed, "%lld", (long long)given.seed);
	session.lines = given.out || given.formats.n == 0;
	if (!session.lines)
		stdout = kt_unwrapped(stdout);
	session.color = isatty(STDOUT_FILENO) && !getenv("NO_COLOR");
	session.brief = isatty(STDERR_FILENO) && isatty(STDOUT_FILENO);
	if (given.time_limit)
		cf_limit_time(given.time_limit);
	status = prepare(&session);
	if (status == KT_EXIT_ENGINE && cf_interrupted == CF_TIME_IS_UP) {
		fputs(PROGRAM ": the time limit was reached before the first case\n", stderr);
		status = KT_EXIT_INCOMPLETE;
	}
	if (status == 0 && !session.nothing && given.dry_run) {
		/* The plan is an upper bound. */
		for (int i = 0; i < CF_NCAPABILITIES; i++)
			session.setup.target.can[i].present |= session.setup.target.can[i].uncertain;
		cf_plan_print(stdout, &session.items, &session.setup.target);
		cf_rules_print_plan(stdout, &session.rules);
	} else if (status == 0 && !session.nothing) {
		run_cases(&session);
		status = cf_session_tell(&session);
	}
	cf_lease_release(&session.setup.lease, &session.setup.target);
	session.launcher.is_in_a_hurry = cf_interrupted == CF_TIME_IS_UP;
	cf_launcher_fini(&session.launcher, status != 0);
	json_decref(session.result);
	json_decref(session.rerun);
	cf_store_fini(&session.baseline.store);
	cf_store_fini(&session.rerun_baseline.store);
	cf_store_fini(&session.marks.store);
	json_decref(session.awaiting_pass);
	json_decref(session.setup_crash);
	json_decref(session.early_rows);
	json_decref(given.required);
	free(session.items.v);
	cf_setup_fini(&session.setup);
	cf_rules_fini(&session.rules);
	kt_list_fini(&session.repeat);
	kt_list_fini(&given.only);
	kt_list_fini(&given.skip);
	kt_list_fini(&given.formats);
	return status;
}
