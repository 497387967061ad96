#include "conformance/run/actors/partition.h"

#include <stdio.h>
#include <string.h>

#include "conformance/run/actors/history.h"

enum { LABEL_SIZE = 300, FIRST_CAPACITY = 4 };

static const char *topic_with_id(const struct cf_run *run, const char *id)
{
	const char *name;
	json_t *known;

	json_object_foreach (run->session.topic_ids, name, known)
		if (strcmp(json_string_value(known), id) == 0)
			return name;
	return "";
}

static const char *keep_text(struct cf_history *history, const char *text)
{
	const char *copy = kw_strndup(&history->arena, text, strlen(text));

	history->out_of_memory |= !copy;
	return copy ? copy : "";
}

/* The label omits the run's prefix. */
static void set_names(const struct cf_run *run, struct cf_partition *partition, const char *topic, const char *id)
{
	const char *prefix = cf_text(run->session.vars, "run"), *name = *topic ? topic : id;
	size_t n = strlen(prefix);
	char label[LABEL_SIZE];

	if (strncmp(name, prefix, n) == 0 && name[n] == '-')
		name += n + 1;
	snprintf(label, sizeof label, "%s-%d", name, partition->index);
	partition->topic = keep_text(run->history, topic);
	partition->topic_id = keep_text(run->history, id);
	partition->label = keep_text(run->history, label);
}

struct cf_partition *cf_partition_of(const struct cf_run *run, const char *topic, const char *id, json_int_t index)
{
	struct cf_history *history = run->history;
	struct cf_partition *partition;

	if (!topic)
		topic = id ? topic_with_id(run, id) : "";
	if (!id)
		id = cf_text(run->session.topic_ids, topic);
	for (partition = history->partitions; partition; partition = partition->next) {
		if (partition->index != index || strcmp(partition->topic_id, id) != 0)
			continue;
		if (*id && *topic && !*partition->topic)
			set_names(run, partition, topic, id);
		if ((*id && !*topic) || strcmp(partition->topic, topic) == 0)
			return partition;
	}
	partition = kw_alloc(&history->arena, sizeof *partition);
	if (!partition) {
		history->out_of_memory = true;
		history->spare_partition = (struct cf_partition){.topic = "", .topic_id = "", .label = ""};
		return &history->spare_partition;
	}
	*partition = (struct cf_partition){
		.index = (int)index, .leader = -1, .leader_epoch = -1, .next = history->partitions};
	set_names(run, partition, topic, id);
	history->partitions = partition;
	return partition;
}

void cf_partition_add(json_t *topics, const char *name, const char *list, const struct cf_partition *partition,
		      json_t *element)
{
	const char *topic = strcmp(name, "topicId") == 0 ? partition->topic_id : partition->topic;
	json_t *entry;
	size_t i;

	json_array_foreach (topics, i, entry)
		if (strcmp(cf_text(entry, name), topic) == 0) {
			json_array_append_new(json_object_get(entry, list), element);
			return;
		}
	json_array_append_new(topics, json_pack("{s:s, s:[o]}", name, topic, list, element));
}

bool cf_partition_is_in_topics(const struct cf_partition *partition, json_t *topics)
{
	json_t *topic;
	size_t i;

	json_array_foreach (topics, i, topic)
		if (json_is_string(topic) && strcmp(json_string_value(topic), partition->topic) == 0)
			return true;
	return false;
}

bool cf_partitions_insert(const struct cf_run *run, struct cf_partitions *set, const struct cf_partition *partition)
{
	if (cf_partitions_have(*set, partition))
		return false;
	if (set->n == set->capacity) {
		size_t capacity = set->n ? 2 * set->n : FIRST_CAPACITY;
		const struct cf_partition **v =
			kw_alloc(&run->history->arena, capacity * sizeof(struct cf_partition *));

		if (!v) {
			run->history->out_of_memory = true;
			return false;
		}
		for (size_t i = 0; i < set->n; i++)
			v[i] = set->v[i];
		*set = (struct cf_partitions){v, set->n, capacity};
	}
	set->v[set->n++] = partition;
	return true;
}

bool cf_partitions_have(struct cf_partitions set, const struct cf_partition *partition)
{
	for (size_t i = 0; i < set.n; i++)
		if (set.v[i] == partition)
			return true;
	return false;
}

bool cf_partitions_equal(struct cf_partitions a, struct cf_partitions b)
{
	for (size_t i = 0; i < a.n; i++)
		if (!cf_partitions_have(b, a.v[i]))
			return false;
	return a.n == b.n;
}

struct cf_partitions cf_partitions_take_leader(const struct cf_run *run, struct cf_partitions *set)
{
	struct cf_partitions taken = {0}, rest = {0};

	for (size_t i = 0; i < set->n; i++)
		cf_partitions_insert(run, set->v[i]->leader == set->v[0]->leader ? &taken : &rest, set->v[i]);
	*set = rest;
	return taken;
}

struct cf_partitions cf_partitions_from_list(const struct cf_run *run, json_t *list)
{
	struct cf_partitions set = {0};
	json_t *topic, *index;
	size_t i, k;

	json_array_foreach (list, i, topic) {
		const char *id = json_string_value(json_object_get(topic, "topicId"));

		json_array_foreach (json_object_get(topic, "partitions"), k, index)
			cf_partitions_insert(run, &set,
					     cf_partition_of(run, id ? NULL : cf_text(topic, "topic"), id,
							     json_integer_value(index)));
	}
	return set;
}

json_t *cf_partitions_to_list(struct cf_partitions set, const char *name)
{
	json_t *list = json_array();

	for (size_t i = 0; i < set.n; i++)
		cf_partition_add(list, name, "partitions", set.v[i], json_integer(set.v[i]->index));
	return list;
}
