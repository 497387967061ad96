/* URI references, as $id and $ref use them (RFC 3986). */
#ifndef KASSAY_PAYLOAD_URI_H
#define KASSAY_PAYLOAD_URI_H

#include "lib/wire/arena.h"

/* Resolves a reference against a base, which may itself be relative or empty. Neither the base nor the result has a
 * fragment. NULL without memory. */
char *kp_uri_resolve(const char *base, const char *reference, struct kw_arena *arena);
/* The reference's fragment with its percent escapes decoded; "" if it has none. NULL without memory. */
char *kp_uri_fragment(const char *reference, struct kw_arena *arena);

#endif
