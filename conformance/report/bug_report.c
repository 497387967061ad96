#include "conformance/report/bug_report.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/clients.h"
#include "conformance/base/match.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/report/markdown.h"
#include "conformance/report/priorities.h"
#include "conformance/report/program.h"
#include "conformance/run/result/consumers.h"
#include "conformance/run/result/evidence.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/report/wording.h"
#include "conformance/run/session/verb_table.h"
#include "lib/text/file.h"

enum { MAX_TABLE_ROWS = 40, CELL_SIZE = 700 };

struct report {
	json_t *result, *cause;
	json_t *row; /* of the case that it describes; owned */
	char file[NAME_MAX];
	const struct cf_case *cas; /* NULL for a failure of the set-up or of an invariant */
	char *program;		   /* or NULL */
};

static json_t *find_row(json_t *result, json_t *id)
{
	return json_is_string(id) ? cf_find_by(json_object_get(result, "cases"), "id", json_string_value(id)) : NULL;
}

/* A case with a secret counts as unknown, so that its report is made from the redacted row alone. */
static const struct cf_case *unless_secret(const struct cf_case *cas)
{
	json_t *redacted = cf_redact_take(json_incref(cas->doc.root));
	bool is_clean = json_equal(redacted, cas->doc.root);

	json_decref(redacted);
	return is_clean ? cas : NULL;
}

static const struct cf_case *find_case(const struct cf_suite *suite, json_t *row)
{
	for (size_t i = 0; i < suite->ncases; i++)
		if (strcmp(suite->cases[i]->id, cf_text(row, "case")) == 0)
			return unless_secret(suite->cases[i]);
	return NULL;
}

/* A case with an instance for each version shows its bug in Java only in a version that Java sends. */
static bool affects_java(json_t *result, json_t *row)
{
	json_t *offered = json_object_get(cf_at(result, "target.apis"), cf_text(row, "api"));
	json_t *transactions = json_object_get(cf_at(result, "target.features"), "transaction.version");
	int api = kw_api_key(cf_text(row, "api")), level = (int)cf_integer(transactions, "finalized", 0);

	return api < 0 || cf_client_version(CF_CLIENT_JAVA, api, level) < 0 ||
	       cf_client_sends(CF_CLIENT_JAVA, api, (int)cf_integer(row, "version", -1),
			       (int)json_integer_value(json_array_get(offered, 1)), level);
}

/* The example's view (row_view.h) for a cause that has not decided it. Such a report shares the case's folder. */
static void choose_difference(struct report *report, const struct cf_suite *suite)
{
	json_t *row = find_row(report->result, cf_at(report->cause, "cases[0]")), *views = cf_row_views(row), *view;
	size_t i;

	json_array_foreach (views, i, view) {
		if (report->row || cf_row_kind(view) != cf_row_kind(report->cause) ||
		    strcmp(cf_text(view, "field"), cf_text(report->cause, "field")) != 0 ||
		    (json_int_t)json_array_size(json_object_get(view, "steps")) != cf_integer(report->cause, "step", 0))
			continue;
		report->row = json_incref(view);
		snprintf(report->file, sizeof report->file, CF_FURTHER_REPORT_FILE, i + 1);
	}
	report->row = report->row ? report->row : json_incref(row);
	report->cas = find_case(suite, row);
	json_decref(views);
}

/* The program of a case ends at its first failed step. Of the ledger's checks, it has only a reader's of the values. */
static bool has_program(json_t *row)
{
	json_t *first = cf_at(row, "differences[0]");
	bool is_read = cf_step_row_has(cf_row_decisive_step(row), CF_VERB_COMPARES_RECORDS) &&
		       strstr(cf_text(row, "field"), "value");

	if (cf_kinds[cf_row_kind(row)].spares_java)
		return false;
	return !first || ((is_read || !cf_flag(first, "ledger")) && cf_row_kind(first) == cf_row_kind(row) &&
			  strcmp(cf_text(first, "field"), cf_text(row, "field")) == 0);
}

/* Describes the first case of the cause that has a program, or else the example. The outcomes of consumers hold
 * only for the example's batch. */
static void choose_case(struct report *report, const struct cf_suite *suite)
{
	json_t *id;
	size_t i;

	json_array_foreach (json_object_get(report->cause, "cases"), i, id) {
		json_t *row = find_row(report->result, id);
		const struct cf_case *cas = find_case(suite, row);

		if (cas && !cf_row_is_crash(row) && cf_row_kind(row) == cf_row_kind(report->cause) &&
		    affects_java(report->result, row) && has_program(row))
			report->program = cf_program_new(cas, row);
		if (i == 0 || report->program) {
			json_decref(report->row);
			report->row = json_incref(row);
			report->cas = cas;
		}
		if (report->program || json_object_get(report->cause, CF_CONSUMERS))
			return;
	}
}

