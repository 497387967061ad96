/* The addresses that clients are told, which differ from the bound ones behind a port mapping. */
#ifndef KASSAY_FAKEBROKER_CLUSTER_ADVERTISED_H
#define KASSAY_FAKEBROKER_CLUSTER_ADVERTISED_H

#include "fakebroker/cluster/cluster.h"

/* Replaces the advertised.listeners of one broker, or of FB_ALL_NODES: then the first node has the given ports and the
 * others follow. A listener that is not in the list is advertised as it is bound. Takes the cluster's lock, and
 * changes nothing on failure. KT_EABSENT if there is no such broker. */
int fb_advertise(struct fb_cluster *cluster, int32_t node, const char *list, struct kt_err *err);
/* Turns the first node's address into that of the node at this offset. */
void fb_advertised_shift(struct fb_advertised *address, int offset);

/* Of a node's listener, by its index. Once the broker serves, the caller holds the cluster's lock. */
const char *fb_advertised_host(const struct fb_node *node, size_t listener);
int fb_advertised_port(const struct fb_node *node, size_t listener);
const char *fb_advertised_address(const struct fb_node *node, size_t listener, char address[KT_ADDRESS_MAX]);

/* True for a wildcard address, which clients cannot connect to. */
bool fb_is_any_address(const char *host);

#endif
