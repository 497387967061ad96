/* The first stage of a run: the few requests that every client needs. A broken one is reported once. The run then uses
 * another way if there is one, as some client would. No case may be running meanwhile. */
#ifndef KASSAY_CONFORMANCE_BASICS_H
#define KASSAY_CONFORMANCE_BASICS_H

#include "conformance/run/runner/work.h"

/* Runs the items of this stage, and stops the run if nothing can be tested. */
void cf_basics_run(struct cf_work *work);

/* Runs a basic again, apart from its task, and returns how that ended. Only without patience may cases be running. */
struct cf_ending cf_basic_try(struct cf_work *work, size_t i, bool is_patient);
/* Tells the user at once of a failure, because confirming it and the others may take a minute. */
void cf_basic_announce(const struct cf_work *work, const struct cf_ending *ending);
/* Whether that ending shows a fault that stops clients, and not a limit of the cluster or a passing condition. */
bool cf_basic_is_broken(const struct cf_ending *ending);
/* Reports such an ending in a row of its own, with this suffix after the basic's id. Returns the row, borrowed. */
json_t *cf_basic_report(struct cf_work *work, size_t i, struct cf_ending *ending, const char *suffix);
/* Looks for another way around the fault that `row` reports, and tells later cases of it. Returns how the basic ends on
 * that way, or an ending without a row. */
struct cf_ending cf_basic_work_around(struct cf_work *work, size_t i, const struct cf_ending *broken, json_t *row);

#endif
