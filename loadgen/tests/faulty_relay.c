/* A relay that makes a correct one-node broker lose, change, duplicate or misplace records, for test_verifier.sh.
 *
 *	faulty_relay BROKER-PORT [FAULT.FIRST.COUNT]          prints its own port; both are on loopback
 *
 * The topic name FAULT.FIRST.COUNT.ANYTHING selects the fault and the offsets that it hits. For a workload, the second
 * argument does so, for the topics whose names end with 1. Produce requests must have one record each. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "kw_messages.h"
#include "lib/wire/batch.h"
#include "lib/wire/errors.h"

enum { LAST_VERSION_WITH_NAMES = 11, HEADERS_MAX = 8, EARLIEST = -2, FINAL_FETCH_BYTES = 8 << 20 };

static int broker_port, relay_port;
static const char *workload_fault;

struct message {
	int api, version;
	bool is_response;
	void *header, *body;
};

struct session {
	int client, broker;
	struct kw_arena arena;
	char fault[64];
	int64_t first, count;
	bool adds_headers;   /* besides the fault, because the topic's name ends with ".traced" */
	int64_t produced;    /* Produce requests so far */
	struct message held; /* of "reorder" */
	bool final;	     /* the current Fetch belongs to the final read, which never waits and asks for little */
	struct kw_batch batch;
	struct kw_buf records;
};

/* ---- messages ---- */

static void *allocate(struct session *session, size_t size)
{
	void *p = kw_alloc(&session->arena, size + 1);

	if (!p)
		abort();
	return p;
}

static const struct kw_msg *header_type(const struct message *message, int *version)
{
	*version = (message->is_response ? kw_response_header_version : kw_request_header_version)(message->api,
												   message->version);
	return message->is_response ? &kw_msg_ResponseHeader : &kw_msg_RequestHeader;
}

static const struct kw_msg *body_type(const struct message *message)
{
	return message->is_response ? kw_response(message->api) : kw_request(message->api);
}

static bool receive(struct session *session, int fd, struct message *message)
{
	const struct kw_msg *header;
	uint8_t length[4], *p;
	size_t size, used;
	int version;

	if (recv(fd, length, sizeof length, MSG_WAITALL) != sizeof length)
		return false;
	size = kw_rd32(length);
	p = allocate(session, size);
	if (recv(fd, p, size, MSG_WAITALL) != (ssize_t)size)
		return false;
	if (!message->is_response) {
		message->api = kw_rd16(p);
		message->version = kw_rd16(p + 2);
	}
	header = header_type(message, &version);
	return kw_decode(header, version, p, size, &session->arena, &message->header, &used, NULL) == 0 &&
	       kw_decode(body_type(message), message->version, p + used, size - used, &session->arena, &message->body,
			 &used, NULL) == 0;
}

static void transmit(int fd, const struct message *message)
{
	struct kw_buf frame = {0};
	int version;
	const struct kw_msg *header = header_type(message, &version);

	kw_put_u32(&frame, 0);
	if (kw_encode(header, version, message->header, &frame, NULL) ||
	    kw_encode(body_type(message), message->version, message->body, &frame, NULL))
		abort();
	kw_wr32(frame.p, (uint32_t)frame.n - 4);
	send(fd, frame.p, frame.n, MSG_NOSIGNAL);
	kw_buf_fini(&frame);
}

static struct message forward(struct session *session, const struct message *request)
{
	struct message response = {.api = request->api, .version = request->version, .is_response = true};

	transmit(session->broker, request);
	if (!receive(session, session->broker, &response))
		_exit(1);
	return response;
}

/* ---- faults ---- */

static void select_fault(struct session *session, struct kw_str topic)
{
	char *rest;

	if (workload_fault)
		topic = kw_str(topic.s[topic.n - 1] == '1' ? workload_fault : "none.0.0");
	snprintf(session->fault, sizeof session->fault, "%.*s", topic.n, topic.s);
	session->adds_headers = strstr(session->fault, ".traced");
	rest = session->fault + strcspn(session->fault, ".");
	*rest = '\0';
	session->first = strtoll(rest + 1, &rest, 10);
	session->count = strtoll(rest + 1, NULL, 10);
}

static bool is(const struct session *session, const char *fault)
{
	return strcmp(session->fault, fault) == 0;
}

static bool hits(const struct session *session, const char *fault, int64_t offset)
{
	return is(session, fault) && offset >= session->first && offset < session->first + session->count;
}

static void flip(struct session *session, struct kw_bytes *bytes, int32_t at)
{
	uint8_t *copy = memcpy(allocate(session, (size_t)bytes->n), bytes->p, (size_t)bytes->n);

	copy[at] ^= 1;
	bytes->p = copy;
}

