/* diff: sends generated requests to a reference and a target, and reports where they differ. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/text/seed.h"
#include "conformance/cli/repeat.h"
#include "conformance/cli/turn.h"
#include "conformance/diff/reference.h"
#include "conformance/diff/save.h"
#include "conformance/diff/search.h"
#include "conformance/run/result/redact.h"
#include "lib/text/file.h"
#include "lib/text/outdir.h"
#include "lib/text/shell.h"

#define PROGRAM "conformance diff"

enum { DEFAULT_COUNT = 1000, NAME_SIZE = 80 };
enum { PRODUCE = 0, FAMILIES = 6, ALL = FAMILIES }; /* indexes of family_names */

static const char *const family_names[] = {"produce",	   "configs", "fetch", "groups",
					   "transactions", "share",   "all",   NULL};
static const struct cf_diff_family *const families[FAMILIES] = {&cf_family_writes,	 &cf_family_configs,
								&cf_family_fetch,	 &cf_family_groups,
								&cf_family_transactions, &cf_family_share};

static struct {
	const char *a, *b, *out, *data, *config_b, *fakebroker;
	struct cf_target_options target;
	int64_t seed;
	int count, family, seconds, jobs, max_findings;
	bool valid_only, has_no_users;
} given = {.seed = -1, .jobs = 16, .max_findings = 20};

static const struct kt_opt options[] = {
	KT_GROUP("Brokers"),
	KT_STR(0, "b", "HOST:PORT", &given.b, "the broker under test (required)"),
	KT_ALIAS('b', "bootstrap-server"),
	KT_STR(0, "a", "HOST:PORT", &given.a,
	       "the reference broker (default: start a fakebroker that emulates the Kafka release and settings of the "
	       "broker under test)"),
	KT_ALIAS(0, "reference"),
	CF_COMMAND_CONFIG_OPTION(&given.target.command_config),
	KT_STR(0, "command-config-b", "FILE", &given.config_b,
	       "client properties for --b, if they differ from --command-config"),
	CF_PREFIX_OPTION(&given.target),
	CF_TOPIC_CONFIG_OPTION(&given.target),
	KT_RISKY_FLAG(0, "cluster-wide", &given.has_no_users,
		      "do not stop at a crash if the broker is back at once; only for a cluster without other users"),
	KT_STR(0, "fakebroker", "PATH", &given.fakebroker,
	       "path of the fakebroker program (default: next to the conformance program)"),
	KT_GROUP("Requests"),
	KT_CHOICE(
		0, "family", "NAME", &given.family, family_names,
		"requests to generate: produce, configs, fetch, groups, transactions, share or all (default: produce). "
		"With all, the families share --time-limit, and the other limits apply to each"),
	KT_FLAG(0, "valid-only", &given.valid_only, "send only requests that a correct client could send"),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX, "seed of the request generator (default: random)"),
	KT_INT(0, "count", "N", &given.count, 1, 10000000,
	       "number of requests or request sequences to send (default: 1000, or unlimited if --time-limit is "
	       "given)"),
	KT_INT(0, "time-limit", "SECONDS", &given.seconds, 1, 1000000,
	       "stop searching after this time; confirming and minimizing the differences found may take another "
	       "20 s for each family, and the clean-up takes longer if a broker does not respond"),
	KT_INT(0, "max-findings", "N", &given.max_findings, 1, 1000,
	       "stop after finding this many distinct differences (default: 20)"),
	KT_INT('j', "jobs", "N", &given.jobs, 1, 256, "number of request sequences to run concurrently (default: 16)"),
	CF_DATA_OPTION(&given.data),
	KT_GROUP("Output"),
	KT_STR('o', "out", "DIR", &given.out,
	       "save each difference in this directory as a test case that expects the reference broker's responses"),
	KT_END,
};

static bool sends_sequences(void)
{
	return given.family != PRODUCE || given.valid_only;
}

/* What the names of this run's files begin with. */
static const char *stem(char text[NAME_SIZE])
{
	snprintf(text, NAME_SIZE, "%s-%lld", sends_sequences() ? family_names[given.family] : "diff",
		 (long long)given.seed);
	return text;
}

