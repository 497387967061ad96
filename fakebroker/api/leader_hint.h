/* KIP-951: an error that names a partition's leader comes with its address, so that clients need no Metadata. */
#ifndef KASSAY_FAKEBROKER_LEADER_HINT_H
#define KASSAY_FAKEBROKER_LEADER_HINT_H

#include "fakebroker/request/request.h"

/* Adds a node to the nodeEndpoints of a response, once. The caller holds the cluster's lock. This is a macro
 * because each API has its own type for the same four fields. */
#define FB_ADD_ENDPOINT(req, endpoints, node_id)                                                                 \
	do {                                                                                                     \
		const struct fb_node *node_ = fb_cluster_node((req)->cluster, node_id);                          \
		int32_t at_ = 0;                                                                                 \
                                                                                                                 \
		while (at_ < (endpoints).n && (endpoints).v[at_].nodeId != (node_id))                            \
			at_++;                                                                                   \
		if ((endpoints).n == 0)                                                                          \
			(endpoints).v = kw_alloc(&(req)->arena, (req)->cluster->nnodes * sizeof *(endpoints).v); \
		if (!node_ || !(endpoints).v || at_ < (endpoints).n)                                             \
			break;                                                                                   \
		(endpoints).n++;                                                                                 \
		(endpoints).v[at_].nodeId = node_->id;                                                           \
		(endpoints).v[at_].rack = kw_str_dup(&(req)->arena, kw_str(node_->rack));                        \
		fb_request_node_address(req, node_, &(endpoints).v[at_].host, &(endpoints).v[at_].port);         \
	} while (0)

#endif
