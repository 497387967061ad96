/* everyConfig: an administrator tries each standard config of a topic, a group or the brokers.
 *
 * The step goes on after a wrong result, and its one failure names all configs that were affected. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/config_values.h"
#include "conformance/base/config_messages.h"
#include "conformance/base/vars.h"
#include "conformance/run/actors/problems.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/resend.h"

static const struct cf_arg every_config_args[] = {
	{"resource", CF_ARG_STR, true,
	 "\"topic:NAME\", \"group:ID\", or \"broker:\", whose changes are only validated. CreateTopics appends numbers "
	 "to the name"},
	{"api", CF_ARG_STR, true, "\"CreateTopics\", \"AlterConfigs\" or \"IncrementalAlterConfigs\""},
	{"illegal", CF_ARG_BOOL, false, "true: try illegal values instead of legal ones"},
	{"common", CF_ARG_BOOL, false,
	 "true: try the topic configs that applications usually set instead of the others"},
	{"variants", CF_ARG_BOOL, false, "true: try the other usual values of the common topic configs"},
	{"singly", CF_ARG_BOOL, false, "true: set and delete one topic config per request; the others must not change"},
	{"keep", CF_ARG_BOOL, false, "true: only set the topic configs that the broker accepts, for a later step"},
	{"described", CF_ARG_BOOL, false, "true: write back the values that the broker describes for the topic"},
	{0},
};

struct sweep {
	struct cf_call call;
	enum fb_scope scope;
	int api;
	const char *stem;
	json_t *configs;       /* name -> its legal and illegal values; borrowed */
	char name[CF_ID_SIZE]; /* of the resource of the last request */
	int created;
	bool has_ignored;      /* a kept value has not shown in time, so later ones are not waited for */
	int rejection;	       /* the last error that offer() returned, or 0 */
	json_t *wrong;	       /* "config=value" for each wrong result */
	json_t *reported;      /* the names of the configs in the failure, which a baseline compares */
	bool is_undecided;     /* the response to an illegal value had no result */
	bool has_wrong_source; /* configSource does not show the overrides, so only the values are compared */
	struct cf_problems problems;
};

/* Returns the error with which the broker rejects these values, or 0. Any other error ends the step. */
static int offer(struct sweep *sweep, json_t *configs)
{
	struct cf_call *call = &sweep->call;
	bool creates = sweep->api == KW_API_CreateTopics;

	if (!cf_call_ok(call))
		return 0;
	snprintf(sweep->name, sizeof sweep->name, creates ? "%s-%d" : "%s", sweep->stem, sweep->created);
	cf_call_ask(call, (struct cf_destination){0}, sweep->api, cf_call_versions(call, sweep->api),
		    creates ? cf_new_topic_request(call->run->target,
						   &(struct cf_new_topic){.name = sweep->name, .configs = configs})
			    : cf_alter_configs_body((int)sweep->scope, sweep->name,
						    cf_config_changes(sweep->api, configs), sweep->scope == FB_BROKER));
	int error = call->error;

	if (!cf_is_denial(error) && !cf_is_transient(error) && error != KW_ERR_REQUEST_TIMED_OUT)
		call->error = 0;
	if (error == KW_ERR_TOPIC_ALREADY_EXISTS)
		cf_call_violation(call, CF_KIND_INVALID_CONFIG, "a topic exists although CreateTopics had rejected it");
	sweep->rejection = error ? error : sweep->rejection;
	sweep->created += creates && !error;
	return error;
}

static int offer_one(struct sweep *sweep, const char *name, json_t *value)
{
	json_t *configs = json_pack("{s:O}", name, value);
	int error = offer(sweep, configs);

	json_decref(configs);
	return error;
}

static void note_wrong(struct sweep *sweep, const char *name, json_t *value)
{
	json_array_append_new(sweep->wrong,
			      json_sprintf("%s=%s", name, json_is_string(value) ? json_string_value(value) : "null"));
}

