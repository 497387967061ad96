#include "lib/client/conn.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "lib/client/login.h"
#include "lib/client/source.h"
#include "lib/client/wait.h"
#include "lib/text/number.h"

enum {
	SIZE_FIELD = 4,
	LARGEST_FRAME = 128 << 20,
	FIRST_READ = 16 << 10,
	TLS_ALERT = 0x1503,   /* record type and major version */
};

int64_t kc_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- addresses ---- */

#define SEPARATORS ", \t\r\n"

const char *kc_next_address(const char *list)
{
	list += strspn(list, SEPARATORS);
	list += strcspn(list, SEPARATORS);
	list += strspn(list, SEPARATORS);
	return *list ? list : NULL;
}

/* Skips separators and a listener name such as "SASL_SSL://". */
static const char *address_start(const char *list)
{
	const char *start = list + strspn(list, SEPARATORS), *colon = start + strcspn(start, ":" SEPARATORS);

	return strncmp(colon, "://", 3) == 0 ? colon + 3 : start;
}

int kc_parse_address(const char *list, char *host, size_t size, int *port, struct kt_err *err)
{
	const char *address = address_start(list);
	size_t n = strcspn(address, SEPARATORS);
	const char *colon = memrchr(address, ':', n), *from = address, *to = colon;
	bool bracketed = colon && colon - address >= 2 && address[0] == '[' && colon[-1] == ']';
	char digits[8];
	size_t ndigits;
	int64_t number;

	if (memchr(address, '@', n))
		return kt_fail(err, KT_ESYNTAX, "an address cannot contain credentials; write host:port");
	if (bracketed) {
		from++;
		to--;
	}
	if (!colon || from == to || (!bracketed && memchr(from, ':', (size_t)(to - from))))
		return kt_fail(err, KT_ESYNTAX, "\"%.*s\" is not a valid address; write host:port or [::1]:port",
			       (int)n,
			       address);
	if ((size_t)(to - from) >= size)
		return kt_fail(err, KT_ESYNTAX, "the host name in the address \"%.*s\" is too long", (int)n, address);
	ndigits = (size_t)(address + n - colon - 1);
	snprintf(digits, sizeof digits, "%.*s", (int)ndigits, colon + 1);
	if (ndigits >= sizeof digits || !strchr("0123456789", *digits) ||
	    kt_parse_int(digits, 1, 65535, &number, NULL) < 0)
		return kt_fail(err, KT_ESYNTAX, "the address \"%.*s\" needs a port from 1 to 65535", (int)n, address);
	memcpy(host, from, (size_t)(to - from));
	host[to - from] = '\0';
	*port = (int)number;
	return 0;
}

/* ---- connecting ---- */

/* One address. Returns the socket, or a negative errno. */
static int connect_to(const struct sockaddr_in *source, const struct addrinfo *address, int64_t deadline)
{
	int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), one = 1, fault = 0;
	socklen_t size = sizeof fault;

	if (fd < 0)
		return -errno;
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	if ((!source || bind(fd, (const struct sockaddr *)source, sizeof *source) == 0) &&
	    connect(fd, address->ai_addr, address->ai_addrlen) == 0)
		return fd;
	fault = errno;
	if (fault == EINPROGRESS || fault == EINTR) {
		if (kc_wait(fd, POLLOUT, deadline) == 0)
			fault = ETIMEDOUT;
		else if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &fault, &size) < 0)
			fault = errno;
	}
	if (fault == 0)
		return fd;
	close(fd);
	return -fault;
}

/* The addresses one after the other, each with its share of the time. */
static int connect_any(const struct sockaddr_in *source, const struct addrinfo *list, int64_t deadline)
{
	int64_t left = deadline - kc_now_ms(), n = 0, i = 0;
	int fd = -ENOENT;

	for (const struct addrinfo *address = list; address; address = address->ai_next)
		n++;
	for (; list && fd < 0; list = list->ai_next)
		fd = connect_to(source, list, deadline == INT64_MAX ? deadline : deadline - left / n * (n - ++i));
	return fd;
}

static struct kc_conn *new_conn(const char *host, int port, const char *client_id)
{
	struct kc_conn *conn = calloc(1, sizeof *conn);

	if (!conn)
		return NULL;
	ks_transport_init(&conn->transport, -1);
	snprintf(conn->host, sizeof conn->host, "%s", host);
	kt_address(conn->peer, sizeof conn->peer, host, port);
	kw_buf_init(&conn->out, 0);
	kw_arena_init(&conn->arena, 0);
	if (client_id && !(conn->client_id = strdup(client_id))) {
		kc_free(conn);
		return NULL;
	}
	return conn;
}

int kc_connect(const char *host, int port, const char *client_id, int64_t deadline, struct kc_conn **out,
	       struct kt_err *err)
{
	return kc_connect_from(NULL, host, port, client_id, deadline, out, err);
}

