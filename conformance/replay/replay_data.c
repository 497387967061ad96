#include "conformance/replay/replay_data.h"

#include <inttypes.h>

#include "conformance/inspect/file.h"
#include "conformance/pcap/answer.h"
#include "lib/wire/verdict.h"

enum { LAST_PRODUCE_BY_NAME = 12 };

/* ---- one exchange ---- */

static int first_error(const struct kw_object *response)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct kw_map map = {.arena = &arena};
	size_t end;
	int code = kw_object_map(response, &map, &end, NULL) ? KW_ERR_UNKNOWN_SERVER_ERROR : KW_ERR_NONE;

	for (size_t i = 0; i < map.n && !code; i++)
		code = cf_answer_error(&map, &map.v[i]);
	kw_arena_fini(&arena);
	return code;
}

/* With acks=0 a broker reports an error only by closing the connection. */
static bool check_connection(struct cf_sender *sender, const char *label)
{
	bool kept;

	cf_link_fate(&sender->link, NULL);
	kept = sender->link.conn != NULL;
	sender->unconfirmed += kept;
	printf("%s: sent with acks=0, so no response is expected; the connection %s\n", label,
	       kept ? "stayed open" : "was closed");
	return kept;
}

/* Returns whether the broker accepted the request. */
static bool exchange(struct cf_sender *sender, const struct kw_buf *frame, const char *label, bool verbose)
{
	struct cf_sent_request request = cf_request_decode(frame->p + KW_SIZE_FIELD, frame->n - KW_SIZE_FIELD);
	struct kw_reading as = {KW_OBJECT_RESPONSE, KW_START_HEADER, kw_response(request.api), request.version};
	bool silent = request.api == KW_API_Produce && cf_integer(request.body, "acks", -1) == 0;
	struct kw_object response;
	struct kt_err why = {0};
	struct kw_slice bytes;
	int code;

	json_decref(request.body);
	if (cf_link_send(&sender->link, frame->p, frame->n, NULL, &why) == 0 && silent)
		return check_connection(sender, label);
	if (why.code || cf_link_receive_frame(&sender->link, NULL, &bytes, &why)) {
		printf("%s: no response: %s\n", label, why.text);
		cf_link_close(&sender->link);
		sender->uncertain++;
		return false;
	}
	response = kw_object_of(bytes, as);
	code = first_error(&response);
	sender->uncertain += code == KW_ERR_REQUEST_TIMED_OUT || code == KW_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND;
	if (code || verbose) {
		printf("%s: %s (%d)\n", label, kw_error_name(code), code);
		cf_inspect_object(&(struct cf_inspector){.tree.out = stdout, .records = true}, &response);
	}
	return code == KW_ERR_NONE;
}

static int connect_to(struct cf_sender *sender, struct cf_link broker)
{
	if (!broker.port)
		broker = cf_target_broker(sender->sandbox->session.target);
	if (broker.port != sender->link.port || strcmp(broker.host, sender->link.host) != 0) {
		cf_link_close(&sender->link);
		sender->link = broker;
		sender->link.timeout = sender->timeout_ms;
	}
	return cf_link_open(&sender->link, sender->err);
}

static void send_frame(struct cf_sender *sender, const struct kw_buf *frame, const char *label, bool verbose)
{
	struct cf_prepared prepared;
	struct kt_err why = {0};

	if (sender->err->code)
		return;
	if (cf_sandbox_prepare(sender->sandbox, (struct kw_slice){frame->p, frame->n}, &(struct cf_preparing){0},
			       &prepared, &why) == KT_EUSAGE) {
		printf("%s: not sent: %s\n", label, why.text);
		sender->not_sent++;
	} else if (why.code) {
		kt_fail(sender->err, KT_ENET, "%s", why.text);
	} else if (connect_to(sender, prepared.broker) == 0) {
		++*(exchange(sender, &prepared.frame, label, verbose) ? &sender->accepted : &sender->rejected);
	}
	kw_buf_fini(&prepared.frame);
}

/* ---- requests ---- */

static void send_request(struct cf_sender *sender, const struct kw_object *request)
{
	struct kw_buf frame = {0};
	char label[100];

	kw_object_describe(request, label, sizeof label);
	if (request->fit == KW_FIT_TRUNCATED || request->bytes.n < KW_SIZE_FIELD) {
		printf("%s: not sent: the data is truncated\n", label);
		sender->not_sent++;
		return;
	}
	kw_object_put_request(request, &frame, sender->err);
	send_frame(sender, &frame, label, true);
	kw_buf_fini(&frame);
}

/* ---- batches ---- */

static int produce_version(const struct cf_sender *sender, struct kw_slice batch)
{
	int min = 0, max = LAST_PRODUCE_BY_NAME, fetch_min = 0, fetch_max;
	json_t *apis = sender->sandbox->session.target->apis;

	cf_target_lists(apis, KW_API_Produce, &min, &max);
	/* Kafka 4 still advertises the old Produce versions, but not the old Fetch versions. */
	cf_target_lists(apis, KW_API_Fetch, &fetch_min, &fetch_max);
	if (batch.n > KW_E_MAGIC && batch.p[KW_E_MAGIC] < 2 && min <= KW_OLD_PRODUCE && fetch_min == 0)
		return KW_OLD_PRODUCE;
	return max < LAST_PRODUCE_BY_NAME ? max : LAST_PRODUCE_BY_NAME;
}

