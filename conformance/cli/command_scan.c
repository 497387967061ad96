/* scan: which record of a live topic would stop a consumer? */
#include <ctype.h>
#include <stdlib.h>
#include <time.h>

#include "conformance/cli/setup.h"
#include "conformance/inspect/export/extent.h"
#include "conformance/scan/follow.h"
#include "lib/client/login.h"
#include "lib/client/wait.h"
#include "lib/text/number.h"

#define PROGRAM "conformance scan"

enum { MS = 1000, NO_ISOLATION = -1, READ_UNCOMMITTED = 0 };

static const char *const isolation_levels[] = {"read_uncommitted", "read_committed", NULL};

static struct {
	const char *bootstrap, *topic, *from, *group, *incident;
	int partition, isolation;
	bool json, no_mask, keep_names, show_records, follow_origin, allow_empty, one_fetch;
	struct cf_schema_options schemas;
} given = {.partition = -1, .isolation = NO_ISOLATION};

static const struct kt_opt options[] = {
	KT_GROUP("What to read"),
	KT_STR('b', "bootstrap-server", "HOST:PORT", &given.bootstrap, "address of a broker in the cluster (required)"),
	KT_STR(0, "command-config", "FILE", &given.schemas.command_config,
	       "client properties for the brokers and the schema registry"),
	KT_STR('t', "topic", "NAME", &given.topic, "topic to scan (required)"),
	KT_INT(0, "partition", "N", &given.partition, 0, INT32_MAX, "scan only this partition"),
	KT_STR(0, "from", "OFFSET|TIME", &given.from,
	       "where to start: an offset, a time such as 2026-01-31T09:30:00Z, or a duration before now such as "
	       "90s, 15m, 2h or 7d. Notes describe the log at an offset, and compare its first record with "
	       "those before it; for one partition, they quote the start of its value"),
	KT_FLAG(0, "allow-empty", &given.allow_empty,
		"accept a quiet topic: exit with 0 if there is no record to check"),
	KT_STR(0, "group", "NAME", &given.group,
	       "start at this group's committed offsets as with --from, and print a kafka-consumer-groups.sh "
	       "command that moves the group past the first invalid records"),
	KT_FLAG(0, "one-fetch", &given.one_fetch,
		"read only about 1 MiB of each partition, as a consumer's next fetch does, instead of all up to "
		"its end"),
	KT_FLAG(0, "follow-origin", &given.follow_origin,
		"the topic has dead letters of Kafka Connect, Kafka Streams, a share group or Spring; check the "
		"original records that their headers point to"),
	KT_CHOICE(0, "isolation-level", "LEVEL", &given.isolation, isolation_levels,
		  "that of the consumers: read_committed ignores aborted transactions, and read_uncommitted also reads "
		  "open ones (default: check aborted transactions, and stop at an open one)"),
	KT_GROUP("Checks (by default, each record must have the topic's most common serialization format)"),
	CF_SCHEMA_OPTIONS(&given.schemas),
	KT_GROUP("Output"),
	KT_FLAG(0, "json", &given.json, "print one JSON document that lists every invalid record"),
	KT_RISKY_FLAG(0, "show-records", &given.show_records,
		      "print the key, value and headers of the record at the start offset, even if it is valid"),
	KT_STR(0, "to-incident", "FILE", &given.incident,
	       "also save the first invalid record with adjacent ones, or else what a consumer fetches at "
	       "--from or --group, as an incident file for 'fakebroker --incident'"),
	KT_RISKY_FLAG(
		0, "keep-names", &given.keep_names,
		"do not mask JSON names, which may be the keys of a map, or JSON words in capitals, which may be "
		"enums; nor, in an incident of valid records, the names of the topic and headers, or type headers"),
	KT_RISKY_FLAG(0, "no-mask", &given.no_mask, "do not mask keys, values and headers in the incident file"),
	KT_END};