/* Offers one value, and sets a wrong result aside. */
static void try_one(struct sweep *sweep, const char *name, json_t *value, bool is_legal)
{
	int error = offer_one(sweep, name, value);

	if (is_legal == !error)
		return;
	if (!error && cf_lacks_results(sweep->api, sweep->call.out->body)) {
		sweep->is_undecided = true;
		return;
	}
	note_wrong(sweep, name, value);
	cf_problems_add(&sweep->problems, &sweep->call,
			(struct cf_problem){.kind = error ? CF_KIND_REJECTED : CF_KIND_INVALID_CONFIG,
					    .error = error,
					    .evidence = sweep->call.out->evidence});
}

/* Names the wrong results as far as they fit. False if there is none. */
static bool list_wrong(struct sweep *sweep, char list[CF_LIST_SIZE])
{
	if (!cf_call_ok(&sweep->call))
		return false;
	for (size_t i = 0; i < json_array_size(sweep->wrong); i++) {
		const char *result = json_string_value(json_array_get(sweep->wrong, i));

		cf_append_unique(sweep->reported, json_stringn(result, strcspn(result, "=")));
	}
	cf_join_shortened(sweep->wrong, list);
	return json_array_size(sweep->wrong) > 0;
}

/* The response of DescribeConfigs for the resource of the last request; borrowed. */
static json_t *ask_configs(struct sweep *sweep)
{
	return cf_call_ask(&sweep->call, (struct cf_destination){0}, KW_API_DescribeConfigs, CF_ANY_VERSION,
			   cf_describe_configs_body((int)sweep->scope, sweep->name));
}

/* Returns a new object: config -> its value. With `only_set`, it has only the topic's overrides. */
static json_t *describe(struct sweep *sweep, bool only_set)
{
	return cf_described_values(ask_configs(sweep), only_set ? KW_SOURCE_TOPIC : CF_ANY_SOURCE);
}

/* Returns a new object whose keys are the items of a list. */
static json_t *items_of(const char *list)
{
	static const char separators[] = ", ";
	json_t *items = json_object();

	while (*(list += strspn(list, separators))) {
		size_t length = strcspn(list, separators);

		json_object_setn_new(items, list, length, json_true());
		list += length;
	}
	return items;
}

/* A broker may return a list in another order or with other spaces. */
static bool is_same_value(json_t *expected, json_t *got)
{
	if (!json_is_string(expected) || !json_is_string(got))
		return json_equal(expected, got);
	json_t *expected_items = items_of(json_string_value(expected)), *items = items_of(json_string_value(got));
	bool is_same = json_equal(expected_items, items);

	json_decref(expected_items);
	json_decref(items);
	return is_same;
}

/* JSON null for a config that the broker does not list, as some do without an override. */
static json_t *value_in(json_t *described, const char *name)
{
	json_t *value = json_object_get(described, name);

	return value ? value : json_null();
}

/* Notes the configs that do not have the expected value, and returns whether there are any. */
static bool find_differences(struct sweep *sweep, json_t *expected, bool only_set)
{
	json_t *described = describe(sweep, only_set), *value;
	const char *name;

	json_array_clear(sweep->wrong);
	json_object_foreach (expected, name, value)
		if (!is_same_value(value, value_in(described, name)))
			note_wrong(sweep, name, value_in(described, name));
	json_decref(described);
	return cf_call_ok(&sweep->call) && json_array_size(sweep->wrong) > 0;
}

/* All values go in one request, and one by one only to name those that the broker rejects. */
static void set_legal(struct sweep *sweep, json_t *legal)
{
	struct cf_call *call = &sweep->call;
	char list[CF_LIST_SIZE];
	const char *name;
	json_t *value;
	int error = offer(sweep, legal);

	if (!error)
		return;
	json_object_foreach (legal, name, value)
		try_one(sweep, name, value, true);
	if (list_wrong(sweep, list)) {
		cf_problems_fail_call(&sweep->problems, call, "%s for %s",
				      kw_error_name(cf_error_code(sweep->problems.worst)), list);
	} else if (cf_call_ok(call)) {
		cf_call_fail_on_error(call, error);
		snprintf(call->message, sizeof call->message,
			 "%s for valid values in one request that it accepts one by one", kw_error_name(error));
	}
}

/* A broker learns of a change some time after the controller. A repeat on another topic would hide a change that was
 * dropped once, so this one gets all of a client's patience. */
static int64_t change_deadline(const struct cf_call *call)
{
	return kc_now_ms() + cf_client_patience_ms(call->run->target->profile);
}

