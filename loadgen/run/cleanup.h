/* Which records a topic's cleanup policy allows a broker to remove. */
#ifndef KASSAY_LOADGEN_CLEANUP_H
#define KASSAY_LOADGEN_CLEANUP_H

#include "loadgen/workload/plan.h"

/* The union of all settings that the topic is known to have had during the run. All zero removes nothing. */
struct lg_cleanup {
	bool described; /* DescribeConfigs succeeded at least once */
	bool compacts, deletes, by_size, by_time;
	bool append_time; /* the broker may replace timestamps */
	bool has_lag;
	int64_t compaction_lag_ms;
	int64_t retention_ms, retention_bytes;
};

/* Adds the topic's current configs, and the values that the plan's steps set. */
void lg_cleanup_update(struct lg_cleanup *cleanup, const struct lg_plan *plan, const char *topic);
/* Can retention, or a fakebroker's memory limit, have removed records that are at most age_ms old from a log that now
 * starts at log_start and had log_bytes before compaction? */
bool lg_cleanup_explains(const struct lg_cleanup *cleanup, const struct lg_plan *plan, const char *topic,
			 int32_t partition, int64_t log_start, int64_t age_ms, int64_t log_bytes);

#endif
