/* Mutants that overwrite a field of a request or response. */
#ifndef KASSAY_FAKEBROKER_MUTANT_FIELDS_H
#define KASSAY_FAKEBROKER_MUTANT_FIELDS_H

#include "fakebroker/request/request.h"

/* Returns `value`, or a changed copy in the request's arena if an enabled mutant applies to this message. */
void *fb_mutate_fields(struct fb_request *req, const struct kw_msg *message, int version, void *value);

#endif
