#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "lib/client/wait.h"
#include "lib/text/array.h"
#include "loadgen/client/dialer.h"
#include "loadgen/client/sender_internal.h"
#include "loadgen/measure/outages.h"
#include "loadgen/workload/clock.h"

enum { DEFAULT_IN_FLIGHT = 16, WRITE_BYTES = 256 << 10, SPARE_DESCRIPTORS = 600 };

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
	if (exchange->sent)
		sender->in_flight--;
	else
		sender->waiting--;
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

	if (link == link->peer->first)
		kw_buf_clear(&link->peer->out);
	lg_link_fail(link);
	if (is_brokers)
		report_loss(sender, true, why);
	give_up_all(sender, &link->in_flight, is_brokers ? why : NULL);
}

/* ---- receiving ---- */

static int take(struct lg_sender *sender, struct lg_link *link, struct kw_slice frame, int64_t now, struct kt_err *why)
{
	struct lg_exchange *exchange = link->in_flight.first;
	struct lg_window *window = sender->window;

	if (!exchange || (sender->spec.is_one_way && frame.p))
		return kt_fail(why, KT_ECORRUPT, "broker %d sent a response without a request",
			       (int)link->peer->node.id);
	if (sender->feed->ops->take(sender->feed, exchange, frame, now, why)) {
		if (why->code != KT_EPEER)
			return why->code;
		stop(sender, why);
		kt_err_init(why);
	}
	window->longest = MAX(window->longest, now - exchange->sent);
	if (window->latency)
		kh_record(window->latency, now - exchange->intended);
	if (window->by_api && exchange->source)
		kh_record(&window->by_api[exchange->api], now - exchange->intended);
	link->heard_at = link->peer->heard_at = now;
	if (exchange->throttle_ms > 0)
		link->throttled_until = link->peer->throttled_until =
			now + MIN(exchange->throttle_ms, LG_THROTTLE_MAX_MS) * LG_MS;
	sender->in_flight--;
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
	struct lg_link *link = peer->first;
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
	struct lg_peer *peer = link->peer;

	exchange->sent = exchange->intended; /* until its write */
	exchange->correlation = (int32_t)(link->correlation++ & INT32_MAX);
	if (peer->out.n == 0)
		peer->writing = exchange;
	lg_exchange_push(&link->in_flight, exchange);
	sender->waiting--;
	sender->in_flight++;
	if (ops->put(sender->feed, exchange, peer->newest, &peer->out, sender->err) == 0 && peer->out.failed)
		kw_buf_fail(&peer->out, sender->err,
			    "the requests are too large to send; use fewer or smaller records");
	if (sender->err->code) {
		kw_buf_clear(&peer->out);
		sender->is_broken = true;
		return;
	}
	if (exchange->ends_connection) {
		link->is_ending = true;
		ops->name_successor(sender->feed, link->client_id);
	}
	if ((sender->window->rate > 0 && !sender->spec.shares_writes) || peer->out.n >= WRITE_BYTES ||
	    !lg_link_has_room(link))
		flush(sender, peer);
}

static void send_waiting(struct lg_sender *sender, struct lg_peer *peer)
{
	struct lg_link *link;

	while (peer->waiting.n > 0 && !sender->err->code && (link = lg_peer_turn(peer)))
		put(sender, link, lg_exchange_pop(&peer->waiting));
}

static struct lg_peer *find_peer(const struct lg_sender *sender, int32_t node)
{
	for (size_t i = 0; i < sender->npeers; i++)
		if (sender->peers[i]->node.id == node)
			return sender->peers[i];
	return NULL;
}

/* The brokers take turns, but one that seems to work comes first. */
static struct lg_peer *any_peer(struct lg_sender *sender)
{
	struct lg_peer *peer = NULL;

	for (size_t i = 0; i < sender->npeers && (!peer || peer->is_down || peer->is_silent); i++)
		peer = sender->peers[sender->turn++ % sender->npeers];
	return peer;
}

static void dispatch(struct lg_sender *sender, struct lg_exchange *exchange)
{
	int32_t node = sender->feed->ops->route(sender->feed, exchange);
	struct lg_peer *peer = node == LG_ANY_BROKER ? any_peer(sender) : find_peer(sender, node);
	struct lg_link *link = peer && peer->waiting.n == 0 && !sender->err->code ? lg_peer_turn(peer) : NULL;

	exchange->node = peer ? peer->node.id : LG_NO_ROUTE;
	if (link) {
		put(sender, link, exchange);
		return;
	}
	exchange->was_held = true;
	lg_exchange_push(peer ? &peer->waiting : &sender->unrouted, exchange);
	if (peer && !lg_peer_is_blocked(peer))
		return;
	exchange->was_blocked = true;
	if (sender->feed->ops->stall)
		sender->feed->ops->stall(sender->feed, exchange);
}

