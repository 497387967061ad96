#include "conformance/run/result/row.h"

#include <fnmatch.h>
#include <limits.h>
#include <string.h>

#include "conformance/base/capability.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/run/result/consumers.h"
#include "conformance/run/result/entry.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"
#include "conformance/run/session/verb_table.h"

const struct cf_api_list *cf_api_list_read(struct cf_store *store, json_t *apis)
{
	struct cf_api_list *versions = memset(CF_NEW(store, struct cf_api_list, 1), -1, sizeof *versions);
	const char *api;
	json_t *value;

	json_object_foreach (apis, api, value)
		if (kw_api_key(api) >= 0)
			versions->of[kw_api_key(api)] =
				(int16_t)json_integer_value(json_is_array(value) ? json_array_get(value, 1) : value);
	return versions;
}

int cf_version_of(const struct cf_api_list *versions, const char *api)
{
	return versions && kw_api_key(api) >= 0 ? versions->of[kw_api_key(api)] : -1;
}

/* ---- rows ---- */

static enum cf_level read_level(json_t *json)
{
	for (enum cf_level level = CF_MUST; level <= CF_OBSERVE; level++)
		if (strcmp(cf_text(json, "level"), cf_level_words[level]) == 0)
			return level;
	return CF_MUST;
}

static const char **read_flags(struct cf_store *store, json_t *object)
{
	const char **flags = CF_NEW(store, const char *, json_object_size(object) + 1), *name;
	size_t count = 0;
	json_t *value;

	json_object_foreach (object, name, value)
		if (json_is_true(value))
			flags[count++] = name;
	return flags;
}

/* Each requirement is a check that a broker can lack by itself, but a proposal adds one check to an API. */
static const char *read_check(const struct cf_row *row, json_t *got)
{
	/* Each route to each of the user's configs is a check of its own. */
	if ((row->family_flags & CF_FAMILY_POLICY) && row->own.kind == CF_KIND_INVALID_CONFIG)
		return row->id;
	if (row->family_flags & (CF_FAMILY_UPGRADES | CF_FAMILY_VALIDATORS))
		return cf_row_api(row->json);
	if (json_object_get(got, CF_FINDINGS) && row->is_further)
		return row->own.field;
	/* A step that tries many rules or configs goes by the first that is not enforced. */
	if (*cf_text(got, "missingCheck"))
		return cf_text(got, "missingCheck");
	if ((row->family_flags & CF_FAMILY_CONFIGS) && cf_at(got, "wrongKinds[0]"))
		return json_string_value(cf_at(got, "wrongKinds[0]"));
	return json_string_value(cf_at(row->json, "requirements[0]"));
}

static void read_client(struct cf_store *store, struct cf_row *row)
{
	json_t *report = cf_row_client_report(row->json);

	row->client.last_api = cf_text(json_object_get(report, "lastRequest"), "api");
	row->client.fails_task = cf_row_fails_task(row->json);
	if (!json_object_get(report, "failure") ||
	    (!(row->verb->flags & CF_VERB_RUNS_CLIENT) && !row->client.fails_task))
		return;
	row->client.name = cf_text(report, "client");
	row->client.error = cf_integer(report, "code", 0) > 0 ? (int)cf_integer(report, "code", 0) : 0;
	row->client.prepares = cf_workflow_find(cf_text(report, "workflow"));
	row->client.sent = cf_api_list_read(store, json_object_get(report, "versions"));
}

/* A grid sends legal and illegal values in one step, and a sweep one valid request before its variations. */
static bool sends_valid_request(json_t *step)
{
	json_t *expected = cf_at(step, "expected[0]"), *error = json_object_get(expected, "error");
	json_t *variation = cf_at(step, "got.variations[0]");

	if (cf_at(step, "got.grid") || (variation && strcmp(cf_text(variation, "variation"), "valid") != 0))
		return false;
	if (error)
		return strcmp(cf_text(expected, "error"), "NONE") == 0;
	return !json_object_get(expected, "connection") && !json_object_get(expected, "answer") &&
	       !cf_mentions(expected, "errorCode");
}

/* The last step of a crash only repeats a request, so the step before it tells what that was. */
static void read_validity(struct cf_row *row, json_t *steps)
{
	json_t *failed = NULL, *step;
	bool is_repeated = false;
	size_t i;

	row->is_valid = true;
	json_array_foreach (steps, i, step) {
		if ((int)i >= row->own.step || strcmp(cf_text(step, "verb"), "crash") == 0)
			break;
		failed = step;
		if (cf_row_verdict(step) != CF_PASS)
			row->is_valid &= sends_valid_request(step);
	}
	row->is_valid &= sends_valid_request(failed);
	for (i = 0; i < json_array_size(steps) && json_array_get(steps, i) != failed; i++)
		is_repeated |= strcmp(cf_text(json_array_get(steps, i), "verb"), cf_text(failed, "verb")) == 0;
	row->is_plain = row->is_valid && !is_repeated && !json_object_get(failed, "variation");
}

