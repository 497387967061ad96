/* The stages before and after a workload's schedule, in which the clients only follow their own state. */
#include <sys/param.h>

#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"

/* Java's max.in.flight.requests.per.connection. Connections that are shared get the sender's default. */
enum { OWN_IN_FLIGHT = 5 };
enum { CATCH_UP_MS = 2000, AFTER_SIGNAL_MS = 2000 };
/* Kafka's default limits, because members and transactions must outlast the idle times between windows. */
enum { SESSION_MS = 1800000, TRANSACTION_MS = 900000 };

typedef bool client_test(const struct lg_client *client);

void lg_traffic_enter(struct lg_traffic *traffic, enum lg_traffic_stage stage, double rate)
{
	if (stage != traffic->stage)
		traffic->review_at = 0;
	traffic->stage = stage;
	traffic->pace.speed = rate / traffic->workload->rate;
}

static int open_sender(struct lg_traffic *traffic, bool survives_faults, struct kt_err *err)
{
	struct lg_sender_spec spec = {.connections = traffic->most_connections,
				      .lanes = traffic->nlanes,
				      .login = traffic->spec.login,
				      .in_flight = traffic->spec.in_flight,
				      .survives_faults = survives_faults,
				      .connects = LG_CONNECT_ON_DEMAND};

	if (spec.in_flight == 0 && !traffic->shares_connections)
		spec.in_flight = OWN_IN_FLIGHT;
	if (!traffic->sender && lg_sender_new(&spec, &traffic->feed, &traffic->sender, err)) {
		lg_sender_free(traffic->sender);
		traffic->sender = NULL;
		return err->code;
	}
	lg_sender_begin(traffic->sender, &traffic->feed, &traffic->window, err);
	return 0;
}

/* Returns a client that is still busy at the deadline, or NULL. A client that was done stays so for the moment. */
static const struct lg_client *await_clients(struct lg_traffic *traffic, client_test *is_busy, int64_t deadline,
					     const struct kt_err *err)
{
	const struct lg_client *client = traffic->clients, *end = client + traffic->workload->totals.clients;

	traffic->review_at = 0;
	while (!err->code && kc_now_ms() < deadline) {
		while (client < end && !is_busy(client))
			client++;
		if (client == end)
			return NULL;
		if (lg_stopped())
			deadline = MIN(deadline, traffic->stage == LG_CLOSING ? kc_now_ms() + AFTER_SIGNAL_MS : 0);
		lg_sender_poll(traffic->sender, lg_now() + LG_SHORT_PAUSE);
	}
	return client;
}

/* ---- before ---- */

static bool is_preparing(const struct lg_client *client)
{
	const struct lg_consumer *member = client->consumer;

	return (client->producer && client->producer->step != LG_IDLE) ||
	       (member && (!member->group->is_settled || member->must_beat || member->is_beating ||
			   member->is_pending || member->must_read_offsets));
}

static int fail_to_prepare(const struct lg_traffic *traffic, const struct lg_client *client, struct kt_err *err)
{
	bool has_id = !client->producer || client->producer->step == LG_IDLE;

	return kt_fail(err, KT_ETIMEOUT, "the workload's %s within %d s%s%s",
		       has_id ? "groups did not form" : "producers got no producer ids", LG_ADMIN_MS / 1000,
		       traffic->trouble.code ? ": " : "", traffic->trouble.text);
}

/* The connections for fetching are known only once the groups have formed. */
int lg_traffic_prepare(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_client *late;

	traffic->session_ms = SESSION_MS;
	traffic->transaction_ms = TRANSACTION_MS;
	if (open_sender(traffic, traffic->spec.is_load, err))
		return err->code;
	lg_traffic_reach(traffic);
	if (lg_sender_connect(traffic->sender, err))
		return err->code;
	traffic->has_groups = true;
	late = await_clients(traffic, is_preparing, kc_now_ms() + LG_ADMIN_MS, err);
	if (late)
		return err->code ? err->code : fail_to_prepare(traffic, late, err);
	lg_traffic_reach(traffic);
	lg_sender_connect(traffic->sender, err);
	traffic->connections = lg_sender_backlog(traffic->sender).connections;
	return err->code;
}

