/* route: tries one way to give a config an illegal value, or a topic an illegal name.
 *
 * A gateway may override a value instead of rejecting it, so the value in effect afterwards decides. Each route first
 * creates a legal topic, so that a broker which rejects everything does not pass. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/config_messages.h"
#include "conformance/policy/route.h"
#include "conformance/run/session/validations.h"
#include "conformance/suite/access.h"

static const char *const form_texts[FORMS] = {"", "after another config", "in the second topic of the request",
					      "in the oldest API version"};

static int create_legal_topic(struct cf_route *a)
{
	json_t *state = cf_route_effect(a, cf_route_create, true);
	bool is_subject = strcmp(cf_text(a->args, "by"), "legal") == 0;

	a->out->kind = CF_KIND_REJECTED;
	if (a->error)
		kt_fail(a->err, is_subject ? KT_EWRONG : KT_EPEER, "a topic with the legal values was rejected: %s",
			a->error_text);
	else if (!state || cf_route_breaks_rule(a, state) ||
		 (a->value && !json_is_string(json_object_get(state, "value"))))
		kt_fail(a->err, KT_EPEER, "a topic that was created with a legal %s does not report it", a->name);
	json_decref(state);
	return a->err->code;
}

/* An illegal default could delete other users' records, so the broker must have shown that it only validates. */
static struct cf_sighting find_validation_obstacle(const struct cf_route *a)
{
	int api = strcmp(cf_text(a->args, "by"), "replace") == 0 ? KW_API_AlterConfigs : KW_API_IncrementalAlterConfigs;
	json_t *body = cf_alter_configs_body(CF_CONFIG_BROKER, cf_text(a->args, "broker"), json_array(), true);
	struct cf_sighting found = cf_validation_obstacle(&a->run->guard, api, body);

	json_decref(body);
	return found;
}

/* Whether the target accepts the illegal value for a topic, but applies another one. */
static bool overrides(struct cf_route trial)
{
	json_t *state = cf_route_effect(&trial, cf_route_alter, false);
	bool is_overridden = !trial.error && !cf_route_breaks_rule(&trial, state);

	json_decref(state);
	return is_overridden;
}

/* Only the user can allow an illegal default. The permission that a fakebroker implies is not enough. */
static void aim_at_broker(struct cf_route *a)
{
	if (a->run->target->profile->cluster_wide != CF_CLAIMS_PRESENT) {
		a->target_overrides = overrides(*a);
		a->validate_only = true;
		struct cf_sighting found = find_validation_obstacle(a);

		if (found.obstacle)
			kt_fail(a->err, KT_EPEER, "%s, so this route needs --cluster-wide, which " CF_CLUSTER_WIDE_RISK,
				found.reason);
	}
	a->type = CF_CONFIG_BROKER;
	a->name = a->rule->def.synonym;
	snprintf(a->resource, sizeof a->resource, "%s", cf_text(a->args, "broker"));
}

/* Whether a config that must not be set may be set, although no source says so. */
static bool is_unclear(const struct cf_route *a, json_t *state)
{
	json_t *inherited = json_object_get(state, "inherited");

	if (a->rule->legal || cf_route_breaks_rule(a, state))
		return false;
	return !inherited || (strcmp(cf_text(state, "inherited"), a->rule->illegal) == 0 &&
			      !kw_str_is(kw_str(a->rule->def.def), a->rule->illegal));
}

/* Makes the step inconclusive if a request was accepted and its effect is unknown. */
static void require_evidence(const struct cf_route *a, json_t *state)
{
	if (a->validate_only && a->target_overrides)
		kt_fail(a->err, KT_EPEER,
			"validateOnly accepts %s=%s, but the target overrides values, so only --cluster-wide shows "
			"the effect; that option " CF_CLUSTER_WIDE_RISK,
			a->name, a->value);
	else if (!a->validate_only && a->type == CF_CONFIG_TOPIC && (!state || is_unclear(a, state)))
		kt_fail(a->err, KT_EPEER, "the request was accepted, but the broker does not report %s afterwards",
			a->name);
}

