/* Runs one instance of a case and judges it. */
#include <stdio.h>
#include <poll.h>
#include <string.h>
#include <time.h>

#include "conformance/base/protocol.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/verdict/differences.h"
#include "conformance/run/verdict/effects.h"
#include "conformance/run/verdict/read_back.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/verdict/decide.h"
#include "conformance/run/verdict/obstacles.h"
#include "conformance/run/runner/pace.h"
#include "conformance/run/result/others_names.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/result/result.h"
#include "conformance/run/rules/accepted.h"
#include "conformance/run/runner/instance.h"
#include "conformance/run/runner/variables.h"
#include "conformance/run/verdict/retry.h"
#include "conformance/run/verdict/stand_ins.h"
#include "conformance/run/verdict/subject.h"
#include "conformance/run/verdict/acceptance.h"
#include "conformance/base/vars.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/run/verdict/watch.h"
#include "conformance/suite/access.h"
#include "lib/client/wait.h"

enum { SKIPPED_WAIT_MS = 1000, AGED_REREADS = 2 };

static int bind_variables(struct cf_run *run, const struct cf_step *step, struct kt_err *err)
{
	if (step->vars)
		json_object_update_new(run->session.vars, cf_expand(step->vars, run->session.vars, err));
	return err->code;
}

static int run_verb(struct cf_run *run, const struct cf_verb *verb, json_t *args, struct cf_outcome *out,
		    struct kt_err *err)
{
	if (verb->with_session)
		return verb->with_session(&run->session, args, out, err);
	return verb->with_undo ? verb->with_undo(&run->undo, args, out, err) : verb->with_run(run, args, out, err);
}

int cf_step_ask(struct cf_run *run, const struct cf_step *step, struct cf_send_options options,
		struct cf_outcome *out, struct kt_err *err)
{
	json_t *args = bind_variables(run, step, err) ? NULL : cf_expand(step->args, run->session.vars, err);
	struct kt_obj obj;

	if (!args)
		return err->code;
	kt_obj_open(&obj, NULL, args, step->path, err);
	cf_step_begin(&run->session, step, options);
	if (cf_args_check(step->verb, &obj, true) == 0 && cf_guard_step(&run->session, args, err) == 0)
		run_verb(run, step->verb, args, out, err);
	cf_step_end(&run->session);
	if (err->code == KT_OK && run->session.current->routing.used && out->fate != CF_NO_CONNECTION)
		out->fate = cf_link_fate(run->session.current->routing.used, out->evidence);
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
	json_t *paths = step->capture ? cf_expand(step->capture, run->session.vars, &err) : NULL, *path;
	const char *name;

	if (err.code && j->verdict != CF_FAIL) {
		j->verdict = CF_ERROR;
		snprintf(j->reason, sizeof j->reason, "capture.%s: %s", err.path, err.text);
	}
	json_object_foreach(paths, name, path) {
		json_t *value = json_is_string(path) ? cf_at(out->subject, json_string_value(path)) : NULL;

		if (value) {
			cf_session_set(&run->session, name, json_incref(value));
		} else if (!json_is_string(path) || kt_path_check(json_string_value(path), KT_PATH_SINGLE, &err) ||
			   cf_subject_check_path(step, out, run->session.vars, json_string_value(path), &err)) {
			j->verdict = CF_ERROR;
			snprintf(j->reason, sizeof j->reason, "capture.%.60s: %s", name,
				 err.code ? err.text : "the path must be a string");
		} else if (j->verdict <= CF_PASS_LENIENT) {
			j->verdict = CF_FAIL;
			j->kind = CF_KIND_WRONG_VALUE;
			snprintf(j->field, sizeof j->field, "%s", json_string_value(path));
			snprintf(j->reason, sizeof j->reason,
				 "%s: expected a value, got nothing", json_string_value(path));
			cf_name_failure(run, step, j);
		}
	}
	json_decref(paths);
}

static struct cf_judgement ask_and_judge(struct cf_run *run, const struct cf_step *step,
					 struct cf_send_options options, struct cf_outcome *out)
{
	struct kt_err err = {0};

	cf_step_ask(run, step, options, out, &err);
	return cf_decide_step(run, step, out, &err);
}

