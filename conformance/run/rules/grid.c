#include "conformance/run/rules/grid.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/result.h"
#include "conformance/run/rules/causes.h"
#include "conformance/run/rules/config_limits.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/validations.h"
#include "conformance/target/resend.h"
#include "conformance/target/release.h"
#include "lib/config/features.h"

enum { VALUE_SIZE = 160, KEPT_HEX_DIGITS = 800 };

/* ---- rules ---- */

static json_t *read_list(struct kt_obj *obj, const char *name, json_type type)
{
	json_t *list = kt_obj_any(obj, name), *element;
	bool is_valid = !list || json_is_array(list);
	size_t i;

	json_array_foreach (list, i, element)
		is_valid &= json_typeof(element) == type;
	if (!is_valid)
		kt_obj_fail(obj, name, KT_ETYPE, "must be an array of %s", type == JSON_STRING ? "strings" : "objects");
	return list;
}

static void read_rule(struct cf_rule *rule, json_t *json, size_t index, struct kt_err *err)
{
	const char *error = NULL;
	struct cf_setting_need setting;
	struct kt_obj obj;
	char path[32];
	json_t *need;
	size_t i;

	snprintf(path, sizeof path, "rules[%zu]", index);
	kt_obj_open(&obj, NULL, json, path, err);
	kt_obj_need(&obj, "rule", "illegal", NULL);
	kt_obj_str(&obj, "rule", &rule->name);
	rule->legal = read_list(&obj, "legal", JSON_OBJECT);
	rule->illegal = read_list(&obj, "illegal", JSON_OBJECT);
	rule->paths = read_list(&obj, "paths", JSON_STRING);
	rule->needs = read_list(&obj, "needs", JSON_STRING);
	rule->inside = kt_obj_any(&obj, "inside");
	rule->other_releases = kt_obj_any(&obj, "otherReleases");
	kt_obj_str(&obj, "requirement", &rule->requirement);
	kt_obj_str(&obj, "doubt", &rule->doubt);
	kt_obj_str(&obj, "config", &rule->config);
	kt_obj_str(&obj, "resource", &rule->resource);
	kt_obj_bool(&obj, "required", &rule->is_required);
	kt_obj_bool(&obj, "validateOnly", &rule->is_only_validated);
	if (json_array_size(rule->illegal) == 0)
		kt_obj_fail(&obj, "illegal", KT_EUSAGE, "needs at least one value");
	if (kt_obj_str(&obj, "since", &rule->since) && !fb_release_find(rule->since))
		kt_obj_fail(&obj, "since", KT_EUNKNOWN, "unknown Kafka release \"%s\"", rule->since);
	if (kt_obj_str(&obj, "error", &error) && kw_error_code(error, &rule->error))
		kt_obj_fail(&obj, "error", KT_EUNKNOWN, "unknown error name \"%s\"", error);
	json_array_foreach (err->code ? NULL : rule->needs, i, need)
		if (!cf_need_setting(json_string_value(need), &setting))
			kt_obj_fail(&obj, "needs", KT_EUSAGE, "each element must have the form \"setting:...\"");
	kt_obj_done(&obj);
}

bool cf_grid_begin(struct cf_grid *grid, json_t *rules)
{
	struct kt_err *err = grid->call.err;

	grid->nrules = json_array_size(rules);
	grid->rules = calloc(grid->nrules + 1, sizeof *grid->rules);
	if (!grid->rules) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return false;
	}
	for (size_t i = 0; i < grid->nrules && !err->code; i++)
		read_rule(&grid->rules[i], json_array_get(rules, i), i, err);
	if (err->code) {
		free(grid->rules);
		return false;
	}
	grid->cells = json_array();
	grid->failed_cells = json_array();
	grid->problems.name_member = "field";
	return true;
}

bool cf_rule_has_path(const struct cf_rule *rule, const char *path, bool is_opt_in)
{
	json_t *glob;
	size_t i;

	if (is_opt_in)
		return cf_mentions(rule->paths, path);
	json_array_foreach (rule->paths, i, glob)
		if (fnmatch(json_string_value(glob), path, 0) == 0)
			return true;
	return !rule->paths;
}

/* ---- requests ---- */

int cf_grid_decline(struct cf_grid *grid, const char *why)
{
	grid->declined = why;
	return CF_DECLINED;
}

void cf_grid_set_denial_aside(struct cf_grid *grid)
{
	struct cf_run *run = grid->call.run;

	if (!cf_is_denied(&run->session))
		return;
	grid->denial = run->session.current->met;
	cf_set_obstacle(&run->session, (struct cf_sighting){0});
}

