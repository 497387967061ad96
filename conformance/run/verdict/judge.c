#include "conformance/run/verdict/judge.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/protocol.h"
#include "conformance/base/reaction.h"
#include "conformance/base/vars.h"
#include "conformance/run/verdict/excused.h"
#include "conformance/run/verdict/subject.h"
#include "conformance/suite/access.h"
#include "conformance/suite/traits.h"
#include "conformance/target/link.h"

/* ---- one alternative ---- */

static bool connection_fits(int wanted, enum cf_fate fate)
{
	return wanted == CF_WANT_ANY || fate == CF_NO_CONNECTION || (wanted == CF_WANT_KEPT && fate == CF_KEPT) ||
	       (wanted == CF_WANT_CLOSED && (fate == CF_CLOSED || fate == CF_EXPIRED));
}

static const char *why_unanswered(const struct cf_outcome *out)
{
	switch (out->fate) {
	case CF_CLOSED:
	case CF_EXPIRED:
		return "the broker closed the connection";
	case CF_SILENT:
		return "the connection stayed open and silent";
	case CF_KEPT:
		return "the broker sent no response in time, although it responded to the next request";
	default:
		return "the broker sent no response";
	}
}

static bool answer_fits(const struct cf_alternative *alt, const struct cf_outcome *out, struct cf_mismatch *why)
{
	why->path[0] = '\0';
	if (alt->answer == CF_ANSWER_SOME && !out->answered) {
		snprintf(why->text, sizeof why->text, "expected a response, but %s", why_unanswered(out));
		return false;
	}
	if (alt->answer == CF_ANSWER_NONE && out->answered) {
		snprintf(why->text, sizeof why->text, "expected no response, got one");
		return false;
	}
	return true;
}

static bool error_fits(json_t *error, json_t *subject, struct cf_mismatch *why)
{
	struct kt_err err = {0};
	json_t *pattern = cf_error_pattern(error, &err);
	bool ok = cf_match_member(pattern, subject, "errorCode", why);

	json_decref(pattern);
	return ok;
}

static bool elapsed_fits(json_t *pattern, const struct cf_outcome *out, struct cf_mismatch *why)
{
	json_t *timing = json_pack("{s:I}", "elapsedMs", (json_int_t)out->elapsed_ms);
	bool fits = !pattern || cf_match_member(pattern, timing, "elapsedMs", why);

	json_decref(timing);
	return fits;
}

/* Removes an alternative's demands on fields that the response's version does not have. */
static void adapt(json_t *expanded, const struct cf_outcome *out)
{
	const struct kw_msg *response = kw_response(kw_api_key(cf_text(out->evidence, "api")));
	int version = (int)cf_integer(out->evidence, "version", -1);
	json_t *fields;

	if (!response || version < 0)
		return;
	/* The body may share values with variables. */
	json_object_set_new(expanded, "body", json_deep_copy(json_object_get(expanded, "body")));
	fields = json_pack("{s:O*, s:O*}", "errorMessage", json_object_get(expanded, "message"), "body",
			   json_object_get(expanded, "body"));
	cf_adapt_pattern(response->root, version, out->body, fields);
	if (!json_object_get(fields, "errorMessage"))
		json_object_del(expanded, "message");
	json_decref(fields);
}

/* expanded: the alternative as it was written, with its variables' values. */
static bool frame_fits(const struct cf_alternative *alt, json_t *expanded, const struct cf_outcome *out,
		       struct cf_mismatch *why)
{
	const char *unreadable = json_string_value(json_object_get(out->evidence, "unreadable"));
	bool looked_at = alt->error || alt->message || alt->body || alt->answer == CF_ANSWER_SOME;

	if (!answer_fits(alt, out, why))
		return false;
	if (unreadable && looked_at) {
		snprintf(why->text, sizeof why->text, "%s", unreadable);
		return false;
	}
	if (alt->error && !error_fits(alt->error, out->subject, why))
		return false;
	if (json_object_get(expanded, "message") &&
	    !cf_match_member(json_object_get(expanded, "message"), out->subject, "errorMessage", why))
		return false;
	if (alt->body && !cf_match(json_object_get(expanded, "body"), out->subject, why))
		return false;
	return elapsed_fits(json_object_get(expanded, "elapsedMs"), out, why);
}

