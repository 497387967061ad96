/* Follows a consumer from the log start offset, as the Java client with check.crcs=true reads. The broker sends the
 * bytes from the located batch to the end of its segment or the fetch size; the consumer checks them and fetches again
 * after the last batch, even if an earlier one had higher offsets. Its position never goes back. Source: CompletedFetch
 * and FetchCollector. */
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "lib/logdir/steps.h"

enum { FETCH_BYTES = 1 << 20 }; /* the default of max.partition.fetch.bytes */

struct consumer {
	struct kw_partition *partition;
	int64_t position;
};

/* Whether a segment that is not sound covers any of these offsets. */
static bool touches_damage(const struct kw_partition *partition, int64_t first, int64_t last)
{
	KW_FOR_SEGMENTS (segment, partition) {
		const struct kw_scan *scan = &segment->scan;

		if (segment->base > last || kw_segment_limit(partition, segment) <= first)
			continue;
		if (segment->true_base != segment->base ||
		    (segment->index_is_wrong && !segment->recovered && scan->batches && first < scan->end &&
		     last >= scan->end - 1) ||
		    (segment->kept < segment->size && scan->ndamage && last >= scan->damage->first))
			return true;
		for (size_t i = 0; i < scan->ndamage; i++)
			if (scan->damage[i].first <= last && (scan->damage[i].next < 0 || scan->damage[i].next > first))
				return true;
	}
	return false;
}

static void advance(struct consumer *consumer, int64_t first, int64_t end)
{
	struct kw_partition *partition = consumer->partition;
	int64_t from = consumer->position, last = MIN(first, partition->end) - 1;

	if (from <= last && (kw_partition_misses(partition, from, last) || touches_damage(partition, from, last)))
		kw_report_consequence(&partition->report, KW_EFFECT_SKIP, from, last, "consumers will silently skip %s",
				      KW_OFFSETS(from, last));
	if (end > consumer->position)
		consumer->position = end;
}

static void pass_sound_segment(struct consumer *consumer, const struct kw_log_segment *segment)
{
	const struct kw_scan *scan = &segment->scan;

	for (size_t i = 0; i < scan->ngaps && i < KW_GAPS_KEPT; i++) {
		if (scan->gaps[i].first > segment->base)
			advance(consumer, segment->base, scan->gaps[i].first);
		advance(consumer, scan->gaps[i].last + 1, scan->gaps[i].last + 1);
	}
	advance(consumer, segment->base, scan->end);
}

/* Finds the end of the batches from *at on that the consumer accepts, and the offset after the last one. Returns why
 * it fails there, or NULL. */
static const char *check_response(struct kw_reader *reader, size_t *at, int64_t *next)
{
	struct kw_stored batch;

	for (size_t start = *at; *at - start < FETCH_BYTES; *at += batch.size) {
		enum kw_framing framing = kw_reader_frame(reader, *at, &batch);
		const uint8_t *p = *at + KW_E_BODY <= reader->size ? kw_reader_bytes(reader, *at, KW_E_BODY) : NULL;

		if (p && (int32_t)kw_rd32(p + KW_E_LENGTH) < KW_E_MIN_LENGTH)
			return "an invalid batch length";
		if (batch.magic < 0 || batch.magic > 2)
			return "an invalid magic byte";
		if (framing != KW_FRAMED || (*at > start && *at - start + batch.size > FETCH_BYTES))
			return NULL;
		if (!kw_reader_crc_matches(reader, &batch))
			return "a CRC error";
		*next = batch.last + 1;
	}
	return NULL;
}

/* Returns why the consumer fails, or NULL. *received becomes the offset after the highest in the response. */
static const char *read_response(struct consumer *consumer, const struct kw_location *location, int64_t *received)
{
	struct kw_reader *reader = kw_segment_reader(consumer->partition, location->segment);
	int64_t before = consumer->position, next = before;
	size_t end = location->batch.at;
	const char *failure = check_response(reader, &end, &next);
	struct kw_stored batch;

	for (size_t at = location->batch.at; at < end && kw_reader_frame(reader, at, &batch) == KW_FRAMED;
	     at += batch.size)
		advance(consumer, failure ? batch.first : MIN(batch.first, next), batch.last + 1);
	*received = consumer->position;
	if (!failure)
		consumer->position = MAX(before, next);
	return failure;
}

static void report_stall(const struct consumer *consumer, int64_t received)
{
	struct kw_report *report = &consumer->partition->report;
	int64_t at = consumer->position;

	if (received > at)
		kw_report_consequence(report, KW_EFFECT_STALL, at, at,
				      "Java consumers will stall at offset %" PRId64 " and receive %s repeatedly, "
				      "because a later batch in the segment has lower offsets",
				      at, KW_OFFSETS(at, MIN(received, consumer->partition->end) - 1));
	else
		kw_report_consequence(report, KW_EFFECT_STALL, at, at,
				      "consumers will stall at offset %" PRId64 " without an error", at);
}