/* Repeats a step that has passed in ever older versions, until one fails. The worst outcome replaces *out and *j. */
static void try_older_versions(struct cf_run *run, const struct cf_step *step, struct cf_send_options options,
			       struct cf_outcome *out, struct cf_judgement *j)
{
	options.below_version = (int)cf_integer(out->evidence, "version", 0);
	while (options.below_version > 0 && cf_settle(*j).verdict <= CF_PASS_LENIENT) {
		struct cf_outcome older = {0};
		struct cf_judgement judged = ask_and_judge(run, step, options, &older);
		int version = (int)cf_integer(older.evidence, "version", 0);

		options.below_version = version < options.below_version ? version : 0;
		if (cf_settle(judged).verdict <= j->verdict) {
			cf_outcome_fini(&older);
			continue;
		}
		cf_outcome_fini(out);
		*out = older;
		*j = judged;
		if (j->verdict == CF_FAIL)
			snprintf(j->reason, sizeof j->reason, "%.800s, in version %d", judged.reason, version);
	}
}

/* Replaces *out and *j, which hold the previous attempt. Once a request that must be denied has been served, only a
 * real denial does so: any other error could be the effect of that request. */
static void attempt_step(struct cf_run *run, const struct cf_step *step, struct cf_send_options *options,
			 struct cf_outcome *out, struct cf_judgement *j)
{
	bool was_served = step->consequence == CF_KIND_UNAUTHORIZED && j->verdict == CF_FAIL && out->answered &&
			  !j->error;
	struct cf_outcome next = {0};
	struct cf_judgement judged = ask_and_judge(run, step, *options, &next);

	/* A step is first sent as written, because it may expect the denial. */
	if ((judged.obstacle == CF_OBSTACLE_TOPIC_DENIAL || judged.obstacle == CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL) &&
	    !cf_has_effect(next.body) && !options->adapts_creation && cf_step_has(step, CF_VERB_NEEDS_EXPECT)) {
		options->adapts_creation = true;
		cf_outcome_fini(&next);
		judged = ask_and_judge(run, step, *options, &next);
	}
	if (step->every_version)
		try_older_versions(run, step, *options, &next, &judged);
	if (was_served && (judged.verdict == CF_PASS_LENIENT || judged.kind == CF_KIND_WRONG_ERROR)) {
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

/* A minor step that fails without wrong data is only lenient, and one that the target does not support is skipped. */
static void allow_for_minor(const struct cf_run *run, const struct cf_step *step, struct cf_judgement *j)
{
	if (j->verdict == CF_FAIL && (j->obstacle || !cf_kind_is_wrong_data(j->kind)))
		j->verdict = CF_PASS_LENIENT;
	if (j->verdict != CF_UNSUPPORTED)
		return;
	/* A skipped step that was to wait for something, such as transaction markers, leaves time for it. */
	if (step->within)
		poll(NULL, 0, cf_profile_wait(run->target->profile, SKIPPED_WAIT_MS));
	j->verdict = CF_PASS;
	j->obstacle = CF_NO_OBSTACLE;
}

/* The exchange of the step's worst result replaces that of its outcome. */
static void describe_result(json_t *row, const struct cf_step_results *results)
{
	static const char *const of_outcome[] = {"requestHex", "responseHex", "request", "response", "got"};
	const struct cf_step_result *worst = &results->v[results->worst];

	for (size_t i = 0; worst->evidence && i < sizeof of_outcome / sizeof *of_outcome; i++)
		json_object_del(row, of_outcome[i]);
	json_object_update(row, worst->evidence);
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(worst->j.verdict)));
	json_object_set_new(row, "reason", cf_clean_json(worst->j.reason));
	json_object_set_new(row, "alternative", cf_clean_json(worst->j.alternative));
	json_object_set_new(row, "grade", worst->j.grade ? json_string(worst->j.grade) : json_null());
}

static json_t *step_row(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
			const struct cf_step_results *results)
{
	json_t *row = json_pack("{s:s, s:s}", "verb", step->verb->name, "path", step->path);

	if (*step->actor)
		json_object_set_new(row, "as", json_string(step->actor));
	if (step->drawn)
		json_object_set_new(row, "drawn", drawn_values(step));
	if (run->session.current->skipped)
		json_object_set_new(row, "skipped", json_true());
	json_object_set_new(row, "connection", json_string(out->evidence ? cf_fate_words[out->fate] : ""));
	json_object_set_new(row, "expected", expected_json(step, run->session.vars));
	if (out->subject)
		json_object_set(row, "got", out->subject);
	if (out->evidence)
		json_object_update(row, out->evidence);
	json_object_update(row, run->session.current->asked);
	describe_result(row, results);
	return row;
}

/* Runs a step until it is as expected, cannot become so, or its time is up, and adds its row. A step that fits an
 * alternative leaves a state that the later steps allow for, so it is a side check even if an obstacle voids it. */
