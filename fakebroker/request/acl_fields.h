/* The ACLs and filters in the requests of the three ACL APIs. */
#ifndef KASSAY_FAKEBROKER_REQUEST_ACL_FIELDS_H
#define KASSAY_FAKEBROKER_REQUEST_ACL_FIELDS_H

#include "fakebroker/auth/acl.h"
#include "kw_messages.h"

/* DescribeAcls and the entries of DeleteAcls have the same fields. */
#define FB_ACL_FILTER_OF(entry)                                   \
	((struct fb_acl){.resource = (entry)->resourceTypeFilter, \
			 .name = (entry)->resourceNameFilter,     \
			 .pattern = (entry)->patternTypeFilter,   \
			 .principal = (entry)->principalFilter,   \
			 .host = (entry)->hostFilter,             \
			 .operation = (entry)->operation,         \
			 .permission = (entry)->permissionType})

struct fb_acl fb_acl_of(const struct kw_CreateAclsRequest_AclCreation *entry);
/* Whether any of the four enumerations has this value. */
bool fb_acl_has_value(struct fb_acl acl, int8_t value);
/* Kafka fails to parse an ACL request with the value 0, "unknown". False for other APIs. */
bool fb_acl_request_is_malformed(int api_key, const void *body);

#endif
