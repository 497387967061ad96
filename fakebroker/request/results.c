#include "fakebroker/request/results.h"

#include "fakebroker/request/targets.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

struct builder {
	struct fb_request *req;
	int16_t error;
	const char *message;
	bool outermost; /* stop at the first level that has an error code */
};

static bool is_among(const char *name, const char *const *names)
{
	while (*names && strcmp(*names, name) != 0)
		names++;
	return *names != NULL;
}

void fb_result_fail(const struct kw_struct *st, void *result, int version, int16_t error, const char *message)
{
	static const char *const unknown[] = {
		"baseOffset",	   "highWatermark", "lastStableOffset", "logStartOffset", "lowWatermark",
		"committedOffset", "leaderId",	    "nodeId",		"port",		  NULL};
	const struct kw_field *code = fb_error_field(st, version);

	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		void *at = kw_field_at(field, result);

		if (!kw_field_exists(field, version))
			continue;
		if (field == code)
			*(int16_t *)at = error;
		else if (strcmp(field->name, "errorMessage") == 0 && (message || kw_in(field->nullable, version)))
			*(struct kw_str *)at = kw_str(message);
		else if (field->type == KW_RECORDS)
			*(struct kw_records *)at = (struct kw_records){0};
		else if (strcmp(field->name, "currentLeader") == 0 &&
			 (error == KW_ERR_NOT_LEADER_OR_FOLLOWER || error == KW_ERR_FENCED_LEADER_EPOCH))
			fb_result_fail(field->sub, at, version, error, NULL); /* the share APIs default to broker 0 */
		else if (is_among(field->name, unknown) ||
			 (st == &kw_InitProducerIdResponse_struct && strcmp(field->name, "producerEpoch") == 0))
			memset(at, 0xff, kw_field_size(field)); /* -1 */
	}
}

/* Does the response field `to` repeat the request field `from`? */
static bool echoes(const struct kw_field *to, const struct kw_field *from, bool from_element)
{
	static const char *const keys[] = {"name",	 "resourceType", "resourceName",
					   "producerId", "memberId",	 "groupInstanceId",
					   "feature",	 "entity",	 NULL};
	unsigned roles = fb_field_roles(from) & ~(unsigned)FB_ROLE_RECORDS;

	if (to->type != from->type || kw_field_is_array(to) != (kw_field_is_array(from) && !from_element))
		return false;
	if (roles)
		return roles == fb_field_roles(to);
	return is_among(from->name, keys) && kw_type_size(to) == kw_type_size(from) &&
	       strcmp(strcmp(to->name, "user") == 0 ? "name" : to->name, from->name) == 0;
}

static void copy_keys(const struct fb_target_list *list, const void *entry, void *result)
{
	const struct kw_struct *in = list->request->sub, *out = list->response->sub;

	for (const struct kw_field *to = out->fields; to < out->fields + out->nfields; to++) {
		if (!in && echoes(to, list->request, true))
			memcpy(kw_field_at(to, result), entry, kw_field_size(to));
		for (uint32_t i = 0; in && i < in->nfields; i++)
			if (echoes(to, &in->fields[i], false))
				memcpy(kw_field_at(to, result), kw_field_at(&in->fields[i], entry), kw_field_size(to));
	}
}

/* The index of the earlier result with the same keys, or -1. */
static int32_t find_result(const struct kw_field *field, const struct kw_arr *earlier, const void *result)
{
	const struct fb_target top = {0}, wanted = fb_target_enter(top, field->sub, result);

	for (int32_t i = 0; wanted.roles && i < earlier->n; i++) {
		const struct fb_target other = fb_target_enter(top, field->sub, kw_element_at(field, earlier, i));

		if (fb_target_equal(&wanted, &other))
			return i;
	}
	return -1;
}

/* True if the result of this entry is a list of further results, which `list` then names. */
static bool descends(const struct builder *b, const struct kw_struct *request, const struct kw_struct *response,
		     const void *entry, struct fb_target_list *list)
{
	*list = fb_target_list(request, response, b->req->version);
	if (!list->request || !fb_error_field(response, b->req->version))
		return list->request != NULL;
	return !b->outermost && ((const struct kw_arr *)kw_field_at(list->request, entry))->n > 0;
}

bool fb_share_fetch_acknowledges(const struct kw_ShareFetchRequest *body)
{
	for (int32_t t = 0; t < body->topics.n; t++)
		for (int32_t p = 0; p < body->topics.v[t].partitions.n; p++)
			if (body->topics.v[t].partitions.v[p].acknowledgementBatches.n > 0)
				return true;
	return false;
}

/* ShareFetch has a second error code, without which the client would take its acknowledgements as applied. */
static void fail_acknowledgements(const struct kw_ShareFetchRequest_FetchPartition *entry,
				  struct kw_ShareFetchResponse_PartitionData *result)
{
	if (entry->acknowledgementBatches.n > 0)
		result->acknowledgeErrorCode = result->errorCode;
}

