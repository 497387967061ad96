/* inspect: what lies in a file, and the first byte that is wrong. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conformance/cli/command.h"
#include "conformance/cli/inspect_incident.h"
#include "conformance/cli/inspect_workload.h"
#include "conformance/cli/reading.h"
#include "conformance/inspect/deferred.h"
#include "conformance/inspect/file.h"
#include "conformance/inspect/indexes.h"
#include "conformance/inspect/poison.h"
#include "conformance/inspect/summary.h"
#include "conformance/inspect/value.h"
#include "conformance/inspect/verdict.h"
#include "conformance/pcap/related.h"

#define PROGRAM "conformance inspect"

enum { OUTPUT_BUFFER = 64 << 10, DEPTH_MAX = 4 };

static struct {
	bool json, full, brief, quiet, show_secrets, no_mask, keep_names, merge;
	const char *release, *topic, *incident, *workload;
	struct kt_list configs;
	json_t *log_dirs; /* in or below the arguments */
	int64_t now;
	struct cf_reading_options reading;
	struct cf_asked asked;
	struct cf_filter_options pcap;
	char **captures; /* the arguments that are read as one capture */
	size_t ncaptures;
	struct cf_excerpt excerpt;
	struct cf_schema_options schemas;
} given = {.now = -1, .excerpt.offset = -1, .excerpt.only_partition = -1};

static struct cf_payloads payloads;
static struct cf_recorded recorded = {.keeps_first = true}; /* for --to-incident */

/* The evidence in all arguments together. */
static struct {
	size_t inputs, directories, batches, records;
	char first_fault[sizeof ((struct cf_inspector *)0)->first];
} checked;

static const struct kt_opt options[] = {
	KT_GROUP("Input type (by default, detected from the file's name and content)"),
	CF_READING_OPTIONS(&given.reading),
	KT_STR('t', "topic", "NAME", &given.topic, "topic that the data comes from. Records of __cluster_metadata, "
						 "__consumer_offsets, __transaction_state and __share_group_state are "
						 "decoded. When schemas are checked, the topic determines the schema "
						 "registry subjects"),
	KT_GROUP("Predicting Kafka's behaviour"),
	KT_STR(0, "release", "R", &given.release,
	       "Kafka release, 3.9 to 4.4 (default: 4.4). With --release or --topic-config, the full Produce response "
	       "is predicted for every batch. Without them, only the error code is predicted, and batches from a "
	       "broker's log get no prediction. With --release, a request version that the release has removed is "
	       "an error. A log directory's stored configs and feature levels are checked for this release, "
	       "which may then be as old as 3.0"),
	KT_LIST(0, "topic-config", "NAME=VALUE", &given.configs, "a topic config, such as cleanup.policy=compact; may "
		"be repeated"),
	KT_INT64(0, "now", "MS", &given.now, 0, INT64_MAX,
		 "broker time for timestamps and retention, in ms since 1970 (default: a capture's own, or now)"),
	KT_GROUP("Checking keys, values and headers"),
	CF_SCHEMA_OPTIONS(&given.schemas),
	KT_STR(0, "command-config", "FILE", &given.schemas.command_config, "client properties for the schema registry"),
	KT_GROUP("Network captures"),
	CF_FILTER_OPTIONS(&given.pcap),
	KT_FLAG(0, "merge", &given.merge, "read all captures as one (default: only those that share a connection)"),
	KT_GROUP("Output"),
	KT_FLAG(0, "brief", &given.brief, "print only one line for each valid batch or request/response pair"),
	KT_FLAG(0, "quiet", &given.quiet, "print only invalid batches, invalid requests and responses, and "
					  "the summary"),
	KT_FLAG(0, "full", &given.full, "do not truncate long keys and values"),
	KT_RISKY_FLAG(0, "show-secrets", &given.show_secrets, "do not mask SASL tokens and sensitive configs"),
	KT_FLAG(0, "json", &given.json,
		"print JSON: one document for each file, and one for a log directory"),
	KT_GROUP("Sharing"),
	KT_STR(0, "to-incident", "FILE", &given.incident,
	       "save the first invalid batch or frame, or else a capture's first rejection, as an incident file for "
	       "`conformance replay`; - is standard output"),
	KT_STR(0, "to-workload", "FILE", &given.workload, "derive a workload from captures or request logs"),
	KT_INT64(0, "offset", "N", &given.excerpt.offset, 0, INT64_MAX,
		 "describe what a consumer fetches at this offset; --to-incident then saves that instead"),
	KT_INT(0, "partition", "N", &given.excerpt.only_partition, 0, INT32_MAX, "partition of the batch at --offset"),
	KT_RISKY_FLAG(0, "keep-names", &given.keep_names,
		"do not mask type headers, words in capitals, or names of JSON members and headers, in an incident"),
	KT_RISKY_FLAG(0, "no-mask", &given.no_mask,
		"write the original bytes to the incident file, instead of masking user data such as keys and values"),
	KT_END
};

