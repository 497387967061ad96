/* Keeps the names of others' topics, groups, transactions and users out of results. */
#ifndef KASSAY_CONFORMANCE_OTHERS_NAMES_H
#define KASSAY_CONFORMANCE_OTHERS_NAMES_H

#include "conformance/target/target.h"

/* Hides them in the responses of a row and in its reasons, and removes the bytes of those responses. Takes the row and
 * returns a new reference; values that it shares are not modified. */
json_t *cf_hide_others_take(json_t *row, const struct cf_target *target);

#endif
