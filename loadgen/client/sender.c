#include "loadgen/client/sender.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "lib/text/array.h"
#include "loadgen/client/dialer.h"
#include "loadgen/client/peer.h"
#include "loadgen/workload/clock.h"

enum { DEFAULT_IN_FLIGHT = 16, EVENTS = 256, WRITE_BYTES = 256 << 10, SPARE_DESCRIPTORS = 600 };

#define REQUEST_TIMEOUT (LG_REQUEST_TIMEOUT_MS * LG_MS)
#define REVIEW_INTERVAL (50 * LG_MS)
/* After this silence, the feed checks whether the broker still has its roles. */
#define SUSPICIOUS_SILENCE (400 * LG_MS)
/* After this silence, a request is given up if its role has moved. */
#define FUTILE_SILENCE (4 * LG_SECOND)

struct lg_sender {
	struct lg_sender_spec spec;
	struct lg_pool pool;
	struct lg_peer **peers;
	size_t npeers, capacity, turn;
	struct lg_exchange_queue unrouted;
	struct lg_exchange *spare;
	int waiting, in_flight;
	uint32_t epoch; /* of the feed, when the waiting requests were routed */
	bool must_reroute, is_broken;
	int64_t review_at, oldest;
	int timer;
	int64_t timer_at;

	/* from lg_sender_begin() on */
	struct lg_feed *feed;
	struct lg_window *window;
	struct kt_err *err;
};

/* ---- failures ---- */

static void stop(struct lg_sender *sender, const struct kt_err *why)
{
	kt_fail(sender->err, why->code, "%s", why->text);
	sender->is_broken |= why->code != KT_EPEER;
}

static void note_fault(struct lg_sender *sender, const struct kt_err *why)
{
	if (sender->spec.survives_faults && why->code != KT_ENOMEM && why->code != KT_ESYS)
		return;
	stop(sender, why);
	sender->is_broken = true;
}

static void recycle(struct lg_sender *sender, struct lg_exchange *exchange)
{
	exchange->next = sender->spare;
	sender->spare = exchange;
}

static void give_up(struct lg_sender *sender, struct lg_exchange *exchange, const struct kt_err *why)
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
		give_up(sender, lg_exchange_pop(queue), why);
}

/* A broker may close an idle connection at any time. */
static void drop_link(struct lg_sender *sender, struct lg_link *link, const struct kt_err *why)
{
	if (link->in_flight.n > 0)
		note_fault(sender, why);
	if (link == link->peer->first)
		kw_buf_clear(&link->peer->out);
	lg_link_close(link);
	give_up_all(sender, &link->in_flight, why);
}

/* ---- sending ---- */

static void flush(struct lg_sender *sender, struct lg_peer *peer)
{
	struct lg_link *link = peer->first;
	struct kt_err why;

	kt_err_init(&why);
	if (peer->out.n > 0 && lg_peer_flush(peer, &why))
		drop_link(sender, link, &why);
}

static void put(struct lg_sender *sender, struct lg_link *link, struct lg_exchange *exchange)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	struct lg_peer *peer = link->peer;

	exchange->sent = lg_now();
	exchange->correlation = (int32_t)(link->correlation++ & INT32_MAX);
	if (link->in_flight.n == 0)
		link->heard_at = exchange->sent;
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
	if (sender->window->rate > 0 || peer->out.n >= WRITE_BYTES || !lg_link_has_room(link))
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
	exchange->was_held |= !link;
	exchange->was_blocked |= !link && (!peer || peer->is_down);
	if (link)
		put(sender, link, exchange);
	else
		lg_exchange_push(peer ? &peer->waiting : &sender->unrouted, exchange);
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
	return sender->waiting == waiting;
}

/* ---- receiving ---- */

