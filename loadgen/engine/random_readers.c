#include "loadgen/engine/random_readers.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/client/task.h"
#include "loadgen/engine/fetcher.h"
#include "loadgen/workload/clock.h"

#define SEEK_INTERVAL (50 * LG_MS)

/* Size limits are the powers of two from 256 bytes to 1 MiB. */
enum { SMALLEST_FETCH = 256, FETCH_SIZES = 13 };
/* Every fourth seek goes to the last records, where transactions are still open. */
enum { RECENT_EVERY = 4, RECENT_OFFSETS = 100 };

/* One reader's request for one partition. */
struct probe {
	struct lg_load *load;
	int32_t partition;
	struct lg_fetched *fetched;
	struct lg_sighting next; /* its offset follows the last record that was received */
	int64_t acked_end;
};

struct lg_random_readers {
	struct lg_load *load;
	const struct lg_range *before;
	struct lg_task task;
	uint64_t random;
	struct lg_fetcher *fetchers[LG_RANDOM_READERS_MAX];
	struct probe probes[]; /* by reader and partition */
};

static void advance_to(struct probe *probe, int64_t offset)
{
	if (offset > probe->next.offset)
		lg_ledger_probe_gap(probe->load->ledger, probe->partition, probe->next, MIN(offset, probe->acked_end));
	probe->next.offset = offset;
}

static void report(struct probe *probe, int64_t sequence)
{
	probe->next.sequence = sequence;
	lg_ledger_probe(probe->load->ledger, probe->partition, probe->next);
}

static void on_damaged(void *arg, int64_t offset, const char *why)
{
	struct probe *probe = arg;

	(void)why;
	advance_to(probe, offset);
	report(probe, -1);
	probe->next.offset++;
}

static int on_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct probe *probe = arg;
	struct lg_received received = lg_received_in(probe->load->topic, probe->partition, batch, record);
	struct lg_stamp stamp;
	enum lg_payload_state state = lg_load_check_record(probe->load, &received, &stamp);

	advance_to(probe, offset);
	if (state != LG_PAYLOAD_FOREIGN)
		report(probe, state == LG_PAYLOAD_INTACT ? stamp.sequence : -1);
	probe->next.offset++;
	return 0;
}

/* A former leader that lags behind returns OFFSET_OUT_OF_RANGE, because the request has no leader epoch. */
static bool is_fatal(int code)
{
	return code && code != KW_ERR_OFFSET_OUT_OF_RANGE &&
	       !lg_allowed_has(&(struct lg_allowed){.retriable = true}, code);
}

static void on_fetched(void *probes, int32_t partition, const struct kw_FetchResponse_PartitionData *data)
{
	struct probe *probe = (struct probe *)probes + partition;

	probe->next.fetch_error = data->errorCode;
	if (is_fatal(data->errorCode) && !lg_allowed_has(&probe->load->phase->allowed, data->errorCode))
		advance_to(probe, probe->next.offset + 1);
	else
		advance_to(probe, probe->fetched->cursor.position);
	probe->load->counters.random_reads += !data->errorCode;
	probe->fetched->active = false;
}

static int64_t draw(struct lg_random_readers *readers, int64_t below)
{
	return (int64_t)(lg_random(&readers->random) % (uint64_t)below);
}

static void seek(struct lg_random_readers *readers, struct probe *probe)
{
	int64_t end = lg_ledger_acked_end(probe->load->ledger, probe->partition, false);
	int64_t span = end - readers->before[probe->partition].end, offset;

	if (probe->fetched->active || span <= 0)
		return;
	if (draw(readers, RECENT_EVERY) == 0)
		span = MIN(span, RECENT_OFFSETS);
	offset = end - 1 - draw(readers, span);
	probe->acked_end = end;
	probe->fetched->active = true;
	probe->fetched->max_bytes = SMALLEST_FETCH << draw(readers, FETCH_SIZES);
	probe->fetched->cursor =
		(struct lg_cursor){.position = offset, .arg = probe, .record = on_record, .damaged = on_damaged};
	probe->next = (struct lg_sighting){
		.offset = offset, .fetch_offset = offset, .fetch_bytes = probe->fetched->max_bytes};
}

static void read_until_cancelled(void *arg)
{
	struct lg_random_readers *readers = arg;
	int64_t n = readers->load->phase->random_readers, npartitions = readers->load->npartitions;

	while (!readers->task.cancelled) {
		int64_t until = lg_now() + SEEK_INTERVAL;

		for (int64_t i = 0; i < n; i++)
			seek(readers, &readers->probes[i * npartitions + draw(readers, npartitions)]);
		do
			lg_fetchers_poll(readers->fetchers, (size_t)n, until);
		while (lg_now() < until);
	}
}

int lg_random_readers_start(struct lg_load *load, const struct lg_range *before, struct lg_random_readers **out,
			    struct kt_err *err)
{
	size_t n = (size_t)load->phase->random_readers;
	struct lg_random_readers *readers;
	struct probe *probe;

	*out = NULL;
	if (n == 0)
		return 0;
	readers = *out = calloc(1, sizeof *readers + n * (size_t)load->npartitions * sizeof *probe);
	if (!readers)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	readers->load = load;
	readers->before = before;
	readers->random = lg_mix(load->seed, n, 0);
	probe = readers->probes;
	for (size_t i = 0; i < n; i++) {
		readers->fetchers[i] =
			lg_fetcher_new(load->plan, load->phase->topic, load->npartitions, on_fetched, probe);
		if (!readers->fetchers[i])
			return kt_fail(err, KT_ENOMEM, "out of memory");
		for (int32_t p = 0; p < load->npartitions; p++)
			*probe++ = (struct probe){
				.load = load, .partition = p, .fetched = &readers->fetchers[i]->partitions[p]};
	}
	lg_task_start(&readers->task, read_until_cancelled, readers, err);
	return err->code;
}

void lg_random_readers_end(struct lg_random_readers *readers)
{
	if (!readers)
		return;
	lg_task_end(&readers->task);
	for (int i = 0; i < LG_RANDOM_READERS_MAX; i++)
		lg_fetcher_free(readers->fetchers[i]);
	free(readers);
}
