#include "conformance/run/actors/commits.h"

#include <stdio.h>
#include <string.h>

void cf_commits_add(struct cf_history *history, const char *group, json_t *partition, json_t *value,
		    json_t *transaction)
{
	json_array_append_new(cf_array_member(history->commits, cf_text(partition, "key")),
			      json_pack("{s:s, s:o, s:O*, s:I}", "group", group, "value", value, "transaction",
					transaction, "at", ++history->clock));
}

static bool is_in_state(json_t *commit, const char *group, const char *state)
{
	return strcmp(cf_text(commit, "group"), group) == 0 && strcmp(cf_entry_state(commit), state) == 0;
}

bool cf_commits_pending(const struct cf_history *history, const char *group, json_t *partition)
{
	json_t *commit;
	size_t i;

	json_array_foreach (json_object_get(history->commits, cf_text(partition, "key")), i, commit)
		if (is_in_state(commit, group, "open"))
			return true;
	return false;
}

static json_int_t effective_at(json_t *commit)
{
	return cf_integer(json_object_get(commit, "transaction"), "endedAt", cf_integer(commit, "at", 0));
}

static json_t *entry_for(json_t *offsets, json_t *partition)
{
	json_t *entry;
	size_t i;

	json_array_foreach (offsets, i, entry)
		if (json_equal(json_object_get(entry, "topic"), json_object_get(partition, "topic")) &&
		    json_equal(json_object_get(entry, "partition"), json_object_get(partition, "partition")))
			return entry;
	return NULL;
}

/* The name of the first field of a commit that the entry does not show, or NULL. */
static const char *difference(json_t *commit, json_t *entry)
{
	const char *name;
	json_t *value;

	if (!commit || !entry)
		return commit == entry ? NULL : "offset";
	json_object_foreach (json_object_get(commit, "value"), name, value)
		if (json_object_get(entry, name) && !json_equal(value, json_object_get(entry, name)))
			return name;
	return NULL;
}

/* Where commits and transactions overlap, Kafka keeps the last one written. The last to take effect is right too. */
const char *cf_commits_compare(const struct cf_history *history, const char *group, json_t *partition, json_t *offsets,
			       char *why, size_t size)
{
	json_t *entry = entry_for(offsets, partition), *written = NULL, *effective = NULL, *commit;
	const char *field;
	size_t i;

	json_array_foreach (json_object_get(history->commits, cf_text(partition, "key")), i, commit) {
		if (!is_in_state(commit, group, "committed"))
			continue;
		written = commit;
		if (effective_at(commit) >= effective_at(effective))
			effective = commit;
	}
	field = difference(written, entry);
	if (!field || !difference(effective, entry))
		return NULL;
	if (strcmp(field, "offset") == 0)
		snprintf(why, size,
			 "OffsetFetch returned offset %lld for partition %s, but the group's last commit is %lld%s",
			 (long long)cf_integer(entry, "offset", -1), cf_text(partition, "label"),
			 (long long)cf_integer(json_object_get(written, "value"), "offset", -1),
			 entry && written ? "" : " (-1 means no committed offset)");
	else
		snprintf(why, size,
			 "OffsetFetch returned a %s value for partition %s that differs from the group's last commit",
			 field, cf_text(partition, "label"));
	return field;
}
