/* What a workload's groups receive: verifies the records, and watches each partition's progress.
 *
 * A consumer may get a record before its producer has the acknowledgement, and cannot know why an offset has no record.
 * So the ledger keeps the offsets that a group has passed over, and the final read shows whether they hold one.
 *
 * A partition has an outage while records wait for its group, and the group gets none. The end of a load gives the
 * groups time to catch up. A group that is then still making progress is only behind; one that is not has starved. */
#include <sys/param.h>

#include "loadgen/engine/cursor.h"
#include "loadgen/traffic/internal.h"

#define CATCH_UP (5 * LG_SECOND)
#define PATIENCE (4 * LG_SECOND)
/* Longer than a request's timeout, which is the proof that a silent broker withholds records. */
#define PATIENCE_WITHOUT_PROOF (LG_RETRY_LIMIT + 2 * LG_SECOND)

#define FOR_READINGS(group, reading, traffic)                                         \
	for (struct lg_group *group = (traffic)->groups;                              \
	     group < (traffic)->groups + (traffic)->workload->totals.groups; group++) \
		for (struct lg_reading *reading = group->readings;                    \
		     group->class->reads && reading < group->readings + lg_group_readings(group); reading++)

bool lg_group_is_reading(const struct lg_traffic *traffic, const struct lg_group *group, int64_t now)
{
	if (!group->class->reads || traffic->stage != LG_RUNNING)
		return group->class->reads && traffic->stage == LG_DRAINING;
	return !traffic->load || (double)(now - traffic->load->started) >= group->class->delay * 1e9;
}

/* Another worker's open transaction may hide this one's records. */
int64_t lg_reading_visible_end(const struct lg_traffic *traffic, const struct lg_group *group,
			       const struct lg_reading *reading)
{
	const struct lg_slot *slot = &traffic->slots[reading->slot];

	if (!group->class->reads_committed)
		return MAX(reading->reported_end, slot->replicated_end);
	return MAX(reading->reported_end, traffic->workload->is_shared ? 0 : slot->stable_end);
}

/* ---- records ---- */

struct visit {
	struct lg_traffic *traffic;
	const struct lg_group *group;
	int32_t slot;
	struct lg_cursor cursor;
	int64_t expected, markers; /* the offset after the last record, and the cursor's markers at that time */
	int64_t now;		   /* ns since 1970 */
	bool lacks_memory;
};

/* Markers have offsets too. */
static void pass_to(struct visit *visit, int64_t offset)
{
	struct lg_load *load = visit->traffic->load;

	if (offset - visit->expected > visit->cursor.markers - visit->markers && load->plan->verify)
		visit->lacks_memory |= !lg_ledger_skip(load->ledger, visit->slot, visit->expected, offset);
	visit->markers = visit->cursor.markers;
}

static void on_damaged(void *arg, int64_t offset, const char *why)
{
	struct visit *visit = arg;
	struct lg_load *load = visit->traffic->load;
	char text[sizeof load->event];

	pass_to(visit, offset);
	visit->expected = offset + 1;
	if (!load->plan->verify)
		return;
	snprintf(text, sizeof text, "a consumer of %s-%d got a corrupt record at offset %lld: %s",
		 lg_load_topic(load, visit->slot), lg_load_partition(load, visit->slot), (long long)offset, why);
	lg_load_event(load, text);
	lg_ledger_see_corrupt(load->ledger, LG_LIVE, visit->slot, -1);
}

/* Only loadgen writes to the topics, so a record without an intact stamp is corrupt. Those of other workers have no
 * entry in this ledger, and a consumer that reads uncommitted records may get any of a transaction. */
