/* Keeps one confirmed fault from failing, or delaying, every case that needs the same request. Such a case is
 * inconclusive, and its row names the fault's row. */
#ifndef KASSAY_CONFORMANCE_BLOCKING_H
#define KASSAY_CONFORMANCE_BLOCKING_H

#include "conformance/run/runner/work.h"

/* An entry for target/broken.h whose cause is this row. */
struct cf_break cf_break_for(const struct cf_runner *runner, json_t *row, struct cf_failed_request request);
/* The item has crashed the broker, or got no response although it ran alone. Its request is no longer sent. Depending
 * on what the broker has served, that holds for its API, its version or its shape. No case may be running. */
void cf_withhold_request(struct cf_work *work, size_t i);

/* Returns a new row if the item must not run, or NULL: other versions of its case have crashed the broker, or it needs
 * a restart, which loses records or does not end in time. */
json_t *cf_row_if_blocked(const struct cf_work *work, size_t i);
/* Counts the item under a failed basic if it has shown that basic's symptom, and nothing else. */
void cf_block_if_same_as_basic(struct cf_work *work, size_t i);

#endif
