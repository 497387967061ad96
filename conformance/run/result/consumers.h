/* What real consumers do behind an invalid batch that the broker has accepted. The member "consumers" of a batch, a
 * cell, a difference or a cause maps the name of each client to {"outcome", "error"}. */
#ifndef KASSAY_CONFORMANCE_RESULT_CONSUMERS_H
#define KASSAY_CONFORMANCE_RESULT_CONSUMERS_H

#include <jansson.h>
#include <stdbool.h>

#define CF_CONSUMERS "consumers"
#define CF_ACCEPTED_BATCHES "acceptedBatches" /* see rules/batches.h */

enum { CF_CONSUMER_ERROR_SIZE = 400 };

/* Of several batches, the highest counts. */
enum cf_consumer_outcome {
	CF_CONSUMER_UNTESTED,
	CF_CONSUMER_READS,
	CF_CONSUMER_SKIPS,
	CF_CONSUMER_STOPS,
	CF_CONSUMER_OUTCOMES
};

/* `error` may be empty. */
void cf_consumers_set(json_t *owner, const char *client, enum cf_consumer_outcome outcome, const char *error);
/* Of one client's entry. */
enum cf_consumer_outcome cf_consumer_outcome(json_t *entry);
/* Gives `owner` the outcomes of `other` that are higher than its own. Returns whether there were any. */
bool cf_consumers_merge(json_t *owner, json_t *other);
/* The number of clients that the owner's batches stop. */
int cf_consumers_stopped(json_t *owner);
/* 0 if no client stops or skips records. It grows with each that does, and most with one that stops. */
int cf_consumers_harm(json_t *owner);

/* The owner of "consumers" for a row or a view (row_view.h), or NULL. */
json_t *cf_row_consumers(json_t *row);
/* For a grid, the accepted batch that does most harm, of those for the row's check. Otherwise the same as above. */
json_t *cf_row_worst_batch(json_t *row);
/* What a case's title says that Produce rejects, and whatever follows that in the title; or NULL. */
const char *cf_row_rejected_thing(json_t *row);

#endif
