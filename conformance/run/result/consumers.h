/* What real consumers do behind an invalid batch that the broker has accepted. The member "consumers" of a batch, a
 * cell, a difference or a cause maps the name of each client to {"outcome", "error"}. */
#ifndef KASSAY_CONFORMANCE_RESULT_CONSUMERS_H
#define KASSAY_CONFORMANCE_RESULT_CONSUMERS_H

#include <jansson.h>
#include <stdbool.h>

#define CF_CONSUMERS "consumers"

enum { CF_CONSUMER_ERROR_SIZE = 400 };

/* Of several batches, the highest counts. */
enum cf_consumer_outcome { CF_CONSUMER_UNTESTED, CF_CONSUMER_READS, CF_CONSUMER_STOPS, CF_CONSUMER_OUTCOMES };

/* `error` may be empty. */
void cf_consumers_set(json_t *owner, const char *client, enum cf_consumer_outcome outcome, const char *error);
/* Of one client's entry. */
enum cf_consumer_outcome cf_consumer_outcome(json_t *entry);
/* The number of clients that have this outcome in the owner's "consumers". */
int cf_consumers_count(json_t *owner, enum cf_consumer_outcome outcome);
/* Gives `owner` the outcomes of `other` that are higher than its own. Returns whether there were any. */
bool cf_consumers_merge(json_t *owner, json_t *other);

#endif
