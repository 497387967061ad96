/* Each read has a client of its own: a child process for librdkafka, and a thread of the one JVM for Java. A client is
 * stuck once several of its Fetch requests have brought it no further, which does not depend on the machine's load.
 * That takes seconds of waiting, so many clients read at once.
 *
 * A failure says something about a batch only if the broker is still there, and the client reads a clean topic and the
 * nearest legal batch, which has the same codec and about the same size. */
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
#include "conformance/run/rules/batch_shape.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/new_topic.h"

enum { JAVA, LIBRDKAFKA, CLIENTS };
enum { READS_PER_JOB = 4, MAX_THREADS = 32, CLEAN_TRIES = 2, ACKS_ALL = -1, PRODUCE_TIMEOUT_MS = 5000 };

static const char *const client_names[CLIENTS] = {CF_JAVA, CF_LIBRDKAFKA};

/* What a client has made of a topic with one legal batch. */
struct clean_read {
	struct clean_read *next;
	int client;
	struct cf_batch_shape shape;
	bool has_worked;
	int failures, stops;
	char error[CF_CONSUMER_ERROR_SIZE];
};

struct cf_readers {
	sem_t vacancies;
	pthread_mutex_t repeat_lock;
	pthread_mutex_t lock; /* guards the members below, and is held while a clean topic is read */
	struct clean_read *clean;
	int clean_topics;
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
	for (struct clean_read *next; readers->clean; readers->clean = next) {
		next = readers->clean->next;
		free(readers->clean);
	}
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

/* Takes the batches. */
static const char *write_batches(struct cf_run *run, const char *topic, int partition, json_t *batches,
				 struct kt_err *err)
{
	struct cf_destination leader = {.role = CF_TO_LEADER, .name = topic, .partition = partition};
	struct cf_outcome out = {0};
	struct kt_err why = {0};
	struct cf_call call;