bool cf_grid_may_validate(struct cf_grid *grid, int api, json_t *body)
{
	struct cf_sighting found = cf_validation_obstacle(&grid->call.run->guard, api, body);

	json_decref(body);
	if (found.obstacle && grid->withheld.obstacle != CF_OBSTACLE_UNCHECKED)
		grid->withheld = found;
	return !found.obstacle;
}

int cf_grid_ask(struct cf_grid *grid, struct cf_destination to, int api, struct cf_versions versions, json_t *body)
{
	struct cf_call *call = &grid->call;
	json_t *response = cf_call_ask(call, to, api, versions, body);
	int error = call->error;

	if (cf_lacks_results(api, response))
		return cf_grid_decline(grid, CF_NO_RESULT);
	if (call->err->code || cf_is_retriable(error) || error == KW_ERR_THROTTLING_QUOTA_EXCEEDED)
		return cf_grid_decline(grid, "the case ended early");
	call->error = 0;
	if (!error || !cf_is_denied(&call->run->session))
		return error;
	cf_grid_set_denial_aside(grid);
	grid->denial_error = error;
	return cf_grid_decline(grid, grid->denial.reason);
}

/* ---- one cell ---- */

/* What one value has shown. Of a cell's values, the first with the highest weight counts. */
enum { NOTHING, LEGAL_ACCEPTED, ILLEGAL_REJECTED, UNDECIDED, DEVIANT };

struct trial {
	int weight;	   /* DEVIANT plus the rank of its problem, if it has one */
	enum cf_kind kind; /* of that problem */
	enum cf_cell_state state;
	char value[VALUE_SIZE], remark[VALUE_SIZE];
	int error;
	json_t *evidence; /* owned; NULL if nothing was sent */
};

/* "name=value, name=value" */
static void write_value(json_t *value, char text[VALUE_SIZE])
{
	const char *name;
	json_t *member;

	*text = '\0';
	json_object_foreach (value, name, member) {
		char *dump = json_is_string(member) ? NULL : json_dumps(member, JSON_COMPACT | JSON_ENCODE_ANY);
		size_t used = strlen(text);

		snprintf(text + used, VALUE_SIZE - used, "%s%s=%s", used ? ", " : "", name,
			 dump ? dump : cf_text(value, name));
		free(dump);
	}
	kt_clean(text);
}

/* A change passes through the broker and the controller, which differ during an upgrade. */
static int release_level(const struct cf_grid *grid)
{
	const struct cf_target *target = grid->call.run->target;
	int level = cf_target_release_level(target);

	return grid->kind == CF_KIND_INVALID_CONFIG ? MIN(level, cf_controller_release_level(target)) : level;
}

static bool knows_release(const struct cf_grid *grid)
{
	return release_level(grid) > 0;
}

/* Writes why the broker may accept an illegal value or reject a legal one, if it may.
 *
 * A service may have a narrower range than Kafka on purpose, and no API reports that. A broker that rejects the limit
 * but accepts the next value inside it is off by one; one that rejects both is taken to have a limit of its own. */
static bool find_excuse(struct cf_grid *grid, const struct cf_rule *rule, bool is_legal, struct trial *trial)
{
	const char *release = cf_text(rule->other_releases, trial->value);

	if (*release)
		snprintf(trial->remark, VALUE_SIZE, "Kafka %s does so too", release);
	else if (!is_legal && rule->since && !knows_release(grid))
		snprintf(trial->remark, VALUE_SIZE, "releases before Kafka %s do so too", rule->since);
	else if (!is_legal && rule->doubt)
		snprintf(trial->remark, VALUE_SIZE, "%s", rule->doubt);
	else if (is_legal && !rule->is_required)
		snprintf(trial->remark, VALUE_SIZE, "Kafka accepts it");
	else if (is_legal && rule->inside && grid->offer(grid, rule, rule->inside, true))
		snprintf(trial->remark, VALUE_SIZE, "the broker has a narrower limit than Kafka");
	return *trial->remark;
}

static void weigh(struct cf_grid *grid, const struct cf_rule *rule, bool is_legal, struct trial *trial)
{
	int right = rule->error ? rule->error : CF_ANY_ERROR;
	struct cf_judgement j = cf_judge_error(trial->evidence, trial->error, is_legal ? KW_ERR_NONE : right);

	if (!is_legal && trial->error)
		grid->last_rejection = trial->error;
	trial->weight = is_legal ? LEGAL_ACCEPTED : ILLEGAL_REJECTED;
	if (j.verdict == CF_PASS)
		return;
	if (!is_legal && trial->error) {
		snprintf(trial->remark, VALUE_SIZE, "Kafka returns %s", kw_error_name(right));
		trial->kind = j.verdict == CF_FAIL ? j.kind : CF_KIND_TOLERATED;
	} else {
		trial->state = is_legal ? CF_TOO_STRICT : CF_NOT_ENFORCED;
		trial->kind = is_legal ? j.kind : grid->kind;
		if (find_excuse(grid, rule, is_legal, trial))
			trial->kind = CF_KIND_TOLERATED;
	}
	trial->weight = DEVIANT + cf_problem_rank(trial->kind);
}

