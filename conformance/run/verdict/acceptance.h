/* The effect decides whether an unmet "should" is lenient. It is, if clients treat the response like the right one
 * (judge.c), or if nothing defines the right one: the broker does not have the config, or the requirement is the kit's
 * own answer to a proposal's open question. Any other difference fails, as it does for a "must". */
#ifndef KASSAY_CONFORMANCE_VERDICT_ACCEPTANCE_H
#define KASSAY_CONFORMANCE_VERDICT_ACCEPTANCE_H

#include "conformance/run/session/state.h"
#include "conformance/run/verdict/judge.h"

/* Whether the topic's first batch is stored compressed. A broker may list compression.type and convert nothing; it
 * then rightly accepts a batch that is invalid only after its conversion. */
bool cf_has_kept_codec(struct cf_run *run, json_t *topic);
/* Settles j->is_harmless and j->is_unimplemented, for which it may ask the broker. */
void cf_weigh_effect(struct cf_run *run, const struct cf_outcome *out, struct cf_judgement *j);

#endif