static void read_ledger(struct cf_row *row)
{
	json_t *ledger = json_object_get(row->json, "ledger");

	row->changed_part =
		row->own.is_by_ledger || row->client.name ? row->own.field : cf_text(row->json, "changedPart");
	if (row->own.kind != CF_KIND_CHANGED)
		row->changed_part = "";
	row->is_log_intact = cf_flag(ledger, "intact");
	row->is_idempotent = cf_flag(ledger, "idempotent");
}

static void read_steps(struct cf_store *store, struct cf_row *row)
{
	json_t *steps = json_object_get(row->json, "steps"), *decisive = cf_row_decisive_step(row->json), *step;
	json_t *got = json_object_get(decisive, "got");
	size_t i;

	json_array_foreach (steps, i, step) {
		if (step == decisive)
			row->own.step = (int)i + 1;
		row->is_up_to_chance |= json_object_get(step, "drawn") ||
					(cf_step_row_has(step, CF_VERB_BOUNCES) && fnmatch("*@kill", row->id, 0) == 0);
	}
	row->nsteps = (int)json_array_size(steps);
	row->is_grid = cf_at(row->json, "steps[0].got.cells") != NULL;
	row->verb_name = cf_text(decisive, "verb");
	row->verb = cf_verb_find(row->verb_name);
	row->step_api = cf_text(decisive, "api");
	row->step_version = (int)cf_integer(decisive, "version", -1);
	row->evidence = read_flags(store, got);
	row->check = read_check(row, got);
	row->is_undecodable = row->own.kind == CF_KIND_UNREADABLE && json_object_get(decisive, "unreadable");
	row->java_can_read = cf_flag(decisive, "javaCanRead");
	row->reads_committed = cf_integer(json_object_get(decisive, "request"), "isolationLevel", 0) == 1;
	read_validity(row, steps);
	read_client(store, row);
	read_ledger(row);
	row->has_consumers = cf_row_consumers(row->json) != NULL;
	row->names_batch = row->has_consumers && (row->is_grid || cf_row_rejected_thing(row->json));
	row->consumer_harm = cf_consumers_harm(cf_row_worst_batch(row->json));
}

/* A case that is new because of one difference may also have known ones. */
static bool is_new(const struct cf_row *view)
{
	json_t *unknown = json_object_get(view->json, "newDifferences"), *difference;
	size_t i;

	json_array_foreach (unknown, i, difference)
		if (cf_row_kind(difference) == view->own.kind &&
		    strcmp(cf_text(difference, "field"), view->own.field) == 0)
			return true;
	return !unknown && strcmp(cf_text(view->json, "baseline"), "known") != 0;
}

static void read_view(struct cf_store *store, struct cf_row *row, json_t *json)
{
	*row = (struct cf_row){.json = json,
			       .id = cf_text(json, "id"),
			       .case_id = cf_text(json, "case"),
			       .family = cf_text(json, "family"),
			       .family_flags = cf_row_family_flags(json),
			       .alternative = cf_text(json, "alternative"),
			       .workflow = cf_workflow_find(cf_text(json, "workflow")),
			       .verdict = cf_row_verdict(json),
			       .outcome = cf_row_outcome(json),
			       .level = read_level(json),
			       .harm = cf_row_harm(json),
			       .own = cf_difference_read(json),
			       .task = cf_text(json, "task"),
			       .event = cf_event_find(cf_text(json, "event")),
			       .requirements = cf_names_read(json_object_get(json, "requirements")),
			       .clients = cf_names_read(json_object_get(json, "clients")),
			       .blocked_by = cf_text(json, CF_BLOCKED_BY),
			       .broken_api = cf_text(json, CF_BROKEN_API),
			       .works_up_to = (int)cf_integer(json, CF_WORKS_UP_TO, -1),
			       .symptom = cf_text(json, "symptom"),
			       .own_defect = cf_text(json, "ownDefect"),
			       .is_isolated = cf_flag(json, "isolated"),
			       .is_core = cf_flag(json, "core"),
			       .is_selected = cf_row_is_selected(json),
			       .is_completed = cf_flag(json, "completed"),
			       .breaks_workflow = cf_row_breaks_workflow(json),
			       .is_further = cf_flag(json, CF_FURTHER),
			       .is_denied = cf_flag(json, "denied"),
			       .lacks_acl = cf_flag(json, "lacksAcl"),
			       .lacks_capability = cf_capability_find(cf_text(json, "lacks")) < CF_NCAPABILITIES,
			       .was_untested = cf_flag(json, CF_WAS_UNTESTED),
			       .is_kafka_bug = *cf_text(json, "knownBug"),
			       .may_be_denied = cf_flag(json, "mayBeDenied"),
			       .is_suspected = cf_flag(json, "suspected"),
			       .is_hang = cf_flag(json, "hang"),
			       .is_flaky = cf_flag(json, "flaky"),
			       .goes_by_reason = !cf_row_kind(json) || json_object_get(json, "harm"),
			       .has_own_control = cf_row_defect(json) != json,
			       .is_harmless = cf_flag(json, "harmless"),
			       .has_passed_repeat = cf_row_has_passed_repeat(json),
			       .is_cut_off = cf_flag(json, CF_CUT_OFF_FLAG),
			       .is_withheld = json_object_get(json, "withheld") != NULL};
	row->own.is_by_ledger = cf_row_is_by_ledger(json);
	row->is_new = is_new(row);
	read_steps(store, row);
}