/* ---- all alternatives ---- */

static int check_pattern(json_t *alternative, const char *name, struct kt_err *err)
{
	json_t *pattern = json_object_get(alternative, name);

	if (pattern && cf_pattern_check(pattern, true, err))
		cf_err_under(err, "%s", name);
	return err->code;
}

/* All alternatives with the values of their variables, NULL with err when one cannot be put together: that is a fault
 * of the case, whatever the target answered. */
static json_t *expand(const struct cf_step *step, const struct cf_outcome *out, json_t *vars, struct kt_err *err)
{
	json_t *list = json_array();

	for (size_t i = 0; i < step->nalternatives; i++) {
		json_t *expanded = cf_expand(step->alternatives[i].json, vars, err);

		if (!expanded || check_pattern(expanded, "message", err) || check_pattern(expanded, "body", err) ||
		    cf_subject_check_alternative(step, out, vars, expanded, err)) {
			cf_err_under(err, step->nalternatives > 1 ? "expect[%zu]" : "expect", i);
			json_decref(expanded);
			json_decref(list);
			return NULL;
		}
		json_array_append_new(list, expanded);
	}
	return list;
}

/* ---- one step ---- */

static void set_reason(struct cf_judgement *j, const char *path, const char *text)
{
	snprintf(j->reason, sizeof j->reason, "%s%s%s", path, path[0] ? ": " : "", text);
	kt_clean(j->reason);
}

static enum cf_kind kind_of_acceptance(const struct cf_step *step, const struct cf_outcome *out)
{
	int api = kw_api_key(cf_text(out->evidence, "api"));

	if (api == KW_API_CreateTopics || api == KW_API_AlterConfigs || api == KW_API_IncrementalAlterConfigs)
		return CF_KIND_INVALID_CONFIG;
	if (api == KW_API_Produce || (api < 0 && cf_verb_api(step->verb) == KW_API_Produce))
		return CF_KIND_INVALID_RECORDS;
	return CF_KIND_ACCEPTED;
}

/* ListOffsets alone proves no loss. The ledger reads the log, and reports one if there is one (differences.c). */
static bool is_short_log(const struct cf_step *step, json_t *expanded, const struct cf_outcome *out,
			 const struct cf_mismatch *why)
{
	return cf_verb_api(step->verb) == KW_API_ListOffsets && why->field && strcmp(why->field, "offset") == 0 &&
	       cf_integer(out->subject, "offset", 0) <= json_integer_value(cf_at(expanded, "body.offset"));
}

static bool has_other_records(const struct cf_step *step, const struct cf_mismatch *why)
{
	return cf_verb_api(step->verb) == KW_API_Fetch && strncmp(why->path, "records", strlen("records")) == 0 &&
	       !(why->field && strcmp(why->field, "timestamp") == 0);
}

/* The subjects of some verbs show what became of the data. */
static enum cf_kind kind_of_value(const struct cf_step *step, json_t *expanded, const struct cf_outcome *out,
				  const struct cf_mismatch *why)
{
	const char *field = why->field ? why->field : "";
	int api = cf_verb_api(step->verb);
	bool is_offset = strcmp(field, "offset") == 0;

	if (strcmp(field, "elapsedMs") == 0)
		return CF_KIND_WRONG_TIMING;
	if (api == KW_API_ListOffsets && is_offset)
		return is_short_log(step, expanded, out, why) ? CF_KIND_WRONG_VALUE : CF_KIND_INVALID_RECORDS;
	if (strcmp(field, "crcIsRight") == 0)
		return CF_KIND_WRONG_CRC;
	if (api == KW_API_Fetch && strcmp(field, "abortedTransactions") == 0 &&
	    cf_at(expanded, "body.abortedTransactions[0]") && !cf_at(out->subject, "abortedTransactions[0]"))
		return CF_KIND_UNCOMMITTED;
	if (is_offset && cf_integer(cf_at(out->evidence, "request.topics[0].partitions[0]"), "timestamp", -1) >= 0)
		return CF_KIND_TIME_LOOKUP;
	/* The step has waited for a change to show. */
	if (api == KW_API_DescribeConfigs && step->within && strcmp(field, "value") == 0)
		return CF_KIND_WRONG_STATE;
	if (api == KW_API_OffsetFetch && (is_offset || strcmp(field, "offsets") == 0))
		return CF_KIND_COMMITTED_OFFSET;
	return CF_KIND_WRONG_VALUE;
}

