/* Reads what an offer has left in the log of a partition. */
#ifndef KASSAY_CONFORMANCE_POLICY_OFFER_LOG_H
#define KASSAY_CONFORMANCE_POLICY_OFFER_LOG_H

#include "conformance/policy/offer.h"

/* A case on a named topic cannot be repeated, so an offer sends each request at least this often, as clients do. */
enum { CF_OFFER_TRIES = 3 };

/* Returns a sample's value in the form in which the verb `fetch` returns values. */
json_t *cf_sample_json(const struct cf_sample *sample);

enum { CF_SAMPLE_TEXT_SIZE = 400 };
/* Writes the value for people, with \xNN for bytes that are not printable ASCII, and the key or headers that make it
 * invalid. Of a long value, it shows the part around its change. Returns `text`. */
const char *cf_sample_text(const struct cf_sample *sample, char text[CF_SAMPLE_TEXT_SIZE]);

/* Sets log->start. If ListOffsets reports too low an end, earlier records would pass for the offer's, so this reads
 * past them. A failed read is left to the one after the requests. */
void cf_offer_find_start(struct cf_session *session, struct cf_offer_partition *log, struct kt_err *err);
/* Returns the number of valid records and tombstones since log->start, and adds the invalid ones to `stored`. A named
 * topic may also have the records of other producers, and gaps from compaction. */
int cf_offer_count_records(const struct cf_offer *offer, struct cf_offer_partition *log, json_t *stored,
			   struct kt_err *err);
/* If an invalid sample was sent to a log that cannot be read, notes the offset from which it may be stored. */
void cf_offer_note_unread(const struct cf_offer *offer, const struct cf_offer_partition *log, json_t *args,
			  json_t *stored);

#endif
