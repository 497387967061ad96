#include "conformance/pcap/dialog.h"

#include <stdlib.h>

#include "conformance/pcap/answer.h"
#include "conformance/pcap/preamble.h"
#include "conformance/pcap/request.h"
#include "lib/wire/message.h"

enum {
	PRODUCE = 0, SASL_HANDSHAKE = 17, SIZE_FIELD = 4,
	HEAD = 14,               /* size, API, version, correlation id, length of the client id */
	EARLY_MAX = 64 << 10,    /* bytes of one side that are kept until the other begins */
	WAITING_MAX = 1000,      /* requests of a connection that wait for their answers; clients have some five */
	HELD_MAX = 64 << 20,     /* bytes of responses that wait for the response to an older request */
	WAITING_BYTES = 32 << 20, /* of more than IN_FLIGHT requests that wait; socket buffers hold less */
	IN_FLIGHT = 5,
	REJECTION_US = 2000000,  /* a broker that closes a connection later than this after a write found it idle */
	TLS_HANDSHAKE = 0x16, TLS_MAJOR = 3,
};

/* A request that waits for its answer. */
struct cf_request {
	struct cf_request *next;
	struct kw_buf bytes;
	struct cf_frame frame;           /* its bytes are `bytes` */
	bool token;
	bool is_blind;                   /* a write with acks=0 */
	int api, version;
	bool has_correlation;            /* its head is there so far */
	int32_t correlation;
	/* Exchanges are reported in the order of the requests, so a complete one may have to wait for older ones. */
	bool settled, has_response;
	struct kw_buf response_bytes;
	struct cf_frame response;
	const char *fault, *remark;
};

/* ---- heads ---- */

/* acks of a Produce request, as far as it can be read; -1 if it cannot. */
static int acks_of(const struct cf_frame *frame)
{
	const uint8_t *p = frame->bytes.p + SIZE_FIELD;
	struct kw_arena arena;
	struct kw_map map = {.arena = &arena, .base = p};
	const struct kw_span *span;
	int acks = -1;

	kw_arena_init(&arena, CF_REQUEST_MAP_MAX);
	kw_map_request(&map, p, frame->bytes.n - SIZE_FIELD, NULL, NULL);
	span = kw_map_find(&map, "acks");
	if (span && span->end - span->start == 2)
		acks = (int16_t)kw_rd16(p + span->start);
	kw_arena_fini(&arena);
	return acks;
}

/* ---- telling ---- */

static void tell(struct cf_dialog *dialog, const struct cf_request *request, const struct cf_frame *response,
		 int response_version, const char *fault, const char *remark)
{
	struct cf_exchange exchange = {
		.number = ++dialog->all->exchanges, .conn = dialog->conn, .client = dialog->client,
		.response = response, .api = -1, .version = -1, .response_version = response_version, .fault = fault,
		.remark = remark, .begin_us = dialog->all->begin_us,
		.was_waiting = dialog->was_waiting && !response,
	};

	if (request) {
		exchange.request = &request->frame;
		exchange.token = request->token;
		exchange.api = request->api;
		exchange.version = request->version;
		exchange.correlation = request->correlation;
	} else if (response && response->bytes.n >= SIZE_FIELD + 4) {
		exchange.correlation = (int32_t)kw_rd32(response->bytes.p + SIZE_FIELD);
	}
	if (request && response && request->api >= 0 && request->api < CF_SERVED_APIS)
		dialog->all->served[request->api] = request->version + 1;
	dialog->exchanges++;
	dialog->blind_write = request && request->is_blind ? exchange.number : 0;
	dialog->blind_write_us = request ? request->frame.end.time_us : 0;
	dialog->all->ops->exchange(dialog->all->ops->arg, &exchange);
}

static void request_free(struct cf_request *request)
{
	kw_buf_fini(&request->bytes);
	kw_buf_fini(&request->response_bytes);
	free(request);
}

/* Takes a request out of those that wait. */
static struct cf_request *unlink_request(struct cf_dialog *dialog, struct cf_request **place)
{
	struct cf_request *request = *place;

	*place = request->next;
	if (!*place)
		dialog->last = place;
	dialog->nwaiting--;
	dialog->waiting_bytes -= request->bytes.n;
	return request;
}

/* A client may close its connection while a response is on its way. */
static bool was_abandoned(const struct cf_dialog *dialog, const struct cf_frame *frame)
{
	return frame == &dialog->frames[!dialog->client].frame && dialog->conn->ended_by == dialog->client;
}

