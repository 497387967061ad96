#include "loadgen/engine/reader_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"

enum { BATCH = 1000 };

/* ---- set-up ---- */

int lg_reader_new(const struct lg_reader_opts *opts, lg_ledger_of *ledger_of, void *arg, struct lg_reader **out,
		  struct kt_err *err)
{
	struct lg_reader *reader = calloc(1, sizeof *reader);

	*out = reader;
	if (!reader)
		return kt_fail(err, KT_ENOMEM, "out of memory while creating a consumer");
	reader->opts = *opts;
	reader->ledger_of = ledger_of;
	reader->arg = arg;
	pthread_mutex_init(&reader->lock, NULL);
	reader->ops = opts->engine == LG_WIRE ? &lg_wire_source : &lg_rdkafka_source;
	return kh_init_latency(&reader->latency, err);
}

int lg_reader_add(struct lg_reader *reader, const char *topic, int32_t npartitions, struct kt_err *err)
{
	struct lg_reader_topic *topics = realloc(reader->topics, (size_t)(reader->ntopics + 1) * sizeof *topics);
	struct lg_reader_topic *added;

	if (!topics)
		return kt_fail(err, KT_ENOMEM, "out of memory while subscribing to topic %s", topic);
	reader->topics = topics;
	added = &topics[reader->ntopics];
	*added = (struct lg_reader_topic){.name = topic, .id = lg_topic_id(topic), .npartitions = npartitions};
	added->partitions = calloc((size_t)npartitions, sizeof *added->partitions);
	reader->ntopics++;
	if (!added->partitions)
		return kt_fail(err, KT_ENOMEM, "out of memory while subscribing to %d partitions of topic %s",
			       (int)npartitions, topic);
	for (int32_t i = 0; i < npartitions; i++)
		added->partitions[i] = (struct lg_reader_partition){.topic = topic, .partition = i, .target = -1};
	return 0;
}

static struct lg_reader_partition *find(struct lg_reader *reader, const char *topic, int32_t partition)
{
	int t = 0;

	while (strcmp(reader->topics[t].name, topic) != 0)
		t++;
	return &reader->topics[t].partitions[partition];
}

void lg_reader_set_begin(struct lg_reader *reader, const char *topic, int32_t partition, int64_t begin)
{
	struct lg_reader_partition *at = find(reader, topic, partition);

	at->begin = at->position = begin;
}

/* ---- one record ---- */

void lg_reader_trouble(struct lg_reader *reader, struct lg_reader_partition *partition, const char *text)
{
	pthread_mutex_lock(&reader->lock);
	if (!partition->trouble[0])
		snprintf(partition->trouble, sizeof partition->trouble, "%s", text);
	kt_clean(partition->trouble);
	partition->given_up = partition->out_of_range || partition->bad_batches;
	pthread_mutex_unlock(&reader->lock);
}

static void note_damage(struct lg_reader_partition *partition, int64_t offset, const char *what)
{
	if (!partition->damage[0])
		snprintf(partition->damage, sizeof partition->damage, "offset %lld: %s", (long long)offset, what);
}

static void judge(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t offset,
		  const struct lg_received *received)
{
	char damage[LG_DAMAGE_TEXT];
	struct lg_ledger *ledger;
	struct lg_stamp stamp;
	enum lg_payload_state state = lg_record_check(received, reader->opts.run, &stamp, damage);

	if (state == LG_PAYLOAD_FOREIGN) {
		partition->foreign++;
		return;
	}
	ledger = reader->ledger_of ? reader->ledger_of(reader->arg, stamp.producer, received->topic) : NULL;
	if (state == LG_PAYLOAD_CORRUPT) {
		note_damage(partition, offset, damage);
		partition->corrupt++;
		partition->stray += !ledger;
		if (ledger)
			lg_ledger_see_corrupt(ledger, LG_LIVE, partition->partition, -1);
		return;
	}
	partition->copies += stamp.topic != received->topic;
	kh_record(&reader->latency, lg_wall() - stamp.intended);
	if (ledger)
		lg_ledger_see(ledger, LG_LIVE, partition->partition, stamp.sequence, offset);
	else if (!lg_streams_see(&reader->streams, &stamp, lg_source_offset(received->record, offset)))
		lg_reader_trouble(reader, partition, "out of memory");
}

void lg_reader_bad_batch(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t offset,
			 const char *why)
{
	note_damage(partition, offset, why);
	partition->bad_batches = 1;
	lg_reader_trouble(reader, partition, why);
}

void lg_reader_out_of_range(struct lg_reader *reader, struct lg_reader_partition *partition)
{
	char text[sizeof partition->trouble];

	snprintf(text, sizeof text, "OFFSET_OUT_OF_RANGE (%d) at offset %lld", KW_ERR_OFFSET_OUT_OF_RANGE,
		 (long long)partition->position);
	partition->out_of_range = true;
	lg_reader_trouble(reader, partition, text);
}

void lg_reader_move(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t position)
{
	pthread_mutex_lock(&reader->lock);
	partition->position = position;
	partition->finished = partition->target >= 0 && position >= partition->target;
	pthread_mutex_unlock(&reader->lock);
	atomic_store(&reader->advanced, lg_now());
}

