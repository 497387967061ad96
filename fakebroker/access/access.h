/* Authorization of requests, by the table in needs.c.
 *
 * Denied targets are removed from the request before its handler runs, and get their results afterwards, as with a
 * rule's "error". A denial therefore has no effect, and cannot depend on whether the resource exists.
 *
 * Fetch, Metadata and DescribeTopicPartitions find topics that the request does not name, and AddPartitionsToTxn fails
 * as a whole, so these handlers apply their row themselves. group/subscription.c matches regular expressions outside
 * any request, and asks the authorizer directly. */
#ifndef KASSAY_FAKEBROKER_ACCESS_ACCESS_H
#define KASSAY_FAKEBROKER_ACCESS_ACCESS_H

#include "fakebroker/request/request.h"
#include "lib/wire/acl.h"

/* Runs the handler on the allowed part of the request. The cluster must have an authorizer. Under no lock. */
enum fb_outcome fb_access_call(struct fb_request *req, fb_handler *handler);

/* ---- for handlers, under the cluster's lock; without an authorizer everything is allowed ---- */

/* Checks the API's FB_NEED_RESOLVED, and logs a denial. The name is null for an unknown topic id. */
bool fb_topic_denied(const struct fb_request *req, struct kw_str topic);
/* The same without logging, for a topic that the client did not ask for. */
bool fb_topic_hidden(const struct fb_request *req, struct kw_str topic);
/* Checks the API's FB_NEED_AUTO_CREATED. */
bool fb_creation_denied(const struct fb_request *req, struct kw_str topic);

/* The authorizedOperations of a topic or group, and of the cluster (KIP-430). */
int32_t fb_authorized_operations(const struct fb_request *req, enum kw_acl_resource resource, struct kw_str name);
int32_t fb_cluster_operations(const struct fb_request *req);

#endif
