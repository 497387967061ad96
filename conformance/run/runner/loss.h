/* Brings a lost broker back, and finds the case that has crashed it. */
#ifndef KASSAY_CONFORMANCE_LOSS_H
#define KASSAY_CONFORMANCE_LOSS_H

#include "conformance/run/runner/facts.h"

/* For a task whose attempt has just found a broker lost or down. */
void cf_loss_note_suspect(struct cf_facts *facts, size_t task);
void cf_loss_note_ping(struct cf_facts *facts, bool is_alive);
void cf_loss_note_revival(struct cf_facts *facts, bool is_back);
/* Takes the next step, if there is one. Nothing may be running. */
bool cf_loss_step(struct cf_facts *facts);
/* For how long the suspect that began last runs before the next one begins beside it. */
int64_t cf_loss_gap_ms(const struct cf_facts *facts);

/* The following serve hangs too. */

/* Whether the first ending is the likelier cause. */
bool cf_is_likelier(const struct cf_ending *a, const struct cf_ending *b);
/* The broker has been revived or restarted. */
void cf_begin_life(struct cf_facts *facts);
/* Ends a task as the cause of an outage that has cost so much time. */
void cf_blame_outage(struct cf_facts *facts, size_t task, enum cf_blame blame, int64_t ms);
/* Charges an outage that no case explains to its finding, and makes the run more careful. */
void cf_note_unexplained(struct cf_facts *facts, size_t finding, int64_t ms);

#endif
