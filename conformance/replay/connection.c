#include "conformance/replay/connection.h"

#include <poll.h>
#include <stdlib.h>

#include "lib/client/retry.h"

enum {
	LATER = 6,	  /* after a confirmed timeout, a response gets this part of the time */
	TIMEOUTS_MAX = 3, /* of a target that has never responded */
};

int cf_replay_timeout_ms(const struct cf_replay *replay)
{
	return replay->options->timeout_ms / (replay->has_stalled ? LATER : 1);
}

/* ---- sending ---- */

/* For a recorded login, the connection must be new, and is not opened again. */
static int open_link(const struct cf_replay *replay, struct cf_link *link, bool is_new, struct kt_err *err)
{
	link->timeout = cf_replay_timeout_ms(replay);
	cf_due_fini(&link->due); /* a malformed frame or a SASL token may have left something */
	if (replay->sandbox || (link->login && link->login->sasl))
		return cf_link_reopen_idle(link, err) ? err->code : cf_link_open(link, err);
	if (is_new && kc_connect(link->host, link->port, NULL, kc_now_ms() + link->timeout, &link->conn, err) == 0)
		kc_use_login(link->conn, link->login);
	return err->code;
}

static struct cf_replay_connection *connect_to(struct cf_replay *replay, uint64_t number, const struct cf_link *broker,
					       struct kt_err *err)
{
	struct cf_replay_connection *it = replay->connections;

	while (it &&
	       (it->number != number || it->link.port != broker->port || strcmp(it->link.host, broker->host) != 0))
		it = it->next;
	if (it)
		return open_link(replay, &it->link, false, err) ? NULL : it;
	it = malloc(sizeof *it);
	if (!it) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	*it = (struct cf_replay_connection){replay->connections, number, *broker};
	replay->connections = it;
	return open_link(replay, &it->link, true, err) ? NULL : it;
}

static bool write_frame(struct cf_replay_step *step, struct cf_link *link, struct kw_slice frame)
{
	struct kt_err why = {0};

	if (!link->conn) {
		cf_step_conclude(step, step->has_response ? CF_STEP_NOT_CHECKED : CF_STEP_NOT_COMPARED,
				 "not sent, because the connection had ended earlier in the replay");
		return false;
	}
	if (cf_link_send(link, frame.p, frame.n, NULL, &why) == 0)
		return true;
	cf_link_close(link);
	if (!step->broker_closed)
		cf_step_conclude(step, CF_STEP_DIFFERENT, "the request cannot be sent: %.200s", why.text);
	return false;
}

void cf_step_not_sent(struct cf_replay *replay, struct cf_replay_step *step, const struct kt_err *why)
{
	replay->has_stopped |= why->code != KT_EUSAGE;
	if (why->code == KT_EUSAGE)
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "not sent: %s", why->text);
	else if (step->nattempts > 0 && kc_is_connection_error(why->code))
		cf_step_conclude(step, CF_STEP_DIFFERENT,
				 "%s v%d: the target went down instead of responding, which ends the replay: %.200s",
				 kw_api_name(step->api), step->version, why->text);
	else
		kt_fail(replay->err, why->code, "%s", why->text);
}

struct cf_replay_connection *cf_connection_send(struct cf_replay *replay, struct cf_replay_step *step, uint64_t number,
						struct kw_slice frame, const struct cf_preparing *how)
{
	struct cf_replay_connection *connection = NULL;
	struct cf_prepared prepared = {0};
	struct kt_err why = {0};

	if (replay->has_stopped)
		return NULL;
	if (replay->sandbox && cf_sandbox_prepare(replay->sandbox, frame, how, &prepared, &why) == 0)
		frame = (struct kw_slice){prepared.frame.p, prepared.frame.n};
	if (!why.code)
		connection =
			connect_to(replay, number, prepared.broker.port ? &prepared.broker : &replay->bootstrap, &why);
	if (!connection)
		cf_step_not_sent(replay, step, &why);
	else if (!write_frame(step, &connection->link, frame))
		connection = NULL;
	kw_buf_fini(&prepared.frame);
	return connection;
}

/* ---- receiving ---- */

static const char *api_name(const struct cf_replay_step *step)
{
	return kw_api_name(step->api) ? kw_api_name(step->api) : "unknown API";
}

