#include "lib/text/embed.h"
#include "loadgen/workload/workload.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "kw_messages.h"
#include "lib/text/number.h"
#include "loadgen/workload/shape.h"
#include "loadgen/workload/workload_reader.h"

KT_EMBED(lg_mixed_workload, "fixtures/scenarios/workload-mixed.json");
KT_EMBED(lg_churn_workload, "fixtures/scenarios/workload-churn.json");

enum { FORMAT = 2, INTERVAL_MAX_MS = 3600000, WAIT_MAX_MS = 25000 };
/* The defaults of Java's consumer, and of Kafka's group.consumer.heartbeat.interval.ms. */
enum { WAIT_MS = 500, COMMIT_MS = 5000, CLASSIC_HEARTBEAT_MS = 3000, HEARTBEAT_MS = 5000 };

_Static_assert(KW_WORKLOAD_CLASSES < 64, "a set of topic classes has 64 bits");

const int lg_api_keys[LG_APIS] = {
	[LG_PRODUCE] = KW_API_Produce,
	[LG_FETCH] = KW_API_Fetch,
	[LG_COMMIT] = KW_API_OffsetCommit,
	[LG_HEARTBEAT] = KW_API_Heartbeat,
	[LG_GROUP_HEARTBEAT] = KW_API_ConsumerGroupHeartbeat,
	[LG_METADATA] = KW_API_Metadata,
	[LG_API_VERSIONS] = KW_API_ApiVersions,
	[LG_LIST_OFFSETS] = KW_API_ListOffsets,
	[LG_INIT_PRODUCER_ID] = KW_API_InitProducerId,
	[LG_DESCRIBE_CONFIGS] = KW_API_DescribeConfigs,
	[LG_FIND_COORDINATOR] = KW_API_FindCoordinator,
	[LG_OFFSET_FETCH] = KW_API_OffsetFetch,
	[LG_JOIN_GROUP] = KW_API_JoinGroup,
	[LG_SYNC_GROUP] = KW_API_SyncGroup,
	[LG_LEAVE_GROUP] = KW_API_LeaveGroup,
	[LG_DESCRIBE_GROUPS] = KW_API_DescribeGroups,
	[LG_ADD_PARTITIONS] = KW_API_AddPartitionsToTxn,
	[LG_ADD_OFFSETS] = KW_API_AddOffsetsToTxn,
	[LG_TXN_COMMIT] = KW_API_TxnOffsetCommit,
	[LG_END_TXN] = KW_API_EndTxn,
};

/* ---- sums ---- */

int lg_pool_size(const struct lg_workload *workload, lg_topic_set pool)
{
	int n = 0;

	for (int c = 0; c < workload->ntopics; c++)
		n += lg_pool_has(pool, c) ? workload->topics[c].count : 0;
	return n;
}

double lg_workload_scheduled(const struct lg_workload *workload)
{
	double sum = workload->metadata_rate + workload->all_topics_rate + workload->other_rate;

	for (int api = 0; api < LG_APIS; api++)
		sum += workload->rare_rates[api];
	for (int i = 0; i < workload->nproducers; i++)
		sum += workload->producers[i].rate;
	for (const struct lg_consumer_class *class = workload->consumers;
	     class < workload->consumers + workload->nconsumers; class ++)
		sum += class->commit_rate + class->heartbeat_rate + class->rebalance_rate;
	return sum;
}

struct lg_workload_totals lg_workload_count(const struct lg_workload *workload)
{
	struct lg_workload_totals totals = {0};

	for (int i = 0; i < workload->ntopics; i++) {
		totals.topics += workload->topics[i].count;
		totals.partitions += workload->topics[i].count * workload->topics[i].partitions;
	}
	for (int i = 0; i < workload->nproducers; i++) {
		totals.clients += workload->producers[i].clients;
		totals.groups += workload->producers[i].has_offsets ? workload->producers[i].clients : 0;
	}
	for (int i = 0; i < workload->nconsumers; i++) {
		totals.clients += workload->consumers[i].groups * workload->consumers[i].members;
		totals.groups += workload->consumers[i].groups;
	}
	return totals;
}

