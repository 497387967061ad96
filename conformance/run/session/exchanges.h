/* The requests that a case has sent to the tested broker, for comparison with the calls of its observer. */
#ifndef KASSAY_CONFORMANCE_EXCHANGES_H
#define KASSAY_CONFORMANCE_EXCHANGES_H

#include "conformance/run/session/run.h"

/* Empties run->observing.exchanges and starts to fill it with {"api", "apiKey", "apiVersion", "correlationId",
 * "request"}, and for a Fetch its "response". Without this call, the following two do nothing. */
void cf_exchanges_begin(struct cf_run *run);
/* For a watcher's before_send() and on_response(). */
void cf_exchanges_note_request(struct cf_run *run, const struct cf_link *link);
void cf_exchanges_note_response(struct cf_run *run, const struct cf_link *link, json_t *response);

#endif
