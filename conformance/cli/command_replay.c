/* replay: an incident, the folder of a failure, a case or a capture, once more. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/cli/command.h"
#include "lib/client/lease/run_name.h"
#include "conformance/suite/access.h"
#include "conformance/suite/incident.h"
#include "conformance/cli/bypass.h"
#include "conformance/cli/own_cases.h"
#include "conformance/cli/reading.h"
#include "conformance/pcap/related.h"
#include "conformance/replay/replay_data.h"
#include "conformance/replay/replay_pcap.h"
#include "conformance/replay/replay_text.h"
#include "conformance/report/overview.h"
#include "conformance/report/report.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/session/run.h"
#include "conformance/run/runner/rows.h"
#include "conformance/cli/turn.h"
#include "lib/logdir/partition.h"
#include "lib/text/table.h"
#include "lib/wire/input/incidents.h"

#define PROGRAM "conformance replay"

static struct {
	const char *bootstrap, *profile, *data, *topic;
	int64_t seed;
	int timeout_ms;
	struct cf_filter_options filter;
	char *const *others; /* further files of a capture */
	size_t nothers;
	struct cf_target_options target;
	struct cf_reading_options reading;
	bool strict, list, verbose;
} given = {.seed = 1, .timeout_ms = 30000};

static const struct kt_opt options[] = {
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "address of a broker in the cluster"),
	KT_STR(0, "profile", "FILE", &given.profile, "JSON file of the target's capabilities and expected failures"),
	CF_TARGET_OPTIONS(&given.target),
	KT_INT64(0, "seed", "N", &given.seed, 0, INT64_MAX, "seed for generated values (default: 1)"),
	KT_INT(0, "timeout-ms", "N", &given.timeout_ms, 1, 3600000,
	       "response timeout in ms when replaying CAPTURE or DATA (default: 30000)"),
	KT_RISKY_FLAG(0, "destructive", &given.target.destructive,
		"allow a case that can crash the target or change it permanently"),
	KT_FLAG(0, "strict", &given.strict,
		"treat lenient passes (tolerated deviations from Kafka) and unmet \"should\" requirements as failures"),
	CF_DATA_OPTION(&given.data),
	KT_FLAG(0, "list", &given.list, "list the bundled incidents (requests and batches from bug reports)"),
	KT_GROUP("Options for CAPTURE"),
	CF_FILTER_OPTIONS(&given.filter),
	KT_FLAG(0, "verbose", &given.verbose, "print every assumption, and a line for each request"),
	KT_GROUP("Options for DATA"),
	CF_READING_OPTIONS(&given.reading),
	KT_STR('t', "topic", "NAME", &given.topic,
	       "topic to produce the batches to (default: the topic in the partition directory's name, or \"replay\")"),
	KT_END
};

static const struct kt_cli cli = {
	.program = PROGRAM, .args = "INCIDENT|FAILURE|CASE...|CAPTURE...|DATA", .max_args = -1,
	.options = options,
	.about = "Sends recorded requests to a broker and checks the responses.\n\n"
		 "INCIDENT is an incident file, or an id or name from --list. Its request is sent to a new topic, "
		 "followed by a corrected request if it has one.\n"
		 "FAILURE is the folder that `conformance run --out` wrote for a failed case.\n"
		 "CASE is a test case file, or a folder of them; all get one verdict. A case without a known "
		 "requirement is run as a \"must\" case.\n"
		 "CAPTURE is a pcap or pcapng file; several are read as one. The state that predates it is inferred "
		 "and set up, and the broker's responses are compared with the recorded ones. Logins, discovery, "
		 "replication and requests with transient errors are left out. --topic-config overrides an assumed "
		 "topic config.\n"
		 "DATA is a request, record batches, a log segment or a partition directory, in any format that "
		 "`conformance inspect` reads.\n\n"
		 "For CAPTURE and DATA, the topics are created first, unless the capture creates them. Without "
		 "--cluster-wide, the topics get temporary names, and requests that would change the rest of the "
		 "cluster are not sent.",
	.examples =
		"conformance replay --list\n"
		"conformance replay S03 -b localhost:9092\n"
		"conformance replay bug.json -b localhost:9092\n"
		"conformance replay session.pcap -b localhost:9092\n"
		"\n"
		"conformance replay out/failures/records.crc.mismatch@v9 -b localhost:9092\n"
		"conformance replay out/diff/diff-1-96.json -b localhost:9192\n"
		"conformance replay my-cases/ -b localhost:9092",
	.common = "bootstrap-server command-config topic-config list verbose topic",
	.exits = {
		[KT_EXIT_OK] = "the broker responded as expected; for CAPTURE, as recorded",
		[KT_EXIT_VERDICT] = "the broker did not respond as expected, or rejected DATA",
		[KT_EXIT_USAGE] = "invalid usage, or an invalid file",
		[KT_EXIT_ENGINE] = "the target cannot be reached or responds to no request of a capture, another run "
				   "has held it too long, or a case is invalid",
		[KT_EXIT_INCOMPLETE] = "the case was inconclusive, unsupported or disabled, or the input is incomplete "
				       "or could not be sent in full, or no response could be checked, or a "
				       "cluster-wide change could not be reverted",
	},
};

