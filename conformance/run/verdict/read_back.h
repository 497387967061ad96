/* Reads the partitions that a case has written to, from start to end, so that the ledger sees what they hold.
 *
 * The read begins with fetches that do not wait, since many partitions are rightly empty. Some brokers return records
 * only to a Fetch that waits. So once the read makes no progress, it fetches as a default consumer does, and only then
 * can a record count as lost. */
#ifndef KASSAY_CONFORMANCE_VERDICT_READ_BACK_H
#define KASSAY_CONFORMANCE_VERDICT_READ_BACK_H

#include "conformance/run/session/run.h"
#include "conformance/run/verdict/judge.h"

/* Why a partition could not be read. */
struct cf_unread {
	/* A failure if it has acknowledged records that nobody has seen, and no denial, quota or missing feature
	 * explains that. Otherwise a pass with a reason. */
	struct cf_judgement j;
	json_t *evidence; /* of the last Fetch, or NULL; the caller frees it */
};

/* Wrong or missing records become findings (cf_run_find()). Returns whether every partition could be read. `unread`
 * may be NULL. */
bool cf_read_back(struct cf_run *run, struct cf_unread *unread);
/* Reads the records that have not been compared yet, if the step may remove records or brings an event about. */
void cf_read_before_event(struct cf_run *run, const struct cf_step *step);
/* Whether a topic of the step has the first copy of a batch that the kit itself sent again after an error. */
bool cf_has_stored_resend(struct cf_run *run, const struct cf_step *step);

/* The maxWaitMs of a default consumer, or less if the link's timeout requires that. */
int cf_consumer_wait_ms(const struct cf_link *link);

#endif
