/* Merges runs of one broker. A case keeps all differences that any run has shown. A symptom is unsteady if one run has
 * it in a case, and another run gets as far in that case without it. */
#include <sys/param.h>

#include "conformance/run/runner/baseline_file.h"
#include "conformance/run/result/entry.h"
#include "conformance/suite/migrate.h"

static json_t *differences_of(json_t *entry)
{
	return json_object_get(entry, "differences");
}

static json_int_t last_step(json_t *entry)
{
	return cf_integer(entry, "lastStep", cf_integer(entry, "steps", 0));
}

static void add_symptom(json_t *unsteady, json_t *difference)
{
	if (!cf_is_known(difference, unsteady, CF_SAME_SYMPTOM))
		json_array_append_new(unsteady, cf_symptom_of(difference));
}

static json_int_t format_of(json_t *entry)
{
	return cf_integer(entry, "format", CF_BASELINE_FORMAT);
}

/* An earlier release may have missed a symptom, or given it another name. */
static void find_unsteady(json_t *unsteady, json_t *entry, json_t *other)
{
	bool has_passed = cf_verdict_judged(cf_row_verdict(other)) && !cf_has_failed(other) &&
			  format_of(other) >= format_of(entry);
	json_t *difference;
	size_t i;

	json_array_foreach (differences_of(entry), i, difference) {
		bool has_reached = differences_of(other) && format_of(other) == format_of(entry) &&
				   last_step(other) >= cf_integer(difference, "step", last_step(entry));

		if (has_passed || (has_reached && !cf_is_known(difference, differences_of(other), CF_SAME_SYMPTOM)))
			add_symptom(unsteady, difference);
	}
}

/* The entry with the higher rank gives the merged one its verdict. */
static int rank_of(json_t *entry)
{
	enum { UNTESTED, INCONCLUSIVE, PASSED, FAILED };

	if (cf_verdict_judged(cf_row_verdict(entry)))
		return cf_has_failed(entry) ? FAILED : PASSED;
	return cf_row_red(entry) ? INCONCLUSIVE : UNTESTED;
}

static void absorb(json_t *entry, json_t *other)
{
	json_t *item;
	size_t i;

	json_array_foreach (differences_of(other), i, item)
		if (!cf_is_known(item, differences_of(entry), CF_SAME_IDENTITY) ||
		    !cf_is_known(item, differences_of(entry), CF_SAME_SYMPTOM))
			json_array_append(cf_array_member(entry, "differences"), item);
	json_array_foreach (json_object_get(other, "samples"), i, item)
		cf_append_unique(cf_array_member(entry, "samples"), json_incref(item));
	if (cf_flag(other, "sometimesUntested") ||
	    cf_verdict_judged(cf_row_verdict(entry)) != cf_verdict_judged(cf_row_verdict(other)))
		json_object_set_new(entry, "sometimesUntested", json_true());
	if (!cf_has_failed(other))
		return;
	if (format_of(other) < format_of(entry))
		json_object_set(entry, "format", json_object_get(other, "format"));
	json_int_t last = MAX(last_step(entry), last_step(other));

	/* If the runs fail at different steps, no step is too early. So it is with the end of a sweep. */
	if (cf_integer(entry, "steps", 0) != cf_integer(other, "steps", 0))
		json_object_set_new(entry, "steps", json_integer(0));
	if (cf_integer(entry, "stoppedAtVersion", -1) != cf_integer(other, "stoppedAtVersion", -1))
		json_object_set_new(entry, "stoppedAtVersion", json_integer(INT16_MAX));
	if (last != last_step(entry))
		json_object_set_new(entry, "lastStep", json_integer(last));
}

/* Returns one of the two. A run that has not selected the case says nothing about it. */
static json_t *merge_entries(json_t *unsteady, json_t *a, json_t *b)
{
	json_t *higher = rank_of(b) > rank_of(a) || (rank_of(b) == rank_of(a) && format_of(b) > format_of(a)) ? b : a;

	if (!a || cf_row_verdict(a) == CF_DISABLED)
		return b;
	if (cf_row_verdict(b) == CF_DISABLED)
		return a;
	find_unsteady(unsteady, a, b);
	find_unsteady(unsteady, b, a);
	absorb(higher, higher == a ? b : a);
	return higher;
}

void cf_baseline_merge(json_t *baseline, json_t *other)
{
	json_t *cases = json_object_get(baseline, "cases"), *unsteady = cf_array_member(baseline, "unsteady"), *item;
	const char *id;
	size_t i;

	cf_migrate_for_merge(baseline, other);
	json_array_foreach (json_object_get(other, "unsteady"), i, item)
		add_symptom(unsteady, item);
	json_object_foreach (json_object_get(other, "cases"), id, item)
		json_object_set(cases, id, merge_entries(unsteady, json_object_get(cases, id), item));
	json_object_set_new(baseline, "runs",
			    json_integer(cf_integer(baseline, "runs", 1) + cf_integer(other, "runs", 1)));
	json_object_set_new(baseline, "notRun",
			    json_integer(MAX(cf_integer(baseline, "notRun", 0), cf_integer(other, "notRun", 0))));
	if (cf_flag(other, "behindProxy"))
		json_object_set_new(baseline, "behindProxy", json_true());
	if (cf_flag(other, "bootstrapAdvertised"))
		json_object_set_new(baseline, "bootstrapAdvertised", json_true());
	json_object_set(baseline, "incomplete", json_object_get(other, "incomplete"));
}
