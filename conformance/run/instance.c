/* Runs one instance of a case and judges it. */
#include <stdio.h>
#include <poll.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/run/acknowledged.h"
#include "conformance/run/decide.h"
#include "conformance/run/pace.h"
#include "conformance/run/redact.h"
#include "conformance/run/result.h"
#include "conformance/run/retry.h"
#include "conformance/run/stand_ins.h"
#include "conformance/base/vars.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/run/watch.h"
#include "conformance/target/trail.h"
#include "lib/client/retry.h"

enum { SKIPPED_WAIT_MS = 1000, EARLIEST_TIMESTAMP = -2 };

static int bind_variables(struct cf_run *run, const struct cf_step *step, struct kt_err *err)
{
	if (step->vars)
		json_object_update_new(run->vars, cf_expand(step->vars, run->vars, err));
	return err->code;
}

int cf_step_ask(struct cf_run *run, const struct cf_step *step, struct cf_outcome *out, struct kt_err *err)
{
	json_t *args = bind_variables(run, step, err) ? NULL : cf_expand(step->args, run->vars, err);
	struct kt_obj obj;

	if (!args)
		return err->code;
	kt_obj_open(&obj, NULL, args, step->path, err);
	run->used = NULL;
	run->obstacles = (struct cf_obstacles){0};
	json_object_clear(run->asked);
	json_object_clear(run->acknowledged);
	run->step = step;
	run->skipped = false;
	run->actor = step->actor;
	run->misroute = step->misroute;
	if (cf_args_check(step->verb, &obj, true) == 0 && cf_guard_step(run, args, err) == 0)
		step->verb->run(run, args, out, err);
	run->step = NULL;
	run->actor = "";
	run->misroute = false;
	run->wrong_link = NULL;
	if (err->code == KT_OK && run->used && out->fate != CF_NO_CONNECTION)
		out->fate = cf_link_fate(run->used, out->evidence);
	json_decref(args);
	return err->code;
}

static json_t *expected_json(const struct cf_step *step, json_t *vars)
{
	json_t *list = json_array();

	for (size_t i = 0; i < step->nalternatives; i++) {
		struct kt_err err = {0};
		json_t *expanded = cf_expand(step->alternatives[i].json, vars, &err);

		json_array_append_new(list, expanded ? expanded : json_deep_copy(step->alternatives[i].json));
	}
	return list;
}

static void capture(struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
		    struct cf_judgement *j)
{
	struct kt_err err = {0};
	json_t *paths = step->capture ? cf_expand(step->capture, run->vars, &err) : NULL, *path;
	const char *name;

	if (err.code) {
		j->verdict = CF_ERROR;
		snprintf(j->reason, sizeof j->reason, "capture.%s: %s", err.path, err.text);
	}
	json_object_foreach(paths, name, path) {
		json_t *value = json_is_string(path) ? cf_at(out->subject, json_string_value(path)) : NULL;

		if (value) {
			cf_run_set(run, name, json_incref(value));
		} else if (!json_is_string(path) || kt_path_check(json_string_value(path), KT_PATH_SINGLE, &err)) {
			j->verdict = CF_ERROR;
			snprintf(j->reason, sizeof j->reason, "capture.%.60s: %s", name,
				 err.code ? err.text : "the path must be a string");
		} else if (j->verdict <= CF_PASS_LENIENT) {
			j->verdict = CF_FAIL;
			j->kind = CF_KIND_WRONG_VALUE;
			snprintf(j->field, sizeof j->field, "%s", json_string_value(path));
			snprintf(j->reason, sizeof j->reason,
				 "%s: expected a value, got nothing", json_string_value(path));
		}
	}
	json_decref(paths);
}

static struct cf_judgement ask_and_judge(struct cf_run *run, const struct cf_step *step, struct cf_outcome *out)
{
	struct kt_err err = {0};
	struct cf_judgement j;

	cf_step_ask(run, step, out, &err);
	j = cf_decide_step(run, step, out, &err);
	run->obstacles.too_slow |= j.verdict == CF_INCONCLUSIVE && (out->session_ended || out->fate == CF_EXPIRED);
	/* Of a race's responses, the decisive one counts, not the last. */
	if (j.verdict == CF_FAIL && strcmp(step->verb->name, "race") == 0)
		run->obstacles.retriable = kc_is_retriable(j.error) ? j.error : 0;
	return j;
}