/* ---- rates of a command ---- */

int lg_rate_parse(const char *text, double least, double most, double *rate, struct kt_err *err)
{
	enum { MULTIPLE_MAX = 10000 };
	size_t n = strlen(text);
	char digits[64];

	if (n < 2 || n > sizeof digits || text[n - 1] != 'x')
		return kt_parse_real(text, least, most, rate, err);
	snprintf(digits, sizeof digits, "%.*s", (int)n - 1, text);
	if (kt_parse_real(digits, 1.0 / MULTIPLE_MAX, MULTIPLE_MAX, rate, err))
		return err->code;
	*rate = -*rate;
	return 0;
}

int lg_rate_resolve(const struct lg_workload *workload, double *rate, struct kt_err *err)
{
	if (*rate >= 0)
		return 0;
	if (!workload || !workload->name || workload->is_relative)
		return kt_fail(err, KT_EUSAGE, "--rate %gx needs a workload that has a rate of its own", -*rate);
	*rate *= -workload->rate;
	return 0;
}

/* ---- both formats ---- */

void lg_read_classes(struct kt_obj *root, const char *member, lg_class_reader *read, struct lg_workload *workload)
{
	struct kt_arr classes;
	struct kt_obj class;

	kt_obj_array(root, member, &classes);
	if (classes.n > KW_WORKLOAD_CLASSES)
		kt_obj_fail(root, member, KT_ELIMIT, "must have at most %d entries", KW_WORKLOAD_CLASSES);
	while (kt_arr_object(&classes, &class)) {
		read(&class, workload);
		kt_obj_done(&class);
	}
}

static lg_topic_set all_topics(const struct lg_workload *workload)
{
	return (UINT64_C(1) << workload->ntopics) - 1;
}

struct lg_topic_class *lg_add_topic_class(struct lg_workload *workload)
{
	struct lg_topic_class *class = &workload->topics[workload->ntopics];

	*class = (struct lg_topic_class){.count = 1, .partitions = 1};
	snprintf(class->name, sizeof class->name, "topics[%d]", workload->ntopics++);
	return class;
}

struct lg_producer_class *lg_add_producer_class(struct lg_workload *workload)
{
	struct lg_producer_class *class = &workload->producers[workload->nproducers];

	*class = (struct lg_producer_class){
		.clients = 1, .topics = 1, .partitions = 1, .records = 1, .size = 100, .acks = -1};
	class->pool = all_topics(workload);
	snprintf(class->name, sizeof class->name, "producers[%d]", workload->nproducers++);
	return class;
}

struct lg_consumer_class *lg_add_consumer_class(struct lg_workload *workload)
{
	struct lg_consumer_class *class = &workload->consumers[workload->nconsumers];

	*class = (struct lg_consumer_class){.groups = 1, .members = 1, .max_wait_ms = WAIT_MS, .min_bytes = 1};
	class->is_classic = class->reads = class->has_sessions = true;
	class->pool = all_topics(workload);
	snprintf(class->name, sizeof class->name, "consumers[%d]", workload->nconsumers++);
	return class;
}

void lg_read_batch_members(struct kt_obj *obj, int *records, int *size, int *codec, int *acks)
{
	static const char *const codecs[] = {"none", "gzip", "snappy", "lz4", "zstd", NULL};
	static const char *const acks_names[] = {"all", "1", NULL};
	int leader_only;

	kt_obj_int(obj, "records", 1, KW_WORKLOAD_RECORDS, records);
	kt_obj_int(obj, "size", 1, KW_WORKLOAD_VALUE_BYTES, size);
	kt_obj_enum(obj, "codec", codecs, codec);
	if (kt_obj_enum(obj, "acks", acks_names, &leader_only))
		*acks = leader_only ? 1 : -1;
}

