/* Compares a row with a baseline (--baseline). Verdicts stay as they are, so that each result can be the next baseline;
 * the row's change decides how it counts. Nothing here reads JSON. Every function accepts NULL for the baseline. */
#ifndef KASSAY_CONFORMANCE_BASELINE_H
#define KASSAY_CONFORMANCE_BASELINE_H

#include "conformance/run/result/row.h"

/* The rows of a run to which a symptom has moved from other cases. */
struct cf_moved {
	const struct cf_row *row;
	const struct cf_moved *next;
};

struct cf_comparison {
	enum cf_baseline_change change;
	bool has_unknown;	 /* a difference that its own entry does not cover */
	bool has_new_sample;	 /* that the broker gets wrong */
	bool awaits_pass;	 /* it is known if, and only if, its case passes a repeat (baseline_repeat.h) */
	bool is_part_fixed;	 /* it passes, and is a part of a case that failed as a whole */
	bool is_unsteady;	 /* it is known, and comes and goes */
	bool is_known_elsewhere; /* it is new, but a merged baseline might know it */
};

struct cf_comparison cf_baseline_compare(const struct cf_baseline *baseline, const struct cf_moved *moved,
					 const struct cf_row *row);

/* Never NULL. */
const struct cf_baseline_entry *cf_baseline_case(const struct cf_baseline *baseline, const char *id);
bool cf_entry_covers(const struct cf_baseline_entry *entry, const struct cf_difference *difference);
bool cf_entry_has_passed(const struct cf_baseline_entry *entry);
/* Whether the row fails exactly as its own case did, so that it needs no confirmation. */
bool cf_baseline_confirms(const struct cf_baseline *baseline, const struct cf_row *row);
/* Whether an unsteady symptom, and nothing else, has failed the row, or its sweep ends earlier than before. */
bool cf_baseline_wants_repeat(const struct cf_baseline *baseline, const struct cf_row *row);

#endif