/* An error of the whole response explains why the part that the step looks at is missing. */
static void blame_outer_error(struct cf_judgement *j, const struct cf_outcome *out, const struct cf_mismatch *why)
{
	size_t used = strlen(j->reason);

	j->kind = why->is_error && !why->wants_success ? CF_KIND_WRONG_ERROR : CF_KIND_REJECTED;
	j->error = cf_error_code(out->body);
	snprintf(j->reason + used, sizeof j->reason - used, "; the whole request failed with %s (%d)",
		 kw_error_name(j->error), j->error);
}

/* If the subject differs as a whole, its field is the last one in its path. */
static void name_field(struct cf_judgement *j, const struct cf_outcome *out, const struct cf_mismatch *why)
{
	const char *at = out->at ? json_string_value(out->at) : "", *last = at;

	for (int depth = 0; *at; at++) {
		depth += (*at == '[') - (*at == ']');
		last = *at == '.' && depth == 0 ? at + 1 : last;
	}
	last = why->field ? why->field : last;
	snprintf(j->field, sizeof j->field, "%.*s", (int)strcspn(last, "["), last);
}

/* Records how the outcome misses an alternative whose frame does not fit. */
static void classify(struct cf_judgement *j, const struct cf_step *step, const struct cf_alternative *alt,
		     json_t *expanded, const struct cf_outcome *out, const struct cf_mismatch *why)
{
	bool wants_success = !alt->error || strcmp(cf_text(alt->json, "error"), "NONE") == 0;

	if (!out->answered && alt->answer == CF_ANSWER_SOME) {
		j->kind = wants_success ? CF_KIND_NO_RESPONSE : CF_KIND_WRONG_CONNECTION;
	} else if (!out->answered || alt->answer == CF_ANSWER_NONE) {
		j->kind = CF_KIND_WRONG_CONNECTION;
	} else if (json_object_get(out->evidence, "unreadable")) {
		j->kind = CF_KIND_UNREADABLE;
	} else if (json_string_length(out->at) > 0 && json_array_size(out->subject) == 0 &&
		   !json_is_object(out->subject) && cf_error_code(out->body)) {
		blame_outer_error(j, out, why);
	} else if (why->is_error && why->error) {
		j->kind = why->wants_success ? CF_KIND_REJECTED : CF_KIND_WRONG_ERROR;
		j->error = why->error;
	} else if (!out->subject) {
		j->kind = CF_KIND_UNREADABLE;
	} else if (why->is_error && !why->wants_success) {
		j->kind = kind_of_acceptance(step, out);
	} else if (is_short_log(step, expanded, out, why) && cf_error_code(out->subject)) {
		j->kind = CF_KIND_REJECTED;
		j->error = cf_error_code(out->subject);
		snprintf(j->reason, sizeof j->reason, "expected an offset, got the error %s (%d)",
			 kw_error_name(j->error), j->error);
	} else {
		j->kind = kind_of_value(step, expanded, out, why);
	}
	j->is_about_records = j->kind == CF_KIND_WRONG_VALUE &&
			      (is_short_log(step, expanded, out, why) || has_other_records(step, why));
}

/* Whether the response that the alternative expects says that the request is one that no client sends. */
static bool expects_malformed(const struct cf_alternative *alt, int right)
{
	return alt->connection == CF_WANT_CLOSED || right == KW_ERR_INVALID_REQUEST ||
	       right == KW_ERR_UNKNOWN_SERVER_ERROR || right == KW_ERR_UNSUPPORTED_VERSION ||
	       right == KW_ERR_INVALID_TOPIC_EXCEPTION || right == KW_ERR_INVALID_GROUP_ID;
}

