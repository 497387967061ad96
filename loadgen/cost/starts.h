/* `loadgen cost --change`: compares several new pairs of brokers, because two JVMs differ even with equal settings. */
#ifndef KASSAY_LOADGEN_COST_STARTS_H
#define KASSAY_LOADGEN_COST_STARTS_H

#include "lib/text/opt.h"
#include "loadgen/cost/cost.h"

/* Sets the spec's changes and launchers. The strings must outlive it. KT_EUSAGE, KT_ENOMEM. */
int lg_cost_set_change(struct lg_cost_spec *spec, const struct kt_list *changes, char *const *launcher, size_t nwords,
		       struct kt_err *err);
/* As lg_cost_run(). No broker is left running. */
int lg_cost_run_starts(const struct lg_cost_spec *spec, struct lg_cost *cost, struct kt_err *err);

#endif
