/* Lets the run's real clients read partitions, each from its start up to a plain record. */
#ifndef KASSAY_CONFORMANCE_RULES_READERS_H
#define KASSAY_CONFORMANCE_RULES_READERS_H

#include "conformance/run/session/state.h"

/* What the cases of a run share: the limit on concurrent clients, and whether each client reads a clean topic. */
struct cf_readers;

/* Returns NULL if there is no memory. */
struct cf_readers *cf_readers_new(int jobs);
void cf_readers_free(struct cf_readers *readers);

/* Returns "", or why the plain records could not be written. */
const char *cf_write_plain_records(struct cf_run *run, const char *topic, int partition, struct kt_err *err);

/* Each of `trials` is an object with "topic", "partition" and the members of batch_shape.h, or with "obstacle" if it
 * could not be prepared. It gets "consumers": the name of each client -> {"outcome", "error"}. May add topics and
 * violations to `run`. */
void cf_readers_consume(struct cf_readers *readers, struct cf_run *run, json_t *trials);

#endif
