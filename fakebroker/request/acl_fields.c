#include "fakebroker/request/acl_fields.h"

struct fb_acl fb_acl_of(const struct kw_CreateAclsRequest_AclCreation *entry)
{
	return (struct fb_acl){.resource = entry->resourceType,
			       .name = entry->resourceName,
			       .pattern = entry->resourcePatternType,
			       .principal = entry->principal,
			       .host = entry->host,
			       .operation = entry->operation,
			       .permission = entry->permissionType};
}

bool fb_acl_has_value(struct fb_acl acl, int8_t value)
{
	return acl.resource == value || acl.pattern == value || acl.operation == value || acl.permission == value;
}

bool fb_acl_request_is_malformed(int api_key, const void *body)
{
	const struct kw_DescribeAclsRequest *describe = body;
	const struct kw_CreateAclsRequest *create = body;
	const struct kw_DeleteAclsRequest *deletion = body;

	for (int32_t i = 0; api_key == KW_API_CreateAcls && i < create->creations.n; i++)
		if (fb_acl_has_value(fb_acl_of(&create->creations.v[i]), KW_ACL_UNKNOWN))
			return true;
	for (int32_t i = 0; api_key == KW_API_DeleteAcls && i < deletion->filters.n; i++)
		if (fb_acl_has_value(FB_ACL_FILTER_OF(&deletion->filters.v[i]), KW_ACL_UNKNOWN))
			return true;
	return api_key == KW_API_DescribeAcls && fb_acl_has_value(FB_ACL_FILTER_OF(describe), KW_ACL_UNKNOWN);
}