static const struct kt_cli cli = {
	.program = PROGRAM,
	.options = options,
	.about = "Reads a topic up to its current end, and reports the records that a consumer cannot "
		 "deserialize, with the field and byte position of each error. It joins no group and commits nothing.",
	.examples = "conformance scan -b localhost:9092 --topic orders\n"
		    "conformance scan -b localhost:9092 --topic orders --from 2h\n"
		    "conformance scan -b localhost:9092 --topic orders --schema order.proto \\\n"
		    "    --to-incident bug.json\n"
		    "\n"
		    "conformance scan -b localhost:9092 --topic orders --group billing "
		    "--schema-registry http://localhost:8081\n"
		    "conformance scan -b localhost:9092 --topic orders --set record.validator.Utf8.part=headers",
	.common = "bootstrap-server command-config topic partition from group schema-registry schema to-incident",
	.exits =
		{
			[KT_EXIT_OK] = "no record is invalid",
			[KT_EXIT_VERDICT] = "a record is invalid",
			[KT_EXIT_USAGE] =
				"invalid usage, an unknown topic, an invalid schema, or an unwritable incident file",
			[KT_EXIT_ENGINE] = "the cluster cannot be reached, or denies access",
			[KT_EXIT_INCOMPLETE] =
				("no record is known to be invalid, but some were not checked or were probably "
				 "converted to text, or there is none to check"),
		},
};

/* ---- options ---- */

static bool parse_age(const char *text, int64_t *ms)
{
	static const char units[] = "smhd";
	static const int seconds[] = {1, 60, 3600, 86400};
	size_t n = strspn(text, "0123456789");
	const char *unit = n > 0 && n < 7 && text[n] && !text[n + 1] ? strchr(units, text[n]) : NULL;

	if (unit)
		*ms = (time(NULL) - strtoll(text, NULL, 10) * seconds[unit - units]) * MS;
	return unit;
}

/* ISO 8601. Without a zone it is UTC, like the times in the output. */
static bool parse_time(const char *text, int64_t *ms)
{
	static const char *const formats[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M",
					      "%Y-%m-%d %H:%M", "%Y-%m-%d"};
	struct tm tm = {0}, zone = {0};
	const char *rest = NULL;
	int fraction = 0, day;

	for (size_t i = 0; !rest && i < sizeof formats / sizeof *formats; i++)
		rest = strptime(text, formats[i], memset(&tm, 0, sizeof tm));
	if (rest && *rest == '.')
		for (int scale = MS / 10; isdigit((unsigned char)*++rest); scale /= 10)
			fraction += (*rest - '0') * scale;
	if (rest && *rest)
		rest = strptime(rest, "%z", &zone);
	day = tm.tm_mday;
	*ms = (timegm(&tm) - zone.tm_gmtoff) * MS + fraction;
	/* timegm() turns February 30 into a day of March. */
	return rest && !*rest && tm.tm_mday == day;
}

static int read_options(struct cf_scan *scan, struct kt_err *err)
{
	if (!given.bootstrap || !given.topic)
		return kt_fail(err, KT_EUSAGE, "needs --bootstrap-server and --topic");
	if (strlen(given.topic) > CF_TOPIC_NAME_MAX)
		return kt_fail(err, KT_EUSAGE,
			       "--topic: the topic name is longer than the "
			       "limit of %d bytes",
			       CF_TOPIC_NAME_MAX);
	if (given.from && given.group)
		return kt_fail(err, KT_EUSAGE, "--from and --group both set the start position; give only one");
	if (given.follow_origin && given.group)
		return kt_fail(
			err, KT_EUSAGE,
			"--follow-origin cannot be combined with --group, because a consumer is already past its "
			"dead letters; choose them with --from");
	if ((given.no_mask || given.keep_names) && !given.incident)
		return kt_fail(err, KT_EUSAGE, "%s needs --to-incident", given.no_mask ? "--no-mask" : "--keep-names");
	if (given.incident && strcmp(given.incident, "-") == 0)
		return kt_fail(
			err, KT_EUSAGE,
			"--to-incident needs a file name, not \"-\", because the report goes to standard output");
	if (given.incident && cf_incident_may_overwrite(given.incident, err))
		return err->code;
	if (!given.from || kt_parse_int(given.from, 0, INT64_MAX, &scan->offset, NULL) == 0)
		return 0;
	if (!parse_age(given.from, &scan->time_ms) && !parse_time(given.from, &scan->time_ms))
		return kt_fail(err, KT_EUSAGE,
			       "--from: '%s' is not an offset, a time such as 2026-01-31T09:30:00Z, or a "
			       "duration such as 15m",
			       given.from);
	scan->time_ms = scan->time_ms > 0 ? scan->time_ms : 0;
	return 0;
}

/* ---- the scan ---- */

