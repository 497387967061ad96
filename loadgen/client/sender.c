#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "loadgen/client/sender_internal.h"
#include "loadgen/measure/outages.h"
#include "loadgen/workload/clock.h"

enum { WRITE_BYTES = 256 << 10 };

/* ---- failures ---- */

static void stop(struct lg_sender *sender, const struct kt_err *why)
{
	kt_fail(sender->err, why->code, "%s", why->text);
	sender->is_broken |= why->code != KT_EPEER;
}

bool lg_sender_note_fault(struct lg_sender *sender, const struct kt_err *why)
{
	bool is_own = why->code == KT_ENOMEM || why->code == KT_ESYS;

	if (is_own || !sender->spec.survives_faults) {
		stop(sender, why);
		sender->is_broken = true;
	}
	return !is_own;
}

static void recycle(struct lg_sender *sender, struct lg_exchange *exchange)
{
	exchange->next = sender->spare;
	sender->spare = exchange;
}

void lg_sender_give_up(struct lg_sender *sender, struct lg_exchange *exchange, const struct kt_err *why)
{
	*(exchange->sent ? &sender->in_flight : &sender->waiting) -= !exchange->is_background;
	if (sender->feed->ops->fail)
		sender->feed->ops->fail(sender->feed, exchange, why);
	recycle(sender, exchange);
}

static void give_up_all(struct lg_sender *sender, struct lg_exchange_queue *queue, const struct kt_err *why)
{
	while (queue->n > 0)
		lg_sender_give_up(sender, lg_exchange_pop(queue), why);
}

static void report_loss(struct lg_sender *sender, bool was_open, const struct kt_err *why)
{
	if (sender->feed->ops->lose)
		sender->feed->ops->lose(sender->feed, was_open, why);
}

/* A broker may close an idle connection at any time. */
void lg_sender_drop_link(struct lg_sender *sender, struct lg_link *link, const struct kt_err *why)
{
	bool is_brokers = link->in_flight.n == 0 || lg_sender_note_fault(sender, why);

	if (link == link->lane->peer->writer)
		kw_buf_clear(&link->lane->peer->out);
	lg_link_fail(link);
	if (is_brokers)
		report_loss(sender, true, why);
	give_up_all(sender, &link->in_flight, is_brokers ? why : NULL);
}

/* ---- receiving ---- */

static void count_response(struct lg_window *window, const struct lg_exchange *exchange, int64_t now)
{
	window->answered++;
	if (exchange->is_background)
		return;
	window->awaited++;
	window->longest = MAX(window->longest, now - exchange->sent);
	if (window->latency)
		kh_record(window->latency, now - exchange->intended);
	if (window->by_api)
		kh_record(&window->by_api[exchange->api], now - exchange->intended);
}

static int take(struct lg_sender *sender, struct lg_link *link, struct kw_slice frame, int64_t now, struct kt_err *why)
{
	struct lg_exchange *exchange = link->in_flight.first;
	struct lg_peer *peer = link->lane->peer;

	if (!exchange || (sender->spec.is_one_way && frame.p))
		return kt_fail(why, KT_ECORRUPT, "broker %d sent a response without a request", (int)peer->node.id);
	if (sender->feed->ops->take(sender->feed, exchange, frame, now, why)) {
		if (why->code != KT_EPEER)
			return why->code;
		stop(sender, why);
		kt_err_init(why);
	}
	count_response(sender->window, exchange, now);
	link->heard_at = peer->heard_at = now;
	if (exchange->throttle_ms > 0)
		link->throttled_until = peer->throttled_until =
			now + MIN(exchange->throttle_ms, LG_THROTTLE_MAX_MS) * LG_MS;
	sender->in_flight -= !exchange->is_background;
	recycle(sender, lg_exchange_pop(&link->in_flight));
	return 0;
}

static int receive(struct lg_sender *sender, struct lg_link *link, struct kt_err *why)
{
	struct kw_slice frame;
	int64_t now = 0;

	do {
		if (kc_read_frame(link->conn, 0, &frame.p, &frame.n, why))
			return why->code == KT_ETIMEOUT ? 0 : why->code;
		now = now ? now : lg_now();
	} while (take(sender, link, frame, now, why) == 0 && kc_has_frame(link->conn));
	return why->code;
}

/* Requests without a response are complete once they are written. */
static int complete_one_way(struct lg_sender *sender, struct lg_link *link, struct kt_err *why)
{
	if (!sender->spec.is_one_way || link->unsent.n > 0)
		return 0;
	for (int64_t now = lg_now(); link->in_flight.n > 0 && !why->code;)
		take(sender, link, (struct kw_slice){0}, now, why);
	lg_link_update(link);
	return why->code;
}

