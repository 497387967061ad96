#include "loadgen/client/peer.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>

#include "lib/client/silence.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/dialer.h"
#include "loadgen/workload/clock.h"

#define REDIAL_PAUSE (100 * LG_MS)
#define PROBE_PAUSE_MAX (5 * LG_SECOND)

struct lg_lane *lg_peer_lane(struct lg_peer *peer, int32_t number)
{
	struct lg_lane *lane = peer->lanes[number];

	if (lane || !(lane = calloc(1, sizeof *lane + (size_t)peer->width * sizeof *lane->links)))
		return lane;
	lane->peer = peer;
	lane->number = number;
	lane->nlinks = peer->width;
	for (int i = 0; i < lane->nlinks; i++)
		lane->links[i].lane = lane;
	lg_lane_update(lane);
	return peer->lanes[number] = lane;
}

struct lg_peer *lg_peer_new(struct lg_pool *pool, const struct kc_node *node, int32_t nlanes, int width)
{
	struct lg_peer *peer = malloc(sizeof *peer);

	if (!peer)
		return NULL;
	*peer = (struct lg_peer){.pool = pool, .node = *node, .nlanes = nlanes, .width = width};
	peer->lanes = calloc((size_t)nlanes, sizeof(struct lg_lane *));
	if (peer->lanes && lg_peer_lane(peer, 0))
		return peer;
	free(peer->lanes);
	free(peer);
	return NULL;
}

static void retire(struct lg_peer *peer, struct lg_dialer **dialer)
{
	lg_dialer_retire(*dialer, &peer->pool->retired);
	*dialer = NULL;
}

/* Returns the link that it was for. */
static struct lg_link *end_dial(struct lg_peer *peer, int i)
{
	struct lg_link *link = peer->dials[i].link;

	retire(peer, &peer->dials[i].dialer);
	memmove(&peer->dials[i], &peer->dials[i + 1], (size_t)(--peer->ndials - i) * sizeof *peer->dials);
	link->is_dialing = false;
	link->lane->ndialing--;
	return link;
}

void lg_peer_relocate(struct lg_peer *peer, const struct kc_node *node)
{
	if (peer->node.port == node->port && strcmp(peer->node.host, node->host) == 0)
		return;
	while (peer->ndials > 0)
		lg_lane_update(end_dial(peer, 0)->lane);
	retire(peer, &peer->probe);
	peer->node = *node;
}

void lg_peer_free(struct lg_peer *peer)
{
	while (peer->ndials > 0)
		end_dial(peer, 0);
	retire(peer, &peer->probe);
	LG_FOR_LANES (lane, peer)
		for (int i = 0; i < lane->nlinks; i++) {
			lg_link_close(&lane->links[i]);
			kc_free(lane->links[i].expiring);
		}
	LG_FOR_LANES (lane, peer)
		free(lane);
	kw_buf_fini(&peer->out);
	free(peer->lanes);
	free(peer);
}

/* ---- turns ---- */

static bool lacks_link(const struct lg_lane *lane)
{
	return lane->nopen + lane->ndialing < lane->nlinks &&
	       (!lane->peer->pool->dials_on_demand || lane->is_wanted || lane->waiting.n > 0);
}

void lg_lane_update(struct lg_lane *lane)
{
	struct lg_peer *peer = lane->peer;

	if (!lane->is_ready && lane->first && lane->waiting.n > 0) {
		lane->is_ready = true;
		lane->next_ready = peer->pool->ready;
		peer->pool->ready = lane;
	}
	if (!lane->is_due && lacks_link(lane)) {
		lane->is_due = true;
		lane->next_due = NULL;
		*(peer->first_due ? &peer->last_due->next_due : &peer->first_due) = lane;
		peer->last_due = lane;
	}
}

bool lg_link_has_room(const struct lg_link *link)
{
	return link->conn && !link->is_ending && link->unsent.n == 0 &&
	       link->in_flight.n < link->lane->peer->pool->depth &&
	       (link->in_flight.n == 0 || !kc_reauth_due(link->conn));
}

static void enlist(struct lg_link *link)
{
	struct lg_lane *lane = link->lane;

	if (!link->is_listed && lg_link_has_room(link)) {
		link->is_listed = true;
		link->next = NULL;
		*(lane->first ? &lane->last->next : &lane->first) = link;
		lane->last = link;
	}
	lg_lane_update(lane);
}

static struct lg_link *end_turn(struct lg_lane *lane)
{
	struct lg_link *link = lane->first;

	lane->first = link->next;
	link->is_listed = false;
	return link;
}

/* Takes the connection from its link. */
static struct kc_conn *detach(struct lg_link *link)
{
	struct kc_conn *conn = link->conn;
	struct lg_lane *lane = link->lane;

	/* A command that a step is starting may still share the socket, so closing it would not end the events. */
	epoll_ctl(lane->peer->pool->epoll, EPOLL_CTL_DEL, kc_fd(conn), NULL);
	link->conn = NULL;
	link->is_ending = false;
	lane->nopen--;
	lane->peer->nopen--;
	lg_lane_update(lane);
	return conn;
}

/* A link whose SASL session must be renewed counts as closed until a dialer has done so. */
struct lg_link *lg_lane_turn(struct lg_lane *lane)
{
	struct lg_link *link;

	while ((link = lane->first) && !(link == lane->peer->writer && lane->peer->out.n > 0)) {
		if (link->conn && link->in_flight.n == 0 && kc_reauth_due(link->conn)) {
			lane->is_wanted = true;
			link->expiring = detach(link);
		}
		if (lg_link_has_room(link))
			break;
		end_turn(lane);
	}
	return link;
}

/* ---- writing ---- */