static const char *frame_fault(const struct cf_dialog *dialog, const struct cf_frame *frame)
{
	if (frame->bad_size)
		return "invalid frame size; the preceding frame may have been shorter or longer than it declared";
	if (frame->cut && frame->missing == 0 && dialog->conn->end != KW_TCP_CUT && !was_abandoned(dialog, frame))
		return "the connection ended before the frame was complete";
	return NULL;
}

static const char *frame_remark(const struct cf_dialog *dialog, const struct cf_frame *frame)
{
	if (!frame->cut || frame_fault(dialog, frame))
		return NULL;
	if (!frame->missing && was_abandoned(dialog, frame))
		return "the client closed the connection during the response";
	return frame->missing ? "the end of the frame is not in the capture" : "the capture ends inside the frame";
}

static void tell_settled(struct cf_dialog *dialog)
{
	while (dialog->first && dialog->first->settled) {
		struct cf_request *request = unlink_request(dialog, &dialog->first);
		const struct cf_frame *response = request->has_response ? &request->response : NULL;

		tell(dialog, request, response,
		     response ? cf_answer_version(request->api, request->version, &response->bytes) : -1,
		     request->fault, request->remark);
		dialog->held -= request->response_bytes.n;
		request_free(request);
	}
}

static void settle(struct cf_request *request, const char *fault, const char *remark)
{
	request->settled = true;
	request->fault = fault;
	request->remark = remark;
}

static void give_up_on_oldest(struct cf_dialog *dialog)
{
	settle(dialog->first, NULL, "the response is not in the capture");
	tell_settled(dialog);
}

/* ---- requests ---- */

static void read_head(struct cf_request *request, const struct kw_slice *bytes)
{
	request->api = request->version = -1;
	if (bytes->n < SIZE_FIELD + 4)
		return;
	request->api = (int16_t)kw_rd16(bytes->p + SIZE_FIELD);
	request->version = (int16_t)kw_rd16(bytes->p + SIZE_FIELD + 2);
	request->has_correlation = bytes->n >= SIZE_FIELD + 8;
	if (request->has_correlation)
		request->correlation = (int32_t)kw_rd32(bytes->p + SIZE_FIELD + 4);
}

/* The request has the frame's memory from now on. */
static struct cf_request *request_new(struct cf_dialog *dialog, const struct cf_frame *frame)
{
	struct cf_request *request = calloc(1, sizeof *request);
	struct kw_buf *buf = &dialog->frames[dialog->client].buf;

	if (!request) {
		dialog->all->failed = true;
		return NULL;
	}
	request->bytes = *buf;
	*buf = (struct kw_buf){0};
	request->frame = *frame;
	request->token = dialog->tokens && !cf_is_request(frame->bytes.p, frame->bytes.n);
	if (request->token)
		request->api = request->version = -1;
	else
		read_head(request, &frame->bytes);
	return request;
}

static void on_request(struct cf_dialog *dialog, const struct cf_frame *frame)
{
	struct cf_request *request = request_new(dialog, frame);

	if (!request)
		return;
	if (!request->token)
		dialog->tokens = false;
	if (frame->cut || frame->bad_size)
		settle(request, frame_fault(dialog, frame), frame_remark(dialog, frame));
	else
		request->is_blind = request->api == PRODUCE && acks_of(frame) == 0;
	if (request->is_blind)
		settle(request, NULL, "acks=0: no response is expected");
	/* Of a capture without answers not all requests are kept to its end. */
	while (dialog->nwaiting == WAITING_MAX ||
	       (dialog->nwaiting > IN_FLIGHT && dialog->waiting_bytes > WAITING_BYTES)) {
		dialog->gave_up = true;
		give_up_on_oldest(dialog);
	}
	*dialog->last = request;
	dialog->last = &request->next;
	dialog->nwaiting++;
	dialog->waiting_bytes += request->bytes.n;
	tell_settled(dialog);
}

/* ---- responses ---- */

static bool can_answer(const struct cf_request *request, const uint8_t *response)
{
	return !request->token && !request->settled &&
	       (!request->has_correlation || request->correlation == (int32_t)kw_rd32(response + SIZE_FIELD));
}

/* The oldest request that the answer can belong to, or NULL. */
static struct cf_request **find_request(struct cf_dialog *dialog, const struct cf_frame *response)
{
	struct cf_request **place = &dialog->first;

	if (*place && (*place)->token)
		return place;
	if (response->bytes.n < SIZE_FIELD + 4)
		return *place ? place : NULL;
	while (*place && !can_answer(*place, response->bytes.p))
		place = &(*place)->next;
	return *place ? place : NULL;
}

