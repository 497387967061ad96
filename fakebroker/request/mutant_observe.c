#include "fakebroker/request/mutant_observe.h"

#include "fakebroker/base/mutants.h"

static int count_calls(const struct fb_request *req, const struct kassay_exchange *view, bool produce)
{
	bool replied = view->has_response;

	if (produce)
		return !fb_mutant(FB_M_PRODUCE_UNOBSERVED);
	if ((fb_mutant(FB_M_SILENT_UNOBSERVED) && !replied) ||
	    (fb_mutant(FB_M_ERRORS_UNOBSERVED) && view->error_count > 0) ||
	    (fb_mutant(FB_M_CLOSED_UNOBSERVED) && !replied && view->error_count > 0) ||
	    (fb_mutant(FB_M_ONLY_RECORDS_OBSERVED) && view->partition_count == 0) ||
	    (fb_mutant(FB_M_DELAYED_UNOBSERVED) && req->waited) ||
	    (fb_mutant(FB_M_LIST_UNOBSERVED) && strncmp(view->api, "List", strlen("List")) == 0) ||
	    (fb_mutant(FB_M_FETCH_UNOBSERVED) && strcmp(view->api, "Fetch") == 0))
		return 0;
	return fb_mutant(FB_M_OBSERVED_TWICE) ? 2 : 1;
}

static bool begins_with_old_format(const struct kw_ProduceRequest *body)
{
	const struct kw_records *records = NULL;

	if (body->topicData.n > 0 && body->topicData.v->partitionData.n > 0)
		records = &body->topicData.v->partitionData.v->records;
	return records && records->n > KW_E_MAGIC && records->p[KW_E_MAGIC] < 2;
}

static void mutate_partition(const struct fb_request *req, struct kassay_partition *p)
{
	if (fb_mutant(FB_M_CONSUMED_AS_PRODUCED))
		p->direction = KASSAY_PRODUCED;
	if (req->api->key != KW_API_Produce)
		return;
	if (fb_mutant(FB_M_DUPLICATE_UNFLAGGED))
		p->flags &= ~(uint32_t)KASSAY_DUPLICATE;
	if (fb_mutant(FB_M_COMPRESSED_COUNTS_ONE) && p->codec > 0)
		p->records = 1;
	if (fb_mutant(FB_M_LEGACY_UNCOUNTED) && begins_with_old_format(req->body))
		p->records = 0;
	if (fb_mutant(FB_M_TRANSACTION_RECORDS_HIDDEN) &&
	    ((const struct kw_ProduceRequest *)req->body)->transactionalId.n > 0)
		p->records = p->bytes = 0;
	if (fb_mutant(FB_M_BYTES_WITH_FRAME))
		p->bytes = (int64_t)req->frame->n;
}

void fb_mutant_observe(struct fb_request *req, struct fb_exchange *x, bool produce, int64_t *now)
{
	const struct kassay_str null = {NULL, -1};

	if (fb_mutant(FB_M_PRINCIPAL_HIDDEN))
		x->view.principal = null;
	if (fb_mutant(FB_M_LOCAL_ADDRESS))
		x->view.address = (struct kassay_str){req->node->host, (int32_t)strlen(req->node->host)};
	if (fb_mutant(FB_M_CLIENT_ID_HIDDEN))
		x->view.clientId = null;
	if (fb_mutant(FB_M_RESPONSE_BYTES_UNTOLD))
		x->view.response_bytes = 0;
	if (fb_mutant(FB_M_FIRST_PARTITION_ONLY) && x->view.partition_count > 1)
		x->view.partition_count = 1;
	for (int32_t i = 0; i < req->npartitions; i++)
		mutate_partition(req, &req->partitions[i]);
	for (int n = count_calls(req, &x->view, produce); n > 0; n--)
		fb_observer_show(&req->node->observer, x, produce, now);
}