/* Clients treat two rejections alike if they react alike to the codes, whatever the other fields have, and they
 * reconnect by themselves. They never meet the response to a malformed request, so that matters only if the request
 * may have changed something. */
static bool clients_treat_alike(const struct cf_judgement *j, const struct cf_alternative *alt,
				const struct cf_outcome *out, const struct cf_mismatch *why)
{
	int api = kw_api_key(cf_text(out->evidence, "api")), right = why->is_error ? why->wanted : 0;
	const char *dot = strrchr(why->path, '.');
	char parent[sizeof why->path];

	snprintf(parent, sizeof parent, "%.*s", dot ? (int)(dot - why->path) : 0, why->path);
	if (!right && json_is_string(alt->error))
		kw_error_code(json_string_value(alt->error), &right);
	switch (j->kind) {
	case CF_KIND_WRONG_ERROR:
		if (right && cf_clients_react_alike(api, right, j->error))
			return true;
		/* fall through */
	case CF_KIND_ACCEPTED:
		return expects_malformed(alt, right) && cf_api_is_read_only(api);
	case CF_KIND_WRONG_CONNECTION:
		return out->answered || expects_malformed(alt, right);
	case CF_KIND_WRONG_VALUE:
		return cf_error_code(out->subject) || cf_error_code(cf_at(out->subject, parent)) ||
		       strcmp(j->field, "errorMessage") == 0;
	default:
		return false;
	}
}

/* A lenient alternative for "any other code" also fits the right code with a wrong field. Its name would mislead, so
 * the difference from the first alternative is reported. */
static bool hides_difference(const struct cf_alternative *alt, const struct cf_alternative *first,
			     const struct cf_outcome *out)
{
	struct cf_mismatch why;

	return alt->grade == CF_LENIENT && alt->error && first->error && !json_equal(alt->error, first->error) &&
	       error_fits(first->error, out->subject, &why);
}

/* An alternative for "any other code" tolerates only one to which clients react as to the right code. Returns the right
 * code if the response has another, else 0. */
static int code_with_other_reaction(const struct cf_alternative *alt, const struct cf_alternative *first,
				    const struct cf_outcome *out, int api)
{
	json_t *names, *name;
	int got = cf_error_code(out->subject), right = 0;
	bool is_alike = false;
	size_t i;

	if (alt->grade != CF_LENIENT || !json_is_object(alt->error) || json_is_object(first->error) || !got)
		return 0;
	names = cf_collect(first->error, "");
	json_array_foreach(names, i, name) {
		kw_error_code(json_string_value(name), &right);
		is_alike |= right == KW_ERR_NONE || cf_clients_react_alike(api, right, got);
	}
	json_decref(names);
	return is_alike ? 0 : right;
}

/* `expected` has the expanded alternatives. */
static struct cf_judgement compare(const struct cf_step *step, json_t *expected, const struct cf_outcome *out)
{
	static const enum cf_verdict by_grade[] = {CF_PASS, CF_PASS_LENIENT, CF_PASS};
	/* What a step without expectation asks is answered, and costs no connection. */
	static const struct cf_alternative harmless = {.answer = CF_ANSWER_SOME, .connection = CF_WANT_KEPT};
	const struct cf_alternative *alternatives = step->nalternatives ? step->alternatives : &harmless;
	size_t n = step->nalternatives ? step->nalternatives : 1;
	struct cf_judgement j = {.verdict = CF_FAIL};