bool lg_sender_offer(struct lg_sender *sender, int64_t intended)
{
	struct lg_exchange *exchange = sender->spare ? sender->spare : calloc(1, sizeof *exchange);
	int waiting = sender->waiting;

	if (!exchange) {
		kt_fail(sender->err, KT_ENOMEM, "out of memory");
		return false;
	}
	sender->spare = exchange->next;
	*exchange = (struct lg_exchange){
		.intended = intended, .batches = exchange->batches, .batch_capacity = exchange->batch_capacity};
	sender->feed->ops->choose(sender->feed, sender->window->role, exchange);
	sender->window->requests++;
	sender->waiting++;
	dispatch(sender, exchange);
	if (sender->waiting == waiting)
		return true;
	/* A feed that is far behind its schedule offers no further request until the overdue ones are gone. */
	if (sender->window->rate > 0)
		lg_sender_expire(sender, find_peer(sender, exchange->node), lg_now());
	return false;
}

bool lg_sender_reach(struct lg_sender *sender, int32_t node)
{
	struct lg_peer *peer = find_peer(sender, node);

	if (!peer || sender->err->code)
		return false;
	if (peer->waiting.n == 0 && lg_peer_turn(peer))
		return true;
	peer->is_wanted = peer->nopen < peer->nlinks;
	return false;
}

bool lg_sender_has_queue(const struct lg_sender *sender, int32_t node)
{
	const struct lg_peer *peer = find_peer(sender, node);

	return peer && peer->waiting.n > 0;
}

/* ---- brokers that fail or move ---- */

/* Each new broker gets its part of the connections. */
static int add_peers(struct lg_sender *sender, const struct lg_feed *feed, struct kt_err *err)
{
	int connections = sender->spec.connections;

	for (int i = 0; i < feed->nbrokers; i++) {
		struct lg_peer *peer = find_peer(sender, feed->brokers[i].id);
		int nlinks = MAX(1, connections / feed->nbrokers + (i < connections % feed->nbrokers));

		if (peer) {
			lg_peer_relocate(peer, &feed->brokers[i]);
			continue;
		}
		if (!KT_RESERVE(sender->peers, sender->capacity, sender->npeers + 1) ||
		    !(peer = lg_peer_new(&sender->pool, &feed->brokers[i], nlinks)))
			return kt_fail(err, KT_ENOMEM, "out of memory");
		sender->peers[sender->npeers++] = peer;
	}
	return 0;
}

/* Moves the exchanges of `from` into `to`. Both are in the order of their schedule. */
static void merge_queues(struct lg_exchange_queue *to, struct lg_exchange_queue *from)
{
	struct lg_exchange_queue merged = {0};

	while (to->n + from->n > 0) {
		bool is_older = to->n == 0 || (from->n > 0 && from->first->intended < to->first->intended);

		lg_exchange_push(&merged, lg_exchange_pop(is_older ? from : to));
	}
	*to = merged;
}

/* The requests keep their order, so that none waits behind later ones. */
static void reroute(struct lg_sender *sender)
{
	struct lg_exchange_queue all = {0};

	sender->epoch = sender->feed->epoch;
	sender->must_reroute = false;
	add_peers(sender, sender->feed, sender->err);
	/* Their outage must be known before the new leader's first response ends it. */
	lg_sender_report_deposed(sender, lg_now());
	for (size_t i = 0; i < sender->npeers; i++)
		merge_queues(&all, &sender->peers[i]->waiting);
	merge_queues(&all, &sender->unrouted);
	while (all.n > 0)
		dispatch(sender, lg_exchange_pop(&all));
}

/* Returns when to look at the peer's dialer again, or 0 if it has ended. Most connections are open within a
 * millisecond. */
static int64_t redial(struct lg_sender *sender, struct lg_peer *peer, int64_t now)
{
	int nopen = peer->nopen;
	struct kt_err why;

	if (nopen == peer->nlinks)
		return INT64_MAX;
	kt_err_init(&why);
	if (lg_peer_redial(peer, now, &why)) {
		if (lg_sender_note_fault(sender, &why))
			report_loss(sender, false, &why);
		sender->must_reroute = true;
	}
	if (why.code || peer->nopen > nopen)
		return 0;
	if (peer->dialer)
		return now + MAX(LG_MS / 10, (now - peer->dial_at) / 8);
	return lg_peer_is_connecting(peer) ? peer->dial_at : INT64_MAX;
}

void lg_sender_resume(struct lg_sender *sender)
{
	if (sender->must_reroute || sender->epoch != sender->feed->epoch)
		reroute(sender);
	for (size_t i = 0; i < sender->npeers; i++)
		send_waiting(sender, sender->peers[i]);
}

