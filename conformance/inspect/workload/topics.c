/* The classes of topics in a derived workload, and the weights of their partitions. */
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/inspect/workload/draft.h"
#include "lib/text/memory.h"

enum { WEIGHT_STEPS = 1000, SHARE_STEPS = 1024 };

static double *new_numbers(size_t n)
{
	return memset(kt_allocate(n * sizeof(double)), 0, n * sizeof(double));
}

static int descending(const void *a, const void *b)
{
	return (*(const double *)a < *(const double *)b) - (*(const double *)a > *(const double *)b);
}

/* ---- measuring ---- */

struct cf_draft_topic *cf_draft_topic(struct cf_draft *draft, struct cf_seen_topic *seen)
{
	struct cf_draft_topic *topic =
		CF_TABLE_GET(&draft->topics, struct cf_draft_topic, "%p", (void *)cf_same_topic(seen));

	topic->seen = cf_same_topic(seen);
	return topic;
}

static void measure_partitions(struct cf_draft *draft)
{
	struct cf_table partitions = {0};
	struct partition {
		struct cf_draft_topic *topic;
		double bytes;
	};

	for (size_t i = 0; i < draft->tally->loads.n; i++) {
		const struct cf_seen_load *load = draft->tally->loads.v[i].value;

		if (load->written == 0)
			continue;
		struct cf_draft_topic *topic = cf_draft_topic(draft, load->topic);
		struct partition *partition =
			CF_TABLE_GET(&partitions, struct partition, "%p %d", (void *)topic, load->partition);

		topic->nloads += !partition->topic;
		*partition = (struct partition){topic, partition->bytes + load->written * load->stint->weight};
	}
	for (size_t i = 0; i < partitions.n; i++) {
		const struct partition *partition = partitions.v[i].value;
		struct cf_draft_topic *topic = partition->topic;

		if (!topic->loads) {
			topic->loads = new_numbers(topic->nloads);
			topic->nloads = 0;
		}
		topic->loads[topic->nloads++] = partition->bytes;
	}
	cf_table_fini(&partitions);
}

void cf_measure_topics(struct cf_draft *draft)
{
	for (size_t i = 0; i < draft->tally->flows.n; i++) {
		const struct cf_seen_flow *flow = draft->tally->flows.v[i].value;
		struct cf_topic_rates *writes = &cf_draft_topic(draft, flow->topic)->writes;

		writes->requests += flow->sums[CF_REQUESTS] * flow->stint->weight;
		writes->batches += flow->sums[CF_BATCHES] * flow->stint->weight;
		writes->bytes += flow->sums[CF_BYTES] * flow->stint->weight;
	}
	measure_partitions(draft);
	for (size_t i = 0; i < draft->topics.n; i++) {
		struct cf_draft_topic *topic = draft->topics.v[i].value;

		if (topic->loads)
			qsort(topic->loads, topic->nloads, sizeof *topic->loads, descending);
	}
}

/* ---- classes ---- */

/* At first, only topics with the same readers share a class. Each step of `coarseness` then doubles the share of the
 * written bytes below which a topic is described only roughly. */
static struct cf_topic_class *class_of(struct cf_draft *draft, const struct cf_draft_topic *topic, int coarseness)
{
	const struct cf_seen_topic *seen = topic->seen;
	struct cf_table *classes = &draft->topic_classes;
	double share = topic->nloads > 0 ? topic->writes.bytes / draft->recorded.written : 0;
	double skew = topic->nloads > 0 ? topic->loads[0] * seen->partitions / topic->writes.bytes : 0;
	bool is_written = topic->writes.batches > 0;

