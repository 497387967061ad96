/* Conditions on the replicas of each partition: is it available now, and while any one broker restarts? */
#include <inttypes.h>
#include <sys/param.h>

#include "conformance/preflight/conditions.h"

#define MIN_ISR "min.insync.replicas"

enum outage {
	NO_OUTAGE,
	HAS_NO_LEADER,
	REJECTS_WRITES,
	LAST_IN_SYNC,
	LAGS_TO_MIN_ISR,
	NO_SPARE_REPLICA, /* even if all are in sync */
	NOT_REPLICATED,
};

/* Any in-sync replica can become the leader, and applies its own value. Kafka caps it at the number of replicas. */
static int64_t min_isr_of(const struct cf_snapshot *snapshot, const struct cf_known_topic *topic,
			  const struct cf_known_partition *partition)
{
	int64_t highest = 1;

	for (int32_t i = 0; topic->is_read && i < partition->in_sync; i++) {
		const struct cf_server *node = cf_snapshot_find_node(snapshot, partition->isr[i]);
		const char *value = node ? cf_topic_resolve(snapshot, topic, node, MIN_ISR, MIN_ISR).value : NULL;

		highest = MAX(highest, cf_value_number(value, 1));
	}
	return MIN(highest, partition->replicas);
}

static enum outage outage_of(const struct cf_known_partition *partition, int64_t min_isr)
{
	if (!partition->has_leader || partition->in_sync == 0)
		return HAS_NO_LEADER;
	if (partition->replicas == 1)
		return NOT_REPLICATED;
	if (partition->in_sync == 1)
		return LAST_IN_SYNC;
	if (partition->in_sync < min_isr)
		return REJECTS_WRITES;
	if (partition->in_sync > min_isr)
		return NO_OUTAGE;
	return partition->in_sync < partition->replicas ? LAGS_TO_MIN_ISR : NO_SPARE_REPLICA;
}

/* "broker 1", or "brokers 1, 2". */
static const char *brokers_text(struct cf_upgrade *upgrade, const int32_t *ids, int32_t n)
{
	const char *text = n == 1 ? "broker" : "brokers";

	for (int32_t i = 0; i < n; i++)
		text = cf_snapshot_text(upgrade->snapshot, "%s%s %" PRId32, text, i ? "," : "", ids[i]);
	return text;
}

static const char *describe(struct cf_upgrade *upgrade, const struct cf_known_topic *topic,
			    const struct cf_known_partition *partition, enum outage outage)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const char *isr = brokers_text(upgrade, partition->isr, partition->in_sync);
	int64_t min_isr = min_isr_of(snapshot, topic, partition);

	if (outage == HAS_NO_LEADER)
		return cf_snapshot_text(snapshot, "has no leader; its replicas are on %s",
					brokers_text(upgrade, partition->assignment, partition->replicas));
	if (outage == NOT_REPLICATED)
		return cf_snapshot_text(snapshot, "is only on %s", isr);
	isr = cf_snapshot_text(snapshot, "has %" PRId32 " of %" PRId32 " replicas in sync, on %s", partition->in_sync,
			       partition->replicas, isr);
	return min_isr > 1 ? cf_snapshot_text(snapshot, "%s, and acks=all needs %" PRId64, isr, min_isr) : isr;
}

/* Describes the first such partition of the topic, and returns it, or NULL. */
static const struct cf_known_partition *report_topic(struct cf_upgrade *upgrade, const struct cf_known_topic *topic,
						     enum outage outage)
{
	const struct cf_known_partition *first = NULL;
	const char *detail;
	int32_t others = 0;

	for (int32_t i = 0; topic->states && i < topic->partitions; i++) {
		const struct cf_known_partition *partition = &topic->states[i];

		if (outage_of(partition, min_isr_of(upgrade->snapshot, topic, partition)) != outage)
			continue;
		others += first != NULL;
		first = first ? first : partition;
	}
	if (!first)
		return NULL;
	detail = cf_snapshot_text(upgrade->snapshot, "partition %" PRId32 " %s", first->index,
				  describe(upgrade, topic, first, outage));
	if (others)
		detail = cf_snapshot_text(upgrade->snapshot, "%s; %" PRId32 " more partition%s affected", detail,
					  others, others == 1 ? " is" : "s are");
	cf_found(upgrade, upgrade->hazard->config, topic->configs.resource, detail);
	/* A finding has only the detail of its first topic. */
	if (upgrade->finding && json_object_size(upgrade->finding->resources) > 1)
		cf_add_to_set(upgrade, upgrade->finding->cautions,
			      cf_scratch_text(upgrade, "%s: %s", topic->configs.resource, detail));
	return first;
}

static void report(struct cf_upgrade *upgrade, enum outage outage)
{
	CF_EACH (topic, upgrade->snapshot->topics)
		report_topic(upgrade, topic, outage);
}

void cf_if_partition_has_no_leader(struct cf_upgrade *upgrade)
{
	report(upgrade, HAS_NO_LEADER);
}

void cf_if_one_replica_is_in_sync(struct cf_upgrade *upgrade)
{
	report(upgrade, LAST_IN_SYNC);
}

void cf_if_isr_is_below_minimum(struct cf_upgrade *upgrade)
{
	report(upgrade, REJECTS_WRITES);
}

void cf_if_isr_is_at_minimum(struct cf_upgrade *upgrade)
{
	report(upgrade, LAGS_TO_MIN_ISR);
}

void cf_if_min_isr_needs_all_replicas(struct cf_upgrade *upgrade)
{
	CF_EACH (topic, upgrade->snapshot->topics) {
		const struct cf_known_partition *partition = report_topic(upgrade, topic, NO_SPARE_REPLICA);

		if (partition)
			cf_remedy_set_later(upgrade, "if fewer copies are enough", &topic->configs, MIN_ISR,
					    cf_snapshot_text(upgrade->snapshot, "%" PRId32, partition->replicas - 1));
	}
}

/* The restart of a cluster's only broker is an outage in any case. */
void cf_if_topic_is_not_replicated(struct cf_upgrade *upgrade)
{
	if (cf_snapshot_count_brokers(upgrade->snapshot) > 1)
		report(upgrade, NOT_REPLICATED);
}