static const struct kt_cli cli = {
	.program = PROGRAM, .args = "FILE...", .min_args = 1, .max_args = -1, .options = options,
	.about = "Decodes Kafka data, shows each field with its byte position, and finds the first invalid byte. "
		 "For a log or an error message, it quotes each cause and prints the next command. "
		 "FILE can also be a broker's log directory or any file in it; a pcap or pcapng capture, also in "
		 "rotated files; batches, requests or responses, in binary or as text such as a hex dump; with a "
		 "schema option, one record value; kafka-dump-log output; an incident or test case file; or a failure "
		 "folder from `conformance run --out`. Use - for standard input. Byte positions marked ~ refer to "
		 "decompressed data. For a damaged log directory, the summary gives the cause, its effect on Kafka, "
		 "and the repair. If a broker has several log directories, pass them all in one command.",
	.examples =
		"conformance inspect server.log\n"
		"conformance inspect /var/lib/kafka --quiet\n"
		"conformance inspect /var/lib/kafka/orders-0 --to-incident bug.json\n"
		"conformance inspect orders.pcap --brief\n"
		"conformance inspect broker-*.pcap --to-workload ours.json\n"
		"\n"
		"conformance inspect /var/lib/kafka/orders-0/00000000000000000000.log --brief\n"
		"conformance inspect /var/lib/kafka/orders-0 --quiet --schemas schemas/\n"
		"conformance inspect incident.json\n"
		"conformance inspect out/failures/records.crc.mismatch@v9\n"
		"conformance inspect orders.pcap --exchange 17\n"
		"xxd -p response.bin | conformance inspect - --response Fetch:12",
	.common = "stored produced release topic-config brief quiet json to-incident to-workload",
	.exits = {
		[KT_EXIT_OK] = "the input is valid, or the incident or workload was written",
		[KT_EXIT_VERDICT] = "a file or directory contains invalid data, or a capture shows that the broker "
				    "rejected a batch for its content",
		[KT_EXIT_USAGE] = "invalid usage, an unreadable file, a file whose type cannot be detected, or a log "
				  "without a known error message",
		[KT_EXIT_INCOMPLETE] = "no invalid data was found, but the input is empty or incomplete, some records "
				       "could not be checked, a response shows another rejection, or the input has "
				       "only error messages",
	},
};

/* ---- one file ---- */

static int check_options(const struct cf_input *input, struct kt_err *err)
{
	if (input->kind != CF_IN_PCAP)
		return cf_filter_refuse(&given.pcap, err);
	if (given.reading.hint.kind)
		return kt_fail(err, KT_EUSAGE,
			       "is a network capture, so --request, --response, --stored and --produced do not apply");
	return 0;
}

static struct cf_inspector new_inspector(const char *file)
{
	struct cf_inspector inspector = cf_reading_inspector(&given.reading);

