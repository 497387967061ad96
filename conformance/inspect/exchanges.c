#include "conformance/inspect/exchanges.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "conformance/inspect/recorded.h"
#include "conformance/inspect/rejections.h"
#include "conformance/pcap/answer.h"
#include "conformance/pcap/traffic.h"
#include "lib/text/array.h"
#include "lib/text/secret.h"

enum { ERRORS_SHOWN = 3, SECOND = 1000000, SIZE_FIELD = 4 };

static const struct cf_place nowhere = {.none = true};

struct show {
	struct cf_inspector *inspector;
	const struct cf_pcap_filter *filter;
	struct cf_asked asked;           /* with the capture's clock */
	uint64_t fault_packet;           /* where the first fault begins */
	size_t request_faults;           /* in the current exchange */
	uint64_t shown, unselected;
	uint64_t undecoded;              /* responses */
	uint64_t partial;                /* exchanges with an incomplete frame */
	struct cf_table unanswered;      /* by connection: the last selected exchange without a response */
	uint64_t waiting;                /* requests, at the end of the capture */
	struct cf_talked *talked;        /* by end */
	size_t ntalked, captalked;
	bool failed;                     /* out of memory */
};

/* ---- words ---- */

/* A capture's clock can step back, and a retransmission can complete a request after its response. */
static int64_t elapsed(int64_t from_us, int64_t to_us)
{
	return to_us > from_us ? to_us - from_us : 0;
}

static void seconds_text(int64_t us, char out[32])
{
	snprintf(out, 32, "%" PRId64 ".%06" PRId64 " s", us / SECOND, us % SECOND);
}

/* Distinct error codes of a response, in the order of their first place: "INVALID_RECORD (87)". */
static void errors_text(const struct cf_exchange *exchange, char *out, size_t size)
{
	const struct cf_frame *response = exchange->response;
	struct kw_arena arena;
	struct kw_map map = {.arena = &arena};
	int codes[ERRORS_SHOWN], n = 0;

	*out = '\0';
	kw_arena_init(&arena, KW_INFLATE_MAX);
	cf_answer_map(&map, exchange->api, exchange->response_version, &response->bytes);
	for (size_t i = 0; i < map.n && n < ERRORS_SHOWN; i++) {
		int code = cf_answer_error(&map, &map.v[i]), k = 0;
		size_t used = strlen(out);

		while (k < n && codes[k] != code)
			k++;
		if (code == 0 || k < n)
			continue;
		codes[n++] = code;
		snprintf(out + used, size - used, ", %s (%d)", kw_error_name(code), code);
	}
	kw_arena_fini(&arena);
}

static bool can_read_response(const struct cf_exchange *exchange)
{
	return !exchange->token && cf_answer_known(exchange->api, exchange->response_version);
}

static bool is_whole(const struct cf_frame *frame)
{
	return !frame->cut && !frame->bad_size && frame->missing == 0 && frame->bytes.n >= SIZE_FIELD;
}

/* "Produce 9", "SASL token" */
static void what_text(const struct cf_exchange *exchange, char *out, size_t size)
{
	const char *name = kw_api_name(exchange->api);

	if (exchange->token)
		snprintf(out, size, "SASL token");
	else if (!exchange->request)
		snprintf(out, size, "response to correlation id %" PRId32, exchange->correlation);
	else if (exchange->api < 0)
		snprintf(out, size, "unreadable request");
	else if (!name)
		snprintf(out, size, "API %d version %d", exchange->api, exchange->version);
	else
		snprintf(out, size, "%s %d", name, exchange->version);
}

/* "Produce 9, 104 bytes, response after 0.001200 s with 60 bytes, INVALID_RECORD (87)" */
static void line_text(const struct cf_exchange *exchange, char *out, size_t size)
{
	const struct cf_frame *request = exchange->request, *response = exchange->response;
	char what[60], begin[32], took[32] = "", errors[200] = "";
	size_t n;

	what_text(exchange, what, sizeof what);
	seconds_text(elapsed(exchange->begin_us, (request ? request : response)->begin.time_us), begin);
	n = (size_t)snprintf(out, size, "connection %" PRIu64 ", %s, %s", exchange->conn->number, begin, what);
	if (request)
		n += (size_t)snprintf(out + n, size - n, ", %" PRIu64 " bytes", request->size);
	if (!response)
		return;
	if (request) {
		seconds_text(elapsed(request->end.time_us, response->end.time_us), took);
		n += (size_t)snprintf(out + n, size - n, ", response after %s", took);
	}
	if (can_read_response(exchange) && is_whole(response))
		errors_text(exchange, errors, sizeof errors);
	snprintf(out + n, size - n, "%s%" PRIu64 " bytes%s", request ? " with " : ", ", response->size, errors);
}

