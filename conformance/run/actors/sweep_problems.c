#include "conformance/run/actors/sweep_problems.h"

#include <string.h>

#include "conformance/run/result/result.h"
#include "conformance/target/resend.h"

/* Takes the text. */
static void add(json_t *list, enum cf_kind kind, int error, const char *variation, int version, json_t *text)
{
	json_t *problem;
	size_t i;

	json_array_foreach (list, i, problem) {
		if (cf_row_kind(problem) == kind && cf_error_code(problem) == error &&
		    strcmp(cf_text(problem, "variation"), variation) == 0) {
			cf_append_unique(json_object_get(problem, "versions"), json_integer(version));
			json_decref(text);
			return;
		}
	}
	json_array_append_new(list, json_pack("{s:s, s:s, s:o*, s:[i], s:i, s:o}", "kind", cf_kinds[kind].code,
					      "variation", variation, "errorCode", error ? json_integer(error) : NULL,
					      "versions", version, "version", version, "reason", text));
}

void cf_problems_tolerate(struct cf_problems *problems, const struct cf_call *call, const char *variation, int version,
			  json_t *text)
{
	add(problems->list, CF_KIND_TOLERATED, 0, variation, version, text);
	if (!problems->evidence)
		problems->evidence = json_copy(call->out->evidence);
}

bool cf_problems_can_resume(const struct cf_call *call)
{
	if (call->err->code)
		return call->err->code == KT_ECORRUPT && call->kind;
	return call->error && !cf_is_retriable(call->error) && !call->run->met.obstacle;
}

void cf_problems_fail(struct cf_problems *problems, struct cf_call *call, const char *variation, int version)
{
	add(problems->list, call->error ? CF_KIND_REJECTED : call->kind, call->error, variation, version,
	    cf_clean_json(call->error ? call->message : call->err->text));
	if (problems->has_failed && (!cf_kind_is_wrong_data(call->kind) || cf_kind_is_wrong_data(problems->call.kind)))
		return;
	cf_outcome_fini(&problems->out);
	problems->has_failed = true;
	problems->call = *call;
	problems->err = *call->err;
	problems->met = call->run->met;
	problems->out = *call->out;
	*call->out = (struct cf_outcome){0};
}

void cf_problems_resume(struct cf_call *call)
{
	kt_err_init(call->err);
	call->error = 0;
	call->kind = CF_KIND_NONE;
}

/* The failure that was set aside must not hide that the sweep is incomplete. */
static void mention_early_end(struct cf_problems *problems, const struct cf_call *call)
{
	char *reason = problems->call.error ? problems->call.message : problems->err.text;
	size_t size = problems->call.error ? sizeof problems->call.message : sizeof problems->err.text;

	snprintf(reason + strlen(reason), size - strlen(reason), "; the sweep then ended early: %s",
		 call->error ? call->message : call->err->text);
}

static void restore_failure(const struct cf_problems *problems, struct cf_call *call)
{
	cf_outcome_fini(call->out);
	*call = problems->call;
	*call->err = problems->err;
	*call->out = problems->out;
	call->run->met = problems->met;
}

void cf_problems_end_call(struct cf_problems *problems, struct cf_call *call, json_t *subject)
{
	json_t *tolerated = cf_object_member(subject, "problems"), *problem;
	size_t i;

	json_array_foreach (problems->list, i, problem)
		if (cf_row_kind(problem) == CF_KIND_TOLERATED)
			json_object_set(tolerated, cf_text(problem, "variation"), json_object_get(problem, "reason"));
	/* The list stands for the step's result, so it must have that result. */
	if (problems->has_failed || (cf_call_ok(call) && problems->evidence))
		json_object_set(subject, "variations", problems->list);
	if (problems->has_failed && !cf_call_ok(call))
		mention_early_end(problems, call);
	if (problems->has_failed)
		restore_failure(problems, call);
	cf_call_end(call, subject);
	if (cf_call_ok(call) && problems->evidence) {
		json_object_update(call->out->evidence, problems->evidence);
		call->run->tolerated = json_string_value(json_object_iter_value(json_object_iter(tolerated)));
	}
	json_decref(problems->list);
	json_decref(problems->evidence);
}