	cf_asked_of_file(&given.asked, file);
	inspector.tree = (struct cf_tree){.out = given.incident ? NULL : stdout,
					  .json = given.json, .full = given.full};
	inspector.shows_secrets = given.show_secrets;
	inspector.quiet = given.quiet || given.incident || given.excerpt.offset >= 0;
	inspector.records = !given.brief && !inspector.quiet;
	inspector.asked = &given.asked;
	inspector.format = cf_record_format_of(kw_str(given.topic ? given.topic : given.asked.topic));
	inspector.partition = kw_crc32c((uint32_t)given.asked.partition, given.asked.topic, strlen(given.asked.topic));
	if (!kw_log_partition_of(file, inspector.origin.topic, &inspector.origin.partition))
		inspector.origin = (struct cf_partition_name){.partition = -1};
	if (given.topic)
		snprintf(inspector.origin.topic, sizeof inspector.origin.topic, "%s", given.topic);
	inspector.payloads = &payloads;
	inspector.progress = isatty(STDERR_FILENO) ? cf_print_progress : NULL;
	inspector.recorded = given.incident && !cf_is_broker_file(file) ? &recorded : NULL;
	if (given.incident || given.excerpt.offset >= 0)
		inspector.visitor = cf_excerpt_visitor(&given.excerpt, given.incident != NULL);
	cf_excerpt_enter(&given.excerpt, file);
	return inspector;
}

/* With --json, a file that cannot be read gets a document too. `log` is NULL unless it is an unknown message. */
static void show_error(const char *file, const struct cf_error_log *log, const struct kt_err *err)
{
	struct cf_tree tree = {.out = given.json ? stdout : NULL, .json = true};
	char line[1280];

	cf_tree_open(&tree, &(struct cf_place){.none = true}, file, NULL);
	cf_tree_note(&tree, "error", "%s", kt_err_line(err, line, sizeof line));
	if (log && !given.incident)
		cf_error_log_show(log, given.json ? &tree : &(struct cf_tree){.out = stdout});
	cf_tree_close(&tree);
	fflush(stdout);
}

static int complain(const char *file, struct kt_err *err)
{
	if (!err->file[0])
		snprintf(err->file, sizeof err->file, "%s", file);
	kt_complain(PROGRAM, err);
	return KT_EXIT_USAGE;
}

/* An incident's own schemas apply unless others are given. */
static int inspect_input(struct cf_inspector *inspector, struct cf_input *input, struct kt_err *err)
{
	const struct cf_schema_options carried = {.schemas = input->path};
	bool carries = input->kind == CF_IN_DOCUMENT && json_object_get(input->document.root, "schemas") &&
		       !cf_schema_options_given(&given.schemas) && !given.incident && strcmp(input->path, "-") != 0;

	if (carries && cf_checks_open(&payloads.checks, &carried, err))
		return err->code;
	inspector->repeats = input->kind == CF_IN_PCAP || input->kind == CF_IN_DOCUMENT;
	if (!given.incident && payloads.checks.n == 0)
		memset(payloads.census, 0, sizeof payloads.census);
	payloads.census[CF_VALUES].has_schemas = payloads.checks.catalog && !payloads.checks.catalog->untagged.schema;
	if (given.ncaptures && input->path == given.captures[0]) {
		input->others = given.captures + 1;
		input->nothers = given.ncaptures - 1;
	}
	cf_inspect_input(inspector, input, &given.pcap.filter, err);
	cf_poison_note_outliers(inspector);
	if (carries)
		cf_checks_fini(&payloads.checks);
	return err->code;
}

