/* Restarts the tested broker with other static configs: by the profile's command, or a fakebroker's control API. */
#ifndef KASSAY_CONFORMANCE_RESTART_H
#define KASSAY_CONFORMANCE_RESTART_H

#include "conformance/run/run.h"

/* Restarts with the original configuration plus `overrides` (name -> text; may be NULL), and waits until the broker
 * responds. KT_EPEER: it did not start. Other errors say nothing about the broker. */
int cf_restart(struct cf_run *run, json_t *overrides, struct kt_err *err);
/* Only runs the profile's command, with `changes` (name -> text; may be NULL) as further arguments. */
int cf_restart_command(const struct cf_target *target, json_t *changes, struct kt_err *err);

#endif