static void follow_consumer(struct kw_partition *partition)
{
	struct consumer consumer = {.partition = partition, .position = partition->start};
	const char *failure = NULL;

	while (consumer.position < partition->end && !partition->err->code) {
		int64_t before = consumer.position, received = before;
		struct kw_location location = kw_partition_locate(partition, before);

		if (location.error)
			failure = location.error == KW_ERR_CORRUPT_MESSAGE ? "CORRUPT_MESSAGE from the broker"
									   : "UNKNOWN_SERVER_ERROR from the broker";
		else if (location.segment && kw_segment_is_sound(location.segment))
			pass_sound_segment(&consumer, location.segment);
		else if (location.segment)
			failure = read_response(&consumer, &location, &received);
		if (failure)
			break;
		if (consumer.position > before)
			continue;
		/* Compaction can leave nothing between the last batch and an empty active segment. */
		if (partition->report.nfindings)
			report_stall(&consumer, received);
		return;
	}
	if (!failure && consumer.position > partition->end)
		failure = "OFFSET_OUT_OF_RANGE, because a batch header has an offset beyond the log end offset, "
			  "and the Java client takes its next fetch offset from that header";
	if (failure)
		kw_report_consequence(&partition->report, KW_EFFECT_FAIL, consumer.position, consumer.position,
				      "consumers will fail at offset %" PRId64 " with %s", consumer.position, failure);
}

/* ---- consumers that begin elsewhere ---- */

static void find_unreadable(struct kw_partition *partition, const struct kw_log_segment *segment)
{
	int64_t limit = kw_segment_limit(partition, segment), end = limit < partition->end ? limit : partition->end;
	int64_t offset = segment->base > partition->start ? segment->base : partition->start;

	for (int64_t last; offset < end && !partition->err->code; offset = last + 1) {
		struct kw_location location = kw_segment_search(partition, segment, offset);
		struct kw_unreadable *before =
			partition->nunreadable ? &partition->unreadable[partition->nunreadable - 1] : NULL;

		last = location.same_until < end ? location.same_until : end - 1;
		if (before && before->last == offset - 1 && before->error == location.error)
			before->last = last;
		else if (location.error)
			KW_APPEND(partition->err, partition->unreadable, partition->nunreadable,
				  partition->unreadable_cap, (struct kw_unreadable){offset, last, location.error});
	}
}

static void report_disorder(struct kw_partition *partition, const struct kw_log_segment *segment)
{
	struct kw_stored batch;

	for (size_t i = 0; i < segment->scan.ndamage; i++) {
		const struct kw_damage *damage = &segment->scan.damage[i];

		if ((damage->kind == KW_DAMAGE_OFFSET || damage->kind == KW_DAMAGE_ORDER) &&
		    damage->at < segment->kept &&
		    kw_reader_frame(kw_segment_reader(partition, segment), damage->at, &batch) == KW_FRAMED)
			kw_report_consequence(&partition->report, KW_EFFECT_DISORDER, batch.first, batch.last,
					      "Kafka will serve records out of order: offset %" PRId64 " is followed "
					      "by offset %" PRId64 "; librdkafka can deliver these records twice or "
					      "with wrong offsets",
					      damage->first - 1, batch.first);
	}
}

void kw_step_consume(struct kw_partition *partition)
{
	follow_consumer(partition);
	KW_FOR_SEGMENTS (segment, partition)
		if (!segment->removed)
			report_disorder(partition, segment);
	KW_FOR_SEGMENTS (segment, partition)
		if (!segment->removed && !segment->recovered && !kw_segment_is_sound(segment))
			find_unreadable(partition, segment);
	for (size_t i = 0; i < partition->nunreadable; i++) {
		const struct kw_unreadable *range = &partition->unreadable[i];

		kw_report_consequence(&partition->report, KW_EFFECT_SEEK, range->first, range->last,
				      "a fetch that begins at %s will fail", KW_OFFSETS(range->first, range->last));
	}
	KW_FOR_SEGMENTS (segment, partition)
		if (!segment->removed && !segment->recovered && segment->index_is_wrong &&
		    (!partition->report.nconsequences || partition->report.consequences->effect == KW_EFFECT_SEEK))
			kw_report_consequence(&partition->report, KW_EFFECT_SEEK, segment->base, segment->scan.end - 1,
					      "consumers that begin a fetch within %s can fail or skip records",
					      KW_OFFSETS(segment->base, segment->scan.end - 1));
}
