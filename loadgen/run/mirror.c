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
