/* Keeps librdkafka's queue short enough for its records to be sent before their timeout.
 *
 * The queue takes 100,000 records at once, and their timeout runs while they wait in it. A broker with a quota may need
 * minutes for them, so they would fail through no fault of its own. The backlog is therefore limited to one full batch
 * plus what the broker has acknowledged in the last seconds. A full backlog drains to half before more follows, or the
 * batches would become ever smaller.
 *
 * A load with a rate is held back only while it is throttled. No load is held back once the broker has stopped
 * acknowledging, so that an outage shows as it does in an application. The limit cannot foresee a sudden drop in the
 * broker's rate; lg_load_excuse() deals with the records that time out then. */
#ifndef KASSAY_LOADGEN_BACKLOG_H
#define KASSAY_LOADGEN_BACKLOG_H

#include "loadgen/measure/load.h"

struct lg_backlog {
	const struct lg_load *load;
	int64_t least;		    /* records that are always allowed */
	int64_t acked, progress_at; /* the last count, and when it was first seen */
	int64_t period_began, acked_before_period, acked_in_last_period;
	bool is_draining;
};

void lg_backlog_init(struct lg_backlog *backlog, const struct lg_load *load, int64_t now);
/* Whether the next record has to wait. From the sending thread. */
bool lg_backlog_is_full(struct lg_backlog *backlog, int64_t now);

#endif