	if (coarseness == CF_COARSEST_TOPICS)
		return CF_TABLE_GET(classes, struct cf_topic_class, "%d %d", is_written, topic->copies > 0);
	if (coarseness > 0 && share < ldexp(1, coarseness + 1 - CF_COARSEST_TOPICS))
		return CF_TABLE_GET(classes, struct cf_topic_class, "%d %d %d", is_written,
				    cf_draft_magnitude(topic->copies), cf_draft_magnitude(seen->partitions) / 2);
	return CF_TABLE_GET(classes, struct cf_topic_class, "%d %d %d %d %d %d %u", is_written, topic->copies,
			    seen->partitions, seen->replicas, cf_draft_magnitude(share * SHARE_STEPS),
			    cf_draft_magnitude(skew), coarseness == 0 ? (unsigned)topic->readers : 0);
}

/* Numbers the classes by their bytes, the most first. */
static void order_classes(struct cf_draft *draft)
{
	size_t n = draft->topic_classes.n;

	for (size_t i = 0; i < n; i++) {
		struct cf_topic_class *class = draft->topic_classes.v[i].value;
		size_t at = i;

		for (; at > 0 && draft->in_order[at - 1]->moved_bytes < class->moved_bytes; at--)
			draft->in_order[at] = draft->in_order[at - 1];
		draft->in_order[at] = class;
	}
	for (size_t i = 0; i < n; i++)
		draft->in_order[i]->number = (int)i;
}

bool cf_classify_topics(struct cf_draft *draft, int coarseness)
{
	cf_table_fini(&draft->topic_classes);
	for (size_t i = 0; i < draft->topics.n; i++) {
		struct cf_draft_topic *topic = draft->topics.v[i].value;
		struct cf_topic_class *class = topic->class = class_of(draft, topic, coarseness);

		class->topics++;
		class->partitions += MAX(1, topic->seen->partitions);
		class->replicas += topic->seen->replicas;
		class->described += topic->seen->replicas > 0;
		class->writes.requests += topic->writes.requests;
		class->writes.batches += topic->writes.batches;
		class->writes.bytes += topic->writes.bytes;
		class->moved_bytes += topic->writes.bytes * (1 + topic->copies);
	}
	if (draft->topic_classes.n > KW_WORKLOAD_CLASSES)
		return false;
	order_classes(draft);
	return true;
}

/* Fits the classes into a workload's limits. Rounding can give each one topic more than its part. */
static void size_classes(struct cf_draft *draft)
{
	double topics = 0, partitions = 0;
	int spare = KW_WORKLOAD_PARTITIONS;

	for (size_t c = 0; c < draft->topic_classes.n; c++) {
		topics += draft->in_order[c]->topics;
		partitions += draft->in_order[c]->partitions;
	}
	double scale = fmin(1, fmin((KW_WORKLOAD_TOPICS - KW_WORKLOAD_CLASSES) / topics, spare / partitions));

	if (scale < 1)
		cf_draft_note(draft, "Assumed: fewer than the %.0f topics and %.0f partitions carry the same traffic",
			      topics, partitions);
	for (size_t c = 0; c < draft->topic_classes.n; c++) {
		draft->in_order[c]->count = cf_draft_count(floor(draft->in_order[c]->topics * scale), INT32_MAX);
		spare -= draft->in_order[c]->count;
	}
	for (size_t c = 0; c < draft->topic_classes.n; c++) {
		struct cf_topic_class *class = draft->in_order[c];

		class->partitions_each = cf_draft_count(class->partitions / class->topics, 1 + spare / class->count);
		spare -= (class->partitions_each - 1) * class->count;
	}
}

/* ---- weights ---- */

/* loadgen gives partition p of its nth topic to broker (n + p) mod the number of brokers. So the order of a class's
 * weights decides each broker's bytes: the heaviest goes to the brokers that lack the most of their recorded bytes. */
struct placement {
	size_t brokers, topics; /* the latter are those of the classes so far */
	double *lacking;	/* bytes of each broker */
};

