/* The requests of the routes, and the commands of Kafka's tools that send the same. */
#include <string.h>

#include "conformance/policy/route.h"
#include "conformance/target/resend.h"
#include "lib/text/shell.h"

static __attribute__((format(printf, 2, 3))) void show(const struct cf_route *a, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	if (a->command)
		vfprintf(a->command, format, ap);
	va_end(ap);
}

/* A template stands for itself, with a short id. */
static void show_topic(const struct cf_route *a)
{
	const char *id = a->rule->kind == CF_RULE_NAME ? strstr(a->value, KC_ID_PLACEHOLDER) : NULL;

	if (id)
		show(a, " --topic=%.*skassaycheck%s", (int)(id - a->value), a->value, id + strlen(KC_ID_PLACEHOLDER));
	else
		show(a, " --topic TOPIC");
}

static void show_tool(const struct cf_route *a, const char *tool)
{
	const struct cf_target *target = a->run->target;

	if (json_object_get(a->args, "to"))
		show(a, "%s --bootstrap-controller %s:%d", tool, target->controller_host, target->controller_port);
	else
		show(a, "%s --bootstrap-server %s:%d", tool, target->host, target->port);
}

static void show_setting(const struct cf_route *a, const char *option, const char *name, const char *value,
			 bool brackets)
{
	char text[TEXT_SIZE], word[2 * TEXT_SIZE];

	snprintf(text, sizeof text, brackets ? "%s=[%s]" : "%s=%s", name, value);
	show(a, " %s %s", option, kt_shell_word(text, word, sizeof word));
}

/* ---- requests ---- */

