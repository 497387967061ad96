#include "conformance/suite/lint.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "conformance/base/capability.h"
#include "conformance/suite/profile.h"
#include "conformance/suite/table.h"
#include "conformance/base/vars.h"
#include "lib/text/near.h"
#include "lib/wire/batch.h"

/* What every instance has; see set_variables() in instance.c. */
static const char *const own_variables[] = {"run", "broker", "brokerId", "newBroker", "clusterId", "controllerId",
					    "clusterAndNodeHex", "now",
					    "otherBroker", "uuid1", "uuid2", "uuid3",
					    "principal", "mechanism",
					    "level", "minLevel", "maxLevel", "version", "i"};

struct lint {
	const struct cf_suite *suite;
	const struct cf_case *cas;
	json_t *names;               /* of the default profile */
	cf_finding_fn *fn;
	void *arg;
	size_t found;
};

__attribute__((format(printf, 3, 4)))
static void find(struct lint *lint, const char *where, const char *fmt, ...)
{
	char text[400];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	lint->fn(lint->arg, where, text);
	lint->found++;
}

/* cases/records/crc.mismatch.json holds records.crc.mismatch. */
static void check_place(struct lint *lint)
{
	const struct cf_case *cas = lint->cas;
	char end[220];
	size_t n, m;

	snprintf(end, sizeof end, "/%s/%s.json", cas->family, cas->id + strlen(cas->family) + 1);
	if (strstr(cas->file, CF_TABLE_SUFFIX "#"))
		snprintf(end, sizeof end, "/%s" CF_TABLE_SUFFIX "#%s", cas->family, cas->id);
	n = strlen(cas->file);
	m = strlen(end);
	if (n < m || strcmp(cas->file + n - m, end) != 0)
		find(lint, cas->file, "the case %s belongs in cases%s", cas->id, end);
	if (!cf_family_find(&lint->suite->reg, cas->family))
		find(lint, cas->file,
		     "the requirements file for the case's family, requirements/%s.json, is missing", cas->family);
}

/* It says how much a failure matters, so readers look for it first. */
static void check_order(struct lint *lint)
{
	const struct cf_requirement *heaviest = cf_case_heaviest(lint->cas), *first = lint->cas->requirements[0];

	if (heaviest != first)
		find(lint, lint->cas->file,
		     "list the strongest requirement first: move %s (level \"%s\") before %s (level \"%s\")",
		     heaviest->id, cf_level_words[heaviest->level], first->id, cf_level_words[first->level]);
}

static bool has_strict(const struct cf_step *step)
{
	for (size_t i = 0; i < step->nalternatives; i++)
		if (step->alternatives[i].grade == CF_STRICT)
			return true;
	return step->nalternatives == 0;
}

/* The step of an actor checks its responses without an expectation. */
static bool has_question(const struct cf_steps *steps)
{
	for (size_t i = 0; i < steps->n; i++)
		if (steps->v[i].nalternatives || *steps->v[i].actor)
			return true;
	return false;
}

static int note_variable(void *arg, const char *name)
{
	(void)name;
	*(bool *)arg = true;
	return 0;
}

/* "steps[0].send.body.topics[1]: text", with the line. */
__attribute__((format(printf, 3, 4)))
static void find_at(struct lint *lint, const char *path, const char *fmt, ...)
{
	char where[PATH_MAX + 600], text[400];
	va_list ap;

	snprintf(where, sizeof where, "%s:%d: %s", lint->cas->file, kt_json_line(&lint->cas->doc, path), path);
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	find(lint, where, "%s", text);
}

static void build_batches(struct lint *lint, const char *path, json_t *batches)
{
	char full[512];
	struct kw_buf out = {0};
	struct kt_err err = {0};
	bool varies = false;

	cf_each_variable(batches, note_variable, &varies);
	if (varies)
		return;
	if (kw_batches_from_json(batches, &out, &err)) {
		snprintf(full, sizeof full, "%s.%s", path, err.path);
		find_at(lint, full, "%s", err.text);
	}
	kw_buf_fini(&out);
}

/* Builds what is found under "batches" at any depth, for a misspelt member shows only then. Those that hold variables
 * cannot be built before a run. */
static void check_batches(struct lint *lint, json_t *json, const char *path)
{
	const char *name;
	json_t *value;
	size_t i;

	json_array_foreach(json, i, value) {
		char below[256];

		snprintf(below, sizeof below, "%s[%zu]", path, i);
		check_batches(lint, value, below);
	}
	json_object_foreach(json, name, value) {
		char below[256];

		snprintf(below, sizeof below, "%s.%s", path, name);
		if (strcmp(name, "batches") == 0 && json_is_array(value))
			build_batches(lint, path, value);
		else
			check_batches(lint, value, below);
	}
}

