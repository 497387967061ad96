/* route: tries one way to give a config an illegal value.
 *
 * A gateway may override a value instead of rejecting it, so the value in effect afterwards decides. A broker shows a
 * change some time after its response. After an accepted request, the step therefore waits until the value or its
 * source changes. It concludes that nothing changed only after a timeout, and once the broker has caught up. After a
 * rejected request, it watches only briefly. Variations of a request do not wait for the timeout again.
 *
 * Each route first creates a legal topic, so that a broker which rejects everything does not pass. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/policy/rules.h"
#include "conformance/policy/verbs.h"
#include "conformance/run/result.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/resend.h"
#include "lib/text/shell.h"

enum { BRIEF_MS = 300, NAME_SIZE = 250, TEXT_SIZE = 600 };
enum operation { SET, DELETE, APPEND, SUBTRACT };
/* A gateway parses requests itself, and may check only the first element of a list, or only recent versions. */
enum form { PLAIN, LATER_CONFIG, LATER_TOPIC, OLDEST_VERSION, FORMS };

static const char *const form_texts[FORMS] = {"", "after another config", "in the second topic of the request",
					      "in the oldest API version"};

#define HARMLESS_CONFIG "segment.jitter.ms"

struct attempt {
	struct cf_run *run;
	const struct cf_rule *rule;
	json_t *args;
	struct cf_outcome *out;
	struct kt_err *err;
	int type;		  /* of the resource: CF_CONFIG_TOPIC or CF_CONFIG_BROKER */
	char resource[NAME_SIZE]; /* its name */
	const char *name, *value; /* of the config; NULL omits the value */
	bool validate_only, assigns, target_overrides;
	enum operation operation;
	enum form form;
	int replicas;	   /* of a legal topic; -1 stands for the broker's default */
	bool is_variation; /* of a request that left the route closed */
	int error;	   /* of the last request */
	char error_text[NAME_SIZE];
	FILE *command; /* gets the equivalent command; NULL during set-up */
};

static __attribute__((format(printf, 2, 3))) void show(const struct attempt *a, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	if (a->command)
		vfprintf(a->command, format, ap);
	va_end(ap);
}

static void show_tool(const struct attempt *a, const char *tool)
{
	const struct cf_target *target = a->run->target;

	if (json_object_get(a->args, "to"))
		show(a, "%s --bootstrap-controller %s:%d", tool, target->controller_host, target->controller_port);
	else
		show(a, "%s --bootstrap-server %s:%d", tool, target->host, target->port);
}

static void show_setting(const struct attempt *a, const char *option, const char *name, const char *value,
			 bool brackets)
{
	char text[TEXT_SIZE], word[2 * TEXT_SIZE];

	snprintf(text, sizeof text, brackets ? "%s=[%s]" : "%s=%s", name, value);
	show(a, " %s %s", option, kt_shell_word(text, word, sizeof word));
}

/* ---- requests ---- */

/* Takes the body. `at` is the path of the result in the response. */
static void ask(struct attempt *a, int api, const char *at, json_t *body)
{
	json_t *step = json_pack("{s:s, s:O*, s:s, s:o}", "api", kw_api_name(api), "to",
				 a->command ? json_object_get(a->args, "to") : NULL, "at", at, "body", body);

	a->run->below_version = a->form == OLDEST_VERSION ? 1 : 0;
	cf_verb_send(a->run, step, a->out, a->err);
	a->run->below_version = 0;
	json_decref(step);
	a->error = cf_error_code(a->out->subject);
	cf_error_text(a->out->subject, a->error_text, sizeof a->error_text);
	if (!a->out->subject)
		kt_fail(a->err, KT_EPEER, "%s got no usable response", kw_api_name(api));
	else if ((cf_is_denial(a->error) && a->error != KW_ERR_POLICY_VIOLATION) ||
		 (cf_is_retriable(a->error) && api != KW_API_Metadata))
		kt_fail(a->err, KT_EPEER, "%s returned %s", kw_api_name(api), a->error_text);
}

static json_t *config_row(const char *name, const char *value)
{
	return json_pack("{s:s, s:s}", "name", name, "value", value);
}

