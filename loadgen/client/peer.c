#include "loadgen/client/peer.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/client/silence.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/dialer.h"
#include "loadgen/workload/clock.h"

#define REDIAL_PAUSE (100 * LG_MS)
#define PROBE_PAUSE_MAX (5 * LG_SECOND)

struct lg_peer *lg_peer_new(struct lg_pool *pool, const struct kc_node *node, int nlinks)
{
	struct lg_peer *peer = calloc(1, sizeof *peer + (size_t)nlinks * sizeof *peer->links);

	if (!peer)
		return NULL;
	peer->pool = pool;
	peer->node = *node;
	peer->nlinks = nlinks;
	for (int i = 0; i < nlinks; i++)
		peer->links[i] = (struct lg_link){.peer = peer, .client_id = LG_CLIENT_ID};
	return peer;
}

static void retire(struct lg_peer *peer, struct lg_dialer **dialer)
{
	lg_dialer_retire(*dialer, &peer->pool->retired);
	*dialer = NULL;
}

void lg_peer_relocate(struct lg_peer *peer, const struct kc_node *node)
{
	if (peer->node.port == node->port && strcmp(peer->node.host, node->host) == 0)
		return;
	peer->is_wanted |= peer->dialer != NULL;
	retire(peer, &peer->dialer);
	retire(peer, &peer->probe);
	peer->node = *node;
}

void lg_peer_free(struct lg_peer *peer)
{
	retire(peer, &peer->dialer);
	retire(peer, &peer->probe);
	for (int i = 0; i < peer->nlinks; i++)
		lg_link_close(&peer->links[i]);
	kw_buf_fini(&peer->out);
	free(peer);
}

/* ---- turns ---- */

bool lg_link_has_room(const struct lg_link *link)
{
	return link->conn && !link->is_ending && link->unsent.n == 0 && link->in_flight.n < link->peer->pool->depth &&
	       (link->in_flight.n == 0 || !kc_reauth_due(link->conn));
}

static void enlist(struct lg_link *link)
{
	struct lg_peer *peer = link->peer;

	if (link->is_listed || !lg_link_has_room(link))
		return;
	link->is_listed = true;
	link->next = NULL;
	*(peer->first ? &peer->last->next : &peer->first) = link;
	peer->last = link;
}

static struct lg_link *end_turn(struct lg_peer *peer)
{
	struct lg_link *link = peer->first;

	peer->first = link->next;
	link->is_listed = false;
	return link;
}

/* A failed renewal closes the link, which has nothing in flight. */
static bool renew_session(struct lg_link *link)
{
	enum { RENEWAL_MS = 10000 };

	if (link->in_flight.n > 0 || !kc_reauth_due(link->conn))
		return true;
	struct kt_err why = {0};

	if (kc_log_in(link->conn, kc_now_ms() + RENEWAL_MS, &why)) {
		link->peer->pool->renewal_failure = why;
		lg_link_fail(link);
	}
	return link->conn;
}

struct lg_link *lg_peer_turn(struct lg_peer *peer)
{
	while (peer->out.n == 0 && peer->first && !(lg_link_has_room(peer->first) && renew_session(peer->first)))
		end_turn(peer);
	return peer->first;
}

/* ---- writing ---- */

static int watch(struct lg_link *link, int operation, uint32_t events, struct kt_err *err)
{
	struct epoll_event event = {.events = events, .data.ptr = link};

	if (epoll_ctl(link->peer->pool->epoll, operation, kc_fd(link->conn), &event))
		return kt_fail(err, KT_ESYS, "cannot watch a connection: %s", strerror(errno));
	return 0;
}

int lg_peer_flush(struct lg_peer *peer, struct kt_err *err)
{
	struct lg_link *link = end_turn(peer);
	size_t n = peer->out.n, written;

	peer->out.n = 0;
	if (kc_write_some(link->conn, peer->out.p, n, &written, err))
		return err->code;
	if (written == n) {
		enlist(link);
		return 0;
	}
	kw_put(&link->unsent, peer->out.p + written, n - written);
	if (link->unsent.failed)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return watch(link, EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT, err);
}

int lg_link_write(struct lg_link *link, struct kt_err *err)
{
	struct kw_buf *unsent = &link->unsent;
	size_t written;

	if (kc_write_some(link->conn, unsent->p, unsent->n, &written, err))
		return err->code;
	if (written == unsent->n) {
		kw_buf_fini(unsent);
		return watch(link, EPOLL_CTL_MOD, EPOLLIN, err);
	}
	unsent->n -= written;
	memmove(unsent->p, unsent->p + written, unsent->n);
	return 0;
}

void lg_link_update(struct lg_link *link)
{
	if (link->is_ending && link->in_flight.n == 0)
		lg_link_close(link);
	enlist(link);
}

/* ---- connecting ---- */

void lg_link_close(struct lg_link *link)
{
	if (!link->conn)
		return;
	/* A command that a step is starting may still share the socket, so closing it would not end the events. */
	epoll_ctl(link->peer->pool->epoll, EPOLL_CTL_DEL, kc_fd(link->conn), NULL);
	kc_free(link->conn);
	kw_buf_fini(&link->unsent);
	link->conn = NULL;
	link->is_ending = false;
	link->peer->nopen--;
}

