#include "lib/text/embed.h"
#include "loadgen/workload/workload.h"

#include <string.h>

#include "kw_messages.h"

KT_EMBED(lg_mixed_workload, "fixtures/scenarios/workload-mixed.json");
KT_EMBED(lg_churn_workload, "fixtures/scenarios/workload-churn.json");

enum { SHARE_MAX = 1000000 };

const int lg_api_keys[LG_APIS] = {
	KW_API_Produce,		KW_API_Fetch,		KW_API_OffsetCommit,   KW_API_Heartbeat,
	KW_API_Metadata,	KW_API_ApiVersions,	KW_API_ListOffsets,    KW_API_InitProducerId,
	KW_API_DescribeConfigs, KW_API_FindCoordinator, KW_API_JoinGroup,      KW_API_SyncGroup,
	KW_API_LeaveGroup,	KW_API_OffsetFetch,	KW_API_DescribeGroups, KW_API_AddPartitionsToTxn,
	KW_API_AddOffsetsToTxn, KW_API_TxnOffsetCommit, KW_API_EndTxn};

static const char *const codecs[] = {"none", "gzip", "snappy", "lz4", "zstd", NULL};
static const char *const acks_names[] = {"all", "1", NULL};

static void read_records(struct kt_obj *obj, int *records, int *size, int *codec)
{
	kt_obj_int(obj, "records", 1, KW_WORKLOAD_RECORDS, records);
	kt_obj_int(obj, "size", 1, KW_WORKLOAD_VALUE_BYTES, size);
	kt_obj_enum(obj, "codec", codecs, codec);
}

void lg_read_batch_members(struct kt_obj *obj, int *records, int *size, int *codec, int *acks)
{
	int leader_only;

	read_records(obj, records, size, codec);
	if (kt_obj_enum(obj, "acks", acks_names, &leader_only))
		*acks = leader_only ? 1 : -1;
}

/* Call it after the other members of the batch. */
static void read_batch_bytes(struct kt_obj *obj, struct lg_producer_class *class)
{
	if (kt_obj_int(obj, "bytes", 1, KW_WORKLOAD_REQUEST_BYTES, &class->bytes)) {
		class->size = class->bytes / class->records;
		if (kt_obj_any(obj, "size"))
			kt_obj_fail(obj, "bytes", KT_EUSAGE, "cannot be combined with \"size\"");
	}
	if ((int64_t) class->topics * class->partitions * class->records * class->size > KW_WORKLOAD_REQUEST_BYTES)
		kt_obj_fail(obj, NULL, KT_ELIMIT, "a request of this workload would be larger than %d MiB",
			    KW_WORKLOAD_REQUEST_BYTES >> 20);
}

static void read_producers(struct kt_obj *obj, struct lg_workload *workload)
{
	struct lg_producer_class *class = &workload->producers[workload->nproducers++];

	*class = (struct lg_producer_class){
		.clients = 1, .topics = 1, .partitions = 1, .records = 1, .size = 100, .acks = 1};
	kt_obj_need(obj, "share", NULL);
	kt_obj_real(obj, "share", 0, SHARE_MAX, &class->share);
	kt_obj_int(obj, "clients", 1, KW_WORKLOAD_CLIENTS, &class->clients);
	kt_obj_int(obj, "topics", 1, workload->topics, &class->topics);
	kt_obj_int(obj, "partitions", 1, workload->partitions, &class->partitions);
	lg_read_batch_members(obj, &class->records, &class->size, &class->codec, &class->acks);
	read_batch_bytes(obj, class);
	workload->clients += class->clients;
}

static void count_groups(struct kt_obj *obj, const char *member, int groups, int members, struct lg_workload *workload)
{
	workload->clients += groups * members;
	workload->groups += groups;
	if (workload->groups > KW_WORKLOAD_GROUPS)
		kt_obj_fail(obj, member, KT_ELIMIT,
			    "the workload has more than %d consumer groups, which is "
			    "loadgen's limit",
			    KW_WORKLOAD_GROUPS);
}

static void read_consumers(struct kt_obj *obj, struct lg_workload *workload)
{
	struct lg_consumer_class *class = &workload->consumers[workload->nconsumers++];

	*class = (struct lg_consumer_class){.groups = 1, .members = 1, .topics = 1};
	kt_obj_need(obj, "fetch", "heartbeat", NULL);
	kt_obj_int(obj, "groups", 1, KW_WORKLOAD_GROUPS, &class->groups);
	kt_obj_int(obj, "members", 1, KW_WORKLOAD_MEMBERS, &class->members);
	kt_obj_int(obj, "topics", 1, workload->topics, &class->topics);
	kt_obj_real(obj, "fetch", 0, SHARE_MAX, &class->shares[LG_FETCH]);
	kt_obj_real(obj, "commit", 0, SHARE_MAX, &class->shares[LG_COMMIT]);
	kt_obj_real(obj, "heartbeat", 0, SHARE_MAX, &class->shares[LG_HEARTBEAT]);
	if (class->members > class->topics * workload->partitions)
		kt_obj_fail(obj, "members", KT_ERANGE,
			    "must not exceed %d, the number of partitions that the group consumes",
			    class->topics * workload->partitions);
	count_groups(obj, "groups", class->groups, class->members, workload);
}

