#include "conformance/diff/findings.h"

#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/vars.h"
#include "conformance/diff/compare.h"
#include "conformance/report/overview.h"
#include "conformance/run/actors/call.h"

enum { BLOCKED_MS = 500, RESPONSE_MS = 8000, WITHIN_MS = 3000, BODY_WIDTH = 400 };

static json_t *case_step(json_t *entry, const char *cause)
{
	json_t *step = json_deep_copy(json_object_get(entry, "step")), *a = json_object_get(entry, "a");
	json_t *args = json_object_get(step, json_object_get(step, "send") ? "send" : "receive");
	json_t *captured = json_object_get(a, "new");
	bool waits = cf_flag(entry, cause ? "waits" : "barrier");

	if (args && strcmp(cf_text(entry, "api"), "Fetch") == 0 && !cf_flag(args, "stored"))
		json_object_set_new(args, "decode", json_true());
	if (args && !cf_flag(a, "answered") && strcmp(cf_text(a, "connection"), "kept") == 0)
		json_object_set_new(args, "waitMs", json_integer(BLOCKED_MS));
	else if (args && cause && !cf_flag(json_object_get(entry, "b"), "answered"))
		json_object_set_new(args, "waitMs",
				    json_integer(RESPONSE_MS)); /* instead of a whole rebalance timeout */
	if (waits)
		json_object_set_new(step, "within", json_integer(WITHIN_MS));
	else if (json_object_get(step, "send"))
		json_object_set_new(step, "retriable", json_true());
	json_object_set_new(
		step, "expect",
		cf_expectation(cf_text(entry, "api"), a, json_object_get(entry, "b"), cause, waits && !cause));
	if (json_object_size(captured) > 0 && !cause)
		json_object_update(cf_object_member(step, "capture"), captured);
	return step;
}

static const char *outcome_of(json_t *view)
{
	if (json_object_get(view, "violation") || json_object_get(view, "unreadable"))
		return "an invalid response";
	if (!cf_flag(view, "answered"))
		return strcmp(cf_text(view, "connection"), "closed") == 0 ? "connection closed" : "no response";
	return kw_error_name(cf_first_error(json_object_get(view, "body")));
}

static json_t *step_line(json_t *entry, size_t number)
{
	json_t *step = json_object_get(entry, "step"), *send = json_object_get(step, "send");
	const char *a = outcome_of(json_object_get(entry, "a")), *b = outcome_of(json_object_get(entry, "b"));
	const char *api = cf_text(entry, "api"), *actor = cf_text(step, "as");
	char what[BODY_WIDTH + 40] = "response", body[BODY_WIDTH];

	if (send)
		snprintf(what, sizeof what, "v%lld %s", (long long)json_integer_value(cf_at(send, "version.min")),
			 cf_brief(json_object_get(send, "body"), body, sizeof body));
	else if (json_object_get(step, api))
		cf_brief(json_object_get(step, api), what, sizeof what);
	return json_sprintf("%2zu. %s%s%s %s -> %s%s%s%s", number, actor, *actor ? ": " : "", api, what,
			    strcmp(a, b) != 0 ? "reference: " : "", a, strcmp(a, b) != 0 ? "; target: " : "",
			    strcmp(a, b) != 0 ? b : "");
}

/* In a case, a dollar sign would begin a variable. */
static json_t *title_of(json_t *finding)
{
	char title[BODY_WIDTH];
	size_t n = 0;

	for (const char *c = cf_text(finding, "summary"); *c && n + 1 < sizeof title; c++)
		if (*c != '$')
			title[n++] = *c;
	title[n] = '\0';
	return cf_clean_json(title);
}

static json_t *causes_at(const struct cf_pair *pair, size_t step)
{
	json_t *causes = json_array(), *difference;
	size_t i;

	json_array_foreach (pair->differences, i, difference)
		if (cf_integer(difference, "step", -1) == (json_int_t)step)
			json_array_append(causes, json_object_get(difference, "cause"));
	return causes;
}

