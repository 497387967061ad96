/* Evidence that --change took effect: a launcher may ignore it, and Kafka accepts any misspelt config. */
#ifndef KASSAY_LOADGEN_COST_CHANGE_H
#define KASSAY_LOADGEN_COST_CHANGE_H

#include "loadgen/cost/launcher.h"

/* Compares the configs of A and B. KT_EUSAGE if a change is not in effect. What cannot be confirmed gets a note, and a
 * doubt unless it may be an option of a plugin that another change loads. */
int lg_check_changed_configs(const struct lg_cost_spec *spec, const struct lg_launched brokers[2], struct lg_cost *cost,
			     struct kt_err *err);
/* After the load: adds a doubt if a logger's level was changed, but the logs do not show it. */
void lg_check_changed_loggers(const struct lg_cost_spec *spec, const struct lg_launched brokers[2],
			      struct lg_cost *cost);

#endif