void lg_read_batches(struct kt_obj *obj, struct lg_producer_class *class)
{
	lg_read_batch_members(obj, &class->records, &class->size, &class->codec, &class->acks);
	if (kt_obj_int(obj, "bytes", 1, KW_WORKLOAD_REQUEST_BYTES, &class->bytes)) {
		class->size = class->bytes / class->records;
		if (kt_obj_any(obj, "size"))
			kt_obj_fail(obj, "bytes", KT_EUSAGE, "cannot be combined with \"size\"");
	}
	if ((double)class->topics * class->partitions * class->records * MAX(class->size, 1) >
	    KW_WORKLOAD_REQUEST_BYTES)
		kt_obj_fail(obj, NULL, KT_ELIMIT, "a request of this workload would be larger than %d MiB",
			    KW_WORKLOAD_REQUEST_BYTES >> 20);
}

/* Each client is alone in its group, and subscribes to a topic of the first class. */
struct lg_consumer_class *lg_read_rebalances(struct kt_obj *obj, const char *rate, struct lg_workload *workload)
{
	struct lg_consumer_class *class = lg_add_consumer_class(workload);

	snprintf(class->name, sizeof class->name, "rebalances");
	class->pool = 1;
	class->topics_each = 1;
	class->reads = false;
	kt_obj_need(obj, "clients", rate, NULL);
	kt_obj_int(obj, "clients", 1, KW_WORKLOAD_GROUPS, &class->groups);
	kt_obj_real(obj, rate, 0, KW_WORKLOAD_RATE, &class->rebalance_rate);
	kt_obj_done(obj);
	return class;
}

/* A group may get the topics with the fewest partitions. */
void lg_check_members(struct kt_obj *obj, const struct lg_consumer_class *class, const struct lg_workload *workload)
{
	int partitions = 0;
	lg_topic_set rest = class->pool;

	for (int missing = class->topics_each; missing > 0 && rest;) {
		int least = -1;

		for (int c = 0; c < workload->ntopics; c++)
			if (lg_pool_has(rest, c) &&
			    (least < 0 || workload->topics[c].partitions < workload->topics[least].partitions))
				least = c;
		if (least < 0)
			break;
		partitions += MIN(missing, workload->topics[least].count) * workload->topics[least].partitions;
		missing -= workload->topics[least].count;
		rest &= ~(UINT64_C(1) << least);
	}
	if (class->members > partitions)
		kt_obj_fail(obj, "members", KT_ERANGE,
			    "must not exceed %d, the number of partitions that the group consumes", partitions);
}

static void read_other(struct kt_obj *root, struct lg_workload *workload)
{
	struct kt_obj obj;

	if (!json_is_object(kt_obj_any(root, "other"))) {
		kt_obj_real(root, "other", 0, KW_WORKLOAD_RATE, &workload->other_rate);
		return;
	}
	kt_obj_object(root, "other", &obj);
	for (int api = LG_FIRST_RARE; api < LG_END_OF_RARE; api++)
		kt_obj_real(&obj, kw_api_name(lg_api_keys[api]), 0, KW_WORKLOAD_RATE, &workload->rare_rates[api]);
	kt_obj_done(&obj);
}

/* ---- format 2 ---- */

static void read_name(struct kt_obj *obj, char name[LG_CLASS_NAME_SIZE])
{
	const char *given;

	if (!kt_obj_str(obj, "name", &given))
		return;
	if (!*given || strlen(given) >= LG_CLASS_NAME_SIZE)
		kt_obj_fail(obj, "name", KT_ERANGE, "must have 1 to %d bytes", LG_CLASS_NAME_SIZE - 1);
	else
		snprintf(name, LG_CLASS_NAME_SIZE, "%s", given);
}

static int find_topic_class(const struct lg_workload *workload, const char *name)
{
	for (int c = 0; c < workload->ntopics; c++)
		if (strcmp(workload->topics[c].name, name) == 0)
			return c;
	return -1;
}