/* What begins here can be the answer to a request that waits. */
static bool is_response(const struct cf_dialog *dialog, const uint8_t *p, size_t n)
{
	if (n < SIZE_FIELD + 4 || kw_rd32(p) < 4 || kw_rd32(p) > CF_FRAME_MAX)
		return false;
	for (const struct cf_request *request = dialog->first; request; request = request->next)
		if (can_answer(request, p))
			return true;
	return false;
}

/* Inside a packet, a correlation id is too little evidence, so the response must be there whole and decode. */
static size_t find_response(const struct cf_dialog *dialog, const uint8_t *p, size_t n)
{
	if (is_response(dialog, p, n))
		return 0;
	for (size_t at = 1; at + SIZE_FIELD + 4 <= n; at++) {
		const struct cf_request *request = dialog->first;
		size_t size = (size_t)kw_rd32(p + at) + SIZE_FIELD;

		for (int i = 0; request && i < IN_FLIGHT && size > SIZE_FIELD && size <= n - at; i++) {
			if (can_answer(request, p + at) &&
			    cf_decodes_as_response(request->api, request->version, &(struct kw_slice){p + at, size}))
				return at;
			request = request->next;
		}
	}
	return n;
}

static bool has_holes(const struct cf_dialog *dialog, int side)
{
	return dialog->conn->missing[side] > 0 || dialog->frames[side].skipped > 0;
}

static const char *why_alone(const struct cf_dialog *dialog)
{
	if (dialog->gave_up)
		return "the request for this response was not captured, or kassay discarded it to save memory";
	return "the request for this response was not captured";
}

static void on_response(struct cf_dialog *dialog, const struct cf_frame *response)
{
	struct cf_request **place = find_request(dialog, response), *request;
	bool complete = dialog->conn->opened && !has_holes(dialog, dialog->client) && !dialog->gave_up;
	const char *fault = frame_fault(dialog, response);

	if (!place) {
		if (!fault && complete && !response->cut)
			fault = "unexpected response: no pending request has its correlation id";
		tell(dialog, NULL, response, -1, fault, complete ? frame_remark(dialog, response) : why_alone(dialog));
		return;
	}
	request = *place;
	/* Answers come in the order of the requests; those in front may have had theirs in what is missing. */
	while (dialog->first != request && has_holes(dialog, !dialog->client))
		give_up_on_oldest(dialog);
	if (dialog->first != request && !fault)
		fault = "out of order: the response arrived before the response to an earlier request";
	if (request->api == SASL_HANDSHAKE && request->version == 0 && response->bytes.n >= SIZE_FIELD + 6)
		dialog->tokens = kw_rd16(response->bytes.p + SIZE_FIELD + 4) == 0;
	settle(request, fault, frame_remark(dialog, response));
	request->has_response = true;
	request->response = *response;
	if (dialog->first != request) {
		request->response_bytes = dialog->frames[!dialog->client].buf;
		dialog->frames[!dialog->client].buf = (struct kw_buf){0};
		dialog->held += request->response_bytes.n;
	}
	tell_settled(dialog);
	for (; dialog->held > HELD_MAX; dialog->gave_up = true)
		give_up_on_oldest(dialog);
}

/* ---- who is who ---- */

static void on_frame(void *arg, const struct cf_frame *frame)
{
	const struct cf_dialog_side *from = arg;

	if (from->side == from->dialog->client)
		on_request(from->dialog, frame);
	else
		on_response(from->dialog, frame);
}

static size_t find_frame(void *arg, const uint8_t *p, size_t n)
{
	const struct cf_dialog_side *from = arg;

	return from->side == from->dialog->client ? cf_find_request(p, n, true) : find_response(from->dialog, p, n);
}

static bool is_broker(const struct cf_dialogs *all, const struct kw_endpoint *end)
{
	for (size_t i = 0; i < all->nbrokers; i++)
		if (kw_endpoint_eq(&all->brokers[i], end))
			return true;
	return false;
}

/* Other connections to it speak Kafka as well, however broken their frames are. */
static void remember_broker(struct cf_dialogs *all, const struct kw_endpoint *end)
{
	struct kw_endpoint *brokers;

	if (is_broker(all, end))
		return;
	brokers = realloc(all->brokers, (all->nbrokers + 1) * sizeof *brokers);
	if (!brokers) {
		all->failed = true;
		return;
	}
	all->brokers = brokers;
	all->brokers[all->nbrokers++] = *end;
}

/* Has the capture all that the side has sent so far? */
static bool is_whole(const struct cf_dialog *dialog, int side)
{
	return dialog->conn->opened && dialog->conn->missing[side] == 0;
}