/* Repeats a step that has passed in ever older versions, until one fails. The worst outcome replaces *out and *j. */
static void try_older_versions(struct cf_run *run, const struct cf_step *step, struct cf_outcome *out,
			       struct cf_judgement *j)
{
	run->below_version = (int)cf_integer(out->evidence, "version", 0);
	while (run->below_version > 0 && j->verdict <= CF_PASS_LENIENT) {
		struct cf_outcome older = {0};
		struct cf_judgement judged = ask_and_judge(run, step, &older);
		int version = (int)cf_integer(older.evidence, "version", 0);

		run->below_version = version < run->below_version ? version : 0;
		if (judged.verdict <= j->verdict) {
			cf_outcome_fini(&older);
			continue;
		}
		cf_outcome_fini(out);
		*out = older;
		*j = judged;
		if (j->verdict == CF_FAIL)
			snprintf(j->reason, sizeof j->reason, "%.800s, in version %d", judged.reason, version);
	}
	run->below_version = 0;
}

/* Replaces *out and *j, which hold the previous attempt. Once a request that must be denied has been served, only a
 * real denial does so: any other error could be the effect of that request. */
static void attempt_step(struct cf_run *run, const struct cf_step *step, struct cf_outcome *out, struct cf_judgement *j)
{
	bool was_served = step->consequence == CF_KIND_UNAUTHORIZED && j->verdict == CF_FAIL && out->answered &&
			  !j->error;
	struct cf_outcome next = {0};
	struct cf_judgement judged = ask_and_judge(run, step, &next);

	/* A step is first sent as written, because it may expect the denial. */
	if ((judged.verdict == CF_UNSUPPORTED || judged.verdict == CF_INCONCLUSIVE) && run->obstacles.topics_denied &&
	    !run->adapts_creation && step->verb->need_expect) {
		run->adapts_creation = true;
		cf_outcome_fini(&next);
		judged = ask_and_judge(run, step, &next);
	}
	if (step->every_version)
		try_older_versions(run, step, &next, &judged);
	if (was_served && judged.verdict == CF_PASS_LENIENT) {
		cf_outcome_fini(&next);
		return;
	}
	cf_outcome_fini(out);
	*out = next;
	*j = judged;
}

struct drawn {
	json_t *vars, *used;
};

static int note_drawn(void *arg, const char *name)
{
	const struct drawn *drawn = arg;

	json_object_set_new(drawn->used, name, json_deep_copy(json_object_get(drawn->vars, name)));
	return 0;
}

/* The variables of its block that a step uses. */
static json_t *drawn_values(const struct cf_step *step)
{
	struct drawn drawn = {step->vars, json_object()};

	cf_each_variable(step->args, note_drawn, &drawn);
	return drawn.used;
}

/* Runs a step until it is as expected, cannot become so, or its time is up, and adds its row. */
static struct cf_judgement run_step(struct cf_run *run, const struct cf_step *step, json_t *rows)
{
	int64_t start = kc_now_ms();
	json_t *row = json_pack("{s:s, s:s}", "verb", step->verb->name, "path", step->path);
	struct cf_outcome out = {0};
	struct cf_judgement j = {.verdict = CF_PASS};

	run->adapts_creation = false;
	if (*step->actor)
		json_object_set_new(row, "as", json_string(step->actor));
	do {
		attempt_step(run, step, &out, &j);
	} while (cf_retry_step(run, step, &j, start));
	if (step->verb->need_expect)
		cf_acknowledged_verify(run, &j);
	run->checked += !run->skipped && j.verdict != CF_UNSUPPORTED;
	if (j.verdict <= CF_PASS_LENIENT && !run->skipped)
		capture(run, step, &out, &j);
	/* A skipped step that was to wait for something, such as transaction markers, leaves time for it. */
	if (step->minor && step->within && j.verdict == CF_UNSUPPORTED)
		poll(NULL, 0, cf_profile_wait(run->target->profile, SKIPPED_WAIT_MS));
	if (step->minor && (j.verdict == CF_FAIL || j.verdict == CF_UNSUPPORTED))
		j.verdict = j.verdict == CF_FAIL ? CF_PASS_LENIENT : CF_PASS;
	if (step->drawn)
		json_object_set_new(row, "drawn", drawn_values(step));
	if (run->skipped)
		json_object_set_new(row, "skipped", json_true());
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(j.verdict)));
	json_object_set_new(row, "reason", cf_clean_json(j.reason));
	json_object_set_new(row, "alternative", cf_clean_json(j.alternative));
	json_object_set_new(row, "grade", j.grade ? json_string(j.grade) : json_null());
	json_object_set_new(row, "connection", json_string(out.evidence ? cf_fate_words[out.fate] : ""));
	json_object_set_new(row, "ms", json_integer(kc_now_ms() - start));
	json_object_set_new(row, "expected", expected_json(step, run->vars));
	if (out.subject)
		json_object_set(row, "got", out.subject);
	if (out.evidence)
		json_object_update(row, out.evidence);
	json_object_update(row, run->asked);
	json_array_append_new(rows, row);
	cf_outcome_fini(&out);
	return j;
}