int64_t lg_sender_attend(struct lg_sender *sender, int64_t now)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	int waiting = sender->waiting, pending = waiting + sender->in_flight;
	int64_t next = ops->tick && ops->tick(sender->feed, now) ? now + LG_MS : INT64_MAX;

	if (sender->pool.renewal_failure.code) {
		report_loss(sender, false, &sender->pool.renewal_failure);
		kt_err_init(&sender->pool.renewal_failure);
	}
	if (sender->must_reroute || sender->epoch != sender->feed->epoch) {
		reroute(sender);
		next = 0;
	}
	for (size_t i = 0; i < sender->npeers; i++) {
		int64_t dial_at = redial(sender, sender->peers[i], now);

		next = MIN(next, dial_at);
		send_waiting(sender, sender->peers[i]);
		flush(sender, sender->peers[i]);
	}
	return sender->waiting < waiting || sender->waiting + sender->in_flight < pending ? 0 : next;
}

struct lg_backlog lg_sender_backlog(const struct lg_sender *sender)
{
	struct lg_backlog backlog = {
		.waiting = sender->waiting, .in_flight = sender->in_flight, .oldest = sender->oldest};

	for (size_t i = 0; i < sender->npeers; i++) {
		backlog.queues += sender->peers[i]->waiting.n > 0;
		backlog.is_connecting |= lg_peer_is_connecting(sender->peers[i]);
	}
	return backlog;
}

/* ---- a window ---- */

void lg_sender_begin(struct lg_sender *sender, struct lg_feed *feed, struct lg_window *window, struct kt_err *err)
{
	sender->must_reroute |= feed != sender->feed;
	sender->feed = feed;
	sender->window = window;
	sender->err = err;
	window->requests = window->longest = 0;
	window->began = lg_now();
}

void lg_sender_withdraw(struct lg_sender *sender, bool keeps_blocked)
{
	if (!keeps_blocked)
		give_up_all(sender, &sender->unrouted, NULL);
	for (size_t i = 0; i < sender->npeers; i++)
		if (!keeps_blocked || !lg_peer_is_blocked(sender->peers[i]))
			give_up_all(sender, &sender->peers[i]->waiting, NULL);
}

void lg_sender_linger(struct lg_sender *sender)
{
	int64_t end = lg_now() + KC_HURRY_GRACE_MS * LG_MS;

	if (lg_stopped())
		lg_sender_withdraw(sender, false);
	while (lg_stopped() && !sender->err->code && sender->in_flight > 0 && lg_now() < end)
		lg_sender_poll(sender, end);
}

/* The oldest requests come first, because an outage begins with the first one that is given up. */
void lg_sender_end(struct lg_sender *sender)
{
	for (size_t i = 0; i < sender->npeers; i++) {
		struct lg_peer *peer = sender->peers[i];

		kw_buf_clear(&peer->out);
		for (int k = 0; k < peer->nlinks && sender->in_flight > 0; k++) {
			if (peer->links[k].in_flight.n > 0)
				lg_link_close(&peer->links[k]);
			give_up_all(sender, &peer->links[k].in_flight, NULL);
		}
	}
	lg_sender_withdraw(sender, false);
	sender->window->wall = lg_now() - sender->window->began;
}

/* ---- life ---- */

static int allow_descriptors(int connections, struct kt_err *err)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) || files.rlim_cur >= (rlim_t)connections + SPARE_DESCRIPTORS)
		return 0;
	files.rlim_cur = MIN(files.rlim_max, files.rlim_cur + (rlim_t)connections + SPARE_DESCRIPTORS);
	if (files.rlim_cur > (rlim_t)connections && setrlimit(RLIMIT_NOFILE, &files) == 0)
		return 0;
	return kt_fail(err, KT_ESYS, "cannot open %d connections: the limit on open files (ulimit -Hn) is %llu",
		       connections, (unsigned long long)files.rlim_max);
}

static void free_peers(struct lg_sender *sender)
{
	while (sender->npeers > 0)
		lg_peer_free(sender->peers[--sender->npeers]);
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
					.sender = sender};
	if (allow_descriptors(spec->connections, err) || lg_loop_join(sender, err) || add_peers(sender, feed, err))
		return err->code;
	for (size_t i = 0; i < sender->npeers && spec->connects == LG_CONNECT_NOW && !err->code; i++)
		lg_peer_connect(sender->peers[i], err);
	/* At a broker's limit, these connections would leave none for the caller's clean-up. */
	if (err->code)
		free_peers(sender);
	lg_precise_timers();
	return err->code;
}

void lg_sender_free(struct lg_sender *sender)
{
	if (!sender)
		return;
	free_peers(sender);
	lg_dialer_free(sender->pool.retired);
	for (struct lg_exchange *exchange; (exchange = sender->spare);) {
		sender->spare = exchange->next;
		free(exchange->batches);
		free(exchange);
	}
	lg_loop_leave(sender);
	free(sender->peers);
	free(sender);
}
