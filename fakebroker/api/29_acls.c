/* DescribeAcls (29), CreateAcls (30) and DeleteAcls (31), as a Kafka without an authorizer handles them. */
#include "fakebroker/api/admin.h"

static const char no_authorizer[] = "No Authorizer is configured.";

enum fb_outcome fb_describe_acls(struct fb_request *req)
{
	struct kw_DescribeAclsResponse *response = req->response;

	response->errorCode = KW_ERR_SECURITY_DISABLED;
	response->errorMessage = kw_str("No Authorizer is configured on the broker");
	return FB_REPLY;
}

enum fb_outcome fb_create_acls(struct fb_request *req)
{
	const struct kw_CreateAclsRequest *body = req->body;
	struct kw_CreateAclsResponse *response = req->response;

	if (!FB_RESPONSE_ARRAY(req, response->results, kw_CreateAclsResponse_AclCreationResult_struct,
			       body->creations.n))
		return FB_CLOSE;
	for (int32_t i = 0; i < response->results.n; i++) {
		response->results.v[i].errorCode = KW_ERR_SECURITY_DISABLED;
		response->results.v[i].errorMessage = kw_str(no_authorizer);
	}
	return FB_REPLY;
}

enum fb_outcome fb_delete_acls(struct fb_request *req)
{
	const struct kw_DeleteAclsRequest *body = req->body;
	struct kw_DeleteAclsResponse *response = req->response;

	if (!FB_RESPONSE_ARRAY(req, response->filterResults, kw_DeleteAclsResponse_DeleteAclsFilterResult_struct,
			       body->filters.n))
		return FB_CLOSE;
	for (int32_t i = 0; i < response->filterResults.n; i++) {
		response->filterResults.v[i].errorCode = KW_ERR_SECURITY_DISABLED;
		response->filterResults.v[i].errorMessage = kw_str(no_authorizer);
	}
	return FB_REPLY;
}