static const struct kw_field *field_named(const struct kw_struct *st, const char *name)
{
	for (uint32_t i = 0; i < st->nfields; i++)
		if (strcmp(st->fields[i].name, name) == 0 ||
		    (st->fields[i].alias && strcmp(st->fields[i].alias, name) == 0))
			return &st->fields[i];
	return NULL;
}

static void unknown_member(struct lint *lint, const struct kw_struct *st, const char *name, const char *path)
{
	struct kt_near near;

	kt_near_init(&near, name);
	for (uint32_t i = 0; i < st->nfields; i++)
		kt_near_offer(&near, st->fields[i].name);
	find_at(lint, path, near.best ? "%s has no such field; did you mean \"%s\"?" : "%s has no such field", st->name,
		near.best);
}

/* Are the members of a request's body fields of it, in any version? A misspelt one would show only in a run. */
static void check_body(struct lint *lint, const struct kw_struct *st, json_t *body, const char *path)
{
	const struct kw_field *field;
	char below[256];
	const char *name;
	json_t *value;
	size_t i;

	json_array_foreach(body, i, value) {
		snprintf(below, sizeof below, "%s[%zu]", path, i);
		check_body(lint, st, value, below);
	}
	json_object_foreach(body, name, value) {
		snprintf(below, sizeof below, "%s.%s", path, name);
		field = field_named(st, name);
		if (!field)
			unknown_member(lint, st, name, below);
		else if (field->sub)
			check_body(lint, field->sub, value, below);
	}
}

/* request: {"api", "body"}, of `send` and, several, of `race`. */
static void check_request(struct lint *lint, json_t *request, const char *path)
{
	const char *name = json_string_value(json_object_get(request, "api"));
	int api = name ? kw_api_key(name) : -1;
	char below[256];

	if (api < 0) {
		snprintf(below, sizeof below, "%s.api", path);
		find_at(lint, below, "must be the name of a Kafka API, such as \"Produce\"");
		return;
	}
	snprintf(below, sizeof below, "%s.body", path);
	check_body(lint, kw_request(api)->root, json_object_get(request, "body"), below);
}

static void check_requests(struct lint *lint, const struct cf_step *step)
{
	char path[120];
	json_t *request;
	size_t i;

	snprintf(path, sizeof path, "%s.%s", step->path, step->verb->name);
	if (cf_step_has(step, CF_VERB_TAKES_REQUEST))
		check_request(lint, step->args, path);
	if (!cf_step_has(step, CF_VERB_RACES))
		return;
	json_array_foreach(json_object_get(step->args, "requests"), i, request) {
		snprintf(path, sizeof path, "%s.%s.requests[%zu]", step->path, step->verb->name, i);
		check_request(lint, request, path);
	}
}

/* `text` may be a drawn variable. */
static bool is_actor(const struct cf_step *step, const char *text, const char *actor)
{
	json_t *given = json_string(text), *name = given ? cf_expand(given, step->vars, &(struct kt_err){0}) : NULL;
	bool same = json_is_string(name) && strcmp(json_string_value(name), actor) == 0;

	json_decref(name);
	json_decref(given);
	return same;
}

static bool has_step(const struct cf_steps *steps, const char *actor, unsigned flags)
{
	for (const struct cf_step *step = steps->v; step < steps->v + steps->n; step++)
		if (cf_step_has(step, flags) && strcmp(step->actor, actor) == 0)
			return true;
	return false;
}

static bool joins(const struct cf_steps *steps, const char *actor)
{
	const char *name;
	json_t *settings;

	for (const struct cf_step *step = steps->v; step < steps->v + steps->n; step++)
		json_object_foreach(json_object_get(step->args, "join"), name, settings)
			if (is_actor(step, name, actor))
				return true;
	return false;
}

static bool has_joined(const struct cf_steps *steps, const struct cf_step *step, json_t *member)
{
	json_t *name = member ? cf_expand(member, step->vars, &(struct kt_err){0}) : NULL;
	bool joined = !json_is_string(name) || joins(steps, json_string_value(name));

	json_decref(name);
	return joined;
}

static bool can_run(const struct cf_steps *steps, const struct cf_step *step)
{
	static const char *const endings[] = {"leave", "kill", "close", "restart"};
	json_t *member;
	size_t k;

	if (step->verb->follows)
		return has_step(steps, step->actor, step->verb->follows);
	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
		json_array_foreach(json_object_get(step->args, endings[i]), k, member)
			if (!has_joined(steps, step, member))
				return false;
	return has_joined(steps, step, json_object_get(step->args, "member"));
}

/* A drawn step is skipped while its actor has not started, so one with a misspelt actor would never run. */
static void check_drawn_actors(struct lint *lint)
{
	const struct cf_steps *steps = &lint->cas->steps;
	json_t *runs = json_object(), *value;
	const char *path;

	for (const struct cf_step *step = steps->v; step < steps->v + steps->n; step++)
		if (step->drawn && !json_is_true(json_object_get(runs, step->path)))
			json_object_set_new(runs, step->path, json_boolean(can_run(steps, step)));
	json_object_foreach(runs, path, value)
		if (json_is_false(value))
			find_at(lint, path,
				"the step is always skipped: it uses a producer that no step initializes, or a "
				"member that no step adds to the group");
	json_decref(runs);
}

