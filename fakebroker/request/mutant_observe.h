/* Mutants of what observers see. */
#ifndef KASSAY_FAKEBROKER_MUTANT_OBSERVE_H
#define KASSAY_FAKEBROKER_MUTANT_OBSERVE_H

#include "fakebroker/request/request.h"

/* Like fb_observer_show() for the node of the request. */
__attribute__((cold)) void fb_mutant_observe(struct fb_request *req, struct fb_exchange *x, bool produce, int64_t *now);

#endif