/* Returns 0 or the exit code. */
static int reach_target(struct cf_setup *setup, const struct cf_case *const *cases, size_t n)
{
	int status = cf_turn_reach(setup, given.bootstrap, PROGRAM);
	bool is_exclusive = false;

	for (size_t i = 0; status == 0 && i < n; i++) {
		is_exclusive |= cf_case_needs_cluster(cases[i], &setup->target);
		if (!cf_case_lacks_permission(cases[i], &setup->target))
			continue;
		fprintf(stderr, PROGRAM ": the case%s%s needs " CF_NEEDS_CLUSTER_WIDE "\n", n > 1 ? " " : "",
			n > 1 ? cases[i]->id : "");
		status = KT_EXIT_USAGE;
	}
	if (status == 0 && !setup->target.is_bootstrap_advertised)
		cf_announce_addresses(&setup->target, PROGRAM);
	if (status == 0 && setup->target.note[0])
		fprintf(stderr, "%s: %s\n", PROGRAM, setup->target.note);
	return status ? status : cf_turn_begin(setup, is_exclusive, PROGRAM);
}

static bool has_unrestored; /* a case has left the cluster changed */

/* A row without a verdict is one that there was no memory for. */
static void count_verdict(json_t *row, int counts[CF_NVERDICTS])
{
	enum cf_verdict verdict = row ? cf_row_verdict(row) : CF_NVERDICTS;

	counts[verdict < CF_NVERDICTS ? verdict : CF_ERROR]++;
}

static int allow_for_unrestored(int status)
{
	if (has_unrestored)
		puts(CF_UNRESTORED);
	return status == KT_EXIT_OK && has_unrestored ? KT_EXIT_INCOMPLETE : status;
}

static int status_of(json_t *row)
{
	int counts[CF_NVERDICTS] = {0};

	count_verdict(row, counts);
	return cf_exit_code(counts);
}

/* ---- incidents ---- */

/* As `run` would. */
static int replay(struct cf_setup *setup, const struct cf_case *cas, const char *id, int version, json_t **row)
{
	static const struct kt_list all;
	struct cf_selection selection = {.only = &all, .skip = &all, .destructive = given.target.destructive};
	struct cf_item item = {.instance = {.cas = cas, .version = version}};

	snprintf(item.instance.id, sizeof item.instance.id, "%.119s", id);
	item.disabled_by = cf_left_out_by(&selection, &setup->profile, &item.instance);
	item.disabled = item.disabled_by != NULL;
	*row = cf_item_run(&item, &setup->target, (uint64_t)given.seed, given.strict);
	has_unrestored |= cf_flag(*row, "unrestored");
	cf_print_leftovers(stderr, PROGRAM, *row);
	return status_of(*row);
}

