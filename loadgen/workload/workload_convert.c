/* Converts a workload file of format 1, which gives each kind of request a share.
 *
 * The shares become rates. Groups neither wait nor use sessions, and their least time between fetches gives the share
 * of Fetch. Without a `rate`, the shares themselves are the rates, and the command scales them. */
#include <stdio.h>
#include <sys/param.h>

#include "loadgen/workload/workload_reader.h"

enum { SHARE_MAX = 1000000, REBALANCE_REQUESTS = 2 };

static void convert_producers(struct kt_obj *obj, struct lg_workload *workload)
{
	struct lg_producer_class *class = lg_add_producer_class(workload);
	const struct lg_topic_class *topics = workload->topics;

	if (kt_obj_any(obj, "rate"))
		kt_obj_fail(obj, "rate", KT_EUSAGE, "a file whose classes have rates needs \"format\": 2");
	kt_obj_need(obj, "share", NULL);
	kt_obj_real(obj, "share", 0, SHARE_MAX, &class->rate);
	kt_obj_int(obj, "clients", 1, KW_WORKLOAD_CLIENTS, &class->clients);
	kt_obj_int(obj, "topics", 1, topics->count, &class->topics);
	kt_obj_int(obj, "partitions", 1, topics->partitions, &class->partitions);
	lg_read_batches(obj, class);
	/* Where a broker leads too few partitions of a topic, further topics make up for them. */
	if (class->partitions > 1)
		class->topics_each = MIN(MAX(class->topics * class->partitions, howmany(topics->count, class->clients)),
					 topics->count);
}

/* The interval holds the share of Fetch for now. */
static void convert_consumers(struct kt_obj *obj, struct lg_workload *workload)
{
	struct lg_consumer_class *class = lg_add_consumer_class(workload);

	class->topics_each = 1;
	class->max_wait_ms = 0;
	class->has_sessions = false;
	kt_obj_need(obj, "fetch", "heartbeat", NULL);
	kt_obj_int(obj, "groups", 1, KW_WORKLOAD_GROUPS, &class->groups);
	kt_obj_int(obj, "members", 1, KW_WORKLOAD_MEMBERS, &class->members);
	kt_obj_int(obj, "topics", 1, workload->topics->count, &class->topics_each);
	kt_obj_real(obj, "fetch", 0, SHARE_MAX, &class->fetch_interval);
	kt_obj_real(obj, "commit", 0, SHARE_MAX, &class->commit_rate);
	kt_obj_real(obj, "heartbeat", 0, SHARE_MAX, &class->heartbeat_rate);
	class->reads = class->fetch_interval > 0;
	lg_check_members(obj, class, workload);
}

/* Returns the share of the requests that follow the Produce, as with KIP-890. */
static double convert_transactions(struct kt_obj *obj, struct lg_workload *workload)
{
	struct lg_producer_class *class = lg_add_producer_class(workload);
	double share = 0;

	snprintf(class->name, sizeof class->name, "transactions");
	class->records = 4;
	class->size = 200;
	class->transaction = class->topics_each = 1;
	class->is_idempotent = class->has_offsets = true;
	kt_obj_need(obj, "clients", "share", NULL);
	kt_obj_int(obj, "clients", 1, KW_WORKLOAD_GROUPS, &class->clients);
	kt_obj_real(obj, "share", 0, SHARE_MAX, &share);
	kt_obj_bool(obj, "offsets", &class->has_offsets);
	lg_read_batches(obj, class);
	if (class->acks == 1)
		kt_obj_fail(obj, "acks", KT_EUSAGE, "must be \"all\" in a transaction");
	kt_obj_done(obj);
	class->rate = share / (class->has_offsets ? 3 : 2);
	return share - class->rate;
}

static void scale(struct lg_workload *workload, double factor)
{
	for (int i = 0; i < workload->nproducers; i++)
		workload->producers[i].rate *= factor;
	for (struct lg_consumer_class *class = workload->consumers; class < workload->consumers + workload->nconsumers;
	     class ++) {
		class->commit_rate *= factor;
		class->heartbeat_rate *= factor;
		class->rebalance_rate *= factor;
		if (class->reads)
			class->fetch_interval = class->groups * class->members / (class->fetch_interval * factor);
	}
	workload->metadata_rate *= factor;
	workload->all_topics_rate *= factor;
	workload->other_rate *= factor;
	for (int api = 0; api < LG_APIS; api++)
		workload->rare_rates[api] *= factor;
}

void lg_workload_convert(struct kt_obj *root, struct lg_workload *workload)
{
	struct lg_topic_class *topics = lg_add_topic_class(workload);
	struct kt_obj obj;
	double total = 0;

	if (json_is_array(kt_obj_any(root, "topics")))
		kt_obj_fail(root, "topics", KT_EUSAGE, "a file with classes of topics needs \"format\": 2");
	kt_obj_int(root, "topics", 1, KW_WORKLOAD_TOPICS, &topics->count);
	kt_obj_int(root, "partitions", 1, KW_WORKLOAD_PARTITIONS / topics->count, &topics->partitions);
	kt_obj_int(root, "replicationFactor", 1, INT16_MAX, &topics->replication_factor);
	lg_read_classes(root, "producers", convert_producers, workload);
	lg_read_classes(root, "consumers", convert_consumers, workload);
	for (int i = 0; i < workload->nconsumers; i++)
		total += workload->consumers[i].fetch_interval;
	if (kt_obj_object(root, "transactions", &obj))
		total += convert_transactions(&obj, workload);
	if (kt_obj_object(root, "rebalances", &obj)) {
		struct lg_consumer_class *class = lg_read_rebalances(&obj, "share", workload);

		class->rebalance_rate /= REBALANCE_REQUESTS;
		total += class->rebalance_rate * (REBALANCE_REQUESTS - 1);
	}
	total += lg_workload_scheduled(workload);
	workload->is_relative = workload->rate == 0;
	if (workload->is_relative)
		workload->rate = total;
	if (total > 0)
		scale(workload, workload->rate / total);
	else
		workload->rate = 0;
}
