/* Tells a flaky bug that the baseline knows from a regression with the same symptom. */
#ifndef KASSAY_CONFORMANCE_BASELINE_REPEAT_H
#define KASSAY_CONFORMANCE_BASELINE_REPEAT_H

#include "conformance/run/runner/runner.h"

/* Repeats the cases of `rows`, for which cf_marks_await_pass() was true, and adds each repeat to its row's
 * "attempts". Call it after the last case: it may restart a launcher's broker. If the broker is lost for good,
 * runner->stopped says so. */
void cf_baseline_repeat(struct cf_runner *runner, json_t *rows);

#endif