static void add_list(const struct builder *b, const struct fb_target_list *list, const void *request, void *response)
{
	const struct kw_struct *st = list->response->sub;
	const struct kw_arr *entries = kw_field_at(list->request, request);
	struct kw_arr *results = kw_field_at(list->response, response);
	const struct kw_arr earlier = {results->v, results->n > 0 ? results->n : 0};
	void *room = entries->n > 0 ? kw_new_array(st, earlier.n + entries->n, &b->req->arena) : NULL;

	if (!room)
		return;
	if (earlier.n)
		memcpy(room, earlier.v, (size_t)earlier.n * st->size);
	*results = (struct kw_arr){room, earlier.n};
	for (int32_t i = 0; i < entries->n; i++) {
		const void *entry = kw_element_at(list->request, entries, i);
		void *fresh = kw_element_at(list->response, results, results->n), *result;
		struct fb_target_list inner;
		int32_t found;

		copy_keys(list, entry, fresh);
		found = find_result(list->response, &earlier, fresh);
		result = kw_element_at(list->response, results, found < 0 ? results->n++ : found);
		if (descends(b, list->request->sub, st, entry, &inner))
			add_list(b, &inner, entry, result);
		else
			fb_result_fail(st, memmove(result, fresh, st->size), b->req->version, b->error, b->message);
		if (st == &kw_ShareFetchResponse_PartitionData_struct)
			fail_acknowledgements(entry, result);
	}
}

static void add_all(const struct builder *b, const void *body)
{
	struct fb_request *req = b->req;
	const struct kw_struct *request = kw_request(req->api->key)->root, *response = kw_response(req->api->key)->root;
	struct fb_target_list list;

	if (req->api->key == KW_API_DescribeLogDirs && !fb_error_field(response, req->version)) {
		struct kw_DescribeLogDirsResponse *dirs = req->response;

		if (FB_RESPONSE_ARRAY(req, dirs->results, kw_DescribeLogDirsResponse_DescribeLogDirsResult_struct, 1))
			dirs->results.v->errorCode = b->error;
		return;
	}
	if (req->api->key == KW_API_AlterReplicaLogDirs) { /* asks by directory, but responds by topic */
		const struct kw_AlterReplicaLogDirsRequest *moves = body;

		list = fb_target_list(&kw_AlterReplicaLogDirsRequest_AlterReplicaLogDir_struct, response, req->version);
		for (int32_t i = 0; i < moves->dirs.n; i++)
			add_list(b, &list, &moves->dirs.v[i], req->response);
		return;
	}
	if (!descends(b, request, response, body, &list)) {
		kw_set_defaults(response, req->response);
		fb_result_fail(response, req->response, req->version, b->error, b->message);
		return;
	}
	add_list(b, &list, body, req->response);
	if (req->api->key == KW_API_AlterUserScramCredentials) { /* the only request with two lists */
		list.request = kw_field_find(request, "upsertions");
		add_list(b, &list, body, req->response);
	}
}

void fb_results_add(struct fb_request *req, const void *body, int16_t error, const char *message)
{
	add_all(&(struct builder){req, error, message, false}, body);
}

void fb_results_add_outermost(struct fb_request *req, const void *body, int16_t error, const char *message)
{
	add_all(&(struct builder){req, error, message, true}, body);
}

enum fb_outcome fb_results_outcome(struct fb_request *req, int16_t error)
{
	if (req->arena.failed)
		return FB_CLOSE;
	if (req->api->key == KW_API_Produce && ((const struct kw_ProduceRequest *)req->body)->acks == 0)
		return error ? FB_CLOSE : FB_SILENT;
	if (error && req->session->state != FB_AUTH_DONE && req->api->key != KW_API_ApiVersions)
		req->last = true;
	return FB_REPLY;
}

enum fb_outcome fb_request_fail(struct fb_request *req, int16_t error, const char *message)
{
	/* The top-level code of AddPartitionsToTxn is for authorization only. */
	const struct builder b = {req, error, message, req->api->key != KW_API_AddPartitionsToTxn};

	kw_set_defaults(kw_response(req->api->key)->root, req->response);
	add_all(&b, req->body);
	return fb_results_outcome(req, error);
}

struct kw_ProduceResponse_PartitionProduceResponse *
fb_produce_result(const struct fb_request *req, const struct kw_ProduceRequest_TopicProduceData *topic,
		  int32_t partition)
{
	const struct kw_ProduceResponse *response = req->response;

	for (int32_t t = 0; t < response->responses.n; t++) {
		const struct kw_ProduceResponse_TopicProduceResponse *out = &response->responses.v[t];

		if (!kw_str_eq(out->name, topic->name) || !kw_uuid_eq(out->topicId, topic->topicId))
			continue;
		for (int32_t p = 0; p < out->partitionResponses.n; p++)
			if (out->partitionResponses.v[p].index == partition)
				return &out->partitionResponses.v[p];
	}
	return NULL;
}
