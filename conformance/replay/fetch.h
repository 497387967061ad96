/* Replays a Fetch request, and compares the records. */
#ifndef KASSAY_CONFORMANCE_REPLAY_FETCH_H
#define KASSAY_CONFORMANCE_REPLAY_FETCH_H

#include "conformance/replay/state.h"

void cf_replay_fetch(struct cf_replay *replay, struct cf_replay_step *step);

#endif
