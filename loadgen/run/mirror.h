/* The names that MirrorMaker 2 gives to topics with its DefaultReplicationPolicy. */
#ifndef KASSAY_LOADGEN_MIRROR_H
#define KASSAY_LOADGEN_MIRROR_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* True for a topic that MirrorMaker writes for itself, in the source or the target. */
bool lg_is_mirror_topic(const char *topic, const char *alias);
/* The length of the alias if `copy` is the name of a copy of `topic`, or else 0. */
size_t lg_mirror_alias_length(const char *topic, const char *copy);
/* Whether the topic has come from the cluster with this alias, directly or through others. */
bool lg_mirror_came_from(const char *topic, const char *alias);
/* Guesses the alias that a two-way mirror has for the target, from two objects that map topics to record counts.
 * Returns a new string, or NULL if the evidence is weak. */
char *lg_mirror_target_alias(json_t *source, json_t *target, const char *source_alias);

#endif