/* The legal values of all rules, with the attempt's value for its own config. */
static json_t *config_rows(const struct attempt *a)
{
	json_t *rows = json_array(), *legal;
	const char *name;

	json_object_foreach (a->rule->all->legal_configs, name, legal)
		if (strcmp(name, a->name) != 0)
			json_array_append_new(rows, config_row(name, json_string_value(legal)));
	if (a->form == LATER_CONFIG && json_array_size(rows) == 0)
		json_array_append_new(rows, config_row(HARMLESS_CONFIG, "0"));
	if (a->rule->kind == CF_RULE_CONFIG && a->value)
		json_array_insert_new(rows, a->form == LATER_CONFIG ? json_array_size(rows) : 0,
				      config_row(a->name, a->value));
	return rows;
}

/* The legal topic that comes first in a request of the form LATER_TOPIC. */
static struct attempt first_topic(struct attempt a)
{
	snprintf(a.resource, sizeof a.resource, "%s-first", cf_text(a.args, "topic"));
	a.value = a.rule->legal;
	a.form = PLAIN;
	a.command = NULL;
	return a;
}

/* The number of partitions or replicas to request; -1 stands for the broker's default. */
static int count_of(const struct attempt *a, enum cf_rule_kind kind)
{
	int legal = kind == CF_RULE_PARTITIONS ? a->rule->all->partitions : a->replicas;

	if (a->rule->kind == kind)
		return a->value ? cf_rule_count(a->value) : -1;
	return legal ? legal : 1;
}

static json_t *broker_ids(const struct attempt *a, int count)
{
	json_t *brokers = json_object_get(a->run->target->metadata, "brokers"), *ids = json_array();

	for (int i = 0; i < count; i++) {
		json_int_t id = cf_integer(json_array_get(brokers, (size_t)i), "nodeId", -1);

		json_array_append_new(ids, json_integer(id));
		show(a, "%s%lld", i ? ":" : "", id);
	}
	return ids;
}

static json_t *new_topic(const struct attempt *a)
{
	int partitions = count_of(a, CF_RULE_PARTITIONS), replicas = count_of(a, CF_RULE_REPLICAS);
	json_t *assignments = json_array(), *configs = config_rows(a), *row;
	size_t k;

	show_tool(a, "kafka-topics.sh");
	show(a, " --create --topic TOPIC");
	for (int i = 0; a->assigns && i < partitions; i++) {
		show(a, i ? "," : " --replica-assignment ");
		json_array_append_new(assignments, json_pack("{s:i, s:o}", "partitionIndex", i, "brokerIds",
							     broker_ids(a, replicas)));
	}
	if (a->assigns)
		partitions = replicas = -1;
	if (partitions > 0)
		show(a, " --partitions %d", partitions);
	if (replicas > 0)
		show(a, " --replication-factor %d", replicas);
	json_array_foreach (configs, k, row)
		show_setting(a, "--config", cf_text(row, "name"), cf_text(row, "value"), false);
	return json_pack("{s:s, s:i, s:i, s:o, s:o}", "name", a->resource, "numPartitions", partitions,
			 "replicationFactor", replicas, "assignments", assignments, "configs", configs);
}

static void create(struct attempt *a)
{
	struct attempt first = first_topic(*a);
	char at[TEXT_SIZE];

	snprintf(at, sizeof at, "topics[name=%s]", a->resource);
	ask(a, KW_API_CreateTopics, at,
	    json_pack("{s:[o*, o], s:i, s:b}", "topics", a->form == LATER_TOPIC ? new_topic(&first) : NULL,
		      new_topic(a), "timeoutMs", a->run->target->profile->timeout, "validateOnly", a->validate_only));
}

static void auto_create(struct attempt *a)
{
	show_tool(a, "kafka-console-producer.sh");
	show(a, " --topic TOPIC");
	ask(a, KW_API_Metadata, "topics[0]", cf_topic_metadata_request(a->resource, true));
	/* Kafka reports an unknown topic while it creates it. */
	if (cf_is_retriable(a->error) &&
	    strcmp(cf_text(a->run->target->settings, "auto.create.topics.enable"), "false") != 0)
		a->error = KW_ERR_NONE;
}

static json_t *resource_row(const struct attempt *a, json_t *configs)
{
	return json_pack("{s:i, s:s, s:o}", "resourceType", a->type, "resourceName", a->resource, "configs", configs);
}

