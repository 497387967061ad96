/* The admin client, and the tasks of topic-admin and config-admin. */
#include <jansson.h>
#include <string.h>

#include "conformance/client/app.h"

static char ignored[200];

rd_kafka_t *cf_app_admin(void)
{
	static rd_kafka_t *admin;

	return admin ? admin : (admin = cf_app_client(RD_KAFKA_PRODUCER, NULL));
}

rd_kafka_queue_t *cf_app_results(void)
{
	static rd_kafka_queue_t *results;

	return results ? results : (results = rd_kafka_queue_new(cf_app_admin()));
}

rd_kafka_event_t *cf_app_next_result(void)
{
	rd_kafka_event_t *event = rd_kafka_queue_poll(cf_app_results(), cf_app_left_ms());

	if (!event)
		cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "the admin request timed out");
	return event;
}

rd_kafka_event_t *cf_app_result(void)
{
	rd_kafka_event_t *event = cf_app_next_result();

	if (rd_kafka_event_error(event))
		cf_app_fail(rd_kafka_event_error(event), "%s", rd_kafka_event_error_string(event));
	return event;
}

void cf_app_expect_one_result(size_t count)
{
	cf_app_expect("the number of results in the admin response", 1, (int64_t)count);
}

/* ---- topic-admin ---- */

typedef const rd_kafka_topic_result_t **topics_fn(const rd_kafka_event_t *result, size_t *count);

static rd_kafka_resp_err_t topic_result(topics_fn *topics_of)
{
	size_t count;
	const rd_kafka_topic_result_t **topics = topics_of(cf_app_result(), &count);

	cf_app_expect_one_result(count);
	return rd_kafka_topic_result_error(topics[0]);
}

static void expect_error(rd_kafka_resp_err_t expected, rd_kafka_resp_err_t actual)
{
	if (actual != expected)
		cf_app_fail(actual, "expected %s, got %s", rd_kafka_err2name(expected), rd_kafka_err2name(actual));
}

/* Counts the partitions that have this many replicas in sync, or any number for 0. A topic that is not listed has none.
 */
static int count_partitions(const char *name, int replicas)
{
	const struct rd_kafka_metadata *metadata;
	int count = 0;

	cf_app_check(rd_kafka_metadata(cf_app_admin(), 1, NULL, &metadata, cf_app_left_ms()));
	for (const struct rd_kafka_metadata_topic *topic = metadata->topics;
	     topic < metadata->topics + metadata->topic_cnt; topic++)
		for (int i = 0; strcmp(topic->topic, name) == 0 && i < topic->partition_cnt; i++)
			count += !replicas || (topic->partitions[i].replica_cnt == replicas &&
					       topic->partitions[i].isr_cnt == replicas);
	rd_kafka_metadata_destroy(metadata);
	return count;
}

static void await_partitions(const char *name, int expected, int replicas)
{
	int actual;

	while ((actual = count_partitions(name, replicas)) != expected && cf_app_may_retry())
		continue;
	cf_app_expect(replicas ? "the number of partitions with all replicas in sync"
			       : "the number of partitions in Metadata",
		      expected, actual);
}

static rd_kafka_resp_err_t try_to_create_topic(const struct cf_app *app)
{
	rd_kafka_NewTopic_t *topic =
		rd_kafka_NewTopic_new(app->topic, app->partitions, app->replicas, ignored, sizeof ignored);
	const char *config;
	json_t *value;

	json_object_foreach (app->topic_configs, config, value)
		rd_kafka_NewTopic_set_config(topic, config, json_string_value(value));
	rd_kafka_CreateTopics(cf_app_admin(), &topic, 1, NULL, cf_app_results());
	return topic_result(rd_kafka_CreateTopics_result_topics);
}

static void create_topic(const struct cf_app *app, rd_kafka_resp_err_t expected)
{
	cf_app_stage(expected ? "create a topic that already exists" : "create a topic");
	expect_error(expected, try_to_create_topic(app));
	await_partitions(app->topic, app->partitions, 0);
}

