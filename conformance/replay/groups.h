/* Replays the requests of group members: translates member ids and generations, sets up the members that predate the
 * capture, and compares assignments. */
#ifndef KASSAY_CONFORMANCE_REPLAY_GROUPS_H
#define KASSAY_CONFORMANCE_REPLAY_GROUPS_H

#include "conformance/replay/call.h"

/* Whether the functions below handle this API. */
bool cf_is_group_api(int api);
/* For each exchange of the first pass, with its bodies. */
void cf_groups_survey(struct cf_replay *replay, int api, json_t *request, json_t *response);

/* Sends a JoinGroup request without waiting for its response. */
void cf_groups_begin_join(struct cf_replay *replay, struct cf_replay_step *step);
void cf_groups_replay(struct cf_replay *replay, struct cf_replay_step *step);
/* At the end: members that stayed would delay the next rebalance of their group until their sessions expire. */
void cf_groups_leave(struct cf_replay *replay);
void cf_groups_fini(struct cf_replay *replay);

#endif
