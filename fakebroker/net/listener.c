/* Listeners: accepting connections, and closing and opening one while the others serve. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "fakebroker/net/bind.h"
#include "fakebroker/net/loop.h"

enum { REST_MS = 100 };
enum { LISTENER_FLAGS = LEV_OPT_REUSEABLE | LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC | LEV_OPT_DISABLED };

static void set_peer(struct fb_conn *conn, const struct sockaddr *peer)
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)peer;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)(const void *)peer;

	if (peer->sa_family == AF_INET) {
		inet_ntop(AF_INET, &v4->sin_addr, conn->address, sizeof conn->address);
		conn->port = ntohs(v4->sin_port);
	} else if (peer->sa_family == AF_INET6) {
		inet_ntop(AF_INET6, &v6->sin6_addr, conn->address, sizeof conn->address);
		conn->port = ntohs(v6->sin6_port);
	}
}

struct fb_conn *fb_conn_new(struct fb_loop *loop, int fd, struct fb_listener *listener, const struct sockaddr *peer)
{
	struct fb_conn *conn = calloc(1, sizeof *conn);
	int on = 1;

	if (!conn) {
		close(fd);
		return NULL;
	}
	conn->loop = loop;
	conn->listener = listener;
	conn->ops = &loop->server->ops;
	conn->capture = loop->server->opts.capture;
	ks_transport_init(&conn->transport, fd);
	conn->id = atomic_fetch_add(&loop->server->next_id, 1) + 1;
	conn->out_tail = &conn->out;
	conn->max_frame = loop->server->opts.max_frame;
	set_peer(conn, peer);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	atomic_fetch_add(&loop->server->connections, 1);
	return conn;
}

/* Warns once. Only the first loop accepts. */
static void warn_of_limit(struct fb_server *server, const char *cause)
{
	struct rlimit files = {0};
	char text[300];

	if (server->warned_of_limit || !server->ops.warn)
		return;
	server->warned_of_limit = true;
	getrlimit(RLIMIT_NOFILE, &files);
	snprintf(text, sizeof text,
		 "cannot accept a connection: %s (%d connections are open, the limit is %d, and ulimit -n is %llu)",
		 cause, atomic_load(&server->connections), server->opts.max_connections,
		 (unsigned long long)files.rlim_cur);
	server->ops.warn(server->ops.arg, text);
}

static void on_accept(struct evconnlistener *l, evutil_socket_t fd, struct sockaddr *peer, int n, void *arg)
{
	struct fb_listener *listener = arg;
	struct fb_server *server = listener->server;
	unsigned i = atomic_fetch_add(&server->next_loop, 1) % (unsigned)server->opts.threads;
	struct fb_loop *loop = &server->loops[i];
	struct fb_conn *conn;

	(void)l;
	(void)n;
	if (atomic_load(&server->connections) >= server->opts.max_connections) {
		warn_of_limit(server, "the connection limit is reached");
		close(fd);
		return;
	}
	conn = fb_conn_new(loop, fd, listener, peer);
	if (!conn)
		return;
	if (i == 0) {
		fb_conn_adopt(conn);
		return;
	}
	pthread_mutex_lock(&loop->lock);
	conn->next = loop->accepted;
	loop->accepted = conn;
	pthread_mutex_unlock(&loop->lock);
	event_active(loop->wake, 0, 0);
}

/* accept() fails when no descriptor is left: the listener rests instead of trying without end. */
static void on_accept_error(struct evconnlistener *evl, void *arg)
{
	struct fb_listener *listener = arg;
	struct timeval tv = {0, REST_MS * 1000};

	warn_of_limit(listener->server, strerror(errno));
	evconnlistener_disable(evl);
	event_add(listener->resume, &tv);
}

static void on_resume(evutil_socket_t fd, short what, void *arg)
{
	struct fb_listener *listener = arg;

	(void)fd;
	(void)what;
	evconnlistener_enable(listener->evl);
}

static int port_of(const struct fb_listener *listener)
{
	const struct sockaddr *address = (const struct sockaddr *)&listener->address;

	if (address->sa_family == AF_INET6)
		return ntohs(((const struct sockaddr_in6 *)(const void *)address)->sin6_port);
	return ntohs(((const struct sockaddr_in *)(const void *)address)->sin_port);
}

