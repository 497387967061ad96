/* The names that MirrorMaker 2 gives to topics with its DefaultReplicationPolicy. */
#ifndef KASSAY_LOADGEN_MIRROR_H
#define KASSAY_LOADGEN_MIRROR_H

#include <stdbool.h>
#include <stddef.h>

/* True for a topic that MirrorMaker writes for itself, in the source or the target. */
bool lg_is_mirror_topic(const char *topic, const char *alias);
/* The length of the alias if `copy` is the name of a copy of `topic`, or else 0. */
size_t lg_mirror_alias_length(const char *topic, const char *copy);

#endif
