#include "fakebroker/request/senders.h"

#include <stdlib.h>

#include "fakebroker/base/hash.h"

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

bool fb_senders_add(struct fb_sender **table, struct kw_str topic, int32_t partition, const struct kw_batch *batch)
{
	struct sender_key key = {batch->producerId, batch->producerEpoch, partition, ""};
	struct fb_sender *sender;

	if (batch->producerId < 0 || topic.n <= 0 || topic.n >= TOPIC_SIZE)
		return false;
	memcpy(key.topic, topic.s, (size_t)topic.n);
	sender = ensure_sender(table, &key);
	return sender && is_retry(sender, batch->baseSequence);
}

void fb_senders_free(struct fb_sender *table)
{
	struct fb_sender *sender = table;

	HASH_CLEAR(hh, table);
	while (sender) {
		struct fb_sender *next = sender->hh.next;

		free(sender);
		sender = next;
	}
}
