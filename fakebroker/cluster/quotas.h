/* Client quotas (KIP-546). They are stored and reported, but not enforced. Under the cluster's lock. */
#ifndef KASSAY_FAKEBROKER_CLUSTER_QUOTAS_H
#define KASSAY_FAKEBROKER_CLUSTER_QUOTAS_H

#include "lib/wire/types.h"

enum { FB_QUOTA_USER, FB_QUOTA_CLIENT_ID, FB_QUOTA_IP, FB_QUOTA_NTYPES };
enum { FB_QUOTA_NKEYS = 5, FB_MAX_QUOTAS = 10000 };

struct fb_quota_key {
	const char *name;
	bool for_ip; /* else for users and client ids */
	bool integer;
};

extern const char *const fb_quota_types[FB_QUOTA_NTYPES];
extern const struct fb_quota_key fb_quota_keys[FB_QUOTA_NKEYS];

struct fb_quota_entity {
	bool has[FB_QUOTA_NTYPES];
	struct kw_str names[FB_QUOTA_NTYPES]; /* null: the default entity */
};

struct fb_quota {
	struct fb_quota *next;
	struct fb_quota_entity entity;
	double values[FB_QUOTA_NKEYS]; /* 0: not set */
};

/* The index of an entity type or a key; -1 if it is unknown. */
int fb_quota_type(struct kw_str name);
int fb_quota_key(struct kw_str name);
/* Sets a value, or removes it with 0. False without memory, or beyond FB_MAX_QUOTAS entities. */
bool fb_quota_set(struct fb_quota **list, const struct fb_quota_entity *entity, int key, double value);
void fb_quotas_free(struct fb_quota *list);

#endif