static void poll_values(struct sweep *sweep, json_t *expected, bool only_set, int64_t deadline)
{
	while (cf_call_ok(&sweep->call) && find_differences(sweep, expected, only_set) && cf_retry_until(deadline))
		continue;
}

/* The value that is in effect with this override. JSON null stands for no override. */
static json_t *effect_of(const struct sweep *sweep, const char *name, json_t *override)
{
	return json_is_null(override) ? value_in(sweep->call.run->target->settings, name) : override;
}

/* Whether the last response shows that the changes took effect, although it has the wrong overrides. A config whose
 * legal value is the default proves nothing, because it has that value after a lost change too. */
static bool has_only_wrong_source(const struct sweep *sweep, json_t *expected)
{
	json_t *described = cf_described_values(sweep->call.out->body, CF_ANY_SOURCE), *value;
	bool are_in_effect = true, has_changed = false;
	const char *name;

	json_object_foreach (expected, name, value) {
		json_t *legal = json_object_get(json_object_get(sweep->configs, name), "legal");

		are_in_effect &= is_same_value(effect_of(sweep, name, value), value_in(described, name));
		has_changed |= cf_mentions(sweep->reported, name) &&
			       !is_same_value(legal, effect_of(sweep, name, json_null()));
	}
	json_decref(described);
	return are_in_effect && has_changed;
}

/* Many brokers accept and ignore the rare configs, so only a common one counts as lost. A wrong source loses nothing,
 * and is set aside so that it hides no loss. */
static __attribute__((format(printf, 3, 4))) void report_wrong_values(struct sweep *sweep, json_t *expected,
								      const char *format, ...)
{
	struct cf_call *call = &sweep->call;
	char text[sizeof call->err->text];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	if (!cf_flag(call->args, "common")) {
		cf_call_violation(call, CF_KIND_WRONG_STATE, "%s", text);
	} else if (has_only_wrong_source(sweep, expected)) {
		sweep->has_wrong_source = true;
		cf_problems_add(&sweep->problems, call,
				(struct cf_problem){
					.kind = CF_KIND_WRONG_VALUE, .reason = text, .evidence = call->out->evidence});
	} else {
		cf_call_lost_state(call, "configs", "%s", text);
	}
}

static void report_wrong_source(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;

	cf_problems_fail_call(&sweep->problems, call, "%s; the values are in effect, but their configSource is wrong",
			      cf_text(sweep->problems.worst, "reason"));
	snprintf(call->field, sizeof call->field, "configs");
}

static void await_values(struct sweep *sweep, json_t *expected, bool only_set, const char *change)
{
	char list[CF_LIST_SIZE];

	poll_values(sweep, expected, only_set, change_deadline(&sweep->call));
	if (list_wrong(sweep, list))
		report_wrong_values(sweep, expected, "after %s, DescribeConfigs returns %s", change, list);
}

static void reset(struct sweep *sweep, json_t *legal)
{
	json_t *nulls = json_object(), *value;
	const char *name;

	json_object_foreach (legal, name, value)
		json_object_set_new(nulls, name, json_null());
	cf_call_fail_on_error(&sweep->call, offer(sweep, nulls));
	await_values(sweep, nulls, true, "the topic's overrides were removed");
	json_decref(nulls);
}

/* The loss of an override shows only if it differs from the default. */
static void avoid_defaults(const struct sweep *sweep, json_t *values)
{
	const char *name;
	json_t *value;

	json_object_foreach (values, name, value) {
		long long number = strtoll(json_string_value(value), NULL, 10);

		if (number > 0 && number < INT32_MAX &&
		    json_equal(value, json_object_get(sweep->call.run->target->settings, name)))
			json_object_set_new(values, name, json_sprintf("%lld", number + 1));
	}
}

/* The evidence is either the source that the broker reports, or a value other than the default. */
static bool has_applied_any(struct sweep *sweep, json_t *values)
{
	json_t *overrides = describe(sweep, true), *described = describe(sweep, false), *value;
	bool has_applied = false;
	const char *name;

	json_object_foreach (values, name, value) {
		json_t *usual = json_object_get(sweep->call.run->target->settings, name);

		has_applied |= is_same_value(value, json_object_get(overrides, name));
		if (usual && !is_same_value(value, usual))
			has_applied |= is_same_value(value, json_object_get(described, name));
	}
	json_decref(overrides);
	json_decref(described);
	return has_applied;
}