static int on_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct visit *visit = arg;
	struct lg_load *load = visit->traffic->load;
	const struct lg_load_slot *slot = &load->slots[visit->slot];
	struct lg_received received = lg_received_in(slot->topic_id, slot->partition, batch, record);
	char damage[LG_DAMAGE_TEXT] = LG_NOT_SENT_TEXT;
	struct lg_stamp stamp;

	if (lg_record_check(&received, visit->traffic->workload->is_shared ? 0 : load->run, &stamp, damage) !=
	    LG_PAYLOAD_INTACT) {
		on_damaged(visit, offset, damage);
		return 0;
	}
	pass_to(visit, offset);
	visit->expected = offset + 1;
	visit->group->readers->records++;
	kh_record(&visit->group->readers->end_to_end, visit->now - stamp.intended);
	if (load->plan->verify && stamp.run == load->run &&
	    (visit->group->class->reads_committed || !(batch->attributes & KW_A_TRANSACTIONAL)))
		lg_ledger_consume(load->ledger, visit->slot, stamp.sequence, offset);
	return 0;
}

/* The offset after the last whole batch. */
static int64_t skim(const struct kw_FetchResponse_PartitionData *data, int64_t position)
{
	struct kw_batch batch;

	for (size_t at = 0; kw_batch_parse(data->records.p + at, (size_t)data->records.n - at, &batch, NULL) == 0;
	     at += batch.size)
		position = MAX(position, MIN(batch.baseOffset, LG_OFFSET_MAX) + batch.lastOffsetDelta + 1);
	return position;
}

/* A fetch may take its wait, and a second more. */
static void advance(const struct lg_group *group, struct lg_reading *reading, int64_t position, int64_t now)
{
	if (position <= reading->position)
		return;
	if (reading->stalled_since && now - reading->stalled_since > LG_SECOND + group->class->max_wait_ms * LG_MS)
		lg_outages_add(group->readers->outages, reading->stalled_since, now);
	reading->position = position;
	reading->progressed_at = now;
	reading->stalled_since = 0;
	reading->fruitless = 0;
}

int lg_reading_take(struct lg_traffic *traffic, const struct lg_group *group, struct lg_reading *reading,
		    const struct kw_FetchResponse_PartitionData *data, int64_t now, struct kt_err *err)
{
	int64_t end = group->class->reads_committed ? data->lastStableOffset : data->highWatermark;
	struct visit visit = {traffic, group, reading->slot, .expected = reading->position};

	reading->reported_end = MAX(reading->reported_end, MIN(end, LG_OFFSET_MAX));
	if (data->records.n <= 0)
		return 0;
	group->readers->bytes += data->records.n;
	if (!traffic->load) {
		advance(group, reading, skim(data, reading->position), now);
		return 0;
	}
	visit.now = now + traffic->load->wall_offset;
	visit.cursor = (struct lg_cursor){.position = reading->position,
					  .log_end = MIN(data->highWatermark, LG_OFFSET_MAX),
					  .arg = &visit,
					  .record = on_record,
					  .damaged = on_damaged};
	lg_cursor_read(&visit.cursor, data, err);
	pass_to(&visit, visit.cursor.position);
	advance(group, reading, visit.cursor.position, now);
	return visit.lacks_memory ? kt_fail(err, KT_ENOMEM, "out of memory for tracking records") : err->code;
}

int lg_reading_skip(struct lg_traffic *traffic, const struct lg_group *group, struct lg_reading *reading,
		    int64_t position, struct kt_err *err)
{
	position = MIN(position, LG_OFFSET_MAX);
	if (traffic->load && position > reading->position &&
	    !lg_ledger_skip(traffic->load->ledger, reading->slot, reading->position, position))
		return kt_fail(err, KT_ENOMEM, "out of memory for tracking records");
	advance(group, reading, position, lg_now());
	return 0;
}

/* ---- progress ---- */

void lg_reading_withhold(struct lg_reading *reading, int32_t node, int n, int64_t now)
{
	if (reading->fruitless == 0 || node != reading->withheld_by) {
		reading->fruitless = 0;
		reading->withheld_by = node;
		reading->withheld_at = now;
	}
	reading->fruitless += n;
}

/* What a former leader did proves nothing. */
static bool is_withheld(const struct lg_traffic *traffic, const struct lg_reading *reading)
{
	return reading->fruitless >= LG_FRUITLESS_PROOF && reading->withheld_by == traffic->slots[reading->slot].leader;
}