int lg_traffic_catch_up(struct lg_traffic *traffic, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + CATCH_UP_MS;

	lg_traffic_refresh(traffic, deadline, &(struct kt_err){0});
	if (open_sender(traffic, true, err))
		return err->code;
	for (int i = 0; i < traffic->workload->totals.clients; i++)
		if (traffic->clients[i].consumer)
			traffic->clients[i].consumer->must_beat = true;
	lg_traffic_reach(traffic);
	await_clients(traffic, is_preparing, deadline, err);
	while (lg_sender_backlog(traffic->sender).is_connecting && kc_now_ms() < deadline && !err->code &&
	       !lg_stopped())
		lg_sender_poll(traffic->sender, lg_now() + LG_MS);
	return err->code;
}

int lg_traffic_measure(struct lg_traffic *traffic, struct lg_window *window, struct kt_err *err)
{
	/* Enough to saturate a broker, but not to keep it busy for long after the window's time. */
	enum { UNPACED_IN_FLIGHT = 256 };

	window->most_in_flight = window->rate > 0 ? 0 : UNPACED_IN_FLIGHT;
	lg_traffic_enter(traffic, LG_RUNNING, window->rate);
	return lg_sender_run(traffic->sender, &traffic->feed, window, err);
}

/* ---- after ---- */

void lg_traffic_give_up(struct lg_traffic *traffic)
{
	lg_sender_end(traffic->sender);
	for (int i = 0; i < traffic->workload->totals.clients; i++) {
		if (traffic->clients[i].producer)
			lg_producer_give_up(traffic, traffic->clients[i].producer);
		if (traffic->clients[i].consumer)
			lg_sender_release(traffic->sender, &traffic->clients[i].consumer->held_commits, true);
	}
}

void lg_traffic_disconnect(struct lg_traffic *traffic)
{
	struct kt_err ignored = {0};

	if (!traffic->sender)
		return;
	lg_sender_begin(traffic->sender, &traffic->feed, &traffic->window, &ignored);
	lg_traffic_give_up(traffic);
	lg_sender_free(traffic->sender);
	traffic->sender = NULL;
}

static bool is_reading_offsets(const struct lg_client *client)
{
	return client->consumer && client->consumer->must_read_offsets;
}

static bool is_aborting(const struct lg_client *client)
{
	return client->producer && client->producer->requests > 0;
}

static bool has_session(const struct lg_client *client)
{
	for (const struct lg_fetch_session *it = client->consumer ? client->consumer->fetchers : NULL; it;
	     it = it->next)
		if (it->session_id || it->is_pending)
			return true;
	return false;
}

/* A new sender does it, because the old one may have failed, and its connections are held by waiting fetches. A
 * transaction that cannot be aborted is left to its timeout, and a session to the broker's eviction. */
int lg_traffic_close(struct lg_traffic *traffic, bool checks_commits, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};
	bool has_read;

	lg_traffic_disconnect(traffic);
	if (traffic->stage == LG_PREPARING || traffic->stage == LG_CLOSED)
		return 0;
	traffic->stage = LG_CLOSING;
	kt_err_init(&traffic->trouble);
	for (struct lg_client *client = traffic->clients; client < traffic->clients + traffic->workload->totals.clients;
	     client++) {
		if (client->producer)
			lg_transaction_abort(traffic, client);
		if (client->consumer)
			client->consumer->must_read_offsets =
				checks_commits && client->consumer == client->consumer->group->members;
	}
	has_read = open_sender(traffic, true, &why) == 0 && !await_clients(traffic, is_reading_offsets, deadline, &why);
	if (!why.code) {
		await_clients(traffic, is_aborting, deadline, &why);
		await_clients(traffic, has_session, MIN(deadline, kc_now_ms() + CATCH_UP_MS), &why);
	}
	if (checks_commits && !has_read)
		kt_fail(err, KT_ETIMEOUT, "%s",
			why.code		? why.text
			: traffic->trouble.code ? traffic->trouble.text
						: "OffsetFetch got no response");
	lg_traffic_disconnect(traffic);
	traffic->stage = LG_CLOSED;
	return err->code;
}