/* The findings of other seeds and families stay, so that a loop can collect them. */
static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	char name[NAME_SIZE], cases[2 * NAME_SIZE], page[2 * NAME_SIZE];
	const struct kt_output outputs[] = {
		{cases, "\"" CF_UNNAMED_REQUIREMENT "\""}, {page, "<title>kassay conformance"}, {0}};

	snprintf(cases, sizeof cases, "%s-*[0-9].json", stem(name));
	snprintf(page, sizeof page, "%s.html", name);
	struct kt_clearing own = kt_outdir_spare_kept(dir, outputs, how);

	return kt_outdir_clear(dir, outputs, &own, err);
}

static const struct kt_cli cli = {
	.program = PROGRAM,
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.about = "Sends the same generated requests to a reference broker and to the broker under test, and compares "
		 "the response fields that clients rely on. Each difference is minimized, merged with differences of "
		 "the same cause, and ranked by severity. --family produce sends single requests, most of them "
		 "malformed; the other families send request sequences. The run changes only its own topics, groups "
		 "and transactional ids.",
	.examples = "conformance diff --b localhost:9092 --count 100\n"
		    "conformance diff --b localhost:9092 --family groups --valid-only \\\n"
		    "    --time-limit 60 --out out/diff\n"
		    "\n"
		    "conformance diff --a localhost:9092 --b localhost:9192 --family all --time-limit 300",
	.common = "b a command-config family valid-only count out",
	.exits =
		{
			[KT_EXIT_OK] = "no differences were found, other than known Kafka bugs",
			[KT_EXIT_VERDICT] = "the brokers differ",
			[KT_EXIT_USAGE] = "invalid usage, an invalid file, or --a and --b are the same cluster",
			[KT_EXIT_ENGINE] = "a broker cannot be reached or started, or another run has held it too long",
			[KT_EXIT_INCOMPLETE] = "the run was interrupted, or too few requests could be compared",
		},
};

struct session {
	struct cf_setup setups[CF_SIDES];
	const char *addresses[CF_SIDES];
	char program[PATH_MAX];
	struct cf_fake fake;
	struct cf_known known;
	json_t *findings;		     /* of all searches, by cause */
	struct cf_search searches[FAMILIES]; /* one for each family that is compared */
	size_t planned, searched;
	struct kt_err obstacles[FAMILIES]; /* why --family all leaves a family out */
	struct kt_err err;
};

static int complain(const struct kt_err *err)
{
	kt_complain(PROGRAM, err);
	return err->code == KT_EABSENT ? KT_EXIT_INCOMPLETE : (int)kt_exit_of(err);
}

/* ---- findings ---- */

/* Returns the command as a new string, or NULL if it cannot be shown. */
static json_t *replay_command(const char *file)
{
	struct cf_target_options target = given.target;
	struct cf_target_words storage;
	struct kt_list words = {0};
	char data[PATH_MAX], *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);
	bool is_printable;
	json_t *command;

	if (!out)
		return NULL;
	if (given.config_b)
		target.command_config = given.config_b;
	is_printable = !kt_list_add(&words, "-b") && !kt_list_add(&words, given.b) &&
		       !cf_repeat_add_target(&words, &target, &storage) &&
		       !(given.data && cf_repeat_add_path(&words, "--data", given.data, data));
	fprintf(out, "conformance replay %s", *file == '-' ? "./" : "");
	is_printable &= kt_shell_put_word(out, file);
	for (size_t i = 0; i < words.n; i++) {
		fputc(' ', out);
		cf_redact_put_word(out, words.v[i]);
		is_printable &= kt_shell_is_printable(words.v[i]);
	}
	fclose(out);
	command = is_printable ? json_string(text) : NULL;
	free(text);
	kt_list_fini(&words);
	return command;
}

static void print_saved(json_t *finding)
{
	fputs("  case       ", stdout);
	kt_put_clean(stdout, cf_text(finding, "file"));
	if (json_object_get(finding, "replay"))
		printf("; reproduce with `%s`\n", cf_text(finding, "replay"));
	else
		puts("; no replay command is shown, because the path has a control character or is not UTF-8");
}

static void save(struct session *session, json_t *finding, const char *name)
{
	if (!sends_sequences())
		json_object_set_new(json_object_get(finding, "case"), "foreignIds", json_true());
	if (!given.out || !json_object_get(finding, "case") || session->err.code ||
	    cf_finding_save(finding, given.out, sends_sequences() ? "diff" : "records", name, &session->err))
		return;
	json_object_set_new(finding, "replay", replay_command(cf_text(finding, "file")));
	print_saved(finding);
}

