/* ListGroups (16): the groups that this node coordinates. */
#include <strings.h>

#include "fakebroker/api/group.h"
#include "lib/config/parse.h"

/* An empty filter matches everything. Case is ignored. */
static bool matches(const struct kw_str *filter, int32_t n, struct kw_str name)
{
	for (int32_t i = 0; i < n; i++) {
		struct kw_str wanted = fb_trim(filter[i]);

		if (wanted.n == name.n && strncasecmp(wanted.s, name.s, (size_t)name.n) == 0)
			return true;
	}
	return n == 0;
}

static void list(struct fb_request *req, const struct fb_group *group)
{
	const struct kw_ListGroupsRequest *body = req->body;
	struct kw_ListGroupsResponse *response = req->response;
	struct kw_str state = kw_str(fb_group_state_name(group)), type = kw_str(fb_group_type_name(group));

	if (matches(body->statesFilter.v, body->statesFilter.n, state) &&
	    matches(body->typesFilter.v, body->typesFilter.n, type))
		response->groups.v[response->groups.n++] = (struct kw_ListGroupsResponse_ListedGroup){
			.groupId = kw_str_dup(&req->arena, group->id),
			.protocolType = kw_str_dup(&req->arena, group->protocol_type),
			.groupState = state,
			.groupType = type,
		};
}

enum fb_outcome fb_list_groups(struct fb_request *req)
{
	struct kw_ListGroupsResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);

	response->groups.v = kw_alloc(&req->arena, HASH_COUNT(call.groups->table) * sizeof *response->groups.v);
	FB_HASH_EACH (group, call.groups->table)
		if (response->groups.v && fb_group_partition(req->cluster, group->id)->leader == call.node)
			list(req, group);
	return fb_group_end(req);
}