/* ---- frames ---- */

static void show_token(struct cf_inspector *inspector, const struct cf_frame *frame)
{
	struct cf_place place = {SIZE_FIELD, frame->bytes.n - SIZE_FIELD, false, false};

	if (!inspector->shows_secrets) {
		cf_tree_leaf(&inspector->tree, &place, "token", json_string(KT_HIDDEN), NULL, false);
		return;
	}
	cf_tree_bytes(&inspector->tree, &place, "token",
		      (struct kw_bytes){frame->bytes.p + SIZE_FIELD, (int32_t)(frame->bytes.n - SIZE_FIELD)}, false);
}

/* Bytes that are not to be understood. */
static void show_raw(struct cf_inspector *inspector, const struct cf_frame *frame)
{
	struct cf_place place = {0, frame->bytes.n, false, false};

	cf_tree_bytes(&inspector->tree, &place, "bytes", (struct kw_bytes){frame->bytes.p, (int32_t)frame->bytes.n},
		      false);
}

/* The fields before the first byte that the capture lacks. */
static void show_partial(struct cf_inspector *inspector, const struct cf_exchange *exchange,
			 const struct cf_frame *frame)
{
	struct kw_reading as = {frame == exchange->request ? KW_OBJECT_REQUEST : KW_OBJECT_RESPONSE, KW_START_SIZE,
				kw_response(exchange->api), exchange->response_version};
	struct kw_object object;

	if (exchange->token && frame->bytes.n >= SIZE_FIELD)
		show_token(inspector, frame);
	else if (as.msg && frame->bytes.n > SIZE_FIELD && kw_identify(frame->bytes, &as, &object, NULL) == 0 &&
		 object.fit == KW_FIT_TRUNCATED)
		cf_inspect_object(inspector, &object);
	else
		show_raw(inspector, frame);
	inspector->note[0] = '\0';
}

static void show_frame(struct show *show, const struct cf_exchange *exchange, const struct cf_frame *frame)
{
	bool request = frame == exchange->request;
	struct cf_place place = {frame->at, frame->size, false, false};
	struct cf_inspector *inspector = show->inspector;
	char text[160], date[48], end[40] = "";

	cf_time_text(frame->begin.time_us, SECOND, date, sizeof date);
	if (frame->end.packet != frame->begin.packet)
		snprintf(end, sizeof end, " to %" PRIu64, frame->end.packet);
	snprintf(text, sizeof text, "packet %" PRIu64 "%s, %s", frame->begin.packet, end, date);
	cf_tree_open(&inspector->tree, &place, request ? "request" : "response", text);
	if (frame->missing) {
		snprintf(text, sizeof text,
			 "%" PRIu64 " bytes of this frame were not captured; the first gap is at byte %zu",
			 frame->missing, frame->bytes.n);
		cf_tree_leaf(&inspector->tree, &nowhere, "missing", json_integer((json_int_t)frame->missing), text,
			     false);
	}
	if (!is_whole(frame))
		show_partial(inspector, exchange, frame);
	else if (exchange->token)
		show_token(inspector, frame);
	else if (request)
		cf_inspect_frame(inspector, &frame->bytes, -1, -1);
	else if (can_read_response(exchange))
		cf_inspect_frame(inspector, &frame->bytes, exchange->api, exchange->response_version);
	else
		show_raw(inspector, frame);
	cf_tree_close(&inspector->tree);
}