/* As a tracing proxy does, before and after the record's own headers. */
static void add_headers(struct kw_record *record, struct kw_header *headers)
{
	memmove(headers + 1, headers, (size_t)record->nheaders++ * sizeof *headers);
	headers[0] = (struct kw_header){kw_str("via"), {(const uint8_t *)"relay", 5}};
	headers[record->nheaders++] = (struct kw_header){kw_str("traceparent"), {NULL, -1}};
}

static void change_record(struct session *session, int64_t offset, struct kw_record *record, struct kw_header *headers)
{
	enum { LAST_BYTE_OF_SEQUENCE = 39 };

	if (hits(session, "value", offset) || hits(session, session->final ? "late-value" : "early-value", offset))
		flip(session, &record->value, record->value.n - 1);
	else if (hits(session, "stamp", offset))
		flip(session, &record->value, LAST_BYTE_OF_SEQUENCE);
	else if (hits(session, "cut-value", offset))
		record->value.n--;
	else if (hits(session, "null-value", offset))
		record->value.n = -1;
	else if (hits(session, "key", offset))
		flip(session, &record->key, 0);
	else if (hits(session, "null-key", offset))
		record->key.n = -1;
	else if (hits(session, "header", offset))
		flip(session, &headers[0].value, 0);
	else if (hits(session, "no-header", offset))
		record->nheaders = 0;
	else if (hits(session, "extra-header", offset))
		headers[record->nheaders++] = headers[0];
	else if (hits(session, "timestamp", offset))
		record->timestampDelta++;
}

static bool is_dropped(const struct session *session, int64_t offset)
{
	return hits(session, "drop", offset) || (!session->final && hits(session, "early-drop", offset)) ||
	       (session->final &&
		(hits(session, "late-drop", offset) || (is(session, "truncate") && offset >= session->first)));
}

/* Each record becomes a batch of its own. */
static int copy_record(void *arg, int32_t index, const struct kw_record *original)
{
	struct session *session = arg;
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct kw_record record = *original;
	struct kw_header headers[HEADERS_MAX] = {0};
	size_t start = session->records.n;

	(void)index;
	spec.baseOffset = session->batch.baseOffset + record.offsetDelta;
	spec.baseTimestamp = session->batch.baseTimestamp;
	spec.attributes = session->batch.attributes;
	spec.producerId = session->batch.producerId;
	if (is_dropped(session, spec.baseOffset))
		return 0;
	for (int32_t i = 0; i < record.nheaders; i++)
		headers[i] = record.headers[i];
	record.headers = headers;
	record.offsetDelta = 0;
	change_record(session, spec.baseOffset, &record, headers);
	if (session->adds_headers)
		add_headers(&record, headers);
	if (hits(session, "append-time", spec.baseOffset))
		spec.attributes |= KW_A_LOG_APPEND_TIME;
	kw_batch_build(&spec, &record, 1, &session->records, NULL);
	if (hits(session, "crc", spec.baseOffset))
		session->records.p[start + KW_B_CRC] ^= 1;
	return 0;
}

static void change_fetched(struct session *session, struct kw_FetchResponse_PartitionData *data)
{
	size_t size = (size_t)MAX(data->records.n, 0);
	enum kw_walk walk;
	uint8_t *copy;

	kw_buf_clear(&session->records);
	for (size_t at = 0; at < size && kw_batch_parse(data->records.p + at, size - at, &session->batch, NULL) == 0;
	     at += session->batch.size)
		kw_batch_walk(&session->batch, NULL, copy_record, session, &walk, NULL);
	copy = allocate(session, session->records.n);
	if (session->records.n > 0)
		memcpy(copy, session->records.p, session->records.n);
	data->records = (struct kw_records){.p = copy, .n = (int32_t)session->records.n};
	if (is(session, "show-aborted"))
		data->abortedTransactions.n = 0;
}

static struct message relay_produce(struct session *session, const struct message *request)
{
	struct kw_ProduceRequest_TopicProduceData *topic = ((struct kw_ProduceRequest *)request->body)->topicData.v;
	struct kw_ProduceResponse_PartitionProduceResponse *result;
	int64_t nth = session->produced++;
	struct message response;
	bool hold, swallow;

	select_fault(session, topic->name);
	hold = is(session, "reorder") && nth == session->first;
	swallow = hold || hits(session, "swallow", nth);
	if (hold)
		session->held = *request;
	if (hits(session, "duplicate", nth))
		forward(session, request);
	topic->partitionData.v->index = swallow ? INT32_MAX : hits(session, "other-partition", nth);
	response = forward(session, request);
	result = ((struct kw_ProduceResponse *)response.body)->responses.v->partitionResponses.v;
	result->index = topic->partitionData.v->index = 0;
	if (swallow) {
		result->errorCode = KW_ERR_NONE;
		result->baseOffset = hold ? nth + session->count : nth;
	}
	if (is(session, "reorder") && nth == session->first + session->count)
		forward(session, &session->held);
	if (hits(session, "zero-offset", nth))
		result->baseOffset = 0;
	if (hits(session, "negative-offset", nth))
		result->baseOffset = -1;
	if (hits(session, "next-offset", nth))
		result->baseOffset++;
	if (hits(session, "reject-but-keep", nth))
		result->errorCode = KW_ERR_INVALID_RECORD;
	if (hits(session, "deposed-leader", nth))
		result->errorCode = KW_ERR_NOT_LEADER_OR_FOLLOWER;
	return response;
}

