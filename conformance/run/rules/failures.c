#include "conformance/run/rules/failures.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/reaction.h"
#include "conformance/run/result/row_view.h"

/* A broker that fails more checks of one grid than this lacks their common validation, which is one thing to fix. */
enum { SEPARATE_CAUSES_MAX = 8 };
enum { NAMED_VALUES = 3, LIST_SIZE = 160, REASON_SIZE = 300 };

struct cf_grid_cause {
	struct cf_grid_cause *next;
	struct cf_cell_failure first; /* owns its evidence, and has no path or value */
	json_t *values;		      /* rule -> its first value, and the path */
};

/* The value of a config names its rule. */
static json_t *name_value(const struct cf_cell_failure *failure)
{
	if (strstr(failure->value, failure->rule))
		return json_sprintf("%s (%s)", failure->value, failure->path);
	return json_sprintf("%s \"%s\" (%s)", failure->fault == CF_LEGAL_REJECTED ? "a value within" : "a violation of",
			    failure->rule, failure->path);
}

static void add_cell(struct cf_grid_failures *failures, json_t *name)
{
	if (!failures->cells)
		failures->cells = json_array();
	cf_append_unique(failures->cells, name);
}

void cf_grid_failures_add(struct cf_grid_failures *failures, const struct cf_cell_failure *failure)
{
	struct cf_grid_cause **at = &failures->causes[failure->fault];

	add_cell(failures, json_sprintf("%s (%s)%s%s", failure->rule, failure->path, failure->error ? ": " : "",
					failure->error ? kw_error_name(failure->error) : ""));
	while (*at && (failure->error ? failure->error != (*at)->first.error
				      : strcmp(failure->check, (*at)->first.check) != 0))
		at = &(*at)->next;
	if (!*at && (*at = malloc(sizeof **at))) {
		**at = (struct cf_grid_cause){.first = *failure, .values = json_object()};
		(*at)->first.path = (*at)->first.value = NULL;
		json_incref(failure->evidence);
	}
	if (*at && !json_object_get((*at)->values, failure->rule))
		json_object_set_new((*at)->values, failure->rule, name_value(failure));
}

/* ---- reasons ---- */

static void list_values(json_t *values, char text[LIST_SIZE])
{
	enum { ROOM_FOR_REST = 20 };
	size_t count = json_object_size(values), named = 0;
	const char *rule;
	json_t *value;

	*text = '\0';
	json_object_foreach (values, rule, value) {
		size_t used = strlen(text);

		if (named == NAMED_VALUES ||
		    (named > 0 && used + json_string_length(value) + ROOM_FOR_REST > LIST_SIZE))
			break;
		snprintf(text + used, LIST_SIZE - used, "%s%s", named++ ? ", " : "", json_string_value(value));
	}
	if (named < count)
		snprintf(text + strlen(text), LIST_SIZE - strlen(text), " and %zu more", count - named);
}

static void write_reason(const struct cf_grid_cause *cause, bool with_later_causes, char reason[REASON_SIZE])
{
	const struct cf_cell_failure *first = &cause->first;
	int api = kw_api_key(cf_text(first->evidence, "api"));
	json_t *values = json_object();
	char list[LIST_SIZE];

	for (; cause; cause = with_later_causes ? cause->next : NULL)
		json_object_update(values, cause->values);
	list_values(values, list);
	json_decref(values);
	if (first->fault == CF_ILLEGAL_ACCEPTED)
		snprintf(reason, REASON_SIZE, "the broker accepted %s", list);
	else if (first->fault == CF_LEGAL_REJECTED)
		snprintf(reason, REASON_SIZE, "%s for %s", kw_error_name(first->error), list);
	else
		snprintf(reason, REASON_SIZE, "%s for %s, which makes clients %s rather than %s",
			 kw_error_name(first->error), list, cf_client_reaction(api, first->error),
			 cf_client_reaction(api, first->right_error));
}

/* ---- the step's result ---- */