static struct cf_judgement run_with_stand_ins(struct cf_run *run, const struct cf_step *step, json_t *rows)
{
	struct cf_judgement j;
	struct cf_step copy;

	if (!run->stand_ins || !cf_stand_ins_apply(run->stand_ins, step, &copy))
		return run_step(run, step, rows);
	j = run_step(run, &copy, rows);
	cf_stand_ins_release(&copy);
	if (cf_stand_ins_explain(&j)) {
		j.verdict = CF_INCONCLUSIVE;
		j.kind = CF_KIND_FOREIGN_ID;
		snprintf(j.reason, sizeof j.reason,
			 "the guard replaced an id that may belong to another client, which may be why the broker "
			 "returned %s: capture the id from a response", kw_error_name(j.error));
	}
	return j;
}

/* ---- one case ---- */

/* A steered validator goes by its role: $validator.json is "json". */
static void name_roles(json_t *names)
{
	static const char prefix[] = "validator.";
	const char *name;
	json_t *value;

	json_object_foreach(names, name, value)
		if (strncmp(name, prefix, strlen(prefix)) == 0)
			json_string_set(value, name + strlen(prefix));
}

/* Returns a new value: the id of the first broker that is not the tested one, or null. */
static json_t *other_broker(const struct cf_target *target)
{
	json_t *broker;
	size_t i;

	json_array_foreach(json_object_get(target->metadata, "brokers"), i, broker)
		if (cf_integer(broker, "nodeId", -1) != target->broker_id)
			return json_integer(cf_integer(broker, "nodeId", -1));
	return json_null();
}

static void set_variables(struct cf_run *run)
{
	const struct cf_target *target = run->target;
	json_t *names;

	cf_run_set(run, "broker", json_sprintf("%d", target->broker_id));
	cf_run_set(run, "brokerId", json_integer(target->broker_id));
	cf_run_set(run, "otherBroker", other_broker(target));
	cf_run_set(run, "newBroker", json_integer(1000000 + (json_int_t)(cf_random(run) % 1000000000)));
	cf_run_set(run, "clusterId", json_string(target->cluster_id));
	cf_run_set(run, "controllerId", json_integer(target->controller_id));
	cf_run_set(run, "level", json_integer(target->level));
	cf_run_set(run, "minLevel", json_integer(target->min_level));
	cf_run_set(run, "maxLevel", json_integer(target->max_level));
	cf_run_set(run, "mechanism", json_string(kc_mechanism_name(target->profile->login.mechanism)));
	cf_run_set(run, "principal",
		   json_sprintf("User:%s", target->profile->login.user ? target->profile->login.user : "ANONYMOUS"));
	if (run->instance->version >= 0)
		cf_run_set(run, "version", json_integer(run->instance->version));
	names = json_deep_copy(target->profile->names);
	if (target->steered)
		name_roles(names);
	json_object_update(run->vars, names);
	json_decref(names);
}

/* Of partition 0; -1 if it cannot be read. */
static json_int_t log_start_offset(struct cf_run *run, const char *topic)
{
	const struct cf_obstacles obstacles = run->obstacles;
	struct kt_err err = {0};
	struct cf_link *link = cf_run_link(run, "leader", topic, &err);
	json_t *response = NULL;
	json_int_t offset;

	if (link)
		cf_link_call(link, KW_API_ListOffsets, CF_LATEST,
			     json_pack("{s:i, s:[{s:s, s:[{s:i, s:i}]}]}", "replicaId", -1, "topics", "name", topic,
				       "partitions", "partitionIndex", 0, "timestamp", EARLIEST_TIMESTAMP),
			     &response, &err);
	offset = cf_integer(cf_at(response, "topics[0].partitions[0]"), "offset", -1);
	json_decref(response);
	run->obstacles = obstacles;
	return offset;
}

