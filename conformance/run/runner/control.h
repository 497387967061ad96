/* Tells the failures of a hook from those that the broker also has without the hook. A control is a case that tests
 * the same without the hook (controls.json). */
#ifndef KASSAY_CONFORMANCE_RUNNER_CONTROL_H
#define KASSAY_CONFORMANCE_RUNNER_CONTROL_H

#include "conformance/run/runner/runner.h"

/* Runs the controls of the proposals' cases that have failed in `rows`. A row whose differences they all explain gets
 * "ownDefect": the control and its failure. If they cannot decide, it gets "lacksControl": why not. Call it after the
 * last case: a launcher may be left without a plugin. */
void cf_controls_run(const struct cf_runner *runner, json_t *rows);

#endif
