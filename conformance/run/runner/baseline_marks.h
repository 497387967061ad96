/* Writes the comparison with a baseline (baseline.h) into the rows of a run. */
#ifndef KASSAY_CONFORMANCE_BASELINE_MARKS_H
#define KASSAY_CONFORMANCE_BASELINE_MARKS_H

#include "conformance/run/runner/baseline.h"
#include "conformance/run/runner/runner.h"

/* Zero it, and set the baseline if the run has one. */
struct cf_marks {
	const struct cf_baseline *baseline;
	const struct cf_moved *moved;
	struct cf_store store;
};

/* Whether the row awaits a pass. Its symptoms then count as moved. */
bool cf_marks_await_pass(struct cf_marks *marks, json_t *row);
/* Gives the row its change as "baseline", and the flags "unsteady" and "knownElsewhere". */
void cf_marks_add(struct cf_marks *marks, json_t *row);
/* Returns the result's "baseline": a new object with "file" and the ids of the rows under each change and flag. */
json_t *cf_marks_summary(json_t *rows, const char *file);

/* Returns a new array with a row for each judged case of the baseline that the selection matches and the suite lacks.
 */
json_t *cf_baseline_missing(const struct cf_baseline *baseline, const struct cf_suite *suite,
			    const struct cf_selection *selection);
/* Whether the baseline has any of the selected cases, apart from the basic checks that every run has. */
bool cf_baseline_covers(const struct cf_baseline *baseline, const struct cf_items *items);
/* An old baseline does not tell which part of a split case has failed. So this marks the parts as fixed once all of
 * them have passed. */
void cf_marks_add_split_cases(struct cf_marks *marks, json_t *rows, const struct cf_suite *suite);

#endif
