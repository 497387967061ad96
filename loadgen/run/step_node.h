/* Stopping and starting a broker of a fakebroker while the load runs. */
#ifndef KASSAY_LOADGEN_STEP_NODE_H
#define KASSAY_LOADGEN_STEP_NODE_H

#include "lib/client/client.h"
#include "loadgen/run/step_effect.h"

/* Stops, starts or restarts the node, and reads its state back. KT_ENET, KT_ETIMEOUT, or as below. */
int lg_step_node(const struct lg_step *step, const char *control, struct lg_read_back *back,
		 struct lg_step_result *result, struct kt_err *err);
/* What the answer means. 200 is NONE, and 409 with the code "refused", the reason being the message,
 * INVALID_REGISTRATION: both are outcomes. Any other answer, as to a broker that is stopped already, is KT_EPEER. */
int lg_step_node_answer(int status, const char *answer, struct lg_step_result *result, struct kt_err *err);

#endif
