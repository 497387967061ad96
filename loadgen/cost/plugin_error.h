/* Leads from a failed run to its cause in the plugin, which the broker knows better than its responses show. */
#ifndef KASSAY_LOADGEN_COST_PLUGIN_ERROR_H
#define KASSAY_LOADGEN_COST_PLUGIN_ERROR_H

#include "loadgen/cost/ruler.h"

#define LG_OBSERVER_CONFIG "observer.class.name"
#define LG_VALIDATOR_CONFIG "record.validator.classes"

/* Rewrites the text of err if the plugin caused it. The plugin must still be installed. */
void lg_explain_plugin_error(struct lg_ruler *ruler, struct kt_err *err);
/* Fails if a fakebroker never called one of B's validators, which would pass for a cheap one. */
int lg_check_validators_ran(const struct lg_ruler *ruler, struct kt_err *err);

/* Fails if --change names observers, and broker B runs without them, or their calls fail. */
int lg_check_changed_observers(const struct lg_ruler *ruler, struct kt_err *err);
/* Only a fakebroker and the agent report on their hooks. On another broker, this marks such a --change as unconfirmed,
 * unless B has rejected an invalid payload. */
void lg_note_unconfirmed_hooks(const struct lg_ruler *ruler, struct lg_cost *cost);

#endif