/* The first fault says in which frame of all it is. */
static void say_where(struct cf_inspector *inspector, const struct cf_exchange *exchange, bool response)
{
	char sentence[sizeof inspector->first];

	snprintf(sentence, sizeof sentence, "%s of exchange %" PRIu64 ": %.300s", response ? "response" : "request",
		 exchange->number, inspector->first);
	snprintf(inspector->first, sizeof inspector->first, "%s", sentence);
}

static void show_fault(struct show *show, const struct cf_exchange *exchange)
{
	struct cf_inspector *inspector = show->inspector;

	if (exchange->remark)
		cf_tree_leaf(&inspector->tree, &nowhere, "remark", json_string(exchange->remark), exchange->remark,
			     false);
	if (!exchange->fault)
		return;
	if (inspector->faults++ == 0)
		snprintf(inspector->first, sizeof inspector->first, "exchange %" PRIu64 ": %s", exchange->number,
			 exchange->fault);
	cf_tree_fault(&inspector->tree, &nowhere, NULL, exchange->fault, 0);
}

/* Whether the recorded broker took a request that Kafka 4.4 with default settings might reject. */
static bool was_accepted(const struct cf_exchange *exchange)
{
	char errors[200] = "";

	if (exchange->api == KW_API_Produce && exchange->response && is_whole(exchange->response))
		errors_text(exchange, errors, sizeof errors);
	return exchange->response && !*errors;
}

/* This is how Kafka rejects a request that it cannot parse or does not serve. */
static bool was_disconnected(const struct cf_exchange *exchange)
{
	return !exchange->response && !exchange->was_waiting && exchange->conn->ended_by == !exchange->client;
}

static void show_frames(struct show *show, const struct cf_exchange *exchange)
{
	const struct cf_frame *frames[2] = {exchange->request, exchange->response};
	char *rejection = show->inspector->rejection;
	size_t rejections = show->inspector->rejections;

	show->inspector->was_accepted = was_accepted(exchange);
	for (int i = 0; i < 2; i++) {
		size_t faults = show->inspector->faults;

		show->inspector->request_seemed_valid = i == 1 && faults == 0;
		if (frames[i])
			show_frame(show, exchange, frames[i]);
		if (i == 0)
			cf_inspect_request_configs(show->inspector, exchange->api, cf_frame_content(frames[i]));
		if (faults == 0 && show->inspector->faults > 0)
			say_where(show->inspector, exchange, i == 1);
		if (i == 0)
			show->request_faults = show->inspector->faults;
	}
	if (was_disconnected(exchange))
		cf_inspect_rejection(show->inspector, exchange->api, "no response before the broker disconnected");
	/* A broker passes such an error on to the client, whose request is the one to name. */
	if (exchange->response && exchange->api == KW_API_AddPartitionsToTxn &&
	    cf_traffic_of(exchange->api, exchange->version, NULL) == CF_TRAFFIC_REPLICATION)
		show->inspector->rejections = rejections;
	if (rejections == 0 && show->inspector->rejections > 0)
		snprintf(rejection + strlen(rejection), sizeof show->inspector->rejection - strlen(rejection),
			 " in exchange %" PRIu64, exchange->number);
}

/* What the line says, for programs. */
static void show_members(struct show *show, const struct cf_exchange *exchange)
{
	const struct cf_frame *request = exchange->request, *response = exchange->response;
	struct cf_tree *tree = &show->inspector->tree;

	cf_tree_leaf(tree, &nowhere, "connection", json_integer((json_int_t)exchange->conn->number), NULL, false);
	if (!exchange->token) {
		cf_tree_leaf(tree, &nowhere, "requestApiKey", json_integer(exchange->api), kw_api_name(exchange->api),
			     false);
		cf_tree_leaf(tree, &nowhere, "requestApiVersion", json_integer(exchange->version), NULL, false);
		cf_tree_leaf(tree, &nowhere, "correlationId", json_integer(exchange->correlation), NULL, false);
	}
	cf_tree_leaf(tree, &nowhere, "timeUs", json_integer((request ? request : response)->begin.time_us), NULL,
		     false);
	if (request && response)
		cf_tree_leaf(tree, &nowhere, "answeredAfterUs",
			     json_integer(elapsed(request->end.time_us, response->end.time_us)), NULL, false);
}