static void change_fetch(struct session *session, const struct kw_FetchRequest *request,
			 struct kw_FetchResponse *response)
{
	session->final = request->maxWaitMs == 0 && (!workload_fault || request->maxBytes <= FINAL_FETCH_BYTES);
	for (int32_t t = 0; t < response->responses.n; t++) {
		select_fault(session, response->responses.v[t].topic);
		for (int32_t p = 0; p < response->responses.v[t].partitions.n; p++)
			change_fetched(session, &response->responses.v[t].partitions.v[p]);
	}
}

static void change_offsets(struct session *session, const struct kw_ListOffsetsRequest *request,
			   struct kw_ListOffsetsResponse *response)
{
	for (int32_t t = 0; t < response->topics.n; t++) {
		select_fault(session, response->topics.v[t].name);
		for (int32_t p = 0; p < response->topics.v[t].partitions.n; p++) {
			struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *listed =
				&response->topics.v[t].partitions.v[p];

			if (is(session, "truncate"))
				listed->offset = MIN(listed->offset, session->first);
			if (is(session, "lose-head") && request->topics.v->partitions.v->timestamp == EARLIEST &&
			    listed->partitionIndex == 0)
				listed->offset = session->first;
		}
	}
}

static void limit_versions(struct kw_ApiVersionsResponse *response)
{
	for (int32_t i = 0; i < response->apiKeys.n; i++)
		if (response->apiKeys.v[i].apiKey == KW_API_Produce || response->apiKeys.v[i].apiKey == KW_API_Fetch)
			response->apiKeys.v[i].maxVersion = LAST_VERSION_WITH_NAMES;
}

static struct message relay(struct session *session, const struct message *request)
{
	struct message response =
		request->api == KW_API_Produce ? relay_produce(session, request) : forward(session, request);

	if (request->api == KW_API_Fetch)
		change_fetch(session, request->body, response.body);
	else if (request->api == KW_API_ListOffsets)
		change_offsets(session, request->body, response.body);
	else if (request->api == KW_API_ApiVersions)
		limit_versions(response.body);
	else if (request->api == KW_API_Metadata)
		((struct kw_MetadataResponse *)response.body)->brokers.v->port = relay_port;
	else if (request->api == KW_API_FindCoordinator)
		((struct kw_FindCoordinatorResponse *)response.body)->port = relay_port;
	return response;
}

/* ---- connections ---- */

static struct sockaddr_in loopback(int port)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void *serve(void *client)
{
	struct session session = {.client = (int)(intptr_t)client, .broker = socket(AF_INET, SOCK_STREAM, 0)};
	struct sockaddr_in address = loopback(broker_port);
	struct message request = {0};

	kw_arena_init(&session.arena, 1 << 30);
	if (connect(session.broker, (struct sockaddr *)&address, sizeof address))
		_exit(1);
	setsockopt(session.client, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	while (receive(&session, session.client, &request)) {
		struct message response = relay(&session, &request);

		transmit(session.client, &response);
	}
	close(session.client);
	close(session.broker);
	kw_buf_fini(&session.records);
	kw_arena_fini(&session.arena);
	return NULL;
}

int main(int argc, char **argv)
{
	struct sockaddr_in address = loopback(0);
	socklen_t size = sizeof address;
	int listener = socket(AF_INET, SOCK_STREAM, 0), client;
	pthread_t thread;

	if (argc < 2 || bind(listener, (struct sockaddr *)&address, size) || listen(listener, SOMAXCONN) ||
	    getsockname(listener, (struct sockaddr *)&address, &size))
		return 2;
	broker_port = (int)strtol(argv[1], NULL, 10);
	workload_fault = argv[2];
	relay_port = ntohs(address.sin_port);
	printf("%d\n", relay_port);
	fflush(stdout);
	/* NOLINTBEGIN(performance-no-int-to-ptr): the argument carries a descriptor */
	while ((client = accept(listener, NULL, NULL)) >= 0 &&
	       pthread_create(&thread, NULL, serve, (void *)(intptr_t)client) == 0)
		pthread_detach(thread);
	/* NOLINTEND(performance-no-int-to-ptr) */
	return 1;
}