static json_t *first_requirement(json_t *result, json_t *row)
{
	return json_object_get(json_object_get(result, "requirements"),
			       json_string_value(cf_at(row, "requirements[0]")));
}

static const char *heading_of(json_t *requirement)
{
	const char *origin = cf_text(requirement, "origin");

	if (strcmp(origin, "proposal") == 0)
		return "What the proposal requires";
	return strcmp(origin, "kit") == 0 ? "What the test suite requires" : "What Apache Kafka does";
}

/* A code span would make a paragraph hard to read, so the text of a case or a requirement is escaped instead. */
static void put_prose(FILE *out, const char *text, const char *after)
{
	for (; *text; text++) {
		if (*text == '<' || *text == '>' || *text == '&')
			fputs(*text == '<' ? "&lt;" : *text == '>' ? "&gt;" : "&amp;", out);
		else if (strchr("\\`*[]#~|", *text))
			fprintf(out, "\\%c", *text);
		else
			fputc(iscntrl((unsigned char)*text) ? ' ' : *text, out);
	}
	fputs(after, out);
}

/* A case's title and requirements describe its subject, which says nothing about a bug that stopped it on the way
 * there. For such a bug, this returns what Kafka does at the failing step; otherwise NULL. */
static const char *incidental_behaviour(const struct report *report)
{
	json_t *blamed = json_object_get(report->cause, "workflows");

	if (!report->cas || !report->cas->workflow ||
	    strcmp(cf_text(first_requirement(report->result, report->row), "origin"), "kafka") != 0)
		return NULL;
	switch (cf_row_kind(report->row)) {
	case CF_KIND_CRASHED:
		return "Kafka handles this request and keeps running.";
	case CF_KIND_NO_RESPONSE:
		return "Kafka responds to this request.";
	case CF_KIND_UNREADABLE:
	case CF_KIND_TRAILING_BYTES:
		return "Kafka sends a complete response, in the layout of the request's version.";
	case CF_KIND_REJECTED:
		return "Kafka serves this request without an error.";
	default:
		return json_array_size(blamed) > 0 && !cf_contains(blamed, json_object_get(report->row, "workflow"))
			       ? "Kafka returns the expected result at this step."
			       : NULL;
	}
}

static void put_requirements(FILE *out, const struct report *report)
{
	json_t *all = json_object_get(report->result, "requirements"), *id;
	const char *heading = heading_of(first_requirement(report->result, report->row));
	const char *behaviour = incidental_behaviour(report);
	size_t i;

	fprintf(out, "## %s\n\n", heading);
	if (cf_is_own_defect(report->row)) {
		fputs("This failure is the broker's own, and does not count against the proposal, because ", out);
		put_prose(out, cf_text(report->row, "ownDefect"), ".\n\n");
	}
	if (behaviour) {
		fprintf(out, "%s The case was testing this: ", behaviour);
		put_prose(out, cf_text(report->row, "title"), ".\n\n");
		return;
	}
	put_prose(out, cf_text(report->row, "title"), ".\n\n");
	json_array_foreach (json_object_get(report->row, "requirements"), i, id) {
		json_t *requirement = json_object_get(all, json_string_value(id));

		if (!requirement)
			continue;
		if (strcmp(heading, heading_of(requirement)) != 0) {
			heading = heading_of(requirement);
			fprintf(out, "## %s\n\n", heading);
		}
		put_prose(out, cf_text(requirement, "text"), " (Source: ");
		put_prose(out, cf_text(requirement, "source"), ")\n\n");
	}
}

static bool is_of_policy(const struct report *report)
{
	return cf_row_is_of(report->row, CF_FAMILY_POLICY);
}

static void put_description(FILE *out, const struct report *report)
{
	json_t *phrase = cf_impact_phrase(report->cause), *step = cf_row_decisive_step(report->row);

	cf_markdown_put(out, is_of_policy(report) ? CF_POLICY_REPORT_TITLE : CF_BUG_REPORT_TITLE,
			cf_text(report->cause, "consequence"), "\n\n");
	cf_markdown_put(out, "On ", cf_text(json_object_get(report->result, "target"), "name"), ", ");
	cf_markdown_put(out, "", phrase ? json_string_value(phrase) : "", ". ");
	if (cf_rating_find(cf_text(report->cause, "grade")) == CF_FAILS)
		fputs("This happens in ordinary use, with default settings. ", out);
	cf_markdown_put(out, "The conformance case ", cf_text(report->row, "id"), " failed");
	if (json_is_integer(json_object_get(step, "version"))) {
		cf_markdown_put(out, " at ", cf_text(step, "api"), "");
		fprintf(out, " v%lld", cf_integer(step, "version", 0));
	}
	cf_markdown_put(out, ": ",
			is_of_policy(report) ? cf_text(report->cause, "summary")
					     : cf_text(*cf_text(step, "reason") ? step : report->row, "reason"),
			".\n\n");
	if (cf_flag(report->row, "suspected"))
		fputs("Other cases were running too, so another request may have caused the crash.\n\n", out);
	if (*cf_text(report->row, "brokerLog"))
		fprintf(out, "The broker's output ended with:\n\n%s\n", cf_text(report->row, "brokerLog"));
	if (cf_rows_show_degradation(json_object_get(report->result, "cases")))
		fputs("The broker degraded during the run: the closing sanity case did not pass.\n"
		      "Repeat this case alone on a fresh broker before you file this report.\n\n",
		      out);
	put_requirements(out, report);
	json_decref(phrase);
}