static void produce(struct cf_sender *sender, struct kw_slice batch, const char *label)
{
	struct kw_ProduceRequest_PartitionProduceData partition = {.records = {.p = batch.p, .n = (int32_t)batch.n}};
	struct kw_ProduceRequest_TopicProduceData topic = {
		.name = kw_str(sender->topic ? sender->topic : sender->batch_topic), .partitionData = {&partition, 1}};
	struct kw_ProduceRequest request = {
		.transactionalId = KW_NULL_STR, .acks = -1, .timeoutMs = sender->timeout_ms, .topicData = {&topic, 1}};
	struct kw_reading as = {KW_OBJECT_REQUEST, KW_START_BODY, &kw_msg_ProduceRequest,
				produce_version(sender, batch)};
	struct kw_buf body = {0}, frame = {0};

	kw_encode(as.msg, as.version, &request, &body, sender->err);
	kw_object_put_request(&(struct kw_object){.bytes = {body.p, body.n}, .as = as}, &frame, sender->err);
	kw_buf_fini(&body);
	send_frame(sender, &frame, label, sender->accepted == 0);
	kw_buf_fini(&frame);
}

static void send_batch(void *arg, const struct cf_inspector *inspector, struct kw_slice bytes, bool invalid)
{
	struct cf_sender *sender = arg;
	struct kw_buf copy = {0};
	struct kw_batch batch;
	int code = kw_batch_parse(bytes.p, bytes.n, &batch, NULL);
	bool stored = code == 0 && batch.magic == 2 &&
		      (inspector->role == KW_STORED || (!invalid && batch.attributes & KW_A_TRANSACTIONAL));
	char label[60];

	snprintf(label, sizeof label, "batch at offset %" PRId64, batch.baseOffset);
	if (code == KT_ETRUNC && !invalid) {
		printf("%s: not sent: the data is truncated\n", label);
		sender->not_sent++;
	} else if (stored && !invalid && (batch.attributes & KW_A_CONTROL || batch.count == 0)) {
		sender->markers++;
	} else if (stored && !invalid && batch.count <= batch.lastOffsetDelta) {
		printf("%s: not sent: compaction removed records from the batch, and a producer cannot send a batch "
		       "with offset gaps\n",
		       label);
		sender->not_sent++;
	} else if (!sender->err->code) {
		kw_put(&copy, bytes.p, bytes.n);
		if (copy.failed)
			kw_buf_fail(&copy, sender->err, "the batch is too large to send");
		else if (stored)
			cf_make_producible(copy.p, copy.n);
		produce(sender, (struct kw_slice){copy.p, copy.n}, label);
	}
	kw_buf_fini(&copy);
}

/* Whether the unreadable remainder is more than preallocated zeros or a last batch that is cut short. */
static bool hides_batches(const struct kw_stream *stream)
{
	struct kw_slice rest = kw_stream_window(stream);
	struct kw_entry entry;

	if (rest.n == 0 || kw_stream_is_preallocated(stream))
		return false;
	return !stream->at_end || kw_entry_parse(rest.p, rest.n, &entry, NULL) != KT_ETRUNC || kw_size_by_crc(rest) > 0;
}

int cf_sender_send(struct cf_sender *sender, struct cf_input *input, struct cf_inspector inspector)
{
	const struct kw_objects *objects = &input->objects;
	bool has_requests = false;
	int32_t partition;

	for (size_t i = 0; i < objects->n; i++)
		cf_sandbox_learn(sender->sandbox, &objects->v[i]);
	for (size_t i = 0; i < objects->n; i++) {
		if (objects->v[i].as.kind != KW_OBJECT_REQUEST)
			continue;
		if (sender->topic)
			return kt_fail(sender->err, KT_EUSAGE,
				       "--topic cannot be used with a request, which already contains its topic; the "
				       "option applies only to record batches");
		send_request(sender, &objects->v[i]);
		has_requests = true;
	}
	if (objects->skipped) {
		printf("%zu bytes were not sent, because they are not recognized as a request or a batch\n",
		       objects->skipped);
		sender->not_sent++;
	}
	if (has_requests)
		return sender->err->code;
	if (input->kind != CF_IN_SEGMENT || !kw_log_partition_of(input->path, sender->batch_topic, &partition) ||
	    cf_record_format_of(kw_str(sender->batch_topic)))
		snprintf(sender->batch_topic, sizeof sender->batch_topic, "replay");
	inspector.quiet = true;
	inspector.visitor = (struct cf_visitor){.entry = send_batch, .arg = sender};
	if (cf_inspect_input(&inspector, input, NULL, sender->err) == 0 && input->kind == CF_IN_SEGMENT &&
	    hides_batches(&input->stream)) {
		printf("%s: the rest of the file is not sent, because no batch can be read at byte %zu\n", input->path,
		       input->stream.base);
		sender->not_sent++;
	}
	return sender->err->code;
}

int cf_sender_finish(struct cf_sender *sender)
{
	cf_link_close(&sender->link);
	if (sender->accepted + sender->rejected + sender->not_sent == 0)
		kt_fail(sender->err, KT_ETYPE, "contains no request and no data batch to send");
	if (sender->err->code)
		return kt_exit_of(sender->err);
	printf("%zu accepted, %zu rejected, %zu not sent", sender->accepted, sender->rejected, sender->not_sent);
	if (sender->markers)
		printf("; %zu control or empty batches skipped, because producers cannot send them", sender->markers);
	if (sender->uncertain)
		printf("; %zu of the rejected may still have taken effect", sender->uncertain);
	if (sender->unconfirmed)
		printf("; not checked whether the %zu sent with acks=0 were stored", sender->unconfirmed);
	putchar('\n');
	return sender->rejected ? KT_EXIT_VERDICT : sender->not_sent ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}