/* Returns the parts of the class's writes, by the rank of a partition within its topic. */
static double *rank_partitions(const struct cf_draft *draft, const struct cf_topic_class *class)
{
	double *parts = new_numbers((size_t) class->partitions_each);

	for (size_t i = 0; i < draft->topics.n; i++) {
		const struct cf_draft_topic *topic = draft->topics.v[i].value;
		size_t own = (size_t)topic->seen->partitions, each = (size_t) class->partitions_each;

		for (size_t rank = 0; topic->class == class && rank < topic->nloads; rank++) {
			size_t from = rank * each / own, to = MAX(from + 1, (rank + 1) * each / own);

			for (size_t k = from; k < to; k++)
				parts[k] += topic->loads[rank] / class->writes.bytes / (double)(to - from);
		}
	}
	return parts;
}

/* Returns the free partition for the next weight. `used` counts the taken ones of each residue. */
static size_t choose_partition(const struct placement *placement, const struct cf_topic_class *class, double *used)
{
	size_t n = placement->brokers, best = 0;
	double most = -INFINITY;

	for (size_t residue = 0; residue < n; residue++) {
		double lacking = 0;

		if (residue + (size_t)used[residue] * n >= (size_t) class->partitions_each)
			continue;
		for (size_t t = 0; t < (size_t) class->count % n; t++)
			lacking += placement->lacking[(placement->topics + t + residue) % n];
		if (lacking > most) {
			most = lacking;
			best = residue;
		}
	}
	return best + (size_t)used[best]++ * n;
}

static json_t *place_weights(const struct cf_draft *draft, const struct cf_topic_class *class,
			     struct placement *placement)
{
	double *parts = rank_partitions(draft, class), *used = new_numbers(placement->brokers);
	json_t *weights = json_array();

	for (int p = 0; p < class->partitions_each; p++)
		json_array_append(weights, json_null());
	for (int rank = 0; rank < class->partitions_each; rank++) {
		size_t p = choose_partition(placement, class, used);

		json_array_set_new(weights, p,
				   json_integer(lround(parts[rank] * class->partitions_each * WEIGHT_STEPS)));
		for (size_t t = 0; t < (size_t) class->count; t++)
			placement->lacking[(placement->topics + t + p) % placement->brokers] -=
				parts[rank] * class->moved_bytes / class->count;
	}
	free(parts);
	free(used);
	return weights;
}

static json_t *describe_class(struct cf_draft *draft, const struct cf_topic_class *class, struct placement *placement)
{
	json_t *json = json_pack("{s:o, s:i, s:i}", "name", cf_draft_name(class), "count", class->count, "partitions",
				 class->partitions_each);

	if (class->described > 0)
		json_object_set_new(json, "replicationFactor",
				    json_integer(cf_draft_count(class->replicas / class->described, INT16_MAX)));
	if (class->described < class->topics)
		cf_draft_note(draft, "Assumed: a topic that no Metadata response describes has the default "
				     "replicationFactor, and no partitions above those in the requests");
	if (class->writes.bytes > 0)
		json_object_set_new(json, "weights", place_weights(draft, class, placement));
	placement->topics += (size_t) class->count;
	return json;
}

void cf_draft_topics(struct cf_draft *draft)
{
	struct placement placement = {.brokers = draft->brokers, .lacking = new_numbers(draft->brokers)};
	double most = 0, all = 0;

	size_classes(draft);
	qsort(draft->broker_bytes, draft->brokers, sizeof(double), descending);
	memcpy(placement.lacking, draft->broker_bytes, draft->brokers * sizeof(double));
	for (size_t c = 0; c < draft->topic_classes.n; c++)
		json_array_append_new(cf_array_member(draft->workload, "topics"),
				      describe_class(draft, draft->in_order[c], &placement));
	for (size_t i = 0; i < draft->brokers; i++) {
		most = fmax(most, draft->broker_bytes[i] - placement.lacking[i]);
		all += draft->broker_bytes[i] - placement.lacking[i];
	}
	draft->derived.busiest = all > 0 ? most / all : 0;
	cf_draft_note(draft, "Assumed: the topics have the broker's cleanup policy");
	free(placement.lacking);
}