static void run_step(struct cf_run *run, const struct cf_step *step, json_t *rows, struct cf_step_results *results)
{
	struct cf_outcome out = {0};
	struct cf_judgement found = {.verdict = CF_PASS}, j;
	struct cf_send_options options = {.actor = step->actor};
	json_t *row;

	json_array_clear(run->findings);
	cf_read_before_event(run, step);
	results->follows_damage = json_array_size(run->findings) > 0;
	int64_t start = kc_now_ms();
	int rereads = 0;

	for (bool again = true; again;) {
		attempt_step(run, step, &options, &out, &found);
		j = cf_settle(found);
		again = cf_retry_step(run, step, &j, start) ||
			(cf_misses_aged_data(run, step, &j) && rereads++ < AGED_REREADS);
		run->has_resent |= again && kw_api_key(cf_text(out.evidence, "api")) == KW_API_Produce;
	}
	cf_consult_ledger(run, step, &out, &found);
	if (cf_settle(found).verdict <= CF_FAIL && !run->session.current->skipped)
		capture(run, step, &out, &found);
	if (!step->minor)
		cf_explain_failure(run, &found);
	cf_weigh_effect(run, &out, &found);
	j = cf_settle(found);
	j.is_side_check |= found.verdict == CF_PASS_LENIENT && cf_is_denied(&run->session) && !step->capture;
	run->checked += !run->session.current->skipped && j.verdict != CF_UNSUPPORTED;
	if (step->minor)
		allow_for_minor(run, step, &j);
	if (step->precondition && j.verdict == CF_FAIL && j.kind == CF_KIND_WRONG_VALUE) {
		snprintf(found.excuse, sizeof found.excuse, "the case did not reach the state that it tests: %.200s",
			 j.reason);
		j = cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, found.excuse);
	}
	j.has_control = run->instance->cas->steps.v->precondition && !step->precondition;
	cf_step_results_gather(results, run, step, &out, &j);
	row = step_row(run, step, &out, results);
	json_object_set_new(row, "ms", json_integer(kc_now_ms() - start));
	json_array_append_new(rows, row);
	cf_outcome_fini(&out);
	cf_effects_read(run, step, found.verdict == CF_PASS && (!found.grade || strcmp(found.grade, "strict") == 0));
}

static void run_with_stand_ins(struct cf_run *run, const struct cf_step *step, json_t *rows,
			       struct cf_step_results *results)
{
	struct cf_step copy;
	bool is_copy = run->stand_ins && cf_stand_ins_apply(run->stand_ins, step, &copy);

	run->ledgers.step = step;
	run_step(run, is_copy ? &copy : step, rows, results);
	run->ledgers.step = NULL;
	if (is_copy)
		cf_stand_ins_release(&copy);
}

/* ---- one case ---- */

static void add_step(struct cf_run *run, struct cf_differences *all, struct cf_step_results *results, json_t *rows,
		     enum cf_case_event event)
{
	size_t number = json_array_size(rows);
	json_t *row = json_array_get(rows, number - 1);

	for (size_t i = 0; i < results->n; i++)
		results->v[i].j.event = event;
	if (!cf_differences_add(all, results, run->instance->cas, row, number) &&
	    results->v[results->worst].j.verdict > CF_PASS_LENIENT)
		json_object_set_new(row, "outweighed", json_true());
}

/* *event gets the last event that a step has brought about on intact data. Steps at a case's start are its set-up. */
static void run_steps(struct cf_run *run, json_t *rows, struct cf_differences *all, enum cf_case_event *event)
{
	const struct cf_steps *steps = &run->instance->cas->steps;
	struct cf_step_results results;
	bool has_data = false;

	for (size_t i = 0; i < steps->n; i++) {
		cf_trail_note_step(i + 1, steps->v[i].verb->name);
		run_with_stand_ins(run, &steps->v[i], rows, &results);
		/* A request that fails has brought nothing about, but the step itself may find the event's damage. */
		const struct cf_judgement *worst = &results.v[results.worst].j;
		bool has_happened = worst->verdict <= CF_PASS_LENIENT || !cf_kinds[worst->kind].about_request;

		has_data |= !cf_step_event(&steps->v[i]);
		if (cf_step_event(&steps->v[i]) && has_data && has_happened && !results.follows_damage)
			*event = cf_step_event(&steps->v[i]);
		add_step(run, all, &results, rows, *event);
		if (!results.goes_on) {
			cf_trail_note_stop();
			return;
		}
		run->skips_side_checks |= all->worst.verdict == CF_FAIL && all->worst.is_side_check;
	}
	if (run->checked == 0 && all->worst.verdict <= CF_PASS_LENIENT) {
		all->worst = cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_CAPABILITY,
					     "every step was skipped, because none applies to this broker");
		return;
	}
	if (all->worst.verdict == CF_PASS_LENIENT && !all->worst.reason[0])
		snprintf(all->worst.reason, sizeof all->worst.reason, "%s", all->worst.alternative);
	all->worst.completed = true;
}