/* Prints and saves them. Returns their number. */
static size_t show_findings(struct session *session, bool can_replay)
{
	json_t *findings = cf_findings_rank(session->findings), *finding, *merged;
	size_t i, k, n = json_array_size(findings);
	char start[NAME_SIZE], name[2 * NAME_SIZE];

	json_array_foreach (findings, i, finding) {
		cf_finding_print(stdout, finding, i + 1);
		snprintf(name, sizeof name, "%s-%zu", stem(start), i + 1);
		save(session, finding, name);
		json_array_foreach (json_object_get(finding, "also"), k, merged) {
			printf("  also       %s\n", cf_text(merged, "summary"));
			snprintf(name, sizeof name, "%s-%zu-%zu", start, i + 1, k + 2);
			save(session, merged, name);
		}
	}
	if (n > 0)
		putchar('\n');
	if (n > 0 && given.out && can_replay && !session->err.code &&
	    cf_findings_report(findings, &session->setups[CF_B].suite, &session->setups[CF_B].target, given.out,
			       stem(start), &session->err) == 0)
		printf("report: %s/%s.html\n", given.out, start);
	json_decref(findings);
	return n;
}

static int conclude(const struct session *session, size_t shown)
{
	bool is_full = false;

	for (size_t i = 0; i < session->searched; i++)
		is_full |= session->searches[i].found >= given.max_findings;
	if (is_full)
		printf("the search stopped early because it reached --max-findings %d; the list may be shorter than "
		       "that, because differences with the same cause are merged\n",
		       given.max_findings);
	if (cf_interrupted)
		printf("interrupted\n");
	if (session->err.code)
		return complain(&session->err);
	if (cf_interrupted)
		return KT_EXIT_INCOMPLETE;
	return shown ? KT_EXIT_VERDICT : KT_EXIT_OK;
}

/* ---- the summary ---- */

static void print_counts(const char *indent, const char *label, json_t *tallies, json_t *except)
{
	const char *key;
	json_t *entry;

	json_object_foreach (tallies, key, entry)
		if (!json_object_get(except, cf_text(entry, "text")))
			printf("%s%s (%lld): %s\n", indent, label, (long long)cf_integer(entry, "count", 0),
			       cf_text(entry, "text"));
}

static void print_amount(const struct cf_search *search)
{
	if (search->generator.family != &cf_family_malformed)
		printf("%d request sequences run (seed %lld, %zu steps)", search->done, (long long)given.seed,
		       search->steps);
	else
		printf("%d requests sent (seed %lld)", search->compared, (long long)given.seed);
}

static void print_gaps(const struct cf_search *search, const char *indent)
{
	char undeleted[PATH_MAX];
	const char *configs;
	json_t *why;

	json_object_foreach (search->generator.rejected_topics, configs, why)
		printf("%stopics with the configs %s were not compared: %s\n", indent, configs, json_string_value(why));
	if (json_array_size(search->absent) > 0)
		printf("%sAPIs and configs not compared, because one of the brokers does not support them: ", indent);
	for (size_t i = 0; i < json_array_size(search->absent); i++)
		printf("%s%s", json_string_value(json_array_get(search->absent, i)),
		       i + 1 < json_array_size(search->absent) ? ", " : "\n");
	print_counts(indent, "request sequences that ended early", search->unfinished, NULL);
	snprintf(undeleted, sizeof undeleted, "test resources that could not be deleted (run `%s` to retry)",
		 search->targets[CF_B]->profile->cleanup);
	print_counts(indent, undeleted, search->left_behind, NULL);
	print_counts(indent, "differences that disappeared when retried", search->unconfirmed, search->findings);
	print_counts(indent, "differences that came too rarely or too late to be confirmed", search->undecided,
		     search->findings);
	print_counts(indent, "responses that also vary on the reference alone", search->random, search->findings);
}

static void print_unchecked(const struct cf_search *search, const char *indent)
{
	size_t absent = json_array_size(search->absent) + json_object_size(search->generator.rejected_topics);
	int unfinished = cf_search_unfinished(search);
	const char *untested = cf_search_untested_api(search);

	if (untested && search->found == 0)
		printf("%sNot checked: what a valid %s request does, because 0 of them succeeded.\n", indent, untested);
	if (unfinished || absent)
		printf("%sNot checked: %zu APIs or configs, and the rest of %d request sequences that ended early.\n",
		       indent, absent, unfinished);
}

static void summarize_one(const struct cf_search *search, size_t shown)
{
	print_gaps(search, "");
	print_amount(search);
	printf(", differences found: %zu", shown);
	cf_known_print(search->known, stdout);
	puts(search->generator.old_produce ? "; the requests included Produce v0 to v2" : "");
	print_unchecked(search, "");
}