/* Is something wrong in it? Draws the tree for nobody. */
static bool is_wrong(struct show *show, const struct cf_exchange *exchange)
{
	struct cf_inspector *inspector = show->inspector, counting = *inspector;

	counting.tree = (struct cf_tree){0};
	counting.visitor = (struct cf_visitor){0};
	counting.faults = counting.unchecked = 0;
	show->inspector = &counting;
	show_frames(show, exchange);
	show->inspector = inspector;
	if (counting.faults + counting.unchecked == 0 && !exchange->fault) {
		inspector->batches = counting.batches;
		inspector->nrecords = counting.nrecords;
		inspector->incomplete = counting.incomplete;
		inspector->has_written = counting.has_written;
		inspector->write_error = counting.write_error;
		inspector->frames = counting.frames;
		inspector->spared = counting.spared;
		inspector->rejections = counting.rejections;
		memcpy(inspector->rejection, counting.rejection, sizeof counting.rejection);
		return false;
	}
	return true;
}

/* Connections are reported in the order in which their exchanges end, but the first fault is the first on the wire. */
static void show_content(struct show *show, const struct cf_exchange *exchange)
{
	struct cf_inspector *inspector = show->inspector;
	size_t faults = inspector->faults;
	char first[sizeof inspector->first];
	const struct cf_frame *frame;

	memcpy(first, inspector->first, sizeof first);
	inspector->first[0] = '\0';
	inspector->faults = show->request_faults = 0;
	if (!show->filter->brief || is_wrong(show, exchange))
		show_frames(show, exchange);
	frame = exchange->response && !show->request_faults ? exchange->response : exchange->request;
	show_fault(show, exchange);
	if (inspector->faults && frame && (!faults || frame->begin.packet < show->fault_packet))
		show->fault_packet = frame->begin.packet;
	else
		memcpy(inspector->first, first, sizeof first);
	inspector->faults += faults;
}

static uint64_t *last_unanswered(struct show *show, const struct kw_tcp_conn *conn)
{
	return CF_TABLE_GET(&show->unanswered, uint64_t, "%" PRIu64, conn->number);
}

static void on_exchange(void *arg, const struct cf_exchange *exchange)
{
	struct show *show = arg;
	struct cf_inspector *inspector = show->inspector;
	char name[40], text[400];

	cf_recorded_add(inspector->recorded, exchange, cf_filter_selects(show->filter, exchange));
	if (!show->asked.now_given && exchange->request && exchange->response)
		show->asked.now = exchange->request->end.time_us / (SECOND / 1000);
	if (!cf_filter_selects(show->filter, exchange)) {
		show->unselected++;
		return;
	}
	show->shown++;
	show->waiting += exchange->was_waiting;
	show->undecoded += exchange->response && !exchange->token && !can_read_response(exchange);
	if ((exchange->request && !is_whole(exchange->request)) ||
	    (exchange->response && !is_whole(exchange->response)))
		show->partial++;
	if (!exchange->response)
		*last_unanswered(show, exchange->conn) = exchange->number;
	if (inspector->quiet && inspector->tree.out && !is_wrong(show, exchange))
		return;
	snprintf(name, sizeof name, "exchange %" PRIu64, exchange->number);
	line_text(exchange, text, sizeof text);
	cf_tree_open(&inspector->tree, &nowhere, name, text);
	if (inspector->tree.json)
		show_members(show, exchange);
	show_content(show, exchange);
	cf_tree_close(&inspector->tree);
}

/* ---- connections ---- */

static void on_ended(void *arg, const struct cf_talked *talked)
{
	struct show *show = arg;
	char outcome[120];

	if (talked->rejected_write && talked->rejected_write == *last_unanswered(show, &talked->conn)) {
		snprintf(outcome, sizeof outcome,
			 "a disconnect after exchange %" PRIu64 ", which is how a broker rejects a write with acks=0",
			 talked->rejected_write);
		cf_inspect_rejection(show->inspector, KW_API_Produce, outcome);
	}
	if (show->filter->connection && talked->conn.number != (uint64_t)show->filter->connection)
		return;
	if (!KT_RESERVE(show->talked, show->captalked, show->ntalked + 1)) {
		show->failed = true;
		return;
	}
	show->talked[show->ntalked++] = *talked;
}