static int replay_loaded(struct cf_setup *setup, const struct cf_incident *incident)
{
	json_t *row = NULL, *log_row = NULL;
	int status = KT_EXIT_OK, log = KT_EXIT_OK;

	if (incident->cas)
		status = replay(setup, incident->cas, incident->id, -1, &row);
	cf_replay_print_head(incident);
	if (incident->log_case)
		log = replay(setup, incident->log_case, incident->id, -1, &log_row);
	bool log_decides = !incident->cas || (!status && log && cf_row_verdict(log_row) != CF_UNSUPPORTED);

	cf_replay_print_outcome(incident, row, log_row, log_decides);
	json_decref(row);
	json_decref(log_row);
	return allow_for_unrestored(log_decides ? log : status);
}

static int replay_incident(struct cf_setup *setup, const char *file)
{
	struct cf_incident incident;
	struct kt_err err = {0};
	int status;

	if (cf_incident_load(&incident, cf_verbs, file, &err) == 0 && !incident.cas && !incident.log_case)
		kt_fail(&err, KT_ETYPE,
			"%s has no request to replay; use `fakebroker --incident FILE` to serve its recorded "
			"data to a client", file);
	if (err.code) {
		kt_complain(PROGRAM, &err);
		status = KT_EXIT_USAGE;
	} else {
		const struct cf_case *cas = incident.cas ? incident.cas : incident.log_case;

		status = reach_target(setup, &cas, 1);
		if (status == 0)
			status = replay_loaded(setup, &incident);
	}
	cf_incident_fini(&incident);
	return status;
}

/* ---- failures ---- */

/* Prints and counts the verdict, and the invariants that the case found violated. */
static void print_case(const struct cf_setup *setup, json_t *row, int counts[CF_NVERDICTS])
{
	json_t *rows = json_pack("[O*]", row);
	json_t *violations = cf_invariant_rows(rows, &setup->profile, &(struct kt_list){0});
	size_t i;

	if (json_object_get(row, "idsReplaced"))
		puts("the case's made-up ids were replaced, because they may belong to another client");
	cf_replay_print_steps(row);
	json_array_foreach(violations, i, row)
		cf_row_conclude(row, &setup->profile);
	json_array_extend(rows, violations);
	json_array_foreach(rows, i, row) {
		cf_text_row(stdout, row, false);
		count_verdict(row, counts);
	}
	json_decref(violations);
	json_decref(rows);
}

/* Prints what was left unchecked, and returns the exit code. */
static int conclude(const int counts[CF_NVERDICTS])
{
	int status = allow_for_unrestored(cf_exit_code(counts)), unchecked = 0, all = 0;

	for (enum cf_verdict verdict = 0; verdict < CF_NVERDICTS; verdict++) {
		all += counts[verdict];
		unchecked += cf_verdict_judged(verdict) ? 0 : counts[verdict];
	}
	if (unchecked)
		printf("Not checked: %d of %d cases.\n", unchecked, all);
	return status;
}

/* A pass with other values than those of the failure shows nothing. */
static int allow_for_masks(const struct cf_case *cas, int status)
{
	size_t masked = cf_count_redacted(cas->doc.root);

	if (masked)
		printf("Not checked: %zu value(s) that were masked when the failure was saved; restore them in "
		       "case.json, and replay that file.\n", masked);
	return masked && status == KT_EXIT_OK ? KT_EXIT_INCOMPLETE : status;
}

static int replay_failure(struct cf_setup *setup, const char *dir)
{
	char file[PATH_MAX];
	struct cf_case *cas = NULL;
	struct kt_json doc = {0};
	struct kt_err err = {0};
	const char *id, *at;
	json_t *row = NULL;
	int status = KT_EXIT_USAGE;

	if (!cf_path(file, sizeof file, "%s/result.json", dir) || kt_json_load(&doc, file, &err) ||
	    !cf_path(file, sizeof file, "%s/case.json", dir) ||
	    cf_case_load_foreign(file, &setup->suite, &cas, &err)) {
		kt_fail(&err, KT_EFILE, "%s: the path is too long", dir);
		goto out;
	}
	id = cf_text(doc.root, "id");
	at = strstr(id, "@v");
	status = reach_target(setup, &(const struct cf_case *){cas}, 1);
	if (status == 0)
		status = replay(setup, cas, id, at ? (int)strtol(at + 2, NULL, 10) : -1, &row);
	if (row) {
		int counts[CF_NVERDICTS] = {0};

		print_case(setup, row, counts);
		status = allow_for_masks(cas, conclude(counts));
	}
out:
	if (err.code)
		kt_complain(PROGRAM, &err);
	json_decref(row);
	cf_case_free(cas);
	kt_json_fini(&doc);
	return status;
}

