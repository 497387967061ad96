#include "loadgen/measure/outages.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "loadgen/workload/clock.h"

bool lg_outages_init(struct lg_outages *outages, int32_t npartitions)
{
	*outages = (struct lg_outages){.npartitions = npartitions};
	outages->partitions = calloc((size_t)npartitions, sizeof *outages->partitions);
	return outages->partitions;
}

void lg_outages_fini(struct lg_outages *outages)
{
	free(outages->partitions);
}

/* Outages arrive in the order of their ends, so only the last ones can overlap a new one. */
void lg_outages_add(struct lg_outages *outages, int64_t from, int64_t to)
{
	while (outages->n > 0 && outages->v[outages->n - 1].to >= from) {
		const struct lg_outage *last = &outages->v[--outages->n];

		outages->total -= last->to - last->from;
		from = MIN(from, last->from);
	}
	if (outages->n == LG_OUTAGES_MAX)
		memmove(outages->v, outages->v + 1, (size_t)--outages->n * sizeof *outages->v);
	outages->v[outages->n++] = (struct lg_outage){from, to};
	outages->total += to - from;
}

void lg_outages_fail(struct lg_outages *outages, int32_t partition, int64_t since)
{
	struct lg_partition_health *health = &outages->partitions[partition];

	if (!health->failing_since && since >= health->acked_since)
		health->failing_since = MAX(since, health->last_ack);
}

static struct lg_throttle *throttle_of(struct lg_outages *outages, int32_t broker)
{
	return &outages->throttles[(uint32_t)broker % LG_THROTTLE_SLOTS];
}

void lg_outages_throttle(struct lg_outages *outages, int32_t broker, int64_t ns, int64_t now)
{
	struct lg_throttle *throttle = throttle_of(outages, broker);

	*throttle = (struct lg_throttle){.total = throttle->total + ns, .last = ns, .until = now + ns};
}

void lg_outages_ack(struct lg_outages *outages, int32_t partition, int32_t broker, int64_t since, int64_t now)
{
	struct lg_partition_health *health = &outages->partitions[partition];
	const struct lg_throttle *throttle = throttle_of(outages, broker);
	int64_t from = MAX(since, health->last_ack), running = throttle->until > now ? throttle->last : 0;
	int64_t throttled =
		!health->last_ack || broker == health->leader ? throttle->total - health->throttled : running;

	if (health->failing_since)
		lg_outages_add(outages, MIN(from, health->failing_since), now);
	else if (now - from > LG_SECOND + throttled)
		lg_outages_add(outages, from, now);
	*health = (struct lg_partition_health){.last_ack = now,
					       .acked_since = MAX(since, health->acked_since),
					       .leader = broker,
					       .throttled = throttle->total - running};
}

/* The last acknowledgement must fall into the second half of the wait, or the broker may have hung since. */
bool lg_outages_was_queued(const struct lg_outages *outages, int32_t partition, int64_t since, int64_t now)
{
	const struct lg_partition_health *health = &outages->partitions[partition];

	return !health->failing_since && health->acked_since <= since && health->last_ack > since + (now - since) / 2;
}

int64_t lg_outages_throttled_until(struct lg_outages *outages, int32_t partition, int64_t unknown)
{
	const struct lg_partition_health *health = &outages->partitions[partition];

	return health->last_ack ? throttle_of(outages, health->leader)->until : unknown;
}

bool lg_outages_close(struct lg_outages *outages, int64_t now)
{
	bool open = false;

	for (int32_t p = 0; p < outages->npartitions; p++) {
		open |= outages->partitions[p].failing_since != 0;
		lg_outages_ack(outages, p, outages->partitions[p].leader, now, now);
	}
	return open;
}
