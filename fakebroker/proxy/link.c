#include "fakebroker/proxy/link.h"

#include <event2/event.h>

#include "fakebroker/base/hash.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/net/barrier.h"
#include "fakebroker/proxy/brokers.h"
#include "fakebroker/proxy/dial.h"
#include "fakebroker/request/session.h"

enum { CHECKS_PER_TIMEOUT = 5, MAX_BACKLOGS = 16 };

static int timeout_ms(const struct fb_link *link)
{
	return link->upstream->proxy->opts.timeout_ms;
}

enum fb_outcome fb_link_block(struct fb_link *link)
{
	if (link->lost)
		return FB_CLOSE;
	link->blocked = true;
	fb_conn_wait(link->client, timeout_ms(link));
	return FB_WAIT;
}

static void unblock(struct fb_link *link)
{
	if (link->blocked) {
		fb_conn_wait(link->client, 0);
		fb_conn_wait_is_brief(link->client);
	}
	link->blocked = false;
}

/* ---- requests in flight ---- */

void fb_link_send_take(struct fb_link *link, struct kw_buf *buf, struct fb_frame *frame, struct fb_flight *flight)
{
	fb_frame_ref(frame);
	fb_conn_send_take(link->broker, buf, &frame, 1);
	fb_conn_flush_soon(link->broker);
	link->unacknowledged |= !flight;
	if (!flight)
		return;
	flight->bytes = frame->n;
	DL_APPEND(link->flights, flight);
	link->nflights++;
	link->flight_bytes += flight->bytes;
	fb_conn_owe(link->client, true);
}

static bool land(struct fb_link *link, struct fb_frame *response)
{
	struct fb_flight *flight = link->flights;

	DL_DELETE(link->flights, flight);
	link->nflights--;
	link->flight_bytes -= flight->bytes;
	fb_conn_owe(link->client, link->nflights > 0);
	return flight->landed(flight, response);
}

/* ---- closing ---- */

static enum fb_outcome on_drain_resume(void *arg, struct fb_conn *conn, void *state, bool expired)
{
	(void)arg;
	(void)conn;
	(void)state;
	(void)expired;
	return FB_CLOSE;
}

static void report_loss(const struct fb_upstream *upstream, const struct fb_conn *conn)
{
	if (fb_conn_unsent(conn) > 0)
		fb_log_repeated(KASSAY_WARN,
				"upstream broker %d: %zu bytes of acks=0 Produce requests were dropped "
				"before they could be forwarded",
				upstream->node->id, fb_conn_unsent(conn));
}

static void on_drain_ended(void *arg, struct fb_conn *conn)
{
	struct fb_upstream *upstream = fb_conn_session(conn);

	(void)arg;
	upstream->backlogs--;
	report_loss(upstream, conn);
}

/* False if the broker has too many backlogs for another one. */
static bool set_backlogged(struct fb_link *link, bool backlogged)
{
	int change = backlogged - link->backlogged;

	link->backlogged = backlogged;
	return atomic_fetch_add(&link->upstream->backlogs, change) < MAX_BACKLOGS || change <= 0;
}

/* The connection writes its queue and closes. With acks=0 data it may take as long as a connection may be idle. */
static void release_broker(struct fb_link *link)
{
	static const struct fb_server_ops drain = {.again = on_drain_resume, .ended = on_drain_ended};
	struct fb_upstream *upstream = link->upstream;
	int64_t limit_ms = timeout_ms(link);

	fb_conn_set_session(link->broker, link->unacknowledged ? upstream : NULL);
	if (link->unacknowledged) {
		fb_outbound_set_ops(link->broker, &drain);
		if (upstream->backlogs++ < MAX_BACKLOGS)
			limit_ms = fb_session_max_idle(upstream->proxy->cluster, upstream->node);
	}
	fb_conn_set_max_idle(link->broker, limit_ms);
	fb_conn_close_soon(link->broker);
}

static void disconnect(struct fb_link *link)
{
	link->lost = true;
	set_backlogged(link, false);
	if (link->dial)
		kc_free(fb_dial_end(link->dial));
	if (link->broker)
		release_broker(link);
	link->dial = NULL;
	link->broker = NULL;
	while (link->flights)
		land(link, NULL);
}

void fb_link_close(struct fb_link *link)
{
	disconnect(link);
	unblock(link);
	if (!link->busy)
		fb_conn_close_soon(link->client);
}

/* ---- handlers of the upstream connection, whose session is NULL once the link has let go of it ---- */

static enum fb_outcome throttle(struct fb_link *link)
{
	link->throttled = !link->lost && fb_conn_queued(link->client) > FB_LINK_WINDOW;
	return link->throttled ? FB_WAIT : FB_SILENT;
}

void fb_link_client_wrote(struct fb_link *link)
{
	if (link->throttled && link->broker && fb_conn_queued(link->client) <= FB_LINK_WINDOW)
		fb_conn_sleep(link->broker, 0);
}

static enum fb_outcome on_response(void *arg, struct fb_conn *conn, struct fb_frame *frame, void **state)
{
	struct fb_link *link = fb_conn_session(conn);

	(void)arg;
	(void)state;
	link->quiet_ms = 0;
	link->responded = true;
	fb_upstream_responded(link->upstream);
	if (!link->flights) {
		fb_frame_unref(frame);
		fb_upstream_failed(link->upstream, "protocol error: the broker sent a response although no request "
						   "was pending");
		fb_link_close(link);
	} else if (!land(link, frame)) {
		fb_link_close(link);
	}
	unblock(link);
	fb_conn_flush_soon(link->client);
	return throttle(link);
}

