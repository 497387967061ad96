#include "conformance/replay/connection.h"

#include <poll.h>
#include <stdlib.h>

enum {
	CORRELATION_AT = 8, /* in a request with its size field */
	LATER = 6,	    /* after one timeout, a response gets this part of the time */
	TIMEOUTS_MAX = 3,   /* of a target that has never responded */
};

int64_t cf_replay_deadline(const struct cf_replay *replay)
{
	return kc_now_ms() + replay->options->timeout_ms / (replay->timeouts ? LATER : 1);
}

static void disconnect(struct cf_replay_connection *connection)
{
	kc_free(connection->conn);
	connection->conn = NULL;
}

static bool connect_to(struct cf_replay *replay, struct cf_replay_connection *connection)
{
	const struct kc_login *login = replay->options->login;
	int64_t deadline = cf_replay_deadline(replay);

	if (kc_connect(connection->host, connection->port, NULL, deadline, &connection->conn, replay->err) == 0) {
		kc_use_login(connection->conn, login);
		if (login && login->sasl)
			kc_negotiate(connection->conn, deadline, replay->err);
	}
	replay->has_stopped |= replay->err->code != 0;
	return !replay->has_stopped;
}

/* Without a sandbox a connection is not opened again, because it would lack the recorded login. */
static struct cf_replay_connection *find(struct cf_replay *replay, uint64_t number, const char *host, int port)
{
	struct cf_replay_connection *it = replay->connections;

	while (it && (it->number != number || it->port != port || strcmp(it->host, host) != 0))
		it = it->next;
	if (it)
		return it->conn || !replay->sandbox || connect_to(replay, it) ? it : NULL;
	it = calloc(1, sizeof *it);
	if (!it) {
		replay->has_stopped = kt_fail(replay->err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	*it = (struct cf_replay_connection){.next = replay->connections, .number = number, .port = port};
	snprintf(it->host, sizeof it->host, "%s", host);
	replay->connections = it;
	return connect_to(replay, it) ? it : NULL;
}

static struct cf_replay_connection *write_frame(const struct cf_replay *replay, struct cf_replay_step *step,
						struct cf_replay_connection *connection, struct kw_slice frame)
{
	struct kt_err why = {0};

	if (!connection->conn) {
		cf_step_conclude(step, step->has_response ? CF_STEP_NOT_CHECKED : CF_STEP_NOT_COMPARED,
				 "not sent, because the connection had ended earlier in the replay");
		return NULL;
	}
	if (frame.n >= CORRELATION_AT + sizeof(int32_t))
		connection->correlation = (int32_t)kw_rd32(frame.p + CORRELATION_AT);
	if (kc_write(connection->conn, frame.p, frame.n, cf_replay_deadline(replay), &why) == 0)
		return connection;
	disconnect(connection);
	if (!step->broker_closed)
		cf_step_conclude(step, CF_STEP_DIFFERENT, "the request cannot be sent: %.200s", why.text);
	return NULL;
}

struct cf_replay_connection *cf_connection_send(struct cf_replay *replay, struct cf_replay_step *step, uint64_t number,
						struct kw_slice frame, const struct cf_preparing *how)
{
	struct cf_replay_connection *connection = NULL;
	struct cf_prepared prepared = {0};
	struct kt_err why = {0};

	if (replay->has_stopped)
		return NULL;
	if (replay->sandbox && cf_sandbox_prepare(replay->sandbox, frame, how, &prepared, &why) == 0)
		frame = (struct kw_slice){prepared.frame.p, prepared.frame.n};
	if (why.code == KT_EUSAGE)
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "not sent: %s", why.text);
	else if (why.code)
		replay->has_stopped = kt_fail(replay->err, why.code, "%s", why.text);
	else if (prepared.broker.port)
		connection = find(replay, number, prepared.broker.host, prepared.broker.port);
	else
		connection = find(replay, number, replay->host, replay->port);
	if (connection)
		connection = write_frame(replay, step, connection, frame);
	kw_buf_fini(&prepared.frame);
	return connection;
}

static void note_failure(struct cf_replay *replay, const struct kt_err *why)
{
	if (replay->unanswered++ == 0)
		snprintf(replay->first_failure, sizeof replay->first_failure, "%.200s", why->text);
	replay->timeouts += why->code == KT_ETIMEOUT;
	if (!replay->answered && replay->timeouts >= TIMEOUTS_MAX)
		replay->has_stopped =
			kt_fail(replay->err, KT_ETIMEOUT,
				"the target did not respond to any of %d requests, each sent on its own connection: %s",
				TIMEOUTS_MAX, why->text);
}

/* A wrong correlation id that was recorded is no difference. */
static int check_correlation(const struct cf_replay_step *step, const struct cf_replay_connection *connection,
			     struct kw_slice frame, struct kt_err *why)
{
	const struct kw_buf *recorded = &step->response_frame;

