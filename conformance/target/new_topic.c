#include "conformance/target/new_topic.h"

#include <stdio.h>

#include "conformance/base/notice.h"

enum { CREATE_TIMEOUT_MS = 10000 };

int cf_target_factor(const struct cf_target *target)
{
	return target->profile->replication_factor ? target->profile->replication_factor : 1;
}

int cf_target_partitions(const struct cf_target *target)
{
	return target->profile->partitions ? target->profile->partitions : 1;
}

bool cf_target_assigns(const struct cf_target *target)
{
	return !target->limits || (!target->limits->ignores_assignments && !target->limits->assignment_error);
}

void cf_target_stop_assigning(const struct cf_target *target, const char *what)
{
	if (target->limits && !atomic_exchange(&target->limits->ignores_assignments, true))
		fprintf(cf_notice(),
			"conformance: a test topic did not get the requested %s, so set-up assigns no replicas\n",
			what);
}

static json_t *replicas(const struct cf_target *target, int leader, int factor)
{
	json_t *ids = json_pack("[i]", leader), *broker;
	size_t i;

	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		if ((int)json_array_size(ids) < factor)
			cf_append_unique(ids, json_integer(cf_integer(broker, "nodeId", -1)));
	return ids;
}

static void add_configs(json_t *rows, json_t *configs, json_t *except)
{
	const char *name;
	json_t *value;

	json_object_foreach (configs, name, value)
		if (!json_object_get(except, name))
			json_array_append_new(rows,
					      json_pack("{s:s, s:o}", "name", name, "value", json_deep_copy(value)));
}

json_t *cf_new_topic_request(const struct cf_target *target, const struct cf_new_topic *topic)
{
	int factor = topic->factor ? topic->factor : cf_target_factor(target);
	int partitions = topic->partitions ? topic->partitions : cf_target_partitions(target);
	json_t *assignments = json_array(), *configs = json_array();

	for (int i = 0; topic->assigned && i < partitions; i++)
		json_array_append_new(assignments, json_pack("{s:i, s:o}", "partitionIndex", i, "brokerIds",
							     replicas(target, topic->leader, factor)));
	add_configs(configs, topic->configs, NULL);
	if (!topic->bare)
		add_configs(configs, target->profile->topic_configs, topic->configs);
	return json_pack("{s:[{s:s, s:i, s:i, s:o, s:o}], s:i, s:b}", "topics", "name", topic->name, "numPartitions",
			 topic->assigned ? -1 : partitions, "replicationFactor", topic->assigned ? -1 : factor,
			 "assignments", assignments, "configs", configs, "timeoutMs", CREATE_TIMEOUT_MS, "validateOnly",
			 topic->dry);
}

json_t *cf_new_topic_try_config(const struct cf_target *target, struct cf_link *link, const char *stem,
				const char *name, const char *value, struct kt_err *err)
{
	json_t *topic_name = json_sprintf("%s-%s", stem, name), *response;
	struct cf_new_topic topic = {.name = CF_TOPIC_NAME(target, json_string_value(topic_name)),
				     .configs = json_pack("{s:s}", name, value),
				     .dry = true};

	cf_link_call(link, KW_API_CreateTopics, CF_LATEST, cf_new_topic_request(target, &topic), &response, err);
	json_decref(topic.configs);
	json_decref(topic_name);
	return response;
}
