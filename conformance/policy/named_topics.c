/* An invalid sample may be stored, and would then stop a consumer. So a named topic is used only if no group has
 * offsets for it or a member that subscribes to it. If that cannot be established, the topic is refused too. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/policy/policy.h"
#include "conformance/policy/verbs.h"
#include "lib/text/base64.h"

/* The last version of OffsetFetch that asks for a single group. */
enum { SINGLE_GROUP_VERSION = 7, LENGTH_BYTES = 2 };

static bool is_error(int code)
{
	return code != KW_ERR_NONE && code != KW_ERR_GROUP_ID_NOT_FOUND;
}

/* Takes the request, and returns a new array of the values at a path in the response. */
static json_t *query(struct cf_link *link, int api, json_t *request, const char *path, struct kt_err *err)
{
	json_t *response = NULL, *values;

	cf_link_call(link, api, api == KW_API_OffsetFetch ? SINGLE_GROUP_VERSION : CF_LATEST, request, &response, err);
	if (cf_find_error(response, is_error))
		kt_fail(err, KT_EPEER, "%s returned %s", kw_api_name(api),
			kw_error_name(cf_find_error(response, is_error)));
	values = cf_collect(response, path);
	json_decref(response);
	return values;
}

/* Whether a classic member's subscription contains the name after its length. */
static bool subscribes(const char *base64, const char *topic)
{
	uint8_t *p = malloc(strlen(base64) + 1);
	long n = p ? kt_base64_decode(base64, strlen(base64), p) : 0, length = (long)strlen(topic);
	bool found = !p;

	for (long at = LENGTH_BYTES; at + length <= n && !found; at++)
		found = kw_rd16(p + at - LENGTH_BYTES) == length && memcmp(p + at, topic, (size_t)length) == 0;
	free(p);
	return found;
}

static bool is_same(const char *name, const char *topic)
{
	return strcmp(name, topic) == 0;
}

static bool any_take(json_t *texts, bool (*names)(const char *, const char *), const char *topic)
{
	bool found = false;
	json_t *text;
	size_t i;

	json_array_foreach (texts, i, text)
		found |= json_is_string(text) && names(json_string_value(text), topic);
	json_decref(texts);
	return found;
}

static bool has_offsets(struct cf_link *link, json_t *group, const char *topic, struct kt_err *err)
{
	const char *id = cf_text(group, "groupId");
	json_t *topics;

	if (strcasecmp(cf_text(group, "groupType"), "share") == 0)
		topics = query(link, KW_API_DescribeShareGroupOffsets,
			       json_pack("{s:[{s:s, s:n}]}", "groups", "groupId", id, "topics"),
			       "groups.topics.topicName", err);
	else
		topics = query(link, KW_API_OffsetFetch, json_pack("{s:s, s:n}", "groupId", id, "topics"),
			       "topics.name", err);
	return any_take(topics, is_same, topic);
}

/* A subscription precedes the assignment, but only the assignment shows the topics of a regular expression. */
static bool has_member(struct cf_link *link, json_t *group, const char *topic, struct kt_err *err)
{
	const char *id = cf_text(group, "groupId"), *type = cf_text(group, "groupType");
	bool is_share = strcasecmp(type, "share") == 0, found;
	json_t *members;

	if (!is_share && strcasecmp(type, "consumer") != 0)
		return any_take(query(link, KW_API_DescribeGroups, json_pack("{s:[s]}", "groups", id),
				      "groups.members.memberMetadata", err),
				subscribes, topic);
	members = query(link, is_share ? KW_API_ShareGroupDescribe : KW_API_ConsumerGroupDescribe,
			json_pack("{s:[s]}", "groupIds", id), "groups.members", err);
	found = any_take(cf_collect(members, "subscribedTopicNames"), is_same, topic) ||
		any_take(cf_collect(members, "targetAssignment.topicPartitions.topicName"), is_same, topic);
	json_decref(members);
	return found;
}

static void check_groups(struct cf_link *link, const char *topic, struct kt_err *err)
{
	json_t *groups = query(link, KW_API_ListGroups, json_object(), "groups", err), *group;
	size_t i;

	json_array_foreach (groups, i, group)
		if (!err->code && (has_member(link, group, topic, err) || has_offsets(link, group, topic, err)))
			kt_fail(err, KT_EUSAGE, "the group %s uses it, and could read an invalid sample",
				cf_text(group, "groupId"));
	json_decref(groups);
}

static int check_topic(const struct cf_target *target, const char *topic, struct kt_err *err)
{
	struct cf_link link = cf_target_broker(target);
	json_t *broker;
	size_t i;

	json_decref(query(&link, KW_API_Metadata, cf_topic_metadata_request(topic, false), "topics", err));
	cf_link_close(&link);
	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker) {
		if (!err->code && cf_node_address(broker, link.host, &link.port, err) == 0)
			check_groups(&link, topic, err);
		cf_link_close(&link);
	}
	return err->code;
}

int cf_rules_check_topics(const struct cf_rules *rules, const struct cf_target *target, struct kt_err *err)
{
	struct kt_err why = {0};

	for (size_t i = 0; i < rules->n; i++)
		if (rules->v[i].topic && check_topic(target, rules->v[i].topic, &why))
			return kt_fail(err, KT_EUSAGE,
				       "--policy: %s must be an existing topic without consumers, but %s",
				       rules->v[i].topic, why.text);
	return 0;
}
