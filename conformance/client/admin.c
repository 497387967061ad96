/* Applications that use the admin API. */
#include <jansson.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "conformance/client/app.h"

enum { RETRY_MS = 100, PARTITIONS = 3, TOPIC_SIZE = 300 };

static rd_kafka_t *admin;
static rd_kafka_queue_t *results;
static char ignored[200];

static void start_admin(void)
{
	admin = cf_app_client(RD_KAFKA_PRODUCER, NULL);
	results = rd_kafka_queue_new(admin);
}

static rd_kafka_event_t *await_result(void)
{
	rd_kafka_event_t *event = rd_kafka_queue_poll(results, cf_app_left_ms());

	if (!event)
		cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "the admin request timed out");
	if (rd_kafka_event_error(event))
		cf_app_fail(rd_kafka_event_error(event), "%s", rd_kafka_event_error_string(event));
	return event;
}

static void expect_code(rd_kafka_resp_err_t expected, rd_kafka_resp_err_t actual)
{
	if (actual != expected)
		cf_app_fail(actual, "expected %s, got %s", rd_kafka_err2name(expected), rd_kafka_err2name(actual));
}

/* Brokers learn of a change some time after the controller has confirmed it. Returns false once the stage is over. */
static bool may_retry(void)
{
	poll(NULL, 0, RETRY_MS);
	return !cf_app_expired();
}

/* ---- topics ---- */

typedef const rd_kafka_topic_result_t **topics_fn(const rd_kafka_event_t *result, size_t *count);

static void expect_topic_result(topics_fn *topics_of, rd_kafka_resp_err_t expected)
{
	size_t count;
	const rd_kafka_topic_result_t **topics = topics_of(await_result(), &count);

	cf_app_expect("the number of results in the admin response", 1, (int64_t)count);
	expect_code(expected, rd_kafka_topic_result_error(topics[0]));
}

/* Returns 0 for a topic that is not listed. */
static int count_partitions(const char *name)
{
	const struct rd_kafka_metadata *metadata;
	int partitions = 0;

	cf_app_check(rd_kafka_metadata(admin, 1, NULL, &metadata, cf_app_left_ms()));
	for (int i = 0; i < metadata->topic_cnt; i++)
		if (strcmp(metadata->topics[i].topic, name) == 0)
			partitions = metadata->topics[i].partition_cnt;
	rd_kafka_metadata_destroy(metadata);
	return partitions;
}

static void await_partitions(const char *name, int expected)
{
	int actual;

	while ((actual = count_partitions(name)) != expected && may_retry())
		continue;
	cf_app_expect("the number of partitions in Metadata", expected, actual);
}

static void create_topic(const struct cf_app *app, const char *name, rd_kafka_resp_err_t expected)
{
	rd_kafka_NewTopic_t *topic = rd_kafka_NewTopic_new(name, PARTITIONS, app->replicas, ignored, sizeof ignored);
	const char *config;
	json_t *value;

	json_object_foreach (app->topic_configs, config, value)
		rd_kafka_NewTopic_set_config(topic, config, json_string_value(value));
	rd_kafka_CreateTopics(admin, &topic, 1, NULL, results);
	expect_topic_result(rd_kafka_CreateTopics_result_topics, expected);
	await_partitions(name, PARTITIONS);
}

/* The topic does not exist yet. */
void cf_app_topic_admin(struct cf_app *app)
{
	rd_kafka_DeleteTopic_t *deletion = rd_kafka_DeleteTopic_new(app->topic);
	char second[TOPIC_SIZE];

	snprintf(second, sizeof second, CF_APP_SECOND_TOPIC, app->topic);
	rd_kafka_NewPartitions_t *growth = rd_kafka_NewPartitions_new(second, PARTITIONS + 1, ignored, sizeof ignored);

	start_admin();
	cf_app_stage("create a topic");
	create_topic(app, app->topic, RD_KAFKA_RESP_ERR_NO_ERROR);
	if (!app->keeps_topics) {
		cf_app_stage("delete the topic");
		rd_kafka_DeleteTopics(admin, &deletion, 1, NULL, results);
		expect_topic_result(rd_kafka_DeleteTopics_result_topics, RD_KAFKA_RESP_ERR_NO_ERROR);
		await_partitions(app->topic, 0);
	}
	cf_app_when("after a topic is deleted");
	cf_app_stage("create a second topic");
	create_topic(app, second, RD_KAFKA_RESP_ERR_NO_ERROR);
	cf_app_when("when the topic exists");
	cf_app_stage("create a topic that already exists");
	create_topic(app, second, RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS);
	cf_app_when("with CreatePartitions");
	cf_app_stage("add a partition");
	rd_kafka_CreatePartitions(admin, &growth, 1, NULL, results);
	expect_topic_result(rd_kafka_CreatePartitions_result_topics, RD_KAFKA_RESP_ERR_NO_ERROR);
	await_partitions(second, PARTITIONS + 1);
	if (app->keeps_topics)
		cf_app_skip("cannot delete the topic, because the broker does not allow topic deletion");
}

/* ---- configs ---- */

typedef const rd_kafka_ConfigResource_t **resources_fn(const rd_kafka_event_t *result, size_t *count);

static const rd_kafka_ConfigResource_t *await_resource(resources_fn *resources_of)
{
	size_t count;
	const rd_kafka_ConfigResource_t **resources = resources_of(await_result(), &count);

	cf_app_expect("the number of results in the admin response", 1, (int64_t)count);
	return resources[0];
}

