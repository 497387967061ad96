/* A consumer group that reads the records of one phase, and optionally copies them to another topic in transactions.
 *
 * Members are threads that speak the protocol themselves (member.c), so that they connect wherever the wire engine does
 * and can die between any two requests. A supervisor (consumer_group.c) starts, stops, kills and freezes them. They
 * report to a shared history (history.c), which final_check.c compares with the logs after the run. */
#ifndef KASSAY_LOADGEN_CONSUMER_GROUP_H
#define KASSAY_LOADGEN_CONSUMER_GROUP_H

#include <stdatomic.h>

#include "loadgen/group/history.h"
#include "loadgen/measure/load.h"

/* The ids of so many of the last members are kept, in case one could not leave. */
enum { LG_FORMER_MEMBERS = LG_GROUP_MEMBERS_MAX + 2, LG_MEMBER_ID_SIZE = 512 };

struct lg_consumer_group {
	const struct lg_load *load;
	const struct lg_group_spec *spec;
	enum lg_group_role role;
	char id[256];
	struct lg_history history;
	struct lg_range *target; /* LG_COPY: the partitions of the copy before the run */
	int32_t ntarget;
	json_t *duplicated;	   /* after the check: the ranges of the copies that a later one repeats; may be NULL */
	_Atomic int64_t quit_at;   /* when the members were told to leave; 0: not yet */
	atomic_int changes;	   /* of members, begun so far */
	_Atomic int64_t throttled; /* Fetch responses to the members that have ended */
	atomic_bool draining;
	bool started, checked;
	pthread_t supervisor;
	char former[LG_FORMER_MEMBERS][LG_MEMBER_ID_SIZE];
	int nformer;
};

/* Checks that the cluster has the APIs and the target topic. `before` is the phase's topic before the run.
 * lg_consumer_group_free() may be called whatever the outcome. */
int lg_consumer_group_new(const struct lg_load *load, enum lg_group_role role, const struct lg_range *before,
			  struct lg_consumer_group **out, struct kt_err *err);
void lg_consumer_group_free(struct lg_consumer_group *group);

/* Starts the members. A failure is kept in history.failure. */
void lg_consumer_group_start(struct lg_consumer_group *group);
/* After the phase: tells the group to stop once it has committed all acknowledged records, and has recovered
 * from the last change of members. */
void lg_consumer_group_drain(struct lg_consumer_group *group);
void lg_consumer_group_join(struct lg_consumer_group *group);
/* After the run: compares the history with the committed offsets and the logs. With `compacted`,
 * records may have left the phase's topic. Fails if the check is incomplete. */
int lg_consumer_group_check(struct lg_consumer_group *group, bool compacted, struct kt_err *err);
int lg_consumer_group_delete(const struct lg_consumer_group *group, struct kt_err *err);

/* Tells the copies of different groups apart. */
static inline uint64_t lg_consumer_group_tag(const struct lg_consumer_group *group)
{
	return group->load->run + group->load->number;
}

#endif
