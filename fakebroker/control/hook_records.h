/* The records of a request as remote hooks get them: flat lists of {topic, partition, key, value, headers, timestamp},
 * made from an entry of the request history or of the held requests, with whole records. */
#ifndef KASSAY_FAKEBROKER_CONTROL_HOOK_RECORDS_H
#define KASSAY_FAKEBROKER_CONTROL_HOOK_RECORDS_H

#include <jansson.h>

#include "fakebroker/request/senders.h"
#include "lib/text/err.h"

/* The records of a held Produce request, without the partitions in `rejected`. Appends a {topic, partition, count} to
 * `batches` for each batch. Fails in err if a batch cannot be read to its end. */
json_t *fb_records_to_validate(const json_t *held, const json_t *rejected, json_t *batches, struct kt_err *err);
/* What an observer gets of a completed request. Fails in err if records are missing from it. */
json_t *fb_exchange_to_observe(const json_t *entry, struct fb_sender **senders, struct kt_err *err);

/* The validators cannot be shown the batches of such a topic. */
bool fb_has_unknown_topic_id(const json_t *held);

#endif