static void check_steps(struct lint *lint)
{
	const struct cf_case *cas = lint->cas;

	check_drawn_actors(lint);
	if (!has_question(&cas->steps))
		find(lint, cas->file, "the case checks nothing, because no step has an expectation");
	for (size_t i = 0; i < cas->steps.n; i++) {
		const struct cf_step *step = &cas->steps.v[i];
		char path[80];

		if (!has_strict(step))
			find(lint, cas->file,
			     "%s: every outcome in \"expect\" has the grade \"lenient\" or \"observe\"; add a "
			     "\"strict\" outcome that describes a correct broker", step->path);
		snprintf(path, sizeof path, "%s.%s", step->path, step->verb->name);
		check_batches(lint, step->args, path);
		check_requests(lint, step);
	}
}

/* What decides whether, when and how a topic is compacted: left to the broker's defaults, a right one that has others
 * would be blamed. */
static const char *const compaction_configs[] = {
	"cleanup.policy", "segment.ms", "segment.jitter.ms", "min.cleanable.dirty.ratio", "min.compaction.lag.ms",
	"max.compaction.lag.ms", "delete.retention.ms", "compression.type", "message.timestamp.type",
	"message.timestamp.before.max.ms", "message.timestamp.after.max.ms",
};

static void check_topics(struct lint *lint)
{
	const struct cf_case *cas = lint->cas;
	const char *topic;
	json_t *spec;

	if (!cas->traits.compacts)
		return;
	json_object_foreach(cas->topics, topic, spec)
		for (size_t i = 0; i < sizeof compaction_configs / sizeof *compaction_configs; i++)
			if (!json_object_get(json_object_get(spec, "configs"), compaction_configs[i]) &&
			    !json_object_get(json_object_get(spec, "optionalConfigs"), compaction_configs[i]))
				find(lint, cas->file, "topics.%s is compacted, so it must set %s instead of relying on "
						      "the broker's default",
				     topic, compaction_configs[i]);
}

static int check_variable(void *arg, const char *name)
{
	struct lint *lint = arg;
	const struct cf_steps *steps = &lint->cas->steps;
	const char *dot = strrchr(name, '.');

	if (dot && (strcmp(dot, ".id") == 0 || strcmp(dot, ".second") == 0 || strcmp(dot, ".third") == 0) &&
	    json_object_getn(lint->cas->topics, name, (size_t)(dot - name)))
		return 0;
	for (size_t i = 0; i < sizeof own_variables / sizeof *own_variables; i++)
		if (strcmp(own_variables[i], name) == 0)
			return 0;
	if (json_object_get(lint->cas->topics, name) || json_object_get(lint->names, name))
		return 0;
	for (size_t i = 0; i < steps->n; i++)
		if (json_object_get(steps->v[i].capture, name) || json_object_get(steps->v[i].vars, name))
			return 0;
	find(lint, lint->cas->file, "no step sets the variable $%s", name);
	return 0;
}

static void check_requirements(struct lint *lint)
{
	const struct cf_register *reg = &lint->suite->reg;

	for (size_t i = 0; i < reg->n; i++) {
		const struct cf_requirement *row = &reg->v[i];
		const struct cf_family *family = &reg->families[row->family];

		if (row->untested || (cf_family_flags(family->name) & CF_FAMILY_POLICY))
			continue;
		if (cf_suite_count_cases(lint->suite, row, false) == 0)
			find(lint, family->doc.name, "no case tests the requirement %s", row->id);
		else if (row->origin == CF_PROPOSAL && cf_suite_count_cases(lint->suite, row, true) == 0)
			find(lint, family->doc.name,
			     "every case for the proposal's requirement %s needs an extension of the kit", row->id);
	}
}

size_t cf_lint(const struct cf_suite *suite, cf_finding_fn *fn, void *arg)
{
	struct lint lint = {.suite = suite, .fn = fn, .arg = arg};
	char defaults[PATH_MAX + 32];
	struct cf_profile profile;
	struct kt_err err = {0};

	snprintf(defaults, sizeof defaults, "%s/profiles/default.json", suite->data.dir);
	if (cf_profile_load(&profile, defaults, NULL, &err))
		find(&lint, defaults, "%s", err.text);
	lint.names = profile.names;
	for (size_t i = 0; i < suite->ncases; i++) {
		lint.cas = suite->cases[i];
		check_place(&lint);
		check_order(&lint);
		check_steps(&lint);
		check_topics(&lint);
		cf_each_variable(lint.cas->doc.root, check_variable, &lint);
	}
	check_requirements(&lint);
	cf_profile_fini(&profile);
	return lint.found;
}