void cf_finding_describe(json_t *finding, const struct cf_pair *pair, size_t last_step)
{
	json_t *steps = json_array(), *lines = json_array(), *shape = json_array(), *spec;
	char text[BODY_WIDTH];

	if ((spec = json_object_get(pair->topics, "topic")))
		json_array_append_new(lines, json_sprintf("    setup: the test topic ($topic) is created with %s",
							  cf_brief(spec, text, sizeof text)));
	for (size_t i = 0; i <= last_step && i < json_array_size(pair->log); i++) {
		json_t *entry = json_array_get(pair->log, i);

		json_array_append_new(steps, case_step(entry, i == last_step ? cf_text(finding, "cause") : NULL));
		json_array_append_new(lines, step_line(entry, i + 1));
		json_array_append(shape,
				  json_object_get(entry, json_object_get(entry, "mutation") ? "mutation" : "api"));
	}
	json_object_set_new(finding, "companions", causes_at(pair, last_step));
	json_object_update_new(finding,
			       json_pack("{s:o, s:o, s:{s:o, s:[s], s:O*, s:o}}", "lines", lines, "shape", shape,
					 "case", "title", title_of(finding), "requirements", CF_UNNAMED_REQUIREMENT,
					 "topics", spec ? pair->topics : NULL, "steps", steps));
}

static enum cf_harm harm_of(json_t *finding)
{
	return (enum cf_harm)cf_integer(finding, "harm", CF_DIFFERENT);
}

static bool comes_before(json_t *left, json_t *right)
{
	if (harm_of(left) != harm_of(right))
		return cf_harm_ranks[harm_of(left)] < cf_harm_ranks[harm_of(right)];
	if (cf_integer(left, "count", 0) != cf_integer(right, "count", 0))
		return cf_integer(left, "count", 0) > cf_integer(right, "count", 0);
	return strcmp(cf_text(left, "cause"), cf_text(right, "cause")) < 0;
}

static bool shows(json_t *finding, json_t *other)
{
	return cf_contains(json_object_get(finding, "companions"), json_object_get(other, "cause"));
}

/* Two shrunk examples have one cause if they have the same symptom (blame.h), if they need the same topic configs, if
 * each shows both differences in one response, or if the same requests do the same harm. */
static bool is_same_cause(json_t *left, json_t *right)
{
	static const char configs[] = "case.topics.topic.configs";

	if (json_equal(json_object_get(left, "symptom"), json_object_get(right, "symptom")))
		return true;
	if (json_object_get(left, "companions") && json_equal(cf_at(left, configs), cf_at(right, configs)))
		return true;
	if (shows(left, right) && shows(right, left))
		return true;
	return harm_of(left) == harm_of(right) &&
	       json_equal(json_object_get(left, "shape"), json_object_get(right, "shape"));
}

json_t *cf_findings_rank(json_t *by_cause)
{
	json_t *ranked = json_array(), *finding;
	const char *cause;

	json_object_foreach (by_cause, cause, finding) {
		size_t at = 0;

		while (at < json_array_size(ranked) && comes_before(json_array_get(ranked, at), finding))
			at++;
		if (json_object_get(finding, "lines"))
			json_array_insert(ranked, at, finding);
	}
	for (size_t i = 0; i < json_array_size(ranked); i++) {
		json_t *first = json_array_get(ranked, i);

		for (size_t k = json_array_size(ranked); --k > i;) {
			finding = json_array_get(ranked, k);
			if (!is_same_cause(first, finding))
				continue;
			json_array_insert(cf_array_member(first, "also"), 0, finding);
			json_array_remove(ranked, k);
		}
	}
	return ranked;
}

static void print_lines(FILE *out, json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++) {
		fputs("  ", out);
		kt_put_clean(out, json_string_value(json_array_get(lines, i)));
		fputc('\n', out);
	}
}

void cf_finding_print(FILE *out, json_t *finding, size_t rank)
{
	json_int_t count = cf_integer(finding, "count", 1);

	fprintf(out, "\nFinding %zu, %s: %s\n", rank, cf_harm_label(harm_of(finding)), cf_text(finding, "summary"));

	fprintf(out, "  seen in %lld sequence%s, first in %s\n", (long long)count, count == 1 ? "" : "s",
		cf_text(finding, "origin"));
	print_lines(out, json_object_get(finding, "lines"));
}
