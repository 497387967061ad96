/* Derives what the scheduler needs to know of the selected cases. */
#ifndef KASSAY_CONFORMANCE_RUNNER_CASE_INFO_H
#define KASSAY_CONFORMANCE_RUNNER_CASE_INFO_H

#include "conformance/run/runner/runner.h"

/* Returns a new array with an entry for each item, or NULL if there is no memory. */
struct cf_case_info *cf_case_infos_new(const struct cf_runner *runner);

/* Whether the case is about one of the three proposals, whose plugin may be what breaks a basic. */
bool cf_case_tests_hook(const struct cf_case *cas);
/* Whether another attempt of the case is harmless. */
bool cf_case_can_repeat(const struct cf_case *cas);
/* Whether the item has passed in the baseline. */
bool cf_has_passed_before(const struct cf_runner *runner, const struct cf_item *item);

#endif
