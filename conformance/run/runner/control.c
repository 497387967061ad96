/* A case of a proposal also rests on ordinary behaviour, such as transactions or the check of timestamps. After it has
 * failed, controls without the hook show whether that behaviour is to blame.
 *
 * The first control is the case itself, without its plugin and the steps that need it. It explains a difference that
 * recurs at the same step. A Produce that the hook had to reject is sent again with a valid record, which explains the
 * same error. The steps that need a hook also have controls in controls.json, in which an ordinary check takes the
 * hook's place. Such a control counts only if it fails at its last step, because the earlier ones show that the broker
 * has that check.
 *
 * A mistake in a hook can hide behind a defect with the same symptom, so an explained case counts as not tested.
 * A static plugin may harm all requests. So the other hook's plugin stays loaded, and a control that fails while the
 * case's own plugin may be loaded leaves the question open.
 *
 * An entry of controls.json has these members; fixtures/scripts/check/check-controls.sh tries them with the mutants:
 *
 *	cases, using	it applies to the cases that match one of these globs, and contain all of these keys or strings
 *	control		a case that needs no hook, or only values that every rule allows
 *	fromStep	the control shows a defect if its first failure is at this step or later (default: the last)
 *	symptom		a pattern that both differences must fit, with the step's `got` and `expected`; without one,
 *			the defect explains any difference */
#include "conformance/run/runner/control.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/notice.h"
#include "conformance/base/vars.h"
#include "conformance/run/runner/budget.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/session/verb_table.h"
#include "conformance/suite/globs.h"
#include "conformance/target/launcher.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/probe_hooks.h"
#include "lib/text/embed.h"

KT_EMBED(cf_controls_text, "conformance/run/runner/controls.json");

struct hook {
	unsigned family; /* the flag of its cases */
	const char *config;
	const char *none;	  /* the config's value without a plugin */
	const char *const *words; /* by which a step shows that it needs the plugin */
	unsigned verb_flags;	  /* by which its verb does */
};

enum { VALIDATORS, OBSERVER, NHOOKS };

static const char *const validator_words[] = {
	CF_VALIDATOR_CLASSES, "INVALID_RECORD", "INVALID_TIMESTAMP", "$not", "connection", NULL};
static const char *const observer_words[] = {CF_OBSERVER_CLASS, NULL};
static const struct hook hooks[NHOOKS] = {
	[VALIDATORS] = {CF_FAMILY_VALIDATORS, CF_VALIDATOR_CLASSES, "", validator_words, 0},
	[OBSERVER] = {CF_FAMILY_OBSERVERS, CF_OBSERVER_CLASS, "NoOpObserver", observer_words, CF_VERB_NEEDS_OBSERVER},
};

struct controls {
	const struct cf_runner *runner;
	json_t *table;
	json_t *rows;		  /* control's id -> its row, once it has run */
	json_t *plugins;	  /* the configs with which a launcher ran the cases, or NULL */
	const struct hook *hook;  /* of the last case */
	bool keeps_plugin;	  /* that hook's static plugin cannot be unloaded */
	int64_t stalled_ms;	  /* what the controls of cases that had stalled have cost */
	struct cf_undo unloading; /* the restart without a plugin, to be undone */
};

#define HAD_OUTAGE "hadOutage"

/* Returns a new row, or NULL. After an outage that no case explains, the row has only HAD_OUTAGE. */
static json_t *run_document(const struct cf_runner *parent, json_t *document, int version)
{
	char *text = json_dumps(document, 0);
	struct cf_case *cas = NULL;
	struct kt_err err = {0};
	json_t *row = NULL;

	if (text && cf_case_parse(cf_verbs, cf_text(document, "id"), text, &cas, &err) == 0) {
		struct cf_item item = {
			.instance = {.cas = cas, .version = version}, .stage = CF_OTHER_CASES, .alone = true};
		struct cf_runner runner = {.suite = parent->suite,
					   .target = parent->target,
					   .items = {&item, 1},
					   .jobs = 1,
					   .seed = parent->seed,
					   .stop = parent->stop,
					   .supervised = true};

		snprintf(item.instance.id, sizeof item.instance.id, "%s", cas->id);
		json_t *rows = cf_runner_run(&runner);

		cf_runner_sweep(&runner, rows);
		row = cf_rows_find_outage(rows) ? json_pack("{s:b}", HAD_OUTAGE, true)
						: json_incref(json_array_get(rows, 0));
		json_decref(rows);
	} else {
		kt_complain("conformance run: cannot load a control", &err);
	}
	cf_case_free(cas);
	free(text);
	return row;
}

/* ---- the case without its plugin ---- */

/* NULL if the case's family has no plugin. */
static const struct hook *hook_of(const struct cf_case *cas)
{
	for (int i = 0; i < NHOOKS; i++)
		if (cas->family_flags & hooks[i].family)
			return &hooks[i];
	return NULL;
}