/* ---- cases ---- */

/* In each of its versions. */
static void replay_instances(struct cf_setup *setup, const struct cf_case *cas, int counts[CF_NVERDICTS])
{
	struct cf_instance *instances = NULL;
	size_t n = 0;

	counts[CF_ERROR] += cf_case_instances(cas, &instances, &n) != 0;
	for (size_t i = 0; i < n && !cf_interrupted; i++) {
		json_t *row = NULL;

		replay(setup, cas, instances[i].id, instances[i].version, &row);
		print_case(setup, row, counts);
		json_decref(row);
	}
	free(instances);
}

static void print_verdict(const int counts[CF_NVERDICTS], int status)
{
	const char *separator = status == KT_EXIT_OK ? "PASS: " : status == KT_EXIT_VERDICT ? "FAIL: " : "INCOMPLETE: ";

	for (enum cf_verdict verdict = 0; verdict < CF_NVERDICTS; verdict++) {
		if (counts[verdict] == 0)
			continue;
		printf("%s%d %s", separator, counts[verdict], cf_verdict_word(verdict));
		separator = ", ";
	}
	putchar('\n');
}

/* No case runs unless all can be loaded and are permitted. */
static int replay_cases(struct cf_setup *setup, char *const *paths, size_t n)
{
	int counts[CF_NVERDICTS] = {0}, status = KT_EXIT_USAGE;
	struct cf_own_cases cases = {0};
	struct kt_err err = {0};

	if (cf_load_cases_or_complain(&setup->suite, NULL, PROGRAM))
		return status;
	if (cf_own_cases_load(&cases, paths, n, &setup->suite, &err))
		kt_complain(PROGRAM, &err);
	else
		status = reach_target(setup, (const struct cf_case *const *)cases.v, cases.n);
	for (size_t i = 0; status == 0 && i < cases.n; i++)
		replay_instances(setup, cases.v[i], counts);
	if (status == 0) {
		counts[CF_INCONCLUSIVE] += cf_interrupted != 0;
		status = conclude(counts);
		if (cases.n > 1)
			print_verdict(counts, status);
	}
	cf_own_cases_fini(&cases);
	return status;
}

/* ---- captures, requests and batches ---- */

static int complain(const char *file, struct kt_err *err, int status)
{
	if (!err->file[0] && status == KT_EXIT_USAGE)
		snprintf(err->file, sizeof err->file, "%s", file);
	if (err->code)
		kt_complain(PROGRAM, err);
	return status;
}

/* A capture is read twice, so a pipe is copied first. Returns a descriptor, or -1. */
static int open_capture(struct cf_input *input, struct kt_err *err)
{
	FILE *copy, *pipe;
	char buffer[BUFSIZ];
	size_t n;
	int fd;

	if (kw_is_regular_file(input->path))
		return dup(fileno(input->stream.file));
	copy = tmpfile();
	pipe = kw_stream_as_file(&input->stream);
	while (copy && pipe && (n = fread(buffer, 1, sizeof buffer, pipe)) > 0)
		fwrite(buffer, 1, n, copy);
	fd = copy && pipe && fflush(copy) == 0 && !ferror(copy) && !ferror(pipe) ? dup(fileno(copy)) : -1;
	if (fd < 0)
		kt_fail(err, KT_EFILE, "cannot be copied to a temporary file: %s", strerror(errno));
	if (copy)
		fclose(copy);
	if (pipe)
		fclose(pipe);
	return fd;
}

