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

/* Sets log->start, and prepares the log's ledger for the offer's writes. */
void cf_offer_open_log(struct cf_run *run, struct cf_offer_partition *log, struct kt_err *err);
/* Reads the log from log->start, which the ledger sees too, and adds the invalid samples in it to `stored`. */
void cf_offer_read_log(const struct cf_offer *offer, struct cf_offer_partition *log, json_t *stored,
		       struct kt_err *err);
/* If an invalid sample was sent to a log that cannot be read, notes the offset from which it may be stored. */
void cf_offer_note_unread(const struct cf_offer *offer, const struct cf_offer_partition *log, json_t *args,
			  json_t *stored);

#endif