/* Takes the body. `at` is the path of the result in the response. */
static void ask(struct cf_route *a, int api, const char *at, json_t *body)
{
	json_t *step = json_pack("{s:s, s:O*, s:s, s:o}", "api", kw_api_name(api), "to",
				 a->command ? json_object_get(a->args, "to") : NULL, "at", at, "body", body);
	struct cf_send_options options = a->run->session.current->options;

	options.below_version = a->form == OLDEST_VERSION ? 1 : 0;
	cf_send_and_receive(&a->run->session, options, step, a->out, a->err);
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
static json_t *config_rows(const struct cf_route *a)
{
	json_t *rows = json_array(), *legal;
	const char *name;

	json_object_foreach (a->rule->all->legal_configs, name, legal)
		if (strcmp(name, a->name) != 0)
			json_array_append_new(rows, config_row(name, json_string_value(legal)));
	if (a->form == LATER_CONFIG && json_array_size(rows) == 0 && strcmp(a->name, HARMLESS_CONFIG) != 0)
		json_array_append_new(rows, config_row(HARMLESS_CONFIG, "0"));
	if (a->rule->kind == CF_RULE_CONFIG && a->value)
		json_array_insert_new(rows, a->form == LATER_CONFIG ? json_array_size(rows) : 0,
				      config_row(a->name, a->value));
	return rows;
}

void cf_route_name_topic(struct cf_route *a, const char *role, bool is_new)
{
	const struct cf_profile *profile = a->run->target->profile;
	char name[NAME_SIZE];

	snprintf(name, sizeof name, is_new ? "%s%s-%zu" : "%s%s", cf_text(a->args, "topic"), role,
		 json_array_size(a->run->session.topics));
	kc_topic_name(a->resource, a->rule->kind == CF_RULE_NAME ? a->value : profile->topic_template,
		      profile->topicPrefix, name);
}

struct cf_route cf_route_first_topic(struct cf_route a)
{
	a.value = a.rule->legal;
	cf_route_name_topic(&a, "-first", false);
	a.form = PLAIN;
	a.command = NULL;
	return a;
}

int cf_route_count(const struct cf_route *a, enum cf_rule_kind kind)
{
	int legal = kind == CF_RULE_PARTITIONS ? a->rule->all->partitions : a->replicas;

	if (a->rule->kind == kind)
		return a->value ? cf_rule_count(a->value) : -1;
	return legal ? legal : 1;
}

static json_t *broker_ids(const struct cf_route *a, int count)
{
	json_t *brokers = json_object_get(a->run->target->metadata, "brokers"), *ids = json_array();

	for (int i = 0; i < count; i++) {
		json_int_t id = cf_integer(json_array_get(brokers, (size_t)i), "nodeId", -1);

		json_array_append_new(ids, json_integer(id));
		show(a, "%s%lld", i ? ":" : "", id);
	}
	return ids;
}

static json_t *new_topic(const struct cf_route *a)
{
	int partitions = cf_route_count(a, CF_RULE_PARTITIONS), replicas = cf_route_count(a, CF_RULE_REPLICAS);
	json_t *assignments = json_array(), *configs = config_rows(a), *row;
	size_t k;

	show_tool(a, "kafka-topics.sh");
	show(a, " --create");
	show_topic(a);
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

void cf_route_create(struct cf_route *a)
{
	struct cf_route first = cf_route_first_topic(*a);
	char at[TEXT_SIZE];

	snprintf(at, sizeof at, "topics[name=%s]", a->resource);
	ask(a, KW_API_CreateTopics, at,
	    json_pack("{s:[o*, o], s:i, s:b}", "topics", a->form == LATER_TOPIC ? new_topic(&first) : NULL,
		      new_topic(a), "timeoutMs", a->run->target->profile->timeout, "validateOnly", a->validate_only));
}

void cf_route_auto_create(struct cf_route *a)
{
	show_tool(a, "kafka-console-producer.sh");
	show_topic(a);
	ask(a, KW_API_Metadata, "topics[0]", cf_topic_metadata_body(a->resource, true));
	/* Kafka reports an unknown topic while it creates it. */
	if (cf_is_retriable(a->error) &&
	    strcmp(cf_text(a->run->target->settings, "auto.create.topics.enable"), "false") != 0)
		a->error = KW_ERR_NONE;
}

static json_t *resource_row(const struct cf_route *a, json_t *configs)
{
	return json_pack("{s:i, s:s, s:o}", "resourceType", a->type, "resourceName", a->resource, "configs", configs);
}

static void send_configs(struct cf_route *a, int api, json_t *configs)
{
	json_t *resources = json_pack("[o]", resource_row(a, configs));
	char at[TEXT_SIZE] = "responses[0]";

	if (a->form == LATER_TOPIC) {
		struct cf_route first = cf_route_first_topic(*a);

		json_array_insert_new(resources, 0, resource_row(&first, config_rows(&first)));
		snprintf(at, sizeof at, "responses[resourceName=%s]", a->resource);
	}
	ask(a, api, at, json_pack("{s:o, s:b}", "resources", resources, "validateOnly", a->validate_only));
}

/* The broker configs of retention, the cleanup policy, the log cleaner and unclean elections. */
static bool can_delete_records(const char *name)
{
	return strstr(name, "retention") || strstr(name, "clean");
}

void cf_route_alter(struct cf_route *a)
{
	enum operation operation = a->operation;

	if (operation == APPEND || operation == SUBTRACT) {
		show(a, "Admin.incrementalAlterConfigs() with %s %s", operation == APPEND ? "APPEND" : "SUBTRACT",
		     a->value);
	} else {
		if (a->type == CF_CONFIG_BROKER)
			show(a, "# WARNING, this %s all topics: ",
			     can_delete_records(a->name) ? "can delete the records of" : "changes a default of");
		show_tool(a, "kafka-configs.sh");
		if (a->type == CF_CONFIG_TOPIC)
			show(a, " --alter --topic TOPIC");
		else
			show(a, " --alter --broker%s%s", *a->resource ? " " : "-defaults", a->resource);
		if (a->value)
			show_setting(a, "--add-config", a->name, a->value, !*a->value || strpbrk(a->value, ",="));
		else
			show(a, " --delete-config %s", a->name);
	}
	send_configs(a, KW_API_IncrementalAlterConfigs,
		     a->form == LATER_CONFIG ? config_rows(a)
					     : json_pack("[{s:s, s:i, s:s?}]", "name", a->name, "configOperation",
							 operation, "value", a->value));
}

void cf_route_replace(struct cf_route *a)
{
	show(a, "AlterConfigs %s %s, as sent by Admin.alterConfigs() of Kafka 3", a->value ? "with" : "without",
	     a->name);
	send_configs(a, KW_API_AlterConfigs, config_rows(a));
}

void cf_route_grow(struct cf_route *a)
{
	show_tool(a, "kafka-topics.sh");
	show(a, " --alter --topic TOPIC --partitions %s", a->value);
	ask(a, KW_API_CreatePartitions, "results[0]",
	    json_pack("{s:[{s:s, s:i, s:n}], s:i}", "topics", "name", a->resource, "count",
		      cf_route_count(a, CF_RULE_PARTITIONS), "assignments", "timeoutMs",
		      a->run->target->profile->timeout));
}

void cf_route_reassign(struct cf_route *a)
{
	show(a, "kafka-reassign-partitions.sh with the replicas ");
	ask(a, KW_API_AlterPartitionReassignments, "responses[0].partitions[0]",
	    json_pack("{s:[{s:s, s:[{s:i, s:o}]}]}", "topics", "name", a->resource, "partitions", "partitionIndex", 0,
		      "replicas", broker_ids(a, cf_route_count(a, CF_RULE_REPLICAS))));
}
