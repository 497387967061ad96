/* The partitions that a case's actors know, and sets of them.
 *
 * The history owns both, so nothing here is freed. There is one object for each partition, so pointers can be compared.
 * A recreated topic has new objects if the broker has topic ids. */
#ifndef KASSAY_CONFORMANCE_PARTITION_H
#define KASSAY_CONFORMANCE_PARTITION_H

#include "conformance/run/session/request.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/state.h"

struct cf_partition {
	const char *topic, *topic_id; /* one of them may be "", for unknown */
	const char *label;	      /* its name in messages */
	int index;
	int leader, leader_epoch; /* from the latest Metadata response, or -1 */
	struct cf_partition *next;
};

/* In the order of insertion. Copies share their elements, so only one of them may grow. */
struct cf_partitions {
	const struct cf_partition **v;
	size_t n, capacity;
};

#define CF_NO_PARTITIONS ((struct cf_partitions){0})
#define cf_partitions_foreach(set, i, partition) for ((i) = 0; (i) < (set).n && ((partition) = (set).v[i], true); (i)++)

/* Either the topic's name or its id may be NULL. Creates the object on first use; never NULL. */
struct cf_partition *cf_partition_of(const struct cf_run *run, const char *topic, const char *id, json_int_t index);
/* Adds an element for a partition to a list of topics in a request: topics[].name and topics[].list[]. Takes element.
 */
void cf_partition_add(json_t *topics, const char *name, const char *list, const struct cf_partition *partition,
		      json_t *element);
/* Whether an array of topic names has the partition's topic. */
bool cf_partition_is_in_topics(const struct cf_partition *partition, json_t *topics);

/* Returns whether the partition is new to the set. */
bool cf_partitions_insert(const struct cf_run *run, struct cf_partitions *set, const struct cf_partition *partition);
bool cf_partitions_have(struct cf_partitions set, const struct cf_partition *partition);
bool cf_partitions_equal(struct cf_partitions a, struct cf_partitions b);
/* Removes and returns those that have the same leader as the first. */
struct cf_partitions cf_partitions_take_leader(const struct cf_run *run, struct cf_partitions *set);

/* The set for a list of {"topic" or "topicId", "partitions"}, and a new such list for a set. */
struct cf_partitions cf_partitions_from_list(const struct cf_run *run, json_t *list);
json_t *cf_partitions_to_list(struct cf_partitions set, const char *name);

#endif
