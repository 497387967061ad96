#include "fakebroker/proxy/retries.h"

#include <stdlib.h>

#include "fakebroker/base/hash.h"
#include "fakebroker/proxy/state.h"

enum { MAX_SENDERS = 50000, BATCHES_IN_FLIGHT = 5, TOPIC_SIZE = 256 };

/* Compared as bytes, so it has no padding. */
struct sender_key {
	int64_t producer_id;
	int32_t epoch, partition;
	char topic[TOPIC_SIZE];
};

struct fb_sender {
	struct sender_key key;
	int32_t sequences[BATCHES_IN_FLIGHT];
	uint64_t batches; /* so far */
	UT_hash_handle hh;
};

/* Evicts the oldest sender of a full table. NULL without memory. */
static struct fb_sender *ensure_sender(struct fb_sender **table, const struct sender_key *key)
{
	struct fb_sender *sender, *oldest = *table;

	HASH_FIND(hh, *table, key, sizeof *key, sender);
	if (sender)
		return sender;
	sender = calloc(1, sizeof *sender);
	if (!sender)
		return NULL;
	sender->key = *key;
	HASH_ADD(hh, *table, key, sizeof *key, sender);
	if (!FB_HASH_ADDED(sender)) {
		free(sender);
		return NULL;
	}
	if (oldest && HASH_COUNT(*table) > MAX_SENDERS) {
		HASH_DEL(*table, oldest);
		free(oldest);
	}
	return sender;
}

static bool is_retry(struct fb_sender *sender, int32_t sequence)
{
	for (uint64_t i = 0; i < sender->batches && i < BATCHES_IN_FLIGHT; i++)
		if (sender->sequences[i] == sequence)
			return true;
	sender->sequences[sender->batches++ % BATCHES_IN_FLIGHT] = sequence;
	return false;
}

static void mark(struct fb_proxy *proxy, const struct kw_records *records, struct kassay_partition *shown)
{
	struct fb_sender *sender;
	struct sender_key key;
	struct kw_batch batch;

	if (shown->error || records->n <= 0 || shown->topic.size <= 0 || shown->topic.size >= TOPIC_SIZE ||
	    kw_batch_parse(records->p, (size_t)records->n, &batch, NULL) < 0 || batch.magic != 2 ||
	    batch.producerId < 0)
		return;
	key = (struct sender_key){batch.producerId, batch.producerEpoch, shown->partition, ""};
	memcpy(key.topic, shown->topic.data, (size_t)shown->topic.size);
	pthread_mutex_lock(&proxy->lock);
	sender = ensure_sender(&proxy->senders, &key);
	if (sender && is_retry(sender, batch.baseSequence))
		shown->flags |= KASSAY_DUPLICATE;
	pthread_mutex_unlock(&proxy->lock);
}

void fb_retries_mark(struct fb_request *req)
{
	const struct kw_ProduceRequest *body = req->body;
	int32_t at = 0;

	if (!req->watched || req->api->key != KW_API_Produce)
		return;
	for (int32_t t = 0; t < body->topicData.n; t++)
		for (int32_t p = 0; p < body->topicData.v[t].partitionData.n && at < req->npartitions; p++)
			mark(req->cluster->proxy, &body->topicData.v[t].partitionData.v[p].records,
			     &req->partitions[at++]);
}

void fb_retries_free(struct fb_sender *table)
{
	struct fb_sender *sender = table;

	HASH_CLEAR(hh, table);
	while (sender) {
		struct fb_sender *next = sender->hh.next;

		free(sender);
		sender = next;
	}
}
