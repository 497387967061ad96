#include "conformance/suite/step.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/vars.h"
#include "lib/text/array.h"
#include "lib/text/near.h"
#include "lib/wire/edit.h"
#include "lib/wire/error_names.h"

enum { ACTOR_MAX = 32 };

const char *const cf_grade_words[] = {"strict", "lenient", "observe", NULL};
const char *const cf_answer_words[] = {"some", "none", "any", NULL};
const char *const cf_connection_words[] = {"kept", "closed", "any", NULL};

/* ---- arguments of a verb ---- */

static const char *const type_words[] = {"a string", "a whole number", "true or false", "an object", "an array",
					 "an array of edit objects (see docs/reference/records.md)", "a string",
					 "a number, \"latest\" or {\"min\": N, \"max\": N}", "anything"};

static bool is_version(json_t *v)
{
	size_t bounds = (size_t)json_is_integer(json_object_get(v, "min")) + json_is_integer(json_object_get(v, "max"));

	return json_is_integer(v) || (json_is_string(v) && strcmp(json_string_value(v), "latest") == 0) ||
	       (bounds > 0 && bounds == json_object_size(v));
}

static bool type_fits(enum cf_arg_type type, json_t *v, bool expanded)
{
	if (!expanded && json_is_string(v) && json_string_value(v)[0] == '$')
		return true;
	switch (type) {
	case CF_ARG_PATH:
	case CF_ARG_STR: return json_is_string(v);
	case CF_ARG_INT: return json_is_integer(v);
	case CF_ARG_BOOL: return json_is_boolean(v);
	case CF_ARG_OBJECT: return json_is_object(v);
	case CF_ARG_ARRAY:
	case CF_ARG_EDITS: return json_is_array(v);
	case CF_ARG_VERSION: return is_version(v);
	case CF_ARG_ANY: break;
	}
	return true;
}

/* Which edits there are, and with which members, is told when the case is read. */
static int check_edits(struct kt_obj *obj, const char *name, json_t *edits)
{
	struct kt_err err = {0};

	if (json_is_array(edits) && kw_edits_check(edits, &err))
		kt_obj_fail(obj, name, err.code, "%s: %s", err.path, err.text);
	return obj->err->code;
}

static int set_placeholder(void *vars, const char *name)
{
	return json_object_set_new(vars, name, json_string("0"));
}

/* Until the case runs, each variable stands for "0", which is valid as a name, an index and a value. */
static int check_path(struct kt_obj *obj, const char *name, json_t *path, bool expanded)
{
	json_t *vars = json_object(), *text;
	struct kt_err err = {0}, ignored = {0};

	cf_each_variable(path, set_placeholder, vars);
	text = expanded ? json_incref(path) : cf_expand(path, vars, &ignored);
	if (json_is_string(text) && kt_path_check(json_string_value(text), KT_PATH_SINGLE, &err))
		kt_obj_fail(obj, name, err.code, "%s", err.text);
	json_decref(text);
	json_decref(vars);
	return obj->err->code;
}

int cf_args_check(const struct cf_verb *verb, struct kt_obj *obj, bool expanded)
{
	for (const struct cf_arg *arg = verb->args; arg->name; arg++) {
		json_t *v = kt_obj_any(obj, arg->name);

		if (v && !type_fits(arg->type, v, expanded))
			return kt_obj_fail(obj, arg->name, KT_ETYPE, "must be %s", type_words[arg->type]);
		if (arg->type == CF_ARG_EDITS && check_edits(obj, arg->name, v))
			return obj->err->code;
		if (v && arg->type == CF_ARG_PATH && check_path(obj, arg->name, v, expanded))
			return obj->err->code;
		if (!v && arg->need)
			kt_obj_need(obj, arg->name, NULL);
	}
	return kt_obj_done(obj);
}

/* ---- alternatives ---- */

static json_t *named_error(json_t *name, struct kt_err *err)
{
	char hint[KW_ERROR_HINT_SIZE];
	int code;

	if (!json_is_string(name)) {
		kt_fail(err, KT_ETYPE, "must be the name of a Kafka error");
		return NULL;
	}
	if (kw_error_code(json_string_value(name), &code) == 0)
		return json_pack("{s:s}", "$error", json_string_value(name));
	kt_fail(err, KT_EUNKNOWN, "unknown error name \"%s\"%s", json_string_value(name),
		kw_error_name_hint(json_string_value(name), hint));
	return NULL;
}