static void add_read_back_step(struct cf_run *run, json_t *rows, struct cf_differences *all, enum cf_case_event event,
			       const struct cf_unread *unread)
{
	size_t known = json_array_size(all->list);
	struct cf_step_results results;
	json_t *row;

	cf_step_results_of_read_back(&results, run, unread);
	if (results.n == 0)
		return;
	row = json_pack("{s:s, s:s, s:s, s:i, s:[]}", "verb", "readBack", "path", "$", "connection", "", "ms", 0,
			"expected");
	describe_result(row, &results);
	json_array_append_new(rows, row);
	add_step(run, all, &results, rows, event);
	if (json_array_size(all->list) == known && all->worst_step < json_array_size(rows))
		json_array_remove(rows, json_array_size(rows) - 1);
}

/* What the final read finds becomes a further step. An unreadable log may be a consequence of an earlier failure. */
static void read_back(struct cf_run *run, json_t *result, json_t *rows, struct cf_differences *all,
		      enum cf_case_event event)
{
	struct cf_unread unread = {0};

	json_array_clear(run->findings);
	if (!kc_thread_is_cancelled() && !cf_read_back(run, &unread))
		json_object_set_new(result, "notReadBack", cf_clean_json(unread.j.reason));
	add_read_back_step(run, rows, all, event, all->worst.verdict <= CF_PASS_LENIENT ? &unread : NULL);
	json_decref(unread.evidence);
	json_object_set_new(result, "ledger", cf_ledgers_json(run));
	if (all->worst.verdict == CF_FAIL && !*unread.j.reason && json_array_size(run->findings) == 0 &&
	    cf_ledgers_are_read(run))
		json_object_set_new(json_object_get(result, "ledger"), "intact", json_true());
}

/* *decisive gets the number of the step that decided. */
static struct cf_judgement run_case(struct cf_run *run, json_t *result, json_t *rows, size_t *decisive)
{
	struct cf_differences all = {.worst.verdict = CF_PASS, .list = json_array(), .tolerated = json_array()};
	enum cf_case_event event = CF_NO_EVENT;
	size_t steps_run;

	cf_effects_read(run, NULL, true);
	run_steps(run, rows, &all, &event);
	cf_session_drop_pending(&run->session);
	steps_run = json_array_size(rows);
	read_back(run, result, rows, &all, event);
	if (json_array_size(all.list) > 0)
		json_object_set(result, "differences", all.list);
	if ((all.first_stop ? all.first_stop : steps_run) < json_array_size(rows))
		json_object_set_new(result, "firstFailedStep",
				    json_integer((json_int_t)(all.first_stop ? all.first_stop : steps_run)));
	if (json_array_size(all.tolerated) > 0)
		json_object_set(result, "tolerated", all.tolerated);
	json_decref(all.list);
	json_decref(all.tolerated);
	*decisive = all.worst_step;
	/* New data cannot refute what may be the broker's fault. */
	run->aging.misses_aged_data |= run->aging.has_aged_data && all.worst.verdict > CF_PASS_LENIENT &&
				 cf_obstacles[all.worst.obstacle].verdict == CF_AS_FOUND;
	if (!run->aging.has_fresh_data || all.worst.verdict > CF_PASS_LENIENT)
		return all.worst;
	if (run->aging.misses_aged_data)
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED,
				       "the aged data could not be read or changed, but the case passed with new data");
	json_object_set_new(result, "notAged", json_string("its data has not lived through the run"));
	return all.worst;
}

static void run_cleanup(struct cf_run *run, json_t *result, bool denied)
{
	const struct cf_steps *steps = &run->instance->cas->cleanup;
	json_t *rows = json_array();
	char note[500] = "";

	for (size_t i = 0; i < steps->n; i++)
		run_with_stand_ins(run, &steps->v[i], rows, &(struct cf_step_results){0});
	if (steps->n)
		json_object_set(result, "cleanup", rows);
	json_decref(rows);
	run->undo.was_denied = denied;
	cf_undo_all(&run->undo, note, sizeof note);
	if (note[0])
		json_object_set_new(result, "leftBehind", cf_clean_json(note));
	if (run->undo.left_only_topics)
		json_object_set_new(result, CF_LEFT_ONLY_TOPICS, json_true());
	if (run->undo.unrestored)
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
	struct cf_judgement j = cf_settle(cf_decide_set_up(run, err));
	json_t *row;

	cf_trail_note_stop();
	if (json_object_size(run->session.current->asked) == 0)
		return j;
	row = json_pack("{s:s, s:s, s:s, s:s, s:s, s:n, s:s, s:i, s:[]}", "verb", "topics", "path", "$.topics",
			"verdict", cf_verdict_word(j.verdict), "reason", j.reason, "alternative", "", "grade",
			"connection", "", "ms", 0, "expected");
	json_object_update(row, run->session.current->asked);
	json_array_append_new(rows, row);
	return j;
}

