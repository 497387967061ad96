/* Follows the offsets that a replay commits, to know what OffsetFetch must return. A broker does not interpret them, so
 * they keep their recorded values. */
#ifndef KASSAY_CONFORMANCE_REPLAY_COMMITS_H
#define KASSAY_CONFORMANCE_REPLAY_COMMITS_H

#include "conformance/replay/call.h"

/* After the target has responded to OffsetCommit or TxnOffsetCommit. */
void cf_commits_note(struct cf_replay *replay, const struct cf_replay_step *step, const char *group);
void cf_commits_end_transaction(struct cf_replay *replay, const char *transactional_id, bool is_committed);
/* Makes an OffsetFetch call compare the recorded offsets that follow from the replayed requests. */
void cf_commits_expect(struct cf_replay_call *call, const char *group);

#endif
