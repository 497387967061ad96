/* The decisions of Kafka's StandardAuthorizer. Each one scans all ACLs, of which a test has few. The cluster's lock
 * guards an authorizer, and cluster/acls.h changes it. */
#ifndef KASSAY_FAKEBROKER_AUTH_AUTHORIZER_H
#define KASSAY_FAKEBROKER_AUTH_AUTHORIZER_H

#include "fakebroker/auth/acl.h"

struct fb_authorizer {
	struct fb_acl **acls; /* in the order of fb_acl_compare(); each is one allocation with its strings */
	size_t nacls, capacity;
	bool allows_without_acl;
	char super_users[]; /* separated by semicolons */
};

/* Whether an Allow of one operation also allows the other. */
bool fb_operation_implies(int8_t allowed, enum kw_acl_operation wanted);
bool fb_authorize(const struct fb_authorizer *authorizer, const struct fb_client *client,
		  enum kw_acl_operation operation, enum kw_acl_resource resource, struct kw_str name);
/* Whether the operation is allowed on some resource of this type, which need not exist. */
bool fb_authorize_some(const struct fb_authorizer *authorizer, const struct fb_client *client,
		       enum kw_acl_operation operation, enum kw_acl_resource resource);

#endif
