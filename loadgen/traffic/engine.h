/* Sends a phase's workload by its schedule. */
#ifndef KASSAY_LOADGEN_TRAFFIC_ENGINE_H
#define KASSAY_LOADGEN_TRAFFIC_ENGINE_H

#include "loadgen/traffic/traffic.h"

/* Sends the whole phase of traffic->load, and waits for what is in flight. by_api has LG_APIS histograms. Failures of
 * the brokers are in the load's outcomes and ledger. */
int lg_traffic_run(struct lg_traffic *traffic, struct lg_sender *sender, struct kh_hist *by_api, struct kt_err *err);

#endif
