/* Holds a Produce request until the schemas of its records have come from the schema registry.
 *
 * Validators run on the event loop and must not wait. So the lookups are started beforehand, and the request is parked
 * while they run on the registry client's thread. Only this connection is delayed. Records are decompressed once for
 * each round of lookups, and in between only the client's queue is polled.
 */
#include "fakebroker/api/produce.h"

#include "lib/client/client.h"
#include "lib/wire/set.h"

enum { POLL_MS = 5, PRODUCE_BY_ID = 13, ROUNDS = 2 /* schemas, then their subjects */ };
/* Several lookups in a row may each be slow. The validators then report the rest as unchecked. */
enum { WAIT_MAX_MS = 20000, NS_PER_MS = 1000000 };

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

typedef struct kw_ProduceRequest_TopicProduceData topic_data;

static bool start_lookups(struct fb_request *req, const topic_data *data, const struct fb_chain *chain,
			  const char *topic)
{
	const struct kw_walk_opts options = {.inflated = fb_conn_scratch(req->conn)};
	struct prefetch prefetch = {chain, topic, false};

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
	return prefetch.pending;
}

/* Whether any topic has a pending lookup: one that is started now, or else one of the last round. */
static bool is_pending(struct fb_request *req, fb_chain_finder *find, bool start)
{
	const struct kw_ProduceRequest *body = req->body;
	bool pending = false;

	for (int32_t i = 0; i < body->topicData.n; i++) {
		const topic_data *data = &body->topicData.v[i];
		struct fb_chain *chain = NULL;
		const char *topic = NULL;

		find(req, data, &chain, start ? &topic : NULL);
		if (fb_chain_uses_registry(chain))
			pending |= start ? start_lookups(req, data, chain, topic)
					 : fb_chain_is_busy(chain, req->lookups_ms);
		fb_chain_unref(chain);
	}
	return pending;
}

bool fb_produce_prefetch(struct fb_request *req, fb_chain_finder *find, int64_t wait_ms)
{
	bool pending;

	if (fb_now_ns() - req->received_ns > (wait_ms ? wait_ms : WAIT_MAX_MS) * NS_PER_MS)
		return false;
	pending = req->lookup_rounds > 0 && is_pending(req, find, false);
	if (!pending && req->lookup_rounds < ROUNDS) {
		pending = is_pending(req, find, true);
		req->lookup_rounds = pending ? req->lookup_rounds + 1 : ROUNDS;
		req->lookups_ms = pending ? kc_now_ms() : INT64_MIN;
	}
	if (pending)
		fb_conn_wait(req->conn, POLL_MS);
	return pending;
}

static void find_chain(struct fb_request *req, const topic_data *data, struct fb_chain **chain, const char **name)
{
	const struct fb_topic *topic;

	pthread_rwlock_rdlock(&req->cluster->lock);
	topic = req->version >= PRODUCE_BY_ID ? fb_topic_find_id(req->cluster, data->topicId)
					      : fb_topic_find(req->cluster, data->name);
	struct fb_chain *own = topic ? fb_topic_settings(topic, req->node->id)->chain : NULL;

	if (topic && fb_chain_uses_registry(own) &&
	    (!name || (*name = kw_strndup(&req->arena, topic->name, strlen(topic->name)))))
		*chain = fb_chain_ref(own);
	pthread_rwlock_unlock(&req->cluster->lock);
}

bool fb_produce_awaits_schemas(struct fb_request *req)
{
	return fb_produce_prefetch(req, find_chain, 0);
}
