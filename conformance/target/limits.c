#include "conformance/target/limits.h"

#include <stdlib.h>

#include "conformance/base/protocol.h"

struct cf_limits *cf_limits_new(void)
{
	struct cf_limits *limits = calloc(1, sizeof *limits);

	if (limits) {
		limits->unreadable = json_object();
		pthread_mutex_init(&limits->quota_queue, NULL);
	}
	return limits;
}

void cf_limits_free(struct cf_limits *limits)
{
	if (!limits)
		return;
	json_decref(limits->unreadable);
	json_decref(limits->peers);
	pthread_mutex_destroy(&limits->quota_queue);
	free(limits);
}

bool cf_changes_topics(int api)
{
	return api == KW_API_CreateTopics || api == KW_API_CreatePartitions || api == KW_API_DeleteTopics;
}

bool cf_is_topic_limit(int error)
{
	return error == KW_ERR_POLICY_VIOLATION || error == KW_ERR_INVALID_PARTITIONS ||
	       error == KW_ERR_INVALID_REPLICATION_FACTOR || error == KW_ERR_INVALID_REPLICA_ASSIGNMENT ||
	       error == KW_ERR_INVALID_CONFIG || error == KW_ERR_INVALID_REQUEST;
}

const char *cf_set_up_workflow(int api)
{
	switch (api) {
	case KW_API_Produce:
		return "produce";
	case KW_API_Fetch:
		return "consume";
	case KW_API_ListOffsets:
		return "seek";
	case KW_API_Metadata:
		return "routing";
	case KW_API_CreateTopics:
	case KW_API_DeleteTopics:
		return "topic-admin";
	case KW_API_DescribeConfigs:
		return "config-admin";
	default:
		return NULL;
	}
}

int cf_limits_ceiling(const struct cf_limits *limits, int api)
{
	json_t *known = limits ? json_object_get(limits->unreadable, kw_api_name(api)) : NULL;

	return (int)cf_integer(known, "ceiling", INT16_MAX);
}

void cf_limits_avoid(struct cf_limits *limits, json_t *step)
{
	const char *api = cf_text(step, "api");
	json_int_t version = cf_integer(step, "version", 0);

	if (!limits || !limits->learns_versions || !cf_set_up_workflow(kw_api_key(api)))
		return;
	json_t *known = cf_object_member(limits->unreadable, api);

	if (!json_object_get(known, "step"))
		json_object_set_new(known, "step", json_deep_copy(step));
	else if (!json_object_get(known, "ceiling"))
		return;
	if (version == 0 || version > cf_integer(known, "ceiling", INT16_MAX))
		json_object_del(known, "ceiling");
	else
		json_object_set_new(known, "ceiling", json_integer(version - 1));
	limits->ceiling_changes++;
}
