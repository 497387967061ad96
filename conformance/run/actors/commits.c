#include "conformance/run/actors/commits.h"

#include <stdio.h>
#include <string.h>

#include "lib/text/array.h"

void cf_commits_add(struct cf_history *history, const char *group, const struct cf_partition *partition, json_t *value,
		    const struct cf_transaction *transaction)
{
	struct cf_log *log = cf_log_of(history, partition);
	struct cf_commit commit = {.value = value, .transaction = transaction, .at = ++history->clock};

	snprintf(commit.group, sizeof commit.group, "%s", group);
	if (KT_RESERVE(log->commits, log->commits_capacity, log->ncommits + 1)) {
		log->commits[log->ncommits++] = commit;
	} else {
		history->out_of_memory = true;
		json_decref(value);
	}
}

static bool is_in_state(const struct cf_commit *commit, const char *group, enum cf_txn_state state)
{
	return strncmp(commit->group, group, sizeof commit->group - 1) == 0 &&
	       cf_state_of(commit->transaction) == state;
}

bool cf_commits_pending(struct cf_history *history, const char *group, const struct cf_partition *partition)
{
	const struct cf_log *log = cf_log_of(history, partition);

	for (size_t i = 0; i < log->ncommits; i++)
		if (is_in_state(&log->commits[i], group, CF_TXN_OPEN))
			return true;
	return false;
}

static json_int_t effective_at(const struct cf_commit *commit)
{
	return commit->transaction ? commit->transaction->ended_at : commit->at;
}

static json_t *entry_for(json_t *offsets, const struct cf_partition *partition)
{
	json_t *entry;
	size_t i;

	json_array_foreach (offsets, i, entry)
		if (strcmp(cf_text(entry, "topic"), partition->topic) == 0 &&
		    cf_integer(entry, "partition", -1) == partition->index)
			return entry;
	return NULL;
}

/* The name of the first field of a commit that the entry does not show, or NULL. */
static const char *difference(const struct cf_commit *commit, json_t *entry)
{
	const char *name;
	json_t *value;

	if (!commit || !entry)
		return !commit && !entry ? NULL : "offset";
	json_object_foreach (commit->value, name, value)
		if (json_object_get(entry, name) && !json_equal(value, json_object_get(entry, name)))
			return name;
	return NULL;
}

/* Where commits and transactions overlap, Kafka keeps the last one written. The last to take effect is right too. */
const char *cf_commits_compare(struct cf_history *history, const char *group, const struct cf_partition *partition,
			       json_t *offsets, char *why, size_t size)
{
	const struct cf_log *log = cf_log_of(history, partition);
	const struct cf_commit *written = NULL, *effective = NULL;
	json_t *entry = entry_for(offsets, partition);
	const char *field;

	for (size_t i = 0; i < log->ncommits; i++) {
		const struct cf_commit *commit = &log->commits[i];

		if (!is_in_state(commit, group, CF_TXN_COMMITTED))
			continue;
		written = commit;
		if (!effective || effective_at(commit) >= effective_at(effective))
			effective = commit;
	}
	field = difference(written, entry);
	if (!field || !difference(effective, entry))
		return NULL;
	if (strcmp(field, "offset") == 0)
		snprintf(why, size,
			 "OffsetFetch returned offset %lld for partition %s, but the group's last commit is %lld%s",
			 (long long)cf_integer(entry, "offset", -1), partition->label,
			 (long long)cf_integer(written ? written->value : NULL, "offset", -1),
			 entry && written ? "" : " (-1 means no committed offset)");
	else
		snprintf(why, size,
			 "OffsetFetch returned a %s value for partition %s that differs from the group's last commit",
			 field, partition->label);
	return field;
}
