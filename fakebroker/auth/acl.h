/* One ACL, and the resources, clients and filters that it matches. */
#ifndef KASSAY_FAKEBROKER_AUTH_ACL_H
#define KASSAY_FAKEBROKER_AUTH_ACL_H

#include <netinet/in.h>

#include "lib/wire/acl.h"
#include "lib/wire/types.h"

/* An IP address, or a CIDR range of them. */
struct fb_network {
	int family; /* 0: none */
	int bits;
	uint8_t address[sizeof(struct in6_addr)];
};

/* Also a filter, in which KW_ACL_ANY and a null string match everything. */
struct fb_acl {
	int8_t resource, pattern, operation, permission;
	struct kw_str name, principal, host;
	/* Of a stored ACL. */
	struct fb_network range; /* if the host is one (KIP-1276) */
	struct kw_uuid id;
};

struct fb_client {
	struct kw_str principal;
	struct fb_network network;
	char host[INET6_ADDRSTRLEN]; /* as Java prints it, since Kafka compares texts: ::1 is 0:0:0:0:0:0:0:1 */
};

/* The principal is borrowed. */
struct fb_client fb_client_of(struct kw_str principal, struct kw_str address);
/* Parses ADDRESS/BITS. The family is 0 if the text is anything else. */
struct fb_network fb_range_parse(struct kw_str text);

bool fb_acl_covers(const struct fb_acl *acl, struct kw_str resource_name);
bool fb_acl_is_for(const struct fb_acl *acl, const struct fb_client *client);
bool fb_acl_matches(const struct fb_acl *acl, const struct fb_acl *filter);
/* Orders by resource type, name and pattern type. */
int fb_acl_compare_resources(const struct fb_acl *a, const struct fb_acl *b);
/* Refines that order; 0 for duplicates. */
int fb_acl_compare(const struct fb_acl *a, const struct fb_acl *b);

#endif