static void send_configs(struct attempt *a, int api, json_t *configs)
{
	json_t *resources = json_pack("[o]", resource_row(a, configs));
	char at[TEXT_SIZE] = "responses[0]";

	if (a->form == LATER_TOPIC) {
		struct attempt first = first_topic(*a);

		json_array_insert_new(resources, 0, resource_row(&first, config_rows(&first)));
		snprintf(at, sizeof at, "responses[resourceName=%s]", a->resource);
	}
	ask(a, api, at, json_pack("{s:o, s:b}", "resources", resources, "validateOnly", a->validate_only));
}

static void alter(struct attempt *a)
{
	enum operation operation = a->operation;

	if (operation == APPEND || operation == SUBTRACT) {
		show(a, "Admin.incrementalAlterConfigs() with %s %s", operation == APPEND ? "APPEND" : "SUBTRACT",
		     a->value);
	} else {
		if (a->type == CF_CONFIG_BROKER)
			show(a, "# WARNING, this can delete the records of all topics: ");
		show_tool(a, "kafka-configs.sh");
		if (a->type == CF_CONFIG_TOPIC)
			show(a, " --alter --topic TOPIC");
		else
			show(a, " --alter --broker%s%s", *a->resource ? " " : "-defaults", a->resource);
		if (a->value)
			show_setting(a, "--add-config", a->name, a->value, strchr(a->value, ','));
		else
			show(a, " --delete-config %s", a->name);
	}
	send_configs(a, KW_API_IncrementalAlterConfigs,
		     a->form == LATER_CONFIG ? config_rows(a)
					     : json_pack("[{s:s, s:i, s:s?}]", "name", a->name, "configOperation",
							 operation, "value", a->value));
}

static void replace(struct attempt *a)
{
	show(a, "AlterConfigs %s %s, as sent by Admin.alterConfigs() of Kafka 3", a->value ? "with" : "without",
	     a->name);
	send_configs(a, KW_API_AlterConfigs, config_rows(a));
}

static void grow(struct attempt *a)
{
	show_tool(a, "kafka-topics.sh");
	show(a, " --alter --topic TOPIC --partitions %s", a->value);
	ask(a, KW_API_CreatePartitions, "results[0]",
	    json_pack("{s:[{s:s, s:i, s:n}], s:i}", "topics", "name", a->resource, "count",
		      count_of(a, CF_RULE_PARTITIONS), "assignments", "timeoutMs", a->run->target->profile->timeout));
}

static void reassign(struct attempt *a)
{
	show(a, "kafka-reassign-partitions.sh with the replicas ");
	ask(a, KW_API_AlterPartitionReassignments, "responses[0].partitions[0]",
	    json_pack("{s:[{s:s, s:[{s:i, s:o}]}]}", "topics", "name", a->resource, "partitions", "partitionIndex", 0,
		      "replicas", broker_ids(a, count_of(a, CF_RULE_REPLICAS))));
}

/* ---- the value in effect ---- */

static json_t *state_in(const struct attempt *a, json_t *result)
{
	json_t *list = cf_at(result, a->rule->kind == CF_RULE_PARTITIONS ? "partitions" : "partitions[0].replicaNodes");
	char path[NAME_SIZE];

	if (a->rule->kind != CF_RULE_CONFIG)
		return json_pack("{s:o}", "value", json_sprintf("%zu", json_array_size(list)));
	snprintf(path, sizeof path, "configs[name=%s]", a->name);
	return json_incref(cf_at(result, path));
}

