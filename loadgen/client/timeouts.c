/* The sender's rules for brokers that do not respond.
 *
 * A broker serves a connection's requests in turn, and not during a throttle. So a timeout runs only from the last
 * response, or from the end of its throttle. A silent connection stays open until then, because the broker may only be
 * slow. Meanwhile the feed looks up whether the roles have moved, and probes show whether the broker is back. */
#include <sys/param.h>

#include "lib/client/silence.h"
#include "loadgen/client/sender_internal.h"
#include "loadgen/workload/clock.h"

#define REQUEST_TIMEOUT (LG_REQUEST_TIMEOUT_MS * LG_MS)
#define SILENCE (KC_SILENCE_MS * LG_MS)

static void note_age(struct lg_sender *sender, const struct lg_exchange_queue *queue)
{
	if (queue->n > 0 && !queue->first->is_background)
		sender->oldest = MIN(sender->oldest, queue->first->intended);
}

/* ---- requests that wait ---- */

static void fail_unsent(const struct lg_peer *peer, struct kt_err *why)
{
	bool is_busy = peer && !peer->is_silent && !peer->is_down;
	const char *cause = peer ? "its broker was unavailable" : "it had no leader, coordinator or stable group";

	kt_fail(why, is_busy ? KT_ELIMIT : KT_ETIMEOUT, "a request could not be sent for %d s, because %s",
		LG_REQUEST_TIMEOUT_MS / 1000, is_busy ? "its broker was busy with earlier ones" : cause);
}

/* Without a rate, a request was never due, so it waits for as long as its broker serves earlier ones. */
void lg_sender_expire(struct lg_sender *sender, struct lg_lane *lane, int64_t now)
{
	struct lg_exchange_queue *queue = lane ? &lane->waiting : &sender->unrouted;
	const struct lg_peer *peer = lane ? lane->peer : NULL;
	bool is_blocked = !lane || lg_lane_is_blocked(lane);
	int64_t served_at = is_blocked || sender->window->rate > 0 ? 0 : MAX(peer->heard_at, peer->throttled_until);

	while (queue->n > 0 && now - MAX(queue->first->intended, served_at) > REQUEST_TIMEOUT) {
		struct kt_err why = {0};

		fail_unsent(peer, &why);
		lg_sender_note_fault(sender, &why);
		queue->first->is_blocked = is_blocked;
		lg_sender_give_up(sender, lg_exchange_pop(queue), &why);
	}
	note_age(sender, queue);
}

/* ---- requests in flight ---- */

/* Returns whether the link's broker has lost the role for one of its requests, and reports those to the feed. */
static bool is_deposed(const struct lg_sender *sender, const struct lg_link *link)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	bool has_moved = false;

	for (const struct lg_exchange *exchange = link->in_flight.first; exchange; exchange = exchange->next) {
		int32_t node = ops->route(sender->feed, exchange);

		if (node == exchange->node || node == LG_NO_ROUTE || node == LG_ANY_BROKER)
			continue;
		has_moved = true;
		if (ops->stall)
			ops->stall(sender->feed, exchange);
	}
	return has_moved;
}

static int64_t silence_of(const struct lg_link *link, int64_t now)
{
	return link->in_flight.first ? now - link->heard_at - link->in_flight.first->wait_ms * LG_MS : 0;
}

void lg_sender_report_deposed(const struct lg_sender *sender, int64_t now)
{
	for (size_t i = 0; i < sender->npeers; i++)
		LG_FOR_LANES (lane, sender->peers[i])
			for (int k = 0; k < lane->nlinks; k++)
				if (silence_of(&lane->links[k], now) > SILENCE)
					is_deposed(sender, &lane->links[k]);
}

/* Returns for how long the link has been silent, or 0 if its response is not overdue. */
static int64_t review_link(struct lg_sender *sender, struct lg_link *link, const struct lg_patience *patience,
			   int64_t now)
{
	const struct lg_exchange *first = link->in_flight.first;
	int64_t silence = silence_of(link, now), unexcused;
	struct kt_err why;
	bool has_moved;

	note_age(sender, &link->in_flight);
	if (silence <= SILENCE)
		return 0;
	kt_err_init(&why);
	has_moved = is_deposed(sender, link);
	unexcused = MIN(silence, now - link->throttled_until);
	if (link->lane->peer->is_back && patience->drops_ignored)
		kt_fail(&why, KT_ETIMEOUT, "the broker is back, but did not respond on this connection");
	else if (unexcused > patience->timeout_ms * LG_MS)
		kt_fail(&why, KT_ETIMEOUT, "the broker sent no response for %d s to a %s request",
			(int)(silence / LG_SECOND), kw_api_name(lg_api_keys[first->api]));
	else if (has_moved && unexcused > patience->deposed_ms * LG_MS)
		kt_fail(&why, KT_ETIMEOUT, "the broker sent no response to a %s request, and has lost its role",
			kw_api_name(lg_api_keys[first->api]));
	if (why.code)
		lg_sender_drop_link(sender, link, &why);
	return silence;
}

static void review_peer(struct lg_sender *sender, struct lg_peer *peer, const struct lg_patience *patience, int64_t now)
{
	bool is_dialing = peer->ndials > 0, is_awaited = false, is_silent;
	int64_t silence = 0;

	LG_FOR_LANES (lane, peer) {
		for (int i = 0; i < lane->nlinks; i++) {
			int64_t of_link = review_link(sender, &lane->links[i], patience, now);

			silence = MAX(silence, of_link);
		}
		lg_sender_expire(sender, lane, now);
		is_awaited |= lane->waiting.n > 0;
	}
	is_silent =
		(silence > 0 || (is_dialing && now - peer->dials->began > SILENCE)) && now - peer->heard_at > SILENCE;
	sender->must_reroute |= is_silent && !peer->is_silent;
	peer->is_silent = is_silent;
	peer->is_back = false;
	/* A dialer shows the same as a probe. */
	lg_peer_probe(peer, now, is_silent && patience->drops_ignored && peer->nopen > 0 && !is_dialing ? silence : 0);
	if (sender->feed->ops->suspect && (is_silent || (peer->is_down && is_awaited)))
		sender->feed->ops->suspect(sender->feed, peer->node.id);
}

void lg_sender_review(struct lg_sender *sender, int64_t now)
{
	struct lg_patience patience = {.timeout_ms = LG_REQUEST_TIMEOUT_MS, .deposed_ms = LG_DEPOSED_TIMEOUT_MS};

	if (sender->feed->ops->adjust_patience)
		sender->feed->ops->adjust_patience(sender->feed, &patience);
	sender->oldest = now;
	lg_sender_expire(sender, NULL, now);
	for (size_t i = 0; i < sender->npeers; i++)
		review_peer(sender, sender->peers[i], &patience, now);
}
