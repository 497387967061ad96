/* The tasks of group-admin. */
#include <string.h>

#include "conformance/client/app.h"

rd_kafka_resp_err_t cf_app_delete_group(const char *group)
{
	rd_kafka_DeleteGroup_t *deletion = rd_kafka_DeleteGroup_new(group);
	size_t count;

	rd_kafka_DeleteGroups(cf_app_admin(), &deletion, 1, NULL, cf_app_results());
	const rd_kafka_group_result_t **groups = rd_kafka_DeleteGroups_result_groups(cf_app_result(), &count);

	cf_app_expect_one_result(count);
	return rd_kafka_error_code(rd_kafka_group_result_error(groups[0]));
}

#if RD_KAFKA_VERSION >= 0x020000ff

enum { POSITION = 2 };

/* Returns NULL for a group that is not listed. */
static const rd_kafka_ConsumerGroupListing_t *find_listing(const char *group)
{
	size_t count;

	rd_kafka_ListConsumerGroups(cf_app_admin(), NULL, cf_app_results());
	const rd_kafka_ConsumerGroupListing_t **groups =
		rd_kafka_ListConsumerGroups_result_valid(cf_app_result(), &count);

	for (size_t i = 0; i < count; i++)
		if (strcmp(rd_kafka_ConsumerGroupListing_group_id(groups[i]), group) == 0)
			return groups[i];
	return NULL;
}

static const rd_kafka_ConsumerGroupDescription_t *describe_group_of_one(const struct cf_app *app)
{
	const char *id = app->id;
	size_t count;

	cf_app_stage("describe the group");
	rd_kafka_DescribeConsumerGroups(cf_app_admin(), &id, 1, NULL, cf_app_results());
	const rd_kafka_ConsumerGroupDescription_t **groups =
		rd_kafka_DescribeConsumerGroups_result_groups(cf_app_result(), &count);

	cf_app_expect_one_result(count);
	cf_app_check(rd_kafka_error_code(rd_kafka_ConsumerGroupDescription_error(groups[0])));
	cf_app_expect("the number of members in the group's description", 1,
		      (int64_t)rd_kafka_ConsumerGroupDescription_member_count(groups[0]));
	return groups[0];
}

static void list_and_describe(struct cf_app *app)
{
	cf_app_join(app, NULL);
	cf_app_stage("list the groups");
	if (!find_listing(app->id))
		cf_app_fail(0, "the list of groups omits a group that has a member");
	const rd_kafka_topic_partition_list_t *owned =
		rd_kafka_MemberAssignment_partitions(rd_kafka_MemberDescription_assignment(
			rd_kafka_ConsumerGroupDescription_member(describe_group_of_one(app), 0)));

	cf_app_expect("the number of partitions assigned to the member", app->partitions, owned ? owned->cnt : 0);
}

static void describe_member(struct cf_app *app)
{
	rd_kafka_t *consumer = cf_app_join(app, NULL);
	const rd_kafka_ConsumerGroupDescription_t *group = describe_group_of_one(app);
	const rd_kafka_MemberDescription_t *member = rd_kafka_ConsumerGroupDescription_member(group, 0);
	const char *host = rd_kafka_MemberDescription_host(member);

	cf_app_expect_text("the state", "Stable",
			   rd_kafka_consumer_group_state_name(rd_kafka_ConsumerGroupDescription_state(group)));
	cf_app_expect_text("the assignor", "range", rd_kafka_ConsumerGroupDescription_partition_assignor(group));
	cf_app_expect_text("the member id", rd_kafka_memberid(consumer),
			   rd_kafka_MemberDescription_consumer_id(member));
	cf_app_expect_text("the client id", "kassay-client", rd_kafka_MemberDescription_client_id(member));
	if (!host || !*host)
		cf_app_fail(0, "the member has no host");
}

static void delete_group(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_resumed(&app->log, 0);
	rd_kafka_resp_err_t code;

	cf_app_fill(&app->log, POSITION);
	rd_kafka_t *member = cf_app_join(app, &cursor);

	cf_app_stage("consume and commit in a group");
	cf_app_blame("consumer-group");
	cf_app_poll(app, &cursor, member, NULL);
	cf_app_commit(app, &cursor, member);
	cf_app_stage("delete the empty group");
	cf_app_check(rd_kafka_consumer_close(member));
	while ((code = cf_app_delete_group(app->id)) == RD_KAFKA_RESP_ERR_NON_EMPTY_GROUP && cf_app_may_retry())
		continue;
	cf_app_check(code);
	while (find_listing(app->id))
		if (!cf_app_may_retry())
			cf_app_fail(0, "the deleted group is still listed");
}

/* Returns the first error. */
static rd_kafka_resp_err_t reset_offsets(const struct cf_app *app, int64_t offset)
{
	rd_kafka_AlterConsumerGroupOffsets_t *change =
		rd_kafka_AlterConsumerGroupOffsets_new(app->id, cf_app_partitions(app, offset));
	size_t count;

	rd_kafka_AlterConsumerGroupOffsets(cf_app_admin(), &change, 1, NULL, cf_app_results());
	rd_kafka_event_t *event = cf_app_next_result();

	if (rd_kafka_event_error(event))
		return rd_kafka_event_error(event);
	const rd_kafka_group_result_t **groups = rd_kafka_AlterConsumerGroupOffsets_result_groups(event, &count);

	cf_app_expect_one_result(count);
	const rd_kafka_topic_partition_list_t *results = rd_kafka_group_result_partitions(groups[0]);

	for (int i = 0; results && i < results->cnt; i++)
		if (results->elems[i].err)
			return results->elems[i].err;
	return rd_kafka_error_code(rd_kafka_group_result_error(groups[0]));
}

static void reset_group(struct cf_app *app)
{
	rd_kafka_t *consumer = cf_app_group_consumer(app, NULL, NULL);

	cf_app_store_offset(app, consumer, POSITION);
	cf_app_stage("reset the offsets of an empty group");
	cf_app_check(reset_offsets(app, 1));
	cf_app_expect_committed(app, consumer, 1);
}

static void reset_active_group(struct cf_app *app)
{
	cf_app_store_offset(app, cf_app_group_consumer(app, NULL, NULL), 0);
	rd_kafka_t *member = cf_app_join(app, NULL);

	cf_app_stage("keep the offsets of a group that has a member");
	reset_offsets(app, 1);
	cf_app_expect_committed(app, member, 0);
}

#else

static void skip(struct cf_app *app)
{
	(void)app;
	cf_app_skip("cannot administer consumer groups; that needs librdkafka 2.0 or later");
}

#define list_and_describe skip
#define describe_member skip
#define delete_group skip
#define reset_group skip
#define reset_active_group skip

#endif

const struct cf_app_task cf_group_admin_tasks[] = {
	{CF_ORDINARY_TASK, list_and_describe},
	{"describe", describe_member},
	{"delete", delete_group},
	{"reset", reset_group},
	{"reset-active", reset_active_group},
	{0},
};