/* Returns a new object with "value", or NULL if the topic or the config does not exist. */
static json_t *observe(const struct attempt *a)
{
	struct cf_link *link = cf_run_link(a->run, "broker", NULL, a->err);
	bool is_config = a->rule->kind == CF_RULE_CONFIG;
	struct cf_outcome out = {0};
	json_t *state = NULL;

	if (link && is_config)
		cf_run_ask(a->run, link, KW_API_DescribeConfigs, NULL,
			   json_pack("{s:[{s:i, s:s, s:[s]}]}", "resources", "resourceType", a->type, "resourceName",
				     a->resource, "configurationKeys", a->name),
			   &out, a->err);
	else if (link)
		cf_run_ask(a->run, link, KW_API_Metadata, NULL, cf_topic_metadata_request(a->resource, false), &out,
			   a->err);
	json_t *result = cf_at(out.body, is_config ? "results[0]" : "topics[0]");
	int error = cf_error_code(result);

	if (result && !error)
		state = state_in(a, result);
	else if (error != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && error != KW_ERR_LEADER_NOT_AVAILABLE)
		kt_fail(a->err, KT_EPEER, "cannot read %s: %s", a->name,
			result ? kw_error_name(error) : "no usable response");
	cf_outcome_fini(&out);
	return state;
}

static bool breaks_rule(const struct attempt *a, json_t *state)
{
	const char *value = json_string_value(json_object_get(state, "value"));

	return value && !cf_rule_allows(a->rule, value);
}

/* A broker applies changes in order. Once it serves a topic that was created later, it is not merely lagging. */
static int await_marker(const struct attempt *a)
{
	int partitions = a->rule->all->partitions;
	json_t *spec = json_pack("{s:i}", "partitions", partitions ? partitions : 1);
	char name[NAME_SIZE];

	snprintf(name, sizeof name, "%s-marker-%zu", cf_text(a->args, "topic"), json_array_size(a->run->topics));
	cf_topic_create(a->run, name, spec, NULL, a->err);
	json_decref(spec);
	return a->err->code;
}

/* Sends a request, and returns the new state if that has changed. During a reassignment, a partition has both its old
 * and its new replicas, so an allowed count is not yet the outcome. */
static json_t *effect_of(struct attempt *a, void (*request)(struct attempt *))
{
	json_t *before = observe(a), *after = NULL;
	bool has_caught_up = false;

	if (!a->err->code)
		request(a);
	bool is_brief = a->error || a->validate_only || a->is_variation;
	int64_t deadline = kc_now_ms() + (is_brief ? BRIEF_MS : a->run->target->profile->timeout);

	while (!a->err->code) {
		after = observe(a);
		if (after && !json_equal(before, after) && (request != reassign || breaks_rule(a, after)))
			break;
		json_decref(after);
		after = NULL;
		if (cf_retry_until(deadline))
			continue;
		if (a->error || a->err->code || has_caught_up)
			break;
		has_caught_up = await_marker(a) == 0;
	}
	json_decref(before);
	return after;
}

/* ---- the step ---- */

static int create_legal_topic(struct attempt *a)
{
	json_t *state = effect_of(a, create);
	bool is_subject = strcmp(cf_text(a->args, "by"), "legal") == 0;

	a->out->kind = CF_KIND_REJECTED;
	if (a->error)
		kt_fail(a->err, is_subject ? KT_ECORRUPT : KT_EPEER, "a topic with the legal values was rejected: %s",
			a->error_text);
	else if (!state || !cf_rule_allows(a->rule, cf_text(state, "value")))
		kt_fail(a->err, KT_EPEER, "a topic that was created with a legal %s does not report it", a->name);
	json_decref(state);
	return a->err->code;
}

/* An illegal default could delete other users' records, so validateOnly is first tried on the step's own topic.
 * Calibration does not prove it, because a policy may have rejected its request. */
static void check_validate_only(struct attempt probe)
{
	probe.name = HARMLESS_CONFIG;
	probe.value = "7";
	json_t *changed = effect_of(&probe, alter);

	if (changed || probe.error)
		kt_fail(probe.err, KT_EPEER,
			"cannot confirm that the broker honours validateOnly; this route needs --cluster-wide, "
			"which " CF_CLUSTER_WIDE_RISK);
	json_decref(changed);
}

/* Whether the target accepts the illegal value for a topic, but applies another one. */
static bool overrides(struct attempt probe)
{
	json_t *state = effect_of(&probe, alter);
	bool is_overridden = !probe.error && !breaks_rule(&probe, state);

	json_decref(state);
	return is_overridden;
}