/* No family sends these versions, but a client that needs one cannot move from the reference to the target. */
static void print_lost_versions(const struct session *session)
{
	const char *separator = "API versions that only the reference lists: ";

	for (int api = 0; api < INT8_MAX; api++) {
		int min, max, kept_min = INT16_MAX, kept_max = INT16_MAX;

		if (!kw_request(api) || !cf_target_lists(session->setups[CF_A].target.apis, api, &min, &max))
			continue;
		cf_target_lists(session->setups[CF_B].target.apis, api, &kept_min, &kept_max);
		const int lost[][2] = {{min, MIN(max, kept_min - 1)}, {MAX(min, kept_max + 1), max}};

		for (size_t i = 0; i < sizeof lost / sizeof *lost; i++) {
			if (lost[i][0] > lost[i][1])
				continue;
			printf("%s%s v%d", separator, kw_api_name(api), lost[i][0]);
			if (lost[i][0] < lost[i][1])
				printf("-%d", lost[i][1]);
			separator = ", ";
		}
	}
	if (*separator == ',')
		putchar('\n');
}

static void summarize_all(const struct session *session, size_t shown)
{
	for (const struct cf_search *search = session->searches; search < session->searches + session->searched;
	     search++) {
		printf("%s: ", search->title);
		print_amount(search);
		putchar('\n');
		print_gaps(search, "  ");
		print_unchecked(search, "  ");
	}
	for (int i = 0; i < FAMILIES; i++)
		if (session->obstacles[i].code)
			printf("%s: not compared, because %s\n", family_names[i], session->obstacles[i].text);
	print_lost_versions(session);
	printf("%zu of %d families compared, differences found: %zu", session->searched, FAMILIES, shown);
	cf_known_print(&session->known, stdout);
	putchar('\n');
}

/* ---- the searches ---- */

static void plan_search(struct session *session, int index)
{
	struct cf_search search = {
		.targets = {&session->setups[CF_A].target, &session->setups[CF_B].target},
		.generator = {.family = index == PRODUCE && !given.valid_only ? &cf_family_malformed : families[index],
			      .valid_only = given.valid_only},
		.compares_messages = given.a != NULL,
		.known = &session->known,
		.title = given.family == ALL ? family_names[index] : NULL,
		.findings = session->findings,
		.limits = {.seed = (uint64_t)given.seed,
			   .count = given.count	    ? given.count
				    : given.seconds ? INT_MAX
						    : DEFAULT_COUNT,
			   .max_findings = given.max_findings,
			   .stop = &cf_interrupted},
		.jobs = given.jobs};

	if (given.family == ALL &&
	    !cf_family_is_offered(search.generator.family, search.targets, &session->obstacles[index]))
		return;
	if (search.generator.family == &cf_family_configs)
		search.generator.topic_configs = cf_fake_list(session->program, "topic-configs", &session->err);
	session->searches[session->planned++] = search;
}

static int plan(struct session *session)
{
	bool keeps_topics = session->setups[CF_B].target.keeps_topics && !given.count;

	cf_known_load(&session->known, session->setups[CF_B].suite.data.dir, &session->err);
	for (int i = 0; i < FAMILIES; i++)
		if (given.family == i || given.family == ALL)
			plan_search(session, i);
	if (session->planned == 0)
		kt_fail(&session->err, KT_EABSENT, "nothing can be compared: %s", session->obstacles[PRODUCE].text);
	if (keeps_topics && !sends_sequences() && given.seconds) {
		session->searches[0].limits.count = DEFAULT_COUNT;
		fprintf(stderr,
			"conformance diff: the broker under test cannot delete topics, so the run ends after "
			"%d requests; --count sets another limit\n",
			DEFAULT_COUNT);
	}
	if (keeps_topics && sends_sequences())
		kt_fail(&session->err, KT_EUSAGE,
			"the comparison was not started: each request sequence creates a topic, and the broker under "
			"test cannot delete topics; limit the number of sequences with --count");
	return session->err.code;
}

