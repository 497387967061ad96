/* Writes a capture's first rejection of a well-formed request as an incident. */
#ifndef KASSAY_CONFORMANCE_INSPECT_EXPORT_REJECTION_H
#define KASSAY_CONFORMANCE_INSPECT_EXPORT_REJECTION_H

#include "conformance/inspect/recorded.h"

/* Begins the last sentences of an incident's text, if a topic config in it is a guess. */
#define CF_ASSUMED "The export has assumed "

/* Returns a new incident that expects the recorded error: the batch with the topic config that explains it, or the
 * steps that lead to a sequence gap or a fenced producer. Fails for any other rejection. `topic_configs` override the
 * assumed ones, and `release` may be NULL. */
json_t *cf_rejection_to_incident(struct cf_recorded *recorded, const char *release, const struct kt_list *topic_configs,
				 bool mask, struct kt_err *err);

#endif