static json_t *any_of(json_t *names, struct kt_err *err)
{
	json_t *patterns = json_array(), *name;
	size_t i;

	json_array_foreach(names, i, name) {
		json_t *pattern = cf_error_pattern(name, err);

		if (!pattern) {
			json_decref(patterns);
			return NULL;
		}
		json_array_append_new(patterns, pattern);
	}
	return json_pack("{s:o}", "$oneOf", patterns);
}

json_t *cf_error_pattern(json_t *error, struct kt_err *err)
{
	json_t *inner;

	if (json_is_array(error) && json_array_size(error) > 0)
		return any_of(error, err);
	if (!json_is_object(error))
		return named_error(error, err);
	if (json_object_size(error) != 1 || !json_object_get(error, "$not")) {
		kt_fail(err, KT_ETYPE, "must be a Kafka error name, an array of such names, or {\"$not\": NAME}");
		return NULL;
	}
	inner = cf_error_pattern(json_object_get(error, "$not"), err);
	return inner ? json_pack("{s:o}", "$not", inner) : NULL;
}

static json_t *read_pattern(struct kt_obj *obj, const char *name)
{
	json_t *pattern = kt_obj_any(obj, name);

	if (pattern && obj->err->code == KT_OK && cf_pattern_check(pattern, false, obj->err))
		kt_obj_place(obj, name);
	return pattern;
}

static int read_alternative(struct cf_alternative *alt, struct kt_obj *obj)
{
	alt->json = obj->json;
	kt_obj_str(obj, "name", &alt->name);
	kt_obj_enum(obj, "grade", cf_grade_words, &alt->grade);
	kt_obj_enum(obj, "connection", cf_connection_words, &alt->connection);
	alt->answer = alt->connection == CF_WANT_KEPT ? CF_ANSWER_SOME : CF_ANSWER_NONE;
	kt_obj_enum(obj, "answer", cf_answer_words, &alt->answer);
	alt->error = kt_obj_any(obj, "error");
	if (alt->error && obj->err->code == KT_OK) {
		json_t *pattern = cf_error_pattern(alt->error, obj->err);

		if (!pattern)
			return kt_obj_place(obj, "error");
		json_decref(pattern);
	}
	alt->message = read_pattern(obj, "message");
	read_pattern(obj, "elapsedMs");
	alt->body = read_pattern(obj, "body");
	return kt_obj_done(obj);
}

/* `expect` is an alternative or an array of them. */
static int read_expect(struct cf_step *step, struct kt_obj *obj)
{
	json_t *expect = kt_obj_any(obj, "expect");
	size_t n = json_is_array(expect) ? json_array_size(expect) : 1;
	struct kt_obj sub;
	struct kt_arr arr;

	if (!expect)
		return 0;
	step->alternatives = calloc(n ? n : 1, sizeof *step->alternatives);
	if (!step->alternatives)
		return kt_obj_fail(obj, "expect", KT_ENOMEM, "out of memory");
	if (!json_is_array(expect)) {
		if (kt_obj_object(obj, "expect", &sub))
			read_alternative(&step->alternatives[step->nalternatives++], &sub);
		return obj->err->code;
	}
	kt_obj_array(obj, "expect", &arr);
	while (kt_arr_object(&arr, &sub)) {
		struct cf_alternative *alt = &step->alternatives[step->nalternatives++];

		if (read_alternative(alt, &sub))
			break;
		if (!alt->name)
			return kt_obj_fail(&sub, NULL, KT_EUSAGE,
					   "if a step has several expected outcomes, each needs a name");
	}
	return obj->err->code;
}

/* ---- steps ---- */

static const struct cf_verb *find_verb(const struct cf_verb *const *verbs, struct kt_obj *obj)
{
	const struct cf_verb *found = NULL;

	for (; *verbs; verbs++) {
		const struct cf_verb *verb = *verbs;

		if (!json_object_get(obj->json, verb->name))
			continue;
		if (found) {
			kt_obj_fail(obj, verb->name, KT_EUSAGE,
				    "a step can have only one verb (action), and this step already has "
				    "\"%s\"", found->name);
			return NULL;
		}
		found = verb;
	}
	return found;
}

/* Says which member of a step without a verb was meant to be one. */
static int no_verb(const struct cf_verb *const *verbs, struct kt_obj *obj)
{
	char known[400] = "";
	const char *name;
	json_t *value;

	json_object_foreach(obj->json, name, value) {
		struct kt_near near;

		kt_near_init(&near, name);
		for (size_t i = 0; verbs[i]; i++)
			kt_near_offer(&near, verbs[i]->name);
		if (near.best)
			return kt_obj_fail(obj, name, KT_EUNKNOWN,
					   "unknown verb \"%s\"; did you mean \"%s\"?", name, near.best);
	}
	for (size_t i = 0; verbs[i]; i++) {
		strncat(known, i == 0 ? "" : ", ", sizeof known - strlen(known) - 1);
		strncat(known, verbs[i]->name, sizeof known - strlen(known) - 1);
	}
	return kt_obj_fail(obj, NULL, KT_EUSAGE, "the step has no verb (action); add one of these members: %s", known);
}