	for (size_t i = 0; i < n; i++) {
		const struct cf_alternative *alt = &alternatives[i];
		struct cf_mismatch why = {0};
		bool frame = frame_fits(alt, json_array_get(expected, i), out, &why);
		bool connection = connection_fits(alt->connection, out->fate);
		int api = kw_api_key(cf_text(out->evidence, "api"));
		int right = frame ? code_with_other_reaction(alt, alternatives, out, api) : 0;

		if (right && j.kind == CF_KIND_WRONG_ERROR) {
			snprintf(j.reason + strlen(j.reason), sizeof j.reason - strlen(j.reason),
				 ", which makes clients %s rather than %s", cf_client_reaction(api, j.error),
				 cf_client_reaction(api, right));
			continue;
		}
		if (frame && connection) {
			j.verdict = by_grade[alt->grade];
			snprintf(j.alternative, sizeof j.alternative, "%s", alt->name ? alt->name : "");
			j.grade = step->nalternatives ? cf_grade_words[alt->grade] : NULL;
			if (!hides_difference(alt, alternatives, out))
				j.reason[0] = j.field[0] = '\0';
			j.kind = CF_KIND_NONE;
			j.error = 0;
			break;
		}
		if (frame && !connection)
			snprintf(why.text, sizeof why.text, "connection: expected %s, got %s",
				 cf_connection_words[alt->connection], cf_fate_words[out->fate]);
		/* If a later alternative tolerates the message, the cause is the difference from that one. */
		if (i > 0 && !frame &&
		    !(strcmp(j.field, "errorMessage") == 0 && !alt->message &&
		      json_equal(alt->error, alternatives->error)))
			continue;
		j = (struct cf_judgement){.verdict = CF_FAIL, .kind = CF_KIND_WRONG_CONNECTION};
		set_reason(&j, why.path, why.text);
		if (!frame) {
			name_field(&j, out, &why);
			classify(&j, step, alt, json_array_get(expected, i), out, &why);
		}
		j.is_harmless = clients_treat_alike(&j, alt, out, &why);
	}
	return j;
}

struct cf_judgement cf_judge_error(json_t *evidence, int error, int right)
{
	json_t *rejection = json_pack("{s:s}", "$not", "NONE");
	json_t *wanted = right == CF_ANY_ERROR ? json_incref(rejection) : json_string(kw_error_name(right));
	struct cf_alternative alternatives[] = {{.error = wanted}, {.error = rejection, .grade = CF_LENIENT}};
	const struct cf_step step = {.verb = &(struct cf_verb){.name = ""}, .alternatives = alternatives,
				     .nalternatives = right == KW_ERR_NONE ? 1 : 2};
	const struct cf_outcome out = {.answered = true, .fate = CF_NO_CONNECTION, .evidence = evidence,
				       .subject = json_pack("{s:i}", "errorCode", error)};
	struct cf_judgement j = compare(&step, NULL, &out);

	json_decref(out.subject);
	json_decref(wanted);
	json_decref(rejection);
	return j;
}

/* ---- a second look at a failure ----
 *
 * A comparison stops at the first difference. If that one is harmless, it must not hide another, so the response is
 * compared again without the harmless part (excused.h). */

static void take_other_difference(struct cf_judgement *j, const struct cf_judgement *other)
{
	if (other->kind != j->kind || other->error != j->error || strcmp(other->field, j->field) != 0)
		*j = *other;
}

/* The responses of a race have no order, so the first one that is missing or has an error is named. */
static void blame_racer(struct cf_judgement *j, const struct cf_outcome *out)
{
	json_t *answer;
	size_t i;

	json_array_foreach(json_object_get(out->subject, "answers"), i, answer) {
		int error = cf_find_error(answer, cf_is_obstacle_error);

		if (!error && !json_is_null(answer))
			continue;
		*j = (struct cf_judgement){.verdict = CF_FAIL, .kind = error ? CF_KIND_REJECTED : CF_KIND_NO_RESPONSE,
					   .error = error, .resource_error = error};
		if (error)
			snprintf(j->reason, sizeof j->reason, "answers[%zu]: the broker returned %s (%d)", i,
				 kw_error_name(error), error);
		else
			snprintf(j->reason, sizeof j->reason, "answers[%zu]: expected a response, but %s", i,
				 why_unanswered(out));
		return;
	}
}

static void look_past_errors(struct cf_judgement *j, const struct cf_step *step, json_t *expected,
			     const struct cf_outcome *out)
{
	bool is_race = cf_step_has(step, CF_VERB_RACES);
	struct cf_outcome rest = *out;
	struct cf_judgement other;

	if (cf_is_obstacle_error(cf_error_code(out->subject)))
		return;
	rest.subject = cf_mark_undecided(out->subject, is_race);
	if (!rest.subject)
		return;
	if (is_race && j->kind != CF_KIND_WRONG_CONNECTION) { /* of a missing response, too */
		rest.answered = true;
		rest.fate = CF_NO_CONNECTION;
	}
	other = compare(step, expected, &rest);
	json_decref(rest.subject);
	if (other.verdict == CF_FAIL) {
		take_other_difference(j, &other);
		j->resource_error = 0;
		j->is_unrelated = true;
	} else if (is_race) {
		blame_racer(j, out);
	}
}

