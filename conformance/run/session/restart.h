/* Restarts the tested broker: by the run's launcher, the profile's commands, or a fakebroker's control API. */
#ifndef KASSAY_CONFORMANCE_RESTART_H
#define KASSAY_CONFORMANCE_RESTART_H

#include "conformance/run/session/undo.h"

/* Restarts with the original configuration plus `overrides` (name -> text; may be NULL), and waits until the broker
 * responds. KT_EPEER: it did not start. KT_ETIMEOUT: it hangs, or is slow. Other errors say nothing about it.
 * *shutdown gets an error if a launcher's broker crashed or hung when it was stopped. */
int cf_restart(struct cf_undo *undo, json_t *overrides, struct kt_err *shutdown, struct kt_err *err);
/* Stops the broker cleanly or kills it, starts it again as it was, and waits until it responds. Errors as above. */
int cf_bounce_broker(const struct cf_target *target, bool kill, struct kt_err *err);
/* Starts a broker again that has crashed or hangs. It may not respond yet. */
int cf_revive(const struct cf_target *target, struct kt_err *err);
/* Returns the config's entry in DescribeConfigs, or JSON null; a new reference. */
json_t *cf_describe_broker_config(const struct cf_target *target, const char *name, struct kt_err *err);

#endif
