/* The steps that are one Kafka request: upgrades, config changes, moves and elections. */
#ifndef KASSAY_LOADGEN_STEP_REQUEST_H
#define KASSAY_LOADGEN_STEP_REQUEST_H

#include "loadgen/run/steps.h"

/* Returns the step's request, in the arena, and its API key. NULL for other steps, and when out of memory. */
void *lg_step_request(const struct lg_step *step, struct kw_arena *arena, int *api);
/* Connects to the broker that must get an upgrade or a config change. */
int lg_step_connect(const struct lg_plan *plan, const struct lg_step *step, struct kc_conn **conn, struct kt_err *err);
/* Sends an upgrade or a config change, and puts its outcome into the result. */
void lg_step_send(const struct lg_step *step, struct kc_conn *conn, void *request, struct kw_arena *arena,
		  struct lg_step_result *result, struct kt_err *err);

#endif
