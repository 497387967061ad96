#include "loadgen/cost/sender.h"

#include <math.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/client/dial.h"
#include "loadgen/cost/traffic.h"
#include "loadgen/workload/clock.h"

enum { IN_FLIGHT = 16 };

struct connection {
	struct kc_conn *conn;
	uint32_t sent, received; /* also the correlation ids */
	int64_t intended[IN_FLIGHT], sent_at[IN_FLIGHT];
	struct lg_sent requests[IN_FLIGHT]; /* only of a workload */
	bool is_ending;			    /* it is replaced once its responses have arrived */
};

struct lg_sender {
	struct lg_blocks *blocks;
	struct lg_window *window;
	int n, turn, in_flight;
	int64_t last_progress;
	bool broken; /* the remaining responses cannot be read */
	struct connection connections[LG_CONNECTIONS_MAX];
	struct pollfd fds[LG_CONNECTIONS_MAX];
};

int lg_sender_new(const struct lg_blocks *blocks, int connections, struct lg_sender **out, struct kt_err *err)
{
	struct lg_sender *sender = *out = calloc(1, sizeof *sender);

	if (!sender)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (; sender->n < connections; sender->n++) {
		struct kc_conn **conn = &sender->connections[sender->n].conn;

		if (lg_dial_host(blocks->leader.host, blocks->leader.port, blocks->requests->login,
				 kc_now_ms() + LG_BLOCK_MS, conn, err))
			return err->code;
		sender->fds[sender->n] = (struct pollfd){.fd = kc_fd(*conn), .events = POLLIN};
	}
	lg_precise_timers();
	return 0;
}

void lg_sender_free(struct lg_sender *sender)
{
	for (int i = 0; sender && i < sender->n; i++)
		kc_free(sender->connections[i].conn);
	free(sender);
}

/* When the next request is due; INT64_MAX after the last. */
static int64_t next_due(const struct lg_window *window, int64_t now)
{
	double elapsed = (double)(now - window->began) / 1e9;
	double at = window->rate > 0 ? (double)window->requests / window->rate : elapsed;

	if (window->limit > 0 && window->requests >= window->limit)
		return INT64_MAX;
	if (window->requests > 0 &&
	    (at >= window->seconds || elapsed >= LG_WINDOW_OVERRUN * window->seconds || lg_stopped()))
		return INT64_MAX;
	return window->rate > 0 ? window->began + llround(at * 1e9) : now;
}

static bool has_enough(const struct lg_window *window)
{
	return window->enough > 0 && window->requests >= window->enough;
}

static int reconnect(struct lg_sender *sender, struct connection *connection, struct kt_err *err)
{
	struct kc_conn *conn;

	if (lg_traffic_dial(sender->blocks->traffic, &conn, err))
		return err->code;
	kc_free(connection->conn);
	*connection = (struct connection){.conn = conn};
	sender->fds[connection - sender->connections].fd = kc_fd(conn);
	return 0;
}

static int fill(struct lg_sender *sender, struct connection *connection, int64_t now, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + LG_BLOCK_MS, due;
	struct kw_buf *out = &sender->blocks->out;

	if (connection->is_ending && (connection->sent != connection->received || reconnect(sender, connection, err)))
		return err->code;
	if (kc_reauth_due(connection->conn) &&
	    (connection->sent != connection->received || kc_log_in(connection->conn, deadline, err)))
		return err->code;
	kw_buf_clear(out);
	while (connection->sent - connection->received < IN_FLIGHT && (due = next_due(sender->window, now)) <= now) {
		uint32_t slot = connection->sent % IN_FLIGHT;
		int32_t correlation = (int32_t)connection->sent++;

		connection->intended[slot] = due;
		connection->sent_at[slot] = now;
		if (!sender->blocks->traffic)
			lg_blocks_put(sender->blocks, correlation);
		else if (lg_traffic_put(sender->blocks->traffic, sender->window->role, correlation,
					&connection->requests[slot], err))
			return err->code;
		connection->is_ending |= connection->requests[slot].ends_connection;
		sender->window->requests++;
		sender->in_flight++;
		sender->last_progress = now;
	}
	if (out->failed)
		return kw_buf_fail(out, err, "the requests are too large to send; use fewer or smaller records");
	return out->n > 0 ? kc_write(connection->conn, out->p, out->n, deadline, err) : 0;
}