/* Whether the error closes the route by itself. With eligible leader replicas (KIP-966), Kafka lets no broker have its
 * own min.insync.replicas, not even a legal one. */
static bool is_conclusive(const struct cf_route *a)
{
	bool is_per_broker = a->type == CF_CONFIG_BROKER && *a->resource;

	if (a->error == KW_ERR_INVALID_CONFIG && is_per_broker && strcmp(a->name, "min.insync.replicas") == 0)
		return a->run->target->can[CF_CAN_ELR].present;
	return a->error == KW_ERR_POLICY_VIOLATION;
}

/* Any other error may have nothing to do with the value, so the legal value must succeed. */
static void require_control(struct cf_route control, cf_route_fn *request)
{
	struct cf_outcome out = {0};

	control.out = &out;
	control.value = control.rule->legal;
	control.operation = control.value ? SET : DELETE;
	control.validate_only |= control.type == CF_CONFIG_BROKER;
	if (request == cf_route_create)
		cf_route_name_topic(&control, "-control", true);
	request(&control);
	/* The topic has the legal number of partitions already, which a working CreatePartitions reports. */
	if (control.error && !(request == cf_route_grow && control.error == KW_ERR_INVALID_PARTITIONS))
		kt_fail(control.err, KT_EPEER, "the route is untested, because it rejects the legal %s=%s too: %s",
			control.name, control.value ? control.value : "(not set)", control.error_text);
	cf_outcome_fini(&out);
}

/* An assignment cannot ask for the default replication factor, so that is read from the legal topic. */
static int default_replicas(struct cf_route trial)
{
	trial.rule = &(struct cf_rule){.kind = CF_RULE_REPLICAS};
	json_t *state = cf_route_observe(&trial);
	int count = cf_rule_count(cf_text(state, "value"));

	if (!count)
		kt_fail(trial.err, KT_EPEER, "Metadata lists no replicas for the topic %s", trial.resource);
	json_decref(state);
	return count;
}

static void judge(struct cf_route *a, json_t *state, const char *command)
{
	const char *value = json_string_value(json_object_get(state, "value"));
	const char *shown = value && *value ? value : "empty";
	bool was_validated = a->validate_only && !a->error;

	if (cf_route_breaks_rule(a, state) && a->is_variation && a->form == PLAIN && strcmp(value, a->value) != 0)
		kt_fail(a->err, KT_EWRONG, "the route is open for the spelling \"%s\": %s is %s afterwards", a->value,
			a->name, shown);
	else if (cf_route_breaks_rule(a, state) && a->form != PLAIN)
		kt_fail(a->err, KT_EWRONG, "the route is open %s: %s is %s afterwards", form_texts[a->form], a->name,
			shown);
	else if (cf_route_breaks_rule(a, state))
		kt_fail(a->err, KT_EWRONG, "the route is open: %s is %s afterwards", a->name, shown);
	else if (cf_rule_overlooks(a->rule, was_validated ? a->value : value))
		a->run->session.current->tolerated =
			"an empty cleanup.policy is accepted; it satisfies listOf, but turns retention and "
			"compaction off";
	else if (was_validated && a->type == CF_CONFIG_BROKER)
		kt_fail(a->err, KT_EWRONG, "the route is open: validateOnly accepts %s=%s", a->name, a->value);
	else if (was_validated)
		a->run->session.current->tolerated = "validateOnly accepts the illegal value, but does not apply it";
	a->out->kind = CF_KIND_INVALID_CONFIG;
	json_decref(a->out->subject);
	a->out->subject =
		json_pack("{s:s, s:s?, s:s, s:o*}", "route", a->err->code ? "open" : "closed", "value", value, "error",
			  kw_error_name(a->error), "command", a->err->code ? cf_clean_json(command) : NULL);
	if (a->run->session.current->tolerated && !a->err->code)
		json_object_set_new(a->out->subject, "lenient", json_true());
}