/* The connection speaks Kafka. What came early is cut into frames now, the client's first. */
static void begin_kafka(struct cf_dialog *dialog, int client, const struct kw_tcp_at *at)
{
	dialog->talk = CF_TALK_KAFKA;
	dialog->client = client;
	for (int i = 0; i < 2; i++) {
		int side = i == 0 ? client : !client;
		struct cf_frames_ops ops = {on_frame, find_frame, &dialog->sides[side]};
		size_t early = dialog->early[side].n;
		bool lost = !dialog->conn->opened || dialog->passed[side] != early;

		cf_frames_init(&dialog->frames[side], &ops, lost);
		dialog->frames[side].offset = dialog->passed[side] - early;
		dialog->frames[side].skipped = lost ? dialog->frames[side].offset : 0;
		if (early)
			cf_frames_data(&dialog->frames[side], dialog->early[side].p, early, at);
		kw_buf_fini(&dialog->early[side]);
	}
}

static void decide(struct cf_dialog *dialog, int side, const struct kw_tcp_at *at)
{
	const struct kw_buf *early = &dialog->early[side];
	bool sure = is_whole(dialog, side) && side == 0;

	if (early->n >= 3 && early->p[0] == TLS_HANDSHAKE && early->p[1] == TLS_MAJOR) {
		dialog->talk = CF_TALK_TLS;
	} else if (sure ? cf_is_request(early->p, early->n) : cf_find_request(early->p, early->n, false) < early->n) {
		remember_broker(dialog->all, &dialog->conn->ends[!side]);
		begin_kafka(dialog, side, at);
	} else if (sure && is_broker(dialog->all, &dialog->conn->ends[1])) {
		begin_kafka(dialog, side, at);
	} else if (is_whole(dialog, side) && (side == 0 ? early->n >= HEAD : early->n > EARLY_MAX)) {
		dialog->talk = CF_TALK_OTHER;
	}
	if (dialog->talk == CF_TALK_TLS || dialog->talk == CF_TALK_OTHER) {
		kw_buf_fini(&dialog->early[0]);
		kw_buf_fini(&dialog->early[1]);
	}
}

/* Bytes of a connection of which it is not known what it is. Without its beginning each packet is searched. */
static void take_early(struct cf_dialog *dialog, int side, const uint8_t *p, size_t n, const struct kw_tcp_at *at)
{
	struct kw_buf *early = &dialog->early[side];

	dialog->passed[side] += n;
	if (!is_whole(dialog, side))
		kw_buf_clear(early);
	kw_put(early, p, n);
	if (early->failed)
		dialog->all->failed = true;
	else
		decide(dialog, side, at);
}

/* ---- from outside ---- */

const char *cf_talk_text(enum cf_talk talk)
{
	static const char *const texts[] = {
#define CF_X(sym, text) [sym] = (text),
		CF_TALKS(CF_X)
#undef CF_X
	};

	return texts[talk];
}

struct cf_dialog *cf_dialog_new(struct cf_dialogs *all, const struct kw_tcp_conn *conn)
{
	struct cf_dialog *dialog = calloc(1, sizeof *dialog);
	int port = all->ops->port;

	if (!dialog)
		return NULL;
	dialog->all = all;
	dialog->conn = conn;
	dialog->last = &dialog->first;
	for (int side = 0; side < 2; side++)
		dialog->sides[side] = (struct cf_dialog_side){dialog, side};
	if (port && (conn->ends[0].port == port || conn->ends[1].port == port))
		begin_kafka(dialog, conn->ends[1].port == port ? 0 : 1, &conn->first);
	else if (port)
		dialog->talk = CF_TALK_OTHER;
	else if (conn->opened && is_broker(all, &conn->ends[1]))
		begin_kafka(dialog, 0, &conn->first);
	return dialog;
}

void cf_dialog_free(struct cf_dialog *dialog)
{
	if (!dialog)
		return;
	while (dialog->first)
		request_free(unlink_request(dialog, &dialog->first));
	for (int side = 0; side < 2; side++) {
		kw_buf_fini(&dialog->early[side]);
		cf_frames_fini(&dialog->frames[side]);
	}
	free(dialog);
}

static size_t skip_proxy_header(struct cf_dialog *dialog, const uint8_t *p, size_t n)
{
	if (dialog->conn->opened && dialog->conn->bytes[0] == n)
		dialog->proxy_header = cf_proxy_header_size(p, n);
	n = n < dialog->proxy_header ? n : dialog->proxy_header;
	dialog->proxy_header -= n;
	return n;
}