/* Until the drain, open transactions may hide records. */
static bool has_records_waiting(const struct lg_traffic *traffic, const struct lg_group *group,
				const struct lg_reading *reading)
{
	return reading->position < (group->class->reads_committed && traffic->stage == LG_RUNNING
					    ? lg_reading_visible_end(traffic, group, reading)
					    : lg_reading_end(traffic, reading));
}

/* A member that waits for its next fetch, or for the end of a throttle, has no outage. */
static void review(const struct lg_traffic *traffic, const struct lg_group *group, struct lg_reading *reading,
		   int64_t now)
{
	bool is_resting = traffic->stage == LG_RUNNING && group->class->fetch_interval > 0 && reading->owner &&
			  traffic->roles.leaders[reading->slot] >= 0 && reading->fruitless == 0 &&
			  !(reading->session && reading->session->is_pending);

	if (is_resting || !lg_group_is_reading(traffic, group, now) ||
	    (reading->session && now < reading->session->throttled_until) ||
	    !has_records_waiting(traffic, group, reading))
		reading->stalled_since = 0;
	else if (!reading->stalled_since)
		reading->stalled_since = now;
}

void lg_readings_review(struct lg_traffic *traffic, int64_t now)
{
	int64_t lag = 0;

	for (int c = 0; c < traffic->workload->nconsumers; c++)
		traffic->readers[c].lag = 0;
	FOR_READINGS(group, reading, traffic)
	{
		review(traffic, group, reading, now);
		group->readers->lag += MAX(lg_reading_end(traffic, reading) - reading->position, 0);
	}
	for (struct lg_readers *readers = traffic->readers; readers < traffic->readers + traffic->workload->nconsumers;
	     readers++) {
		readers->max_lag = MAX(readers->max_lag, readers->lag);
		lag += readers->lag;
	}
	traffic->load->lag = lag;
}

static bool is_starving(const struct lg_reading *reading, int64_t since)
{
	return reading->stalled_since && (reading->progressed_at < since || reading->fruitless > 0);
}

/* When a starving partition has had enough time. */
static int64_t end_of_patience(const struct lg_traffic *traffic, const struct lg_reading *reading, int64_t since)
{
	double given = traffic->load->phase->drain_timeout;

	since = MAX(since, reading->stalled_since);
	if (given > 0)
		return since + (int64_t)(given * 1e9);
	if (!is_withheld(traffic, reading))
		return since + PATIENCE_WITHOUT_PROOF;
	return MIN(MAX(since, reading->withheld_at), since + PATIENCE_WITHOUT_PROOF) + PATIENCE;
}

bool lg_readings_are_pending(struct lg_traffic *traffic, int64_t since, int64_t now)
{
	bool may_catch_up = now - since < MAX(CATCH_UP, (since - traffic->load->started) / 10);

	lg_readings_review(traffic, now);
	FOR_READINGS(group, reading, traffic)
	if (is_starving(reading, since) ? now < end_of_patience(traffic, reading, since)
					: may_catch_up && reading->position < lg_reading_end(traffic, reading))
		return true;
	return false;
}

/* A partition that accepts no writes either is left to the load's own outages. */
void lg_readings_conclude(struct lg_traffic *traffic, int64_t since, int64_t now)
{
	struct lg_load *load = traffic->load;

	FOR_READINGS(group, reading, traffic)
	{
		bool is_proven =
			is_withheld(traffic, reading) && !load->outages.partitions[reading->slot].failing_since;

		if (!is_starving(reading, since))
			continue;
		lg_outages_add(group->readers->outages, reading->stalled_since, now);
		if (is_proven ? load->starved++ == 0 : !load->starvation[0])
			snprintf(load->starvation, sizeof load->starvation,
				 "group %.200s got no record of %.200s-%d from offset %lld for the last %.1f s",
				 group->id, lg_load_topic(load, reading->slot), lg_load_partition(load, reading->slot),
				 (long long)reading->position, (double)(now - reading->stalled_since) / 1e9);
	}
}
