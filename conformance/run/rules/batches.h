/* The invalid batches that a grid's step has seen accepted. Its subject lists them in CF_ACCEPTED_BATCHES, with
 * "rule", "check", "path", "topic", "batch" and "sent". */
#ifndef KASSAY_CONFORMANCE_RULES_BATCHES_H
#define KASSAY_CONFORMANCE_RULES_BATCHES_H

#include "conformance/run/session/state.h"

/* Sends one of them again, on the same path, to another partition. Sets `err` unless the broker accepts it.
 * Returns the evidence of that request as a new reference, or NULL. */
json_t *cf_batch_resend(struct cf_run *run, json_t *accepted, const char *topic, int partition, struct kt_err *err);

#endif
