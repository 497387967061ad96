/* The cluster as JSON. */
#include <malloc.h>
#include <unistd.h>

#include "fakebroker/cluster/advertised.h"
#include "fakebroker/control/endpoints.h"
#include "fakebroker/hooks/callers.h"
#include "fakebroker/proxy/proxy.h"
#include "fakebroker/rules/rules.h"
#include "fakebroker/base/mutants.h"
#include "fakebroker/rules/scheduler.h"
#include "lib/text/address.h"
#include "lib/text/process.h"

static json_t *node_json(const struct fb_node *node)
{
	return json_pack("{s:i, s:s, s:s, s:i, s:s?, s:b, s:s?, s:b, s:I, s:s}", "id", node->id, "role",
			 node->controller ? "controller" : "broker", "host", node->host, "port", node->port, "rack",
			 node->rack, "running", !node->stopped, "whyStopped", node->whyStopped, "imitatesFaults",
			 atomic_load(&node->imitates), "requests", (json_int_t)atomic_load(&node->requests),
			 "release", atomic_load(&node->release)->name);
}

static json_t *text(struct kw_str s)
{
	json_t *json = s.n < 0 ? json_null() : json_stringn(s.s, (size_t)s.n);

	return json ? json : json_string("(not UTF-8)");
}

static json_t *broker_json(const struct fb_broker *broker)
{
	json_t *statics = json_array();

	for (size_t i = 0; i < broker->view.nstatics; i++) {
		const struct fb_static_config *s = &broker->view.statics[i];

		json_array_append_new(statics, json_pack("{s:o, s:o, s:b}", "name", text(s->name), "value",
							 text(s->value), "isSensitive", s->sensitive));
	}
	return json_pack("{s:i, s:I, s:b, s:b, s:o}", "id", broker->view.id, "epoch", (json_int_t)broker->epoch, "own",
			 broker->own, "fenced", broker->fenced, "staticConfigs", statics);
}

static json_t *topic_json(const struct fb_topic *topic)
{
	json_t *leaders = json_array();
	const struct fb_chain *chains[FB_MAX_NODES];
	size_t nchains = fb_topic_chains(topic, chains);
	char id[23];

	kw_uuid_text(topic->id, id);
	for (int32_t i = 0; i < topic->npartitions; i++)
		json_array_append_new(leaders, json_integer(topic->partitions[i]->leader));
	return json_pack("{s:s, s:s, s:i, s:i, s:o, s:o}", "name", topic->name, "topicId", id, "partitions",
			 topic->npartitions, "replicationFactor", topic->partitions[0]->replicas.n, "leaders", leaders,
			 "validators", fb_chains_classes(chains, nchains));
}

static json_t *features_json(const struct fb_cluster *cluster)
{
	json_t *json = json_object();

	for (int i = 0; i < FB_NFEATURES; i++)
		json_object_set_new(json, fb_feature_name((enum fb_feature)i), json_integer(cluster->levels.v[i]));
	return json;
}

static json_t *meters_json(struct fb_cluster *cluster)
{
	struct kw_meters m;

	pthread_mutex_lock(&cluster->meters_lock);
	m = cluster->meters;
	pthread_mutex_unlock(&cluster->meters_lock);
	return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I}", "InvalidMagicNumberRecords",
			 (json_int_t)m.invalidMagicNumberRecords, "InvalidMessageCrcRecords",
			 (json_int_t)m.invalidMessageCrcRecords, "InvalidOffsetOrSequenceRecords",
			 (json_int_t)m.invalidOffsetOrSequenceRecords, "NoKeyCompactedTopicRecords",
			 (json_int_t)m.noKeyCompactedTopicRecords, "BytesRejected", (json_int_t)m.bytesRejected,
			 "FailedProduceRequests", (json_int_t)m.failedProduceRequests);
}

static json_t *mutants_json(void)
{
	json_t *names = json_array();

	for (int i = 0; i < FB_NMUTANTS; i++)
		if (fb_mutant((enum fb_mutant)i))
			json_array_append_new(names, json_string(fb_mutants[i].name));
	return names;
}

static json_t *clock_json(struct fb_clock *clock)
{
	return json_pack("{s:I, s:b, s:I}", "now", (json_int_t)fb_clock_now(clock), "frozen", fb_clock_frozen(clock),
			 "ahead", (json_int_t)fb_clock_ahead(clock));
}

static void add_stuck(void *list, const char *label, int64_t ns)
{
	json_array_append_new(list, json_pack("{s:s, s:I}", "class", label, "ms", (json_int_t)(ns / 1000000)));
}

static json_t *stuck_json(void)
{
	json_t *list = json_array();

	fb_hook_calls_sample(fb_now_ns(), add_stuck, list);
	return list;
}

static json_t *events_json(struct fb_scheduler *scheduler)
{
	struct fb_scheduler_status status = fb_scheduler_status(scheduler);

	return json_pack("{s:I, s:I, s:I, s:s?}", "timelineDone", (json_int_t)status.timeline_done, "timelineSize",
			 (json_int_t)status.timeline_size, "failed", (json_int_t)status.failed, "lastError",
			 status.failed ? status.last_error : NULL);
}

json_t *fb_listeners_json(const struct fb_cluster *cluster)
{
	json_t *json = json_object();
	char address[KT_ADDRESS_MAX];

	for (const struct fb_node *node = cluster->nodes; !node->controller; node++) {
		for (size_t i = 0; i < node->nlisteners; i++) {
			const char *name = node->listeners[i].name;
			const char *list = json_string_value(json_object_get(json, name));

			fb_advertised_address(node, i, address);
			json_object_set_new(json, name,
					    list ? json_sprintf("%s,%s", list, address) : json_string(address));
		}
	}
	return json;
}

