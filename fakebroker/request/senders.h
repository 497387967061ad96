/* Recognizes idempotent retries, which Kafka acknowledges like first attempts. As Kafka does, the table keeps the last
 * few sequence numbers of each producer, epoch and partition. A full table forgets its oldest producer. */
#ifndef KASSAY_FAKEBROKER_REQUEST_SENDERS_H
#define KASSAY_FAKEBROKER_REQUEST_SENDERS_H

#include "lib/wire/batch.h"

/* A table is a pointer, and NULL while it is empty. */
struct fb_sender;

/* Adds an accepted batch, and returns whether the table had it. Only the producer's fields of the batch are read. */
bool fb_senders_add(struct fb_sender **table, struct kw_str topic, int32_t partition, const struct kw_batch *batch);
void fb_senders_free(struct fb_sender *table);

#endif