int kc_connect_from(const struct sockaddr_in *source, const char *host, int port, const char *client_id,
		    int64_t deadline, struct kc_conn **out, struct kt_err *err)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV}, *list = NULL;
	struct kc_conn *conn = new_conn(host, port, client_id);
	char service[16];
	int rc, fault = 0;

	*out = NULL;
	if (!conn)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	snprintf(service, sizeof service, "%d", port);
	rc = getaddrinfo(host, service, &hints, &list);
	if (rc != 0) {
		rc = kt_fail(err, KT_ENET, "cannot resolve the host name %s: %s", host, gai_strerror(rc));
		goto out;
	}
	conn->transport.fd = connect_any(source, list, deadline);
	if (conn->transport.fd < 0)
		rc = kt_fail(err, conn->transport.fd == -ETIMEDOUT ? KT_ETIMEOUT : KT_ENET, "cannot connect to %s: %s",
			     conn->peer, strerror(-conn->transport.fd));
	fault = rc < 0 ? -conn->transport.fd : 0;
	freeaddrinfo(list);
out:
	if (rc < 0)
		kc_free(conn);
	else
		*out = conn;
	errno = fault;
	return rc;
}

void kc_free(struct kc_conn *conn)
{
	if (!conn)
		return;
	conn->transport.ops->finish(&conn->transport);
	conn->transport.ops->fini(&conn->transport);
	if (conn->transport.fd >= 0)
		close(conn->transport.fd);
	kw_buf_fini(&conn->out);
	kw_arena_fini(&conn->arena);
	free(conn->client_id);
	free(conn->in);
	free(conn);
}

int kc_fd(const struct kc_conn *conn)
{
	return conn->transport.fd;
}

void kc_swap_transport(struct kc_conn *conn, struct ks_transport *transport)
{
	const struct ks_transport old = conn->transport;

	conn->transport = *transport;
	*transport = old;
}

/* ---- fate ---- */

enum kc_fate kc_fate(const struct kc_conn *conn)
{
	return conn->fate;
}

static void end(struct kc_conn *conn, enum kc_fate fate, int fault)
{
	if (conn->fate == KC_OPEN) {
		conn->fate = fate;
		conn->fate_errno = fault;
	}
}

static size_t unread(const struct kc_conn *conn)
{
	return conn->arrived - conn->taken;
}

static int fail_memory(const struct kc_conn *conn, struct kt_err *err)
{
	return kt_fail(err, KT_ENOMEM, "out of memory while buffering %zu unread bytes from %s",
		       unread(conn), conn->peer);
}

static const char *certificate_hint(const struct kc_conn *conn)
{
	if (conn->versions || conn->answered || !ks_tls_certificate_requested(&conn->transport))
		return "";
	return conn->login->identity ? "; the server may not trust the client certificate"
				     : "; the server asks for a client certificate (see ssl.keystore.location)";
}

static int fail_ended(const struct kc_conn *conn, const char *when, struct kt_err *err)
{
	const char *tls = ks_tls_failure(&conn->transport), *hint = certificate_hint(conn);

	if (conn->fate == KC_CLOSED)
		return kt_fail(err, KT_ECLOSED, "%s closed the connection%s%s", conn->peer, when, hint);
	return kt_fail(err, KT_ENET, "connection to %s failed%s: %s%s", conn->peer, when,
		       tls ? tls : strerror(conn->fate_errno), hint);
}

/* ---- receiving ---- */

static bool is_full(const struct kc_conn *conn)
{
	return unread(conn) > LARGEST_FRAME + SIZE_FIELD;
}

/* Makes room behind what has arrived: the buffer doubles when it is full, whatever sizes the peer announces. */
static bool make_room(struct kc_conn *conn)
{
	size_t cap = conn->incap ? conn->incap * 2 : FIRST_READ;
	uint8_t *grown;

	if (conn->taken > 0) {
		memmove(conn->in, conn->in + conn->taken, unread(conn));
		conn->arrived = unread(conn);
		conn->taken = 0;
	}
	if (conn->arrived < conn->incap)
		return true;
	grown = realloc(conn->in, cap);
	if (!grown)
		return false;
	conn->in = grown;
	conn->incap = cap;
	return true;
}

/* Takes what has arrived, without waiting. Returns 1 if there was something (bytes, or the end), 0, or KT_ENOMEM. */
static int receive(struct kc_conn *conn)
{
	struct iovec room;
	ssize_t n;

	if (!make_room(conn))
		return KT_ENOMEM;
	room = (struct iovec){conn->in + conn->arrived, conn->incap - conn->arrived};
	do
		n = conn->transport.ops->readv(&conn->transport, &room, 1);
	while (n < 0 && errno == EINTR);
	if (n > 0)
		conn->arrived += (size_t)n;
	else if (n == 0)
		end(conn, KC_CLOSED, 0);
	else if (errno != EAGAIN)
		end(conn, KC_RESET, errno);
	if (n > 0 && conn->transport.ops->pending(&conn->transport))   /* poll() would not report the rest */
		return receive(conn);
	return n >= 0 || errno != EAGAIN;
}