/* Without the handshake, TLS shows only in its data records. */
static bool turns_out_tls(const struct cf_dialog *dialog, int side, const uint8_t *p, size_t n)
{
	bool has_no_frames = dialog->talk == CF_TALK_UNKNOWN ||
			     (dialog->talk == CF_TALK_KAFKA && dialog->frames[0].lost && dialog->frames[1].lost);

	return has_no_frames && !dialog->exchanges && !dialog->first && !is_whole(dialog, side) && cf_is_tls_data(p, n);
}

void cf_dialog_data(struct cf_dialog *dialog, int side, const uint8_t *p, size_t n, const struct kw_tcp_at *at)
{
	size_t header = side == 0 ? skip_proxy_header(dialog, p, n) : 0;

	p += header;
	n -= header;
	if (n == 0)
		return;
	if (turns_out_tls(dialog, side, p, n))
		dialog->talk = CF_TALK_TLS;
	if (dialog->talk == CF_TALK_KAFKA) {
		cf_frames_data(&dialog->frames[side], p, n, at);
		if (dialog->frames[side].buf.failed)
			dialog->all->failed = true;
	} else if (dialog->talk == CF_TALK_UNKNOWN) {
		take_early(dialog, side, p, n, at);
	}
}

/* What is there of the first request in front of a hole, of packets that are captured only in part: API and version at
 * least. */
static bool begins_as_request(const struct cf_dialog *dialog, int side)
{
	const struct kw_buf *early = &dialog->early[side];

	return dialog->talk == CF_TALK_UNKNOWN && dialog->conn->opened && side == 0 && dialog->passed[0] == early->n &&
	       early->n >= SIZE_FIELD + 4 && kw_rd32(early->p) <= CF_FRAME_MAX &&
	       cf_is_known_request((int16_t)kw_rd16(early->p + SIZE_FIELD),
				   (int16_t)kw_rd16(early->p + SIZE_FIELD + 2));
}

void cf_dialog_gap(struct cf_dialog *dialog, int side, uint64_t n, const struct kw_tcp_at *at)
{
	if (!dialog->conn->opened && dialog->exchanges == 0)
		dialog->missing_at_start += n;
	if (begins_as_request(dialog, side))
		begin_kafka(dialog, side, at);
	if (dialog->talk == CF_TALK_KAFKA)
		cf_frames_gap(&dialog->frames[side], n, at);
	else
		kw_buf_clear(&dialog->early[side]);
	if (dialog->talk == CF_TALK_UNKNOWN)
		dialog->passed[side] += n;
}

/* Closing the connection is a broker's only way to reject a write with acks=0. The side that finishes first decides,
 * because the other may follow much later, or with a reset. */
void cf_dialog_finished(struct cf_dialog *dialog, int side)
{
	if (!dialog->is_closing && dialog->conn->ended_by == !dialog->client &&
	    dialog->conn->last.time_us - dialog->blind_write_us < REJECTION_US)
		dialog->rejected_write = dialog->blind_write;
	dialog->is_closing = true;
	if (dialog->talk == CF_TALK_KAFKA)
		cf_frames_end(&dialog->frames[side], &dialog->conn->last);
}

static const char *no_answer(const struct kw_tcp_conn *conn)
{
	switch (conn->end) {
	case KW_TCP_CLOSED: return "no response: the connection was closed";
	case KW_TCP_RESET: return "no response: the connection was reset";
	case KW_TCP_CUT: return "no response before the capture ended";
	default: return "no response";
	}
}

bool cf_dialog_was_cut_short(const struct cf_dialog *dialog)
{
	const struct cf_request *first = dialog->first;

	return first && dialog->conn->ended_by == !dialog->client &&
	       dialog->all->newest_begin < dialog->conn->last.packet && first->api >= 0 &&
	       first->api < CF_SERVED_APIS && dialog->all->served[first->api] == first->version + 1 &&
	       cf_frame_may_wait(&first->frame);
}

void cf_dialog_ended(struct cf_dialog *dialog)
{
	struct cf_talked talked = {.conn = *dialog->conn, .talk = dialog->talk, .client = dialog->client};

	for (int i = 0; i < 2; i++)
		cf_dialog_finished(dialog, i == 0 ? dialog->client : !dialog->client);
	dialog->was_waiting = cf_dialog_was_cut_short(dialog);
	while (dialog->first) {
		settle(dialog->first, NULL, no_answer(dialog->conn));
		tell_settled(dialog);
	}
	talked.rejected_write = dialog->rejected_write;
	talked.exchanges = dialog->exchanges;
	talked.skipped[0] = dialog->frames[0].skipped;
	talked.skipped[1] = dialog->frames[1].skipped;
	dialog->all->ops->ended(dialog->all->ops->arg, &talked);
}