void lg_sender_handle(struct lg_sender *sender, struct lg_link *link, uint32_t events)
{
	struct kt_err why;

	if (sender->is_broken)
		return;
	kt_err_init(&why);
	if (((events & EPOLLOUT) && (lg_link_write(link, &why) || complete_one_way(sender, link, &why))) ||
	    ((events & ~(uint32_t)EPOLLOUT) && receive(sender, link, &why)))
		lg_sender_drop_link(sender, link, &why);
	else
		lg_link_update(link);
}

/* ---- sending ---- */

/* Requests are dated by their write, so that they share one reading of the clock. */
static void flush(struct lg_sender *sender, struct lg_peer *peer)
{
	struct lg_link *link = peer->writer;
	struct kt_err why;
	int64_t now;

	if (peer->out.n == 0)
		return;
	now = lg_now();
	for (struct lg_exchange *exchange = peer->writing; exchange; exchange = exchange->next)
		exchange->sent = now;
	if (peer->writing == link->in_flight.first)
		link->heard_at = now;
	if (sender->feed->ops->write)
		sender->feed->ops->write(sender->feed, peer->writing);
	kt_err_init(&why);
	if (lg_peer_flush(peer, &why) || complete_one_way(sender, link, &why))
		lg_sender_drop_link(sender, link, &why);
}

void lg_sender_flush(struct lg_sender *sender)
{
	for (size_t i = 0; i < sender->npeers; i++)
		flush(sender, sender->peers[i]);
}

static void put(struct lg_sender *sender, struct lg_link *link, struct lg_exchange *exchange)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	struct lg_exchange_queue *held = ops->hold ? ops->hold(sender->feed, exchange) : NULL;
	struct lg_peer *peer = link->lane->peer;

	if (held) {
		exchange->was_held = true;
		lg_exchange_push(held, exchange);
		return;
	}
	if (link != peer->writer)
		flush(sender, peer);
	peer->writer = link;
	exchange->sent = exchange->intended; /* until its write */
	exchange->correlation = (int32_t)(link->correlation++ & INT32_MAX);
	if (peer->out.n == 0)
		peer->writing = exchange;
	lg_exchange_push(&link->in_flight, exchange);
	sender->waiting -= !exchange->is_background;
	sender->in_flight += !exchange->is_background;
	if (ops->put(sender->feed, exchange, peer->newest, &peer->out, sender->err) == 0 && peer->out.failed)
		kw_buf_fail(&peer->out, sender->err,
			    "the requests are too large to send; use fewer or smaller records");
	if (sender->err->code) {
		kw_buf_clear(&peer->out);
		sender->is_broken = true;
		return;
	}
	link->is_ending |= exchange->ends_connection;
	if ((sender->window->rate > 0 && !sender->spec.shares_writes) || peer->out.n >= WRITE_BYTES ||
	    !lg_link_has_room(link))
		flush(sender, peer);
}

static void send_waiting(struct lg_sender *sender)
{
	for (struct lg_lane *lane; !sender->err->code && (lane = sender->pool.ready);) {
		struct lg_link *link;

		sender->pool.ready = lane->next_ready;
		while (lane->waiting.n > 0 && !sender->err->code && (link = lg_lane_turn(lane)))
			put(sender, link, lg_exchange_pop(&lane->waiting));
		lane->is_ready = false;
	}
}

/* The brokers take turns, but one that seems to work comes first. */
static struct lg_peer *any_peer(struct lg_sender *sender)
{
	struct lg_peer *peer = NULL;

	for (size_t i = 0; i < sender->npeers && (!peer || peer->is_down || peer->is_silent); i++)
		peer = sender->peers[sender->turn++ % sender->npeers];
	return peer;
}

/* Returns the lane in which the request waits, if any. */
static struct lg_lane *dispatch(struct lg_sender *sender, struct lg_exchange *exchange)
{
	int32_t node = sender->feed->ops->route(sender->feed, exchange);
	struct lg_peer *peer = node == LG_ANY_BROKER ? any_peer(sender) : lg_sender_peer(sender, node);
	struct lg_lane *lane = peer ? lg_peer_lane(peer, exchange->lane) : NULL;
	struct lg_link *link = lane && lane->waiting.n == 0 && !sender->err->code ? lg_lane_turn(lane) : NULL;