/* If retention cannot be turned off, its periodic check may delete the records of a case that sets old timestamps. */
static bool may_have_expired(struct cf_run *run, const struct cf_judgement *j)
{
	json_t *root = run->instance->cas->doc.root, *topic;
	size_t i;

	if (j->verdict != CF_FAIL || cf_kinds[j->kind].harm == CF_ACCEPTED_INVALID ||
	    !json_object_get(run->target->unpinned, "retention.ms") || !cf_mentions(root, "baseTimestamp"))
		return false;
	if (j->error == KW_ERR_OFFSET_OUT_OF_RANGE)
		return true;
	if (cf_mentions(root, "DeleteRecords") || cf_mentions(root, "trim"))
		return false;
	json_array_foreach(run->topics, i, topic)
		if (log_start_offset(run, json_string_value(topic)) > 0)
			return true;
	return false;
}

/* *transient: the step that decided the verdict met a retriable error or a quota. */
static struct cf_judgement run_steps(struct cf_run *run, json_t *rows, bool *transient)
{
	const struct cf_steps *steps = &run->instance->cas->steps;
	const char *when = run->instance->cas->when;
	struct cf_judgement whole = {.verdict = CF_PASS};

	for (size_t i = 0; i < steps->n; i++) {
		struct cf_judgement j = run_with_stand_ins(run, &steps->v[i], rows);

		j.consequence = steps->v[i].consequence ? steps->v[i].consequence : run->instance->cas->consequence;
		when = steps->v[i].when ? steps->v[i].when : when;
		if (when && !*j.when)
			snprintf(j.when, sizeof j.when, "%s", when);
		if (whole.verdict == CF_FAIL && j.verdict > CF_FAIL && j.verdict != CF_ERROR) {
			/* The side failure stands, so its step must remain the decisive one. */
			json_array_remove(rows, json_array_size(rows) - 1);
			return whole;
		}
		if (j.verdict == CF_UNSUPPORTED || j.verdict == CF_DISABLED)
			return j;
		if (j.verdict > whole.verdict)
			*transient = cf_obstacles_may_pass(&run->obstacles) || may_have_expired(run, &j) ||
				     (j.kind == CF_KIND_DUPLICATED && run->may_have_duplicates) ||
				     (j.verdict == CF_FAIL && j.kind == CF_KIND_WRONG_CONNECTION &&
				      cf_is_closed_after_acks_zero(json_array_get(rows, json_array_size(rows) - 1)));
		if (j.verdict > CF_PASS_LENIENT) {
			struct cf_judgement failed = j;

			snprintf(failed.reason, sizeof failed.reason, "step %zu %s: %.900s", i + 1,
				 steps->v[i].verb->name, j.reason);
			memcpy(failed.alternative, whole.alternative, sizeof failed.alternative);
			if (!j.is_side_check)
				return failed;
			run->skips_side_checks = true;
			whole = failed;
		} else if (j.verdict > whole.verdict) {
			whole = j;
		} else if (whole.alternative[0] == '\0') {
			memcpy(whole.alternative, j.alternative, sizeof whole.alternative);
		}
	}
	if (run->checked == 0)
		return cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_CAPABILITY,
				       "every step was skipped, because none applies to this broker");
	if (whole.verdict == CF_PASS_LENIENT && !whole.reason[0])
		snprintf(whole.reason, sizeof whole.reason, "%s", whole.alternative);
	whole.completed = true;
	return whole;
}

static void run_cleanup(struct cf_run *run, json_t *result)
{
	const struct cf_steps *steps = &run->instance->cas->cleanup;
	json_t *rows = json_array();
	bool denied = *run->obstacles.denied;
	char note[500] = "";

	for (size_t i = 0; i < steps->n; i++)
		run_with_stand_ins(run, &steps->v[i], rows);
	if (steps->n)
		json_object_set(result, "cleanup", rows);
	json_decref(rows);
	cf_run_undo(run, note, sizeof note);
	/* A case that was denied access has not created what it is now denied to delete. */
	if (run->unrestored || (note[0] && !(denied && cf_is_denial(run->undo_error) &&
					     run->undo_error != KW_ERR_TOPIC_DELETION_DISABLED)))
		json_object_set_new(result, "leftBehind", cf_clean_json(note));
	if (run->left_only_topics)
		json_object_set_new(result, CF_LEFT_ONLY_TOPICS, json_true());
	if (run->unrestored)
		json_object_set_new(result, "unrestored", json_true());
}

static uint64_t hash(const char *s)
{
	uint64_t h = 0xcbf29ce484222325u;

	while (*s)
		h = (h ^ (uint8_t)*s++) * 0x100000001b3u;
	return h;
}

