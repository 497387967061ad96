/* The sentences that describe a failure, made from its evidence. The functions return new values. */
#ifndef KASSAY_CONFORMANCE_REPORT_WORDING_H
#define KASSAY_CONFORMANCE_REPORT_WORDING_H

#include "conformance/report/causes.h"

/* The API, or else the verb, and the difference. */
json_t *cf_row_summary(json_t *row);
/* What an application sees. */
json_t *cf_row_consequence(json_t *failed);
/* Names the invalid batch that a row shows to be accepted, and what consumers then do. NULL for any other row. */
json_t *cf_batch_phrase(json_t *row);
/* The members "consequence", "when" and "clients" for an example, the event that it needs, and the clients that it
 * stops. */
json_t *cf_impact_json(const struct cf_row *row, enum cf_case_event event, const struct cf_names *clients);
/* The rules that the accepted batches of a cause break, as an array. */
json_t *cf_cause_rules(const struct cf_cause *cause);
/* Those members as "CONSEQUENCE, WHEN (CLIENTS)". */
json_t *cf_impact_phrase(json_t *impact);
/* A line with the consequence, and the workflows that it lowers; NULL if it would repeat the summary. */
json_t *cf_cause_verdict(json_t *cause);

enum { CF_CLIENTS_SIZE = 200 };
/* Writes the clients that cannot connect as "A, B and C". Returns text. */
const char *cf_clients_text(json_t *names, char text[CF_CLIENTS_SIZE]);

/* Appends text to key, and masks what varies within one cause: words with digits, quoted texts, and brackets. */
void cf_cause_generalize(const char *text, char *key, size_t size);
/* The same for a row's summary. */
void cf_row_generalize(const struct cf_row *row, char *key, size_t size);

#endif