/* Returns false if the input had nothing to check. */
static bool count_evidence(const struct cf_inspector *inspector, const struct cf_input *input)
{
	bool has_data = inspector->batches || inspector->nrecords || inspector->frames || inspector->incomplete ||
			(input->kind == CF_IN_BESIDE && input->stream.window.n);

	has_data &= input->kind != CF_IN_ERRORS;
	checked.inputs += has_data || cf_is_broker_file(input->path); /* Kafka leaves empty segments and indexes */
	checked.batches += inspector->batches;
	checked.records += inspector->nrecords;
	if (inspector->faults && !*checked.first_fault)
		memcpy(checked.first_fault, inspector->first, sizeof checked.first_fault);
	return has_data;
}

/* `verdict` is that of the file's directory, or NULL for a file that was named. --quiet omits an intact file only in
 * a directory. */
static int inspect_file(const char *file, int64_t *log_end, const struct cf_verdict *verdict)
{
	struct cf_inspector inspector = new_inspector(file);
	struct cf_deferred deferred = {.faults = &inspector.faults};
	bool is_listed = !verdict || !given.quiet || given.json || given.incident;
	struct kt_err err = {0};
	struct cf_input input;
	size_t progress = 0;
	bool is_empty;

	/* No consumer reads a segment that is being deleted or replaced. */
	if (verdict && given.excerpt.offset >= 0 && *kw_log_name_parse(file).state)
		inspector.visitor = (struct cf_visitor){0};
	inspector.progress_arg = &progress;
	inspector.log_end = log_end;
	inspector.file_faults = verdict ? verdict->file_faults : NULL;
	if (cf_input_open(&input, file, &given.reading.hint, &err) && cf_has_vanished(verdict, file)) {
		cf_input_fini(&input);
		return KT_EXIT_OK;
	}
	if (!given.reading.hint.kind && !given.incident)
		cf_input_try_value(&input, &inspector, &err);
	if (!is_listed)
		inspector.tree.out = cf_deferred_open(&deferred);
	if (err.code || check_options(&input, &err))
		show_error(file, input.is_unknown_text ? &input.errors : NULL, &err);
	else
		inspect_input(&inspector, &input, &err);
	is_empty = !count_evidence(&inspector, &input);
	if (input.kind == CF_IN_ERRORS)
		snprintf(inspector.note, sizeof inspector.note, "%llu known error message%s, explained above",
			 (unsigned long long)input.errors.messages, input.errors.messages == 1 ? "" : "s");
	inspector.incomplete |= input.kind != CF_IN_DOCUMENT && inspector.rejections;
	cf_input_fini(&input);
	is_listed |= err.code || inspector.faults || inspector.incomplete || inspector.unchecked || *inspector.note;
	cf_deferred_close(&deferred, is_listed);
	if (given.json)
		putchar('\n');
	if (progress)
		fputs("\r\033[K", stderr);
	if (err.code)
		return complain(file, &err);
	if (is_listed && !given.json && !given.incident)
		cf_print_summary(&inspector, file, is_empty);
	inspector.incomplete |= inspector.unchecked > 0;
	return inspector.faults ? KT_EXIT_VERDICT : inspector.incomplete ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}

/* ---- several files ---- */

struct totals {
	struct cf_directory_summary summary;
	int worst, depth;
	int64_t log_end;   /* of the current directory */
	struct cf_verdict *verdict; /* of the directory that holds the partitions */
};

/* Of several files: what is wrong tells more than what is missing, and a file that cannot be read most. */
static int badness(int status)
{
	return status == KT_EXIT_INCOMPLETE ? 1 : 2 * status;
}

static void worsen(struct totals *totals, int status)
{
	if (totals->verdict && status != KT_EXIT_OK && status != KT_EXIT_VERDICT && status != KT_EXIT_INCOMPLETE)
		totals->verdict->is_incomplete = true;
	if (badness(status) > badness(totals->worst))
		totals->worst = status;
}

static void count(struct totals *totals, int status)
{
	totals->summary.files++;
	totals->summary.invalid += status == KT_EXIT_VERDICT;
	totals->summary.unreadable += status == KT_EXIT_USAGE;
	worsen(totals, status);
}