/* What came of making the topics is told when an answer to that cannot be read. */
static struct cf_judgement not_set_up(struct cf_run *run, const struct kt_err *err, json_t *rows)
{
	struct cf_judgement j = cf_decide_set_up(run, err);
	json_t *row;

	if (json_object_size(run->asked) == 0)
		return j;
	row = json_pack("{s:s, s:s, s:s, s:s, s:s, s:n, s:s, s:i, s:[]}", "verb", "topics", "path", "$.topics",
			"verdict", cf_verdict_word(j.verdict), "reason", j.reason, "alternative", "", "grade",
			"connection", "", "ms", 0, "expected");
	json_object_update(row, run->asked);
	json_array_append_new(rows, row);
	return j;
}

static struct cf_judgement run_all(struct cf_run *run, json_t *result, json_t *rows, bool *transient)
{
	const struct cf_watcher watcher = cf_watch(run);
	struct kt_err err = {0};
	struct cf_judgement j;

	if (!cf_instance_can_run(run->instance, run->target, &j))
		return j;
	run->watcher = &watcher;
	cf_trail_note_cleanup(false);
	set_variables(run);
	j = cf_pace_create_topics(run, &err) ? not_set_up(run, &err, rows) : run_steps(run, rows, transient);
	if (j.verdict != CF_PASS && run->instance->cas->topics)
		json_object_set_new(result, "topics",
				    cf_expand(run->instance->cas->topics, run->vars, &(struct kt_err){0}));
	if (run->resent_after)
		json_object_set_new(result, "retriedAfter",
				    json_sprintf("Produce returned %s", kw_error_name(run->resent_after)));
	cf_trail_note_cleanup(true);
	run->error_has_passed = *transient && cf_retry_struck_request(run, &j);
	run_cleanup(run, result);
	run->watcher = NULL;
	if (json_object_size(run->violations))
		json_object_set(result, "violations", run->violations);
	return cf_decide_case(run, j);
}

static bool is_error(int code)
{
	return code != KW_ERR_NONE;
}

/* The steps in which the broker returned an error or closed the connection. */
static int count_rejections(json_t *steps)
{
	int count = 0;
	json_t *step;
	size_t i;

	json_array_foreach(steps, i, step)
		count += cf_find_error(json_object_get(step, "got"), is_error) || cf_step_is_closed(step);
	return count;
}

json_t *cf_instance_run(const struct cf_instance *instance, const struct cf_target *target, const char *run_name,
			size_t index, uint64_t seed)
{
	json_t *result = json_pack("{s:s}", "id", instance->id), *rows = json_array(), *stand_ins = NULL;
	int64_t start = kc_now_ms();
	struct cf_judgement j;
	bool is_intermittent = false;
	size_t reached = 0;
	char name[64];

	/* Steps are not idempotent, so a retriable error repeats the whole case under new names. */
	snprintf(name, sizeof name, "%s", run_name);
	for (int attempt = 1;; attempt++) {
		bool transient = false;
		struct cf_run run;

		cf_run_init(&run, target, name, index);
		run.instance = instance;
		run.attempt = attempt;
		run.stand_ins = stand_ins;
		run.random = seed ^ hash(instance->id);
		j = run_all(&run, result, rows, &transient);
		cf_run_fini(&run);
		is_intermittent = transient && attempt > 1 &&
				  (is_intermittent || json_array_size(rows) != reached || run.error_has_passed);
		reached = json_array_size(rows);
		if (j.kind == CF_KIND_FOREIGN_ID && !stand_ins && (stand_ins = cf_stand_ins_choose(instance->cas)))
			json_object_set_new(result, "idsReplaced", cf_clean_json(j.reason));
		else if (transient && cf_retry_case(instance->cas, target, attempt))
			json_object_set_new(result, "retriedAfter", cf_clean_json(j.reason));
		else
			break;
		json_array_clear(rows);
		snprintf(name, sizeof name, "%s-retry%d", run_name, attempt);
	}
	json_decref(stand_ins);
	if (is_intermittent)
		j = cf_decide_intermittent(j);
	json_object_set_new(result, "verdict", json_string(cf_verdict_word(j.verdict)));
	json_object_set_new(result, "reason", cf_clean_json(j.reason));
	json_object_set_new(result, "alternative", cf_clean_json(j.alternative));
	json_object_set_new(result, "ms", json_integer(kc_now_ms() - start));
	cf_row_add_failure(result, instance->cas, &j);
	json_object_set_new(result, "rejections", json_integer(count_rejections(rows)));
	json_object_set_new(result, "steps", rows);
	return cf_redact_take(result);
}