/* Waits for something to arrive and takes it. Returns 0, KT_ETIMEOUT or KT_ENOMEM. */
static int await(struct kc_conn *conn, int64_t deadline)
{
	int rc;

	while ((rc = receive(conn)) == 0) {
		if (kc_wait(conn->transport.fd, POLLIN, deadline) == 0)
			return KT_ETIMEOUT;
	}
	return rc < 0 ? rc : 0;
}

enum kc_fate kc_wait_close(struct kc_conn *conn, int64_t deadline)
{
	while (conn->fate == KC_OPEN && !is_full(conn) && await(conn, deadline) == 0)
		;
	return conn->fate;
}

/* The size field of the next frame, which must be here. */
static int32_t announced(const struct kc_conn *conn)
{
	return (int32_t)kw_rd32(conn->in + conn->taken);
}

bool kc_has_frame(const struct kc_conn *conn)
{
	size_t n = unread(conn);

	return n >= SIZE_FIELD && announced(conn) >= 0 && n - SIZE_FIELD >= (size_t)announced(conn);
}

int kc_read_frame(struct kc_conn *conn, int64_t deadline, const uint8_t **p, size_t *n, struct kt_err *err)
{
	int rc;

	while (!kc_has_frame(conn)) {
		int32_t size = unread(conn) >= SIZE_FIELD ? announced(conn) : 0;

		if (size >> 16 == TLS_ALERT && !conn->versions)
			return kt_fail(err, KT_EPEER, "%s responded with a TLS alert: set security.protocol to SSL or "
				       "SASL_SSL in --command-config", conn->peer);
		if (size < 0)
			return kt_fail(err, KT_ECORRUPT, "%s sent an invalid frame size of %d", conn->peer, (int)size);
		if (size > LARGEST_FRAME)
			return kt_fail(err, KT_ELIMIT,
				       "%s announced a response frame of %d bytes, which exceeds the size limit",
				       conn->peer, (int)size);
		if (conn->fate != KC_OPEN)
			return fail_ended(conn, unread(conn) ? " in the middle of a frame" : "", err);
		rc = await(conn, deadline);
		if (rc == KT_ETIMEOUT)
			return kt_fail(err, rc, "timed out waiting for a response from %s", conn->peer);
		if (rc < 0)
			return fail_memory(conn, err);
	}
	*n = (size_t)announced(conn);
	*p = conn->in + conn->taken + SIZE_FIELD;
	conn->taken += SIZE_FIELD + *n;
	conn->answered = true;
	return 0;
}

/* ---- sending ---- */

static int start_tls(struct kc_conn *conn, int64_t deadline, struct kt_err *err)
{
	struct ks_transport *transport = &conn->transport;
	struct kt_err why = {0};
	int rc;

	if (ks_tls_connect(transport, conn->login->context, conn->host, ks_verifies_host(&conn->login->ssl)))
		return kt_fail(err, KT_ENOMEM, "cannot set up TLS for %s", conn->peer);
	while ((rc = transport->ops->handshake(transport, &why)) > 0)
		if (kc_wait(transport->fd, rc, deadline) == 0)
			return kt_fail(err, KT_ETIMEOUT, "TLS handshake with %s timed out", conn->peer);
	if (rc == 0)
		return 0;
	end(conn, KC_RESET, EPROTO);
	return kt_fail(err, rc, "TLS handshake with %s failed: %s%s", conn->peer, why.text, certificate_hint(conn));
}

int kc_write_some(struct kc_conn *conn, const void *p, size_t n, size_t *written, struct kt_err *err)
{
	for (*written = 0; *written < n;) {
		struct iovec rest = {(uint8_t *)p + *written, n - *written};
		ssize_t sent = conn->transport.ops->writev(&conn->transport, &rest, 1);

		if (sent >= 0) {
			*written += (size_t)sent;
		} else if (errno == EAGAIN) {
			break;
		} else if (errno != EINTR) {
			/* EPIPE: the peer had closed in order before it refused these bytes. */
			end(conn, errno == EPIPE ? KC_CLOSED : KC_RESET, errno);
			return fail_ended(conn, " before the whole request was sent", err);
		}
	}
	return 0;
}

int kc_write(struct kc_conn *conn, const void *p, size_t n, int64_t deadline, struct kt_err *err)
{
	const uint8_t *from = p;
	int rc = conn->login && conn->login->tls && !conn->transport.tls ? start_tls(conn, deadline, err) : 0;
	size_t sent;

	while (rc == 0 && (rc = kc_write_some(conn, from, n, &sent, err)) == 0 && sent < n) {
		bool listening = conn->fate == KC_OPEN && !is_full(conn);
		int ready = kc_wait(conn->transport.fd, listening ? POLLIN | POLLOUT : POLLOUT, deadline);

		from += sent;
		n -= sent;
		if (ready == 0)
			return kt_fail(err, KT_ETIMEOUT,
				       "timed out sending a request to %s, which is not reading from the connection",
				       conn->peer);
		if ((ready & POLLIN) && receive(conn) < 0)
			return fail_memory(conn, err);
	}
	return rc;
}

void kc_shutdown_write(struct kc_conn *conn)
{
	conn->transport.ops->finish(&conn->transport);
	shutdown(conn->transport.fd, SHUT_WR);
}
