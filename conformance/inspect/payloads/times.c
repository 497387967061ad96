/* The limits are fixed dates, so that the same data always gets the same note. A present time in another unit is far
 * outside them. A clock that is wrong by some years shows only in the range. */
#include "conformance/inspect/payloads/times.h"

#include <inttypes.h>
#include <sys/param.h>

#include "conformance/inspect/tree.h"

#define YEAR_1980 INT64_C(315532800000)
#define YEAR_2100 INT64_C(4102444800000)
#define YEAR_10000 INT64_C(253402300800000)

enum { MS = 1000, PARTITION_TEXT_SIZE = sizeof " of partition 2147483647" };

static bool is_plausible(int64_t timestamp)
{
	return timestamp >= YEAR_1980 && timestamp < YEAR_2100;
}

static const char *mistake_of(int64_t timestamp)
{
	if (timestamp == KW_NO_TIMESTAMP || timestamp == 0)
		return "set none";
	if (timestamp >= YEAR_1980 / MS && timestamp < YEAR_2100 / MS)
		return "gave seconds instead of milliseconds";
	if (is_plausible(timestamp / MS))
		return "gave microseconds instead of milliseconds";
	if (is_plausible(timestamp / MS / MS))
		return "gave nanoseconds instead of milliseconds";
	return "has a wrong clock, or gave another number";
}

static const char *effect_of(int64_t timestamp)
{
	if (timestamp < 0)
		return "By default, Kafka Streams fails on such a record";
	if (timestamp < YEAR_1980)
		return "Retention by time deletes a segment of such records at its next check";
	return "Retention by time does not delete a segment with such a record";
}

const char *cf_timestamp_text(int64_t timestamp, char text[CF_TIME_SIZE])
{
	if (timestamp >= 0 && timestamp < YEAR_10000)
		cf_time_text(timestamp, MS, text, CF_TIME_SIZE);
	else
		snprintf(text, CF_TIME_SIZE, "%" PRId64, timestamp);
	return text;
}

static const char *partition_text(int32_t partition, char text[PARTITION_TEXT_SIZE])
{
	if (partition < 0)
		return "";
	snprintf(text, PARTITION_TEXT_SIZE, " of partition %d", partition);
	return text;
}

void cf_times_add_fault(struct cf_times *times, const struct kw_fault *fault, int32_t partition, int64_t offset)
{
	char place[PARTITION_TEXT_SIZE];

	if (!*times->batch_note)
		snprintf(times->batch_note, sizeof times->batch_note, "in the batch at offset %" PRId64 "%s, %s; %s",
			 offset, partition_text(partition, place), fault->text, kw_harm_text(fault->harm));
}

void cf_times_add(struct cf_times *times, const struct kw_item *item, int32_t partition, bool is_stored)
{
	char date[CF_TIME_SIZE], place[PARTITION_TEXT_SIZE];
	int64_t timestamp = item->timestamp;

	if (timestamp != KW_NO_TIMESTAMP) {
		times->earliest = times->has_range ? MIN(times->earliest, timestamp) : timestamp;
		times->latest = times->has_range ? MAX(times->latest, timestamp) : timestamp;
		times->has_range = true;
	}
	if (is_plausible(timestamp) || item->magic == 0 || *times->note)
		return;
	snprintf(times->note, sizeof times->note,
		 "%s %" PRId64 "%s has the timestamp %s, so its producer probably %s. %s",
		 is_stored ? "the record at offset" : "in a produced batch, record", item->offset,
		 partition_text(partition, place), cf_timestamp_text(timestamp, date), mistake_of(timestamp),
		 effect_of(timestamp));
}
