/* Shows the names and values that masking has left in an incident, whose records are in hex and may be compressed. */
#ifndef KASSAY_CONFORMANCE_INSPECT_UNMASKED_H
#define KASSAY_CONFORMANCE_INSPECT_UNMASKED_H

#include "lib/payload/mask/mask.h"

/* Sentences for the incident's text that list them all, each after a space. NULL without memory. */
json_t *cf_unmasked_text(const struct kp_masker *masker);
/* Warns of them on stderr. */
void cf_unmasked_print(const struct kp_masker *masker);

#endif
