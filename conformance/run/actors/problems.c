#include "conformance/run/actors/problems.h"

#include <string.h>

#include "conformance/run/result/result.h"

int cf_problem_rank(enum cf_kind kind)
{
	if (cf_kind_is_wrong_data(kind) || cf_kinds[kind].harm == CF_ACCEPTED_INVALID)
		return CF_WORST_RANK;
	if (kind == CF_KIND_TOLERATED)
		return 0;
	return kind == CF_KIND_WRONG_ERROR ? 1 : 2;
}

struct cf_problem cf_problem_of_call(const struct cf_call *call)
{
	return (struct cf_problem){.kind = call->error ? CF_KIND_REJECTED : call->kind,
				   .error = call->error,
				   .reason = call->error ? call->message : call->err->text,
				   .evidence = call->out->evidence};
}

json_t *cf_problem_json(struct cf_problem problem, const char *name_member)
{
	return json_pack("{s:s, s:s*, s:o*, s:o, s:o*}", "kind", cf_kinds[problem.kind].code, name_member, problem.name,
			 "errorCode", problem.error ? json_integer(problem.error) : NULL, "reason",
			 cf_clean_json(problem.reason ? problem.reason : ""), "evidence", json_copy(problem.evidence));
}

void cf_problems_resume(struct cf_call *call)
{
	kt_err_init(call->err);
	call->error = 0;
	call->kind = CF_KIND_NONE;
}

json_t *cf_problems_add(struct cf_problems *problems, const struct cf_call *call, struct cf_problem problem)
{
	json_t *entry;
	size_t i;

	json_array_foreach (problems->list, i, entry)
		if (cf_row_kind(entry) == problem.kind && cf_error_code(entry) == problem.error &&
		    strcmp(cf_text(entry, problems->name_member), problem.name ? problem.name : "") == 0)
			return entry;
	problems->list = problems->list ? problems->list : json_array();
	entry = cf_problem_json(problem, problems->name_member);
	if (json_array_append_new(problems->list, entry)) {
		kt_fail(call->err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	if (problem.kind == CF_KIND_TOLERATED) {
		problems->tolerated = problems->tolerated ? problems->tolerated : entry;
	} else if (!problems->worst || cf_problem_rank(problem.kind) > cf_problem_rank(cf_row_kind(problems->worst))) {
		problems->worst = entry;
		problems->met = call->run->session.current->met;
		problems->obstacle = call->obstacle;
		problems->idle_ms = call->out->idle_ms;
	}
	return entry;
}

void cf_problems_fail_call(const struct cf_problems *problems, struct cf_call *call, const char *format, ...)
{
	enum cf_kind kind = cf_row_kind(problems->worst);
	char reason[sizeof call->err->text];
	va_list ap;

	va_start(ap, format);
	vsnprintf(reason, sizeof reason, format, ap);
	va_end(ap);
	cf_problems_resume(call);
	cf_outcome_fini(call->out);
	*call->out = (struct cf_outcome){.evidence = json_incref(json_object_get(problems->worst, "evidence")),
					 .idle_ms = problems->idle_ms};
	cf_set_obstacle(&call->run->session, problems->met);
	call->obstacle = problems->obstacle;
	if (kind != CF_KIND_REJECTED) {
		cf_call_violation(call, kind, "%s", reason);
		return;
	}
	call->error = cf_error_code(problems->worst);
	snprintf(call->message, sizeof call->message, "%.*s", (int)sizeof call->message - 1, reason);
}

int cf_problems_end_call(struct cf_problems *problems, struct cf_call *call, json_t *subject)
{
	json_object_set(subject, "tolerated", json_object_get(problems->tolerated, "reason"));
	cf_call_end(call, subject);
	if (cf_call_ok(call) && problems->tolerated) {
		json_object_update(call->out->evidence, json_object_get(problems->tolerated, "evidence"));
		call->run->session.current->tolerated = cf_text(subject, "tolerated");
	}
	json_decref(problems->list);
	return call->err->code;
}

void cf_join_shortened(json_t *texts, char list[CF_LIST_SIZE])
{
	enum { ROOM_FOR_REST = 20 };
	size_t named;
	json_t *text;

	*list = '\0';
	json_array_foreach (texts, named, text) {
		size_t used = strlen(list);

		if (named > 0 && used + json_string_length(text) + ROOM_FOR_REST > CF_LIST_SIZE) {
			snprintf(list + used, CF_LIST_SIZE - used, " and %zu more", json_array_size(texts) - named);
			break;
		}
		snprintf(list + used, CF_LIST_SIZE - used, "%s%s", named ? ", " : "", json_string_value(text));
	}
	kt_clean(list);
}