/* Listens where listener->address says; a thread that is not its loop's may do this while the loop runs. */
static int open_listener(struct fb_listener *listener)
{
	listener->evl = evconnlistener_new_bind(listener->server->loops[0].base, on_accept, listener, LISTENER_FLAGS,
						FB_BACKLOG, (struct sockaddr *)&listener->address,
						(int)listener->naddress);
	if (!listener->evl)
		return KT_ENET;
	evconnlistener_set_error_cb(listener->evl, on_accept_error);
	return 0;
}

/* Takes the socket, also on failure. NULL without memory. */
static struct fb_listener *listener_new(struct fb_server *server, int fd, void *tag)
{
	struct fb_listener *listener = malloc(sizeof *listener);
	struct event_base *base = server->loops[0].base;

	if (!listener) {
		close(fd);
		return NULL;
	}
	*listener = (struct fb_listener){
		.server = server, .tag = tag, .naddress = sizeof listener->address, .placeholder = -1};
	getsockname(fd, (struct sockaddr *)&listener->address, &listener->naddress);
	listener->port = port_of(listener);
	listener->resume = evtimer_new(base, on_resume, listener);
	listener->evl = evconnlistener_new(base, on_accept, listener, LISTENER_FLAGS, 0, fd);
	if (!listener->evl)
		close(fd);
	if (!listener->evl || !listener->resume) {
		fb_listener_free(listener);
		return NULL;
	}
	evconnlistener_set_error_cb(listener->evl, on_accept_error);
	return listener;
}

int fb_server_listen(struct fb_server *server, const char *host, int port, void *tag, int *bound, struct kt_err *err)
{
	struct fb_bound sockets;
	int code = fb_bind(host, port, "", &sockets, err);

	if (code == 0)
		*bound = sockets.port;
	for (int i = 0; i < sockets.n; i++) {
		struct fb_listener *listener = listener_new(server, sockets.fds[i], tag);

		if (listener) {
			listener->next = server->listeners;
			server->listeners = listener;
		}
		if (!listener || evconnlistener_enable(listener->evl) < 0)
			code = kt_fail(err, KT_ENOMEM, "out of memory");
	}
	return code;
}

void fb_server_retag(struct fb_server *server, const void *from, void *to)
{
	for (struct fb_listener *listener = server->listeners; listener; listener = listener->next)
		if (listener->tag == from)
			listener->tag = to;
}

void fb_listener_free(struct fb_listener *listener)
{
	if (listener->evl)
		evconnlistener_free(listener->evl);
	if (listener->resume)
		event_free(listener->resume);
	if (listener->placeholder >= 0)
		close(listener->placeholder);
	free(listener);
}

/* ---- closing and opening again ---- */

/* Whether others may bind the port of a socket that does not listen: both sides have to want it. */
static void share(int fd, bool with_others)
{
	int on = with_others;

	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
}

/* A socket that is bound and does not listen: connections are refused, and nobody else gets the port. -1 with errno. */
static int take_place(const struct fb_listener *listener)
{
	int fd = socket(listener->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1, off = 0, fault;

	if (fd < 0)
		return -1;
	/* With SO_REUSEPORT on both it can be bound while the other still listens, so that the port is never free; then
	 * it is taken back, so that no third one can. Nor can one with SO_REUSEADDR, which servers have and for which
	 * it is enough that nobody listens. */
	setsockopt(evconnlistener_get_fd(listener->evl), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
	share(fd, true);
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == 0 &&
	    bind(fd, (const struct sockaddr *)&listener->address, listener->naddress) == 0) {
		setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &off, sizeof off);
		share(fd, false);
		return fd;
	}
	fault = errno;
	close(fd);
	errno = fault;
	return -1;
}

/* Others can have the port now, and the broker may not get it back. */
static void lost_port(const struct fb_listener *listener)
{
	const struct fb_server_ops *ops = &listener->server->ops;
	char text[200];

	snprintf(text, sizeof text,
		 "cannot reserve port %d of a stopped broker: %s; another process may take the port before the broker "
		 "restarts", port_of(listener), strerror(errno));
	if (ops->warn)
		ops->warn(ops->arg, text);
}