/* A value that the broker rejects or ignores is left to the other cases, so that it hides nothing in a later step. */
static void set_and_keep(struct sweep *sweep, json_t *values)
{
	const char *name;
	json_t *value;
	void *next;

	avoid_defaults(sweep, values);
	if (offer(sweep, values)) {
		json_object_foreach_safe (values, next, name, value)
			if (offer_one(sweep, name, value))
				json_object_del(values, name);
		if (json_object_size(values) == 0)
			return;
		cf_call_fail_on_error(&sweep->call, offer(sweep, values));
	}
	poll_values(sweep, values, false, sweep->has_ignored ? 0 : cf_call_deadline(&sweep->call));
	sweep->has_ignored |= json_array_size(sweep->wrong) > 0;
	if (has_applied_any(sweep, values))
		sweep->call.run->history->has_kept_config = true;
}

static bool shows_override(const struct sweep *sweep, json_t *described, const char *name, json_t *override)
{
	return is_same_value(sweep->has_wrong_source ? effect_of(sweep, name, override) : override,
			     value_in(described, name));
}

/* Sets or deletes one config. If the broker accepts that, `expected` changes too, and must be the topic's overrides. */
static void change_singly(struct sweep *sweep, json_t *expected, const char *name, json_t *value)
{
	struct cf_call *call = &sweep->call;
	json_t *described = NULL, *own;
	char list[CF_LIST_SIZE];
	const char *other;
	int error = offer_one(sweep, name, value);

	if (json_object_get(expected, name)) /* the broker has accepted this config before */
		cf_call_fail_on_error(call, error);
	if (error || !cf_call_ok(call))
		return;
	int64_t deadline = change_deadline(call);

	json_object_set(expected, name, value);
	do {
		json_decref(described);
		described = describe(sweep, !sweep->has_wrong_source);
	} while (cf_call_ok(call) && !shows_override(sweep, described, name, value) && cf_retry_until(deadline));
	json_array_clear(sweep->wrong);
	json_object_foreach (expected, other, own)
		if (cf_call_ok(call) && !shows_override(sweep, described, other, own))
			note_wrong(sweep, other, value_in(described, other));
	if (list_wrong(sweep, list))
		report_wrong_values(sweep, expected, "after only %s was %s, the topic has the wrong overrides %s", name,
				    json_is_null(value) ? "deleted" : "set", list);
	json_decref(described);
}

/* In the second pass, each config is deleted and set while all others have an override. */
static void try_singly(struct sweep *sweep, json_t *configs)
{
	json_t *expected = json_object(), *values;
	const char *name;

	json_object_foreach (configs, name, values)
		change_singly(sweep, expected, name, json_object_get(values, "legal"));
	if (json_object_size(expected) == 0)
		cf_call_fail_on_error(&sweep->call, sweep->rejection);
	json_object_foreach (configs, name, values) {
		if (!json_object_get(expected, name))
			continue;
		change_singly(sweep, expected, name, json_null());
		change_singly(sweep, expected, name, json_object_get(values, "legal"));
	}
	json_decref(expected);
}

static void set_values(struct sweep *sweep, json_t *values)
{
	if (cf_flag(sweep->call.args, "keep")) {
		set_and_keep(sweep, values);
		return;
	}
	set_legal(sweep, values);
	if (sweep->scope != FB_BROKER)
		await_values(sweep, values, false, "other values were accepted");
}

static void try_legal(struct sweep *sweep, json_t *configs)
{
	struct cf_call *call = &sweep->call;
	json_t *legal = json_object(), *values;
	const char *name;

	json_object_foreach (configs, name, values) {
		json_t *value = sweep->scope == FB_BROKER ? json_object_get(call->run->target->settings, name)
							  : json_object_get(values, "legal");

		if (json_is_string(value))
			json_object_set_new(legal, name, json_deep_copy(value));
	}
	if (json_object_size(legal) == 0)
		kt_fail(call->err, KT_EABSENT, "the broker reports no value of a standard dynamic config");
	set_values(sweep, legal);
	if (sweep->scope == FB_TOPIC && sweep->api != KW_API_CreateTopics && !cf_flag(call->args, "keep"))
		reset(sweep, legal);
	json_decref(legal);
}