	if (step->is_token || step->request_frame.n < CORRELATION_AT + sizeof(int32_t))
		return 0;
	if (frame.n < sizeof(int32_t))
		return kt_fail(why, KT_EPEER, "the response has only %zu bytes, too few for a correlation id", frame.n);
	if ((int32_t)kw_rd32(frame.p) == connection->correlation ||
	    (recorded->n >= sizeof(int32_t) && kw_rd32(recorded->p) == kw_rd32(frame.p)))
		return 0;
	return kt_fail(why, KT_EPEER, "the response has correlation id %d instead of %d", (int)kw_rd32(frame.p),
		       (int)connection->correlation);
}

bool cf_connection_receive(struct cf_replay *replay, struct cf_replay_step *step,
			   struct cf_replay_connection *connection, struct kw_slice *frame)
{
	struct kt_err why = {0};

	if (kc_read_frame(connection->conn, cf_replay_deadline(replay), &frame->p, &frame->n, &why)) {
		note_failure(replay, &why);
	} else {
		replay->answered++;
		check_correlation(step, connection, *frame, &why);
	}
	if (!why.code)
		return true;
	cf_step_conclude(step, CF_STEP_DIFFERENT, "%s v%d: expected a response, but got no valid one: %.200s",
			 kw_api_name(step->api) ? kw_api_name(step->api) : "unknown API", step->version, why.text);
	disconnect(connection);
	return false;
}

/* Readable TLS bytes need not be a response, so they are taken in first. */
bool cf_connection_is_ready(const struct cf_replay_connection *connection, int wait_ms)
{
	if (!kc_has_frame(connection->conn))
		poll(&(struct pollfd){.fd = kc_fd(connection->conn), .events = POLLIN}, 1, wait_ms);
	return kc_wait_close(connection->conn, kc_now_ms()) != KC_OPEN || kc_has_frame(connection->conn);
}

void cf_connection_expect_close(const struct cf_replay *replay, struct cf_replay_step *step,
				struct cf_replay_connection *connection, bool is_explained)
{
	int64_t deadline = kc_now_ms() + replay->options->timeout_ms / LATER;

	while (!cf_connection_is_ready(connection, (int)(deadline > kc_now_ms() ? deadline - kc_now_ms() : 0)) &&
	       kc_now_ms() < deadline)
		continue;
	if (kc_fate(connection->conn) == KC_OPEN || kc_has_frame(connection->conn))
		cf_step_conclude(step, is_explained ? CF_STEP_DIFFERENT : CF_STEP_NOT_CHECKED,
				 "the broker closed the connection in the recording, but %s in the replay",
				 kc_has_frame(connection->conn) ? "sent a response" : "kept it open");
	disconnect(connection);
}

void cf_connections_close(struct cf_replay *replay, uint64_t number)
{
	for (struct cf_replay_connection **place = &replay->connections; *place;) {
		struct cf_replay_connection *it = *place;

		if (it->number != number) {
			place = &it->next;
			continue;
		}
		*place = it->next;
		disconnect(it);
		free(it);
	}
}

void cf_connections_fini(struct cf_replay *replay)
{
	while (replay->connections)
		cf_connections_close(replay, replay->connections->number);
}
