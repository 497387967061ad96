/* Sets up the cluster's authorizer, and changes its ACLs. Changes need the cluster's lock for writing, and leave the
 * batch of the metadata log open. */
#ifndef KASSAY_FAKEBROKER_CLUSTER_ACLS_H
#define KASSAY_FAKEBROKER_CLUSTER_ACLS_H

#include "fakebroker/auth/authorizer.h"
#include "fakebroker/cluster/cluster.h"

#define FB_AUTHORIZER_CLASS "authorizer.class.name"
#define FB_STANDARD_AUTHORIZER "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
/* The authorizer reads these itself, so Kafka has no definitions of them. */
#define FB_SUPER_USERS "super.users"
#define FB_ALLOW_WITHOUT_ACL "allow.everyone.if.no.acl.found"

enum { FB_MAX_ACLS = 10000, FB_MAX_ACL_BYTES = 4096 /* name, principal and host together */ };

/* The class that the static configuration of any node names; empty if none does. */
struct kw_str fb_authorizer_class(const struct fb_cluster *cluster);
/* Sets cluster->authorizer if that is the standard one, and the cluster is no proxy. */
int fb_authorizer_attach(struct fb_cluster *cluster, struct kt_err *err);
void fb_authorizer_free(struct fb_authorizer *authorizer);

/* Validates the ACL's strings and stores a copy, unless it is a duplicate. Returns 0, or a Kafka error code with
 * *message, which is constant or in the arena. */
int16_t fb_acls_add(struct fb_cluster *cluster, const struct fb_acl *acl, struct kw_arena *arena, const char **message);
void fb_acls_remove(struct fb_cluster *cluster, const struct fb_acl *filter);

#endif
