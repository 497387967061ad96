/* Masks secrets in what the broker shows, unless it runs with --show-secrets. Needs no lock. */
#ifndef KASSAY_FAKEBROKER_CLUSTER_SECRETS_H
#define KASSAY_FAKEBROKER_CLUSTER_SECRETS_H

#include "fakebroker/cluster/cluster.h"

/* True if the config's value must be masked: its definition is sensitive, its name suggests a secret, or the value
 * has a URL with credentials or a query. */
bool fb_hides_config(const struct fb_cluster *cluster, struct kw_str name, struct kw_str value);
/* kt_mask_json() with the cluster's definitions. Returns the number of masked values. */
size_t fb_mask_json(const struct fb_cluster *cluster, json_t *json);
/* Overwrites the secret values in a copy of the metadata log with asterisks, and corrects the CRCs. */
void fb_mask_metadata_segment(const struct fb_cluster *cluster, uint8_t *p, size_t n);

#endif
