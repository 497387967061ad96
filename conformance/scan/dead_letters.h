/* The headers with which Kafka Connect, Kafka Streams, share groups and Spring say where a dead letter came from. */
#ifndef KASSAY_CONFORMANCE_SCAN_DEAD_LETTERS_H
#define KASSAY_CONFORMANCE_SCAN_DEAD_LETTERS_H

#include "lib/wire/arena.h"
#include "lib/wire/set.h"

enum { CF_ORIGINS_MAX = 1000000, CF_TOPIC_NAME_MAX = 249 };

struct cf_original {
	const char *topic;
	int64_t offset;
	int32_t partition;
	bool was_read;
};

/* Zeroed at first. */
struct cf_dead_letters {
	struct cf_original *origins;
	size_t n, capacity;
	int64_t records;	/* an unreadable batch counts as one */
	int64_t without_origin; /* their headers are missing, malformed or unreadable */
	int64_t over_limit;
	char failure[400]; /* the stage and the classes that the first one names */
	struct kw_arena names;
};

/* Adds the origins of a batch's records from offset `from` up to `to`, exclusive. */
void cf_dead_letters_add(struct cf_dead_letters *letters, const struct kw_entry *entry, int64_t from, int64_t to);
/* Sorts the origins by topic, partition and offset, and removes duplicates. */
void cf_dead_letters_sort(struct cf_dead_letters *letters);
void cf_dead_letters_fini(struct cf_dead_letters *letters);

#endif