static bool is_live_segment(const char *path)
{
	struct kw_log_name name = kw_log_name_parse(path);
	char topic[NAME_MAX + 1];
	int32_t partition;

	return name.type == KW_FILE_SEGMENT && name.base_offset >= 0 && !*name.state &&
	       kw_log_partition_of(path, topic, &partition);
}

static bool is_running(const struct totals *totals)
{
	return totals->verdict && totals->verdict->broker.shutdown == KW_SHUTDOWN_RUNNING;
}

/* A running broker writes temporary files and deletes others. */
static int inspect_plain_file(void *arg, const char *path)
{
	struct totals *totals = arg;

	if (kw_is_regular_file(path) && cf_is_broker_file(path) && !cf_is_companion(path) &&
	    !(is_running(totals) && *kw_log_name_parse(path).state))
		count(totals, inspect_file(path, is_live_segment(path) ? &totals->log_end : NULL, totals->verdict));
	return 0;
}

static void inspect_files(struct totals *totals, const char *dir)
{
	struct kt_err err = {0};

	totals->log_end = 0;
	if (kw_dir_each(dir, inspect_plain_file, totals, &err) && !cf_has_vanished(totals->verdict, dir))
		count(totals, complain(dir, &err));
}

/* The directories that end with -delete or -stray count as the broker's own files. */
static bool is_partition(const char *dir, const struct cf_verdict *above)
{
	char topic[NAME_MAX + 1];
	int32_t index;

	if (kw_is_discarded(dir))
		return false;
	if (above && above->broker.shutdown != KW_SHUTDOWN_UNKNOWN)
		return kw_log_partition_parse(dir, topic, &index);
	return kw_dir_each_segment(dir, NULL, NULL, NULL) == 0;
}

static void inspect_partition(struct totals *totals, const char *dir)
{
	struct kt_err err = {0};

	inspect_files(totals, dir);
	if (!given.incident && cf_verdict_add_partition(totals->verdict, dir, &err) &&
	    !cf_has_vanished(totals->verdict, dir))
		worsen(totals, complain(dir, &err));
}

static void show_verdict(struct totals *totals, const char *dir, bool whole)
{
	json_t *json = cf_verdict_json(totals->verdict, whole);
	size_t damaged = cf_verdict_count_damaged(json);
	char name[PATH_MAX];

	snprintf(name, sizeof name, "%s", dir);
	kt_clean(name);
	totals->summary.damaged += damaged;
	cf_directory_summary_add(&totals->summary, &totals->verdict->broker);
	worsen(totals, damaged ? KT_EXIT_VERDICT : KT_EXIT_OK);
	worsen(totals, json_is_true(json_object_get(json, "complete")) ? KT_EXIT_OK : KT_EXIT_INCOMPLETE);
	checked.directories++;
	if (!given.json)
		cf_verdict_print(stdout, json);
	json = json_pack("{s:s, s:s, s:[], s:o}", "name", name, "text", "log directory", "fields", "verdict", json);
	if (given.json && json_dumpf(json, stdout, JSON_COMPACT) == 0)
		putchar('\n');
	json_decref(json);
}

static void inspect_tree(struct totals *totals, const char *dir);

/* Only root can read lost+found. The verdict reports it. */
static int inspect_subdirectory(void *arg, const char *path)
{
	struct totals *totals = arg;

	if (!kw_is_dir(path) || totals->depth >= DEPTH_MAX || strcmp(basename(path), "lost+found") == 0)
		return 0;
	if (is_running(totals) && !fnmatch("*.*-delete", basename(path), 0))
		return 0;
	if (is_partition(path, totals->verdict))
		inspect_partition(totals, path);
	else
		inspect_tree(totals, path);
	return 0;
}

static struct cf_verdict new_verdict(void)
{
	return (struct cf_verdict){.broker = {.now = given.asked.now, .overrides = &given.configs,
					      .log_dirs = given.log_dirs, .checks_access = true,
					      .release = given.asked.node_release},
				   .needs_metadata = given.release != NULL,
				   .file_faults = json_object()};
}