static void note_failure(struct cf_grid *grid, const struct cf_rule *rule, const char *path, const struct trial *trial)
{
	struct cf_problem problem = {.kind = trial->kind,
				     .error = trial->error,
				     .name = trial->error ? NULL : cf_rule_check(rule),
				     .evidence = trial->evidence};

	cf_append_unique(grid->failed_cells, json_sprintf("%s (%s)%s%s", rule->name, path, trial->error ? ": " : "",
							  trial->error ? kw_error_name(trial->error) : ""));
	cf_cause_add_value(cf_problems_add(&grid->problems, &grid->call, problem), rule, path, trial->value);
}

/* A variation that fails as its rule does on a main path is no further failure, and so is not new to a baseline. */
static bool repeats_main_cell(const struct cf_grid *grid, const struct cf_rule *rule, const struct trial *trial)
{
	for (size_t i = 0; i < grid->main_cells; i++) {
		json_t *cell = json_array_get(grid->cells, i);

		if (strcmp(cf_text(cell, "rule"), rule->name) == 0 &&
		    strcmp(cf_text(cell, "state"), cf_cell_words[trial->state]) == 0 &&
		    strcmp(cf_text(cell, "result"), kw_error_name(trial->error)) == 0)
			return true;
	}
	return false;
}

static void try_value(struct cf_grid *grid, const struct cf_rule *rule, const char *path, json_t *value, bool is_legal,
		      struct trial *worst)
{
	struct trial trial = {.state = CF_ENFORCED, .error = grid->offer(grid, rule, value, is_legal)};

	write_value(value, trial.value);
	if (trial.error == CF_DECLINED) {
		trial.weight = is_legal ? NOTHING : UNDECIDED;
		trial.state = CF_NOT_TESTED;
		snprintf(trial.remark, sizeof trial.remark, "%s", grid->declined);
	} else {
		trial.evidence = json_incref(grid->call.out->evidence);
		weigh(grid, rule, is_legal, &trial);
	}
	if (trial.weight > DEVIANT && !repeats_main_cell(grid, rule, &trial))
		note_failure(grid, rule, path, &trial);
	if (trial.weight > worst->weight || (trial.weight == worst->weight && trial.state > worst->state)) {
		json_decref(worst->evidence);
		*worst = trial;
	} else {
		json_decref(trial.evidence);
	}
}

static json_t *add_cell(struct cf_grid *grid, const struct cf_rule *rule, const char *path, enum cf_cell_state state,
			const char *remark)
{
	json_t *cell = json_pack("{s:s, s:s, s:s, s:o*}", "rule", rule->name, "path", path, "state",
				 cf_cell_words[state], "remark", *remark ? cf_clean_json(remark) : NULL);

	return json_array_append_new(grid->cells, cell) ? NULL : cell;
}

void cf_grid_skip(struct cf_grid *grid, const struct cf_rule *rule, const char *path, enum cf_cell_state state,
		  const char *why)
{
	add_cell(grid, rule, path, state, why);
}

json_t *cf_shortened_hex(json_t *hex)
{
	size_t digits = json_string_length(hex);

	if (digits <= KEPT_HEX_DIGITS)
		return json_incref(hex);
	return json_sprintf("%.*s... %zu bytes in total", KEPT_HEX_DIGITS, json_string_value(hex), digits / 2);
}

static void record(struct cf_grid *grid, const struct cf_rule *rule, const char *path, const struct trial *trial)
{
	json_t *cell = add_cell(grid, rule, path, trial->state, trial->remark);

	if (!trial->evidence)
		return;
	json_object_update_new(cell, json_pack("{s:s, s:s, s:o*, s:o*}", "value", trial->value, "result",
					       kw_error_name(trial->error), "sent",
					       cf_shortened_hex(cf_at(trial->evidence, "requestHex[0]")), "received",
					       cf_shortened_hex(cf_at(trial->evidence, "responseHex[0]"))));
	if (cf_flag(json_object_get(trial->evidence, "request"), "validateOnly") && !*trial->remark)
		json_object_set_new(cell, "remark", json_string("tested only with validateOnly"));
	if (trial->kind != CF_KIND_TOLERATED)
		return;
	json_t *reason =
		json_sprintf("%s (%s) is %s%s; %s", trial->value, path, trial->error ? "rejected with " : "accepted",
			     trial->error ? kw_error_name(trial->error) : "", trial->remark);

	cf_problems_add(&grid->problems, &grid->call,
			(struct cf_problem){.kind = CF_KIND_TOLERATED, .reason = json_string_value(reason)});
	json_decref(reason);
}

