/* Poison records in the output of inspect. */
#ifndef KASSAY_CONFORMANCE_INSPECT_POISON_H
#define KASSAY_CONFORMANCE_INSPECT_POISON_H

#include "conformance/inspect/inspect.h"
#include "conformance/inspect/payloads/ranges.h"

/* The findings of one record set. */
struct cf_poison {
	struct cf_ranges ranges;
	struct cf_inspector *inspector;
};

void cf_poison_begin(struct cf_poison *poison, struct cf_inspector *inspector, struct kw_slice set);
/* Counts the records of an intact batch by format, and adds its invalid ones to the inspector's faults. */
void cf_poison_check(struct cf_poison *poison, const struct kw_entry *entry);
/* Shows the findings so far. */
void cf_poison_end(struct cf_poison *poison);

/* Notes in the summary what the validators left out or, without any, if some values lack the schema id that most have;
 * and an implausible timestamp. */
void cf_poison_note_outliers(struct cf_inspector *inspector);

#endif
