/* The text files of a log directory. */
#include <inttypes.h>
#include <stdlib.h>

#include "conformance/inspect/indexes.h"
#include "lib/text/array.h"
#include "lib/text/json.h"
#include "lib/text/props.h"
#include "lib/logdir/checkpoint.h"
#include "lib/logdir/identity.h"

enum { FAULTS_MAX = 8 };

/* ---- leader epochs ---- */

struct epoch {
	int64_t epoch, start;
	size_t at, size; /* its line */
};

struct epochs {
	struct cf_inspector *inspector;
	const struct cf_beside *beside;
	struct epoch *v;
	size_t n, cap;
};

static void add_epoch(void *arg, const struct kw_checkpoint_entry *entry)
{
	struct epochs *epochs = arg;

	if (KT_RESERVE(epochs->v, epochs->cap, epochs->n + 1))
		epochs->v[epochs->n++] = (struct epoch){entry->key, entry->offset, entry->at, entry->size};
}

static void check_epochs(struct epochs *epochs)
{
	for (size_t i = 1; i < epochs->n; i++) {
		const struct epoch *epoch = &epochs->v[i];

		if (epoch->epoch <= epoch[-1].epoch || epoch->start <= epoch[-1].start)
			cf_beside_fault(epochs->inspector, epochs->beside, epoch->at, epoch->size,
			      "the entries are out of order: each leader epoch and start offset must be greater than "
			      "the previous entry's");
	}
}

/* Every batch is of the last epoch that begins at or in front of it. */
static void check_batches(struct epochs *epochs, const struct cf_segment *segment)
{
	size_t faults = 0, e = 0;
	char text[200];

	for (size_t i = 0; i < segment->n && faults < FAULTS_MAX; i++) {
		const struct cf_batch_place *batch = &segment->v[i];

		while (e + 1 < epochs->n && epochs->v[e + 1].start <= batch->first)
			e++;
		if (cf_segment_is_damaged(segment, (int64_t)batch->at, -1) || batch->leaderEpoch < 0 ||
		    epochs->v[e].start > batch->first ||
		    epochs->v[e].epoch == batch->leaderEpoch)
			continue;
		snprintf(text, sizeof text,
			 "the checkpoint lists epoch %" PRId64 " for offset %" PRId64 ", but the batch at that "
			 "offset (byte %zu of the segment) has partitionLeaderEpoch %d",
			 epochs->v[e].epoch, batch->first, batch->at, batch->leaderEpoch);
		cf_beside_fault(epochs->inspector, epochs->beside, epochs->v[e].at, epochs->v[e].size, text);
		faults++;
	}
}

void cf_inspect_epochs(struct cf_inspector *inspector, const struct cf_beside *beside, const struct cf_segment *segment)
{
	struct epochs epochs = {.inspector = inspector, .beside = beside};
	struct cf_place place = {0, beside->bytes.n, false, beside->bytes.n == 0}, nowhere = {.none = true};
	struct kw_parsed_file parsed = kw_parse_epoch_checkpoint(beside->bytes, add_epoch, &epochs);
	char name[40], text[80];

	snprintf(text, sizeof text, "leader epochs: %zu", epochs.n);
	cf_tree_open(&inspector->tree, &place, beside->name, text);
	for (size_t i = 0; i < epochs.n && beside->entries; i++) {
		snprintf(name, sizeof name, "epoch %" PRId64, epochs.v[i].epoch);
		snprintf(text, sizeof text, "from offset %" PRId64 " on", epochs.v[i].start);
		cf_tree_leaf(&inspector->tree, &nowhere, name, json_integer(epochs.v[i].start), text, false);
	}
	if (parsed.state != KW_WELL_FORMED)
		cf_beside_fault(inspector, beside, parsed.at, parsed.size,
		      "the file is malformed: expected version 0, the number of entries, and then one \"EPOCH "
		      "START_OFFSET\" line per entry");
	check_epochs(&epochs);
	if (segment && !segment->is_growing && epochs.n > 0)
		check_batches(&epochs, segment);
	cf_tree_close(&inspector->tree);
	free(epochs.v);
}

/* ---- partition.metadata ---- */

void cf_inspect_partition(struct cf_inspector *inspector, const struct cf_beside *beside)
{
	struct cf_place place = {0, beside->bytes.n, false, beside->bytes.n == 0};
	char id[23];
	struct kw_parsed_file parsed = kw_parse_topic_id(beside->bytes, id);

	cf_tree_open(&inspector->tree, &place, beside->name, "the id of the partition's topic");
	if (parsed.state == KW_WELL_FORMED)
		cf_tree_leaf(&inspector->tree, &(struct cf_place){.at = parsed.at, .size = parsed.size}, "topic id",
			     json_string(id), id, false);
	else
		cf_beside_fault(inspector, beside, parsed.at, parsed.size,
				"the file is malformed: expected the lines \"version: 0\" and \"topic_id: ID\"");
	cf_tree_close(&inspector->tree);
}

/* ---- files of the broker ---- */

/* `tree` is NULL if entries are not shown. */
static void show_offset(void *tree, const struct kw_checkpoint_entry *entry)
{
	char name[300];

	snprintf(name, sizeof name, "%.255s-%" PRId64, entry->topic, entry->key);
	if (tree)
		cf_tree_leaf(tree, &(struct cf_place){.at = entry->at, .size = entry->size}, name,
			     json_integer(entry->offset), NULL, false);
}

void cf_inspect_offsets(struct cf_inspector *inspector, const struct cf_beside *beside)
{
	struct kw_parsed_file parsed =
		kw_parse_offset_checkpoint(beside->bytes, show_offset, beside->entries ? &inspector->tree : NULL);

	if (parsed.state != KW_WELL_FORMED)
		cf_beside_fault(inspector, beside, parsed.at, parsed.size,
				"the file is malformed: expected version 0, the number of entries, and then one "
				"\"TOPIC PARTITION OFFSET\" line per entry");
}

void cf_inspect_properties(struct cf_inspector *inspector, const struct cf_beside *beside)
{
	struct kt_err err = {0};
	struct kt_props props;
	const char *fault = err.text;

	if (kt_props_parse(&props, beside->name, (const char *)beside->bytes.p, beside->bytes.n, &err) == 0)
		fault = props.n == 0 ? "the file has no properties" : kw_properties_fault(&props);
	if (*fault)
		cf_beside_fault(inspector, beside, 0, 0, fault);
	for (size_t i = 0; !err.code && beside->entries && i < props.n; i++)
		cf_tree_note(&inspector->tree, props.v[i].name, "%s", props.v[i].value);
	kt_props_fini(&props);
}

void cf_inspect_state(struct cf_inspector *inspector, const struct cf_beside *beside)
{
	json_error_t why;
	json_t *state = json_loadb((const char *)beside->bytes.p, beside->bytes.n, 0, &why);
	const char *fault = !state && beside->bytes.n > 0 ? why.text : NULL;

	if (strcmp(beside->name, KW_QUORUM_STATE) == 0)
		fault = kw_parse_quorum_state(beside->bytes, &(int){0});
	if (state)
		cf_tree_leaf(&inspector->tree, &(struct cf_place){.none = true}, "state", state, NULL, false);
	if (fault)
		cf_beside_fault(inspector, beside, 0, 0, fault);
}
