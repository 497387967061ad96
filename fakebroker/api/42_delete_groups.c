/* DeleteGroups (42): deletes groups without members, with their offsets. */
#include "fakebroker/api/group.h"
#include "lib/config/twins.h"
#include "fakebroker/group/offsets.h"

static int16_t delete_group(const struct fb_group_call *call, struct kw_str id)
{
	struct fb_group *group;
	int16_t error = fb_group_open(call, id, &group);

	if (error)
		return error;
	if (!group)
		return KW_ERR_GROUP_ID_NOT_FOUND;
	if (!fb_group_is_empty(group))
		return KW_ERR_NON_EMPTY_GROUP;
	fb_group_delete(group);
	return 0;
}

enum fb_outcome fb_delete_groups(struct fb_request *req)
{
	const struct kw_DeleteGroupsRequest *body = req->body;
	struct kw_DeleteGroupsResponse *response = req->response;
	const struct kw_str *ids = body->groupsNames.v;
	size_t n = (size_t)body->groupsNames.n;
	struct fb_named *names = kw_alloc(&req->arena, n * sizeof *names);
	const struct fb_twins *duplicates;
	struct fb_group_call call;

	for (size_t i = 0; names && i < n; i++)
		names[i].name = ids[i];
	duplicates = names ? fb_find_twins(names, n, &req->arena) : NULL;
	response->results.v = kw_alloc(&req->arena, n * sizeof *response->results.v);
	if (!duplicates || !response->results.v)
		return FB_CLOSE;
	call = fb_group_begin(req);
	for (size_t i = 0; i < n; i++)
		if (duplicates[i].first == i)
			response->results.v[response->results.n++] =
				(struct kw_DeleteGroupsResponse_DeletableGroupResult){
					.groupId = ids[i],
					.errorCode = delete_group(&call, ids[i]),
					.errorMessage = KW_NULL_STR};
	return fb_group_end(req);
}
