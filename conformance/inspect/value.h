/* An input that is one record value, as a consumer has received it. */
#ifndef KASSAY_CONFORMANCE_INSPECT_VALUE_H
#define KASSAY_CONFORMANCE_INSPECT_VALUE_H

#include "conformance/inspect/input.h"
#include "conformance/inspect/inspect.h"

/* If there are schemas and the opened input is nothing else, makes it CF_IN_VALUE and clears `err`, which has the
 * outcome of cf_input_open(). Replaces that error if the input quotes a value that cannot be read. */
void cf_input_try_value(struct cf_input *input, struct cf_inspector *inspector, struct kt_err *err);
void cf_inspect_value(struct cf_inspector *inspector, struct kw_slice value);

#endif