static int by_number(const void *a, const void *b)
{
	const struct cf_talked *x = a, *y = b;

	return (x->conn.number > y->conn.number) - (x->conn.number < y->conn.number);
}

/* "client 127.0.0.1:40000, broker 127.0.0.1:9092, 4 exchanges, 210 and 1033 bytes, closed" */
static void connection_text(const struct cf_talked *talked, char *out, size_t size)
{
	static const char *const ends[] = {
#define KW_X(sym, text) [sym] = (text),
		KW_TCP_ENDS(KW_X)
#undef KW_X
	};
	const struct kw_tcp_conn *conn = &talked->conn;
	char client[56], broker[56];
	int side = talked->client;
	uint64_t missing = conn->missing[0] + conn->missing[1], skipped = talked->skipped[0] + talked->skipped[1];
	size_t n;

	kw_endpoint_text(&conn->ends[side], client);
	kw_endpoint_text(&conn->ends[!side], broker);
	if (talked->talk == CF_TALK_KAFKA)
		n = (size_t)snprintf(out, size, "client %s, broker %s, %" PRIu64 " %s, ", client, broker,
				     talked->exchanges, talked->exchanges == 1 ? "exchange" : "exchanges");
	else
		n = (size_t)snprintf(out, size, "%s and %s, %s, ", client, broker, cf_talk_text(talked->talk));
	n += (size_t)snprintf(out + n, size - n,
			      talked->talk == CF_TALK_KAFKA
				      ? "%" PRIu64 " request bytes, %" PRIu64 " response bytes, %s%s"
				      : "%" PRIu64 " and %" PRIu64 " bytes sent in the two directions, %s%s",
			      conn->bytes[side], conn->bytes[!side], ends[conn->end],
			      conn->opened ? "" : ", the start of the connection was not captured");
	if (missing)
		n += (size_t)snprintf(out + n, size - n, ", %" PRIu64 " bytes missing", missing);
	if (skipped)
		snprintf(out + n, size - n, ", %" PRIu64 " bytes skipped (they contain no recognizable request or "
					    "response)", skipped);
}

static void show_connections(struct show *show)
{
	struct cf_tree *tree = &show->inspector->tree;
	char name[40], text[400];

	if (show->ntalked)
		qsort(show->talked, show->ntalked, sizeof *show->talked, by_number);
	for (size_t i = 0; i < show->ntalked; i++) {
		const struct cf_talked *talked = &show->talked[i];

		if (cf_filter_selects_all(show->filter) && talked->talk == CF_TALK_KAFKA &&
		    (!talked->conn.opened || ((talked->skipped[0] || talked->skipped[1]) &&
					      (talked->conn.missing[0] || talked->conn.missing[1])))) {
			show->inspector->incomplete = true;
			snprintf(show->inspector->note, sizeof show->inspector->note, "connection %" PRIu64 " %s",
				 talked->conn.number, talked->conn.opened ? "has a gap" : "began before the capture");
		}
		snprintf(name, sizeof name, "connection %" PRIu64, talked->conn.number);
		connection_text(talked, text, sizeof text);
		if (!show->inspector->quiet)
			cf_tree_leaf(tree, &nowhere, name, json_string(text), text, false);
	}
}

/* ---- the file ---- */

static void show_totals(struct show *show, const struct cf_pcap_totals *totals)
{
	struct cf_tree *tree = &show->inspector->tree;
	char text[400], label[160];

	snprintf(text, sizeof text,
		 "packets %" PRIu64 ", TCP %" PRIu64 "; connections %" PRIu64 ", Kafka %" PRIu64,
		 totals->packets, totals->segments, totals->connections, totals->kafka);
	snprintf(label, sizeof label,
		 "packets: %" PRIu64 " (%" PRIu64 " TCP); connections: %" PRIu64 " (%" PRIu64 " Kafka)",
		 totals->packets, totals->segments, totals->connections, totals->kafka);
	cf_tree_leaf(tree, &nowhere, "in all", json_string(text), label, false);
	if (totals->unread) {
		snprintf(text, sizeof text, "%" PRIu64 "; the first error is in %s", totals->unread,
			 totals->unread_text);
		cf_tree_leaf(tree, &nowhere, "packets not read", json_string(text), text, false);
	}
	if (totals->truncated)
		cf_tree_leaf(tree, &nowhere, "end", json_string(totals->truncated_text), totals->truncated_text, false);
	if (cf_filter_selects_all(show->filter) && (totals->unread || totals->truncated || totals->missing))
		show->inspector->incomplete = true;
}