static void read_weights(struct kt_obj *obj, struct lg_topic_class *class)
{
	struct kt_arr weights;
	double sum = 0;

	if (!kt_obj_array(obj, "weights", &weights))
		return;
	if (weights.n != (size_t) class->partitions) {
		kt_obj_fail(obj, "weights", KT_ERANGE, "must have one number for each of the %d partitions",
			    class->partitions);
		return;
	}
	class->weights = calloc(weights.n, sizeof *class->weights);
	if (!class->weights)
		kt_obj_fail(obj, "weights", KT_ENOMEM, "out of memory");
	for (json_t *weight; class->weights && (weight = kt_arr_any(&weights));) {
		sum += class->weights[weights.next - 1] = json_number_value(weight);
		if (!json_is_number(weight) || json_number_value(weight) < 0 ||
		    json_number_value(weight) > KW_WORKLOAD_RATE)
			kt_arr_fail(&weights, KT_ERANGE, "must be a number from 0 to %d", KW_WORKLOAD_RATE);
	}
	if (sum < 1e-9)
		kt_obj_fail(obj, "weights", KT_ERANGE, "must not all be 0");
	/* Each topic of a producer then counts by its number of partitions, with weights as without. */
	for (int p = 0; p < class->partitions && !obj->err->code; p++)
		class->weights[p] *= class->partitions / sum;
}

static void read_topics(struct kt_obj *obj, struct lg_workload *workload)
{
	static const char *const policies[] = {"delete", "compact", "compact,delete", NULL};
	struct lg_topic_class *class = lg_add_topic_class(workload);
	struct lg_workload_totals totals;
	int policy;

	read_name(obj, class->name);
	if (find_topic_class(workload, class->name) < workload->ntopics - 1)
		kt_obj_fail(obj, "name", KT_EUSAGE, "another class of topics is named \"%s\" too", class->name);
	kt_obj_int(obj, "count", 1, KW_WORKLOAD_TOPICS, &class->count);
	kt_obj_int(obj, "partitions", 1, KW_WORKLOAD_PARTITIONS / class->count, &class->partitions);
	kt_obj_int(obj, "replicationFactor", 1, INT16_MAX, &class->replication_factor);
	if (kt_obj_enum(obj, "cleanupPolicy", policies, &policy))
		class->cleanup_policy = policies[policy];
	read_weights(obj, class);
	totals = lg_workload_count(workload);
	if (totals.topics > KW_WORKLOAD_TOPICS || totals.partitions > KW_WORKLOAD_PARTITIONS)
		kt_obj_fail(obj, NULL, KT_ELIMIT, "a workload can have at most %d topics and %d partitions",
			    KW_WORKLOAD_TOPICS, KW_WORKLOAD_PARTITIONS);
}

static lg_topic_set named_topics(struct kt_obj *obj, const char *name, const struct lg_workload *workload)
{
	int c = find_topic_class(workload, name);

	if (c < 0)
		kt_obj_fail(obj, "topics", KT_EUNKNOWN, "no class of topics is named \"%s\"", name);
	return c < 0 ? 0 : UINT64_C(1) << c;
}

/* One name, or a list of them. */
static void read_pool(struct kt_obj *obj, const struct lg_workload *workload, lg_topic_set *pool)
{
	struct kt_arr names;
	const char *name;

	if (!json_is_array(kt_obj_any(obj, "topics"))) {
		if (kt_obj_str(obj, "topics", &name))
			*pool = named_topics(obj, name, workload);
		return;
	}
	kt_obj_array(obj, "topics", &names);
	for (*pool = 0; kt_arr_str(&names, &name);)
		*pool |= named_topics(obj, name, workload);
	if (!*pool)
		kt_obj_fail(obj, "topics", KT_ERANGE, "must name at least one class of topics");
}

static void read_guarantees(struct kt_obj *obj, struct lg_producer_class *class)
{
	struct kt_obj transactions;

	class->is_idempotent = class->acks != 1;
	kt_obj_bool(obj, "idempotent", &class->is_idempotent);
	if (class->is_idempotent && class->acks == 1)
		kt_obj_fail(obj, "idempotent", KT_EUSAGE, "needs \"acks\": \"all\"");
	if (!kt_obj_object(obj, "transactions", &transactions))
		return;
	class->transaction = 1;
	kt_obj_int(&transactions, "requests", 1, KW_WORKLOAD_RECORDS, &class->transaction);
	kt_obj_bool(&transactions, "offsets", &class->has_offsets);
	kt_obj_done(&transactions);
	if (!class->is_idempotent)
		kt_obj_fail(obj, "transactions", KT_EUSAGE, "needs an idempotent producer with \"acks\": \"all\"");
}

