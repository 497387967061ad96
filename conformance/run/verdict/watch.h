/* Watches every request and response of a case.
 *
 * A request must pass the send guard (session/guard.h). A response is checked for denials, limits and broken
 * invariants, and its records against the ledger. The effects of changes are read back (effects.h). */
#ifndef KASSAY_CONFORMANCE_WATCH_H
#define KASSAY_CONFORMANCE_WATCH_H

#include "conformance/run/session/run.h"

struct cf_watcher cf_watch(struct cf_run *run);

#endif
