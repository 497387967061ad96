/* DescribeAcls (29), CreateAcls (30) and DeleteAcls (31). */
#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/acls.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/request/acl_fields.h"

typedef struct kw_DescribeAclsResponse_DescribeAclsResource described_resource;
typedef struct kw_DescribeAclsResponse_AclDescription described_acl;

static const char no_authorizer[] = "No Authorizer is configured.";

static bool has_known_pattern(struct fb_acl acl)
{
	return acl.resource > 0 && acl.resource <= KW_ACL_USER && acl.pattern > 0 && acl.pattern <= KW_ACL_PREFIXED;
}

static bool has_known_entry(struct fb_acl acl)
{
	return acl.operation > 0 && acl.operation <= KW_ACL_TWO_PHASE_COMMIT && acl.permission > 0 &&
	       acl.permission <= KW_ACL_ALLOW;
}

/* Copies of the ACLs that match, in the arena. */
static struct fb_acl *find(struct fb_request *req, const struct fb_acl *filter, int32_t *count)
{
	const struct fb_authorizer *authorizer = req->cluster->authorizer;
	struct fb_acl *found;
	size_t n = 0;

	for (size_t i = 0; i < authorizer->nacls; i++)
		n += fb_acl_matches(authorizer->acls[i], filter);
	found = kw_alloc(&req->arena, n * sizeof *found);
	*count = 0;
	for (size_t i = 0; found && i < authorizer->nacls; i++) {
		struct fb_acl acl = *authorizer->acls[i];

		if (!fb_acl_matches(&acl, filter))
			continue;
		acl.name = kw_str_dup(&req->arena, acl.name);
		acl.principal = kw_str_dup(&req->arena, acl.principal);
		acl.host = kw_str_dup(&req->arena, acl.host);
		found[(*count)++] = acl;
	}
	return found;
}

enum fb_outcome fb_describe_acls(struct fb_request *req)
{
	const struct kw_DescribeAclsRequest *body = req->body;
	struct kw_DescribeAclsResponse *response = req->response;
	const struct fb_acl filter = FB_ACL_FILTER_OF(body), *acls;
	described_acl *entries;
	int32_t n;

	if (!req->cluster->authorizer)
		return fb_request_fail(req, KW_ERR_SECURITY_DISABLED, "No Authorizer is configured on the broker");
	pthread_rwlock_rdlock(&req->cluster->lock);
	acls = find(req, &filter, &n);
	entries = kw_alloc(&req->arena, (size_t)n * sizeof *entries);
	response->resources.v = kw_alloc(&req->arena, (size_t)n * sizeof *response->resources.v);
	for (int32_t i = 0; !req->arena.failed && i < n; i++) {
		const struct fb_acl *acl = &acls[i];

		if (i == 0 || fb_acl_compare_resources(&acls[i - 1], acl) != 0)
			response->resources.v[response->resources.n++] =
				(described_resource){.resourceType = acl->resource,
						     .resourceName = acl->name,
						     .patternType = acl->pattern,
						     .acls.v = &entries[i]};
		response->resources.v[response->resources.n - 1].acls.n++;
		entries[i] = (described_acl){.principal = acl->principal,
					     .host = acl->host,
					     .operation = acl->operation,
					     .permissionType = acl->permission};
	}
	return fb_admin_end(req);
}

enum fb_outcome fb_create_acls(struct fb_request *req)
{
	const struct kw_CreateAclsRequest *body = req->body;
	struct kw_CreateAclsResponse *response = req->response;

	if (!req->cluster->authorizer)
		return fb_request_fail(req, KW_ERR_SECURITY_DISABLED, no_authorizer);
	for (int32_t i = 0; i < body->creations.n; i++) {
		struct fb_acl acl = fb_acl_of(&body->creations.v[i]);

		if (fb_acl_has_value(acl, KW_ACL_ANY) || acl.pattern == KW_ACL_MATCH)
			return fb_request_fail(req, KW_ERR_UNKNOWN_SERVER_ERROR, NULL);
	}
	if (!FB_RESPONSE_ARRAY(req, response->results, kw_CreateAclsResponse_AclCreationResult_struct,
			       body->creations.n))
		return FB_CLOSE;
	pthread_rwlock_wrlock(&req->cluster->lock);
	for (int32_t i = 0; i < body->creations.n; i++) {
		struct kw_CreateAclsResponse_AclCreationResult *out = &response->results.v[i];
		struct fb_acl acl = fb_acl_of(&body->creations.v[i]);
		const char *message = "";

		if (has_known_pattern(acl) && has_known_entry(acl)) {
			out->errorCode = fb_acls_add(req->cluster, &acl, &req->arena, &message);
		} else {
			out->errorCode = KW_ERR_INVALID_REQUEST;
			message = "Invalid resourceType, patternType, operation or permissionType";
		}
		out->errorMessage = kw_str(message);
	}
	fb_wrote(req->cluster);
	return fb_admin_end(req);
}

static void list_deletions(struct fb_request *req, struct fb_acl filter,
			   struct kw_DeleteAclsResponse_DeleteAclsFilterResult *out)
{
	int32_t n;
	const struct fb_acl *acls = find(req, &filter, &n);

	out->errorMessage = KW_NULL_STR;
	if (!has_known_pattern(filter) || !has_known_entry(filter))
		out->errorCode = fb_admin_reject(req, &out->errorMessage, KW_ERR_INVALID_REQUEST, "Unknown %s.",
						 has_known_pattern(filter) ? "entryFilter" : "patternFilter");
	if (!FB_RESPONSE_ARRAY(req, out->matchingAcls, kw_DeleteAclsResponse_DeleteAclsMatchingAcl_struct, n))
		return;
	for (int32_t i = 0; i < n; i++)
		out->matchingAcls.v[i] = (struct kw_DeleteAclsResponse_DeleteAclsMatchingAcl){
			.errorMessage = KW_NULL_STR,
			.resourceType = acls[i].resource,
			.resourceName = acls[i].name,
			.patternType = acls[i].pattern,
			.principal = acls[i].principal,
			.host = acls[i].host,
			.operation = acls[i].operation,
			.permissionType = acls[i].permission,
		};
}

enum fb_outcome fb_delete_acls(struct fb_request *req)
{
	const struct kw_DeleteAclsRequest *body = req->body;
	struct kw_DeleteAclsResponse *response = req->response;

	if (!req->cluster->authorizer)
		return fb_request_fail(req, KW_ERR_SECURITY_DISABLED, no_authorizer);
	/* Each filter scans all ACLs under the cluster's lock. */
	if (body->filters.n > FB_MAX_ACLS)
		return fb_request_fail(req, KW_ERR_POLICY_VIOLATION, "The request has too many filters.");
	if (!FB_RESPONSE_ARRAY(req, response->filterResults, kw_DeleteAclsResponse_DeleteAclsFilterResult_struct,
			       body->filters.n))
		return FB_CLOSE;
	pthread_rwlock_wrlock(&req->cluster->lock);
	/* An ACL is listed for every filter that matches it, so nothing is removed before all are listed. */
	for (int32_t i = 0; !req->arena.failed && i < body->filters.n; i++)
		list_deletions(req, FB_ACL_FILTER_OF(&body->filters.v[i]), &response->filterResults.v[i]);
	for (int32_t i = 0; !req->arena.failed && i < body->filters.n; i++)
		fb_acls_remove(req->cluster, &FB_ACL_FILTER_OF(&body->filters.v[i]));
	fb_wrote(req->cluster);
	return fb_admin_end(req);
}