static void read_producers(struct kt_obj *obj, struct lg_workload *workload)
{
	struct lg_producer_class *class = lg_add_producer_class(workload);

	kt_obj_need(obj, "rate", NULL);
	read_name(obj, class->name);
	read_pool(obj, workload, &class->pool);
	kt_obj_real(obj, "rate", 0, KW_WORKLOAD_RATE, &class->rate);
	kt_obj_int(obj, "clients", 1, KW_WORKLOAD_CLIENTS, &class->clients);
	kt_obj_int(obj, "topicsPerRequest", 1, lg_pool_size(workload, class->pool), &class->topics);
	kt_obj_int(obj, "topicsPerClient", class->topics, lg_pool_size(workload, class->pool), &class->topics_each);
	kt_obj_int(obj, "partitionsPerTopic", 1, KW_WORKLOAD_PARTITIONS / class->topics, &class->partitions);
	lg_read_batches(obj, class);
	lg_shape_read_fields(&class->shape, obj);
	read_guarantees(obj, class);
	for (int c = 0; c < workload->ntopics && class->shape.key_mode == LG_KEY_NONE; c++)
		if (lg_pool_has(class->pool, c) && workload->topics[c].cleanup_policy &&
		    strstr(workload->topics[c].cleanup_policy, "compact"))
			kt_obj_fail(obj, NULL, KT_EUSAGE, "needs a \"key\", because the topics \"%s\" are compacted",
				    workload->topics[c].name);
}

static void read_consumers(struct kt_obj *obj, struct lg_workload *workload)
{
	static const char *const protocols[] = {"classic", "consumer", NULL};
	static const char *const isolations[] = {"read_uncommitted", "read_committed", NULL};
	struct lg_consumer_class *class = lg_add_consumer_class(workload);
	double fetch_ms = 0, commit_ms = COMMIT_MS, heartbeat_ms;
	int protocol = 0, isolation = 0;

	read_name(obj, class->name);
	read_pool(obj, workload, &class->pool);
	class->topics_each = lg_pool_size(workload, class->pool);
	kt_obj_int(obj, "topicsPerGroup", 1, class->topics_each, &class->topics_each);
	kt_obj_int(obj, "groups", 1, KW_WORKLOAD_GROUPS, &class->groups);
	kt_obj_int(obj, "members", 1, KW_WORKLOAD_MEMBERS, &class->members);
	lg_check_members(obj, class, workload);
	kt_obj_enum(obj, "protocol", protocols, &protocol);
	kt_obj_enum(obj, "isolation", isolations, &isolation);
	class->is_classic = protocol == 0;
	class->reads_committed = isolation == 1;
	kt_obj_int(obj, "maxWaitMs", 0, WAIT_MAX_MS, &class->max_wait_ms);
	kt_obj_int(obj, "minBytes", 0, KW_WORKLOAD_REQUEST_BYTES, &class->min_bytes);
	kt_obj_bool(obj, "sessions", &class->has_sessions);
	kt_obj_real(obj, "delay", 0, 1e6, &class->delay);
	heartbeat_ms = class->is_classic ? CLASSIC_HEARTBEAT_MS : HEARTBEAT_MS;
	kt_obj_real(obj, "fetchIntervalMs", 0, INTERVAL_MAX_MS, &fetch_ms);
	kt_obj_real(obj, "commitIntervalMs", 0, INTERVAL_MAX_MS, &commit_ms);
	kt_obj_real(obj, "heartbeatIntervalMs", 1, INTERVAL_MAX_MS, &heartbeat_ms);
	class->fetch_interval = fetch_ms / 1e3;
	class->commit_rate = commit_ms > 0 ? class->groups * class->members * 1e3 / MAX(commit_ms, 1e-3) : 0;
	class->heartbeat_rate = class->groups * class->members * 1e3 / heartbeat_ms;
}

