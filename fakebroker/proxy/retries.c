#include "fakebroker/proxy/retries.h"

#include "fakebroker/proxy/state.h"

static void mark(struct fb_proxy *proxy, const struct kw_records *records, struct kassay_partition *shown)
{
	struct kw_batch batch;

	if (shown->error || records->n <= 0 || kw_batch_parse(records->p, (size_t)records->n, &batch, NULL) < 0 ||
	    batch.magic != 2)
		return;
	pthread_mutex_lock(&proxy->lock);
	if (fb_senders_add(&proxy->senders, (struct kw_str){shown->topic.data, (int32_t)shown->topic.size},
			   shown->partition, &batch))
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