static void inspect_tree(struct totals *totals, const char *dir)
{
	struct cf_verdict verdict = new_verdict(), *outer = totals->verdict;

	totals->verdict = &verdict;
	totals->depth++;
	if (kw_broker_open(&verdict.broker, dir, &verdict.err) && !is_running(totals))
		worsen(totals, complain(dir, &verdict.err));
	kw_dir_each(dir, inspect_subdirectory, totals, NULL);
	inspect_files(totals, dir);
	if (!given.incident && (verdict.partitions || verdict.broker.shutdown != KW_SHUTDOWN_UNKNOWN))
		show_verdict(totals, dir, true);
	totals->depth--;
	totals->verdict = outer;
	cf_verdict_fini(&verdict);
}

/* The log directory of the last partition that was named. Its files are read once for DIR/topic-*. */
static struct cf_verdict enclosing;

static void inspect_named_partition(struct totals *totals, const char *dir)
{
	char root[PATH_MAX];

	kw_broker_dir_of(dir, root);
	if (strcmp(root, enclosing.broker.dir) != 0) {
		cf_verdict_fini(&enclosing);
		enclosing = new_verdict();
		kw_broker_open(&enclosing.broker, root, &enclosing.err);
	}
	json_array_clear(enclosing.partitions);
	enclosing.is_incomplete = false;
	totals->verdict = &enclosing;
	if (enclosing.err.code && !is_running(totals))
		worsen(totals, complain(dir, &enclosing.err));
	inspect_partition(totals, dir);
	if (!given.incident &&
	    (json_array_size(enclosing.partitions) || enclosing.broker.shutdown != KW_SHUTDOWN_UNKNOWN))
		show_verdict(totals, dir, false);
}

static int inspect_directory(const char *path)
{
	struct totals totals = {0};
	struct kt_err err = {0};

	if (is_partition(path, NULL))
		inspect_named_partition(&totals, path);
	else
		inspect_tree(&totals, path);
	if (totals.summary.files == 0) {
		kt_fail(&err, KT_ETYPE,
			"is a directory that contains neither Kafka log files nor the result.json of a failed case");
		show_error(path, NULL, &err);
		return complain(path, &err);
	}
	if (!given.json && !given.incident)
		cf_print_directory_summary(&totals.summary, path);
	return totals.worst;
}

/* status is that of the inspection. */
static int report_excerpt(int status)
{
	struct cf_incident_request request = {.file = given.incident,
					      .json = given.json,
					      .masking = cf_masking_of(given.no_mask, given.keep_names),
					      .release = given.release,
					      .configs = &given.configs,
					      .asked = &given.asked,
					      .excerpt = &given.excerpt,
					      .recorded = &recorded,
					      .first_fault = checked.first_fault};
	struct kt_err err = {0};

	status = cf_inspect_report_excerpt(&request, status, &err);
	if (err.code)
		complain(given.incident ? "--to-incident" : "--offset", &err);
	return status;
}

/* The exit code of a run that found nothing. */
static int require_evidence(void)
{
	const char *missing = NULL;
	char text[400];

	if (checked.inputs == 0 && checked.directories == 0)
		missing = "the input has no data to check";
	else if (payloads.checks.n > 0 && checked.records == 0)
		missing = "the input has 0 records, so no key or value was checked";
	else if (payloads.checks.n > 0 && !payloads.has_validated)
		missing = "the validators applied to 0 records; check their option 'topics'";
	else if (cf_checks_lack_headers(&payloads.checks, NULL, text, sizeof text))
		missing = text;
	else if (given.configs.n > 0 && checked.batches == 0 && checked.directories == 0)
		missing = "the input has 0 batches, so --topic-config was not applied";
	if (!missing)
		return KT_EXIT_OK;
	fflush(stdout);
	fprintf(stderr, PROGRAM ": inconclusive: %s\n", missing);
	return KT_EXIT_INCOMPLETE;
}