/* Only the user can allow an illegal default. The permission that a fakebroker implies is not enough. */
static void aim_at_broker(struct attempt *a)
{
	if (a->run->target->profile->cluster_wide != CF_CLAIMS_PRESENT) {
		a->target_overrides = overrides(*a);
		a->validate_only = true;
		check_validate_only(*a);
	}
	a->type = CF_CONFIG_BROKER;
	a->name = a->rule->def.synonym;
	snprintf(a->resource, sizeof a->resource, "%s", cf_text(a->args, "broker"));
}

/* Makes the step inconclusive if a request was accepted and its effect is unknown. */
static void require_evidence(const struct attempt *a, json_t *state)
{
	if (a->validate_only && a->target_overrides)
		kt_fail(a->err, KT_EPEER,
			"validateOnly accepts %s=%s, but the target overrides values, so only --cluster-wide shows "
			"the effect; that option " CF_CLUSTER_WIDE_RISK,
			a->name, a->value);
	else if (!a->validate_only && a->type == CF_CONFIG_TOPIC && !state)
		kt_fail(a->err, KT_EPEER, "the request was accepted, but the broker does not report %s afterwards",
			a->name);
}

/* An error other than POLICY_VIOLATION may have nothing to do with the value, so the legal value must succeed. */
static void require_control(struct attempt control, void (*request)(struct attempt *))
{
	struct cf_outcome out = {0};

	control.out = &out;
	control.value = control.rule->legal;
	control.operation = SET;
	control.validate_only |= control.type == CF_CONFIG_BROKER;
	if (request == create)
		snprintf(control.resource, sizeof control.resource, "%s-control-%zu", cf_text(control.args, "topic"),
			 json_array_size(control.run->topics));
	request(&control);
	/* The topic has the legal number of partitions already, which a working CreatePartitions reports. */
	if (control.error && !(request == grow && control.error == KW_ERR_INVALID_PARTITIONS))
		kt_fail(control.err, KT_EPEER, "the route is untested, because it rejects the legal %s=%s too: %s",
			control.name, control.value, control.error_text);
	cf_outcome_fini(&out);
}

/* An assignment cannot ask for the default replication factor, so that is read from the legal topic. */
static int default_replicas(struct attempt probe)
{
	probe.rule = &(struct cf_rule){.kind = CF_RULE_REPLICAS};
	json_t *state = observe(&probe);
	int count = cf_rule_count(cf_text(state, "value"));

	if (!count)
		kt_fail(probe.err, KT_EPEER, "Metadata lists no replicas for the topic %s", probe.resource);
	json_decref(state);
	return count;
}

static void judge(struct attempt *a, json_t *state, const char *command)
{
	const char *value = json_string_value(json_object_get(state, "value"));
	bool was_validated = a->validate_only && !a->error;

	if (breaks_rule(a, state) && a->is_variation && a->form == PLAIN && strcmp(value, a->value) != 0)
		kt_fail(a->err, KT_ECORRUPT, "the route is open for the spelling \"%s\": %s is %s afterwards", a->value,
			a->name, value);
	else if (breaks_rule(a, state) && a->form != PLAIN)
		kt_fail(a->err, KT_ECORRUPT, "the route is open %s: %s is %s afterwards", form_texts[a->form], a->name,
			value);
	else if (breaks_rule(a, state))
		kt_fail(a->err, KT_ECORRUPT, "the route is open: %s is %s afterwards", a->name, value);
	else if (was_validated && a->type == CF_CONFIG_BROKER)
		kt_fail(a->err, KT_ECORRUPT, "the route is open: validateOnly accepts %s=%s", a->name, a->value);
	else if (was_validated)
		a->run->tolerated = "validateOnly accepts the illegal value, but does not apply it";
	a->out->kind = CF_KIND_INVALID_CONFIG;
	json_decref(a->out->subject);
	a->out->subject =
		json_pack("{s:s, s:s?, s:s, s:o*}", "route", a->err->code ? "open" : "closed", "value", value, "error",
			  kw_error_name(a->error), "command", a->err->code ? cf_clean_json(command) : NULL);
}

