/* GET /v1/cpu, with which `loadgen cost` measures a fakebroker whose /proc it cannot see. */
#ifndef KASSAY_FAKEBROKER_CONTROL_CPU_H
#define KASSAY_FAKEBROKER_CONTROL_CPU_H

#include "fakebroker/control/endpoints.h"

/* The CPU time of the process and of each thread. The control API's thread, which does the reading, is left out. */
void fb_get_cpu(const struct fb_ask *ask, const char *rest, struct fb_answer *answer);

#endif