static int take(struct lg_sender *sender, const struct connection *connection, const uint8_t *p, size_t n,
		struct kt_err *err)
{
	const struct lg_sent *sent = &connection->requests[connection->received % IN_FLIGHT];
	int64_t latency = sender->last_progress - connection->intended[connection->received % IN_FLIGHT];
	int32_t correlation = (int32_t)connection->received;

	sender->window->longest = MAX(sender->window->longest,
				      sender->last_progress - connection->sent_at[connection->received % IN_FLIGHT]);
	if (sender->window->latency)
		kh_record(sender->window->latency, latency);
	if (!sent->source)
		return lg_blocks_take(sender->blocks, p, n, correlation, err);
	if (sender->window->by_api)
		kh_record(&sender->window->by_api[sent->api], latency);
	return lg_traffic_take(sender->blocks->traffic, sent, p, n, correlation, err);
}

/* After a rejection the other responses are still read, because only acknowledged records can be deleted. */
static void drain(struct lg_sender *sender, struct connection *connection, struct kt_err *err)
{
	struct kt_err why;
	const uint8_t *p;
	size_t n;

	do {
		kt_err_init(&why);
		if (kc_read_frame(connection->conn, 0, &p, &n, &why) == KT_ETIMEOUT)
			return;
		sender->last_progress = lg_now();
		if (why.code || take(sender, connection, p, n, &why)) {
			kt_fail(err, why.code, "%s", why.text);
			sender->broken |= why.code != KT_EPEER;
		}
		connection->received++;
		sender->in_flight--;
	} while (!sender->broken && kc_has_frame(connection->conn));
}

static void await_responses(struct lg_sender *sender, int64_t until, struct kt_err *err)
{
	int64_t now = lg_now();
	struct timespec wait = {.tv_nsec = MAX(0, MIN(until - now, 50 * LG_MS))};

	for (int i = 0; i < sender->n; i++)
		if (kc_has_frame(sender->connections[i].conn))
			wait.tv_nsec = 0;
	ppoll(sender->fds, (nfds_t)sender->n, &wait, NULL);
	for (int i = 0; i < sender->n; i++)
		if (sender->fds[i].revents || kc_has_frame(sender->connections[i].conn))
			drain(sender, &sender->connections[i], err);
	if (sender->in_flight > 0 && now - sender->last_progress > LG_BLOCK_MS * LG_MS) {
		kt_fail(err, KT_ETIMEOUT, "the broker sent no response for %d s", LG_BLOCK_MS / 1000);
		sender->broken = true;
	}
}

int lg_sender_run(struct lg_sender *sender, struct lg_blocks *blocks, struct lg_window *window, struct kt_err *err)
{
	sender->blocks = blocks;
	sender->window = window;
	window->requests = window->longest = 0;
	window->began = lg_now();
	while (!sender->broken) {
		int64_t now = lg_now(), due;

		for (int i = 0; i < sender->n && !err->code && next_due(window, now) <= now; i++) {
			sender->turn = (sender->turn + 1) % sender->n;
			sender->broken = fill(sender, &sender->connections[sender->turn], now, err);
		}
		due = err->code ? INT64_MAX : next_due(window, now);
		if (sender->in_flight <= 0 && (due == INT64_MAX || (due > now && has_enough(window))))
			break;
		/* A request that is still due found no room, and waits for a response. */
		await_responses(sender, due <= now ? INT64_MAX : due, err);
	}
	window->wall = lg_now() - window->began;
	return err->code ? err->code : lg_blocks_settle(sender->blocks, err);
}