static enum fb_outcome on_resume(void *arg, struct fb_conn *conn, void *state, bool expired)
{
	struct fb_link *link = fb_conn_session(conn);

	(void)arg;
	(void)state;
	(void)expired;
	return link ? throttle(link) : FB_CLOSE;
}

static void on_wrote(struct fb_conn *conn)
{
	struct fb_link *link = fb_conn_session(conn);

	if (!link)
		return;
	if (link->nflights <= 1)
		link->quiet_ms = 0;
	unblock(link);
}

static bool on_began(void *arg, struct fb_conn *conn)
{
	struct fb_link *link = fb_conn_session(conn);

	(void)arg;
	link->broker = conn;
	return true;
}

static void on_ended(void *arg, struct fb_conn *conn)
{
	struct fb_link *link = fb_conn_session(conn);

	(void)arg;
	if (!link)
		return;
	if (fb_conn_was_reset(conn))
		fb_conn_reset_on_close(link->client);
	if (link->unacknowledged)
		report_loss(link->upstream, conn);
	if (!link->responded && link->flights && link->flights->probe && fb_conn_peer_ended(conn))
		fb_upstream_hung_up(link->upstream, link->candidate);
	link->broker = NULL;
	fb_link_close(link);
}

/* ---- connecting ---- */

static void attach(struct fb_link *link)
{
	static const struct fb_server_ops ops = {
		.handle = on_response, .again = on_resume, .wrote = on_wrote, .began = on_began, .ended = on_ended};
	struct ks_transport transport;

	ks_transport_init(&transport, -1);
	kc_swap_transport(link->login, &transport);
	fb_outbound_attach(link->client, &transport, &ops, link);
	kc_swap_transport(link->login, &transport);
}

static void detach(struct fb_link *link)
{
	struct ks_transport transport;

	fb_conn_set_session(link->broker, NULL);
	fb_outbound_detach(link->broker, &transport);
	kc_swap_transport(link->login, &transport);
	link->broker = NULL;
	link->throttled = false;
}

static enum fb_outcome dial(struct fb_link *link)
{
	fb_link_block(link);
	if (!link->dialing && !fb_conn_watch(link->client, link->upstream))
		return FB_CLOSE;
	link->dialing = true;
	if (!link->dial)
		link->dial = fb_dial_start(link->upstream, &link->login);
	if (!link->dial) /* clients do not queue up for a broker that is down */
		return link->upstream->failing ? FB_CLOSE : FB_WAIT;
	if (!fb_dial_done(link->dial))
		return FB_WAIT;
	if (!link->responded)
		link->candidate = fb_dial_candidate(link->dial);
	link->login = fb_dial_end(link->dial);
	link->dial = NULL;
	link->blocked = link->dialing = false;
	if (link->login)
		attach(link);
	return link->broker ? FB_REPLY : FB_CLOSE;
}

static bool is_idle(const struct fb_link *link)
{
	return !link->flights && fb_conn_queued(link->broker) == 0;
}

enum fb_outcome fb_link_ready(struct fb_link *link)
{
	if (link->lost)
		return FB_CLOSE;
	if (link->broker && kc_reauth_due(link->login)) {
		if (!is_idle(link))
			return fb_link_block(link);
		detach(link);
	}
	if (!link->broker)
		return dial(link);
	if (link->nflights >= FB_LINK_IN_FLIGHT || link->flight_bytes > FB_LINK_WINDOW ||
	    fb_conn_queued(link->broker) > FB_LINK_WINDOW)
		return fb_link_block(link);
	return FB_REPLY;
}

/* ---- life ---- */

static bool has_backlog(const struct fb_link *link)
{
	return link->broker && (fb_conn_queued(link->broker) > 0 || link->flight_bytes > FB_LINK_WINDOW);
}

/* The bootstrap node has failed over while this client awaits its first response, so reconnecting helps. */
static bool is_left_behind(const struct fb_link *link)
{
	return !link->responded && link->candidate != link->upstream->preferred;
}

/* Timeouts are the client's business, so a stalled link is closed only after its client has given up. A client that is
 * not being read can leave unnoticed, so the stalled links with a backlog are limited too. */
static void on_watchdog(evutil_socket_t fd, short what, void *arg)
{
	struct fb_link *link = arg;
	int64_t limit = (int64_t)timeout_ms(link) + (link->flights ? link->flights->wait_ms : 0);
	bool reported = link->quiet_ms > limit;

	(void)fd;
	(void)what;
	if (!set_backlogged(link, reported && !link->throttled && has_backlog(link)))
		fb_link_close(link);
	if (!link->broker || link->throttled || is_idle(link))
		return;
	link->quiet_ms += timeout_ms(link) / CHECKS_PER_TIMEOUT;
	if (!reported && link->quiet_ms > limit)
		fb_upstream_slow(link->upstream, link->candidate);
	if (!link->unacknowledged &&
	    (is_left_behind(link) || (link->quiet_ms > limit && !fb_conn_may_send(link->client))))
		fb_link_close(link);
}

bool fb_link_init(struct fb_link *link, struct fb_upstream *upstream, struct fb_conn *client)
{
	long ms = upstream->proxy->opts.timeout_ms / CHECKS_PER_TIMEOUT;
	const struct timeval interval = {ms / 1000, ms % 1000 * 1000};

	*link = (struct fb_link){.upstream = upstream, .client = client};
	link->watchdog = event_new(fb_conn_base(client), -1, EV_PERSIST, on_watchdog, link);
	return link->watchdog && event_add(link->watchdog, &interval) == 0;
}

void fb_link_fini(struct fb_link *link)
{
	disconnect(link);
	kc_free(link->login);
	if (link->watchdog)
		event_free(link->watchdog);
}