static void delete_topic(const struct cf_app *app)
{
	rd_kafka_DeleteTopic_t *deletion = rd_kafka_DeleteTopic_new(app->topic);

	cf_app_stage("delete the topic");
	rd_kafka_DeleteTopics(cf_app_admin(), &deletion, 1, NULL, cf_app_results());
	expect_error(RD_KAFKA_RESP_ERR_NO_ERROR, topic_result(rd_kafka_DeleteTopics_result_topics));
	await_partitions(app->topic, 0, 0);
}

/* With ZooKeeper, a topic leaves Metadata before its name is free. */
void cf_app_recreate_topic(struct cf_app *app)
{
	rd_kafka_resp_err_t error;

	if (app->keeps_topics)
		cf_app_skip("cannot delete the topic, because the broker does not allow topic deletion");
	delete_topic(app);
	cf_app_stage("create a topic");
	while ((error = try_to_create_topic(app)) == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS && cf_app_may_retry())
		continue;
	expect_error(RD_KAFKA_RESP_ERR_NO_ERROR, error);
	await_partitions(app->topic, app->partitions, 0);
	cf_app_note_recreation();
	cf_app_log_init(&app->log, app->topic, app->partitions);
}

void cf_app_trim(const struct cf_app *app, int64_t offset)
{
	rd_kafka_DeleteRecords_t *deletion = rd_kafka_DeleteRecords_new(cf_app_partitions(app, offset));
	rd_kafka_AdminOptions_t *options = rd_kafka_AdminOptions_new(cf_app_admin(), RD_KAFKA_ADMIN_OP_DELETERECORDS);

	cf_app_stage("delete the first records");
	rd_kafka_AdminOptions_set_operation_timeout(options, cf_app_left_ms(), ignored, sizeof ignored);
	rd_kafka_DeleteRecords(cf_app_admin(), &deletion, 1, options, cf_app_results());
	const rd_kafka_topic_partition_list_t *starts = rd_kafka_DeleteRecords_result_offsets(cf_app_result());

	for (int i = 0; i < starts->cnt; i++) {
		cf_app_check(starts->elems[i].err);
		cf_app_expect("the new start of the log", offset, starts->elems[i].offset);
	}
}

/* The topic of this task and of the next does not exist yet. */
static void manage_topic(struct cf_app *app)
{
	create_topic(app, RD_KAFKA_RESP_ERR_NO_ERROR);
	if (!app->keeps_topics)
		delete_topic(app);
}

static void describe_topic(struct cf_app *app)
{
	create_topic(app, RD_KAFKA_RESP_ERR_NO_ERROR);
	cf_app_stage("describe the topic");
	await_partitions(app->topic, app->partitions, app->replicas);
}

static void create_existing_topic(struct cf_app *app)
{
	create_topic(app, RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS);
}

static void grow_topic(struct cf_app *app)
{
	rd_kafka_NewPartitions_t *growth =
		rd_kafka_NewPartitions_new(app->topic, (size_t)app->partitions + 1, ignored, sizeof ignored);

	cf_app_stage("add a partition");
	rd_kafka_CreatePartitions(cf_app_admin(), &growth, 1, NULL, cf_app_results());
	expect_error(RD_KAFKA_RESP_ERR_NO_ERROR, topic_result(rd_kafka_CreatePartitions_result_topics));
	await_partitions(app->topic, app->partitions + 1, 0);
}

static void trim_topic(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_cursor(&app->log, CF_APP_BATCH);

	cf_app_fill(&app->log, 2 * CF_APP_BATCH);
	cf_app_trim(app, CF_APP_BATCH);
	cf_app_stage("consume the remaining records");
	cf_app_read(app, cursor, RD_KAFKA_OFFSET_BEGINNING, NULL, NULL);
}

/* The new records are fewer than the old ones, which are the same otherwise. */
static void recreate_topic(struct cf_app *app)
{
	cf_app_fill(&app->log, 2);
	cf_app_recreate_topic(app);
	cf_app_stage("produce to the new topic");
	cf_app_write(cf_app_client(RD_KAFKA_PRODUCER, "topic.metadata.refresh.interval.ms", "500", NULL), &app->log, 1);
	cf_app_stage("consume only the records of the new topic");
	cf_app_read(app, cf_app_cursor(&app->log, 0), 0, "topic.metadata.refresh.interval.ms", "500");
}