void lg_reader_take(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t offset,
		    const struct lg_received *received)
{
	partition->records++;
	partition->last_record = offset + 1;
	partition->bytes += MAX(received->record->key.n, 0) + MAX(received->record->value.n, 0);
	judge(reader, partition, offset, received);
	atomic_fetch_add(&reader->records, 1);
	lg_reader_move(reader, partition, offset + 1);
}

/* ---- the thread ---- */

size_t lg_reader_allowance(const struct lg_reader *reader)
{
	size_t most = BATCH;
	double due;

	if (reader->opts.most > 0 && reader->opts.most - atomic_load(&reader->records) < BATCH)
		most = (size_t)(reader->opts.most - atomic_load(&reader->records));
	if (reader->opts.rate <= 0)
		return most;
	due = (double)(lg_now() - reader->began) / 1e9 * reader->opts.rate - (double)atomic_load(&reader->records);
	return due < 0 ? 0 : due > (double)most ? most : (size_t)due;
}

static void *read_on(void *arg)
{
	struct lg_reader *reader = arg;

	reader->began = lg_now();
	while (!atomic_load(&reader->done)) {
		if (lg_reader_allowance(reader) == 0)
			lg_pause(LG_MS);
		else
			reader->ops->poll(reader);
	}
	return NULL;
}

int lg_reader_start(struct lg_reader *reader, struct kt_err *err)
{
	atomic_store(&reader->advanced, lg_now());
	if (reader->ops->open(reader, err))
		return KT_EUSAGE;
	if (pthread_create(&reader->thread, NULL, read_on, reader))
		return kt_fail(err, KT_ESYS, "cannot start the consumer thread");
	reader->started = true;
	return 0;
}

void lg_reader_set_target(struct lg_reader *reader, const char *topic, int32_t partition, int64_t target)
{
	struct lg_reader_partition *at = find(reader, topic, partition);

	pthread_mutex_lock(&reader->lock);
	at->target = target;
	at->finished = at->position >= target && at->begin <= target;   /* behind the end the broker has to say so */
	pthread_mutex_unlock(&reader->lock);
}

static bool all_finished(struct lg_reader *reader, bool *trouble)
{
	bool all = true;

	if (reader->opts.most > 0 && atomic_load(&reader->records) >= reader->opts.most)
		return true;
	pthread_mutex_lock(&reader->lock);
	for (size_t i = 0; i < lg_reader_count(reader); i++) {
		const struct lg_reader_partition *partition = lg_reader_at(reader, i);
		/* During a run, librdkafka recovers from the other errors by itself. */
		bool stuck = partition->trouble[0] && (!reader->ledger_of || partition->given_up);

		all = all && (partition->finished || stuck);
		*trouble = *trouble || (stuck && !partition->finished);
	}
	pthread_mutex_unlock(&reader->lock);
	return all;
}

bool lg_reader_wait(struct lg_reader *reader, int idle_ms, bool stoppable)
{
	bool trouble = false;

	atomic_store(&reader->advanced, lg_now());
	while (!all_finished(reader, &trouble)) {
		if ((stoppable && lg_stopped()) ||
		    lg_now() - atomic_load(&reader->advanced) > idle_ms * LG_MS)
			return false;
		lg_pause(5 * LG_MS);
	}
	return !trouble;
}

void lg_reader_stop(struct lg_reader *reader)
{
	if (!reader->started)
		return;
	atomic_store(&reader->done, true);
	pthread_join(reader->thread, NULL);
	reader->started = false;
	reader->ops->close(reader);
	reader->source = NULL;
}

void lg_reader_free(struct lg_reader *reader)
{
	if (!reader)
		return;
	lg_reader_stop(reader);
	if (reader->source)
		reader->ops->close(reader);
	for (int t = 0; t < reader->ntopics; t++)
		free(reader->topics[t].partitions);
	free(reader->topics);
	lg_streams_fini(&reader->streams);
	kh_fini(&reader->latency);
	pthread_mutex_destroy(&reader->lock);
	free(reader);
}

/* ---- results ---- */

size_t lg_reader_count(const struct lg_reader *reader)
{
	size_t n = 0;

	for (int t = 0; t < reader->ntopics; t++)
		n += (size_t)reader->topics[t].npartitions;
	return n;
}

const struct lg_reader_partition *lg_reader_at(const struct lg_reader *reader, size_t i)
{
	int t = 0;

	while (i >= (size_t)reader->topics[t].npartitions)
		i -= (size_t)reader->topics[t++].npartitions;
	return &reader->topics[t].partitions[i];
}

int64_t lg_reader_records(const struct lg_reader *reader)
{
	return atomic_load(&reader->records);
}

const struct kh_hist *lg_reader_latency(const struct lg_reader *reader)
{
	return &reader->latency;
}

int64_t lg_reader_throttled(const struct lg_reader *reader)
{
	return reader->throttled;
}

struct lg_streams *lg_reader_streams(struct lg_reader *reader)
{
	return &reader->streams;
}
