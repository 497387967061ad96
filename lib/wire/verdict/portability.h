/* Inside check.c: departures from the format that Kafka and its Java client overlook, but that stop other consumers. */
#ifndef KASSAY_WIRE_VERDICT_PORTABILITY_H
#define KASSAY_WIRE_VERDICT_PORTABILITY_H

#include "lib/wire/check.h"

/* Both take data that a walk has read. If they find a fault, they set its harm and text, and return true. */

/* `bytes` begin with the record's length. */
bool kw_record_is_unportable(const struct kw_item *item, int32_t index, const uint8_t *bytes, struct kw_fault *fault);
/* `inflated` is the size of the decompressed records. */
bool kw_stream_is_unportable(const struct kw_batch *batch, size_t inflated, struct kw_fault *fault);

#endif
