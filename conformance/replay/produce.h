/* Replays a Produce request. Only the producer, the sequence and the timestamps in a batch's header change, and a batch
 * with a wrong CRC keeps its timestamps. If it has a producer id, its CRC stays wrong by the same bits. */
#ifndef KASSAY_CONFORMANCE_REPLAY_PRODUCE_H
#define KASSAY_CONFORMANCE_REPLAY_PRODUCE_H

#include "conformance/replay/state.h"

void cf_replay_produce(struct cf_replay *replay, struct cf_replay_step *step);

#endif
