/* A reader's records from loadgen's own Fetch requests, with one fetcher per topic. */
#include <stdlib.h>

#include "lib/wire/errors.h"
#include "loadgen/engine/fetcher.h"
#include "loadgen/engine/reader_source.h"
#include "loadgen/workload/clock.h"

#define WAIT (50 * LG_MS)

/* The argument of a partition's callbacks. */
struct link {
	struct lg_reader *reader;
	struct lg_reader_partition *partition;
	struct lg_fetched *fetched;
	uint32_t topic;
};

struct consumer {
	struct link *links; /* of all partitions, topic by topic */
	struct lg_fetcher *fetchers[];
};

static int on_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	const struct link *link = arg;
	struct lg_received received = lg_received_in(link->topic, link->partition->partition, batch, record);

	while (lg_reader_allowance(link->reader) == 0 && !link->reader->done)
		lg_pause(LG_MS);
	if (link->reader->done || link->partition->bad_batches)
		return LG_CURSOR_FULL;
	lg_reader_take(link->reader, link->partition, offset, &received);
	return 0;
}

static void on_damaged(void *arg, int64_t offset, const char *why)
{
	const struct link *link = arg;

	lg_reader_bad_batch(link->reader, link->partition, offset, why);
}

static void on_fetched(void *links, int32_t index, const struct kw_FetchResponse_PartitionData *data)
{
	const struct link *link = (struct link *)links + index;
	struct lg_reader_partition *partition = link->partition;

	if (data->errorCode == KW_ERR_OFFSET_OUT_OF_RANGE)
		lg_reader_out_of_range(link->reader, partition);
	else if (data->errorCode && !lg_allowed_has(&(struct lg_allowed){.retriable = true}, data->errorCode))
		lg_reader_trouble(link->reader, partition, kw_error_name(data->errorCode));
	else if (!partition->bad_batches && link->fetched->cursor.position > partition->position)
		lg_reader_move(link->reader, partition, link->fetched->cursor.position);
	link->fetched->active = !partition->given_up;
}

static int open_consumer(struct lg_reader *reader, struct kt_err *err)
{
	struct consumer *consumer = calloc(1, sizeof *consumer + (size_t)reader->ntopics * sizeof(struct lg_fetcher *));
	struct link *link = consumer ? calloc(lg_reader_count(reader), sizeof *link) : NULL;

	reader->source = consumer;
	if (!link)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	consumer->links = link;
	for (int t = 0; t < reader->ntopics; t++) {
		const struct lg_reader_topic *topic = &reader->topics[t];

		consumer->fetchers[t] =
			lg_fetcher_new(reader->opts.plan, topic->name, topic->npartitions, on_fetched, link);
		if (!consumer->fetchers[t])
			return kt_fail(err, KT_ENOMEM, "out of memory");
		for (int32_t p = 0; p < topic->npartitions; p++, link++) {
			*link = (struct link){reader, &topic->partitions[p], &consumer->fetchers[t]->partitions[p],
					      topic->id};
			link->fetched->active = true;
			link->fetched->cursor = (struct lg_cursor){.position = link->partition->begin,
								   .arg = link,
								   .record = on_record,
								   .damaged = on_damaged};
		}
	}
	return 0;
}

static void poll_consumer(struct lg_reader *reader)
{
	const struct consumer *consumer = reader->source;
	int64_t throttled = 0;

	lg_fetchers_poll(consumer->fetchers, (size_t)reader->ntopics, lg_now() + WAIT);
	for (int t = 0; t < reader->ntopics; t++)
		throttled += consumer->fetchers[t]->throttled;
	reader->throttled = throttled;
}

static void close_consumer(struct lg_reader *reader)
{
	struct consumer *consumer = reader->source;

	for (int t = 0; t < reader->ntopics; t++)
		lg_fetcher_free(consumer->fetchers[t]);
	free(consumer->links);
	free(consumer);
}

const struct lg_source_ops lg_wire_source = {open_consumer, poll_consumer, close_consumer};
