/* The "note" of result.json: why a run has stopped, or what it has survived. */
#ifndef KASSAY_CONFORMANCE_CLI_RUN_NOTE_H
#define KASSAY_CONFORMANCE_CLI_RUN_NOTE_H

#include "conformance/run/runner/runner.h"

/* Returns a new string. `setup_crash` describes a crash during set-up, or is NULL. */
json_t *cf_run_note(const struct cf_runner *runner, json_t *rows, const char *setup_crash);

#endif
