#include "fakebroker/cluster/acls.h"

#include <stdlib.h>
#include <strings.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/cluster/metadata_records.h"
#include "lib/config/parse.h"
#include "lib/text/array.h"
#include "lib/wire/errors.h"

enum { LEVEL_CIDR = 32 };

/* All nodes share one authorizer, so the first node that has a value decides. */
static struct kw_str setting(const struct fb_cluster *cluster, const char *name)
{
	for (size_t i = 0; i < cluster->nnodes; i++) {
		struct kw_str value = fb_configs_static(cluster->configs, cluster->nodes[i].id, kw_str(name));

		if (value.n > 0)
			return fb_trim(value);
	}
	return kw_str("");
}

static void warn_unless_default(const struct fb_cluster *cluster, const char *name, const char *usual)
{
	struct kw_str value = setting(cluster, name);

	if (value.n > 0 && !kw_str_is(value, usual))
		fb_log_line(KASSAY_WARN,
			    "%s is ignored, so ACLs and " FB_SUPER_USERS " must use a client's SASL user name or its "
			    "certificate's whole subject",
			    name);
}

struct kw_str fb_authorizer_class(const struct fb_cluster *cluster)
{
	return setting(cluster, FB_AUTHORIZER_CLASS);
}

int fb_authorizer_attach(struct fb_cluster *cluster, struct kt_err *err)
{
	struct kw_str users = setting(cluster, FB_SUPER_USERS), allows = setting(cluster, FB_ALLOW_WITHOUT_ACL);

	if (cluster->proxy || !kw_str_is(fb_authorizer_class(cluster), FB_STANDARD_AUTHORIZER))
		return 0;
	warn_unless_default(cluster, "ssl.principal.mapping.rules", "DEFAULT");
	warn_unless_default(cluster, "principal.builder.class",
			    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder");
	cluster->authorizer = calloc(1, sizeof *cluster->authorizer + (size_t)users.n + 1);
	if (!cluster->authorizer)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	memcpy(cluster->authorizer->super_users, users.s, (size_t)users.n);
	cluster->authorizer->allows_without_acl =
		(size_t)allows.n == strlen("true") && strncasecmp(allows.s, "true", (size_t)allows.n) == 0;
	return 0;
}

void fb_authorizer_free(struct fb_authorizer *authorizer)
{
	if (!authorizer)
		return;
	for (size_t i = 0; i < authorizer->nacls; i++)
		free(authorizer->acls[i]);
	free(authorizer->acls);
	free(authorizer);
}

static bool contains(struct kw_str text, char c)
{
	return text.n > 0 && memchr(text.s, c, (size_t)text.n);
}

static int16_t reject(const char **message, int16_t error, const char *text)
{
	*message = text;
	return error;
}

static size_t text_size(const struct fb_acl *acl)
{
	return (size_t)acl->name.n + (size_t)acl->principal.n + (size_t)acl->host.n;
}

static int16_t validate(const struct fb_cluster *cluster, const struct fb_acl *acl, struct kw_arena *arena,
			const char **message)
{
	if (text_size(acl) > FB_MAX_ACL_BYTES)
		return reject(
			message, KW_ERR_POLICY_VIOLATION,
			kw_sprintf(
				arena,
				"The resource name, principal and host of an ACL can have at most %d bytes together.",
				FB_MAX_ACL_BYTES));
	if (acl->resource == KW_ACL_CLUSTER && !kw_str_is(acl->name, KW_ACL_CLUSTER_NAME))
		return reject(message, KW_ERR_INVALID_REQUEST,
			      "The only valid name for the CLUSTER resource is " KW_ACL_CLUSTER_NAME);
	if (acl->name.n == 0)
		return reject(message, KW_ERR_INVALID_REQUEST, "Invalid empty resource name");
	if (!contains(acl->principal, ':'))
		return reject(message, KW_ERR_INVALID_REQUEST,
			      kw_sprintf(arena,
					 "Could not parse principal from `%.*s` (no colon is present separating the "
					 "principal type from the principal name)",
					 FB_STR(acl->principal)));
	if (acl->host.n == 0)
		return reject(message, KW_ERR_INVALID_REQUEST, "Host pattern cannot be null or empty");
	if (!contains(acl->host, '/'))
		return 0;
	if (cluster->levels.v[FB_METADATA_VERSION] < LEVEL_CIDR)
		return reject(message, KW_ERR_UNSUPPORTED_VERSION,
			      "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.");
	if (!fb_range_parse(acl->host).family)
		return reject(message, KW_ERR_INVALID_REQUEST,
			      kw_sprintf(arena, "Invalid CIDR notation '%.*s'", FB_STR(acl->host)));
	return 0;
}

/* The index of the first ACL that is not before this one. */
static size_t lower_bound(const struct fb_authorizer *authorizer, const struct fb_acl *acl)
{
	size_t low = 0, high = authorizer->nacls;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (fb_acl_compare(authorizer->acls[middle], acl) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct fb_acl *copy_acl(const struct fb_acl *acl)
{
	struct fb_acl *copy = malloc(sizeof *copy + text_size(acl));
	char *text;

	if (!copy)
		return NULL;
	*copy = *acl;
	text = (char *)(copy + 1);
	copy->name.s = memcpy(text, acl->name.s, (size_t)acl->name.n);
	copy->principal.s = memcpy(text + acl->name.n, acl->principal.s, (size_t)acl->principal.n);
	copy->host.s = memcpy(text + acl->name.n + acl->principal.n, acl->host.s, (size_t)acl->host.n);
	copy->range = fb_range_parse(acl->host);
	kw_uuid_random(&copy->id);
	return copy;
}

int16_t fb_acls_add(struct fb_cluster *cluster, const struct fb_acl *acl, struct kw_arena *arena, const char **message)
{
	struct fb_authorizer *authorizer = cluster->authorizer;
	int16_t error = validate(cluster, acl, arena, message);
	size_t at = lower_bound(authorizer, acl);
	struct fb_acl *copy;

	if (error || (at < authorizer->nacls && fb_acl_compare(authorizer->acls[at], acl) == 0))
		return error;
	if (authorizer->nacls == FB_MAX_ACLS)
		return reject(message, KW_ERR_POLICY_VIOLATION,
			      kw_sprintf(arena, "At most %d ACLs can be stored.", FB_MAX_ACLS));
	copy = KT_RESERVE(authorizer->acls, authorizer->capacity, authorizer->nacls + 1) ? copy_acl(acl) : NULL;
	if (!copy)
		return reject(message, KW_ERR_UNKNOWN_SERVER_ERROR, "out of memory");
	memmove(authorizer->acls + at + 1, authorizer->acls + at, (authorizer->nacls - at) * sizeof(struct fb_acl *));
	authorizer->acls[at] = copy;
	authorizer->nacls++;
	cluster->topics_version++; /* groups match their regular expressions again */
	fb_write_acl(cluster, copy);
	return 0;
}

void fb_acls_remove(struct fb_cluster *cluster, const struct fb_acl *filter)
{
	struct fb_authorizer *authorizer = cluster->authorizer;
	size_t kept = 0;

	for (size_t i = 0; i < authorizer->nacls; i++) {
		struct fb_acl *acl = authorizer->acls[i];

		if (fb_acl_matches(acl, filter)) {
			fb_write_acl_removal(cluster, acl);
			free(acl);
		} else {
			authorizer->acls[kept++] = acl;
		}
	}
	if (kept < authorizer->nacls)
		cluster->topics_version++;
	authorizer->nacls = kept;
}