static void read_cycle(struct kt_obj *obj, struct lg_cycle_class *class, struct lg_workload *workload)
{
	kt_obj_need(obj, "clients", "share", NULL);
	kt_obj_int(obj, "clients", 1, KW_WORKLOAD_GROUPS, &class->clients);
	kt_obj_real(obj, "share", 0, SHARE_MAX, &class->share);
	count_groups(obj, "clients", class->clients, 1, workload);
	kt_obj_done(obj);
}

static void read_cycles(struct kt_obj *root, struct lg_workload *workload)
{
	struct lg_producer_class *writes = &workload->transactional_writes;
	struct kt_obj obj;

	*writes = (struct lg_producer_class){.topics = 1, .partitions = 1, .records = 4, .size = 200, .acks = -1};
	workload->transactions_have_offsets = true;
	if (kt_obj_object(root, "transactions", &obj)) {
		read_records(&obj, &writes->records, &writes->size, &writes->codec);
		read_batch_bytes(&obj, writes);
		kt_obj_bool(&obj, "offsets", &workload->transactions_have_offsets);
		read_cycle(&obj, &workload->transactions, workload);
	}
	if (kt_obj_object(root, "rebalances", &obj))
		read_cycle(&obj, &workload->rebalances, workload);
}

static void read_other(struct kt_obj *root, struct lg_workload *workload)
{
	struct kt_obj obj;

	if (!json_is_object(kt_obj_any(root, "other"))) {
		kt_obj_real(root, "other", 0, SHARE_MAX, &workload->other_share);
		return;
	}
	kt_obj_object(root, "other", &obj);
	for (int api = LG_FIRST_RARE; api < LG_END_OF_RARE; api++)
		kt_obj_real(&obj, kw_api_name(lg_api_keys[api]), 0, SHARE_MAX, &workload->rare_shares[api]);
	kt_obj_done(&obj);
}

static void read_classes(struct kt_obj *root, const char *member, void (*read)(struct kt_obj *, struct lg_workload *),
			 struct lg_workload *workload)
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

static double total_share(const struct lg_workload *workload)
{
	double sum = workload->metadata_share + workload->all_topics_share;

	for (int i = 0; i < workload->nproducers; i++)
		sum += workload->producers[i].share;
	for (int i = 0; i < workload->nconsumers; i++)
		for (int api = 0; api < LG_APIS; api++)
			sum += workload->consumers[i].shares[api];
	return sum;
}

static int read_workload(struct lg_workload *workload, const char *source, struct kt_err *err)
{
	struct kt_obj root;

	workload->name = source;
	workload->topics = workload->partitions = 1;
	kt_obj_root(&root, &workload->json, err);
	if (!kt_obj_str(&root, "name", &workload->name) && !kt_is_utf8(source))
		workload->name = "file";
	kt_obj_int(&root, "topics", 1, KW_WORKLOAD_TOPICS, &workload->topics);
	kt_obj_int(&root, "partitions", 1, KW_WORKLOAD_PARTITIONS / workload->topics, &workload->partitions);
	kt_obj_int(&root, "connections", 1, KW_WORKLOAD_CONNECTIONS, &workload->connections);
	kt_obj_int(&root, "replicationFactor", 1, INT16_MAX, &workload->replication_factor);
	kt_obj_real(&root, "rate", 0.001, KW_WORKLOAD_RATE, &workload->rate);
	kt_obj_real(&root, "metadata", 0, SHARE_MAX, &workload->metadata_share);
	kt_obj_real(&root, "metadataOfAllTopics", 0, SHARE_MAX, &workload->all_topics_share);
	read_other(&root, workload);
	read_classes(&root, "producers", read_producers, workload);
	read_classes(&root, "consumers", read_consumers, workload);
	read_cycles(&root, workload);
	kt_obj_int(&root, "reconnectEvery", 1, INT32_MAX, &workload->reconnect_every);
	if (kt_obj_done(&root) == 0 && (workload->clients == 0 || total_share(workload) == 0))
		kt_obj_fail(&root, NULL, KT_EUSAGE,
			    "the workload has no producer or consumer requests; add \"producers\" with a \"share\" "
			    "above 0, or \"consumers\" with \"fetch\" above 0");
	return err->code;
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
	kt_json_fini(&workload->json);
}
