#include "fakebroker/proxy/dial.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "fakebroker/base/thread.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/proxy/brokers.h"

enum { DIALS_PER_BROKER = 16 };

struct fb_dial {
	struct fb_upstream *upstream;
	pthread_t thread;
	unsigned candidate;
	/* These change under the proxy's lock. */
	struct fb_dial *next;
	struct kc_conn *conn;
	atomic_bool done, released;
};

/* Publishes the connection so that fb_dial_end() can interrupt it. */
static void set_conn(struct fb_dial *dial, struct kc_conn *conn)
{
	pthread_mutex_lock(&dial->upstream->proxy->lock);
	kc_free(dial->conn);
	dial->conn = conn;
	pthread_mutex_unlock(&dial->upstream->proxy->lock);
}

static int connect_to(struct fb_dial *dial, unsigned candidate, struct kt_err *err)
{
	struct fb_proxy *proxy = dial->upstream->proxy;
	int64_t deadline = kc_now_ms() + proxy->opts.timeout_ms;
	char host[KT_HOST_MAX];
	struct kc_conn *conn;
	int port;

	if (fb_upstream_candidate(dial->upstream, candidate, host, &port, err) ||
	    kc_connect(host, port, FB_PROXY_CLIENT_ID, deadline, &conn, err))
		return err->code;
	set_conn(dial, conn);
	if (dial->released)
		return KT_ECLOSED;
	kc_use_login(conn, &proxy->login);
	/* An empty write does only the TLS handshake: a broker accepts one ApiVersions before the client's own SASL. */
	return proxy->login.sasl ? kc_negotiate(conn, deadline, err) : kc_write(conn, "", 0, deadline, err);
}

static int connect_any(struct fb_dial *dial, struct kt_err *err)
{
	struct fb_upstream *upstream = dial->upstream;
	unsigned first = upstream->preferred, n = fb_upstream_candidates(upstream);
	struct kt_err last = {0};

	for (unsigned i = first; i != first + n && !dial->released; i++) {
		kt_err_init(err);
		dial->candidate = i % n;
		if (connect_to(dial, i, err) == 0) {
			if (last.code)
				fb_log_repeated(KASSAY_WARN,
						"the connection to an upstream bootstrap server failed: %s; using "
						"another broker",
						last.text);
			return 0;
		}
		last = *err;
		if (!dial->released)
			upstream->preferred = (i + 1) % n;
	}
	kt_err_init(err);
	return kt_fail(err, KT_ENET, "%s%s", last.text, n > 1 ? "; the other known broker addresses failed too" : "");
}

static void *run(void *arg)
{
	struct fb_dial *dial = arg;
	struct fb_upstream *upstream = dial->upstream;
	struct fb_proxy *proxy = upstream->proxy;
	struct kt_err err = {0};
	int rc = dial->conn ? kc_log_in(dial->conn, kc_now_ms() + proxy->opts.timeout_ms, &err)
			    : connect_any(dial, &err);

	if (rc && !dial->released)
		fb_upstream_failed(upstream, err.text);
	pthread_mutex_lock(&proxy->lock);
	if (rc || dial->released) {
		kc_free(dial->conn);
		dial->conn = NULL;
	}
	dial->done = true;
	upstream->dials--;
	pthread_mutex_unlock(&proxy->lock);
	fb_server_wake(proxy->cluster->server, upstream);
	return NULL;
}

static void reap(struct fb_proxy *proxy, bool wait)
{
	for (struct fb_dial **at = &proxy->dials; *at;) {
		struct fb_dial *dial = *at;

		if (wait || (dial->done && dial->released)) {
			*at = dial->next;
			pthread_join(dial->thread, NULL);
			free(dial);
		} else {
			at = &dial->next;
		}
	}
}

struct fb_dial *fb_dial_start(struct fb_upstream *upstream, struct kc_conn **renew)
{
	struct fb_proxy *proxy = upstream->proxy;
	struct fb_dial *dial = malloc(sizeof *dial);

	if (!dial)
		return NULL;
	pthread_mutex_lock(&proxy->lock);
	*dial = (struct fb_dial){.upstream = upstream, .next = proxy->dials, .conn = *renew};
	if (upstream->dials < DIALS_PER_BROKER && fb_thread_start(&dial->thread, NULL, run, dial) == 0) {
		upstream->dials++;
		proxy->dials = dial;
		*renew = NULL;
	} else {
		free(dial);
		dial = NULL;
	}
	pthread_mutex_unlock(&proxy->lock);
	return dial;
}

bool fb_dial_done(struct fb_dial *dial)
{
	return dial->done;
}

unsigned fb_dial_candidate(const struct fb_dial *dial)
{
	return dial->candidate;
}

struct kc_conn *fb_dial_end(struct fb_dial *dial)
{
	struct fb_proxy *proxy = dial->upstream->proxy;
	struct kc_conn *conn = NULL;

	pthread_mutex_lock(&proxy->lock);
	dial->released = true;
	if (dial->done)
		conn = dial->conn;
	else if (dial->conn)
		shutdown(kc_fd(dial->conn), SHUT_RDWR);
	reap(proxy, false);
	pthread_mutex_unlock(&proxy->lock);
	return conn;
}

void fb_dials_join(struct fb_proxy *proxy)
{
	reap(proxy, true);
}
