/* Shared by the handlers of the group and offset APIs. */
#ifndef KASSAY_FAKEBROKER_API_GROUP_H
#define KASSAY_FAKEBROKER_API_GROUP_H

#include "fakebroker/group/state.h"
#include "fakebroker/request/request.h"

/* Is a field empty or all white space? A null one is not. */
bool fb_is_blank(struct kw_str s);

/* The call for a request. Takes no lock. */
struct fb_group_call fb_group_call_of(struct fb_request *req);
/* The same after locking the cluster for reading, and the groups. */
struct fb_group_call fb_group_begin(struct fb_request *req);
/* Unlocks. FB_REPLY, or FB_CLOSE if the arena was exhausted while the response was built. */
enum fb_outcome fb_group_end(struct fb_request *req);
/* Unlocks, and blocks the request until the group is woken. Sets req->kept, which marks the retries. */
enum fb_outcome fb_group_block(struct fb_request *req, const struct fb_group *group);

/* fb_group_open() for the APIs that reject an empty id with INVALID_GROUP_ID. */
int16_t fb_group_open_named(const struct fb_group_call *call, struct kw_str id, struct fb_group **group);
/* Finds a classic member, in either type of group, and checks its generation. */
int16_t fb_group_open_member(const struct fb_group_call *call, struct kw_str group_id, struct kw_str member_id,
			     struct kw_str instance_id, int32_t generation, struct fb_member **member);
/* Finds a partition by topic id or, if id is NULL, by name. 0, UNKNOWN_TOPIC_ID or UNKNOWN_TOPIC_OR_PARTITION. */
int16_t fb_group_resolve(const struct fb_request *req, const struct kw_uuid *id, struct kw_str name, int32_t index,
			 const struct fb_partition **partition);

#endif
