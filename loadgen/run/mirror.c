#include "loadgen/run/mirror.h"

#include <fnmatch.h>
#include <string.h>

size_t lg_mirror_alias_length(const char *topic, const char *copy)
{
	size_t n = strlen(topic) + 1, length = strlen(copy);

	return length > n && copy[length - n] == '.' && strcmp(copy + length - n + 1, topic) == 0 ? length - n : 0;
}

/* Since Kafka 4.0 it copies other topics whose names end in ".internal", so those are compared. */
bool lg_is_mirror_topic(const char *topic, const char *alias)
{
	size_t prefix = lg_mirror_alias_length("heartbeats", topic);

	return strcmp(topic, "heartbeats") == 0 || (prefix == strlen(alias) && strncmp(topic, alias, prefix) == 0) ||
	       fnmatch("mm2*.internal", topic, 0) == 0 || fnmatch("*.checkpoints.internal", topic, 0) == 0;
}

bool lg_mirror_came_from(const char *topic, const char *alias)
{
	for (const char *dot; (dot = strchr(topic, '.')); topic = dot + 1)
		if ((size_t)(dot - topic) == strlen(alias) && strncmp(topic, alias, strlen(alias)) == 0)
			return true;
	return false;
}

/* MirrorMaker never copies a topic back, so a prefix that any copy in the target has is not the target's alias. */
static bool was_copied(json_t *target, const char *prefix, const char *source_alias)
{
	const char *topic;
	json_t *value;

	json_object_foreach (target, topic, value)
		if (lg_mirror_came_from(topic, source_alias) && lg_mirror_came_from(topic, prefix))
			return true;
	return false;
}

/* Whether each PREFIX.topic of the source has exactly the records of that topic in the target. Fewer would also fit a
 * topic that only has such a name and was never copied. MirrorMaker's own topics are never at rest. */
static bool has_only_copies(json_t *source, json_t *target, const char *prefix)
{
	size_t n = strlen(prefix), copies = 0;
	const char *topic;
	json_t *records;

	json_object_foreach (source, topic, records) {
		if (!lg_mirror_came_from(topic, prefix) || lg_is_mirror_topic(topic, prefix))
			continue;
		if (strncmp(topic, prefix, n) != 0 || !json_equal(records, json_object_get(target, topic + n + 1)))
			return false;
		copies++;
	}
	return copies > 0;
}

char *lg_mirror_target_alias(json_t *source, json_t *target, const char *source_alias)
{
	const char *topic;
	char *alias = NULL;
	json_t *value;

	json_object_foreach (source, topic, value) {
		const char *dot = strchr(topic, '.');
		char *prefix = dot && json_object_get(target, dot + 1) ? strndup(topic, (size_t)(dot - topic)) : NULL;

		if (!prefix || was_copied(target, prefix, source_alias) || (alias && strcmp(alias, prefix) == 0)) {
			free(prefix);
		} else if (alias) {
			free(prefix);
			free(alias);
			return NULL;
		} else {
			alias = prefix;
		}
	}
	if (alias && has_only_copies(source, target, alias))
		return alias;
	free(alias);
	return NULL;
}