static int read_capture(struct cf_step *step, struct kt_obj *obj)
{
	struct kt_obj capture;
	const char *name, *path;

	if (!kt_obj_object(obj, "capture", &capture))
		return obj->err->code;
	step->capture = capture.json;
	while (kt_obj_each(&capture, &name))
		if (kt_obj_str(&capture, name, &path))
			check_path(&capture, name, json_object_get(capture.json, name), false);
	return kt_obj_done(&capture);
}

static int read_step(struct cf_step *step, const struct cf_verb *const *verbs, struct kt_obj *obj)
{
	struct kt_obj args;

	step->verb = find_verb(verbs, obj);
	if (!step->verb)
		return obj->err->code ? obj->err->code : no_verb(verbs, obj);
	if (kt_obj_object(obj, step->verb->name, &args)) {
		step->args = args.json;
		cf_args_check(step->verb, &args, false);
	}
	read_expect(step, obj);
	read_capture(step, obj);
	kt_obj_int(obj, "within", 1, 60000, &step->within);
	kt_obj_bool(obj, "retriable", &step->retriable);
	kt_obj_bool(obj, "everyVersion", &step->every_version);
	kt_obj_bool(obj, "minor", &step->minor);
	kt_obj_bool(obj, "precondition", &step->precondition);
	cf_consequence_read(obj, &step->consequence);
	kt_obj_bool(obj, "misroute", &step->misroute);
	if (kt_obj_str(obj, "as", &step->actor) && *step->actor == '$')
		step->actor = json_string_value(json_object_get(step->vars, step->actor + 1));
	if (!step->actor)
		return kt_obj_fail(obj, "as", KT_EUNKNOWN,
				   "the variable is undefined or not a string; define it in the \"draw\" of an "
				   "enclosing block");
	if (strlen(step->actor) > ACTOR_MAX)
		return kt_obj_fail(obj, "as", KT_ELIMIT,
				   "the name of an actor (a simulated client) can have at most %d characters",
				   ACTOR_MAX);
	if (kt_obj_done(obj))
		return obj->err->code;
	if (json_is_false(json_object_get(step->args, "await")) && step->nalternatives)
		return kt_obj_fail(obj, "expect", KT_EUSAGE,
				   "a step with \"await\": false does not wait for the response; move \"expect\" "
				   "to the later `receive` step");
	if (cf_step_has(step, CF_VERB_NEEDS_EXPECT) && step->nalternatives == 0 &&
	    !json_is_false(json_object_get(step->args, "await")))
		return kt_obj_fail(obj, NULL, KT_EUSAGE, "\"%s\" needs \"expect\"", step->verb->name);
	return 0;
}

int cf_steps_add(struct cf_steps *steps, const struct cf_verb *const *verbs, struct kt_obj *obj, json_t *vars,
		 bool drawn)
{
	struct cf_step *step;

	if (!KT_RESERVE(steps->v, steps->cap, steps->n + 1))
		return kt_fail(obj->err, KT_ENOMEM, "out of memory");
	step = &steps->v[steps->n++];
	*step = (struct cf_step){.actor = "", .drawn = drawn, .vars = json_incref(vars)};
	snprintf(step->path, sizeof step->path, "%.39s", obj->path);
	return read_step(step, verbs, obj);
}

void cf_steps_fini(struct cf_steps *steps)
{
	for (size_t i = 0; i < steps->n; i++) {
		free(steps->v[i].alternatives);
		json_decref(steps->v[i].vars);
	}
	free(steps->v);
	memset(steps, 0, sizeof *steps);
}

int cf_consequence_read(struct kt_obj *obj, enum cf_kind *kind)
{
	const char *name;

	if (!kt_obj_str(obj, "consequence", &name))
		return obj->err->code;
	*kind = cf_kind_find(name);
	if (!*kind || cf_kinds[*kind].harm == CF_HARM_NONE)
		return kt_obj_fail(obj, "consequence", KT_EUNKNOWN, "\"%s\" is not the kind of a failure", name);
	return 0;
}

const char *const cf_fate_words[] = {"kept", "closed", "silent", "unasked", "", [CF_EXPIRED] = "closed"};
