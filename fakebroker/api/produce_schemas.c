/* Holds a Produce request until the schemas of its records have come from the schema registry.
 *
 * Validators run on the event loop and must not wait. So the lookups are started beforehand, and the request is parked
 * while they run on the registry client's thread. Only this connection is delayed.
 */
#include "fakebroker/api/produce.h"

#include "lib/wire/set.h"

enum { POLL_MS = 5, PRODUCE_BY_ID = 13 };
/* Several lookups in a row may each be slow. The validators then report the rest as unchecked. */
static const int64_t WAIT_MAX_NS = 20000000000;

struct prefetch {
	const struct fb_chain *chain;
	const char *topic;
	bool pending;
};

static int prefetch_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct prefetch *prefetch = arg;
	const struct kw_record record = {
		.key = item->key, .value = item->value, .nheaders = item->nheaders, .headers = item->headers};

	(void)index;
	prefetch->pending |= fb_chain_prefetch(prefetch->chain, prefetch->topic, &record);
	return 0;
}

bool fb_produce_prefetch(struct fb_request *req, const struct kw_ProduceRequest_TopicProduceData *data,
			 const struct fb_chain *chain, const char *topic)
{
	const struct kw_walk_opts options = {.inflated = fb_conn_scratch(req->conn)};
	struct prefetch prefetch = {chain, topic, false};

	if (!fb_chain_uses_registry(chain) || fb_now_ns() - req->received_ns > WAIT_MAX_NS)
		return false;
	for (int32_t i = 0; i < data->partitionData.n; i++) {
		const struct kw_records *records = &data->partitionData.v[i].records;
		struct kw_set set = {.p = records->p, .n = records->n > 0 ? (size_t)records->n : 0};
		struct kw_entry entry;
		enum kw_walk why;

		/* Only the old formats may have more than one entry. */
		while (kw_set_next(&set, &entry, NULL) > 0 && kw_entry_check(&entry, NULL) == 0)
			if (kw_entry_walk(&entry, &options, prefetch_record, &prefetch, &why, NULL) || entry.magic == 2)
				break;
	}
	if (prefetch.pending)
		fb_conn_wait(req->conn, POLL_MS);
	return prefetch.pending;
}

bool fb_produce_awaits_schemas(struct fb_request *req)
{
	const struct kw_ProduceRequest *body = req->body;
	bool pending = false;

	for (int32_t i = 0; i < body->topicData.n; i++) {
		const struct kw_ProduceRequest_TopicProduceData *data = &body->topicData.v[i];
		struct fb_chain *chain = NULL;
		struct fb_topic *topic;

		pthread_rwlock_rdlock(&req->cluster->lock);
		topic = req->version >= PRODUCE_BY_ID ? fb_topic_find_id(req->cluster, data->topicId)
						      : fb_topic_find(req->cluster, data->name);
		if (topic && topic->chain)
			chain = fb_chain_ref(fb_topic_ref(topic)->chain);
		pthread_rwlock_unlock(&req->cluster->lock);
		if (!chain)
			continue;
		pending |= fb_produce_prefetch(req, data, chain, topic->name);
		fb_chain_unref(chain);
		fb_topic_unref(topic);
	}
	return pending;
}
