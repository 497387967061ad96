/* A client that uses acks=0 cannot know when its requests are handled: they may lie in either side's socket buffer, or
 * behind a request that waits. So each loop looks at its connections every millisecond until all have passed.
 *
 * A connection passes once it has nothing to read, or is blocked for an unknown time. A busy client may never let that
 * happen, so a connection also passes when it has handled the bytes that had arrived when the barrier was set. If its
 * client does not wait for responses, that includes as many bytes as the client's own socket can have held.
 */
#include "fakebroker/net/barrier.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>

#include "fakebroker/net/loop.h"

enum {
	LOOK_US = 1000,
	CLIENT_BUFFER_BYTES = 8 << 20, /* twice Linux's default limit */
	TLS_RECORD_BYTES = 16 << 10,
};

static size_t unread_bytes(struct fb_conn *conn)
{
	int in_socket = 0;

	/* Nagle's algorithm keeps a client's last bytes until the earlier ones are acknowledged. */
	setsockopt(conn->transport.fd, IPPROTO_TCP, TCP_QUICKACK, &(int){1}, sizeof(int));
	ioctl(conn->transport.fd, FIONREAD, &in_socket);
	return (size_t)in_socket + conn->nbacklog +
	       (conn->transport.ops->pending(&conn->transport) ? TLS_RECORD_BYTES : 0);
}

static void mark(struct fb_conn *conn)
{
	size_t partial = conn->nsize + (conn->frame ? conn->frame->n : 0);

	conn->barrier =
		(struct fb_conn_barrier){.is_ahead = true, .end = conn->delivered + partial + unread_bytes(conn)};
	if (conn->loop->server->barrier_hurries)
		conn->due = conn->barrier.end;
}

static bool passes(struct fb_conn *conn, bool hurries)
{
	if (conn->closing || conn->delivered > conn->barrier.end + (conn->was_silent ? CLIENT_BUFFER_BYTES : 0))
		return true;
	if (!conn->busy) /* It does not read while its client leaves too many responses unread. */
		return !event_pending(conn->readable, EV_READ, NULL) || unread_bytes(conn) == 0;
	if (hurries && (conn->sleeping || (fb_conn_request_is_due(conn) && conn->barrier.hurried != conn->delivered))) {
		if (!conn->sleeping && !conn->waits_briefly)
			conn->barrier.hurried = conn->delivered;
		event_active(conn->timer, EV_TIMEOUT, 0);
		return false;
	}
	return !conn->waits_briefly;
}

/* Is a client connected, but not yet accepted? A listener that rests accepts nobody. */
static bool has_callers(const struct fb_server *server)
{
	for (const struct fb_listener *listener = server->listeners; listener; listener = listener->next) {
		struct pollfd poller = {.events = POLLIN};

		if (listener->closed || !listener->evl || evtimer_pending(listener->resume, NULL))
			continue;
		poller.fd = evconnlistener_get_fd(listener->evl);
		if (poll(&poller, 1, 0) > 0)
			return true;
	}
	return false;
}

/* The first loop accepts, so the others begin after it. */
static bool begin(struct fb_loop *loop, unsigned barrier)
{
	struct fb_server *server = loop->server;

	if (loop == server->loops ? has_callers(server) : server->loops[0].barrier_begun != barrier)
		return false;
	fb_loop_adopt(loop);
	for (struct fb_conn *conn = loop->conns; conn; conn = conn->next)
		if (conn->listener)
			mark(conn);
	loop->barrier_begun = barrier;
	return true;
}

static bool all_pass(struct fb_loop *loop)
{
	bool all = true;

	for (struct fb_conn *conn = loop->conns; conn; conn = conn->next) {
		conn->barrier.is_ahead = conn->barrier.is_ahead && !passes(conn, loop->server->barrier_hurries);
		all &= !conn->barrier.is_ahead;
	}
	return all;
}

static void look(evutil_socket_t fd, short what, void *arg)
{
	struct fb_loop *loop = arg;
	unsigned barrier = loop->server->barrier;

	(void)fd;
	(void)what;
	if ((loop->barrier_begun == barrier || begin(loop, barrier)) && all_pass(loop))
		loop->barrier_passed = barrier;
	else
		event_base_once(loop->base, -1, EV_TIMEOUT, look, loop, &(struct timeval){0, LOOK_US});
}

void fb_barrier_set(struct fb_server *server, bool hurries)
{
	if (!server)
		return;
	server->barrier_hurries = hurries;
	server->barrier++;
	for (int i = 0; i < server->opts.threads; i++)
		event_base_once(server->loops[i].base, -1, EV_TIMEOUT, look, &server->loops[i], NULL);
}

bool fb_barrier_passed(const struct fb_server *server)
{
	for (int i = 0; server && i < server->opts.threads; i++)
		if (server->loops[i].barrier_passed != server->barrier)
			return false;
	return true;
}

bool fb_conn_request_is_due(const struct fb_conn *conn)
{
	return conn->due > 0 && conn->delivered <= conn->due;
}

void fb_conn_wait_is_brief(struct fb_conn *conn)
{
	conn->waits_briefly = true;
}