static int write_incident(const struct cf_scan *scan, struct kt_err *err)
{
	enum cf_masking masking = cf_masking_of(given.no_mask, given.keep_names);
	const struct kt_list no_configs = {0};
	json_t *incident = NULL, *notes = NULL, *note;
	struct cf_asked asked;
	size_t i;

	if (cf_asked_init(&asked, NULL, &no_configs, -1, err) == 0 &&
	    cf_excerpt_finish(scan->excerpt, "cannot write the incident file", err) == 0)
		incident = cf_excerpt_to_incident(scan->excerpt, &asked, &no_configs, masking, err);
	/* A script that has saved an invalid record finds the kept offsets in the file. */
	if (incident &&
	    kt_json_write_mode(given.incident, incident, JSON_INDENT(2), cf_incident_mode(masking), err) == 0 &&
	    (!given.json || scan->excerpt->offset >= 0))
		notes = cf_incident_notes(scan->excerpt, incident, masking, given.incident);
	json_array_foreach (notes, i, note)
		cf_scan_report_note(scan->report, "%s", json_string_value(note));
	if (scan->excerpt->offset >= 0)
		snprintf(scan->report->saved, sizeof scan->report->saved, "the batches at offset %lld of partition %d",
			 (long long)scan->excerpt->offset, (int)scan->excerpt->origin.partition);
	json_decref(notes);
	json_decref(incident);
	return err->code;
}

static bool is_interrupted(const void *unused)
{
	(void)unused;
	return cf_interrupted;
}

static int run(struct cf_scan *scan, struct kt_err *err)
{
	const struct cf_scan_totals *totals = &scan->totals;
	struct cf_scan_report report;
	bool written = false;

	cf_catch_signals();
	kc_cancel_waits_if(is_interrupted, NULL);
	cf_scan_report_begin(&report, scan->payloads, given.topic,
			     (struct cf_scan_group){given.group, given.bootstrap, given.schemas.command_config},
			     given.json);
	scan->report = &report;
	if (given.follow_origin)
		cf_scan_follow_origins(scan);
	else
		cf_scan_run(scan);
	if (scan->excerpt && scan->excerpt->found)
		written = write_incident(scan, err) == 0;
	else if (scan->excerpt)
		cf_scan_report_note(
			&report, "there is no invalid record to write to %s%s", given.incident,
			scan->offset >= 0 || scan->group
				? ", and no batch at the position, which is at the end of the log or outside it"
				: "; to save a consumer's position, give --group, or --partition and --from OFFSET");
	cf_scan_report_end(&report, totals, written ? given.incident : NULL);
	if (err->code) {
		snprintf(err->path, sizeof err->path, "--to-incident");
		return KT_EXIT_USAGE;
	}
	return totals->invalid				 ? KT_EXIT_VERDICT
	       : totals->incomplete || totals->unchecked ? KT_EXIT_INCOMPLETE
							 : KT_EXIT_OK;
}

int cf_command_scan(int argc, char **argv)
{
	static struct cf_payloads payloads;
	static struct cf_excerpt excerpt = {.offset = -1, .only_partition = -1, .payloads = &payloads};
	static struct kc_login login;
	static struct cf_leaders leaders = {.login = &login, .interrupted = &cf_interrupted};
	static struct cf_scan scan = {.leaders = &leaders,
				      .offset = -1,
				      .time_ms = -1,
				      .payloads = &payloads,
				      .interrupted = &cf_interrupted};
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	scan.topic.name = given.topic;
	scan.read_committed = given.isolation != READ_UNCOMMITTED;
	scan.checks_aborted = given.isolation == NO_ISOLATION;
	scan.partition = given.partition;
	scan.allows_empty = given.allow_empty;
	scan.reads_one_fetch = given.one_fetch;
	scan.group = given.group;
	scan.shows_records = given.show_records;
	scan.excerpt = given.incident ? &excerpt : NULL;
	if (read_options(&scan, &err) || cf_login_load(&login, given.schemas.command_config, &err) ||
	    cf_checks_open(&payloads.checks, &given.schemas, &err))
		status = KT_EXIT_USAGE;
	else if (kc_cluster_open(given.bootstrap, CF_SCAN_CLIENT_ID, &login, kc_now_ms() + KC_BOOTSTRAP_MS,
				 &scan.topic.cluster, &err) ||
		 cf_scan_open(&scan, &err))
		status = kt_exit_of(&err);
	else
		status = run(&scan, &err);
	if (err.code)
		kt_complain(PROGRAM, &err);
	cf_scan_fini(&scan);
	cf_leaders_fini(&leaders);
	cf_excerpt_fini(&excerpt);
	cf_payloads_fini(&payloads);
	kc_cluster_free(scan.topic.cluster);
	kc_login_fini(&login);
	return status;
}