	if (cf_call_begin(&call, run, NULL, &out, &why))
		cf_call_ask(&call, leader, KW_API_Produce, CF_ANY_VERSION,
			    json_pack("{s:i, s:i, s:[{s:s, s:[{s:i, s:{s:O}}]}]}", "acks", ACKS_ALL, "timeoutMs",
				      PRODUCE_TIMEOUT_MS, "topicData", "name", topic, "partitionData", "index",
				      partition, "records", "batches", batches));
	if (!cf_call_ok(&call))
		kt_fail(err, KT_EPEER, "plain records could not be written: %s", call.error ? call.message : why.text);
	cf_outcome_fini(&out);
	json_decref(batches);
	return err->text;
}

const char *cf_write_plain_records(struct cf_run *run, const char *topic, int partition, struct kt_err *err)
{
	return write_batches(run, topic, partition, json_pack("[{s:o}]", "records", plain_records()), err);
}

/* ---- one read ---- */

static struct read new_read(const struct cf_run *run, int client, json_t *trial)
{
	json_t *args = json_pack("{s:s, s:s, s:I, s:s, s:i, s:i}", "application", CF_APP_READ_BEHIND, "topic",
				 cf_text(trial, "topic"), "partition", cf_integer(trial, "partition", 0), "plainValue",
				 CF_APP_PLAIN_VALUE, "futileFetches", CF_APP_FUTILE_FETCHES, "unservedFetches",
				 CF_APP_UNSERVED_FETCHES);
	struct read read = {
		.client = client, .trial = trial, .job = cf_client_job(&run->session, args, run->session.prefix)};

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

/* Writes how the client has ended, without the name of the application's only stage, and its last error. */
static const char *error_of(json_t *report, char error[CF_CONSUMER_ERROR_SIZE])
{
	static const char stage[] = CF_APP_READ_STAGE ": ";
	const char *end = cf_text(report, json_object_get(report, "obstacle") ? "obstacle" : "failure");
	const char *last = strstr(end, cf_text(report, "lastError")) ? "" : cf_text(report, "lastError");

	end += strncmp(end, stage, strlen(stage)) == 0 ? strlen(stage) : 0;
	snprintf(error, CF_CONSUMER_ERROR_SIZE, "%s%s%s", last, *last && *end ? "; " : "", end);
	return error;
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
static void read_clean_topic(struct cf_readers *readers, struct cf_run *run, struct clean_read *clean)
{
	char name[KC_TOPIC_NAME_SIZE], error[CF_CONSUMER_ERROR_SIZE], batch[CF_SHAPE_TEXT_SIZE];
	bool is_plain = !clean->shape.codec && !clean->shape.size;

	snprintf(name, sizeof name, "%s-clean-%d", json_string_value(run->session.prefix), readers->clean_topics++);
	json_t *trial = json_pack("{s:s}", "topic", CF_TOPIC_NAME(run->target, name));
	const char *topic = cf_text(trial, "topic");
	struct read read = new_read(run, clean->client, trial);
	struct kt_err err = {0};

	if (cf_topic_create(&run->session, topic, NULL, run->target->pins, &err) == 0 && !is_plain)
		write_batches(run, topic, 0, cf_batches_of_shape(clean->shape), &err);
	if (!err.code && !*cf_write_plain_records(run, topic, 0, &err))
		run_client(run->target, &read);
	clean->has_worked = outcome_of(read.report) == CF_CONSUMER_READS;
	bool has_failed = !clean->has_worked && cf_target_is_alive(run->target);

	clean->failures += has_failed;
	clean->stops += has_failed && !err.code && outcome_of(read.report) == CF_CONSUMER_STOPS;
	snprintf(clean->error, sizeof clean->error, "it does not read %s: %.300s",
		 is_plain ? "a clean topic" : cf_batch_shape_text(clean->shape, batch),
		 err.code ? err.text : error_of(read.report, error));
	json_decref(read.job);
	json_decref(read.report);
	json_decref(trial);
}

/* Call with the lock held. Returns NULL if there is no memory. */
static struct clean_read *find_clean_read(struct cf_readers *readers, int client, struct cf_batch_shape shape)
{
	struct clean_read *clean = readers->clean;

	while (clean &&
	       (clean->client != client || clean->shape.codec != shape.codec || clean->shape.size != shape.size))
		clean = clean->next;
	if (!clean && (clean = malloc(sizeof *clean))) {
		*clean = (struct clean_read){.next = readers->clean, .client = client, .shape = shape};
		readers->clean = clean;
	}
	return clean;
}

/* Each call makes at most one try. */
static struct clean_read try_legal_batch(struct cf_readers *readers, struct cf_run *run, int client,
					 struct cf_batch_shape shape)
{
	pthread_mutex_lock(&readers->lock);
	struct clean_read *clean = find_clean_read(readers, client, shape);

	if (clean && !clean->has_worked && clean->failures < CLEAN_TRIES)
		read_clean_topic(readers, run, clean);
	struct clean_read result = clean ? *clean : (struct clean_read){.error = "out of memory"};

	pthread_mutex_unlock(&readers->lock);
	return result;
}

static struct clean_read check_client(struct cf_readers *readers, struct cf_run *run, int client)
{
	static const int needed[] = {KW_API_ListOffsets, KW_API_Fetch};
	struct clean_read spared = {0};

	for (size_t i = 0; i < sizeof needed / sizeof *needed; i++) {
		const struct cf_break *broken = cf_break_find(run->target->limits, needed[i], -1);

		if (!broken)
			continue;
		snprintf(spared.error, sizeof spared.error, "it needs %s, which does not work: see %s",
			 kw_api_name(needed[i]), broken->cause);
		return spared;
	}
	return try_legal_batch(readers, run, client, (struct cf_batch_shape){0});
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

static void report_unreadable_size(struct cf_run *run, const struct clean_read *legal)
{
	json_object_set_new(
		run->session.violations, CF_INVARIANTS ".large-records",
		json_pack("{s:s, s:s, s:o}", "api", "Fetch", "symptom", "large records cannot be read", "reason",
			  json_sprintf("%s reads small records, but %s", client_names[legal->client], legal->error)));
}

/* The outcome of a read that has ended without a plain record. */
static void judge_stop(struct cf_readers *readers, struct cf_run *run, const struct read *read)
{
	struct cf_batch_shape shape = cf_batch_shape_of(read->trial, run->target);
	struct clean_read legal = try_legal_batch(readers, run, read->client, shape);
	char error[CF_CONSUMER_ERROR_SIZE];

	if (!legal.has_worked)
		legal = try_legal_batch(readers, run, read->client, shape);
	if (legal.stops == CLEAN_TRIES && shape.size &&
	    try_legal_batch(readers, run, read->client, (struct cf_batch_shape){.codec = shape.codec}).has_worked)
		report_unreadable_size(run, &legal);
	cf_consumers_set(read->trial, client_names[read->client],
			 legal.has_worked ? CF_CONSUMER_STOPS : CF_CONSUMER_UNTESTED,
			 legal.has_worked ? error_of(read->report, error) : legal.error);
}

void cf_readers_consume(struct cf_readers *readers, struct cf_run *run, json_t *trials)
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
		char error[CF_CONSUMER_ERROR_SIZE];

		if (outcome == CF_CONSUMER_STOPS && is_broker_lost)
			cf_consumers_set(read->trial, client_names[read->client], CF_CONSUMER_UNTESTED,
					 "the broker stopped responding while the client was reading");
		else if (outcome == CF_CONSUMER_STOPS)
			judge_stop(readers, run, read);
		else
			cf_consumers_set(read->trial, client_names[read->client], outcome,
					 error_of(read->report, error));
		json_decref(read->job);
		json_decref(read->report);
	}
	free(pool.reads);
}