static int resolve_options(char **paths, int n, struct kt_err *err)
{
	for (int i = 0; i < n && cf_is_early_release(given.release); i++)
		if (!kw_is_dir(paths[i]) || cf_is_failure_folder(paths[i]) || given.incident)
			return kt_fail(err, KT_EUSAGE, "--release: before 3.9, only log directories can be checked");
	given.pcap.filter.brief = given.brief && !given.incident;
	if (cf_filter_resolve(&given.pcap, err))
		return err->code;
	if (given.topic && !cf_record_format_of(kw_str(given.topic)) && !cf_schema_options_given(&given.schemas))
		return kt_fail(err, KT_EUSAGE,
			       "--topic \"%s\" needs a schema option such as --schema-registry; only Kafka's internal "
			       "topics can be decoded without one", given.topic);
	if (given.workload && (given.incident || given.json || given.topic || given.excerpt.offset >= 0))
		return kt_fail(err, KT_EUSAGE, "only --port and --merge apply to --to-workload");
	if (!given.incident && (given.no_mask || given.keep_names))
		return kt_fail(err, KT_EUSAGE, "--keep-names and --no-mask need --to-incident");
	if (given.excerpt.only_partition >= 0 && given.excerpt.offset < 0)
		return kt_fail(err, KT_EUSAGE, "--partition needs --offset");
	if (given.incident && cf_incident_may_overwrite(given.incident, err))
		return err->code;
	given.excerpt.payloads = &payloads;
	if (cf_reading_resolve(&given.reading, err) || cf_checks_open(&payloads.checks, &given.schemas, err))
		return err->code;
	return cf_asked_init(&given.asked, given.release, &given.configs, given.now, err);
}

static void inspect_arguments(struct totals *totals, char **paths, size_t n)
{
	size_t *counts = calloc(n, sizeof *counts);

	if (!counts || !cf_pcap_group_files(paths, n, given.merge, counts)) {
		fputs(PROGRAM ": out of memory\n", stderr);
		exit(KT_EXIT_ENGINE);
	}
	for (size_t i = 0; i < n; i += counts[i]) {
		bool is_log_dir = kw_is_dir(paths[i]) && !cf_is_failure_folder(paths[i]);

		given.captures = paths + i;
		given.ncaptures = counts[i];
		count(totals, is_log_dir ? inspect_directory(paths[i]) : inspect_file(paths[i], NULL, NULL));
	}
	free(counts);
}

int cf_command_inspect(int argc, char **argv)
{
	static char buffer[OUTPUT_BUFFER];
	struct totals totals = {0};
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	if (resolve_options(argv + 1, argc - 1, &err)) {
		kt_complain(PROGRAM, &err);
		return KT_EXIT_USAGE;
	}
	if (given.workload)
		return cf_inspect_to_workload(given.workload, argv + 1, argc - 1, &given.pcap.filter, given.merge);
	if (!isatty(STDOUT_FILENO))
		setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
	given.log_dirs = json_object();
	for (int i = 1; i < argc; i++)
		kw_find_log_dirs(argv[i], DEPTH_MAX - 1, given.log_dirs);
	inspect_arguments(&totals, argv + 1, (size_t)argc - 1);
	if (payloads.checks.n > 0 && !given.json && !given.incident)
		cf_formats_print(stdout, payloads.census);
	if (totals.worst == KT_EXIT_OK && !given.incident)
		totals.worst = require_evidence();
	status = totals.worst;
	if ((given.incident || given.excerpt.offset >= 0) && status != KT_EXIT_USAGE)
		status = report_excerpt(status);
	cf_excerpt_fini(&given.excerpt);
	cf_recorded_fini(&recorded);
	cf_payloads_fini(&payloads);
	cf_verdict_fini(&enclosing);
	json_decref(given.log_dirs);
	return status;
}
