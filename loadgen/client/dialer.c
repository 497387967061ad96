/* A slow or paused broker responds on an old connection in the end. A broker behind a network fault may never do so,
 * although it serves new connections again. One timeout cannot suit both, so the first attempt gets a long one, and
 * while it is pending, short attempts follow each other beside it. */
#include "loadgen/client/dialer.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/client/silence.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/task.h"
#include "loadgen/workload/clock.h"

enum { FIRST_TIMEOUT_MS = 30000 };

/* How long the first attempt may lag behind a later one, as it does when a paused broker resumes. */
#define OVERTAKING_MARGIN (200 * LG_MS)

struct attempt {
	const struct lg_dialer *dialer;
	struct lg_task task;
	int64_t timeout_ms;
	struct kc_conn *conn;
	struct kt_err err;
};

struct lg_dialer {
	struct kc_node node;
	char client_id[64];
	const struct kc_login *login;
	int64_t patience_ms;
	struct attempt first, later;
	int64_t later_connected_at; /* 0: not yet */
	struct lg_dialer *next;	    /* in a list of retired dialers */
};

static void dial(void *arg)
{
	struct attempt *attempt = arg;
	const struct lg_dialer *dialer = attempt->dialer;
	int64_t deadline = kc_now_ms() + attempt->timeout_ms;

	if (!attempt->conn) {
		lg_dial_as(dialer->client_id, dialer->node.host, dialer->node.port, dialer->login, deadline,
			   &attempt->conn, &attempt->err);
	} else if (kc_log_in(attempt->conn, deadline, &attempt->err)) {
		kc_free(attempt->conn);
		attempt->conn = NULL;
	}
	if (attempt->conn)
		kc_note_responded(dialer->node.host, dialer->node.port);
}

static void start(struct lg_dialer *dialer, struct attempt *attempt, int64_t timeout_ms, struct kc_conn *expiring)
{
	*attempt = (struct attempt){.dialer = dialer, .timeout_ms = timeout_ms, .conn = expiring};
	lg_task_start(&attempt->task, dial, attempt, &attempt->err);
}

struct lg_dialer *lg_dialer_new(const struct kc_node *node, const char *client_id, const struct kc_login *login,
				struct kc_conn *expiring)
{
	struct lg_dialer *dialer = calloc(1, sizeof *dialer);

	if (!dialer) {
		kc_free(expiring);
		return NULL;
	}
	dialer->node = *node;
	snprintf(dialer->client_id, sizeof dialer->client_id, "%s", client_id);
	dialer->login = login;
	dialer->patience_ms = kc_patience_ms(node->host, node->port);
	start(dialer, &dialer->first, FIRST_TIMEOUT_MS, expiring);
	return dialer;
}

void lg_dialer_free(struct lg_dialer *dialer)
{
	for (struct lg_dialer *next; dialer; dialer = next) {
		next = dialer->next;
		lg_task_end(&dialer->first.task);
		lg_task_end(&dialer->later.task);
		kc_free(dialer->first.conn);
		kc_free(dialer->later.conn);
		free(dialer);
	}
}

void lg_dialer_retire(struct lg_dialer *dialer, struct lg_dialer **retired)
{
	if (!dialer)
		return;
	lg_task_cancel(&dialer->first.task);
	lg_task_cancel(&dialer->later.task);
	dialer->next = *retired;
	*retired = dialer;
	while ((dialer = *retired)) {
		if (!dialer->first.task.done || (dialer->later.dialer && !dialer->later.task.done)) {
			retired = &dialer->next;
			continue;
		}
		*retired = dialer->next;
		dialer->next = NULL;
		lg_dialer_free(dialer);
	}
}

static void hand_over(struct attempt *attempt, struct kc_conn **conn)
{
	*conn = attempt->conn;
	attempt->conn = NULL;
}

enum lg_dialed lg_dialer_poll(struct lg_dialer *dialer, bool probes, struct kc_conn **conn, struct kt_err *err)
{
	struct attempt *first = &dialer->first, *later = &dialer->later;
	const struct lg_task *latest = later->dialer ? &later->task : &first->task;

	*conn = NULL;
	if (lg_task_is_done(&first->task, 0)) {
		if (!first->err.code)
			hand_over(first, conn);
		else
			kt_fail(err, first->err.code, "%s", first->err.text);
		return *conn ? LG_DIAL_CONNECTED : LG_DIAL_FAILED;
	}
	if (later->dialer && !lg_task_is_done(&later->task, 0))
		return LG_DIAL_PENDING;
	if (later->conn && !dialer->later_connected_at)
		dialer->later_connected_at = lg_now();
	if (later->conn && lg_now() - dialer->later_connected_at >= OVERTAKING_MARGIN) {
		hand_over(later, conn);
		return LG_DIAL_OVERTAKEN;
	}
	if (probes && !later->conn && lg_now() - latest->began >= dialer->patience_ms * LG_MS) {
		kc_note_silent(dialer->node.host, dialer->node.port, first->task.began / LG_MS);
		start(dialer, later, dialer->patience_ms, NULL);
	}
	return LG_DIAL_PENDING;
}