static void read_row(struct cf_store *store, struct cf_row *row, json_t *json)
{
	bool has_views = cf_has_failed(json) || cf_kind_is_gap(cf_row_kind(json));
	json_t *views = has_views ? cf_store_keep(store, cf_row_views(json)) : NULL;

	read_view(store, row, cf_store_keep(store, json_incref(json)));
	row->views = CF_NEW(store, struct cf_row, json_array_size(views));
	for (; row->nviews < json_array_size(views); row->nviews++)
		read_view(store, &row->views[row->nviews], json_array_get(views, row->nviews));
}

struct cf_row *cf_row_read(struct cf_store *store, json_t *json)
{
	struct cf_row *row = CF_NEW(store, struct cf_row, 1);
	json_t *entry = cf_entry_json(json, cf_row_verdict(json) != CF_PASS);

	read_row(store, row, json);
	row->entry = cf_entry_read(store, row->id, entry);
	json_decref(entry);
	return row;
}

/* ---- the whole ---- */

static struct cf_coverage read_coverage(struct cf_store *store, json_t *json)
{
	json_t *extent = json_object_get(json, "coverage"), *witnesses = json_object_get(json, "witnesses"), *witness;
	struct cf_coverage coverage = {.json = json,
				       .workflow = cf_workflow_find(cf_text(json, "name")),
				       .tasks = CF_NEW(store, struct cf_witness, json_array_size(witnesses)),
				       .ntasks = json_array_size(witnesses),
				       .omitted_tasks = (int)cf_integer(json, "tasksOmitted", 0),
				       .remark = cf_text(extent, "remark"),
				       .is_offered = cf_flag(extent, "offered"),
				       .is_selected = json_array_size(json_object_get(json, "cases")) > 0,
				       .is_required = cf_flag(json, "required"),
				       .is_complete = cf_flag(extent, "complete"),
				       .omits_core = cf_integer(json, "coreOmitted", 0) > 0,
				       .is_partial = cf_flag(json, "partial")};
	size_t i;

	json_array_foreach (witnesses, i, witness)
		coverage.tasks[i] = (struct cf_witness){cf_text(witness, "case"), cf_text(witness, "client"),
							cf_witness_state_find(cf_text(witness, "task")),
							strcmp(cf_text(witness, "name"), CF_ORDINARY_TASK) == 0,
							cf_flag(witness, "outdated")};
	return coverage;
}

static void note_served(struct cf_result *result, const char *api, json_t *version)
{
	json_int_t number = json_is_integer(version) ? json_integer_value(version) : -1;

	if (kw_api_key(api) >= 0 && number >= 0 && number < (json_int_t)(CHAR_BIT * sizeof *result->served))
		result->served[kw_api_key(api)] |= 1U << number;
}

/* A request that is rightly rejected does not show that its version works. */
static void read_served(struct cf_result *result, const struct cf_row *row)
{
	json_t *item;
	const char *api;
	bool is_valid = true;
	size_t i;

	json_array_foreach (json_object_get(row->json, "steps"), i, item) {
		is_valid &= sends_valid_request(item);
		if (cf_row_verdict(item) == CF_PASS && sends_valid_request(item))
			note_served(result, cf_text(item, "api"), json_object_get(item, "version"));
	}
	if (row->verdict != CF_PASS || !is_valid)
		return;
	note_served(result, cf_text(row->json, "api"), json_object_get(row->json, "version"));
	json_object_foreach (json_object_get(cf_row_client_report(row->json), "versions"), api, item)
		note_served(result, api, item);
}

struct cf_result cf_result_read(json_t *json)
{
	json_t *rows = json_object_get(json, "cases"), *workflows = json_object_get(json, "workflows"), *item;
	json_t *transactions = json_object_get(cf_at(json, "target.features"), "transaction.version");
	struct cf_result result = {.json = json,
				   .nrows = json_array_size(rows),
				   .transaction_level = (int)cf_integer(transactions, "finalized", 0)};
	size_t i;

	result.offered = cf_api_list_read(&result.store, cf_at(json, "target.apis"));
	result.rows = CF_NEW(&result.store, struct cf_row, result.nrows);
	json_array_foreach (rows, i, item) {
		read_row(&result.store, &result.rows[i], item);
		read_served(&result, &result.rows[i]);
	}
	result.workflows = CF_NEW(&result.store, struct cf_coverage, json_array_size(workflows));
	json_array_foreach (workflows, i, item)
		if (cf_workflow_find(cf_text(item, "name")))
			result.workflows[result.nworkflows++] = read_coverage(&result.store, item);
	return result;
}

const struct cf_coverage *cf_coverage_of(const struct cf_result *result, const struct cf_workflow *workflow)
{
	for (size_t i = 0; i < result->nworkflows; i++)
		if (result->workflows[i].workflow == workflow)
			return &result->workflows[i];
	return NULL;
}