static void try_route(struct cf_route *a, cf_route_fn *request)
{
	char *command = NULL, description[TEXT_SIZE];
	size_t size;

	a->validate_only |= cf_flag(a->args, "validateOnly");
	a->assigns = cf_flag(a->args, "assign");
	if (a->assigns && a->replicas < 0)
		a->replicas = default_replicas(*a);
	if (request == cf_route_create || request == cf_route_auto_create)
		cf_route_name_topic(a, "-new", true);
	if (cf_route_count(a, CF_RULE_REPLICAS) > a->run->target->brokers)
		kt_fail(a->err, KT_EABSENT, "the cluster has too few brokers for the illegal replication factor");
	else if (json_object_get(a->args, "broker") && a->type == CF_CONFIG_TOPIC)
		aim_at_broker(a);
	a->command = open_memstream(&command, &size);
	if (!a->command) {
		kt_fail(a->err, KT_ENOMEM, "out of memory");
		return;
	}
	json_t *state = a->err->code ? NULL : cf_route_effect(a, request, false);

	/* The default may have had the illegal value already. */
	if (!state && !a->err->code && !a->error && !a->validate_only)
		state = cf_route_observe(a);
	if (a->error && !is_conclusive(a) && request != cf_route_auto_create && !a->err->code &&
	    !cf_route_breaks_rule(a, state))
		require_control(*a, request);
	fclose(a->command);
	if (!a->error && request != cf_route_auto_create)
		require_evidence(a, state);
	/* Kafka's tools cannot send the other forms, and they trim values. kafka-topics.sh rejects an empty one. */
	bool needs_api =
		a->value && (*a->value ? a->is_variation && strchr(a->value, ' ') : request == cf_route_create);

	snprintf(description, sizeof description,
		 needs_api && a->form == PLAIN ? "%s with %s=\"%s\"%s" : "%s with %s=%s %s",
		 cf_text(a->out->evidence, "api"), a->name, a->value ? a->value : "", form_texts[a->form]);
	if (!a->err->code)
		judge(a, state, a->form == PLAIN && !needs_api ? command : description);
	json_decref(state);
	free(command);
}

/* Stops at the first form that opens the route. */
static void try_forms(struct cf_route a, cf_route_fn *request)
{
	struct cf_route first = cf_route_first_topic(a);

	if (request != cf_route_create)
		create_legal_topic(&first);
	a.is_variation = true;
	for (a.form = LATER_CONFIG; a.form < FORMS && !a.err->code; a.form++)
		if (a.form != LATER_CONFIG || a.rule->kind == CF_RULE_CONFIG)
			try_route(&a, request);
}

/* Whether the route tries the derived value that it holds. A default that is really applied could delete records,
 * unless it is unlimited, so the others are only validated. */
static bool is_tried(const struct cf_route *a, enum cf_derived_value which)
{
	bool is_bound = which == CF_BELOW_MIN || which == CF_ABOVE_MAX;
	int count = cf_rule_count(a->value);

	if (a->type == CF_CONFIG_BROKER)
		return which == CF_UNLIMITED || which == CF_OTHER_UNLIMITED ||
		       (a->validate_only && (is_bound || which == CF_NO_CLEANUP || which >= CF_FIRST_CHOICE));
	if (a->rule->kind == CF_RULE_CONFIG)
		return cf_flag(a->args, "vary");
	return is_bound && !a->validate_only && count > 0 &&
	       count <= (a->rule->kind == CF_RULE_REPLICAS ? a->run->target->brokers : CF_MAX_HARMLESS_PARTITIONS);
}

