/* Tells whether a topic that the user has named has data that the kit did not create. Every command that writes to such
 * a topic asks first.
 *
 * These functions only read. They return KT_EUSAGE if there is such data, or if the cluster does not let them find out.
 * The text then is a clause, such as "the group billing uses it". Any other error is the cluster's. A search that
 * succeeds without having checked every group says so on stderr. */
#ifndef KASSAY_CLIENT_OTHERS_H
#define KASSAY_CLIENT_OTHERS_H

#include "lib/client/cluster.h"
#include "lib/wire/set.h"

/* The marks of loadgen's records: how a stamped value begins, and the headers that hold a stamp or name a copy. */
#define KC_STAMP_MAGIC "ksLG"
#define KC_STAMP_HEADER "kassay"
#define KC_COPY_HEADER "kassay-copy"

/* Recognizes the kit's records, besides loadgen's. `created` is the timestamp that the producer gave. */
struct kc_own {
	bool (*has_record)(const void *arg, const struct kw_item *record, int64_t created);
	const void *arg;
};

/* Looks at the records and groups of a topic, which need not exist. loadgen's own do not count, and a fakebroker that
 * is no proxy holds only test data. */
int kc_find_others(struct kc_cluster *cluster, const char *topic, struct kt_err *err);

/* The same for the records alone. */
int kc_find_others_records(struct kc_cluster *cluster, const char *topic, const struct kc_own *own, struct kt_err *err);

/* Looks for any group that has offsets for the topic or subscribes to it, even one of the kit's. */
int kc_find_consumers(struct kc_cluster *cluster, const char *topic, const struct kc_own *own, struct kt_err *err);

#endif