	if (peer && !lane)
		kt_fail(sender->err, KT_ENOMEM, "out of memory");
	exchange->node = lane ? peer->node.id : LG_NO_ROUTE;
	if (node == LG_OBSOLETE) {
		lg_sender_give_up(sender, exchange, NULL);
		return NULL;
	}
	if (link) {
		put(sender, link, exchange);
		return NULL;
	}
	exchange->was_held = true;
	lg_exchange_push(lane ? &lane->waiting : &sender->unrouted, exchange);
	if (lane)
		lg_lane_update(lane);
	if (lane && !lg_lane_is_blocked(lane))
		return lane;
	exchange->was_blocked = true;
	if (sender->feed->ops->stall)
		sender->feed->ops->stall(sender->feed, exchange);
	return lane;
}

/* NULL without memory. */
static struct lg_exchange *copy_request(struct lg_sender *sender, const struct lg_exchange *request)
{
	struct lg_exchange *exchange = sender->spare ? sender->spare : calloc(1, sizeof *exchange);
	struct lg_part *parts = exchange ? exchange->parts : NULL;
	size_t capacity = exchange ? exchange->part_capacity : 0;

	if (!exchange) {
		kt_fail(sender->err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	sender->spare = exchange->next;
	*exchange = *request;
	exchange->parts = parts;
	exchange->part_capacity = capacity;
	exchange->serial = ++sender->serial;
	return exchange;
}

static void admit(struct lg_sender *sender, struct lg_exchange *exchange)
{
	struct lg_lane *lane;

	sender->waiting += !exchange->is_background;
	lane = dispatch(sender, exchange);
	/* A feed that is far behind its schedule offers no further request until the overdue ones are gone. */
	if (sender->window->rate > 0 && (lane || sender->unrouted.n > 0))
		lg_sender_expire(sender, lane, lg_now());
}

void lg_sender_submit(struct lg_sender *sender, const struct lg_exchange *request)
{
	struct lg_exchange *exchange = copy_request(sender, request);

	if (exchange)
		admit(sender, exchange);
}

bool lg_sender_offer(struct lg_sender *sender, int64_t intended)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	struct lg_exchange *exchange;
	int waiting = sender->waiting;

	if (ops->arrive) {
		ops->arrive(sender->feed, sender->window->role, intended);
	} else if ((exchange = copy_request(sender, &(struct lg_exchange){.intended = intended}))) {
		ops->choose(sender->feed, sender->window->role, exchange);
		admit(sender, exchange);
	}
	sender->window->requests++;
	return sender->waiting <= waiting && !sender->err->code;
}

/* A request may be held again, so the queue is emptied first. */
void lg_sender_release(struct lg_sender *sender, struct lg_exchange_queue *held, bool gives_up)
{
	struct lg_exchange_queue released = *held;

	*held = (struct lg_exchange_queue){0};
	if (gives_up)
		give_up_all(sender, &released, NULL);
	while (released.n > 0)
		dispatch(sender, lg_exchange_pop(&released));
}

bool lg_sender_has_queue(const struct lg_sender *sender, int32_t node)
{
	const struct lg_peer *peer = lg_sender_peer(sender, node);

	return peer && peer->lanes[0]->waiting.n > 0;
}

/* ---- brokers that fail or move ---- */

/* Moves the exchanges of `from` into `to`. Both are in the order of the offers. */
static void merge_queues(struct lg_exchange_queue *to, struct lg_exchange_queue *from)
{
	struct lg_exchange_queue merged = {0};

	if (from->n == 0)
		return;
	while (to->n + from->n > 0) {
		bool is_older = to->n == 0 || (from->n > 0 && from->first->serial < to->first->serial);

		lg_exchange_push(&merged, lg_exchange_pop(is_older ? from : to));
	}
	*to = merged;
}

/* The requests of a lane keep their order, so that none waits behind later ones. Those without a route are sorted into
 * their lanes first, so that the time does not grow with the product of lanes and requests. */
static void reroute(struct lg_sender *sender)
{
	int32_t nlanes = MAX(sender->spec.lanes, 1);
	struct lg_exchange_queue *by_lane = calloc((size_t)nlanes, sizeof *by_lane);

	sender->epoch = sender->feed->epoch;
	sender->must_reroute = false;
	if (!by_lane) {
		kt_fail(sender->err, KT_ENOMEM, "out of memory");
		return;
	}
	lg_sender_add_peers(sender, sender->feed, sender->err);
	/* Their outage must be known before the new leader's first response ends it. */
	lg_sender_report_deposed(sender, lg_now());
	for (struct lg_exchange *exchange; (exchange = lg_exchange_pop(&sender->unrouted));)
		lg_exchange_push(&by_lane[exchange->lane], exchange);
	for (size_t i = 0; i < sender->npeers; i++)
		LG_FOR_LANES (lane, sender->peers[i])
			merge_queues(&by_lane[lane->number], &lane->waiting);
	for (int32_t lane = 0; lane < nlanes; lane++)
		lg_sender_release(sender, &by_lane[lane], false);
	free(by_lane);
}

/* Returns when to look at the peer's dialers again, or 0 if one has ended. */
static int64_t redial(struct lg_sender *sender, struct lg_peer *peer, int64_t now)
{
	int nopen = peer->nopen;
	struct kt_err why;

	if (!lg_peer_is_connecting(peer) && !peer->is_down)
		return INT64_MAX;
	kt_err_init(&why);
	if (lg_peer_redial(peer, now, &why)) {
		if (lg_sender_note_fault(sender, &why))
			report_loss(sender, false, &why);
		sender->must_reroute = true;
	}
	return why.code || peer->nopen > nopen ? 0 : lg_peer_next_look(peer, now);
}

void lg_sender_resume(struct lg_sender *sender)
{
	if (sender->must_reroute || sender->epoch != sender->feed->epoch)
		reroute(sender);
	send_waiting(sender);
	if (sender->feed->ops->follow_up && !sender->err->code)
		sender->feed->ops->follow_up(sender->feed);
}

int64_t lg_sender_attend(struct lg_sender *sender, int64_t now)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	int waiting = sender->waiting, pending = waiting + sender->in_flight;
	int64_t next = ops->tick && ops->tick(sender->feed, now) ? now + LG_MS : INT64_MAX;