static void note_failure(struct cf_replay *replay, const struct cf_replay_step *step, const struct kt_err *why)
{
	if (replay->unanswered++ == 0)
		snprintf(replay->first_failure, sizeof replay->first_failure, "%s v%d: %.200s", api_name(step),
			 step->version, why->text);
	replay->timeouts += why->code == KT_ETIMEOUT;
	if (!replay->answered && replay->timeouts >= TIMEOUTS_MAX)
		replay->has_stopped =
			kt_fail(replay->err, KT_ETIMEOUT,
				"the target did not respond to any of %d requests, each sent on its own connection: %s",
				TIMEOUTS_MAX, why->text);
}

/* A wrong correlation id that was recorded is no difference. */
static bool excuses_correlation(const struct cf_replay_step *step, struct kw_slice frame)
{
	const struct kw_buf *recorded = &step->response_frame;

	return step->is_token || (step->is_verbatim && recorded->n >= sizeof(int32_t) && frame.n >= sizeof(int32_t) &&
				  kw_rd32(recorded->p) == kw_rd32(frame.p));
}

/* As for a case, the table of obstacles says whether a lost response needs another attempt, and what it proves. */
static void judge_loss(struct cf_replay_step *step, const struct kt_err *why)
{
	struct cf_attempt attempt = {.verdict = CF_FAIL, .kind = CF_KIND_NO_RESPONSE, .was_alone = true};
	struct cf_decision decision;

	if (why->code == KT_ETIMEOUT || kc_is_connection_error(why->code))
		attempt.obstacle = why->code == KT_ETIMEOUT ? CF_OBSTACLE_TIMEOUT : CF_OBSTACLE_CLOSE;
	if (step->nattempts < CF_MAX_ATTEMPTS)
		step->attempts[step->nattempts++] = attempt;
	decision = cf_next(step->attempts, step->nattempts, !step->is_verbatim);
	if (decision.action == CF_DONE)
		cf_step_conclude(step, decision.verdict == CF_FAIL ? CF_STEP_DIFFERENT : CF_STEP_NOT_CHECKED,
				 "%s v%d: expected a response, but got no valid one: %.200s", api_name(step),
				 step->version, why->text);
}

bool cf_connection_receive(struct cf_replay *replay, struct cf_replay_step *step,
			   struct cf_replay_connection *connection, struct kw_slice *frame)
{
	struct kt_err why = {0};

	*frame = (struct kw_slice){0};
	cf_link_receive_frame(&connection->link, NULL, frame, &why);
	if (frame->p)
		replay->answered++;
	else
		note_failure(replay, step, &why);
	if (!why.code || (frame->p && excuses_correlation(step, *frame)))
		return true;
	judge_loss(step, &why);
	replay->has_stalled |= why.code == KT_ETIMEOUT && !cf_step_goes_on(step);
	cf_link_close(&connection->link);
	return false;
}

/* Readable TLS bytes need not be a response, so they are taken in first. */
bool cf_connection_is_ready(const struct cf_replay_connection *connection, int wait_ms)
{
	if (!kc_has_frame(connection->link.conn))
		poll(&(struct pollfd){.fd = kc_fd(connection->link.conn), .events = POLLIN}, 1, wait_ms);
	return kc_wait_close(connection->link.conn, kc_now_ms()) != KC_OPEN || kc_has_frame(connection->link.conn);
}

void cf_connection_expect_close(const struct cf_replay *replay, struct cf_replay_step *step,
				struct cf_replay_connection *connection, bool is_explained)
{
	int64_t deadline = kc_now_ms() + replay->options->timeout_ms / LATER;

	while (!cf_connection_is_ready(connection, (int)(deadline > kc_now_ms() ? deadline - kc_now_ms() : 0)) &&
	       kc_now_ms() < deadline)
		continue;
	if (kc_fate(connection->link.conn) == KC_OPEN || kc_has_frame(connection->link.conn))
		cf_step_conclude(step, is_explained ? CF_STEP_DIFFERENT : CF_STEP_NOT_CHECKED,
				 "the broker closed the connection in the recording, but %s in the replay",
				 kc_has_frame(connection->link.conn) ? "sent a response" : "kept it open");
	cf_link_close(&connection->link);
}

void cf_connections_close(struct cf_replay *replay, uint64_t number)
{
	for (struct cf_replay_connection **place = &replay->connections; *place;) {
		struct cf_replay_connection *it = *place;

		if (it->number != number) {
			place = &it->next;
			continue;
		}
		*place = it->next;
		cf_link_close(&it->link);
		free(it);
	}
}

void cf_connections_fini(struct cf_replay *replay)
{
	while (replay->connections)
		cf_connections_close(replay, replay->connections->number);
}