static bool mentions_any(json_t *json, const char *const *words)
{
	while (*words && !cf_mentions(json, *words))
		words++;
	return *words != NULL;
}

/* A pause keeps the numbers of the later steps. A rejected batch leaves no trace, so those can still run, except after
 * a `send`, which may also have had valid batches. */
static void remove_hook_steps(json_t *steps, const struct hook *hook, bool *is_cut)
{
	json_t *step;
	size_t i;

	json_array_foreach (steps, i, step) {
		const struct cf_verb *verb = cf_verb_of(step);
		json_t *restart = verb->flags & CF_VERB_RESTARTS_NODE ? json_object_get(step, verb->name) : NULL;

		json_object_del(restart, "set");
		json_object_del(restart, "validator");
		if (json_object_get(step, "steps")) {
			remove_hook_steps(json_object_get(step, "steps"), hook, is_cut);
		} else if (*is_cut || (verb->flags & hook->verb_flags) || mentions_any(step, hook->words)) {
			*is_cut |= (verb->flags & CF_VERB_TAKES_REQUEST) && !(verb->flags & CF_VERB_JUDGES_REJECTIONS);
			json_array_set_new(steps, i, json_pack("{s:{s:i}}", "pause", "ms", 1));
		}
	}
}

static json_t *copy_without_validators(const struct cf_case *cas)
{
	json_t *document = json_deep_copy(cas->doc.root), *topic;
	const char *name;

	json_object_foreach (json_object_get(document, "topics"), name, topic)
		json_object_del(json_object_get(topic, "configs"), CF_VALIDATOR_CLASSES);
	return document;
}

static json_t *run_without_plugin(const struct cf_runner *runner, const struct cf_instance *instance,
				  const struct hook *hook)
{
	json_t *document = copy_without_validators(instance->cas);

	remove_hook_steps(json_object_get(document, "steps"), hook, &(bool){false});
	json_t *row = run_document(runner, document, instance->version);

	json_decref(document);
	return row;
}

static bool recurs(json_t *difference, json_t *control)
{
	json_t *other;
	size_t i;

	json_array_foreach (json_object_get(control, "differences"), i, other)
		if (cf_row_kind(difference) == cf_row_kind(other) &&
		    strcmp(cf_text(difference, "field"), cf_text(other, "field")) == 0 &&
		    cf_integer(difference, "step", 0) == cf_integer(other, "step", 0) &&
		    cf_integer(difference, "errorCode", 0) == cf_integer(other, "errorCode", 0))
			return true;
	return false;
}

static bool has_static_plugin(const struct cf_target *target, const struct hook *hook)
{
	if (hook == &hooks[VALIDATORS])
		return target->steered;
	return cf_has_test_plugin(target, hook->config) ||
	       json_equal(json_object_get(target->settings, hook->config),
			  json_object_get(target->profile->names, "observer.journal"));
}

/* Returns false if the broker may still run the plugin. */
static bool unload_plugin(struct controls *controls, const struct hook *hook)
{
	const struct cf_target *target = controls->runner->target;
	struct cf_launcher *launcher = target->profile->launcher;
	bool is_static = has_static_plugin(target, hook);
	struct kt_err err = {0};

	if (json_object_get(controls->plugins, hook->config) && cf_launcher_keeps_address(launcher)) {
		*launcher->ready.control = '\0'; /* a fakebroker's control API moves to another port */
		json_object_update(launcher->plugins, controls->plugins);
		json_object_del(launcher->plugins, hook->config);
		if (cf_launcher_restart(launcher, false, &err))
			kt_complain("conformance run: warning", &err);
		return err.code == KT_OK || err.code == KT_ELIMIT;
	}
	if (!is_static && !controls->unloading.must_restart)
		return true;
	/* A restart reaches only the tested broker. */
	if (target->brokers > 1 || !target->cluster_wide || !target->can[CF_CAN_RESTART].present)
		return false;
	json_t *configs = is_static ? json_pack("{s:s}", hook->config, hook->none) : NULL;

	cf_restart(&controls->unloading, configs, &(struct kt_err){0}, &err);
	json_decref(configs);
	return err.code == KT_OK;
}

/* ---- the failed request with a valid record ---- */

/* Returns new arguments for `produce`. They keep the topic, acks, version and codec. A producer's id and sequence are
 * left out, because their errors depend on the steps before. */
static json_t *with_valid_record(json_t *args)
{
	return json_pack("{s:O, s:O*, s:O*, s:[{s:O*, s:[{s:s, s:s}]}]}", "topic", json_object_get(args, "topic"),
			 "acks", json_object_get(args, "acks"), "version", json_object_get(args, "version"), "batches",
			 "codec", cf_at(args, "batches[0].codec"), "records", "key", "k", "value", "v");
}

