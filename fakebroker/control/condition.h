/* What POST /v1/wait waits for. */
#ifndef KASSAY_FAKEBROKER_CONTROL_CONDITION_H
#define KASSAY_FAKEBROKER_CONTROL_CONDITION_H

#include "fakebroker/request/recorder_json.h"
#include "lib/text/json.h"

enum fb_condition_kind {
	FB_AWAIT_REQUESTS,
	FB_AWAIT_HITS,
	FB_AWAIT_HELD,
	FB_AWAIT_COMMIT,
	FB_AWAIT_GROUP,
	FB_AWAIT_END_OFFSET,
	FB_AWAIT_TIMELINE,
	FB_AWAIT_SYNC
};

/* Strings point into the JSON that it was read from. */
struct fb_condition {
	enum fb_condition_kind kind;
	int64_t count; /* the least number or offset that meets it; of a group, the epoch */
	const char *rule, *group, *topic, *state;
	int partition, members;
	struct fb_record_filter filter;
	/* As last observed: */
	int64_t actual;
	const char *actual_state;
	int actual_members;
};

/* Errors are in obj. */
void fb_condition_read(struct fb_condition *condition, struct kt_obj *obj, struct fb_cluster *cluster);
bool fb_condition_holds(struct fb_condition *condition, struct fb_cluster *cluster);
/* The last observation; NULL for requests. */
json_t *fb_condition_actual(const struct fb_condition *condition);

#endif
