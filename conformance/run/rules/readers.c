/* Each read has a client of its own: a child process for librdkafka, and a thread of the one JVM for Java. A client is
 * stuck once several of its Fetch requests have brought it no further, which does not depend on the machine's load.
 * That takes seconds of waiting, so many clients read at once.
 *
 * A failure says something about a batch only if the client reads a clean topic, and the broker is still there. */
#include "conformance/run/rules/readers.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/client/app.h"
#include "conformance/client/child.h"
#include "conformance/client/java.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/result/consumers.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/new_topic.h"

enum { JAVA, LIBRDKAFKA, CLIENTS };
enum { READS_PER_JOB = 4, MAX_THREADS = 32, CLEAN_TRIES = 2, ACKS_ALL = -1, PRODUCE_TIMEOUT_MS = 5000 };

static const char *const client_names[CLIENTS] = {CF_JAVA, CF_LIBRDKAFKA};

struct cf_readers {
	sem_t vacancies;
	pthread_mutex_t repeat_lock;
	pthread_mutex_t lock; /* guards `clean`, and is held while a clean topic is read */
	struct clean_read {
		bool has_worked;
		int failures;
		char error[CF_CONSUMER_ERROR_SIZE];
	} clean[CLIENTS];
};

struct read {
	int client;
	json_t *trial; /* borrowed */
	json_t *job, *report;
};

/* The reads of one case. */
struct pool {
	struct cf_readers *readers;
	const struct cf_target *target;
	struct read *reads;
	size_t count;
	atomic_size_t next;
};

struct cf_readers *cf_readers_new(int jobs)
{
	struct cf_readers *readers = calloc(1, sizeof *readers);

	if (!readers)
		return NULL;
	sem_init(&readers->vacancies, 0, (unsigned)(READS_PER_JOB * MAX(jobs, 1)));
	pthread_mutex_init(&readers->repeat_lock, NULL);
	pthread_mutex_init(&readers->lock, NULL);
	return readers;
}

void cf_readers_free(struct cf_readers *readers)
{
	if (!readers)
		return;
	sem_destroy(&readers->vacancies);
	pthread_mutex_destroy(&readers->repeat_lock);
	pthread_mutex_destroy(&readers->lock);
	free(readers);
}

/* With one record, a client that skips it would look like one that has stopped. */
static json_t *plain_records(void)
{
	json_t *records = json_array();

	for (int left = CF_APP_PLAIN_RECORDS; left > 0; left--)
		json_array_append_new(
			records, json_pack("{s:o, s:s}", "key", json_sprintf("%d", left), "value", CF_APP_PLAIN_VALUE));
	return records;
}

const char *cf_write_plain_records(struct cf_run *run, const char *topic, int partition, struct kt_err *err)
{
	struct cf_destination leader = {.role = CF_TO_LEADER, .name = topic, .partition = partition};
	struct cf_outcome out = {0};
	struct kt_err why = {0};
	struct cf_call call;

	if (cf_call_begin(&call, run, NULL, &out, &why))
		cf_call_ask(&call, leader, KW_API_Produce, CF_ANY_VERSION,
			    json_pack("{s:i, s:i, s:[{s:s, s:[{s:i, s:{s:[{s:o}]}}]}]}", "acks", ACKS_ALL, "timeoutMs",
				      PRODUCE_TIMEOUT_MS, "topicData", "name", topic, "partitionData", "index",
				      partition, "records", "batches", "records", plain_records()));
	if (!cf_call_ok(&call))
		kt_fail(err, KT_EPEER, "plain records could not be written: %s", call.error ? call.message : why.text);
	cf_outcome_fini(&out);
	return err->text;
}

/* ---- one read ---- */

static struct read new_read(const struct cf_run *run, int client, json_t *trial)
{
	json_t *args = json_pack("{s:s, s:s, s:I, s:s, s:i}", "application", CF_APP_READ_BEHIND, "topic",
				 cf_text(trial, "topic"), "partition", cf_integer(trial, "partition", 0), "plainValue",
				 CF_APP_PLAIN_VALUE, "futileFetches", CF_APP_FUTILE_FETCHES);
	struct read read = {.client = client, .trial = trial, .job = cf_client_job(run, args, run->prefix)};

	json_decref(args);
	return read;
}

static void run_client(const struct cf_target *target, struct read *read)
{
	const struct cf_profile *profile = target->profile;
	const atomic_int *stop = target->limits->stop;
	struct kt_err err = {0};

	json_decref(read->report);
	if (stop && *stop)
		read->report = json_pack("{s:s}", "obstacle", "the run was stopped");
	else if (read->client == JAVA)
		read->report = cf_java_run(profile->java, read->job, &profile->login, stop, &err);
	else
		read->report = cf_child_run(read->job, &profile->login, stop, &err);
	if (!read->report)
		read->report = json_pack("{s:o}", "obstacle", cf_clean_json(err.text));
}

/* The readers on Java share a process and its heap, so another one may have ended this one. */
static bool may_be_bystander(const struct read *read)
{
	json_t *report = read->report;

	return read->client == JAVA && json_object_get(report, "failure") && !cf_flag(report, "timedOut") &&
	       (!json_object_get(report, "exception") || strcmp(cf_text(report, "exception"), "OutOfMemoryError") == 0);
}

