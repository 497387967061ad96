#include "conformance/run/actors/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/text/array.h"

/* Timestamps lie in the past, and within the limits that most brokers set. */
enum { START_AGO_S = 120, WHOLE = 100 };

struct cf_actor *cf_actor_find(struct cf_run *run, const char *name, struct kt_err *err)
{
	struct cf_history *history = run->history;
	struct cf_actor *actor;

	if (!history) {
		history = run->history = calloc(1, sizeof *history);
		run->free_history = cf_history_free;
		if (!history) {
			kt_fail(err, KT_ENOMEM, "out of memory");
			return NULL;
		}
		kw_arena_init(&history->arena, 0);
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
		.producer = {.id = -1, .epoch = -1},
		.index = history->nactors - 1,
		.member = {.generation = -1},
	};
	snprintf(actor->name, sizeof actor->name, "%s", name);
	return actor;
}

void cf_producer_forget(struct cf_producer *producer, size_t keep)
{
	struct cf_batches *oldest = producer->recent;

	while (producer->nrecent > keep) {
		for (size_t i = 0; i < oldest->n; i++) {
			json_decref(oldest->v[i].encoded);
			json_decref(oldest->v[i].records);
		}
		free(oldest->v);
		producer->nrecent--;
		memmove(oldest, oldest + 1, producer->nrecent * sizeof *oldest);
	}
}

static void actor_fini(struct cf_actor *actor)
{
	cf_producer_forget(&actor->producer, 0);
	json_decref(actor->member.settings.source);
	json_decref(actor->member.metadata);
	json_decref(actor->member.assignment);
	json_decref(actor->member.sync);
	free(actor->sessions);
	cf_request_fini(&actor->member.request);
}

static void log_clear(struct cf_log *log)
{
	for (size_t i = 0; i < log->n; i++)
		json_decref(log->entries[i].record);
	for (size_t i = 0; i < log->ncommits; i++)
		json_decref(log->commits[i].value);
	free(log->entries);
	free(log->commits);
	*log = (struct cf_log){.partition = log->partition, .next = log->next};
}

void cf_history_free(struct cf_history *history)
{
	if (!history)
		return;
	for (size_t i = 0; i < history->nactors; i++)
		actor_fini(&history->actors[i]);
	for (struct cf_log *log = history->logs, *next; log; log = next) {
		next = log->next;
		log_clear(log);
		free(log);
	}
	for (struct cf_transaction *transaction = history->transactions, *next; transaction; transaction = next) {
		next = transaction->next;
		free(transaction);
	}
	if (history->racer)
		history->racer->free(history->racer);
	log_clear(&history->spare);
	kw_arena_fini(&history->arena);
	free(history);
}

/* Without topic ids, a new topic of the same name has the same partitions. */
void cf_history_forget(struct cf_history *history, const struct cf_partition *partition)
{
	log_clear(cf_log_of(history, partition));
	for (size_t i = 0; i < history->nactors; i++) {
		cf_sessions_reset(&history->actors[i]);
		cf_producer_forget(&history->actors[i].producer, 0);
	}
}

void cf_sessions_reset(struct cf_actor *actor)
{
	for (size_t i = 0; i < actor->nsessions; i++)
		actor->sessions[i].id = actor->sessions[i].epoch = 0;
}

void cf_run_disconnect_all(struct cf_run *run)
{
	cf_link_close(&run->session.lookup);
	for (size_t i = 0; i < run->session.nlinks; i++)
		cf_link_close(&run->session.links[i].link);
	cf_session_drop_pending(&run->session);
	for (size_t i = 0; run->history && i < run->history->nactors; i++) {
		cf_sessions_reset(&run->history->actors[i]);
		run->history->actors[i].member.link = NULL;
	}
	json_object_clear(run->session.routes);
	cf_fetches_clear(&run->fetches);
}

enum cf_txn_state cf_state_of(const struct cf_transaction *transaction)
{
	return transaction ? transaction->state : CF_TXN_COMMITTED;
}

struct cf_log *cf_log_of(struct cf_history *history, const struct cf_partition *partition)
{
	struct cf_log *log;

	for (log = history->logs; log; log = log->next)
		if (log->partition == partition)
			return log;
	log = calloc(1, sizeof *log);
	if (!log) {
		history->out_of_memory = true;
		return &history->spare;
	}
	log->partition = partition;
	log->next = history->logs;
	history->logs = log;
	return log;
}

void cf_log_insert(struct cf_history *history, struct cf_log *log, size_t index, struct cf_entry entry)
{
	if (history->out_of_memory || !KT_RESERVE(log->entries, log->capacity, log->n + 1)) {
		history->out_of_memory = true;
		return;
	}
	memmove(log->entries + index + 1, log->entries + index, (log->n++ - index) * sizeof entry);
	log->entries[index] = entry;
	json_incref(entry.record);
}

json_int_t cf_log_offset(const struct cf_log *log, size_t index)
{
	return index < log->n ? log->entries[index].offset : -1;
}

json_int_t cf_log_end(const struct cf_log *log, size_t count)
{
	return count > 0 ? cf_log_offset(log, count - 1) + 1 : 0;
}

json_int_t cf_log_percentile(const struct cf_log *log, json_int_t percent)
{
	size_t first = cf_log_search(log, log->start), end = cf_log_stable(log);

	if (first >= end || percent <= 0)
		return log->start;
	if (percent >= WHOLE)
		return cf_log_end(log, end);
	return cf_log_offset(log, first + (end - first) * (size_t)percent / WHOLE);
}

size_t cf_log_search(const struct cf_log *log, json_int_t offset)
{
	size_t low = 0, high = log->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (log->entries[middle].offset < offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

size_t cf_log_stable(const struct cf_log *log)
{
	size_t n = 0;

	while (n < log->n && cf_state_of(log->entries[n].transaction) != CF_TXN_OPEN)
		n++;
	return n;
}
