/* Periods in which at least one partition accepted no writes.
 *
 * A partition is unavailable from a failed write until its next acknowledgement, and while a write waits for more than
 * a second in which the partition acknowledges nothing, beyond the time for which its leader throttles the client. A
 * failure does not count once a later write has been acknowledged, as when a request to a former leader times out.
 * Times are ns of lg_now(). Not thread-safe. */
#ifndef KASSAY_LOADGEN_OUTAGES_H
#define KASSAY_LOADGEN_OUTAGES_H

#include <stdbool.h>
#include <stdint.h>

enum { LG_OUTAGES_MAX = 256, LG_THROTTLE_SLOTS = 256 };
/* A longer throttle is not waited for, so that a wrong value cannot block the run. */
enum { LG_THROTTLE_MAX_MS = 300000 };

struct lg_outages {
	int32_t npartitions;
	struct lg_partition_health {
		int64_t last_ack, failing_since; /* 0: none */
		int64_t acked_since;		 /* when the newest acknowledged write began to wait */
		int32_t leader;			 /* that acknowledged it */
		int64_t throttled;		 /* of that broker's total, the part that was over by then */
	} * partitions;
	struct lg_throttle {
		int64_t total;		    /* time that the claims before the last one explain */
		int64_t last, until;	    /* the last claim, and its end */
		int64_t test_from, test_to; /* a claimed period in which no new write should get through */
		bool is_ignored;	    /* one did */
	} throttles[LG_THROTTLE_SLOTS];	    /* by broker id; on a larger cluster, brokers share a slot */
	int64_t total;
	int n; /* the latest outages, disjoint and in order */
	struct lg_outage {
		int64_t from, to;
	} v[LG_OUTAGES_MAX];
};

bool lg_outages_init(struct lg_outages *outages, int32_t npartitions);
void lg_outages_fini(struct lg_outages *outages);
/* A write that had been waiting since `since` failed, or was acknowledged. */
void lg_outages_fail(struct lg_outages *outages, int32_t partition, int64_t since);
void lg_outages_ack(struct lg_outages *outages, int32_t partition, int32_t broker, int64_t since, int64_t now);
/* A response has this throttle time. Call it before lg_outages_ack() for that response. */
void lg_outages_throttle(struct lg_outages *outages, int32_t broker, int64_t ns, int64_t now);
/* Whether a write that has waited since then was still behind earlier ones, which the partition was acknowledging. */
bool lg_outages_was_queued(const struct lg_outages *outages, int32_t partition, int64_t since, int64_t now);
/* The end of the last throttle by the partition's leader, or `unknown` before the partition's first acknowledgement. */
int64_t lg_outages_throttled_until(struct lg_outages *outages, int32_t partition, int64_t unknown);
/* A period that has just ended. */
void lg_outages_add(struct lg_outages *outages, int64_t from, int64_t to);
/* Ends the outages that last until the end of the phase, and returns true if there was one. */
bool lg_outages_close(struct lg_outages *outages, int64_t now);

#endif
