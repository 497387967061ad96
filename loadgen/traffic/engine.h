/* Sends a workload on the schedule of a load's phase. */
#ifndef KASSAY_LOADGEN_TRAFFIC_ENGINE_H
#define KASSAY_LOADGEN_TRAFFIC_ENGINE_H

#include "loadgen/traffic/traffic.h"

/* Returns when all requests are settled, and the consumers have had their time to catch up. Call lg_traffic_close()
 * afterwards. */
int lg_traffic_run(struct lg_traffic *traffic, struct kt_err *err);

#endif