static int replay_capture(const struct cf_setup *setup, struct cf_input *input, struct cf_sandbox *sandbox,
			  struct kt_err *err)
{
	struct cf_replay_options how = {.filter = given.filter.filter, .login = &setup->profile.login,
					.bootstrap = given.bootstrap ? given.bootstrap : setup->profile.bootstrap,
					.timeout_ms = given.timeout_ms, .verbose = given.verbose};
	int fd = open_capture(input, err);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0) {
		kt_fail(err, KT_EFILE, "cannot be read: %s", strerror(errno));
		return KT_EXIT_USAGE;
	}
	for (int i = 0; i < 2; i++)
		how.passes[i] = (struct cf_pcap_file){fdopen(i ? fd : dup(fd), "r"), (size_t)st.st_size, given.others,
						      given.nothers};
	if (how.passes[0].stream && how.passes[1].stream)
		return cf_replay_pcap(&how, sandbox, err);
	kt_fail(err, KT_EFILE, "cannot be read: %s", strerror(errno));
	return KT_EXIT_USAGE;
}

static int send_segment(void *arg, const char *path)
{
	struct cf_sender *sender = arg;
	struct cf_input input;

	if (cf_input_open(&input, path, &given.reading.hint, sender->err) == 0)
		cf_sender_send(sender, &input, cf_reading_inspector(&given.reading));
	cf_input_fini(&input);
	return sender->err->code;
}

static int replay_data(const char *path, struct cf_input *input, struct cf_sandbox *sandbox, struct kt_err *err)
{
	struct cf_sender sender = {.sandbox = sandbox, .topic = given.topic, .timeout_ms = given.timeout_ms,
				   .err = err};

	if (input)
		cf_sender_send(&sender, input, cf_reading_inspector(&given.reading));
	else
		kw_dir_each_segment(path, send_segment, &sender, err);
	return cf_sender_finish(&sender);
}

/* input is NULL for a partition directory. */
static int replay_recorded(struct cf_setup *setup, const char *path, struct cf_input *input)
{
	bool is_capture = input && input->kind == CF_IN_PCAP;
	int status = cf_turn_reach(setup, given.bootstrap, PROGRAM);
	struct cf_sandbox sandbox;
	struct kt_err err = {0};

	/* The capture may bring the login that the probe lacks. */
	if (status == KT_EXIT_ENGINE && setup->bootstrap && is_capture &&
	    setup->profile.cluster_wide == CF_CLAIMS_PRESENT) {
		fprintf(stderr,
			"%s: warning: the broker could not be probed, so the captured requests are sent without "
			"first creating their topics\n", PROGRAM);
		return complain(path, &err, replay_capture(setup, input, NULL, &err));
	}
	/* Only a capture can have requests that change the cluster. */
	status = status ? status : cf_turn_begin_recorded(setup, is_capture && setup->target.cluster_wide);
	if (status)
		return status;
	cf_sandbox_init(&sandbox, &setup->target, &cf_interrupted);
	status = is_capture ? replay_capture(setup, input, &sandbox, &err) : replay_data(path, input, &sandbox, &err);
	if (sandbox.has_conflict)
		status = KT_EXIT_USAGE;
	if (!cf_sandbox_fini(&sandbox) && status == KT_EXIT_OK)
		status = KT_EXIT_INCOMPLETE;
	return complain(path, &err, status);
}

/* A case says what it proves, and an incident what happened. Other documents may hold batches. */
static int replay_file(struct cf_setup *setup, const char *file)
{
	struct kt_err err = {0};
	struct cf_input input;
	int status;

	if (cf_input_open(&input, file, &given.reading.hint, &err) == 0 && input.kind != CF_IN_PCAP)
		cf_filter_refuse(&given.filter, &err);
	/* A damaged case or incident names errors too. */
	if (input.kind == CF_IN_ERRORS && cf_is_named_json(file)) {
		kt_json_fini(&input.document);
		kt_json_load(&input.document, file, &err);
	}
	if (input.kind == CF_IN_ERRORS)
		kt_fail(&err, KT_ETYPE,
			"has error messages, but nothing to replay; `conformance inspect FILE` explains them");
	if (given.topic && (input.kind == CF_IN_PCAP || json_object_get(input.document.root, "title")))
		kt_fail(&err, KT_EUSAGE, "--topic does not apply to a network capture, test case or incident");
	if (json_object_get(input.document.root, "title") && input.stream.file == stdin)
		kt_fail(&err, KT_EUSAGE, "a test case or incident cannot be read from standard input; give its path");
	if (err.code)
		status = complain(file, &err, KT_EXIT_USAGE);
	else if (cf_is_case_document(input.document.root))
		status = replay_cases(setup, (char *[]){(char *)file}, 1);
	else if (input.kind == CF_IN_DOCUMENT && !json_object_get(input.document.root, "batches") &&
		 !json_object_get(input.document.root, "records"))
		status = replay_incident(setup, file);
	else
		status = replay_recorded(setup, file, &input);
	cf_input_fini(&input);
	return status;
}

