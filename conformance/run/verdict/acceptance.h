/* An accepted invalid batch or illegal config fails its case, even if the requirement is only a "should". The exception
 * is a config that the broker does not have: many brokers accept and ignore any value of those. */
#ifndef KASSAY_CONFORMANCE_VERDICT_ACCEPTANCE_H
#define KASSAY_CONFORMANCE_VERDICT_ACCEPTANCE_H

#include "conformance/run/session/state.h"
#include "conformance/run/verdict/judge.h"

/* Whether the topic's first batch is stored compressed. A broker may list compression.type and convert nothing; it
 * then rightly accepts a batch that is invalid only after its conversion. */
bool cf_has_kept_codec(struct cf_run *run, json_t *topic);
/* Sets j->is_unimplemented, for which it may ask the broker, and marks what earlier releases let pass. */
void cf_qualify_acceptance(struct cf_run *run, const struct cf_outcome *out, struct cf_judgement *j);
/* Whether a row shows that the broker has accepted an invalid batch, or an illegal value of a config that it has. */
bool cf_row_shows_missing_check(json_t *row);

#endif