static void look_past_lag(struct cf_judgement *j, const struct cf_step *step, json_t *expected,
			  const struct cf_outcome *out)
{
	json_t *prefixes = cf_expect_prefixes(expected, out->subject);
	struct cf_judgement other;

	if (!prefixes)
		return;
	other = compare(step, prefixes, out);
	json_decref(prefixes);
	if (other.verdict == CF_FAIL)
		take_other_difference(j, &other);
	j->is_behind = other.verdict != CF_FAIL;
	j->is_throttled = j->is_behind && cf_integer(out->body, "throttleTimeMs", 0) > 0;
}

/* Of the parts of the response that contain the subject. */
static int outer_error(const struct cf_outcome *out)
{
	const char *at = out->at ? json_string_value(out->at) : "";
	int error = cf_error_code(out->body);
	char path[600];

	for (size_t n = 0; !cf_is_obstacle_error(error) && at[n]; n++) {
		if (at[n] != ']')
			continue;
		snprintf(path, sizeof path, "%.*s", (int)n + 1, at);
		error = cf_error_code(cf_at(out->body, path));
	}
	return cf_is_obstacle_error(error) ? error : 0;
}

/* A denial that the step expects is its subject, and no obstacle. */
static int resource_error(const struct cf_step *step, const struct cf_outcome *out)
{
	int error = cf_find_error(out->subject ? out->subject : out->body, cf_is_obstacle_error);

	error = error ? error : outer_error(out);
	return cf_is_denial(error) && cf_step_expects(step, kw_error_name(error)) ? 0 : error;
}

/* Removing a member below "$not" would make the pattern stricter. */
static void remove_member(json_t *pattern, const char *field)
{
	const char *name;
	json_t *child;
	size_t i;

	json_object_del(pattern, field);
	json_array_foreach(pattern, i, child)
		remove_member(child, field);
	json_object_foreach(pattern, name, child)
		if (strcmp(name, "$not") != 0)
			remove_member(child, field);
}

static void ignore_fields(json_t *alternative, json_t *fields)
{
	json_t *field;
	size_t i;

	json_array_foreach(fields, i, field) {
		json_object_set_new(alternative, "body", json_deep_copy(json_object_get(alternative, "body")));
		remove_member(json_object_get(alternative, "body"), json_string_value(field));
		if (strcmp(json_string_value(field), "errorMessage") == 0)
			json_object_del(alternative, "message");
	}
}

struct cf_judgement cf_judge(const struct cf_step *step, const struct cf_outcome *out, json_t *vars)
{
	return cf_judge_without(step, out, vars, NULL);
}

struct cf_judgement cf_judge_without(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
				     json_t *fields)
{
	struct cf_judgement j = {.verdict = CF_ERROR};
	struct kt_err err = {0};
	json_t *expected = expand(step, out, vars, &err);

	if (!expected) {
		set_reason(&j, err.path, err.text);
		return j;
	}
	for (size_t i = 0; i < step->nalternatives; i++) {
		adapt(json_array_get(expected, i), out);
		ignore_fields(json_array_get(expected, i), fields);
	}
	j = compare(step, expected, out);
	if (j.verdict != CF_PASS)
		j.resource_error = resource_error(step, out);
	if (j.verdict == CF_FAIL && step->verb && !json_object_get(out->evidence, "unreadable")) {
		if (cf_step_has(step, CF_VERB_READS_LOG) && !j.error && !j.resource_error)
			look_past_lag(&j, step, expected, out);
		else if (j.resource_error || cf_step_has(step, CF_VERB_RACES))
			look_past_errors(&j, step, expected, out);
	}
	json_decref(expected);
	return j;
}
