/* The life of a sender, and of its connections. */
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "lib/client/retry.h"
#include "lib/text/array.h"
#include "loadgen/client/dialer.h"
#include "loadgen/client/sender_internal.h"
#include "loadgen/workload/clock.h"

enum { DEFAULT_IN_FLIGHT = 16, SPARE_DESCRIPTORS = 600 };

struct lg_peer *lg_sender_peer(const struct lg_sender *sender, int32_t node)
{
	for (size_t i = 0; i < sender->npeers; i++)
		if (sender->peers[i]->node.id == node)
			return sender->peers[i];
	return NULL;
}

/* Without lanes, each new broker gets its part of the connections. */
int lg_sender_add_peers(struct lg_sender *sender, const struct lg_feed *feed, struct kt_err *err)
{
	int connections = sender->spec.lanes > 0 ? 0 : sender->spec.connections;

	for (int i = 0; i < feed->nbrokers; i++) {
		struct lg_peer *peer = lg_sender_peer(sender, feed->brokers[i].id);
		int width = MAX(1, connections / feed->nbrokers + (i < connections % feed->nbrokers));

		if (peer) {
			lg_peer_relocate(peer, &feed->brokers[i]);
			continue;
		}
		if (!KT_RESERVE(sender->peers, sender->capacity, sender->npeers + 1) ||
		    !(peer = lg_peer_new(&sender->pool, &feed->brokers[i], MAX(sender->spec.lanes, 1), width)))
			return kt_fail(err, KT_ENOMEM, "out of memory");
		sender->peers[sender->npeers++] = peer;
	}
	return 0;
}

bool lg_sender_reach(struct lg_sender *sender, int32_t node, int32_t number)
{
	struct lg_peer *peer = lg_sender_peer(sender, node);
	struct lg_lane *lane = peer && !sender->err->code ? lg_peer_lane(peer, number) : NULL;

	if (!lane)
		return false;
	if (lane->waiting.n == 0 && lg_lane_turn(lane))
		return true;
	lane->is_wanted = lane->nopen < lane->nlinks;
	lg_lane_update(lane);
	return false;
}

void lg_sender_hang_up(struct lg_sender *sender, int32_t number)
{
	for (size_t i = 0; i < sender->npeers; i++) {
		struct lg_lane *lane = sender->peers[i]->lanes[number];

		for (int k = 0; lane && k < lane->nlinks; k++)
			if (lane->waiting.n + lane->links[k].in_flight.n == 0)
				lg_link_close(&lane->links[k]);
	}
}

/* Most connections are open within a millisecond. */
int64_t lg_peer_next_look(const struct lg_peer *peer, int64_t now)
{
	if (peer->ndials > 0)
		return now + MAX(LG_MS / 10, (now - peer->dials[peer->ndials - 1].began) / 8);
	return peer->first_due ? peer->dial_at : INT64_MAX;
}

/* If earlier connections have worked, the hint after the semicolon, which is about the security settings, is wrong. */
static int fail_to_connect(struct lg_peer *peer, const struct kt_err *why, struct kt_err *err)
{
	int wanted = 0;

	if (peer->nopen == 0 || !kc_is_connection_error(why->code))
		return kt_fail(err, why->code, "%s", why->text);
	peer->dial_at = INT64_MAX;
	while (peer->ndials > 0 && !lg_stopped()) {
		lg_pause(LG_MS);
		lg_peer_redial(peer, lg_now(), &(struct kt_err){0});
	}
	LG_FOR_LANES (lane, peer)
		wanted += lane->nlinks;
	return kt_fail(err, why->code,
		       "broker %d accepted only %d of %d connections: %.*s; use fewer connections, or check the "
		       "broker's max.connections.per.ip and max.connections",
		       (int)peer->node.id, peer->nopen, wanted, (int)strcspn(why->text, ";"), why->text);
}

int lg_sender_connect(struct lg_sender *sender, struct kt_err *err)
{
	while (lg_sender_backlog(sender).is_connecting) {
		int64_t now = lg_now(), next = now + 10 * LG_MS;

		if (lg_stopped())
			return kt_fail(err, KT_ETIMEOUT, "stopped");
		for (size_t i = 0; i < sender->npeers; i++) {
			struct kt_err why = {0};

			if (lg_peer_redial(sender->peers[i], now, &why))
				return fail_to_connect(sender->peers[i], &why, err);
			next = MIN(next, lg_peer_next_look(sender->peers[i], now));
		}
		if (lg_sender_backlog(sender).is_connecting)
			lg_sleep_until(next);
	}
	return 0;
}

static int allow_descriptors(int connections, struct kt_err *err)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files))
		return 0;
	/* Another sender may need as many. */
	if (files.rlim_cur < 2 * (rlim_t)connections + SPARE_DESCRIPTORS)
		files.rlim_cur = MIN(files.rlim_max, 2 * (rlim_t)connections + SPARE_DESCRIPTORS);
	if (files.rlim_cur > (rlim_t)connections && setrlimit(RLIMIT_NOFILE, &files) == 0)
		return 0;
	return kt_fail(err, KT_ESYS, "cannot open %d connections: the limit on open files (ulimit -Hn) is %llu",
		       connections, (unsigned long long)files.rlim_max);
}

static void free_exchanges(struct lg_exchange *exchange, int n)
{
	for (struct lg_exchange *next; exchange && n-- > 0; exchange = next) {
		next = exchange->next;
		free(exchange->parts);
		free(exchange);
	}
}

/* Only requests in the background can be left. */
static void free_peers(struct lg_sender *sender)
{
	while (sender->npeers > 0) {
		struct lg_peer *peer = sender->peers[--sender->npeers];

		sender->pool.ready = NULL;
		LG_FOR_LANES (lane, peer) {
			free_exchanges(lane->waiting.first, lane->waiting.n);
			lane->waiting.n = 0;
			for (int i = 0; i < lane->nlinks; i++)
				free_exchanges(lane->links[i].in_flight.first, lane->links[i].in_flight.n);
		}
		lg_peer_free(peer);
	}
}

int lg_sender_new(const struct lg_sender_spec *spec, const struct lg_feed *feed, struct lg_sender **out,
		  struct kt_err *err)
{
	struct lg_sender *sender = *out = calloc(1, sizeof *sender);

	if (!sender)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	sender->spec = *spec;
	sender->pool = (struct lg_pool){.login = spec->login,
					.depth = spec->in_flight > 0 ? spec->in_flight : DEFAULT_IN_FLIGHT,
					.oldest = spec->oldest,
					.dials_on_demand = spec->connects == LG_CONNECT_ON_DEMAND,
					.sender = sender,
					.feed = feed};
	lg_precise_timers();
	if (allow_descriptors(spec->connections, err) || lg_loop_join(sender, err) ||
	    lg_sender_add_peers(sender, feed, err))
		return err->code;
	/* At a broker's limit, these connections would leave none for the caller's clean-up. */
	if (lg_sender_connect(sender, err))
		free_peers(sender);
	return err->code;
}

void lg_sender_free(struct lg_sender *sender)
{
	if (!sender)
		return;
	free_peers(sender);
	lg_dialer_free(sender->pool.retired);
	free_exchanges(sender->unrouted.first, sender->unrouted.n);
	free_exchanges(sender->spare, INT_MAX);
	lg_loop_leave(sender);
	free(sender->peers);
	free(sender);
}