static int watch(struct lg_link *link, int operation, uint32_t events, struct kt_err *err)
{
	struct epoll_event event = {.events = events, .data.ptr = link};

	if (epoll_ctl(link->lane->peer->pool->epoll, operation, kc_fd(link->conn), &event))
		return kt_fail(err, KT_ESYS, "cannot watch a connection: %s", strerror(errno));
	return 0;
}

int lg_peer_flush(struct lg_peer *peer, struct kt_err *err)
{
	struct lg_link *link = end_turn(peer->writer->lane);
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
	if (link->is_ending && link->in_flight.n == 0) {
		link->lane->is_wanted = true;
		lg_link_close(link);
	}
	enlist(link);
}

/* ---- connecting ---- */

void lg_link_close(struct lg_link *link)
{
	if (!link->conn)
		return;
	kc_free(detach(link));
	kw_buf_fini(&link->unsent);
}

void lg_link_fail(struct lg_link *link)
{
	struct lg_peer *peer = link->lane->peer;

	lg_link_close(link);
	peer->dial_at = MAX(peer->dial_at, link->opened_at + REDIAL_PAUSE);
}

static int learn_versions(struct lg_peer *peer, const struct kc_conn *conn, struct kt_err *err)
{
	const int16_t *oldest = peer->pool->oldest;

	for (int api = 0; api < LG_APIS; api++) {
		peer->newest[api] = (int16_t)kc_version(conn, lg_api_keys[api], -1);
		if (oldest && oldest[api] > 0 && peer->newest[api] < oldest[api])
			return kt_fail(err, KT_EVERSION,
				       "broker %d does not support %s version %d or later, which loadgen needs",
				       (int)peer->node.id, kw_api_name(lg_api_keys[api]), oldest[api]);
	}
	return 0;
}

static bool adopt(struct lg_link *link, struct kc_conn *conn, struct kt_err *err)
{
	struct lg_peer *peer = link->lane->peer;

	link->conn = conn;
	link->opened_at = lg_now();
	link->throttled_until = 0;
	link->lane->nopen++;
	peer->nopen++;
	if (learn_versions(peer, conn, err) || watch(link, EPOLL_CTL_ADD, EPOLLIN, err))
		lg_link_close(link);
	return link->conn;
}

/* Returns whether the dialer has ended. */
static bool poll_dialer(struct lg_peer *peer, struct lg_dialer *dialer, bool probes, struct kc_conn **conn,
			struct kt_err *err)
{
	enum lg_dialed dialed = lg_dialer_poll(dialer, probes, conn, err);

	peer->is_back |= dialed == LG_DIAL_OVERTAKEN;
	return dialed != LG_DIAL_PENDING;
}

/* Only the oldest dialer probes, because each abandoned handshake adds to the load of a broker that is only slow. */
static void collect_dials(struct lg_peer *peer, int64_t now, struct kt_err *err)
{
	for (int i = 0; i < peer->ndials;) {
		struct lg_link *link;
		struct kc_conn *conn;

		if (!poll_dialer(peer, peer->dials[i].dialer, i == 0, &conn, err)) {
			i++;
			continue;
		}
		link = end_dial(peer, i);
		peer->is_down = !conn || !adopt(link, conn, err);
		if (peer->is_down)
			peer->dial_at = now + REDIAL_PAUSE;
		if (peer->is_down || link->lane->nopen == link->lane->nlinks)
			link->lane->is_wanted = false;
		enlist(link);
	}
}

static int start_dial(struct lg_lane *lane, int64_t now, struct kt_err *err)
{
	struct lg_peer *peer = lane->peer;
	const struct lg_feed *feed = peer->pool->feed;
	char client_id[LG_CLIENT_ID_SIZE] = LG_CLIENT_ID;
	struct lg_link *link = lane->links;
	struct lg_dialer *dialer;

	while (link->conn || link->is_dialing)
		link++;
	if (feed->ops->name_client)
		feed->ops->name_client(feed, lane->number, client_id);
	dialer = lg_dialer_new(&peer->node, client_id, peer->pool->login, link->expiring);
	link->expiring = NULL;
	if (!dialer)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	link->is_dialing = true;
	lane->ndialing++;
	peer->dials[peer->ndials++] = (struct lg_dial){dialer, link, now};
	return 0;
}

/* One attempt at a time is enough to find out whether a broker can be reached. */
int lg_peer_redial(struct lg_peer *peer, int64_t now, struct kt_err *err)
{
	collect_dials(peer, now, err);
	if (now < peer->dial_at)
		return err->code;
	while (peer->first_due && peer->ndials < (peer->is_down || peer->nopen == 0 ? 1 : LG_DIALS) && !err->code) {
		struct lg_lane *lane = peer->first_due;

		peer->first_due = lane->next_due;
		lane->is_due = false;
		if (lacks_link(lane) && start_dial(lane, now, err) == 0)
			lg_lane_update(lane);
	}
	if (!lg_peer_is_connecting(peer))
		peer->is_down = false; /* without further attempts, that is no longer known */
	return err->code;
}

void lg_peer_probe(struct lg_peer *peer, int64_t now, int64_t silence)
{
	struct kc_conn *conn;

	if (silence == 0) {
		retire(peer, &peer->probe);
	} else if (!peer->probe && now >= peer->probe_at) {
		peer->probe = lg_dialer_new(&peer->node, LG_CLIENT_ID, peer->pool->login, NULL);
	} else if (peer->probe && poll_dialer(peer, peer->probe, true, &conn, &(struct kt_err){0})) {
		retire(peer, &peer->probe);
		/* A broker that serves the probe at once is only slow, and frequent probes would add to its load. */
		peer->probe_at = now + (conn && !peer->is_back ? MIN(silence, PROBE_PAUSE_MAX) : KC_SILENCE_MS * LG_MS);
		kc_free(conn);
	}
}