static void read_applications(struct kt_obj *root, struct lg_workload *workload)
{
	struct kt_obj rebalances;
	double scheduled;

	lg_read_classes(root, "topics", read_topics, workload);
	if (workload->ntopics == 0)
		lg_add_topic_class(workload);
	lg_read_classes(root, "producers", read_producers, workload);
	lg_read_classes(root, "consumers", read_consumers, workload);
	if (kt_obj_object(root, "rebalances", &rebalances))
		lg_read_rebalances(&rebalances, "rate", workload);
	scheduled = lg_workload_scheduled(workload);
	if (workload->rate > 0 && workload->rate < 0.99 * scheduled)
		kt_obj_fail(root, "rate", KT_ERANGE,
			    "must be at least %g, the sum of the workload's rates; to slow it down, use --rate",
			    scheduled);
	workload->rate = MAX(workload->rate, scheduled);
}

/* ---- files ---- */

static int read_workload(struct lg_workload *workload, const char *source, struct kt_err *err)
{
	struct kt_obj root;
	int format = 1;

	workload->name = source;
	kt_obj_root(&root, &workload->json, err);
	kt_obj_int(&root, "format", 1, FORMAT, &format);
	if (!kt_obj_str(&root, "name", &workload->name) && !kt_is_utf8(source))
		workload->name = "file";
	kt_obj_int(&root, "connections", 1, KW_WORKLOAD_CONNECTIONS, &workload->connections);
	kt_obj_int(&root, "reconnectEvery", 1, INT32_MAX, &workload->reconnect_every);
	kt_obj_real(&root, "rate", 0.001, KW_WORKLOAD_RATE, &workload->rate);
	kt_obj_real(&root, "metadata", 0, KW_WORKLOAD_RATE, &workload->metadata_rate);
	kt_obj_real(&root, "metadataOfAllTopics", 0, KW_WORKLOAD_RATE, &workload->all_topics_rate);
	read_other(&root, workload);
	if (format == FORMAT)
		read_applications(&root, workload);
	else
		lg_workload_convert(&root, workload);
	if (kt_obj_done(&root))
		return err->code;
	workload->file = workload->totals = lg_workload_count(workload);
	if (workload->totals.clients == 0 || workload->rate == 0)
		return kt_obj_fail(&root, NULL, KT_EUSAGE, "the workload has no producer or consumer requests");
	if (workload->totals.groups > KW_WORKLOAD_GROUPS)
		return kt_obj_fail(&root, NULL, KT_ELIMIT,
				   "the workload has more than %d consumer groups, which is loadgen's limit",
				   KW_WORKLOAD_GROUPS);
	return 0;
}

int lg_workload_parse(struct lg_workload *workload, const char *name, const char *text, size_t n, struct kt_err *err)
{
	*workload = (struct lg_workload){0};
	return kt_json_parse(&workload->json, name, text, n, err) ? err->code : read_workload(workload, name, err);
}

static const char *built_in_text(const char *source)
{
	if (strcmp(source, "mixed") == 0)
		return lg_mixed_workload;
	return strcmp(source, "churn") == 0 ? lg_churn_workload : NULL;
}

bool lg_workload_is_built_in(const char *source)
{
	return built_in_text(source);
}

int lg_workload_load(struct lg_workload *workload, const char *source, struct kt_err *err)
{
	const char *text = built_in_text(source);

	if (text)
		return lg_workload_parse(workload, source, text, strlen(text), err);
	*workload = (struct lg_workload){0};
	return kt_json_load(&workload->json, source, err) ? err->code : read_workload(workload, source, err);
}

void lg_workload_fini(struct lg_workload *workload)
{
	for (int c = 0; c < workload->ntopics; c++)
		free(workload->topics[c].weights);
	kt_json_fini(&workload->json);
}
