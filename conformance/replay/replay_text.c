#include "conformance/replay/replay_text.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/run/result/result.h"
#include "conformance/run/session/verb_table.h"
#include "lib/text/base64.h"
#include "lib/text/wrap.h"

/* Text of a file or of the target. */
static void put_clean(const char *before, const char *text)
{
	fputs(before, stdout);
	kt_put_clean(stdout, text);
}

static void print_bytes(const char *hex, int at, int size)
{
	size_t n = strlen(hex);
	uint8_t *p = malloc(n / 2 + 1);
	long bytes = p ? kt_hex_decode(hex, n, p) : -1;

	for (int i = at; i < at + size && i < bytes; i++)
		printf("%02x ", p[i]);
	free(p);
}

/* The file has its own line breaks, which a terminal's would interleave with. */
static void print_story(const char *text)
{
	bool joins = kt_terminal_width(stdout) > 0;

	while (*text) {
		if (*text == '\n')
			putchar(*++text != '\n' && joins ? ' ' : '\n');
		else
			text += kt_put_clean_char(stdout, text);
	}
}

void cf_replay_print_head(const struct cf_incident *incident)
{
	json_t *source;
	size_t i;

	put_clean("", incident->id);
	put_clean("  ", incident->title);
	putchar('\n');
	json_array_foreach (incident->sources, i, source)
		put_clean(i ? ", " : "     ", json_is_string(source) ? json_string_value(source) : "?");
	printf(i ? "\n\n" : "\n");
	print_story(incident->text);
	printf(incident->nnotes ? "\n\n" : "\n");
	for (i = 0; i < incident->nnotes; i++) {
		const struct cf_incident_note *note = &incident->notes[i];

		printf("  byte %4d  ", note->at);
		print_bytes(incident->frame, note->at, note->size);
		put_clean(" ", note->text);
		putchar('\n');
	}
	printf("\n");
}

static void print_none(json_t *got)
{
	json_t *offset = json_object_get(got, "baseOffset");

	printf("NONE");
	if (offset)
		printf(", offset %lld", (long long)json_integer_value(offset));
}

/* "INVALID_RECORD (87)", "NONE, offset 0" */
static void print_answer(json_t *step)
{
	json_t *got = json_object_get(step, "got"), *code = json_object_get(got, "errorCode");
	const char *connection = cf_text(step, "connection");

	if (!code)
		code = json_object_get(got, "partitionErrorCode");
	if (json_object_get(step, "unreadable"))
		printf("a response that cannot be decoded");
	else if ((!got || json_is_null(got)) && !cf_verdict_judged(cf_row_verdict(step)))
		printf("request not sent");
	else if (!got || json_is_null(got))
		printf("no response%s",
		       strcmp(connection, "kept") == 0	    ? "; the connection still works"
		       : strcmp(connection, "closed") == 0  ? "; the broker closed the connection"
		       : strcmp(connection, "silent") == 0  ? "; the connection is open but unresponsive"
		       : strcmp(connection, "unasked") == 0 ? "; the broker sent data that matches no request"
							    : "");
	else if (!json_is_integer(code))
		printf("a response that has no errorCode field");
	else if (json_integer_value(code) == 0)
		print_none(got);
	else
		printf("%s (%d)", kw_error_name((int)json_integer_value(code)), (int)json_integer_value(code));
	if (json_integer_value(code) != 0 && *cf_text(got, "errorMessage")) {
		put_clean(", \"", cf_text(got, "errorMessage"));
		printf("\"");
	}
}

static bool reads_end_offset(json_t *step)
{
	return cf_verb_api(cf_verb_find(cf_text(step, "verb"))) == KW_API_ListOffsets;
}

static void print_step(const char *what, json_t *step)
{
	json_int_t offset = cf_integer(json_object_get(step, "got"), "offset", -1);
	const char *alternative = cf_text(step, "alternative");
	char word[64];

	snprintf(word, sizeof word, "%s", what);
	kt_clean(word);
	printf("%-10s ", word);
	if (reads_end_offset(step) && offset >= 0)
		printf("%lld %s in the topic", (long long)offset, offset == 1 ? "record" : "records");
	else
		print_answer(step);
	if (cf_row_verdict(step) <= CF_PASS_LENIENT) {
		put_clean("  -- ", *alternative ? alternative : "the broker responded as expected");
	} else {
		put_clean("  -- NOT AS EXPECTED: ", cf_text(step, "reason"));
	}
	putchar('\n');
}

static void print_verdict(json_t *row)
{
	printf("\n%s", cf_text(row, "verdict"));
	if (*cf_text(row, "reason"))
		put_clean(": ", cf_text(row, "reason"));
	printf("\n");
}

/* What was done, in a word: "Produce", "fetch". */
static const char *word_of(const struct cf_step *step)
{
	const char *api = json_string_value(json_object_get(step->args, "api"));

	return api ? api : step->verb->name;
}

/* The log is served by a fakebroker, or not at all. */
static void print_log(const struct cf_incident *incident, json_t *row)
{
	printf("\nlog check  if a log already holds these %zu bytes, Fetch returns them unchanged", incident->log.n);
	if (cf_row_verdict(row) == CF_UNSUPPORTED)
		printf(" (skipped: only a fakebroker can store raw log data)");
	else if (cf_row_verdict(row) <= CF_PASS_LENIENT)
		printf("  -- as expected");
	else
		put_clean(cf_row_verdict(row) == CF_FAIL ? "  -- NOT AS EXPECTED: " : "  -- no result: ",
			  cf_text(row, "reason"));
	putchar('\n');
}

void cf_replay_print_outcome(const struct cf_incident *incident, json_t *row, json_t *log_row, bool log_decides)
{
	json_t *steps = json_object_get(row, "steps"), *step;
	size_t i, answers = 0;

	json_array_foreach (steps, i, step) {
		bool end = reads_end_offset(step);

		if (strcmp(cf_text(step, "verb"), "readBack") == 0) { /* no step of the incident */
			print_step("read back", step);
			continue;
		}
		if (!incident->steps && !end && answers++ > 0) {
			put_clean("\ncorrected: ", incident->mended_title);
			putchar('\n');
		}
		print_step(end ? "stored" : incident->steps ? word_of(&incident->cas->steps.v[i]) : "response", step);
	}
	if (log_row)
		print_log(incident, log_row);
	if (log_decides)
		printf("\n%s: see the log check above\n", cf_text(log_row, "verdict"));
	else
		print_verdict(row);
}

void cf_replay_print_steps(json_t *row)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		print_step(cf_text(step, "verb"), step);
}
