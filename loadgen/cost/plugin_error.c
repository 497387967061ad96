#include "loadgen/cost/plugin_error.h"

#include "loadgen/client/admin.h"
#include "loadgen/client/control.h"
#include "loadgen/run/members.h"

static const char *kind_of(const struct lg_ruler *ruler)
{
	return ruler->target->what == LG_SWITCH_OBSERVER ? "observer" : "validator";
}

static void ask_agent(struct lg_ruler *ruler, const struct lg_broker *broker, struct kt_err *cause)
{
	json_t *status = lg_agent_call(ruler->brokers, broker, LG_AGENT_STATUS, &(struct kt_err){0});
	const json_t *errors = json_object_get(status, "pluginErrors");
	const char *log = lg_string(errors, "log");
	bool is_new = lg_integer(errors, "count") > broker->plugin_errors;

	if (is_new && json_is_true(json_object_get(errors, "loaded")))
		kt_fail(cause, KT_EPLUGIN, "no verdict: the %s failed: %s; the stack trace is in %s", kind_of(ruler),
			lg_string(errors, "last"), *log ? log : "the broker's log");
	else if (is_new)
		kt_fail(cause, KT_EUSAGE, "cannot install the %s: %s", kind_of(ruler), lg_string(errors, "last"));
	json_decref(status);
}

static void find_failure(const struct lg_ruler *ruler, const json_t *plugins, struct kt_err *cause)
{
	json_t *plugin;
	size_t i;

	json_array_foreach (plugins, i, plugin)
		if (*lg_string(plugin, "firstFailure"))
			kt_fail(cause, KT_EPLUGIN, "no verdict: %s \"%s\" failed: %s", kind_of(ruler),
				lg_string(plugin, "name"), lg_string(plugin, "firstFailure"));
}

static void ask_fakebroker(const struct lg_ruler *ruler, struct kt_err *cause)
{
	const char *path = ruler->target->what == LG_SWITCH_OBSERVER ? "/v1/observer" : "/v1/validators";
	const char *prefix = ruler->spec->requests.topic, *topic;
	json_t *response = lg_control_call(ruler->target->control, "GET", path, NULL, &(struct kt_err){0}), *entry;
	size_t i;

	/* Observers are listed by broker, in an array; validators by topic, in an object. */
	json_array_foreach (response, i, entry)
		find_failure(ruler, json_object_get(entry, "observers"), cause);
	json_object_foreach (response, topic, entry)
		if (strncmp(topic, prefix, strlen(prefix)) == 0)
			find_failure(ruler, json_object_get(entry, "validators"), cause);
	json_decref(response);
}

void lg_explain_plugin_error(struct lg_ruler *ruler, struct kt_err *err)
{
	bool rejected = ruler->sides[LG_B].blocks->got_invalid_record;
	/* A validator may also fail on an invalid payload, which does not explain a later error. */
	bool call_failed = rejected || (err->code == KT_EPLUGIN && ruler->target->what == LG_SWITCH_OBSERVER);
	struct kt_err cause = {0};

	if (ruler->target->what == LG_SWITCH_NONE)
		return;
	if (ruler->target->control && call_failed)
		ask_fakebroker(ruler, &cause);
	LG_FOR_BROKERS (broker, ruler->brokers)
		if (!ruler->target->control && (call_failed || ruler->sides[LG_B].requests == 0))
			ask_agent(ruler, broker, &cause);
	if (rejected)
		kt_fail(&cause, err->code,
			"%s; give records that the validator accepts, "
			"with --payload-file, --key-file or --header",
			err->text);
	if (cause.code)
		*err = cause;
}

static void add_calls(json_t *calls, const json_t *validators)
{
	json_t *validator;
	size_t i;

	json_array_foreach (validators, i, validator) {
		const char *name = lg_string(validator, "name");

		json_object_set_new(calls, name, json_integer(lg_integer(calls, name) + lg_integer(validator, "seen")));
	}
}

int lg_check_validators_ran(const struct lg_ruler *ruler, struct kt_err *err)
{
	const char *prefix = ruler->spec->requests.topic, *name;
	bool is_switched = ruler->target->what == LG_SWITCH_VALIDATOR;
	const char *control = is_switched ? ruler->target->control : ruler->sides[LG_B].control;
	const char *classes =
		is_switched ? ruler->spec->b.classes : lg_config_value(&ruler->spec->changes, LG_VALIDATOR_CONFIG);
	json_t *topics, *calls, *entry;

	if (!control || !classes)
		return 0;
	topics = lg_control_call(control, "GET", "/v1/validators", NULL, &(struct kt_err){0});
	calls = json_object();
	json_object_foreach (topics, name, entry)
		if (strncmp(name, prefix, strlen(prefix)) == 0)
			add_calls(calls, json_object_get(entry, "validators"));
	json_object_foreach (calls, name, entry)
		if (json_integer_value(entry) == 0 && strstr(classes, name))
			kt_fail(err, KT_EPLUGIN,
				"no verdict: validator \"%s\" checked 0 records; the workload must produce, and the "
				"validator's option \"topics\" must not exclude its topics",
				name);
	json_decref(calls);
	json_decref(topics);
	return err->code;
}

static int64_t count_agent_errors(struct lg_brokers *brokers)
{
	json_t *status = lg_agent_call(brokers, brokers->v, LG_AGENT_STATUS, &(struct kt_err){0});
	int64_t count = lg_integer(json_object_get(status, "pluginErrors"), "count");

	json_decref(status);
	return count;
}

static bool reports_on_hooks(const struct lg_side *side)
{
	return side->control || side->brokers->v->process.has_status;
}

void lg_note_unconfirmed_hooks(const struct lg_ruler *ruler, struct lg_cost *cost)
{
	const struct lg_cost_spec *spec = ruler->spec;
	const char *why = NULL;

	if (lg_config_value(&spec->changes, LG_OBSERVER_CONFIG))
		why = "loadgen could not confirm that the observer ran, because this broker does not report its calls";
	else if (lg_config_value(&spec->changes, LG_VALIDATOR_CONFIG) && spec->requests.shape.invalid.n == 0)
		why = "loadgen could not confirm that the validator ran: give --invalid-payload-file";
	if (!why || reports_on_hooks(&ruler->sides[LG_B]))
		return;
	cost->unconfirmed = why;
	json_array_append_new(cost->notes, json_string(why));
}

int lg_check_changed_observers(const struct lg_ruler *ruler, struct kt_err *err)
{
	const struct lg_side *b = &ruler->sides[LG_B];
	const struct lg_cost_target target = {.control = b->control};
	struct lg_switcher switcher = {.target = &target, .brokers = b->brokers, .blocks = b->blocks};
	struct lg_in_force now;

	if (!lg_config_value(&ruler->spec->changes, LG_OBSERVER_CONFIG) || !reports_on_hooks(b))
		return 0;
	if (lg_read_observer(&switcher, &now, err) == 0 &&
	    (now.replaced || now.failed > 0 || count_agent_errors(b->brokers) > 0))
		kt_fail(err, KT_EPLUGIN, "no verdict: observer \"%s\" %s", now.classes,
			now.failed > 0 ? "failed" : "could not be created");
	return err->code;
}
