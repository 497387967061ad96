/* Finds the names of topic ids that no Metadata response explains. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_TOPIC_IDS_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_TOPIC_IDS_H

#include "conformance/inspect/workload/tally.h"

/* Notes that a batch was written, fetched or committed at this offset. */
void cf_topic_ids_note(struct cf_request_tally *tally, struct cf_seen_topic *topic, int partition, int64_t offset);
/* Sets `named` where the offsets show the name. */
void cf_topic_ids_resolve(struct cf_request_tally *tally);

#endif
