#include "fakebroker/proxy/topics.h"

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/proxy/state.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

enum { MAX_TOPICS = 50000, PRODUCE_BY_ID = 13 };

static bool is_set(struct kw_uuid id)
{
	return !kw_uuid_eq(id, (struct kw_uuid){0});
}

static int check_name(struct kw_str name, struct kt_err *err)
{
	struct kw_arena arena;
	const char *message;

	kw_arena_init(&arena, 0);
	message = fb_topic_name_fault(name, &arena);
	if (message)
		kt_fail(err, KT_ESYNTAX, "%s", message);
	kw_arena_fini(&arena);
	return err->code;
}

/* An evicted topic keeps its configuration, so only its counters are lost. */
static void make_room(struct fb_cluster *cluster)
{
	struct fb_topic *victim;

	if (cluster->ntopics < MAX_TOPICS)
		return;
	victim = cluster->topics_by_id[cluster->topics_version % cluster->ntopics];
	fb_topic_index_remove(cluster, victim);
	fb_topic_unref(victim);
}

/* Under the write lock. */
static struct fb_topic *ensure(struct fb_cluster *cluster, struct kw_str name, struct kt_err *err)
{
	static const int32_t replica = FB_BOOTSTRAP_ID;
	struct fb_topic *topic = fb_topic_find(cluster, name);

	if (topic || check_name(name, err))
		return topic;
	make_room(cluster);
	if (fb_topic_create(cluster, name, 1, 1, &replica, &topic, err))
		fb_log_repeated(KASSAY_ERROR, "cannot add upstream topic %.*s to the proxy's list of topics: %s",
				name.n, name.s, err->text);
	return topic;
}

int fb_proxy_add_topic(struct fb_proxy *proxy, struct kw_str name, struct kt_err *err)
{
	pthread_rwlock_wrlock(&proxy->cluster->lock);
	ensure(proxy->cluster, name, err);
	pthread_rwlock_unlock(&proxy->cluster->lock);
	return err->code;
}

/* ---- ids ---- */

static bool is_unknown(struct fb_cluster *cluster, struct kw_uuid id)
{
	bool found;

	if (!is_set(id))
		return false;
	pthread_rwlock_rdlock(&cluster->lock);
	found = fb_topic_find_id(cluster, id) != NULL;
	pthread_rwlock_unlock(&cluster->lock);
	return !found;
}

static void set_id(struct fb_cluster *cluster, struct kw_str name, struct kw_uuid id)
{
	struct kt_err err = {0};
	struct fb_topic *topic;

	pthread_rwlock_wrlock(&cluster->lock);
	topic = ensure(cluster, name, &err);
	if (topic) {
		fb_topic_index_remove(cluster, topic);
		topic->id = id;
		if (fb_topic_index_add(cluster, topic))
			fb_topic_unref(topic);
	}
	pthread_rwlock_unlock(&cluster->lock);
}

void fb_topics_learn(struct fb_cluster *cluster, const struct kw_MetadataResponse *metadata)
{
	for (int32_t i = 0; i < metadata->topics.n; i++)
		if (metadata->topics.v[i].name.n > 0 && is_unknown(cluster, metadata->topics.v[i].topicId))
			set_id(cluster, metadata->topics.v[i].name, metadata->topics.v[i].topicId);
}

/* Appends the unknown topic ids in a struct, at any depth. */
static void collect_ids(struct fb_cluster *cluster, const struct kw_struct *st, const void *value, struct kw_buf *ids)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		const void *at = kw_field_at(field, value);

		if (field->type == KW_UUID && strcmp(field->name, "topicId") == 0) {
			if (is_unknown(cluster, *(const struct kw_uuid *)at))
				kw_put(ids, at, sizeof(struct kw_uuid));
			return;
		}
		if (field->sub && kw_field_is_array(field))
			for (int32_t i = 0; i < ((const struct kw_arr *)at)->n; i++)
				collect_ids(cluster, field->sub, kw_element_at(field, at, i), ids);
	}
}

const struct kw_MetadataRequest *fb_topics_lookup(struct fb_request *req)
{
	struct kw_MetadataRequest *lookup;
	struct kw_buf ids = {0};
	int32_t n;

	if (req->body)
		collect_ids(req->cluster, kw_request(req->api->key)->root, req->body, &ids);
	n = (int32_t)(ids.n / sizeof(struct kw_uuid));
	lookup = n > 0 ? kw_alloc(&req->arena, sizeof *lookup) : NULL;
	if (lookup && FB_RESPONSE_ARRAY(req, lookup->topics, kw_MetadataRequest_MetadataRequestTopic_struct, n))
		for (int32_t i = 0; i < n; i++)
			memcpy(&lookup->topics.v[i].topicId, ids.p + (size_t)i * sizeof(struct kw_uuid),
			       sizeof(struct kw_uuid));
	kw_buf_fini(&ids);
	return lookup;
}

/* ---- validators ---- */

bool fb_topics_have_validators(const struct fb_cluster *cluster, struct kw_arena *arena)
{
	const struct fb_chain *chains[FB_MAX_NODES];

	for (size_t i = 0; i < cluster->ntopics; i++)
		if (fb_topic_chains(cluster->topics[i], chains) > 0)
			return true;
	return fb_configs_get(cluster->configs, FB_BROKER, KW_NULL_STR, FB_BOOTSTRAP_ID, FB_VALIDATOR_PREFIX "classes",
			      arena, NULL)
		       .n > 0;
}

int16_t fb_topics_chain(struct fb_request *req, const struct kw_ProduceRequest_TopicProduceData *data,
			struct fb_chain **chain, const char **name)
{
	struct fb_cluster *cluster = req->cluster;
	bool by_id = req->version >= PRODUCE_BY_ID;
	int16_t error = KW_ERR_NONE;
	struct fb_topic *topic;

	pthread_rwlock_rdlock(&cluster->lock);
	topic = by_id ? fb_topic_find_id(cluster, data->topicId) : fb_topic_find(cluster, data->name);
	if (!topic && !by_id) {
		pthread_rwlock_unlock(&cluster->lock);
		pthread_rwlock_wrlock(&cluster->lock);
		topic = ensure(cluster, data->name, &(struct kt_err){0});
	}
	if (!topic && fb_topics_have_validators(cluster, &req->arena))
		error = by_id ? KW_ERR_UNKNOWN_TOPIC_ID : KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	struct fb_chain *own = topic ? fb_topic_settings(topic, req->node->id)->chain : NULL;

	if (name)
		*name = own ? kw_strndup(&req->arena, topic->name, strlen(topic->name)) : NULL;
	*chain = own && (!name || *name) ? fb_chain_ref(own) : NULL;
	pthread_rwlock_unlock(&cluster->lock);
	return error;
}
