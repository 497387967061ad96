/* The requests of a capture, for a workload. */
#include "conformance/inspect/workload/sources.h"
#include "conformance/pcap/message.h"
#include "lib/text/address.h"
#include "lib/wire/batch.h"

static struct cf_seen_batch describe_batch(const struct cf_record_set *set)
{
	struct cf_seen_batch seen = {
		.topic = set->topic, .partition = set->partition, .bytes = (int64_t)set->bytes.n, .offset = -1};
	struct kw_batch batch;

	if (set->bytes.n > 0 && kw_batch_parse(set->bytes.p, set->bytes.n, &batch, &(struct kt_err){0}) == 0 &&
	    batch.magic == 2 && (batch.attributes & KW_A_CODEC) <= KW_ZSTD) {
		seen.records = batch.count;
		seen.codec = batch.attributes & KW_A_CODEC;
	}
	return seen;
}

static struct kw_str client_id(struct cf_message *request, const struct cf_exchange *exchange)
{
	void *header;

	if (!request->body ||
	    kw_decode(&kw_msg_RequestHeader, kw_request_header_version(exchange->api, exchange->version),
		      request->header.p, request->header.n, &request->arena, &header, NULL, NULL))
		return kw_str("");
	struct kw_str id = ((const struct kw_RequestHeader *)header)->clientId;

	return id.n < 0 ? kw_str("") : id;
}

static void add_exchange(void *arg, const struct cf_exchange *exchange)
{
	struct cf_request_tally *tally = arg;
	char broker[KT_ADDRESS_MAX], client[KT_ADDRESS_MAX];
	struct cf_message request, response = {0};

	tally->captured_bytes += (exchange->request ? exchange->request->bytes.n : 0) +
				 (exchange->response ? exchange->response->bytes.n : 0);
	if (!exchange->request || exchange->token)
		return;
	kw_endpoint_text(&exchange->conn->ends[!exchange->client], broker);
	kw_endpoint_text(&exchange->conn->ends[exchange->client], client);
	cf_message_request(&request, cf_frame_content(exchange->request), NULL);
	if (exchange->api == KW_API_Metadata)
		cf_message_response(&response, exchange->api, exchange->version, cf_frame_content(exchange->response),
				    NULL);

	struct cf_seen_batch *batches = kw_alloc(&request.arena, request.nsets * sizeof *batches);
	size_t nbatches = batches && request.body ? request.nsets : 0;

	for (size_t i = 0; i < nbatches; i++)
		batches[i] = describe_batch(&request.sets[i]);
	cf_request_tally_add(tally, &(struct cf_seen_request){
					    .api = exchange->api,
					    .version = exchange->version,
					    .time_us = exchange->request->end.time_us,
					    .broker = kw_str(broker),
					    .client_address = kw_str(client),
					    .client_id = client_id(&request, exchange),
					    .body = request.body,
					    .metadata = response.body,
					    .batches = batches,
					    .nbatches = nbatches,
				    });
	cf_message_fini(&request);
	cf_message_fini(&response);
}

static void ignore_end(void *tally, const struct cf_talked *talked)
{
	(void)tally;
	(void)talked;
}

int cf_tally_capture(struct cf_request_tally *tally, struct cf_pcap_file file, int port, struct kt_err *err)
{
	struct cf_pcap_ops ops = {.exchange = add_exchange, .ended = ignore_end, .arg = tally, .port = port};
	struct cf_pcap_totals totals = {0};

	if (cf_pcap_read(file, &ops, &totals, err))
		return err->code;
	cf_request_tally_end_file(tally);
	tally->encrypted_connections += totals.tls;
	tally->lost_bytes += totals.missing;
	tally->unreadable += totals.unread;
	if (totals.kafka == 0 && totals.tls > 0)
		return kt_fail(err, KT_EUNKNOWN, "has only TLS connections; give the brokers' request logs instead");
	return totals.kafka == 0 ? cf_pcap_fail_without_kafka(&totals, port, err) : 0;
}