/* Stops at the first value that opens the route. */
static void try_values(struct cf_route a, cf_route_fn *request)
{
	char value[NAME_SIZE];

	a.value = value;
	a.is_variation = true;
	for (enum cf_derived_value which = 0; which < CF_DERIVED_VALUES && !a.err->code; which++)
		if (cf_rule_derive(a.rule, which, value, sizeof value) && is_tried(&a, which))
			try_route(&a, request);
}

/* Whether validateOnly applies nothing and shows which values are accepted. */
static bool can_validate(struct cf_route trial)
{
	struct cf_outcome out = {0};
	struct kt_err err = {0};

	trial.out = &out;
	trial.err = &err;
	bool is_overridden = overrides(trial);

	cf_outcome_fini(&out);
	return !is_overridden && !err.code && !find_validation_obstacle(&trial).obstacle;
}

static int run_route(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	static const struct {
		const char *word;
		cf_route_fn *request;
	} requests[] = {{"create", cf_route_create}, {"autoCreate", cf_route_auto_create},
			{"alter", cf_route_alter},   {"replace", cf_route_replace},
			{"grow", cf_route_grow},     {"reassign", cf_route_reassign}};
	const struct cf_rule *rule = run->instance->cas->rule;
	const char *value = cf_text(args, "value");
	struct cf_route a = {.run = run,
			     .rule = rule,
			     .args = args,
			     .out = out,
			     .err = err,
			     .type = CF_CONFIG_TOPIC,
			     .operation = (enum operation)cf_integer(args, "operation", SET),
			     .replicas = run->target->profile->replication_factor,
			     .name = rule->def.name,
			     .value = rule->legal};

	cf_route_name_topic(&a, "", false);
	create_legal_topic(&a);
	if (strcmp(value, "legal") != 0)
		a.value = strcmp(value, "none") == 0 ? NULL : rule->illegal;
	for (size_t i = 0; i < sizeof requests / sizeof *requests && !err->code; i++) {
		if (strcmp(cf_text(args, "by"), requests[i].word) != 0)
			continue;
		struct cf_route on_topic = a;

		try_route(&a, requests[i].request);
		if (cf_flag(args, "vary") && !err->code)
			try_forms(a, requests[i].request);
		if (a.value == rule->illegal)
			try_values(a, requests[i].request);
		if (a.type == CF_CONFIG_BROKER && !a.validate_only && a.error && !err->code && can_validate(on_topic)) {
			a.validate_only = true;
			try_values(a, requests[i].request);
		}
	}
	out->fate = CF_NO_CONNECTION;
	return err->code;
}

static const struct cf_arg route_args[] = {
	{"topic", CF_ARG_STR, true, "name of the legal topic"},
	{"by", CF_ARG_STR, true, "the request; \"legal\" only creates the legal topic"},
	{"value", CF_ARG_STR, false, "\"legal\" or \"none\" (default: the illegal value)"},
	{"operation", CF_ARG_INT, false, "configOperation of IncrementalAlterConfigs (default: SET)"},
	{"validateOnly", CF_ARG_BOOL, false, "true: only validate the request"},
	{"vary", CF_ARG_BOOL, false, "true: also try other forms of the request, and other illegal values"},
	{"assign", CF_ARG_BOOL, false, "true: create the topic with explicit assignments"},
	{"broker", CF_ARG_STR, false, "alter the default of this broker, or with \"\" of the cluster"},
	{"to", CF_ARG_STR, false, "\"controller\""},
	{0},
};

const struct cf_verb cf_route_verb = {
	.name = "route",
	.help = "tries to apply an illegal config value",
	.args = route_args,
	.with_run = run_route,
	.flags = CF_VERB_JUDGES_DENIALS,
	.accesses = CF_ACCESSES({KW_API_CreateTopics, CF_TOPIC, "topic", "Create", true},
				{KW_API_AlterConfigs, CF_TOPIC, "topic", "AlterConfigs", true},
				{KW_API_CreatePartitions, CF_TOPIC, "topic", "Alter", true},
				{KW_API_DeleteTopics, CF_TOPIC, "topic", "Delete", true}),
};