const struct cf_app_task cf_topic_admin_tasks[] = {
	{CF_ORDINARY_TASK, manage_topic},
	{"describe", describe_topic},
	{"exists", create_existing_topic},
	{"grow", grow_topic},
	{"trim", trim_topic},
	{"recreate", recreate_topic},
	{0},
};

/* ---- config-admin ---- */

#define CONFIG "retention.ms"

typedef const rd_kafka_ConfigResource_t **resources_fn(const rd_kafka_event_t *result, size_t *count);

static const rd_kafka_ConfigResource_t *await_resource(resources_fn *resources_of)
{
	size_t count;
	const rd_kafka_ConfigResource_t **resources = resources_of(cf_app_result(), &count);

	cf_app_expect_one_result(count);
	return resources[0];
}

/* Returns NULL if the config has no value. */
static const rd_kafka_ConfigEntry_t *find_config(const char *topic)
{
	rd_kafka_ConfigResource_t *wanted = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic);
	size_t count;

	rd_kafka_DescribeConfigs(cf_app_admin(), &wanted, 1, NULL, cf_app_results());
	const rd_kafka_ConfigResource_t *resource = await_resource(rd_kafka_DescribeConfigs_result_resources);
	const rd_kafka_ConfigEntry_t **entries = rd_kafka_ConfigResource_configs(resource, &count);

	if (rd_kafka_ConfigResource_error(resource) != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART)
		cf_app_check(rd_kafka_ConfigResource_error(resource));
	for (size_t i = 0; i < count; i++)
		if (strcmp(rd_kafka_ConfigEntry_name(entries[i]), CONFIG) == 0 &&
		    rd_kafka_ConfigEntry_value(entries[i]))
			return entries[i];
	return NULL;
}

static const rd_kafka_ConfigEntry_t *await_config(const char *topic)
{
	const rd_kafka_ConfigEntry_t *entry;

	while (!(entry = find_config(topic)) || !*rd_kafka_ConfigEntry_value(entry))
		if (!cf_app_may_retry())
			cf_app_fail(0, CONFIG " has no value");
	return entry;
}

/* Current clients change configs with IncrementalAlterConfigs, which librdkafka has only since 2.2. */
static void read_config(struct cf_app *app)
{
	cf_app_stage("describe a topic's configs");
	await_config(app->topic);
}

static void replace_configs(struct cf_app *app)
{
	static const char value[] = "86400001";
	rd_kafka_ConfigResource_t *change = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, app->topic);
	const char *actual;

	read_config(app);
	cf_app_stage("change a topic's config");
	rd_kafka_ConfigResource_set_config(change, CONFIG, value);
	rd_kafka_AlterConfigs(cf_app_admin(), &change, 1, NULL, cf_app_results());
	cf_app_check(rd_kafka_ConfigResource_error(await_resource(rd_kafka_AlterConfigs_result_resources)));
	cf_app_stage("describe the changed config");
	while (strcmp(actual = rd_kafka_ConfigEntry_value(await_config(app->topic)), value) != 0 && cf_app_may_retry())
		continue;
	cf_app_expect_text(CONFIG, value, actual);
}

/* The case has set the config for its topic. */
static void describe_config(struct cf_app *app)
{
	size_t count;

	cf_app_stage("describe the source of a topic's config");
	const rd_kafka_ConfigEntry_t *entry = await_config(app->topic);
	const rd_kafka_ConfigEntry_t **synonyms = rd_kafka_ConfigEntry_synonyms(entry, &count);

	cf_app_expect_text("the source", "DYNAMIC_TOPIC_CONFIG",
			   rd_kafka_ConfigSource_name(rd_kafka_ConfigEntry_source(entry)));
	cf_app_expect_text("the value of the first synonym", rd_kafka_ConfigEntry_value(entry),
			   count > 0 ? rd_kafka_ConfigEntry_value(synonyms[0]) : NULL);
}

const struct cf_app_task cf_config_admin_tasks[] = {
	{CF_ORDINARY_TASK, read_config},
	{"replace", replace_configs},
	{"describe", describe_config},
	{0},
};