struct exclusion {
	enum cf_cell_state state;
	char why[300];
};

static bool find_exclusion(const struct cf_grid *grid, const struct cf_rule *rule, struct exclusion *exclusion)
{
	const struct cf_target *target = grid->call.run->target;
	json_t *need;
	size_t i;

	if (rule->since && knows_release(grid) && release_level(grid) < fb_release_find(rule->since)->level) {
		exclusion->state = CF_NOT_IMPLEMENTED;
		snprintf(exclusion->why, sizeof exclusion->why, "the rule applies from Kafka %s on", rule->since);
		return true;
	}
	exclusion->state = CF_NOT_TESTED;
	json_array_foreach (rule->needs, i, need)
		if (!cf_target_has(target, json_string_value(need), exclusion->why, sizeof exclusion->why))
			return true;
	return false;
}

bool cf_grid_excludes(const struct cf_grid *grid, const struct cf_rule *rule)
{
	return find_exclusion(grid, rule, &(struct exclusion){0});
}

void cf_grid_try(struct cf_grid *grid, const struct cf_rule *rule, const char *path)
{
	struct exclusion exclusion;
	struct trial worst = {0};
	json_t *value;
	size_t i;

	if (find_exclusion(grid, rule, &exclusion)) {
		cf_grid_skip(grid, rule, path, exclusion.state, exclusion.why);
		return;
	}
	if (cf_call_ok(&grid->call))
		snprintf(grid->last_cell, sizeof grid->last_cell, "%s (%s)", rule->name, path);
	json_array_foreach (rule->legal, i, value)
		try_value(grid, rule, path, value, true, &worst);
	json_array_foreach (rule->illegal, i, value)
		try_value(grid, rule, path, value, false, &worst);
	record(grid, rule, path, &worst);
	json_decref(worst.evidence);
}

void cf_grid_fail_path(struct cf_grid *grid, const char *name, const char *path, int error)
{
	const struct cf_rule rule = {.name = name};
	struct trial trial = {
		.kind = CF_KIND_REJECTED, .state = CF_NOT_TRIED, .error = error, .evidence = grid->call.out->evidence};

	snprintf(trial.value, sizeof trial.value, "%s", name);
	note_failure(grid, &rule, path, &trial);
	record(grid, &rule, path, &trial);
}

/* ---- the step ---- */

static void report_untested(struct cf_grid *grid)
{
	struct cf_call *call = &grid->call;

	if (grid->denial_error)
		cf_set_obstacle(&call->run->session, grid->denial);
	else if (grid->withheld.obstacle)
		cf_set_obstacle(&call->run->session, grid->withheld);
	kt_fail(call->err, KT_EABSENT, "no rule could be tested: %s",
		cf_text(json_array_get(grid->cells, 0), "remark"));
}

int cf_grid_end(struct cf_grid *grid)
{
	struct cf_call *call = &grid->call;
	json_t *subject = json_pack("{s:s, s:o}", "grid", grid->title, "cells", grid->cells);

	if (!cf_call_ok(call))
		json_array_append_new(
			grid->failed_cells,
			json_sprintf("early end at %s", *grid->last_cell ? grid->last_cell : "the start"));
	if (json_array_size(grid->failed_cells) > 0)
		json_object_set(subject, "wrongKinds", grid->failed_cells);
	if (grid->problems.worst)
		cf_causes_fail_call(&grid->problems, call, subject);
	else if (cf_call_ok(call) && !grid->last_rejection && !grid->problems.tolerated)
		report_untested(grid);
	else if (cf_call_ok(call) && grid->withheld.obstacle == CF_OBSTACLE_UNCHECKED)
		cf_set_obstacle(&call->run->session, grid->withheld);
	if (grid->has_ended_at_valid)
		json_object_set_new(subject, CF_ENDED_AT_VALID, json_true());
	if (grid->withheld.obstacle)
		json_object_set_new(subject, "withheld", cf_clean_json(grid->withheld.reason));
	if (grid->last_rejection)
		json_object_set_new(subject, "lastRejection", json_pack("{s:i}", "errorCode", grid->last_rejection));
	json_decref(grid->failed_cells);
	free(grid->rules);
	return cf_problems_end_call(&grid->problems, call, subject);
}
