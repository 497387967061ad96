/* The requests of a capture, for a workload. */
#include <stdlib.h>

#include "conformance/inspect/workload/sources.h"
#include "lib/text/address.h"
#include "lib/text/memory.h"
#include "lib/wire/batch.h"

enum { US_PER_MS = 1000, FORWARDING_US = 1000000, RECENT_REQUESTS = 1 << 16 };

struct address {
	char text[KT_ADDRESS_MAX];
	const struct address *same; /* the broker's address on the other side of a forwarded port, or else itself */
};

struct reader {
	struct cf_request_tally *tally;
	struct cf_table addresses;
	struct recent_request {
		uint32_t checksum;
		uint64_t connection; /* 0: the entry is unused */
		int64_t time_us;
		const struct address *broker;
	} recent[RECENT_REQUESTS];
};

static struct address *broker_of(struct reader *reader, const struct cf_exchange *exchange)
{
	char text[KT_ADDRESS_MAX];

	kw_endpoint_text(&exchange->conn->ends[!exchange->client], text);
	struct address *address = CF_TABLE_GET(&reader->addresses, struct address, "%s", text);

	if (!address->same) {
		memcpy(address->text, text, sizeof text);
		address->same = address;
	}
	return address;
}

/* A host that forwards a port has each request on two interfaces, with different addresses. The client's port and the
 * bytes, which include the correlation id, stay the same. */
static bool is_forwarded_copy(struct reader *reader, const struct cf_exchange *exchange, struct address *broker)
{
	const struct cf_frame *frame = exchange->request;
	uint32_t checksum = kw_crc32c(exchange->conn->ends[exchange->client].port, frame->bytes.p, frame->bytes.n);
	struct recent_request *recent = &reader->recent[checksum % RECENT_REQUESTS];

	if (recent->connection && recent->connection != exchange->conn->number && recent->checksum == checksum &&
	    llabs(recent->time_us - frame->end.time_us) < FORWARDING_US) {
		broker->same = recent->broker->same;
		return true;
	}
	*recent = (struct recent_request){checksum, exchange->conn->number, frame->end.time_us, broker};
	return false;
}

/* Adds the member that a request log has in place of the records. */
static void add_sizes(struct cf_message *message)
{
	for (size_t i = 0; message->body && i < message->nsets; i++)
		json_object_set_new(message->sets[i].json, CF_RECORDS_SIZE,
				    json_integer((json_int_t)message->sets[i].bytes.n));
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
	struct reader *reader = arg;
	struct cf_request_tally *tally = reader->tally;
	char client[KT_ADDRESS_MAX];
	struct cf_message request, response = {0};

	tally->captured_bytes += (exchange->request ? exchange->request->bytes.n : 0) +
				 (exchange->response ? exchange->response->bytes.n : 0);
	if (!exchange->request || exchange->token)
		return;
	struct address *broker = broker_of(reader, exchange);

	if (is_forwarded_copy(reader, exchange, broker)) {
		tally->forwarded++;
		return;
	}
	kw_endpoint_text(&exchange->conn->ends[exchange->client], client);
	cf_message_request(&request, cf_frame_content(exchange->request), NULL);
	if (cf_tally_needs_response(exchange->api))
		cf_message_response(&response, exchange->api, exchange->version, cf_frame_content(exchange->response),
				    NULL);
	add_sizes(&request);
	add_sizes(&response);
	cf_request_tally_add(tally, &(struct cf_seen_request){
					    .api = exchange->api,
					    .version = exchange->version,
					    .time_ms = exchange->request->end.time_us / US_PER_MS,
					    .broker = kw_str(broker->same->text),
					    .client_address = kw_str(client),
					    .client_id = client_id(&request, exchange),
					    .body = request.body,
					    .response = response.body,
					    .sets = request.sets,
				    });
	cf_message_fini(&request);
	cf_message_fini(&response);
}

static void ignore_end(void *reader, const struct cf_talked *talked)
{
	(void)reader;
	(void)talked;
}

int cf_tally_capture(struct cf_request_tally *tally, struct cf_pcap_file file, int port, struct kt_err *err)
{
	struct reader *reader = memset(kt_allocate(sizeof *reader), 0, sizeof *reader);
	struct cf_pcap_ops ops = {.exchange = add_exchange, .ended = ignore_end, .arg = reader, .port = port};
	struct cf_pcap_totals totals = {0};

	reader->tally = tally;
	cf_pcap_read(file, &ops, &totals, err);
	cf_table_fini(&reader->addresses);
	free(reader);
	if (err->code)
		return err->code;
	tally->files++;
	tally->encrypted_connections += totals.tls;
	tally->lost_bytes += totals.missing;
	tally->unreadable += totals.unread;
	if (totals.kafka == 0 && totals.tls > 0)
		return kt_fail(err, KT_EUNKNOWN, "has only TLS connections; give the brokers' request logs instead");
	return totals.kafka == 0 ? cf_pcap_fail_without_kafka(&totals, port, err) : 0;
}