static void note_unchecked(struct cf_inspector *inspector, uint64_t count, const char *what)
{
	size_t n = strlen(inspector->note);

	if (count == 0)
		return;
	snprintf(inspector->note + n, sizeof inspector->note - n, "%s%" PRIu64 " %s", n ? "; " : "", count, what);
}

static int judge_choice(const struct show *show, const struct cf_pcap_totals *totals, struct kt_err *err)
{
	const struct cf_pcap_filter *filter = show->filter;
	struct cf_inspector *inspector = show->inspector;

	/* What is not there is no fault of it. */
	if (totals->packets == 0 && cf_filter_selects_all(filter)) {
		snprintf(inspector->note, sizeof inspector->note, "no packets");
		return 0;
	}
	if (totals->segments == 0 && totals->unread && cf_filter_selects_all(filter)) {
		snprintf(inspector->note, sizeof inspector->note, "no packet could be read; the first error is in %s",
			 totals->unread_text);
		return 0;
	}
	if (totals->kafka == 0)
		return cf_pcap_fail_without_kafka(totals, filter->port, err);
	if (filter->connection && show->ntalked == 0)
		return kt_fail(err, KT_EUNKNOWN, "the capture has no connection %d", filter->connection);
	if (show->shown == 0 && filter->exchange && !filter->connection && filter->api < 0 && !filter->client)
		return kt_fail(err, KT_EUNKNOWN, "the capture has no exchange %d", filter->exchange);
	if (show->shown == 0 && !cf_filter_selects_all(filter))
		return kt_fail(err, KT_EUNKNOWN, "no request in the capture matches the given filters");
	return 0;
}

static void on_progress(void *arg, size_t done, size_t all)
{
	const struct cf_inspector *inspector = ((struct show *)arg)->inspector;

	if (inspector->progress)
		inspector->progress(inspector->progress_arg, done, all);
}

int cf_inspect_pcap(struct cf_inspector *inspector, struct cf_pcap_file file, const struct cf_pcap_filter *filter,
		    struct kt_err *err)
{
	struct show show = {.inspector = inspector, .filter = filter};
	struct cf_pcap_ops ops = {on_exchange, on_ended, on_progress, &show, filter->port};
	struct cf_pcap_totals totals;
	const struct cf_asked *asked = inspector->asked;
	struct cf_recorded own = {0}, *given = inspector->recorded;

	if (asked) {
		show.asked = *asked;
		inspector->asked = &show.asked;
	}
	inspector->recorded = given ? given : &own;
	cf_pcap_read(file, &ops, &totals, err);
	show_connections(&show);
	show_totals(&show, &totals);
	cf_recorded_show(inspector);
	cf_recorded_fini(&own);
	inspector->recorded = given;
	inspector->asked = asked;
	inspector->incomplete |= show.undecoded > 0 || show.partial > 0;
	note_unchecked(inspector, show.partial, "exchange(s) with an incomplete request or response");
	note_unchecked(inspector, show.undecoded, "response(s) could not be decoded");
	if (cf_filter_selects_all(filter))
		note_unchecked(inspector, totals.skipped,
			       "byte(s) not decoded, because their frames begin outside the capture");
	note_unchecked(inspector, show.waiting, "request(s) still pending at the end of the capture");
	/* These need not be Kafka's, so they do not make the check incomplete. */
	if (filter->connection == 0 && filter->exchange == 0)
		note_unchecked(inspector, totals.tls, "TLS connection(s) not checked");
	note_unchecked(inspector, show.unselected, "other request(s) not checked, only the selected ones");
	if (show.failed)
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (err->code == 0)
		judge_choice(&show, &totals, err);
	free(show.talked);
	cf_table_fini(&show.unanswered);
	return err->code;
}