/* Each family gets the same time, however long the earlier ones took to minimize their findings. */
static void run_searches(struct session *session, struct kt_err *err)
{
	int64_t share_ms = 1000LL * given.seconds / (int64_t)session->planned;

	while (session->searched < session->planned) {
		struct cf_search *search = &session->searches[session->searched];

		if (search->title)
			fprintf(stderr, "comparing the family %s\n", search->title);
		search->limits.deadline = given.seconds ? kc_now_ms() + share_ms : INT64_MAX;
		if (cf_search_run(search, err))
			return;
		session->searched++;
		if (search->lost[CF_A] || search->lost[CF_B] || cf_interrupted)
			return;
	}
}

static void check_completeness(struct session *session)
{
	for (size_t i = 0; i < session->searched; i++) {
		const struct cf_search *search = &session->searches[i];
		struct kt_err why = {0};

		if (!cf_search_is_complete(search, &why))
			kt_fail(&session->err, why.code, "%s%s%s", search->title ? search->title : "",
				search->title ? ": " : "", why.text);
	}
}

static int compare_brokers(struct session *session)
{
	const struct cf_search *last;
	struct kt_err err = {0};
	size_t shown;

	if (plan(session))
		return complain(&session->err);
	run_searches(session, &err);
	for (int side = 0; side < CF_SIDES; side++)
		cf_setup_end_watch(&session->setups[side]);
	if (session->searched == 0)
		return complain(&err);
	last = &session->searches[session->searched - 1];
	shown = show_findings(session, !last->lost[CF_B] && !cf_interrupted && !err.code);
	if (given.family == ALL)
		summarize_all(session, shown);
	else
		summarize_one(last, shown);
	if (err.code)
		kt_fail(&session->err, err.code, "%s", err.text);
	else if (last->lost[CF_A] || (last->lost[CF_B] && shown == 0))
		kt_fail(&session->err, KT_ENET, "the %s stopped responding",
			last->lost[CF_A] ? "reference broker" : "broker under test");
	else if (shown == 0 && !cf_interrupted)
		check_completeness(session);
	if (!cf_interrupted && !session->err.code && !last->lost[CF_B])
		kt_outdir_commit(NULL);
	return conclude(session, shown);
}

/* ---- the brokers ---- */

static int load(struct session *session, int side)
{
	struct cf_target_options target = given.target;
	int status = cf_setup_open(&session->setups[side], given.data, NULL, PROGRAM);

	if (side == CF_B && given.config_b)
		target.command_config = given.config_b;
	else if (side == CF_A && !given.a)
		target.command_config = NULL;
	session->setups[side].profile.cluster_wide = CF_CLAIMS_ABSENT; /* the guard stays on for a fakebroker too */
	return status ? status : cf_setup_options(&session->setups[side], &target, PROGRAM);
}

static int reach(struct session *session, int side)
{
	int status = cf_turn_reach(&session->setups[side], session->addresses[side], PROGRAM);

	if (status == 0)
		status = cf_turn_begin(&session->setups[side], false, PROGRAM);
	if (given.has_no_users)
		cf_setup_end_watch(&session->setups[side]);
	return status;
}

static int prepare(struct session *session)
{
	int status = load(session, CF_B);

	status = status ? status : load(session, CF_A);
	if (status == 0 && given.out && kt_file_make_dir(given.out, &session->err))
		return complain(&session->err);
	session->addresses[CF_B] = given.b;
	session->addresses[CF_A] = given.a ? given.a : session->fake.bootstrap;
	cf_fake_find(session->program, given.fakebroker);
	if (status == 0)
		status = reach(session, CF_B);
	if (status == 0 && !given.a &&
	    cf_reference_start(&session->fake, session->program, &session->setups[CF_B].target, stderr, &session->err))
		return complain(&session->err);
	return status == 0 ? reach(session, CF_A) : status;
}

int cf_command_diff(int argc, char **argv)
{
	struct session session = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	if (!given.b) {
		fprintf(stderr, "%s: needs --b, the broker under test\n", PROGRAM);
		return KT_EXIT_USAGE;
	}
	if (given.seed < 0)
		given.seed = kt_random_seed();
	cf_catch_signals();
	status = prepare(&session);
	session.findings = json_object();
	if (status == 0)
		status = compare_brokers(&session);
	for (size_t i = 0; i < session.planned; i++) {
		json_decref(session.searches[i].generator.topic_configs);
		cf_search_fini(&session.searches[i]);
	}
	json_decref(session.findings);
	cf_known_free(&session.known);
	for (int side = 0; side < CF_SIDES; side++)
		cf_setup_fini(&session.setups[side]);
	if (session.fake.supervisor.pid)
		cf_fake_stop(&session.fake, NULL);
	return status;
}