json_t *fb_node_json(struct fb_cluster *cluster, const struct fb_node *node)
{
	json_t *json;

	pthread_rwlock_rdlock(&cluster->lock);
	json = node_json(node);
	pthread_rwlock_unlock(&cluster->lock);
	return json;
}

json_t *fb_status_json(struct fb_cluster *cluster)
{
	json_t *nodes = json_array(), *brokers = json_array(), *topics = json_array(), *json;
	char process[KT_PROCESS_TEXT];
	bool told = kt_process_text(getpid(), process, NULL) == 0;
	int16_t level;

	pthread_rwlock_rdlock(&cluster->lock);
	level = cluster->levels.v[FB_METADATA_VERSION];
	for (size_t i = 0; i < cluster->nnodes; i++)
		json_array_append_new(nodes, node_json(&cluster->nodes[i]));
	for (size_t i = 0; i < cluster->nbrokers; i++)
		json_array_append_new(brokers, broker_json(cluster->brokers[i]));
	for (size_t i = 0; i < cluster->ntopics; i++)
		json_array_append_new(topics, topic_json(cluster->topics[i]));
	json = json_pack("{s:s, s:i, s:s?, s:s, s:s, s:i, s:s, s:o, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:i}", "program",
			 "fakebroker " KASSAY_VERSION, "pid", (int)getpid(), "process", told ? process : NULL,
			 "release", cluster->release->name,
			 "clusterId", cluster->id, "metadataVersion", level, "metadataVersionName",
			 fb_level_name(level), "features", features_json(cluster), "lax", cluster->lax,
			 "mutants", mutants_json(), "clock", clock_json(cluster->clock), "nodes", nodes,
			 "registrations", brokers, "topics", topics, "meters", meters_json(cluster), "connections",
			 cluster->server ? fb_server_connections(cluster->server) : 0);
	json_object_set_new(json, "logMemory",
			    json_pack("{s:I, s:I, s:I}", "bytes", (json_int_t)fb_logs_pinned(), "limit",
				      (json_int_t)cluster->log_limit, "evictedBatches",
				      (json_int_t)cluster->evicted_batches));
	json_object_set_new(json, "listeners", fb_listeners_json(cluster));
	pthread_rwlock_unlock(&cluster->lock);
	json_object_set_new(json, "stuckHooks", stuck_json());
	json_object_set_new(json, "events", events_json(cluster->scheduler));
	if (cluster->proxy)
		fb_proxy_amend_status(cluster->proxy, json);
	return json;
}

/* Defined only under the sanitizers, which replace malloc(). */
size_t __sanitizer_get_current_allocated_bytes(void) __attribute__((weak));

static size_t heap_in_use(void)
{
	struct mallinfo2 info;

	if (__sanitizer_get_current_allocated_bytes)
		return __sanitizer_get_current_allocated_bytes();
	malloc_trim(0); /* so that the resident size, which the caller may read next, excludes free memory */
	info = mallinfo2();
	return info.uordblks + info.hblkhd;
}

json_t *fb_memory_json(struct fb_cluster *cluster)
{
	size_t logs = fb_logs_pinned();

	pthread_rwlock_rdlock(&cluster->lock);
	for (size_t t = 0; t < cluster->ntopics; t++) {
		for (int32_t i = 0; i < cluster->topics[t]->npartitions; i++) {
			struct fb_partition *partition = cluster->topics[t]->partitions[i];

			pthread_mutex_lock(&partition->lock);
			logs += partition->log.cap * sizeof *partition->log.entries;
			pthread_mutex_unlock(&partition->lock);
		}
	}
	pthread_rwlock_unlock(&cluster->lock);
	return json_pack("{s:I, s:I, s:I}", "heapBytes", (json_int_t)heap_in_use(), "logBytes", (json_int_t)logs,
			 "recordedBytes", (json_int_t)(cluster->recorder ? fb_recorder_heap(cluster->recorder) : 0));
}

json_t *fb_partition_json(struct fb_cluster *cluster, const char *topic, int32_t index)
{
	struct fb_partition *partition;
	struct fb_topic *t;
	json_t *json = NULL;

	pthread_rwlock_rdlock(&cluster->lock);
	t = fb_topic_find(cluster, kw_str(topic));
	partition = t ? fb_topic_partition(t, index) : NULL;
	if (partition) {
		pthread_mutex_lock(&partition->lock);
		json = json_pack("{s:s, s:i, s:i, s:i, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "topic", topic, "partition",
				 index, "leader", partition->leader, "leaderEpoch", partition->leaderEpoch,
				 "logStartOffset", (json_int_t)partition->log.logStartOffset, "logEndOffset",
				 (json_int_t)partition->log.logEndOffset, "lastStableOffset",
				 (json_int_t)fb_last_stable_offset(&partition->log, &partition->producers), "batches",
				 (json_int_t)(partition->log.n - partition->log.first), "bytes",
				 (json_int_t)partition->log.bytes, "droppedByLimit",
				 (json_int_t)partition->log.dropped, "evictedBelow",
				 (json_int_t)partition->log.evicted_below);
		pthread_mutex_unlock(&partition->lock);
	}
	pthread_rwlock_unlock(&cluster->lock);
	return json;
}