static bool is_same_rejection(json_t *difference, json_t *other)
{
	json_int_t error = cf_integer(difference, "errorCode", 0);

	return other && error == cf_integer(other, "errorCode", 0) &&
	       (error || cf_row_kind(difference) == cf_row_kind(other));
}

static json_t *own_defect(const char *title, json_t *difference)
{
	return json_pack("{s:O, s:o}", "controlDifference", difference, "ownDefect",
			 json_sprintf("the control \"%s\" fails too: %s", title, cf_text(difference, "reason")));
}

/* Returns a new object with the members that describe the defect in a row, or NULL. */
static json_t *explain_by_valid_record(const struct cf_runner *runner, const struct cf_instance *instance,
				       json_t *difference)
{
	const struct cf_steps *steps = &instance->cas->steps;
	size_t index = (size_t)cf_integer(difference, "step", 0) - 1;
	const struct cf_step *step = index < steps->n ? &steps->v[index] : NULL;

	if (!step || cf_verb_api(step->verb) != KW_API_Produce || !json_object_get(step->args, "batches") ||
	    cf_integer(step->args, "acks", -1) == 0 || cf_kind_is_wrong_data(cf_row_kind(difference)) ||
	    cf_row_kind(difference) == CF_KIND_WRONG_VALUE)
		return NULL;
	json_t *document = copy_without_validators(instance->cas);

	json_object_del(document, "cleanup");
	json_object_set_new(document, "steps",
			    json_pack("[{s:[o], s:[{s:o, s:{s:s}}]}]", "each",
				      step->vars ? json_copy(step->vars) : json_object(), "steps", "produce",
				      with_valid_record(step->args), "expect", "error", "NONE"));
	json_t *row = run_document(runner, document, instance->version), *first = cf_at(row, "differences[0]");
	json_t *why = is_same_rejection(difference, first) ? own_defect("A valid record is accepted", first) : NULL;

	json_decref(row);
	json_decref(document);
	return why;
}

/* ---- controls.json ---- */

/* Whether the difference, together with "got" and "expected" of its step, fits the entry's symptom. */
static bool has_symptom(json_t *entry, json_t *row, json_t *difference)
{
	json_t *step = json_array_get(json_object_get(row, "steps"), (size_t)cf_integer(difference, "step", 0) - 1);
	json_t *seen = json_copy(difference), *symptom = json_object_get(entry, "symptom");

	json_object_set(seen, "got", json_object_get(step, "got"));
	json_object_set(seen, "expected", json_object_get(step, "expected"));
	bool fits = !symptom || cf_match(symptom, seen, NULL);

	json_decref(seen);
	return fits;
}

static bool applies(json_t *entry, const struct cf_instance *instance)
{
	bool fits = false;
	json_t *item;
	size_t i;

	json_array_foreach (json_object_get(entry, "cases"), i, item)
		fits |= cf_glob_fits(json_string_value(item), instance);
	json_array_foreach (json_object_get(entry, "using"), i, item)
		fits &= cf_mentions(instance->cas->doc.root, json_string_value(item));
	return fits;
}

/* Returns the control's first difference if it shows the defect; borrowed. */
static json_t *find_defect(struct controls *controls, json_t *entry)
{
	json_t *document = json_object_get(entry, "control");
	const char *id = cf_text(document, "id");

	if (!json_object_get(controls->rows, id))
		json_object_set_new(controls->rows, id, run_document(controls->runner, document, -1));
	json_t *row = json_object_get(controls->rows, id), *first = cf_at(row, "differences[0]");
	json_int_t last = (json_int_t)json_array_size(json_object_get(document, "steps"));

	return cf_integer(first, "step", 0) >= cf_integer(entry, "fromStep", last) && has_symptom(entry, row, first)
		       ? first
		       : NULL;
}

/* Returns a new object with the members that describe the defect in a row, or NULL. */
static json_t *explain_by_table(struct controls *controls, const struct cf_instance *instance, json_t *row,
				json_t *difference)
{
	json_t *entry;
	size_t i;

	json_array_foreach (controls->table, i, entry) {
		json_t *defect = applies(entry, instance) && has_symptom(entry, row, difference)
					 ? find_defect(controls, entry)
					 : NULL;

		if (defect)
			return own_defect(cf_text(json_object_get(entry, "control"), "title"), defect);
	}
	return NULL;
}

/* ---- a failed case ---- */

static void leave_open(json_t *row, const char *why)
{
	json_object_set_new(row, "lacksControl", json_string(why));
}

