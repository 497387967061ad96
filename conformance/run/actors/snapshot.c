#include "conformance/run/actors/snapshot.h"

#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/config_messages.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/state_reader.h"
#include "conformance/target/resend.h"

enum { VALUE_SIZE = 200 };

/* ---- taking it ---- */

/* Returns a new array with the names of the case's topics. Only the history still knows the deleted ones. */
static json_t *own_names(const struct cf_run *run)
{
	json_t *names = json_copy(run->session.topics);

	for (const struct cf_partition *partition = run->history->partitions; partition; partition = partition->next)
		if (*partition->topic)
			cf_append_unique(names, json_string(partition->topic));
	return names;
}

/* Where asking for a missing topic could create it, this asks for all topics. */
static json_t *metadata_body(const struct cf_target *target, json_t *names, bool may_create)
{
	json_t *topics, *name;
	int min, max = 0;
	size_t i;

	cf_target_lists(target->apis, KW_API_Metadata, &min, &max);
	if (may_create)
		return json_pack("{s:o}", "topics", max > 0 ? json_null() : json_array());
	topics = json_array();
	json_array_foreach (names, i, name)
		json_array_append_new(topics, json_pack("{s:O}", "name", name));
	return json_pack("{s:o, s:b}", "topics", topics, "allowAutoTopicCreation", 0);
}

/* Returns a new object: topic -> its element in a Metadata response. */
static json_t *list_topics(struct cf_call *call)
{
	bool may_create =
		cf_metadata_may_create(&call->run->session); /* first, because it may add a topic to the run's own */
	struct cf_request request = {.link = cf_session_link(&call->run->session, "broker", NULL, call->err),
				     .port = {.api = KW_API_Metadata, .lossy = true}};
	json_t *names = own_names(call->run), *own = json_object(), *topics, *topic;
	size_t i;

	cf_call_send(call, &request, CF_ANY_VERSION, metadata_body(call->run->target, names, may_create));
	topics = json_object_get(cf_call_receive(call, &request), "topics");
	json_array_foreach (topics, i, topic) {
		json_t *name = json_object_get(topic, "name");

		if (!cf_contains(names, name) || !cf_at(topic, "partitions[0]"))
			continue;
		json_object_set(own, json_string_value(name), topic);
		cf_append_unique(call->run->session.topics,
				 json_incref(name)); /* so that a topic which returns is cleaned up */
	}
	json_decref(names);
	return own;
}

static bool is_served(const struct cf_call *call, int api)
{
	int min, max;

	return cf_target_lists(call->run->target->apis, api, &min, &max);
}

/* Returns a new object: config -> value. */
static json_t *read_configs(struct cf_call *call, const char *topic)
{
	if (!is_served(call, KW_API_DescribeConfigs))
		return json_object();
	return cf_described_values(cf_call_ask(call, (struct cf_destination){0}, KW_API_DescribeConfigs, CF_ANY_VERSION,
					       cf_describe_configs_body(CF_CONFIG_TOPIC, topic)),
				   CF_ANY_SOURCE);
}

static json_int_t look_up(struct cf_call *call, const struct cf_partition *partition, json_int_t timestamp)
{
	json_t *response = is_served(call, KW_API_ListOffsets)
				   ? cf_call_ask(call, cf_leader_of(partition), KW_API_ListOffsets, CF_ANY_VERSION,
						 cf_lookup_body(partition, timestamp))
				   : NULL;

	return cf_integer(cf_partition_result(response, "topics", "name", "partitions", "partitionIndex", partition),
			  "offset", -1);
}

static json_t *read_partitions(struct cf_call *call, json_t *topic)
{
	struct cf_partitions partitions = cf_call_partitions(call, topic, NULL);
	const struct cf_partition *partition;
	json_t *states = json_array();
	size_t i;

	cf_partitions_foreach (partitions, i, partition) {
		json_int_t start = look_up(call, partition, KW_EARLIEST_TIMESTAMP);

		json_array_append_new(states, json_pack("{s:i, s:I, s:I}", "epoch", partition->leader_epoch, "start",
							start, "end", look_up(call, partition, KW_LATEST_TIMESTAMP)));
	}
	return states;
}

json_t *cf_snapshot_take(struct cf_call *call)
{
	json_t *listed = list_topics(call), *snapshot = json_object(), *topic;
	const char *name;

	json_object_foreach (listed, name, topic) {
		json_t *partitions = read_partitions(call, json_object_get(topic, "name"));

		json_object_set_new(snapshot, name,
				    json_pack("{s:s, s:o, s:o}", "id", cf_text(topic, "topicId"), "partitions",
					      partitions, "configs", read_configs(call, name)));
	}
	json_decref(listed);
	return snapshot;
}

/* ---- comparing it ---- */

static size_t count_partitions(json_t *topic)
{
	return json_array_size(json_object_get(topic, "partitions"));
}