/* ---- names ---- */

static int list_incidents(void)
{
	json_t *rows = kw_incidents_list(given.data), *row;
	struct kt_table table;
	size_t i;

	kt_table_init(&table, "id", "name", "title", NULL);
	json_array_foreach(rows, i, row) {
		kt_table_add(&table, "%s", cf_text(row, "id"));
		kt_table_add(&table, "%s", cf_text(row, "name"));
		kt_table_add(&table, "%s", cf_text(row, "title"));
	}
	kt_table_print(&table, stdout, kt_terminal_width(stdout));
	kt_table_fini(&table);
	json_decref(rows);
	return KT_EXIT_OK;
}

/* A path, or the id or name of an incident of the kit. */
static int replay_named(struct cf_setup *setup, const char *name)
{
	struct kt_err err = {0};
	char file[PATH_MAX];
	struct stat st;

	if (!name)
		kt_fail(&err, KT_EUSAGE, "nothing to replay; give a file, a folder or an incident id (see --list)");
	if (name && (cf_is_case_folder(name) || (given.nothers > 0 && cf_is_named_json(name))))
		return replay_cases(setup, given.others - 1, given.nothers + 1);
	for (size_t i = 0; given.nothers > 0 && i <= given.nothers; i++) {
		const char *path = i ? given.others[i - 1] : name;

		if (!cf_is_pcap_file(path) && !cf_is_empty_file(path))
			kt_fail(&err, KT_EUSAGE,
				"%s is no uncompressed pcap or pcapng file; give one argument, or several files that "
				"are all network captures or all cases", path);
	}
	if (err.code || cf_reading_resolve(&given.reading, &err) || cf_filter_resolve(&given.filter, &err))
		return complain("", &err, KT_EXIT_USAGE);
	if (cf_is_failure_folder(name))
		return cf_load_cases_or_complain(&setup->suite, NULL, PROGRAM) ? KT_EXIT_USAGE
									       : replay_failure(setup, name);
	if (kw_is_dir(name) && kw_dir_each_segment(name, NULL, NULL, &err))
		return complain(name, &err, KT_EXIT_USAGE);
	if (kw_is_dir(name))
		return replay_recorded(setup, name, NULL);
	if (strcmp(name, "-") == 0 || stat(name, &st) == 0)
		return replay_file(setup, name);
	if (kw_incident_find(given.data, name, file, &err))
		return complain("", &err, KT_EXIT_USAGE);
	return replay_incident(setup, file);
}

int cf_command_replay(int argc, char **argv)
{
	struct cf_setup setup;
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	/* The first file says what the others are, so it must not be an empty one. */
	for (int i = 2; i < argc && cf_is_empty_file(argv[1]); i++) {
		char *empty = argv[1];

		argv[1] = argv[i];
		argv[i] = empty;
	}
	given.others = argv + 2;
	given.nothers = argc > 2 ? (size_t)argc - 2 : 0;
	status = cf_setup_open(&setup, given.data, given.profile, PROGRAM);
	if (status == 0)
		status = cf_setup_options(&setup, &given.target, PROGRAM);
	if (status == 0)
		status = given.list ? list_incidents() : replay_named(&setup, argc > 1 ? argv[1] : NULL);
	if (cf_setup_end_watch(&setup) == CF_TESTED_CRASHED && status != KT_EXIT_USAGE) {
		puts("fail: the broker went down during the replay");
		status = KT_EXIT_VERDICT;
	}
	cf_setup_fini(&setup);
	return status;
}
