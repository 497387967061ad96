#include "conformance/run/verdict/subject.h"

#include <stdio.h>

#include "conformance/base/spelling.h"
#include "conformance/base/vars.h"

static const struct cf_verb_subject *subject_of(const struct cf_step *step, json_t *args)
{
	static const struct cf_verb_subject response = {.origin = CF_RESPONSE, .members = ""};

	for (const struct cf_verb_subject *subject = step->verb->subjects; subject && subject->members; subject++) {
		json_t *argument = subject->argument ? json_object_get(args, subject->argument) : json_true();

		if (argument && !json_is_false(argument))
			return subject;
	}
	return &response;
}

static void add_response(struct cf_spelling *spelling, json_t *request)
{
	const struct kw_msg *response = kw_response(kw_api_key(cf_text(request, "api")));

	if (response && spelling->nschemas < CF_SPELLING_SCHEMAS)
		spelling->schemas[spelling->nschemas++] = response->root;
}

/* The members of the step's arguments that decide about its subject, with the values of their variables. */
static json_t *arguments_of(const struct cf_step *step, json_t *vars)
{
	static const char *const names[] = {"at", "answer", "answers", "decode", "stored", "requests"};
	json_t *args = json_object();

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		json_t *given = json_object_get(step->args, names[i]);

		if (given)
			json_object_set_new(args, names[i], cf_expand(given, vars, &(struct kt_err){0}));
	}
	return args;
}

static int find_spelling(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
			 struct cf_spelling *spelling, struct kt_err *err)
{
	json_t *args = arguments_of(step, vars), *requests = json_object_get(args, "requests");
	const struct cf_verb_subject *subject = subject_of(step, args);
	bool is_selected = subject->origin == CF_RESPONSE && out->at;

	*spelling = (struct cf_spelling){.members = subject->members};
	snprintf(spelling->owner, sizeof spelling->owner, "the result of \"%s\"", step->verb->name);
	if (subject->origin == CF_RESPONSE)
		add_response(spelling,
			     json_object_get(args, "answer") ? json_object_get(args, "answer") : out->evidence);
	for (size_t i = 0; subject->origin == CF_RESPONSES && i < json_array_size(requests); i++)
		add_response(spelling, json_array_get(requests, i));
	if (subject->origin != CF_OWN_SUBJECT && spelling->nschemas == 0)
		spelling->members = "?";
	if (cf_spelling_follow(spelling, is_selected ? json_string_value(out->at) : cf_text(args, "at"),
			       is_selected ? out->body : NULL, err))
		cf_err_under(err, "at");
	json_decref(args);
	return err->code;
}

int cf_subject_check_alternative(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
				 json_t *alternative, struct kt_err *err)
{
	static const char *const shorthands[][2] = {{"error", "errorCode"}, {"message", "errorMessage"}};
	struct cf_spelling spelling;

	if (find_spelling(step, out, vars, &spelling, err))
		return err->code;
	for (size_t i = 0; !err->code && i < sizeof shorthands / sizeof *shorthands; i++) {
		struct cf_spelling member = spelling;

		if (json_object_get(alternative, shorthands[i][0]) &&
		    cf_spelling_follow(&member, shorthands[i][1], out->subject, err))
			cf_err_under(err, "%s", shorthands[i][0]);
	}
	if (!err->code && cf_spelling_check(&spelling, json_object_get(alternative, "body"), out->subject, err))
		cf_err_under(err, "body");
	return err->code;
}

int cf_subject_check_path(const struct cf_step *step, const struct cf_outcome *out, json_t *vars, const char *path,
			  struct kt_err *err)
{
	struct cf_spelling spelling;

	return find_spelling(step, out, vars, &spelling, err) ? err->code
							      : cf_spelling_follow(&spelling, path, out->subject, err);
}