static void put_program(FILE *out, json_t *result, const char *program)
{
	json_t *cause, *java = json_string("Java");
	bool is_plaintext = strstr(program, "java.net.Socket") != NULL;
	size_t i;

	json_array_foreach (json_object_get(result, "causes"), i, cause)
		if (cf_row_kind(cause) == CF_KIND_CANNOT_CONNECT &&
		    cf_contains(json_object_get(cause, "clients"), java))
			fputs("Another bug keeps the newest Java client from connecting to this broker. Until that is\n"
			      "fixed, use an older client, or the program fails for that reason.\n\n",
			      out);
	json_decref(java);
	if (is_plaintext)
		fputs("The program writes one request to a plain socket, so it needs a PLAINTEXT listener.\n\n", out);
	fprintf(out,
		"Save this program as `Repro.java`, and run it with Java 17 or later and the `libs` directory\n"
		"of Apache Kafka 4.4. It prints `ok` on a correct broker. Use a disposable one, because it\n"
		"leaves topics named `repro-*`, which may hold invalid batches.\n"
		"It was generated from the case's steps, so run it once before you file this report.\n\n"
		"```sh\njava -cp 'kafka/libs/*' Repro.java HOST:PORT%s\n"
		"```\n\n```java\n%s```\n",
		is_plaintext ? "" : " [client.properties]", program);
}

/* A verb of a history sends many requests, so its arguments describe it better than its last request does. */
static void put_step(FILE *out, const struct cf_step *step, json_t *taken)
{
	json_t *expected = cf_at(taken, "expected[0]"), *request = json_object_get(taken, "request");
	bool is_request = request && (!step || cf_step_has(step, CF_VERB_NEEDS_EXPECT));
	json_t *args = is_request || !step ? request : step->args;
	char text[CELL_SIZE];

	cf_markdown_put(out, " | ", cf_text(taken, "as"), "");
	cf_markdown_put(out, " | ",
			is_request ? cf_text(taken, "api")
			: step	   ? step->verb->help
				   : cf_text(taken, "verb"),
			"");
	if (is_request)
		fprintf(out, " v%lld", cf_integer(taken, "version", 0));
	cf_markdown_put(out, " | ", args ? cf_brief(args, text, sizeof text) : "", "");
	cf_markdown_put(
		out, " | ",
		json_object_size(cf_at(taken, "drawn")) ? cf_brief(cf_at(taken, "drawn"), text, sizeof text) : "", "");
	cf_markdown_put(out, " | ", expected ? cf_brief(expected, text, sizeof text) : "succeeds", "");
	cf_markdown_put(out, " | ", *cf_text(taken, "reason") ? cf_text(taken, "reason") : "as expected", " |\n");
}

static void put_table(FILE *out, const struct report *report)
{
	json_t *steps = json_object_get(report->row, "steps");
	size_t count = json_array_size(steps), first = count > MAX_TABLE_ROWS ? count - MAX_TABLE_ROWS : 0;
	const struct cf_case *cas = report->cas;
	char text[CELL_SIZE];

	fputs("No program for the Java client could be generated from these steps.\n\n", out);
	if (json_object_get(report->row, "topics"))
		cf_markdown_put(out, "Create these topics first: ",
				cf_brief(json_object_get(report->row, "topics"), text, sizeof text), "\n\n");
	if (first > 0)
		fprintf(out, "The first %zu steps are left out; `result.json` in this folder has them all.\n\n", first);
	fputs("| Step | Client | Action | Arguments | Variables | Expected | Result |\n|---|---|---|---|---|---|---|\n",
	      out);
	for (size_t i = first; i < count; i++) {
		fprintf(out, "| %zu", i + 1);
		put_step(out, cas && i < cas->steps.n ? &cas->steps.v[i] : NULL, json_array_get(steps, i));
	}
	if (cf_at(cf_row_decisive_step(report->row), "requestHex[0]"))
		fputs("\nThe `.request` and `.response` files in this folder have the exact bytes.\n", out);
}

