#include "fakebroker/auth/acl.h"

#include <arpa/inet.h>
#include <limits.h>
#include <stdio.h>

#include "lib/config/parse.h"

enum { IPV4_BITS = 32, IPV6_BITS = 128, MAPPED_IPV4_OFFSET = 12 };

/* As in Java, an IPv4-mapped address is an IPv4 address. */
static struct fb_network parse_address(struct kw_str text)
{
	struct fb_network network = {.family = AF_INET, .bits = IPV4_BITS};
	char copy[INET6_ADDRSTRLEN];
	struct in6_addr v6;

	if (text.n >= (int32_t)sizeof copy || snprintf(copy, sizeof copy, "%.*s", FB_STR(text)) != text.n)
		return (struct fb_network){0};
	if (inet_pton(AF_INET, copy, network.address) == 1)
		return network;
	if (inet_pton(AF_INET6, copy, &v6) != 1)
		return (struct fb_network){0};
	if (IN6_IS_ADDR_V4MAPPED(&v6)) {
		memcpy(network.address, v6.s6_addr + MAPPED_IPV4_OFFSET, sizeof(struct in_addr));
	} else {
		network = (struct fb_network){.family = AF_INET6, .bits = IPV6_BITS};
		memcpy(network.address, &v6, sizeof v6);
	}
	return network;
}

struct fb_client fb_client_of(struct kw_str principal, struct kw_str address)
{
	struct fb_client client = {.principal = principal, .network = parse_address(address)};
	const uint8_t *bytes = client.network.address;

	if (client.network.family == AF_INET)
		inet_ntop(AF_INET, bytes, client.host, sizeof client.host);
	if (client.network.family == AF_INET6)
		for (size_t i = 0, n = 0; i < sizeof client.network.address; i += 2)
			n += (size_t)snprintf(client.host + n, sizeof client.host - n, "%s%x", i ? ":" : "",
					      (unsigned)(bytes[i] << CHAR_BIT | bytes[i + 1]));
	return client;
}

struct fb_network fb_range_parse(struct kw_str text)
{
	const char *slash = text.n > 0 ? memchr(text.s, '/', (size_t)text.n) : NULL;
	struct fb_network range;
	int32_t length;
	int64_t bits;

	if (!slash)
		return (struct fb_network){0};
	length = (int32_t)(slash - text.s);
	range = parse_address((struct kw_str){text.s, length});
	if ((range.family == AF_INET && memchr(text.s, ':', (size_t)length)) ||
	    !fb_parse_long((struct kw_str){slash + 1, text.n - length - 1}, 0, range.bits, &bits))
		return (struct fb_network){0};
	range.bits = (int)bits;
	return range;
}

static bool range_contains(const struct fb_network *range, const struct fb_network *host)
{
	int whole = range->bits / CHAR_BIT, rest = range->bits % CHAR_BIT;

	if (!range->family || range->family != host->family ||
	    memcmp(range->address, host->address, (size_t)whole) != 0)
		return false;
	return rest == 0 || (range->address[whole] ^ host->address[whole]) >> (CHAR_BIT - rest) == 0;
}

bool fb_acl_covers(const struct fb_acl *acl, struct kw_str resource_name)
{
	if (acl->pattern == KW_ACL_PREFIXED)
		return resource_name.n >= acl->name.n &&
		       kw_str_eq((struct kw_str){resource_name.s, acl->name.n}, acl->name);
	return kw_str_eq(acl->name, resource_name) || kw_str_is(acl->name, KW_ACL_WILDCARD);
}

bool fb_acl_is_for(const struct fb_acl *acl, const struct fb_client *client)
{
	if (!kw_str_is(acl->principal, KW_ACL_ANY_USER) && !kw_str_eq(acl->principal, client->principal))
		return false;
	return kw_str_is(acl->host, KW_ACL_WILDCARD) || kw_str_is(acl->host, client->host) ||
	       range_contains(&acl->range, &client->network);
}

static bool number_matches(int8_t value, int8_t filter)
{
	return filter == KW_ACL_ANY || filter == value;
}

static bool text_matches(struct kw_str value, struct kw_str filter)
{
	return filter.n < 0 || kw_str_eq(filter, value);
}

bool fb_acl_matches(const struct fb_acl *acl, const struct fb_acl *filter)
{
	if (!number_matches(acl->resource, filter->resource) || !number_matches(acl->operation, filter->operation) ||
	    !number_matches(acl->permission, filter->permission) || !text_matches(acl->principal, filter->principal) ||
	    !text_matches(acl->host, filter->host))
		return false;
	if (filter->pattern == KW_ACL_MATCH)
		return filter->name.n < 0 || fb_acl_covers(acl, filter->name);
	return number_matches(acl->pattern, filter->pattern) && text_matches(acl->name, filter->name);
}

int fb_acl_compare_resources(const struct fb_acl *a, const struct fb_acl *b)
{
	int order = a->resource - b->resource;

	if (!order)
		order = kw_str_cmp(a->name, b->name);
	return order ? order : a->pattern - b->pattern;
}

int fb_acl_compare(const struct fb_acl *a, const struct fb_acl *b)
{
	int order = fb_acl_compare_resources(a, b);

	if (!order)
		order = kw_str_cmp(a->principal, b->principal);
	if (!order)
		order = kw_str_cmp(a->host, b->host);
	if (!order)
		order = a->operation - b->operation;
	return order ? order : a->permission - b->permission;
}
