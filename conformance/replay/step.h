/* Decides how one recorded exchange is replayed, and replays it. */
#ifndef KASSAY_CONFORMANCE_REPLAY_STEP_H
#define KASSAY_CONFORMANCE_REPLAY_STEP_H

#include "conformance/replay/schedule.h"

/* For struct cf_schedule; `replay` is a struct cf_replay. */
void cf_step_run(void *replay, enum cf_event_kind kind, struct cf_replay_step *step);

#endif
