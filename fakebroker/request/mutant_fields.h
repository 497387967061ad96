/* Mutants that overwrite a field of a request or response. */
#ifndef KASSAY_FAKEBROKER_MUTANT_FIELDS_H
#define KASSAY_FAKEBROKER_MUTANT_FIELDS_H

#include "lib/wire/message.h"

/* Returns `value`, or a changed copy in the arena if an enabled mutant applies to this message. */
void *fb_mutate_fields(const struct kw_msg *message, int version, void *value, struct kw_arena *arena);

#endif