static void try_accepted_batches(struct cf_run *run, json_t *rows, json_t *differences)
{
	json_t *difference = cf_find_accepted_batch(run, differences);
	struct cf_run side;

	if (!difference)
		return;
	cf_run_init(&side, run->target, &cf_no_instance, "", 0);
	cf_try_accepted_batch(run, &side, rows, difference);
	cf_run_fini(&side);
}

static struct cf_judgement run_all(struct cf_run *run, json_t *result, json_t *rows, struct cf_attempt *attempt)
{
	const struct cf_watcher watcher = cf_watch(run);
	struct kt_err err = {0};
	struct cf_judgement j;

	if (!cf_instance_can_run(run->instance, run->target, &j))
		return j;
	run->session.watcher = &watcher;
	run->session.acts_as_client = true;
	run->ledgers.are_kept = true;
	cf_effects_begin(run);
	cf_trail_note_attempt();
	cf_set_case_variables(run);
	/* A change of the cluster can be undone only once it has taken effect. */
	if (!cf_case_changes_cluster(run->instance->cas))
		cf_limits_heed_signals(run->target->limits);
	j = cf_pace_create_topics(run, &err) ? not_set_up(run, &err, rows)
					     : run_case(run, result, rows, &attempt->step);
	json_object_set_new(result, "effects", cf_effects_end(run, &j));
	kc_cancel_waits_if(NULL, NULL);
	if (j.verdict != CF_PASS && run->instance->cas->topics)
		json_object_set_new(result, "topics", cf_topics_describe(&run->session));
	if (run->resent_after)
		json_object_set_new(result, "resentAfter",
				    json_sprintf("Produce returned %s", kw_error_name(run->resent_after)));
	cf_trail_note_cleanup();
	attempt->has_cleared = run->is_repeat && cf_retry_struck_request(run, &j);
	try_accepted_batches(run, rows, json_object_get(result, "differences"));
	run_cleanup(run, result, cf_is_denied(&run->session) || j.kind == CF_KIND_MISSING_ACL);
	run->session.watcher = NULL;
	if (json_object_size(run->session.violations))
		json_object_set(result, "violations", run->session.violations);
	/* Behind a proxy, a crash refuses no connection, but those of the clean-up are closed too. */
	if (j.obstacle == CF_OBSTACLE_CLOSE && run->trail->closed_late)
		j.obstacle = CF_NO_OBSTACLE;
	return j;
}

/* The steps in which the broker returned an error or closed the connection. */
static int count_rejections(json_t *steps)
{
	int count = 0;
	json_t *step;
	size_t i;

	json_array_foreach(steps, i, step)
		count += cf_first_error(json_object_get(step, "got")) || cf_step_is_closed(step);
	return count;
}

json_t *cf_instance_run(struct cf_run *run, uint64_t seed, struct cf_attempt *attempt)
{
	const struct cf_instance *instance = run->instance;
	json_t *result = json_pack("{s:s}", "id", instance->id), *rows = json_array();
	int64_t start = kc_now_ms();
	struct cf_judgement j;

	run->random = seed ^ hash(instance->id);
	j = run_all(run, result, rows, attempt);
	attempt->verdict = j.verdict;
	attempt->kind = j.kind;
	attempt->obstacle = j.obstacle;
	json_object_set_new(result, "verdict", json_string(cf_verdict_word(j.verdict)));
	json_object_set_new(result, "reason", cf_clean_json(j.reason));
	json_object_set_new(result, "alternative", cf_clean_json(j.alternative));
	json_object_set_new(result, "ms", json_integer(kc_now_ms() - start));
	cf_row_add_failure(result, instance->cas, &j);
	if (j.obstacle == CF_OBSTACLE_BLOCKED && j.verdict == CF_INCONCLUSIVE)
		json_object_set_new(result, CF_BLOCKED_BY, json_string(run->trail->blocker->cause));
	json_object_set(result, "withheld", cf_at(json_array_get(rows, 0), "got.withheld"));
	json_object_set_new(result, "rejections", json_integer(count_rejections(rows)));
	json_object_set_new(result, "steps", rows);
	return cf_redact_take(cf_hide_others_take(result, run->target));
}
