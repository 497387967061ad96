#include "conformance/inspect/poison.h"

#include <inttypes.h>

/* Without validators, a topic whose first values have no schema ids is not decompressed again. */
enum { VALUES_SAMPLED = 100 };

static const struct cf_place nowhere = {.none = true};

static void show_range(struct cf_ranges *ranges, const struct cf_range *range)
{
	struct cf_inspector *inspector = ((struct cf_poison *)ranges)->inspector;
	struct cf_tree *tree = &inspector->tree;
	char offsets[100], source[140], sentence[1200];

	snprintf(sentence, sizeof sentence, "%s: %s", cf_range_offsets(range, offsets, sizeof offsets), range->reason);
	if (range->first.unchecked)
		snprintf(inspector->note, sizeof inspector->note, "record contents could not be checked at %.280s",
			 sentence);
	else if (!inspector->first[0])
		snprintf(inspector->first, sizeof inspector->first, "%.399s", sentence);
	kt_clean(inspector->note);
	cf_tree_open(tree, &nowhere, range->first.unchecked ? "unchecked record" : "invalid record",
		     cf_range_source(range, source, sizeof source));
	if (tree->json)
		cf_tree_leaf(tree, &nowhere, "finding", cf_range_json(range), NULL, false);
	if (range->key && !tree->json)
		cf_tree_leaf(tree, &nowhere, "key", json_incref(range->key), NULL, false);
	if (range->decoded && !tree->json)
		cf_tree_leaf(tree, &nowhere, "value", json_incref(range->decoded), NULL, false);
	if (range->first.unchecked)
		cf_tree_note(tree, "not checked", "%s", sentence);
	else
		cf_tree_fault(tree, &nowhere, NULL, sentence, 0);
	cf_tree_close(tree);
}

void cf_poison_begin(struct cf_poison *poison, struct cf_inspector *inspector, struct kw_slice bytes)
{
	struct kw_set set = {.p = bytes.p, .n = bytes.n};
	struct kw_entry entry;

	poison->inspector = inspector;
	cf_ranges_init(&poison->ranges, inspector->payloads, show_range);
	while (cf_payloads_active(inspector->payloads) && !inspector->format && kw_set_next(&set, &entry, NULL) > 0)
		cf_payloads_sample(inspector->payloads, &entry, &inspector->origin, INT64_MIN, INT64_MAX);
}

void cf_poison_check(struct cf_poison *poison, const struct kw_entry *entry)
{
	struct cf_inspector *inspector = poison->inspector;
	struct cf_payloads *payloads = inspector->payloads;
	struct cf_pass pass = {.origin = &inspector->origin, .from = INT64_MIN, .to = INT64_MAX};

	if (!payloads || inspector->format)
		return;
	pass.census = inspector->repeats ? NULL : payloads->census;
	if (cf_payloads_active(payloads))
		pass.reporter = &poison->ranges.reporter;
	else if (!pass.census || inspector->role != KW_STORED ||
		 (!payloads->census->tagged &&
		  kp_census_total(payloads->census) + payloads->census->untagged[KP_SHAPE_NULL] >= VALUES_SAMPLED))
		return;
	cf_payloads_pass(payloads, entry, &pass);
	if (pass.reporter) {
		inspector->faults += (size_t)pass.invalid;
		inspector->unchecked += (size_t)pass.unchecked;
	}
}

void cf_poison_end(struct cf_poison *poison)
{
	cf_ranges_flush(&poison->ranges);
}

static void add_note(struct cf_inspector *inspector, const char *text)
{
	size_t n = strlen(inspector->note);

	if (*text && n + strlen("; ") + strlen(text) < sizeof inspector->note)
		memcpy(stpcpy(inspector->note + n, n ? "; " : ""), text, strlen(text) + 1);
}

static void note_caveats(struct cf_inspector *inspector)
{
	char text[sizeof inspector->note];

	for (enum cf_caveat caveat = 0; caveat < CF_CAVEATS; caveat++) {
		if (!cf_payloads_caveat(inspector->payloads, inspector->origin.topic, caveat, text, sizeof text))
			continue;
		inspector->incomplete |= cf_caveat_is_doubt(caveat);
		add_note(inspector, text);
	}
	inspector->payloads->hazard[0] = '\0';
	memset(inspector->payloads->oddities, 0, sizeof inspector->payloads->oddities);
}

static void note_untagged(struct cf_inspector *inspector)
{
	const struct kp_census *census = &inspector->payloads->census[CF_VALUES];
	int64_t total = kp_census_total(census);

	if (cf_payloads_active(inspector->payloads) || inspector->note[0] || !kp_census_is_tagged(census))
		return;
	for (size_t i = census->n; i-- > 0;)
		if (!census->groups[i].tagged && census->groups[i].shape != KP_SHAPE_NULL)
			snprintf(inspector->note, sizeof inspector->note,
				 "%" PRId64 " of %" PRId64 " record values lack%s a schema id (first at offset %" PRId64
				 "); the values were not validated: give --schema-registry or --schemas",
				 total - census->tagged, total, total - census->tagged == 1 ? "s" : "",
				 census->groups[i].offset);
}

void cf_poison_note_outliers(struct cf_inspector *inspector)
{
	if (inspector->batches || inspector->nrecords)
		note_caveats(inspector);
	note_untagged(inspector);
	add_note(inspector, inspector->payloads->times.note);
	add_note(inspector, inspector->payloads->times.batch_note);
	inspector->payloads->times = (struct cf_times){0};
}
