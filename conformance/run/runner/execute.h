/* Carries out the plan. */
#ifndef KASSAY_CONFORMANCE_EXECUTE_H
#define KASSAY_CONFORMANCE_EXECUTE_H

#include "conformance/run/runner/runner.h"

/* Returns a new array with the rows that it has reported. */
json_t *cf_execute(struct cf_runner *runner);

#endif