/* Tools change one config with AlterConfigs by sending all others as they were described. The names and values are the
 * broker's own here, so they include those that Kafka does not have. */
static void write_back(struct sweep *sweep)
{
	json_t *values = json_object(), *config;
	size_t i;

	json_array_foreach (cf_at(ask_configs(sweep), "results[0].configs"), i, config)
		if (!cf_flag(config, "readOnly") && !cf_flag(config, "isSensitive") &&
		    json_is_string(json_object_get(config, "value")))
			json_object_set(values, cf_text(config, "name"), json_object_get(config, "value"));
	if (cf_call_ok(&sweep->call) && json_object_size(values) == 0)
		kt_fail(sweep->call.err, KT_EABSENT, "the broker describes no config of the topic that can be changed");
	set_values(sweep, values);
	json_decref(values);
}

/* Each round sets the next variant of every config that has one. */
static void try_variants(struct sweep *sweep, json_t *configs)
{
	bool has_more = true;

	for (size_t round = 0; has_more && cf_call_ok(&sweep->call); round++) {
		json_t *offered = json_object(), *values;
		const char *name;

		has_more = false;
		json_object_foreach (configs, name, values) {
			json_t *variants = json_object_get(values, "variants"),
			       *value = json_array_get(variants, round);

			if (!value)
				continue;
			json_object_set(offered, name, value);
			has_more |= round + 1 < json_array_size(variants);
		}
		set_values(sweep, offered);
		json_decref(offered);
	}
}

static void try_illegal(struct sweep *sweep, json_t *configs)
{
	struct cf_call *call = &sweep->call;
	bool alters = sweep->api != KW_API_CreateTopics && sweep->scope != FB_BROKER;
	json_t *before = alters ? describe(sweep, false) : NULL, *values, *value;
	char list[CF_LIST_SIZE];
	const char *name;
	size_t i;

	json_object_foreach (configs, name, values)
		json_array_foreach (json_object_get(values, "illegal"), i, value)
			try_one(sweep, name, value, false);
	if (list_wrong(sweep, list))
		cf_problems_fail_call(&sweep->problems, call, "the broker accepted %s", list);
	if (alters && cf_call_ok(call) && find_differences(sweep, before, false) && list_wrong(sweep, list))
		cf_call_violation(call, CF_KIND_INVALID_CONFIG, "rejected requests have changed the configs %s", list);
	if (cf_call_ok(call) && sweep->is_undecided)
		kt_fail(call->err, KT_EABSENT, CF_NO_RESULT);
	json_decref(before);
}

static int read_args(struct sweep *sweep, json_t *args, struct kt_err *err)
{
	const char *resource = cf_text(args, "resource"), *colon = strchr(resource, ':');

	sweep->api = kw_api_key(cf_text(args, "api"));
	sweep->stem = colon ? colon + 1 : "";
	snprintf(sweep->name, sizeof sweep->name, "%s", sweep->stem);
	if (strncmp(resource, "topic:", strlen("topic:")) == 0)
		sweep->scope = FB_TOPIC;
	else if (strncmp(resource, "group:", strlen("group:")) == 0)
		sweep->scope = FB_GROUP;
	else if (strcmp(resource, "broker:") == 0)
		sweep->scope = FB_BROKER;
	else
		return kt_fail(err, KT_EUSAGE, "resource: must be \"topic:NAME\", \"group:ID\" or \"broker:\"");
	if (sweep->api != KW_API_IncrementalAlterConfigs &&
	    (sweep->scope != FB_TOPIC || (sweep->api != KW_API_AlterConfigs && sweep->api != KW_API_CreateTopics)))
		return kt_fail(err, KT_EUSAGE,
			       "api: must be IncrementalAlterConfigs or, for a topic, AlterConfigs or CreateTopics");
	if (cf_flag(args, "common") && sweep->scope != FB_TOPIC)
		return kt_fail(err, KT_EUSAGE, "common: applies only to topics");
	if (cf_flag(args, "variants") && (!cf_flag(args, "common") || cf_flag(args, "illegal")))
		return kt_fail(err, KT_EUSAGE, "variants: needs \"common\", and excludes \"illegal\"");
	if (cf_flag(args, "keep") && (sweep->scope != FB_TOPIC || cf_flag(args, "illegal")))
		return kt_fail(err, KT_EUSAGE, "keep: applies only to topics, and excludes \"illegal\"");
	if (cf_flag(args, "singly") && (sweep->scope != FB_TOPIC || sweep->api != KW_API_IncrementalAlterConfigs))
		return kt_fail(err, KT_EUSAGE, "singly: needs a topic and IncrementalAlterConfigs");
	if (cf_flag(args, "singly") && (cf_flag(args, "illegal") || cf_flag(args, "variants") || cf_flag(args, "keep")))
		return kt_fail(err, KT_EUSAGE, "singly: excludes \"illegal\", \"variants\" and \"keep\"");
	if (cf_flag(args, "described") &&
	    (sweep->scope != FB_TOPIC || sweep->api == KW_API_CreateTopics || cf_flag(args, "common") ||
	     cf_flag(args, "illegal") || cf_flag(args, "singly") || cf_flag(args, "keep")))
		return kt_fail(err, KT_EUSAGE, "described: needs an existing topic, and excludes the other flags");
	return 0;
}

