/* Runs the selected cases, by carrying out the scheduler's actions. */
#ifndef KASSAY_CONFORMANCE_EXECUTE_H
#define KASSAY_CONFORMANCE_EXECUTE_H

#include "conformance/run/runner/runner.h"

/* Returns a new array with the rows that were reported. */
json_t *cf_execute(struct cf_runner *runner);

#endif