static void put_command(FILE *out, const struct report *report)
{
	bool is_java = strcmp(cf_text(cf_row_client_report(report->row), "client"), CF_JAVA) == 0;

	fprintf(out,
		"This case runs an application on %s. To repeat it with kassay:\n\n"
		"```sh\nconformance run -b HOST:PORT --only %s%s\n```\n",
		is_java ? "Kafka's Java client" : CF_LIBRDKAFKA, report->cas->id,
		is_java ? " --java-client \"$(kassay-kafka fetch)\"" : "");
}

static void put_consumers(FILE *out, const struct report *report)
{
	json_t *batch = cf_row_worst_batch(report->row), *value = json_object_get(batch, "batch"), *entry;
	char text[CELL_SIZE];
	const char *client;

	if (!batch)
		return;
	fputs("## What consumers do\n\n", out);
	if (value) {
		cf_markdown_put(out, "The batch violates the rule ", cf_text(batch, "rule"), "");
		cf_markdown_put(out, " on the path ", cf_text(batch, "path"), "");
		cf_markdown_put(out, ". It is a valid batch, except for ", cf_brief(value, text, sizeof text), ".\n");
		cf_markdown_put(out, "The request was ", cf_text(batch, "sent"), ".\n\n");
	} else if ((value = cf_at(cf_row_decisive_step(report->row), "request.topicData"))) {
		cf_markdown_put(out, "The request had ", cf_brief(value, text, sizeof text), ".\n\n");
	}
	fputs("Plain records were written behind the batch. Each client then read the partition from its start.\n\n",
	      out);
	json_object_foreach (json_object_get(batch, CF_CONSUMERS), client, entry) {
		static const char *const outcomes[CF_CONSUMER_OUTCOMES] = {" was not tried", " gets the plain records",
									   " skips some of the plain records",
									   " never gets a plain record"};

		fputs("- ", out);
		put_prose(out, client, outcomes[cf_consumer_outcome(entry)]);
		if (*cf_text(entry, "error"))
			cf_markdown_put(out, ": ", cf_text(entry, "error"), "");
		fputs(".\n", out);
	}
	fputs("\n", out);
}

static void put_samples(FILE *out, const struct report *report)
{
	json_t *samples = cf_at(cf_row_decisive_step(report->row), "got.wrong"), *sample;
	size_t i;

	json_array_foreach (samples, i, sample)
		cf_markdown_put(out, i ? "- " : "## Samples with a wrong verdict\n\n- ",
				json_is_string(sample) ? json_string_value(sample) : "",
				i + 1 < json_array_size(samples) ? "\n" : "\n\n");
}

static void write_report(const char *dir, const struct report *report, struct kt_err *err)
{
	char path[PATH_MAX];
	FILE *out;

	cf_path(path, sizeof path, "%s/%s", dir, report->file);
	out = fopen(path, "w");
	if (out) {
		put_description(out, report);
		put_consumers(out, report);
		if (is_of_policy(report))
			put_samples(out, report);
		fputs("## How to reproduce it\n\n", out);
		if (report->program)
			put_program(out, report->result, report->program);
		else if (report->cas && cf_step_row_has(cf_row_decisive_step(report->row), CF_VERB_RUNS_CLIENT))
			put_command(out, report);
		else
			put_table(out, report);
	}
	if (!out || fclose(out))
		kt_fail(err, KT_EFILE, "%s cannot be written: %s", path, strerror(errno));
}

int cf_bug_reports_write(const char *out, json_t *result, const struct cf_suite *suite, struct kt_err *err)
{
	json_t *priorities = cf_priorities(json_object_get(result, "causes")), *cause;
	size_t i;

	json_array_foreach (json_object_get(result, "causes"), i, cause) {
		struct report report = {.result = result, .cause = cause, .file = CF_BUG_REPORT_FILE};
		bool is_serious = cf_rank_find(cf_text(cause, "rank")) <= CF_RANK_HARMFUL_INPUT ||
				  json_object_get(cause, CF_CONSUMERS);
		char dir[PATH_MAX];

		if (err->code || json_object_get(cause, "report") || (!is_serious && !cf_contains(priorities, cause)))
			continue;
		if (json_object_get(cause, "step"))
			choose_difference(&report, suite);
		else
			choose_case(&report, suite);
		cf_path(dir, sizeof dir, "%s/failures/%s", out, cf_text(report.row, "id"));
		json_object_set_new(cause, "report",
				    json_sprintf("failures/%s/%s", cf_text(report.row, "id"), report.file));
		if (kt_file_make_dir(dir, err) == 0)
			write_report(dir, &report, err);
		free(report.program);
		json_decref(report.row);
	}
	json_decref(priorities);
	return err->code;
}