static void close_listeners(struct fb_server *server)
{
	for (struct fb_listener *listener = server->listeners; listener; listener = listener->next) {
		if (!atomic_load(&listener->closed) || !listener->evl)
			continue;
		event_del(listener->resume);
		listener->placeholder = take_place(listener);
		if (listener->placeholder < 0)
			lost_port(listener);
		evconnlistener_free(listener->evl);
		listener->evl = NULL;
	}
}

static void close_connections(struct fb_loop *loop)
{
	struct fb_conn *next;

	for (struct fb_conn *conn = loop->conns; conn; conn = next) {
		next = conn->next;
		if (conn->listener && atomic_load(&conn->listener->closed))
			fb_conn_close(conn);
	}
}

/* The first loop accepts, so it goes first: what it has handed over is with its loop by then, and nothing follows. */
void fb_loop_sweep(struct fb_loop *loop)
{
	struct fb_server *server = loop->server;
	bool first = loop == &server->loops[0], due;
	unsigned upto;

	pthread_mutex_lock(&server->lock);
	upto = first ? server->closings : server->loops[0].swept;
	due = loop->swept != upto;
	pthread_mutex_unlock(&server->lock);
	if (!due)
		return;
	if (first)
		close_listeners(server);
	else
		fb_loop_adopt(loop);
	close_connections(loop);
	pthread_mutex_lock(&server->lock);
	loop->swept = upto;
	pthread_cond_broadcast(&server->done);
	pthread_mutex_unlock(&server->lock);
	for (int i = 1; first && i < server->opts.threads; i++)
		event_active(server->loops[i].wake, 0, 0);
}

/* Under the server's lock. */
static bool all_swept(const struct fb_server *server)
{
	for (int i = 0; i < server->opts.threads; i++)
		if (server->loops[i].swept != server->closings)
			return false;
	return true;
}

static int held_up(struct kt_err *err)
{
	return kt_fail(err, KT_ETIMEOUT,
		       "a broker has not finished stopping, because a request is still blocking a broker thread; "
		       "retry when that request finishes");
}

void fb_server_close_soon(struct fb_server *server, const void *tag)
{
	for (struct fb_listener *listener = server->listeners; listener; listener = listener->next)
		if (listener->tag == tag)
			atomic_store(&listener->closed, true);
	pthread_mutex_lock(&server->lock);
	server->closings++;
	event_active(server->loops[0].wake, 0, 0);
	pthread_mutex_unlock(&server->lock);
}

int fb_server_close(struct fb_server *server, const void *tag, int64_t ms, struct kt_err *err)
{
	struct timespec until;
	int code = 0;

	fb_server_close_soon(server, tag);
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += ms / 1000;
	until.tv_nsec += ms % 1000 * 1000000;
	if (until.tv_nsec >= 1000000000) {
		until.tv_sec++;
		until.tv_nsec -= 1000000000;
	}
	pthread_mutex_lock(&server->lock);
	while (!all_swept(server) && !code)
		code = pthread_cond_timedwait(&server->done, &server->lock, &until);
	pthread_mutex_unlock(&server->lock);
	return code ? held_up(err) : 0;
}

static int reopen(struct fb_listener *listener, struct kt_err *err)
{
	if (listener->placeholder >= 0)
		share(listener->placeholder, true);
	if (open_listener(listener) < 0) {
		kt_fail(err, KT_ENET, "cannot reopen port %d for the restarted broker: %s",
			port_of(listener), strerror(errno));
		if (listener->placeholder >= 0)
			share(listener->placeholder, false);
		return KT_ENET;
	}
	if (listener->placeholder >= 0)
		close(listener->placeholder);
	listener->placeholder = -1;
	atomic_store(&listener->closed, false);
	return evconnlistener_enable(listener->evl) < 0 ? kt_fail(err, KT_ENOMEM, "out of memory") : 0;
}

int fb_server_reopen(struct fb_server *server, const void *tag, struct kt_err *err)
{
	int code = 0;
	bool ready;

	pthread_mutex_lock(&server->lock);
	ready = all_swept(server);
	pthread_mutex_unlock(&server->lock);
	if (!ready)
		return held_up(err);
	for (struct fb_listener *listener = server->listeners; listener && !code; listener = listener->next)
		if (listener->tag == tag)
			code = reopen(listener, err);
	if (code)
		fb_server_close_soon(server, tag);
	return code;
}
