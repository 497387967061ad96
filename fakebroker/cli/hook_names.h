/* Kafka keeps a config that nobody reads. If it was meant to set up a validator or an observer, a test would then pass
 * without that hook, so the fakebroker does not start with one. */
#ifndef KASSAY_FAKEBROKER_CLI_HOOK_NAMES_H
#define KASSAY_FAKEBROKER_CLI_HOOK_NAMES_H

#include "fakebroker/cli/start.h"

/* Checks the configs of all brokers and topics. Call it when all are set, because any of them may name a plugin's file.
 * Returns 0, KT_EUNKNOWN or KT_ENOMEM. */
int fb_check_hook_names(const struct fb_broker_process *process, struct kt_err *err);

#endif
