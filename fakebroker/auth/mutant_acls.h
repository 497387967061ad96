/* Mutants of the authorizer: the correct one decides on a changed copy of the ACLs. */
#ifndef KASSAY_FAKEBROKER_AUTH_MUTANT_ACLS_H
#define KASSAY_FAKEBROKER_AUTH_MUTANT_ACLS_H

#include "fakebroker/auth/authorizer.h"

/* Like fb_authorize() and fb_authorize_some(). */
bool fb_mutant_authorize(const struct fb_authorizer *authorizer, const struct fb_client *client,
			 enum kw_acl_operation operation, enum kw_acl_resource resource, struct kw_str name);
bool fb_mutant_authorize_some(const struct fb_authorizer *authorizer, const struct fb_client *client,
			      enum kw_acl_operation operation, enum kw_acl_resource resource);

#endif
