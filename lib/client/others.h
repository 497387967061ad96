/* Tells whether a topic or a cluster has data that the kit did not create. Every command that writes asks first.
 *
 * These functions only read. They return KT_EUSAGE if there is such data, or if the cluster does not let them find out.
 * The text then is a clause, such as "the group billing uses it". Any other error is the cluster's. */
#ifndef KASSAY_CLIENT_OTHERS_H
#define KASSAY_CLIENT_OTHERS_H

#include "lib/client/cluster.h"
#include "lib/wire/set.h"

/* The marks of loadgen's records: how a stamped value begins, and the headers that hold a stamp or name a copy. */
#define KC_STAMP_MAGIC "ksLG"
#define KC_STAMP_HEADER "kassay"
#define KC_COPY_HEADER "kassay-copy"

/* What the caller recognizes as the kit's, besides loadgen's records and groups. Either function may be NULL. */
struct kc_own {
	bool (*has_name)(const void *arg, const char *name); /* of a topic or group */
	bool (*has_record)(const void *arg, const struct kw_item *record);
	const void *arg;
};

/* Looks at the records and groups of a topic, which need not exist; or, with NULL, at the cluster's topics and groups.
 * A fakebroker that is no proxy holds only test data. `own` may be NULL. */
int kc_find_others(struct kc_cluster *cluster, const char *topic, const struct kc_own *own, struct kt_err *err);

/* Looks for any group that has offsets for the topic or subscribes to it, even one of the kit's. */
int kc_find_consumers(struct kc_cluster *cluster, const char *topic, struct kt_err *err);

#endif