/* Returns the first topic that only one side has, or that has another number of partitions; NULL if there is none. */
static const char *find_difference(json_t *before, json_t *after)
{
	const char *name;
	json_t *topic;

	json_object_foreach (before, name, topic)
		if (count_partitions(topic) != count_partitions(json_object_get(after, name)))
			return name;
	json_object_foreach (after, name, topic)
		if (!json_object_get(before, name))
			return name;
	return NULL;
}

static void compare_lists(struct cf_call *call, json_t *before, json_t *after)
{
	const char *name = find_difference(before, after);

	if (!name)
		return;
	if (!json_object_get(after, name))
		cf_call_lost_state(call, "topics", "topic %s no longer exists after the restart", name);
	else if (!json_object_get(before, name))
		cf_call_lost_state(call, "the list of topics",
				   "topic %s exists after the restart, although it was deleted or never created", name);
	else
		cf_call_lost_state(call, "partition counts",
				   "topic %s has %zu partitions after the restart, but had %zu", name,
				   count_partitions(json_object_get(after, name)),
				   count_partitions(json_object_get(before, name)));
}

bool cf_snapshot_await(struct cf_call *call, json_t *before)
{
	int64_t deadline = cf_call_deadline(call);
	json_t *listed = NULL;

	do {
		json_decref(listed);
		listed = list_topics(call);
	} while (cf_call_ok(call) && find_difference(before, listed) && cf_retry_until(deadline));
	bool is_empty = cf_call_ok(call) && json_object_size(listed) == 0 && json_object_size(before) > 0;

	compare_lists(call, before, listed);
	json_decref(listed);
	return !is_empty;
}

static void compare_configs(struct cf_call *call, const char *topic, json_t *before, json_t *after)
{
	char was[VALUE_SIZE], is[VALUE_SIZE];
	const char *name;
	json_t *value;

	json_object_foreach (before, name, value)
		if (!json_equal(value, json_object_get(after, name)))
			cf_call_lost_state(call, "topic configs",
					   "config %s of topic %s is %s after the restart, but was %s", name, topic,
					   cf_brief(json_object_get(after, name), is, sizeof is),
					   cf_brief(value, was, sizeof was));
}

static void compare_partition(struct cf_call *call, const char *label, json_t *before, json_t *after, bool may_grow)
{
	json_int_t end = cf_integer(after, "end", -1), old_end = cf_integer(before, "end", -1);
	json_int_t start = cf_integer(after, "start", -1), old_start = cf_integer(before, "start", -1);
	json_int_t epoch = cf_integer(after, "epoch", -1), old_epoch = cf_integer(before, "epoch", -1);

	if (end < old_end && old_start == old_end)
		cf_call_lost_state(
			call, "log end offsets",
			"%s had no records left and ended at offset %lld, but ends at %lld after the restart, "
			"so offsets are used twice",
			label, old_end, end);
	else if (end < old_end)
		cf_call_suspect(call, "offset", "%s ends at offset %lld after the restart, but ended at %lld", label,
				end, old_end);
	if (start > old_start)
		cf_call_suspect(call, "offset", "%s starts at offset %lld after the restart, but started at %lld",
				label, start, old_start);
	if (end > old_end && !may_grow)
		cf_call_suspect(call, "offset",
				"%s ends at offset %lld after the restart, but only %lld records were acknowledged",
				label, end, old_end);
	if (start < old_start && !cf_flag(call->args, "startMayReturn"))
		cf_call_lost_state(
			call, "log start offsets",
			"%s starts at offset %lld after the restart, but the records before %lld had been deleted",
			label, start, old_start);
	/* Clients ignore Metadata with an older epoch than they have seen. */
	if (epoch < old_epoch)
		cf_call_lost_state(call, "leader epochs", "%s has leader epoch %lld after the restart, but had %lld",
				   label, epoch, old_epoch);
}

void cf_snapshot_compare(struct cf_call *call, json_t *before, json_t *after, bool may_grow)
{
	json_t *old, *partition;
	const char *name;
	char label[CF_ID_SIZE + 40];
	size_t i;

	compare_lists(call, before, after);
	json_object_foreach (before, name, old) {
		json_t *now = json_object_get(after, name);

		if (strcmp(cf_text(old, "id"), cf_text(now, "id")) != 0)
			cf_call_lost_state(call, "topic ids", "topic %s has the id %s after the restart, but had %s",
					   name, cf_text(now, "id"), cf_text(old, "id"));
		compare_configs(call, name, json_object_get(old, "configs"), json_object_get(now, "configs"));
		json_array_foreach (json_object_get(old, "partitions"), i, partition) {
			snprintf(label, sizeof label, "partition %s-%zu", name, i);
			compare_partition(call, label, partition, json_array_get(json_object_get(now, "partitions"), i),
					  may_grow);
		}
	}
}
