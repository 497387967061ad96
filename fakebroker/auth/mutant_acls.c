#include "fakebroker/auth/mutant_acls.h"

#include "fakebroker/base/mutants.h"
#include "lib/wire/arena.h"

/* An ACL with this operation applies to no request, but its resource still has an ACL. */
enum { NO_OPERATION = 0 };

static struct fb_acl misread(struct fb_acl acl, enum kw_acl_operation wanted)
{
	bool denies = acl.permission == KW_ACL_DENY, is_for_all = acl.operation == KW_ACL_ALL;

	if (fb_mutant(FB_M_ACL_ANY_OPERATION) && !denies)
		acl.operation = KW_ACL_ALL;
	if (fb_mutant(FB_M_ACL_DENY_IMPLIES) && denies && fb_operation_implies(acl.operation, wanted))
		acl.operation = (int8_t)wanted;
	if ((fb_mutant(FB_M_ACL_NOTHING_IMPLIED) && !is_for_all && acl.operation != (int8_t)wanted) ||
	    (fb_mutant(FB_M_ACL_ALL_IGNORED) && is_for_all) || (fb_mutant(FB_M_ACL_DENY_IGNORED) && denies) ||
	    (fb_mutant(FB_M_ACL_ANY_USER_IGNORED) && kw_str_is(acl.principal, KW_ACL_ANY_USER)))
		acl.operation = NO_OPERATION;
	if (fb_mutant(FB_M_ACL_LITERAL_AS_PREFIX))
		acl.pattern = KW_ACL_PREFIXED;
	if (fb_mutant(FB_M_ACL_PREFIX_AS_LITERAL))
		acl.pattern = KW_ACL_LITERAL;
	if (fb_mutant(FB_M_ACL_PRINCIPAL_IGNORED))
		acl.principal = kw_str(KW_ACL_ANY_USER);
	if (fb_mutant(FB_M_ACL_HOST_IGNORED))
		acl.host = kw_str(KW_ACL_WILDCARD);
	return acl;
}

/* Returns the original without memory. */
static const struct fb_authorizer *misread_all(const struct fb_authorizer *original, enum kw_acl_operation wanted,
					       struct kw_arena *arena)
{
	size_t size = offsetof(struct fb_authorizer, super_users) + strlen(original->super_users) + 1;
	struct fb_authorizer *copy = kw_alloc(arena, sizeof *copy + size);
	struct fb_acl *acls = kw_alloc(arena, original->nacls * sizeof *acls);
	struct fb_acl **pointers = kw_alloc(arena, original->nacls * sizeof(struct fb_acl *));

	if (!copy || !acls || !pointers)
		return original;
	memcpy(copy, original, size);
	copy->acls = pointers;
	for (size_t i = 0; i < original->nacls; i++) {
		acls[i] = misread(*original->acls[i], wanted);
		pointers[i] = &acls[i];
	}
	return copy;
}

bool fb_mutant_authorize(const struct fb_authorizer *authorizer, const struct fb_client *client,
			 enum kw_acl_operation operation, enum kw_acl_resource resource, struct kw_str name)
{
	struct kw_arena arena = {0};
	bool allowed = fb_authorize(misread_all(authorizer, operation, &arena), client, operation, resource, name);

	kw_arena_fini(&arena);
	return allowed;
}

bool fb_mutant_authorize_some(const struct fb_authorizer *authorizer, const struct fb_client *client,
			      enum kw_acl_operation operation, enum kw_acl_resource resource)
{
	struct kw_arena arena = {0};
	bool allowed = fb_authorize_some(misread_all(authorizer, operation, &arena), client, operation, resource);

	kw_arena_fini(&arena);
	return allowed;
}
