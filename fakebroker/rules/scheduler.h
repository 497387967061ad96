/* Runs the cluster events of rules and of the scenario's timeline.
 *
 * An event may wait for the event loops, as stopping a broker does, so the scheduler has a thread of its own, which
 * starts with its first work. All functions are thread-safe.
 */
#ifndef KASSAY_FAKEBROKER_RULES_SCHEDULER_H
#define KASSAY_FAKEBROKER_RULES_SCHEDULER_H

#include "fakebroker/cluster/cluster.h"
#include "lib/text/json.h"

/* NULL without memory. */
struct fb_scheduler *fb_scheduler_new(struct fb_cluster *cluster);
/* Reads [{"atMs": N, EVENT: {...}}] before the start. Errors are in timeline. */
void fb_scheduler_read_timeline(struct fb_scheduler *scheduler, struct kt_arr *timeline);
/* The timeline counts from now, by the cluster's clock. */
void fb_scheduler_start(struct fb_scheduler *scheduler);
/* Waits for the running event and drops the others. Both accept NULL. */
void fb_scheduler_stop(struct fb_scheduler *scheduler);
void fb_scheduler_free(struct fb_scheduler *scheduler);

/* Queues an array of checked events and returns a ticket. When they are over, the scheduler wakes its own address. */
uint64_t fb_scheduler_submit(struct fb_scheduler *scheduler, json_t *events);
bool fb_scheduler_finished(struct fb_scheduler *scheduler, uint64_t ticket);
void fb_scheduler_clock_moved(struct fb_scheduler *scheduler);

/* Keeps events from running, for a caller that changes the cluster itself. */
void fb_scheduler_pause(struct fb_scheduler *scheduler);
void fb_scheduler_resume(struct fb_scheduler *scheduler);

struct fb_scheduler_status {
	size_t timeline_done, timeline_size, failed;
	char last_error[600];
};

struct fb_scheduler_status fb_scheduler_status(struct fb_scheduler *scheduler);

#endif