	if (sender->feed->tick_at)
		next = MIN(next, sender->feed->tick_at);
	if (sender->must_reroute || sender->epoch != sender->feed->epoch) {
		reroute(sender);
		next = 0;
	}
	for (size_t i = 0; i < sender->npeers; i++) {
		int64_t dial_at = redial(sender, sender->peers[i], now);

		next = MIN(next, dial_at);
	}
	send_waiting(sender);
	lg_sender_flush(sender);
	return sender->waiting < waiting || sender->waiting + sender->in_flight < pending ? 0 : next;
}

struct lg_backlog lg_sender_backlog(const struct lg_sender *sender)
{
	struct lg_backlog backlog = {.waiting = sender->waiting + sender->pool.feed->deferred,
				     .in_flight = sender->in_flight,
				     .oldest = sender->oldest};

	for (size_t i = 0; i < sender->npeers; i++) {
		backlog.queues += sender->peers[i]->lanes[0]->waiting.n > 0;
		backlog.connections += sender->peers[i]->nopen;
		backlog.is_connecting |= lg_peer_is_connecting(sender->peers[i]);
	}
	return backlog;
}

/* ---- a window ---- */

void lg_sender_begin(struct lg_sender *sender, struct lg_feed *feed, struct lg_window *window, struct kt_err *err)
{
	sender->must_reroute |= feed != sender->feed;
	sender->pool.feed = sender->feed = feed;
	sender->window = window;
	sender->err = err;
	window->requests = window->answered = window->awaited = window->longest = 0;
	window->began = lg_now();
}

void lg_sender_withdraw(struct lg_sender *sender, bool keeps_blocked)
{
	if (!keeps_blocked)
		give_up_all(sender, &sender->unrouted, NULL);
	for (size_t i = 0; i < sender->npeers; i++)
		LG_FOR_LANES (lane, sender->peers[i])
			if (!keeps_blocked || !lg_lane_is_blocked(lane))
				give_up_all(sender, &lane->waiting, NULL);
}

void lg_sender_linger(struct lg_sender *sender)
{
	int64_t end = lg_now() + KC_HURRY_GRACE_MS * LG_MS;

	if (lg_stopped())
		lg_sender_withdraw(sender, false);
	while (lg_stopped() && !sender->err->code && sender->in_flight > 0 && lg_now() < end)
		lg_sender_poll(sender, end);
}

void lg_sender_pause(struct lg_sender *sender)
{
	lg_sender_flush(sender);
	sender->window->wall = lg_now() - sender->window->began;
}

/* The oldest requests come first, because an outage begins with the first one that is given up. */
void lg_sender_end(struct lg_sender *sender)
{
	for (size_t i = 0; i < sender->npeers; i++) {
		kw_buf_clear(&sender->peers[i]->out);
		LG_FOR_LANES (lane, sender->peers[i])
			for (struct lg_link *link = lane->links; link < lane->links + lane->nlinks; link++) {
				if (link->in_flight.n > 0)
					lg_link_close(link);
				give_up_all(sender, &link->in_flight, NULL);
			}
	}
	lg_sender_withdraw(sender, false);
	lg_sender_pause(sender);
}
