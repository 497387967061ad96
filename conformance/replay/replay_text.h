/* Prints a replayed incident or case. `row` is its result. */
#ifndef KASSAY_CONFORMANCE_REPLAY_TEXT_H
#define KASSAY_CONFORMANCE_REPLAY_TEXT_H

#include "conformance/suite/incident.h"

void cf_replay_print_head(const struct cf_incident *incident);
/* Ends with the verdict of the whole incident. log_row is NULL if the incident has no log. */
void cf_replay_print_outcome(const struct cf_incident *incident, json_t *row, json_t *log_row, bool log_decides);
void cf_replay_print_steps(json_t *row);

#endif
