#include "fakebroker/api/group.h"

#include "lib/config/parse.h"

bool fb_is_blank(struct kw_str s)
{
	return s.n >= 0 && fb_trim(s).n == 0;
}

struct fb_group_call fb_group_call_of(struct fb_request *req)
{
	return (struct fb_group_call){
		.groups = req->cluster->groups,
		.arena = &req->arena,
		.node = req->node->id,
		.version = req->version,
		.client_id = req->header->clientId.n > 0 ? req->header->clientId : kw_str(""),
		.principal = kw_str(req->session->principal.data),
		.address = fb_conn_address(req->conn),
	};
}

struct fb_group_call fb_group_begin(struct fb_request *req)
{
	pthread_rwlock_rdlock(&req->cluster->lock);
	fb_groups_lock(req->cluster->groups);
	return fb_group_call_of(req);
}

enum fb_outcome fb_group_end(struct fb_request *req)
{
	fb_groups_unlock(req->cluster->groups);
	pthread_rwlock_unlock(&req->cluster->lock);
	return req->arena.failed ? FB_CLOSE : FB_REPLY;
}

/* The group's timers end the wait, by the broker's clock, so the connection needs no deadline. */
enum fb_outcome fb_group_block(struct fb_request *req, const struct fb_group *group)
{
	bool watching;

	fb_conn_wait(req->conn, INT32_MAX);
	watching = req->kept || fb_conn_watch(req->conn, group);
	req->kept = req->response;
	req->waited = true;
	return fb_group_end(req) == FB_REPLY && watching ? FB_WAIT : FB_CLOSE;
}

int16_t fb_group_open_named(const struct fb_group_call *call, struct kw_str id, struct fb_group **group)
{
	*group = NULL;
	return id.n == 0 ? KW_ERR_INVALID_GROUP_ID : fb_group_open(call, id, group);
}

int16_t fb_group_open_member(const struct fb_group_call *call, struct kw_str group_id, struct kw_str member_id,
			     struct kw_str instance_id, int32_t generation, struct fb_member **member)
{
	struct fb_group *group;
	int16_t error = fb_group_open_named(call, group_id, &group);

	if (!error)
		error = fb_member_identify(group, member_id, instance_id, member);
	if (error)
		return error;
	if (!fb_member_is_classic(*member))
		return KW_ERR_UNKNOWN_MEMBER_ID;
	return generation == (group->type == FB_GROUP_CLASSIC ? group->epoch : (*member)->epoch)
		       ? 0
		       : KW_ERR_ILLEGAL_GENERATION;
}

int16_t fb_group_resolve(const struct fb_request *req, const struct kw_uuid *id, struct kw_str name, int32_t index,
			 const struct fb_partition **partition)
{
	struct fb_topic *topic = id ? fb_topic_find_id(req->cluster, *id) : fb_topic_find(req->cluster, name);

	*partition = topic ? fb_topic_partition(topic, index) : NULL;
	if (*partition)
		return 0;
	return id && !topic ? KW_ERR_UNKNOWN_TOPIC_ID : KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
}
