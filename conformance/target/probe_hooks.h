/* The test plugins that a run loads into a launcher, and the capabilities that follow from them or from a profile. */
#ifndef KASSAY_CONFORMANCE_PROBE_HOOKS_H
#define KASSAY_CONFORMANCE_PROBE_HOOKS_H

#include "conformance/target/target.h"

#define CF_OBSERVER_CLASS "observer.class.name"
#define CF_JOURNAL_FILE "observer.JournalObserver.file"

/* These add to the configs of the profile's launcher, before it starts. */
void cf_load_test_validators(const struct cf_profile *profile);
void cf_load_test_observer(struct cf_profile *profile);
/* Whether the run has set this config of its launcher. */
bool cf_has_test_plugin(const struct cf_target *target, const char *config);
/* Whether a `restart` step starts the launcher again. A fakebroker restarts one node instead, and keeps its data. */
bool cf_restarts_by_launcher(const struct cf_target *target);

/* Records whether a capability is present, with the evidence. */
__attribute__((format(printf, 4, 5))) void cf_target_found(struct cf_target *target, enum cf_capability capability,
							   bool present, const char *format, ...);
/* These set capabilities from the probe's findings so far, and send no request. */
void cf_probe_restart(struct cf_target *target);
void cf_probe_hooks(struct cf_target *target);
/* The same, given the response to DescribeConfigs for a new topic. */
void cf_probe_topic_hooks(struct cf_target *target, json_t *described);

#endif
