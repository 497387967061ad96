#include "loadgen/client/lease.h"

#include "lib/client/lease/turn.h"
#include "lib/text/address.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/dial.h"

enum { CALL_MS = 10000, LAG_MS = 1000 };

/* Each call has connections of its own, so that none stays open during the load. */
struct call {
	struct kc_cluster *cluster;
	struct kw_arena arena;
};

static int begin_call(struct call *call, const struct lg_lease *lease, struct kt_err *err)
{
	kw_arena_init(&call->arena, 0);
	return kc_cluster_new(lease->spec.bootstrap, LG_CLIENT_ID, lease->spec.login, &call->cluster, err);
}

/* Also connects, so it fails at once if the cluster is down. A request would wait for a restart instead. */
static int open_call(struct call *call, const struct lg_lease *lease, struct kt_err *err)
{
	return begin_call(call, lease, err) ? err->code : kc_cluster_refresh(call->cluster, kc_now_ms() + CALL_MS, err);
}

static void end_call(struct call *call)
{
	kc_cluster_free(call->cluster);
	kw_arena_fini(&call->arena);
}

static bool create_topic(void *arg, const char *name)
{
	const struct lg_lease *lease = arg;
	struct lg_topic topic = {.name = name,
				 .partitions = 1,
				 .replication_factor = lease->spec.replication_factor,
				 .configs = lease->spec.configs};
	struct kt_err err = {0};
	struct call call;
	bool existed, is_sent = open_call(&call, lease, &err) == 0;

	if (is_sent)
		lg_cluster_send_creation(call.cluster, &topic, &existed, &call.arena, &err);
	end_call(&call);
	return is_sent && (!err.code || err.code == KT_ETIMEOUT || err.code == KT_ECLOSED || err.code == KT_ENET);
}

static int delete_topic(void *lease, const char *topic, struct kt_err *err)
{
	struct kw_str name = kw_str(topic);
	struct call call;

	if (begin_call(&call, lease, err) == 0)
		lg_cluster_delete_topics(call.cluster, &name, 1, kc_now_ms() + CALL_MS, &call.arena, err);
	end_call(&call);
	return err->code;
}

static json_t *list_topics(void *lease)
{
	struct kw_MetadataRequest all = {.topics.n = -1};
	struct kc_request request = {.api = KW_API_Metadata, .min_version = 1, .max_version = -1, .body = &all};
	const struct kw_MetadataResponse *metadata = NULL;
	struct kt_err err = {0};
	struct call call;

	if (begin_call(&call, lease, &err) == 0)
		metadata = kc_cluster_call(call.cluster, &request, kc_now_ms() + CALL_MS, &call.arena, &err);
	json_t *names = metadata ? json_array() : NULL;

	for (int32_t i = 0; metadata && i < metadata->topics.n; i++)
		if (metadata->topics.v[i].name.n > 0)
			json_array_append_new(names, json_stringn(metadata->topics.v[i].name.s,
								  (size_t)metadata->topics.v[i].name.n));
	end_call(&call);
	return names;
}

static void locate(struct lg_lease *lease, const struct kc_cluster *cluster)
{
	static const struct kc_lease_ops ops = {create_topic, delete_topic, list_topics};
	char address[KT_ADDRESS_MAX];
	json_t *addresses = json_array();
	const struct kc_node *nodes;
	size_t n = kc_cluster_nodes(cluster, &nodes);

	for (size_t i = 0; i < n; i++)
		json_array_append_new(addresses,
				      json_string(kt_address(address, sizeof address, nodes[i].host, nodes[i].port)));
	if (!lease->spec.replication_factor)
		lease->spec.replication_factor = lg_default_replication_factor((int)n);
	kc_lease_locate(&lease->lease, kc_cluster_id(cluster), addresses,
			(struct kc_lease_topics){.ops = &ops, .arg = lease, .prefix = lease->prefix, .lag_ms = LAG_MS});
}

int lg_lease_take(struct lg_lease *lease, struct lg_lease_spec spec, struct kt_err *err)
{
	struct call call;

	lease->spec = spec;
	kc_load_prefix(lease->prefix, spec.base ? spec.base : "");
	kc_lease_take(&lease->lease, spec.program, spec.bootstrap);
	bool is_located = open_call(&call, lease, &(struct kt_err){0}) == 0;

	if (is_located)
		locate(lease, call.cluster);
	end_call(&call);
	kc_lease_declare(&lease->lease, spec.is_exclusive, is_located && spec.base);
	json_t *topics = is_located ? kc_lease_list_until(&lease->lease, *lease->lease.topic != '\0') : NULL;

	kc_turn_check_free(&lease->lease, topics, err);
	json_decref(topics);
	kc_lease_keep(&lease->lease);
	return err->code;
}

void lg_lease_release(struct lg_lease *lease)
{
	struct kt_err err = {0};

	/* With leftovers, the user has been told to clean up. */
	if (kc_lease_release(&lease->lease, lease->has_leftovers, &err) && !lease->has_leftovers)
		fprintf(stderr, "loadgen: warning: cannot delete the topics \"%s*-lease\": %s; " LG_CLEANUP_HINT "\n",
			lease->prefix, err.text);
}