static void try_route(struct attempt *a, void (*request)(struct attempt *))
{
	char *command = NULL, description[TEXT_SIZE];
	size_t size;

	a->validate_only = cf_flag(a->args, "validateOnly");
	a->assigns = cf_flag(a->args, "assign");
	if (a->assigns && a->replicas < 0)
		a->replicas = default_replicas(*a);
	if (request == create || request == auto_create)
		snprintf(a->resource, sizeof a->resource, "%s-new-%zu", cf_text(a->args, "topic"),
			 json_array_size(a->run->topics));
	if (count_of(a, CF_RULE_REPLICAS) > a->run->target->brokers)
		kt_fail(a->err, KT_EABSENT, "the cluster has too few brokers for the illegal replication factor");
	else if (json_object_get(a->args, "broker"))
		aim_at_broker(a);
	a->command = open_memstream(&command, &size);
	if (!a->command) {
		kt_fail(a->err, KT_ENOMEM, "out of memory");
		return;
	}
	json_t *state = a->err->code ? NULL : effect_of(a, request);

	/* The default may have had the illegal value already. */
	if (!state && !a->err->code && !a->error && !a->validate_only)
		state = observe(a);
	if (a->error && a->error != KW_ERR_POLICY_VIOLATION && request != auto_create && !a->err->code &&
	    !breaks_rule(a, state))
		require_control(*a, request);
	fclose(a->command);
	if (!a->error && request != auto_create)
		require_evidence(a, state);
	/* Kafka's tools cannot send the other forms, and they trim values. */
	bool has_space = a->is_variation && a->value && strchr(a->value, ' ');

	snprintf(description, sizeof description, has_space ? "%s with %s=\"%s\"%s" : "%s with %s=%s %s",
		 cf_text(a->out->evidence, "api"), a->name, a->value ? a->value : "", form_texts[a->form]);
	if (!a->err->code)
		judge(a, state, a->form == PLAIN && !has_space ? command : description);
	json_decref(state);
	free(command);
}

/* Stops at the first variation that opens the route. */
static void try_variations(struct attempt a, void (*request)(struct attempt *))
{
	struct attempt first = first_topic(a);
	char value[NAME_SIZE];

	if (request != create)
		create_legal_topic(&first);
	a.is_variation = true;
	for (a.form = LATER_CONFIG; a.form < FORMS && !a.err->code; a.form++)
		if (a.form != LATER_CONFIG || a.rule->kind == CF_RULE_CONFIG)
			try_route(&a, request);
	a.form = PLAIN;
	a.value = value;
	for (enum cf_derived_value which = 0; which < CF_DERIVED_VALUES && !a.err->code; which++)
		if (cf_rule_derive(a.rule, which, value, sizeof value))
			try_route(&a, request);
}

static int run_route(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	static const struct {
		const char *word;
		void (*request)(struct attempt *);
	} requests[] = {{"create", create}, {"autoCreate", auto_create}, {"alter", alter}, {"replace", replace},
			{"grow", grow},	    {"reassign", reassign}};
	const struct cf_rule *rule = run->instance->cas->rule;
	const char *value = cf_text(args, "value");
	struct attempt a = {.run = run,
			    .rule = rule,
			    .args = args,
			    .out = out,
			    .err = err,
			    .type = CF_CONFIG_TOPIC,
			    .operation = (enum operation)cf_integer(args, "operation", SET),
			    .replicas = run->target->profile->replication_factor,
			    .name = rule->def.name,
			    .value = rule->legal};

	snprintf(a.resource, sizeof a.resource, "%s", cf_text(args, "topic"));
	create_legal_topic(&a);
	if (strcmp(value, "legal") != 0)
		a.value = strcmp(value, "none") == 0 ? NULL : rule->illegal;
	for (size_t i = 0; i < sizeof requests / sizeof *requests && !err->code; i++) {
		if (strcmp(cf_text(args, "by"), requests[i].word) != 0)
			continue;
		try_route(&a, requests[i].request);
		if (cf_flag(args, "vary") && !err->code)
			try_variations(a, requests[i].request);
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
	{"vary", CF_ARG_BOOL, false, "true: also try other forms of the request, and both bounds of `holds`"},
	{"assign", CF_ARG_BOOL, false, "true: create the topic with explicit assignments"},
	{"broker", CF_ARG_STR, false, "alter the default of this broker, or with \"\" of the cluster"},
	{"to", CF_ARG_STR, false, "\"controller\""},
	{0},
};

const struct cf_verb cf_route_verb = {"route", route_args, run_route, false, "tries to apply an illegal config value",
				      true};