static json_t *finding_of(enum cf_kind kind, const char *check, int error, const char *reason, json_t *evidence)
{
	return json_pack("{s:s, s:s*, s:o*, s:o, s:o*}", "kind", cf_kinds[kind].code, "field", check, "errorCode",
			 error ? json_integer(error) : NULL, "reason", cf_clean_json(reason), "evidence",
			 json_copy(evidence));
}

static void list_causes(const struct cf_grid_cause *causes, enum cf_kind kind, json_t *findings)
{
	char reason[REASON_SIZE];
	size_t count = 0;

	for (const struct cf_grid_cause *cause = causes; cause; cause = cause->next)
		count += cause->first.fault == CF_ILLEGAL_ACCEPTED;
	bool are_one = count > SEPARATE_CAUSES_MAX;

	for (const struct cf_grid_cause *cause = causes; cause; cause = are_one ? NULL : cause->next) {
		const struct cf_cell_failure *first = &cause->first;

		write_reason(cause, are_one, reason);
		json_array_append_new(findings, finding_of(kind, first->error ? NULL : first->check, first->error,
							   reason, first->evidence));
	}
}

/* An early end and the failures before it must not hide each other. It becomes one more finding, and its obstacle
 * still makes the runner repeat the case, unless the broker has accepted wrong data. */
static void set_early_end_aside(struct cf_call *call, json_t *findings)
{
	enum cf_kind kind = call->error ? CF_KIND_REJECTED : call->kind;

	if (kind)
		json_array_append_new(findings,
				      finding_of(kind, NULL, call->error, call->error ? call->message : call->err->text,
						 call->out->evidence));
	if (!call->obstacle && kind != CF_KIND_UNREADABLE)
		call->obstacle = CF_OBSTACLE_TIMEOUT;
	call->error = 0;
	kt_err_init(call->err);
}

static void fail_call(struct cf_call *call, const struct cf_grid_cause *cause, enum cf_kind kind)
{
	char reason[REASON_SIZE];

	write_reason(cause, cause->first.fault == CF_ILLEGAL_ACCEPTED, reason);
	json_decref(call->out->evidence);
	call->out->evidence = json_incref(cause->first.evidence);
	if (kind == CF_KIND_REJECTED) {
		cf_call_reject(call, cause->first.error);
		snprintf(call->message, sizeof call->message, "%.*s", (int)sizeof call->message - 1, reason);
	} else {
		cf_call_violation(call, kind, "%s", reason);
	}
}

static void free_causes(struct cf_grid_cause *cause)
{
	for (struct cf_grid_cause *next; cause; cause = next) {
		next = cause->next;
		json_decref(cause->first.evidence);
		json_decref(cause->values);
		free(cause);
	}
}

void cf_grid_failures_end(struct cf_grid_failures *failures, struct cf_call *call, enum cf_kind acceptance,
			  const char *last_cell, json_t *subject)
{
	const enum cf_kind kinds[CF_CELL_FAULTS] = {CF_KIND_WRONG_ERROR, CF_KIND_REJECTED, acceptance};
	const struct cf_grid_cause *worst = NULL;
	json_t *findings = json_array();

	for (int fault = CF_CELL_FAULTS - 1; fault >= 0; fault--) {
		list_causes(failures->causes[fault], kinds[fault], findings);
		worst = worst ? worst : failures->causes[fault];
	}
	if (!cf_call_ok(call))
		add_cell(failures, json_sprintf("early end at %s", last_cell));
	if (worst && !cf_call_ok(call))
		set_early_end_aside(call, findings);
	if (worst)
		fail_call(call, worst, kinds[worst->first.fault]);
	else if (failures->cells && cf_call_ok(call))
		kt_fail(call->err, KT_ENOMEM, "out of memory");
	json_object_del(json_array_get(findings, 0), "evidence"); /* it is the step's own */
	json_object_update_new(subject, json_pack("{s:o*, s:O*, s:O*}", "wrongKinds", failures->cells, "missingCheck",
						  json_object_get(json_array_get(findings, 0), "field"), CF_FINDINGS,
						  json_array_size(findings) > 1 ? findings : NULL));
	json_decref(findings);
	for (int fault = 0; fault < CF_CELL_FAULTS; fault++)
		free_causes(failures->causes[fault]);
}
