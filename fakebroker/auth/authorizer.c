#include "fakebroker/auth/authorizer.h"

#include "lib/config/parse.h"

/* Kafka decides for a resource of this name before it searches the ACLs for an allowed one. */
#define PROBED_NAME "hardcode"

static bool is_super_user(const struct fb_authorizer *authorizer, struct kw_str principal)
{
	for (const char *rest = authorizer->super_users; *rest; rest += strspn(rest, ";")) {
		size_t length = strcspn(rest, ";");

		if (kw_str_eq(fb_trim((struct kw_str){rest, (int32_t)length}), principal))
			return true;
		rest += length;
	}
	return false;
}

bool fb_operation_implies(int8_t allowed, enum kw_acl_operation wanted)
{
	if (wanted == KW_ACL_DESCRIBE)
		return allowed == KW_ACL_READ || allowed == KW_ACL_WRITE || allowed == KW_ACL_DELETE ||
		       allowed == KW_ACL_ALTER;
	return wanted == KW_ACL_DESCRIBE_CONFIGS && allowed == KW_ACL_ALTER_CONFIGS;
}

static bool applies(const struct fb_acl *acl, const struct fb_client *client, enum kw_acl_operation operation)
{
	if (!fb_acl_is_for(acl, client))
		return false;
	if (acl->operation == (int8_t)operation || acl->operation == KW_ACL_ALL)
		return true;
	return acl->permission == KW_ACL_ALLOW && fb_operation_implies(acl->operation, operation);
}

bool fb_authorize(const struct fb_authorizer *authorizer, const struct fb_client *client,
		  enum kw_acl_operation operation, enum kw_acl_resource resource, struct kw_str name)
{
	bool has_acl = false, allowed = false;

	if (is_super_user(authorizer, client->principal))
		return true;
	for (size_t i = 0; i < authorizer->nacls; i++) {
		const struct fb_acl *acl = authorizer->acls[i];

		if (acl->resource != (int8_t)resource || !fb_acl_covers(acl, name))
			continue;
		has_acl = true;
		if (!applies(acl, client, operation))
			continue;
		if (acl->permission != KW_ACL_ALLOW)
			return false;
		allowed = true;
	}
	return has_acl ? allowed : authorizer->allows_without_acl;
}

static bool is_wildcard(const struct fb_acl *acl)
{
	return acl->pattern == KW_ACL_LITERAL && kw_str_is(acl->name, KW_ACL_WILDCARD);
}

/* Whether one Deny covers every name that the Allow covers. */
static bool is_overruled(const struct fb_authorizer *authorizer, const struct fb_client *client,
			 enum kw_acl_operation operation, const struct fb_acl *allow)
{
	for (size_t i = 0; i < authorizer->nacls; i++) {
		const struct fb_acl *deny = authorizer->acls[i];

		if (deny->permission != KW_ACL_DENY || deny->resource != allow->resource ||
		    !fb_acl_covers(deny, allow->name) || !applies(deny, client, operation))
			continue;
		if (is_wildcard(deny))
			return true;
		if (!is_wildcard(allow) && (deny->pattern == KW_ACL_PREFIXED || allow->pattern == KW_ACL_LITERAL))
			return true;
	}
	return false;
}

bool fb_authorize_some(const struct fb_authorizer *authorizer, const struct fb_client *client,
		       enum kw_acl_operation operation, enum kw_acl_resource resource)
{
	if (fb_authorize(authorizer, client, operation, resource, kw_str(PROBED_NAME)))
		return true;
	for (size_t i = 0; i < authorizer->nacls; i++) {
		const struct fb_acl *acl = authorizer->acls[i];

		if (acl->permission == KW_ACL_ALLOW && acl->resource == (int8_t)resource &&
		    applies(acl, client, operation) && !is_overruled(authorizer, client, operation, acl))
			return true;
	}
	return false;
}