static const char *describe_config(const char *topic, const char *name)
{
	rd_kafka_ConfigResource_t *wanted = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic);
	size_t count;

	rd_kafka_DescribeConfigs(admin, &wanted, 1, NULL, results);
	const rd_kafka_ConfigResource_t *resource = await_resource(rd_kafka_DescribeConfigs_result_resources);
	const rd_kafka_ConfigEntry_t **entries = rd_kafka_ConfigResource_configs(resource, &count);

	if (rd_kafka_ConfigResource_error(resource) != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART)
		cf_app_check(rd_kafka_ConfigResource_error(resource));
	for (size_t i = 0; i < count; i++)
		if (strcmp(rd_kafka_ConfigEntry_name(entries[i]), name) == 0 && rd_kafka_ConfigEntry_value(entries[i]))
			return rd_kafka_ConfigEntry_value(entries[i]);
	return "";
}

void cf_app_config_admin(struct cf_app *app)
{
	static const char name[] = "retention.ms", value[] = "86400001";
	rd_kafka_ConfigResource_t *change = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, app->topic);
	const char *actual;

	start_admin();
	cf_app_stage("describe a topic's configs");
	while (!*describe_config(app->topic, name))
		if (!may_retry())
			cf_app_fail(0, "%s has no value", name);
	/* Current clients use IncrementalAlterConfigs, which librdkafka has only since 2.2. */
	cf_app_when("with AlterConfigs");
	cf_app_stage("change a topic's config");
	rd_kafka_ConfigResource_set_config(change, name, value);
	rd_kafka_AlterConfigs(admin, &change, 1, NULL, results);
	cf_app_check(rd_kafka_ConfigResource_error(await_resource(rd_kafka_AlterConfigs_result_resources)));
	cf_app_stage("describe the changed config");
	while (strcmp(actual = describe_config(app->topic, name), value) != 0)
		if (!may_retry())
			cf_app_fail(0, "%s: expected \"%s\", got \"%s\"", name, value, actual);
}

/* ---- groups ---- */

#if RD_KAFKA_VERSION >= 0x020000ff

static bool is_listed(const char *group)
{
	size_t count;

	rd_kafka_ListConsumerGroups(admin, NULL, results);
	const rd_kafka_ConsumerGroupListing_t **groups =
		rd_kafka_ListConsumerGroups_result_valid(await_result(), &count);

	for (size_t i = 0; i < count; i++)
		if (strcmp(rd_kafka_ConsumerGroupListing_group_id(groups[i]), group) == 0)
			return true;
	return false;
}

static void expect_one_member(const struct cf_app *app)
{
	const char *id = app->id;
	size_t count;

	rd_kafka_DescribeConsumerGroups(admin, &id, 1, NULL, results);
	const rd_kafka_ConsumerGroupDescription_t **groups =
		rd_kafka_DescribeConsumerGroups_result_groups(await_result(), &count);

	cf_app_expect("the number of results in the admin response", 1, (int64_t)count);
	cf_app_check(rd_kafka_error_code(rd_kafka_ConsumerGroupDescription_error(groups[0])));
	cf_app_expect("the number of members in the group's description", 1,
		      (int64_t)rd_kafka_ConsumerGroupDescription_member_count(groups[0]));
	const rd_kafka_topic_partition_list_t *owned = rd_kafka_MemberAssignment_partitions(
		rd_kafka_MemberDescription_assignment(rd_kafka_ConsumerGroupDescription_member(groups[0], 0)));

	cf_app_expect("the number of partitions assigned to the member", app->partitions, owned ? owned->cnt : 0);
}

static rd_kafka_resp_err_t delete_group(const char *group)
{
	rd_kafka_DeleteGroup_t *deletion = rd_kafka_DeleteGroup_new(group);
	size_t count;

	rd_kafka_DeleteGroups(admin, &deletion, 1, NULL, results);
	const rd_kafka_group_result_t **groups = rd_kafka_DeleteGroups_result_groups(await_result(), &count);

	cf_app_expect("the number of results in the admin response", 1, (int64_t)count);
	return rd_kafka_error_code(rd_kafka_group_result_error(groups[0]));
}

void cf_app_group_admin(struct cf_app *app)
{
	static struct cf_app_log written;
	rd_kafka_resp_err_t code;

	start_admin();
	cf_app_stage("join a new group");
	cf_app_log_init(&written, app->topic, app->partitions);
	struct cf_app_cursor cursor = cf_app_cursor(&written, 0);
	rd_kafka_t *member = cf_app_subscribe(app);

	cf_app_await_balance(app, &cursor, member, NULL);
	cf_app_stage("list the groups");
	if (!is_listed(app->id))
		cf_app_fail(0, "the list of groups omits a group that has a member");
	cf_app_stage("describe the group");
	expect_one_member(app);
	cf_app_when("when members commit offsets");
	cf_app_stage("consume and commit in a group");
	cf_app_fill(admin, &written, app->partitions);
	cf_app_poll(app, member, &cursor, written.count);
	cf_app_check(rd_kafka_commit(member, NULL, 0));
	cf_app_when("after a member leaves");
	cf_app_stage("delete the empty group");
	cf_app_check(rd_kafka_consumer_close(member));
	while ((code = delete_group(app->id)) == RD_KAFKA_RESP_ERR_NON_EMPTY_GROUP && may_retry())
		continue;
	cf_app_check(code);
	while (is_listed(app->id))
		if (!may_retry())
			cf_app_fail(0, "the deleted group is still listed");
}

#else

void cf_app_group_admin(struct cf_app *app)
{
	(void)app;
	cf_app_skip("cannot describe consumer groups; that needs librdkafka 2.0 or later");
}

#endif