static void attribute(struct controls *controls, const struct cf_instance *instance, json_t *row)
{
	static const char same[] = "the case fails in the same way without its plugin";
	const struct hook *hook = hook_of(instance->cas);
	json_t *plain = NULL, *why = NULL, *difference;
	size_t i;

	if (hook && hook != controls->hook)
		controls->keeps_plugin = !unload_plugin(controls, hook);
	controls->hook = hook;
	/* A case about the empty list of validators would be its own control. */
	if (hook && !cf_mentions(instance->cas->doc.root, "validators.stock")) {
		/* A case's restart returns to the original configs. */
		controls->keeps_plugin |=
			controls->unloading.must_restart && cf_case_has(instance->cas, CF_VERB_RESTARTS_NODE);
		plain = run_without_plugin(controls->runner, instance, hook);
	}
	if (cf_row_is_crash(row) && cf_row_is_crash(plain))
		why = json_pack("{s:s}", "ownDefect", same);
	json_array_foreach (cf_row_is_crash(row) ? NULL : json_object_get(row, "differences"), i, difference) {
		json_decref(why);
		why = recurs(difference, plain) ? json_pack("{s:s}", "ownDefect", same)
						: explain_by_table(controls, instance, row, difference);
		if (!why && plain)
			why = explain_by_valid_record(controls->runner, instance, difference);
		if (!why)
			break;
	}
	if (why && controls->keeps_plugin)
		leave_open(row, "a control fails too, but the static plugin could not be unloaded; give `-- LAUNCHER`");
	else if (why)
		json_object_update(row, why);
	else if (plain && (cf_flag(plain, HAD_OUTAGE) || cf_row_verdict(plain) == CF_INCONCLUSIVE))
		leave_open(row, "the control of a failed case was inconclusive");
	json_decref(why);
	json_decref(plain);
}

/* A crash is repeated only on a broker that the run has started. */
static bool needs_control(const struct cf_runner *runner, const struct cf_instance *instance, json_t *row)
{
	const struct cf_requirement *requirement = cf_case_heaviest(instance->cas);

	return requirement && requirement->origin == CF_PROPOSAL && strcmp(cf_text(row, "id"), instance->id) == 0 &&
	       (!cf_row_is_crash(row) || runner->target->is_own);
}

static bool has_stopped(const struct cf_runner *runner)
{
	return *runner->stop || *runner->stopped;
}

/* The control of a case that has waited in vain may wait as long, so those share one budget. */
static void attribute_within_budget(struct controls *controls, const struct cf_instance *instance, json_t *row)
{
	enum cf_kind kind = cf_row_kind(row);
	bool is_stall = kind == CF_KIND_NO_RESPONSE || kind == CF_KIND_CONSUMER_STALLS || kind == CF_KIND_GROUP_STALLS;
	int64_t start = kc_now_ms();

	if (is_stall && controls->stalled_ms >= CF_BUDGET_MS)
		leave_open(row, "the controls of other cases that stalled have already cost the run too much time");
	else
		attribute(controls, instance, row);
	if (is_stall)
		controls->stalled_ms += kc_now_ms() - start;
}

static void attribute_all(struct controls *controls, json_t *rows, const struct hook *hook)
{
	const struct cf_runner *runner = controls->runner;
	json_t *row;
	size_t i;

	json_array_foreach (rows, i, row) {
		if (cf_row_verdict(row) != CF_FAIL && cf_row_verdict(row) != CF_XFAIL)
			continue;
		for (const struct cf_item *item = runner->items.v; item < runner->items.v + runner->items.n; item++) {
			if (!needs_control(runner, &item->instance, row) || hook_of(item->instance.cas) != hook)
				continue;
			if (!has_stopped(runner))
				attribute_within_budget(controls, &item->instance, row);
			if (has_stopped(runner) && !cf_row_is_crash(row) && !json_object_get(row, "ownDefect"))
				leave_open(row, "the run stopped before the controls of its failed cases");
		}
	}
}

void cf_controls_run(const struct cf_runner *runner, json_t *rows)
{
	const struct cf_launcher *launcher = runner->target->profile->launcher;
	struct controls controls = {.runner = runner,
				    .table = json_loads(cf_controls_text, 0, NULL),
				    .rows = json_object(),
				    .plugins = launcher ? json_copy(launcher->plugins) : NULL};
	struct cf_session session;
	char failure[500] = "";

	cf_session_init(&session, runner->target, runner->name, runner->items.n);
	cf_undo_init(&controls.unloading, &session);
	/* The cases without a plugin come first, because they need the cluster as it was probed. */
	attribute_all(&controls, rows, NULL);
	for (int i = 0; i < NHOOKS; i++)
		attribute_all(&controls, rows, &hooks[i]);
	if (controls.unloading.must_restart)
		cf_undo_all(&controls.unloading, failure, sizeof failure);
	if (*failure)
		fprintf(cf_notice(), "conformance run: warning: %s\n", failure);
	cf_undo_fini(&controls.unloading);
	cf_session_fini(&session);
	json_decref(controls.table);
	json_decref(controls.rows);
	json_decref(controls.plugins);
}