void lg_link_fail(struct lg_link *link)
{
	struct lg_peer *peer = link->peer;

	lg_link_close(link);
	if (!peer->dialer)
		peer->dial_at = MAX(peer->dial_at, link->opened_at + REDIAL_PAUSE);
}

static int learn_versions(struct lg_peer *peer, const struct kc_conn *conn, struct kt_err *err)
{
	const int16_t *oldest = peer->pool->oldest;

	for (int api = 0; api < LG_APIS; api++) {
		peer->newest[api] = (int16_t)kc_version(conn, lg_api_keys[api], -1);
		if (oldest && oldest[api] > 0 && peer->newest[api] < oldest[api])
			kt_fail(err, KT_EVERSION,
				"broker %d does not support %s version %d or later, which loadgen needs",
				(int)peer->node.id, kw_api_name(lg_api_keys[api]), oldest[api]);
	}
	return err->code;
}

static int adopt(struct lg_link *link, struct kc_conn *conn, struct kt_err *err)
{
	link->conn = conn;
	link->opened_at = lg_now();
	link->throttled_until = 0;
	link->peer->nopen++;
	if (learn_versions(link->peer, conn, err) || watch(link, EPOLL_CTL_ADD, EPOLLIN, err))
		lg_link_close(link);
	enlist(link);
	return err->code;
}

/* Earlier connections have worked, so the hint after the semicolon, which is about the security settings, is wrong. */
static int fail_at_limit(const struct lg_peer *peer, const struct kt_err *why, struct kt_err *err)
{
	return kt_fail(err, why->code,
		       "broker %d accepted only %d of %d connections: %.*s; use fewer connections, or check the "
		       "broker's max.connections.per.ip and max.connections",
		       (int)peer->node.id, peer->nopen, peer->nlinks, (int)strcspn(why->text, ";"), why->text);
}

int lg_peer_connect(struct lg_peer *peer, struct kt_err *err)
{
	struct kt_err why = {0};
	struct kc_conn *conn;

	for (int i = 0; i < peer->nlinks && !why.code; i++)
		if (lg_dial_host(peer->node.host, peer->node.port, peer->pool->login,
				 kc_now_ms() + LG_REQUEST_TIMEOUT_MS, &conn, &why) == 0)
			adopt(&peer->links[i], conn, &why);
	if (peer->nopen > 0 && kc_is_connection_error(why.code))
		return fail_at_limit(peer, &why, err);
	if (why.code && !err->code)
		*err = why;
	return err->code;
}

bool lg_peer_is_connecting(const struct lg_peer *peer)
{
	return peer->nopen < peer->nlinks &&
	       (!peer->pool->dials_on_demand || peer->dialer || peer->is_wanted || peer->waiting.n > 0);
}

/* Returns whether the dialer has ended. */
static bool poll_dialer(struct lg_peer *peer, struct lg_dialer **dialer, struct kc_conn **conn, struct kt_err *err)
{
	enum lg_dialed dialed = lg_dialer_poll(*dialer, 0, conn, err);

	peer->is_back |= dialed == LG_DIAL_OVERTAKEN;
	if (dialed != LG_DIAL_PENDING)
		retire(peer, dialer);
	return !*dialer;
}

int lg_peer_redial(struct lg_peer *peer, int64_t now, struct kt_err *err)
{
	struct kc_conn *conn;

	if (peer->dialer) {
		if (!poll_dialer(peer, &peer->dialer, &conn, err))
			return 0;
		peer->is_wanted = false;
		peer->is_down = !conn || adopt(peer->dialing, conn, err);
		peer->dial_at = peer->is_down ? now + REDIAL_PAUSE : now;
	}
	if (now < peer->dial_at)
		return err->code;
	if (!lg_peer_is_connecting(peer)) {
		peer->is_down = false; /* without further attempts, that is no longer known */
		return err->code;
	}
	for (peer->dialing = peer->links; peer->dialing->conn;)
		peer->dialing++;
	peer->dial_at = now;
	peer->dialer = lg_dialer_new(peer->node.host, peer->node.port, peer->dialing->client_id, peer->pool->login);
	return peer->dialer ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");
}

void lg_peer_probe(struct lg_peer *peer, int64_t now, int64_t silence)
{
	struct kc_conn *conn;

	if (silence == 0) {
		retire(peer, &peer->probe);
	} else if (!peer->probe && now >= peer->probe_at) {
		peer->probe = lg_dialer_new(peer->node.host, peer->node.port, LG_CLIENT_ID, peer->pool->login);
	} else if (peer->probe && poll_dialer(peer, &peer->probe, &conn, &(struct kt_err){0})) {
		/* A broker that serves the probe at once is only slow, and frequent probes would add to its load. */
		peer->probe_at = now + (conn && !peer->is_back ? MIN(silence, PROBE_PAUSE_MAX) : KC_SILENCE_MS * LG_MS);
		kc_free(conn);
	}
}