static int verb_every_config(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct sweep sweep = {.problems.name_member = "config"};

	if (read_args(&sweep, args, err) || !cf_call_begin(&sweep.call, run, args, out, err))
		return err->code;
	json_t *configs = cf_config_values(sweep.scope, cf_flag(args, "common"));
	json_t *subject = json_pack("{s:I}", "configs", (json_int_t)json_object_size(configs));

	sweep.configs = configs;
	sweep.wrong = json_array();
	sweep.reported = json_array();
	if (!configs)
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (cf_flag(args, "illegal"))
		try_illegal(&sweep, configs);
	else if (cf_flag(args, "variants"))
		try_variants(&sweep, configs);
	else if (cf_flag(args, "singly"))
		try_singly(&sweep, configs);
	else if (cf_flag(args, "described"))
		write_back(&sweep);
	else
		try_legal(&sweep, configs);
	if (sweep.has_wrong_source && cf_call_ok(&sweep.call))
		report_wrong_source(&sweep);
	/* Cases begin with the common configs. A broker that applies none of those fails the family "configs". */
	if (cf_flag(args, "keep") && cf_call_ok(&sweep.call) && !run->history->has_kept_config)
		kt_fail(err, KT_EABSENT, "the broker rejects or ignores all of these topic configs");
	json_object_set_new(subject, "wrong", sweep.wrong);
	json_object_set_new(subject, "wrongKinds", sweep.reported);
	if (sweep.rejection)
		json_object_set_new(subject, "lastRejection", json_pack("{s:i}", "errorCode", sweep.rejection));
	json_decref(configs);
	return cf_problems_end_call(&sweep.problems, &sweep.call, subject);
}

/* It only validates broker configs, but a broker that ignores validateOnly would apply dozens of them. */
static void every_config_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	if (kw_api_key(cf_text(args, "api")) == KW_API_CreateTopics) {
		visit(arg, &(struct cf_access){KW_API_CreateTopics, CF_TOPIC, "$run", "Create", true});
		visit(arg, &(struct cf_access){KW_API_DeleteTopics, CF_TOPIC, "$run", "Delete", true});
	} else {
		cf_config_access(KW_API_IncrementalAlterConfigs, args, visit, arg);
	}
	cf_config_access(KW_API_DescribeConfigs, args, visit, arg);
}

const struct cf_verb cf_every_config_verb = {
	.name = "everyConfig",
	.help = "tries legal or illegal values of each standard config",
	.args = every_config_args,
	.with_run = verb_every_config,
	.flags = CF_VERB_JUDGES_REJECTIONS | CF_VERB_TRIES_CONFIGS,
	.subjects = CF_SUBJECTS(
		{CF_OWN_SUBJECT, CF_CALL_MEMBERS "configs tolerated wrong(?) wrongKinds(?) lastRejection(?)", NULL}),
	.more_accesses = every_config_accesses,
};
