#include "conformance/run/actors/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Timestamps lie in the past, and within any broker's limits. */
enum { START_AGO_S = 120, WHOLE = 100 };

struct cf_actor *cf_actor_find(struct cf_run *run, const char *name, struct kt_err *err)
{
	struct cf_history *history = run->history;
	struct cf_actor *actor;

	if (!history) {
		history = run->history = calloc(1, sizeof *history);
		if (!history) {
			kt_fail(err, KT_ENOMEM, "out of memory");
			return NULL;
		}
		history->logs = json_object();
		history->starts = json_object();
		history->commits = json_object();
		history->start_ms = (int64_t)(time(NULL) - START_AGO_S) * 1000;
	}
	for (size_t i = 0; i < history->nactors; i++)
		if (strcmp(history->actors[i].name, name) == 0)
			return &history->actors[i];
	if (history->nactors == CF_ACTORS || strlen(name) >= sizeof actor->name) {
		kt_fail(err, KT_ELIMIT, "cannot add the actor (simulated client) \"%.60s\": %s is %zu", name,
			history->nactors == CF_ACTORS ? "the maximum number of actors in a case"
						      : "the maximum length of an actor's name",
			history->nactors == CF_ACTORS ? (size_t)CF_ACTORS : sizeof actor->name - 1);
		return NULL;
	}
	actor = &history->actors[history->nactors++];
	*actor = (struct cf_actor){
		.producer = {.id = -1, .epoch = -1, .sequences = json_object(), .recent = json_array()},
		.cursors = json_object(),
		.sessions = json_object(),
		.member = {.generation = -1, .owned = json_object()},
	};
	snprintf(actor->name, sizeof actor->name, "%s", name);
	return actor;
}

static void actor_fini(struct cf_actor *actor)
{
	json_t *owned[] = {actor->producer.transaction,
			   actor->producer.sequences,
			   actor->producer.recent,
			   actor->cursors,
			   actor->sessions,
			   actor->member.spec,
			   actor->member.owned,
			   actor->member.assigned,
			   actor->member.metadata,
			   actor->member.assignment,
			   actor->member.sync};

	for (size_t i = 0; i < sizeof owned / sizeof(json_t *); i++)
		json_decref(owned[i]);
	cf_request_fini(&actor->member.request);
}

void cf_history_free(struct cf_history *history)
{
	if (!history)
		return;
	for (size_t i = 0; i < history->nactors; i++)
		actor_fini(&history->actors[i]);
	json_decref(history->logs);
	json_decref(history->starts);
	json_decref(history->commits);
	free(history);
}

/* Without topic ids, a new topic of the same name has the same partition keys. */
void cf_history_forget(struct cf_history *history, json_t *partition)
{
	const char *key = cf_text(partition, "key");

	json_object_del(history->logs, key);
	json_object_del(history->starts, key);
	json_object_del(history->commits, key);
	for (size_t i = 0; i < history->nactors; i++) {
		struct cf_actor *actor = &history->actors[i];

		json_object_del(actor->cursors, key);
		json_object_clear(actor->sessions);
		json_object_del(actor->producer.sequences, key);
		json_array_clear(actor->producer.recent);
	}
}

static const char *topic_with_id(const struct cf_run *run, const char *id)
{
	const char *name;
	json_t *known;

	json_object_foreach (run->topic_ids, name, known)
		if (strcmp(json_string_value(known), id) == 0)
			return name;
	return NULL;
}

json_t *cf_partition_new(const struct cf_run *run, const char *topic, const char *id, json_int_t index)
{
	const char *prefix = cf_text(run->vars, "run"), *label;
	size_t n = strlen(prefix);

	if (!id)
		id = json_string_value(json_object_get(run->topic_ids, topic));
	else if (!topic)
		topic = topic_with_id(run, id);
	label = topic ? topic : id;
	if (strncmp(label, prefix, n) == 0 && label[n] == '-')
		label += n + 1;
	return json_pack("{s:o, s:o, s:s*, s:s*, s:I}", "key",
			 json_sprintf("%s/%lld", id ? id : topic, (long long)index), "label",
			 json_sprintf("%s-%lld", label, (long long)index), "topic", topic, "topicId", id, "partition",
			 index);
}

void cf_partition_add(json_t *topics, const char *name, const char *list, json_t *partition, json_t *element)
{
	json_t *topic = json_object_get(partition, strcmp(name, "topicId") == 0 ? "topicId" : "topic"), *entry;
	size_t i;

	json_array_foreach (topics, i, entry)
		if (json_equal(json_object_get(entry, name), topic)) {
			json_array_append_new(json_object_get(entry, list), element);
			return;
		}
	json_array_append_new(topics, json_pack("{s:O, s:[o]}", name, topic, list, element));
}

json_t *cf_log_of(struct cf_history *history, json_t *partition)
{
	return cf_array_member(history->logs, cf_text(partition, "key"));
}

json_int_t cf_entry_offset(json_t *entry)
{
	return cf_integer(json_object_get(entry, "record"), "offset", -1);
}

const char *cf_entry_state(json_t *entry)
{
	json_t *transaction = json_object_get(entry, "transaction");

	return transaction ? cf_text(transaction, "state") : "committed";
}

json_int_t cf_log_start(const struct cf_history *history, json_t *partition)
{
	return cf_integer(history->starts, cf_text(partition, "key"), 0);
}

json_int_t cf_log_percentile(struct cf_history *history, json_t *partition, json_int_t percent)
{
	json_int_t start = cf_log_start(history, partition);
	json_t *log = cf_log_of(history, partition);
	size_t first = cf_log_search(log, start), end = cf_log_stable(log);

	if (first >= end || percent <= 0)
		return start;
	if (percent >= WHOLE)
		return cf_entry_offset(json_array_get(log, end - 1)) + 1;
	return cf_entry_offset(json_array_get(log, first + (end - first) * (size_t)percent / WHOLE));
}

size_t cf_log_search(json_t *log, json_int_t offset)
{
	size_t low = 0, high = json_array_size(log);

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (cf_entry_offset(json_array_get(log, middle)) < offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

size_t cf_log_stable(json_t *log)
{
	size_t n = 0;

	while (n < json_array_size(log) && strcmp(cf_entry_state(json_array_get(log, n)), "open") != 0)
		n++;
	return n;
}