static int take(struct lg_sender *sender, struct lg_link *link, struct kw_slice frame, int64_t now, struct kt_err *why)
{
	struct lg_exchange *exchange = link->in_flight.first;
	struct lg_window *window = sender->window;

	if (!exchange)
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

static void handle(struct lg_sender *sender, const struct epoll_event *event)
{
	struct lg_link *link = event->data.ptr;
	struct kt_err why;

	kt_err_init(&why);
	if (((event->events & EPOLLOUT) && lg_link_write(link, &why)) ||
	    ((event->events & ~(uint32_t)EPOLLOUT) && receive(sender, link, &why)))
		drop_link(sender, link, &why);
	else
		lg_link_update(link);
}

/* epoll_wait() counts in milliseconds, which is too coarse for a schedule. The timer also stays set while responses
 * wake the thread, and setting one is expensive on a virtual machine. Its event has no link. */
static int await_events(struct lg_sender *sender, struct epoll_event *events, int64_t until)
{
	struct itimerspec at = {.it_value = {.tv_sec = until / LG_SECOND, .tv_nsec = until % LG_SECOND}};
	bool waits = until > lg_now();

	if (waits && until != sender->timer_at) {
		waits = timerfd_settime(sender->timer, TFD_TIMER_ABSTIME, &at, NULL) == 0;
		sender->timer_at = until;
	}
	return epoll_wait(sender->pool.epoll, events, EVENTS, waits ? -1 : 0);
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
			peer->node = feed->brokers[i];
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
	for (size_t i = 0; i < sender->npeers; i++)
		merge_queues(&all, &sender->peers[i]->waiting);
	merge_queues(&all, &sender->unrouted);
	while (all.n > 0)
		dispatch(sender, lg_exchange_pop(&all));
}

static void note_age(struct lg_sender *sender, const struct lg_exchange_queue *queue)
{
	if (queue->n > 0)
		sender->oldest = MIN(sender->oldest, queue->first->intended);
}

static void expire(struct lg_sender *sender, struct lg_exchange_queue *queue, int64_t now, enum kt_code code,
		   const char *cause)
{
	while (queue->n > 0 && now - queue->first->intended > REQUEST_TIMEOUT) {
		struct kt_err why = {0};

		kt_fail(&why, code, "a request could not be sent for %d s, because %s", LG_REQUEST_TIMEOUT_MS / 1000,
			cause);
		note_fault(sender, &why);
		give_up(sender, lg_exchange_pop(queue), &why);
	}
	note_age(sender, queue);
}

/* Whether one of the link's requests now belongs to another broker. */
static bool has_moved(const struct lg_sender *sender, const struct lg_link *link)
{
	for (const struct lg_exchange *exchange = link->in_flight.first; exchange; exchange = exchange->next) {
		int32_t node = sender->feed->ops->route(sender->feed, exchange);

		if (node >= 0 && node != exchange->node)
			return true;
	}
	return false;
}

/* Returns whether the link's response is overdue. */
static bool review_link(struct lg_sender *sender, struct lg_link *link, int64_t now)
{
	int64_t silence = link->in_flight.n > 0 ? now - link->heard_at : 0;

	if (silence > REQUEST_TIMEOUT || (silence > FUTILE_SILENCE && has_moved(sender, link))) {
		struct kt_err why = {0};

		kt_fail(&why, KT_ETIMEOUT, "the broker sent no response for %d s to a %s request",
			(int)(silence / LG_SECOND), kw_api_name(lg_api_keys[link->in_flight.first->api]));
		drop_link(sender, link, &why);
	}
	note_age(sender, &link->in_flight);
	return silence > SUSPICIOUS_SILENCE;
}

static void review(struct lg_sender *sender, int64_t now)
{
	sender->review_at = now + REVIEW_INTERVAL;
	sender->oldest = now;
	expire(sender, &sender->unrouted, now, KT_ETIMEOUT, "it had no leader, coordinator or stable group");
	for (size_t i = 0; i < sender->npeers; i++) {
		struct lg_peer *peer = sender->peers[i];
		bool is_silent = peer->dialer && now - peer->dial_at > SUSPICIOUS_SILENCE;

		for (int k = 0; k < peer->nlinks; k++)
			is_silent |= review_link(sender, &peer->links[k], now);
		is_silent &= now - peer->heard_at > SUSPICIOUS_SILENCE;
		sender->must_reroute |= is_silent && !peer->is_silent;
		peer->is_silent = is_silent;
		if (is_silent || peer->is_down)
			expire(sender, &peer->waiting, now, KT_ETIMEOUT, "its broker was unavailable");
		else
			expire(sender, &peer->waiting, now, KT_ELIMIT, "its broker was busy with earlier ones");
		if (sender->feed->ops->suspect && (is_silent || (peer->is_down && peer->waiting.n > 0)))
			sender->feed->ops->suspect(sender->feed, peer->node.id);
	}
}

/* Returns when to look at the peer's dialer again. Most connections are open within a millisecond. */
static int64_t redial(struct lg_sender *sender, struct lg_peer *peer, int64_t now)
{
	struct kt_err why;

	if (peer->nopen == peer->nlinks)
		return INT64_MAX;
	kt_err_init(&why);
	if (lg_peer_redial(peer, now, &why)) {
		note_fault(sender, &why);
		sender->must_reroute = true;
	}
	return peer->dialer ? now + MAX(LG_MS / 10, (now - peer->dial_at) / 8) : peer->dial_at;
}

/* Does all that is due without a response, and returns when to do so again. */
static int64_t attend(struct lg_sender *sender, int64_t now)
{
	const struct lg_feed_ops *ops = sender->feed->ops;
	int64_t next = ops->tick && ops->tick(sender->feed, now) ? now + LG_MS : INT64_MAX;

	if (now >= sender->review_at)
		review(sender, now);
	if (sender->must_reroute || sender->epoch != sender->feed->epoch)
		reroute(sender);
	for (size_t i = 0; i < sender->npeers; i++) {
		int64_t dial_at = redial(sender, sender->peers[i], now);

		next = MIN(next, dial_at);
		send_waiting(sender, sender->peers[i]);
		flush(sender, sender->peers[i]);
	}
	return MIN(next, sender->review_at);
}

void lg_sender_poll(struct lg_sender *sender, int64_t until)
{
	struct epoll_event events[EVENTS];
	int waiting = sender->waiting, pending = waiting + sender->in_flight, n;
	bool was_connecting = lg_sender_backlog(sender).is_connecting;
	int64_t next = attend(sender, lg_now());

	/* The caller may be waiting for this progress. */
	if (sender->waiting < waiting || sender->waiting + sender->in_flight < pending ||
	    (was_connecting && !lg_sender_backlog(sender).is_connecting))
		next = 0;
	n = await_events(sender, events, MIN(until, next));
	for (int i = 0; i < n && !sender->is_broken; i++)
		if (events[i].data.ptr)
			handle(sender, &events[i]);
	for (size_t i = 0; i < sender->npeers; i++)
		send_waiting(sender, sender->peers[i]);
}

struct lg_backlog lg_sender_backlog(const struct lg_sender *sender)
{
	struct lg_backlog backlog = {
		.waiting = sender->waiting, .in_flight = sender->in_flight, .oldest = sender->oldest};

	for (size_t i = 0; i < sender->npeers; i++)
		backlog.is_connecting |= sender->peers[i]->nopen < sender->peers[i]->nlinks;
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

void lg_sender_end(struct lg_sender *sender)
{
	give_up_all(sender, &sender->unrouted, NULL);
	for (size_t i = 0; i < sender->npeers; i++) {
		struct lg_peer *peer = sender->peers[i];

		give_up_all(sender, &peer->waiting, NULL);
		kw_buf_clear(&peer->out);
		for (int k = 0; k < peer->nlinks && sender->in_flight > 0; k++) {
			if (peer->links[k].in_flight.n > 0)
				lg_link_close(&peer->links[k]);
			give_up_all(sender, &peer->links[k].in_flight, NULL);
		}
	}
	sender->window->wall = lg_now() - sender->window->began;
}

/* When the next request is due; INT64_MAX after the last. */
static int64_t next_due(const struct lg_window *window, int64_t now)
{
	double elapsed = (double)(now - window->began) / 1e9;
	double at = window->rate > 0 ? (double)window->requests / window->rate : elapsed;

	if (window->limit > 0 && window->requests >= window->limit)
		return INT64_MAX;
	if (window->requests > 0 &&
	    (at >= window->seconds || elapsed >= LG_WINDOW_OVERRUN * window->seconds || lg_stopped()))
		return INT64_MAX;
	return window->rate > 0 ? window->began + llround(at * 1e9) : now;
}

static bool has_enough(const struct lg_window *window)
{
	return window->enough > 0 && window->requests >= window->enough;
}

/* While a request waits, later ones stay due, so the window has no backlog beyond its connections. After a rejection
 * the other responses are still read, because only acknowledged records can be deleted. */
int lg_sender_run(struct lg_sender *sender, struct lg_feed *feed, struct lg_window *window, struct kt_err *err)
{
	lg_sender_begin(sender, feed, window, err);
	while (!sender->is_broken) {
		int64_t now = lg_now(), due = INT64_MAX;

		while (!err->code && (due = next_due(window, now)) <= now && sender->waiting == 0)
			lg_sender_offer(sender, due);
		if (sender->in_flight == 0 && err->code)
			break;
		if (sender->in_flight + sender->waiting == 0 && !lg_sender_backlog(sender).is_connecting &&
		    (due == INT64_MAX || (due > now && has_enough(window))))
			break;
		lg_sender_poll(sender, sender->waiting > 0 || err->code ? INT64_MAX : due);
	}
	lg_sender_end(sender);
	return err->code || !feed->ops->settle ? err->code : feed->ops->settle(feed, err);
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

int lg_sender_new(const struct lg_sender_spec *spec, const struct lg_feed *feed, struct lg_sender **out,
		  struct kt_err *err)
{
	struct lg_sender *sender = *out = calloc(1, sizeof *sender);

	if (!sender)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	sender->spec = *spec;
	sender->pool = (struct lg_pool){.login = spec->login,
					.epoll = epoll_create1(EPOLL_CLOEXEC),
					.depth = spec->in_flight > 0 ? spec->in_flight : DEFAULT_IN_FLIGHT};
	sender->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	if (sender->pool.epoll < 0 || sender->timer < 0 ||
	    epoll_ctl(sender->pool.epoll, EPOLL_CTL_ADD, sender->timer, &(struct epoll_event){.events = EPOLLIN}))
		return kt_fail(err, KT_ESYS, "cannot watch connections: %s", strerror(errno));
	if (allow_descriptors(spec->connections, err) || add_peers(sender, feed, err))
		return err->code;
	for (size_t i = 0; i < sender->npeers && !spec->connects_later && !err->code; i++)
		lg_peer_connect(sender->peers[i], err);
	lg_precise_timers();
	return err->code;
}

void lg_sender_free(struct lg_sender *sender)
{
	if (!sender)
		return;
	for (size_t i = 0; i < sender->npeers; i++)
		lg_peer_free(sender->peers[i]);
	lg_dialer_free(sender->pool.retired);
	for (struct lg_exchange *exchange; (exchange = sender->spare);) {
		sender->spare = exchange->next;
		free(exchange->batches);
		free(exchange);
	}
	if (sender->pool.epoll >= 0)
		close(sender->pool.epoll);
	if (sender->timer >= 0)
		close(sender->timer);
	free(sender->peers);
	free(sender);
}