static void *work(void *arg)
{
	struct pool *pool = arg;

	for (size_t i; (i = pool->next++) < pool->count;) {
		while (sem_wait(&pool->readers->vacancies))
			continue;
		run_client(pool->target, &pool->reads[i]);
		if (may_be_bystander(&pool->reads[i])) {
			pthread_mutex_lock(&pool->readers->repeat_lock);
			run_client(pool->target, &pool->reads[i]);
			pthread_mutex_unlock(&pool->readers->repeat_lock);
		}
		sem_post(&pool->readers->vacancies);
	}
	return NULL;
}

static void run_all(struct pool *pool)
{
	pthread_t threads[MAX_THREADS];
	size_t started = 0;

	while (started < MAX_THREADS && started + 1 < pool->count &&
	       pthread_create(&threads[started], NULL, work, pool) == 0)
		started++;
	work(pool);
	while (started > 0)
		pthread_join(threads[--started], NULL);
}

/* Without the name of the application's only stage. */
static const char *error_of(json_t *report)
{
	static const char stage[] = CF_APP_READ_STAGE ": ";
	const char *text = cf_text(report, json_object_get(report, "obstacle") ? "obstacle" : "failure");

	return strncmp(text, stage, strlen(stage)) == 0 ? text + strlen(stage) : text;
}

static enum cf_consumer_outcome outcome_of(json_t *report)
{
	if (json_object_get(report, "records"))
		return cf_integer(report, "records", 0) < CF_APP_PLAIN_RECORDS ? CF_CONSUMER_SKIPS : CF_CONSUMER_READS;
	if (json_object_get(report, "obstacle") || cf_flag(report, "abandoned") ||
	    cf_is_denial((int)cf_integer(report, "code", 0)))
		return CF_CONSUMER_UNTESTED;
	return CF_CONSUMER_STOPS;
}

/* ---- a clean topic ---- */

static bool is_in_run(const struct cf_target *target, int client)
{
	return client != JAVA || target->profile->java;
}

/* A broker that is down shows nothing about the client. */
static void read_clean_topic(struct cf_run *run, int client, struct clean_read *clean)
{
	char name[CF_TOPIC_NAME_SIZE];

	snprintf(name, sizeof name, "%s-clean-%d", json_string_value(run->prefix), client);
	json_t *trial = json_pack("{s:s}", "topic", CF_TOPIC_NAME(run->target, name));
	struct read read = new_read(run, client, trial);
	struct kt_err err = {0};

	if (cf_topic_create(run, cf_text(trial, "topic"), NULL, run->target->pins, &err) == 0 &&
	    !*cf_write_plain_records(run, cf_text(trial, "topic"), 0, &err))
		run_client(run->target, &read);
	clean->has_worked = outcome_of(read.report) == CF_CONSUMER_READS;
	clean->failures += !clean->has_worked && cf_target_is_alive(run->target);
	snprintf(clean->error, sizeof clean->error, "it does not read a clean topic: %.300s",
		 err.code ? err.text : error_of(read.report));
	json_decref(read.job);
	json_decref(read.report);
	json_decref(trial);
}

static struct clean_read check_client(struct cf_readers *readers, struct cf_run *run, int client)
{
	static const int needed[] = {KW_API_ListOffsets, KW_API_Fetch};
	struct clean_read *clean = &readers->clean[client], spared = {0};

	for (size_t i = 0; i < sizeof needed / sizeof *needed; i++) {
		const struct cf_break *broken = cf_break_find(run->target->limits, needed[i], -1);

		if (!broken)
			continue;
		snprintf(spared.error, sizeof spared.error, "it needs %s, which does not work: see %s",
			 kw_api_name(needed[i]), broken->cause);
		return spared;
	}
	pthread_mutex_lock(&readers->lock);
	if (!clean->has_worked && clean->failures < CLEAN_TRIES)
		read_clean_topic(run, client, clean);
	struct clean_read result = *clean;

	pthread_mutex_unlock(&readers->lock);
	return result;
}

/* ---- the trials of a case ---- */

static void add_reads(struct pool *pool, struct cf_run *run, json_t *trials, int client)
{
	struct clean_read clean = check_client(pool->readers, run, client);
	json_t *trial;
	size_t i;

	json_array_foreach (trials, i, trial) {
		const char *obstacle = clean.has_worked ? cf_text(trial, "obstacle") : clean.error;

		cf_consumers_set(trial, client_names[client], CF_CONSUMER_UNTESTED, obstacle);
		if (!*obstacle)
			pool->reads[pool->count++] = new_read(run, client, trial);
	}
}

void cf_readers_try(struct cf_readers *readers, struct cf_run *run, json_t *trials)
{
	struct pool pool = {.readers = readers,
			    .target = run->target,
			    .reads = calloc(CLIENTS * json_array_size(trials) + 1, sizeof *pool.reads)};

	for (int client = 0; pool.reads && client < CLIENTS; client++)
		if (is_in_run(run->target, client))
			add_reads(&pool, run, trials, client);
	run_all(&pool);
	bool is_broker_lost = pool.count > 0 && !cf_target_is_alive(run->target);

	for (struct read *read = pool.reads; read && read < pool.reads + pool.count; read++) {
		enum cf_consumer_outcome outcome = outcome_of(read->report);

		if (outcome == CF_CONSUMER_STOPS && is_broker_lost)
			cf_consumers_set(read->trial, client_names[read->client], CF_CONSUMER_UNTESTED,
					 "the broker stopped responding while the client was reading");
		else
			cf_consumers_set(read->trial, client_names[read->client], outcome, error_of(read->report));
		json_decref(read->job);
		json_decref(read->report);
	}
	free(pool.reads);
}
