/* Deletes a consumer group that loadgen created. */
#ifndef KASSAY_LOADGEN_GROUP_DELETION_H
#define KASSAY_LOADGEN_GROUP_DELETION_H

#include "lib/client/route.h"

struct lg_doomed_group {
	const char *id;
	const struct kw_str *members; /* that may still be in it */
	int nmembers;
	bool consumer_protocol;
};

/* Makes the members leave and deletes the group. A group that does not exist is no error. Tries at least once, and
 * until the deadline (ms of kc_now_ms()) while the coordinator is unavailable, also after a signal. */
int lg_group_delete(struct kc_cluster *cluster, const struct lg_doomed_group *group, int64_t deadline,
		    struct kt_err *err);

#endif
