#include "conformance/suite/migrate_tasks.h"

#include <fnmatch.h>
#include <string.h>

/* The further tasks that were stages of librdkafka's case for their workflow, in the order of those stages. A case
 * ended at its first failure, which therefore covers the row with its stage and all later ones. A failure in another
 * stage, or in none, covers the ordinary task and all rows. */
static const struct former_task {
	const char *cas, *stage; /* the second is a glob, or NULL if an earlier task has the same stages */
	const char *task;	 /* the id of its case */
} former_tasks[] = {
	{"client.produce", "produce with *=none and acks=1", "client.produce.acks-1"},
	{"client.produce", NULL, "client.produce.headers"},
	{"client.produce", NULL, "client.produce.null-values"},
	{"client.produce", "produce with *=gzip *", "client.produce.gzip"},
	{"client.produce", "produce with *=snappy *", "client.produce.snappy"},
	{"client.produce", "produce with *=lz4 *", "client.produce.lz4"},
	{"client.produce", "produce with *=zstd *", "client.produce.zstd"},
	{"client.produce", "produce with * and acks=0", "client.produce.acks-0"},
	{"client.produce", NULL, "client.produce.timestamps"},
	{"client.produce", NULL, "client.produce.record-metadata"},
	{"client.idempotence", "* with idempotent producer 2", "client.idempotence.two-producers"},
	{"client.consume", "* unusual records", "client.produce.headers"},
	{"client.consume", NULL, "client.produce.null-values"},
	{"client.consume", "consume batches that are larger *", "client.consume.small-fetches"},
	{"client.consume", "consume from the middle *", "client.consume.mid-batch"},
	{"client.seek", "find the offset of a time *", "client.seek.between-records"},
	{"client.seek", "consume the last records", "client.seek.tail"},
	{"client.seek", "reset *", "client.seek.out-of-range"},
	{"client.group", "consume and commit with two members", "client.group.join"},
	{"client.group", "resume *", "client.group.leave"},
	{"client.offsets", "fetch the metadata *", "client.offsets.metadata"},
	{"client.transactions", "abort a transaction", "client.transactions.abort"},
	{"client.transactions", "replace a producer *", "client.transactions.fenced-commit"},
	{"client.exactly-once", "abort *", "client.exactly-once.abort"},
	{"client.topic-admin", "create a second topic", "client.topic-admin.recreate"},
	{"client.topic-admin", "create a topic that already exists", "client.topic-admin.exists"},
	{"client.topic-admin", "add a partition", "client.topic-admin.grow"},
	{"client.config-admin", "change a topic's config", "client.config-admin.replace"},
	{"client.group-admin", "delete the empty group", "client.group-admin.delete"},
};

size_t cf_count_former_tasks(void)
{
	return sizeof former_tasks / sizeof *former_tasks;
}

/* Returns the row of the first stage in which the entry has failed, or NULL for the ordinary task. */
static const struct former_task *find_failed_task(const struct cf_baseline_entry *entry)
{
	const struct former_task *end = former_tasks + cf_count_former_tasks(), *first = NULL;

	for (size_t i = 0; i < entry->ndifferences; i++) {
		const struct former_task *row = former_tasks;

		while (row < end && (strcmp(row->cas, entry->id) != 0 || !row->stage ||
				     fnmatch(row->stage, entry->differences[i].field, 0) != 0))
			row++;
		if (row == end)
			return NULL;
		first = first && first < row ? first : row;
	}
	return first;
}

/* A task may describe the same fault by another stage and kind than its former case did. But wrong data is new, unless
 * that case has shown some, or its consumer has stalled. */
static uint64_t covered_kinds(const struct cf_baseline_entry *entry)
{
	uint64_t kinds = 0;
	bool had_wrong_data = false, had_stalled = false;

	for (size_t i = 0; i < entry->ndifferences; i++) {
		had_wrong_data |= cf_kind_is_wrong_data(entry->differences[i].kind);
		had_stalled |= entry->differences[i].kind == CF_KIND_CONSUMER_STALLS;
	}
	for (enum cf_kind kind = CF_KIND_NONE; kind < CF_NKINDS; kind++)
		if (kind != CF_KIND_CRASHED &&
		    (had_wrong_data || !cf_kind_is_wrong_data(kind) || (had_stalled && kind == CF_KIND_LOST)))
			kinds |= CF_KIND_BIT(kind);
	return kinds;
}

static void cover_task(struct cf_store *store, struct cf_baseline_entry *entry)
{
	struct cf_pattern *widened = CF_NEW(store, struct cf_pattern, entry->nwidened + 1);

	for (size_t i = 0; i < entry->nwidened; i++)
		widened[i] = entry->widened[i];
	entry->widened = widened;
	widened[entry->nwidened++] = (struct cf_pattern){.kinds = covered_kinds(entry)};
}

void cf_migrate_tasks(struct cf_baseline *baseline, struct cf_baseline_entry *entry)
{
	const struct former_task *failed = find_failed_task(entry);
	struct cf_baseline_entry task = *entry;

	if (cf_verdict_failed(entry->verdict))
		cover_task(&baseline->store, &task);
	if (!failed)
		*entry = task;
	task.origin = "";
	task.is_glob = entry->is_glob = true;
	for (const struct former_task *row = failed ? failed : former_tasks;
	     row < former_tasks + cf_count_former_tasks(); row++) {
		if (strcmp(row->cas, entry->id) != 0)
			continue;
		task.id = row->task;
		baseline->entries[baseline->nentries++] = task;
	}
}
