/* Each row of actions.def is a step. A step that waits is called again, with `resumed` set, when the connection wakes.
 */
#include "fakebroker/rules/inject.h"

#include <sys/param.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/request/results.h"
#include "fakebroker/rules/override.h"
#include "fakebroker/rules/scheduler.h"
#include "lib/wire/edit.h"
#include "lib/wire/fields.h"

enum {
	RECHECK_MS = 500,    /* a parked request looks for a closed connection this often */
	SPLIT_PAUSE_MS = 10, /* keeps the pieces of a "split" edit in separate packets */
};

enum progress { NEXT, WAIT, CLOSE };

struct fb_injection {
	struct fb_request *req;
	struct fb_rule *rule;
	struct fb_hit hit;
	fb_handler *backend;
	size_t step;
	bool resumed;
	bool held;			  /* counted in rule->held */
	bool changed;			  /* a field or byte of the response was changed */
	bool settled;			  /* fb_rule_settle() was called */
	const struct fb_action *override; /* "error" or "ackWithoutApply" */
	const void *remainder;		  /* with override: the body for the backend, or NULL */
	enum fb_outcome outcome;
	uint64_t job; /* the scheduler's ticket */
	struct kw_buf frame;
	struct kw_editing editing;
	const struct fb_action *pace; /* "trickle" */
	size_t sent;
};

/* ---- waiting ---- */

/* Call it before checking the condition, so that no wake-up is missed. */
static void park(struct fb_injection *in, const void *key)
{
	fb_conn_wait(in->req->conn, RECHECK_MS);
	if (!in->resumed)
		fb_conn_watch(in->req->conn, key);
}

static enum progress run_delay(struct fb_injection *in, const struct fb_action *action)
{
	if (in->resumed)
		return NEXT;
	fb_conn_sleep(in->req->conn, action->ms + (int64_t)(in->hit.jitter * (double)(action->jitter_ms + 1)));
	return WAIT;
}

static void set_held(struct fb_injection *in, bool held)
{
	in->rule->held += (int)held - (int)in->held;
	in->held = held;
}

static enum progress run_hold(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	park(in, in->rule);
	set_held(in, !in->rule->removed && in->hit.ticket > in->rule->released);
	return in->held ? WAIT : NEXT;
}

static enum progress run_events(struct fb_injection *in, const struct fb_action *action)
{
	struct fb_scheduler *scheduler = in->req->cluster->scheduler;

	park(in, scheduler);
	if (!in->resumed)
		in->job = fb_scheduler_submit(scheduler, action->json);
	return fb_scheduler_finished(scheduler, in->job) ? NEXT : WAIT;
}

/* ---- ending the connection ---- */

static enum progress run_close(struct fb_injection *in, const struct fb_action *action)
{
	(void)in;
	(void)action;
	return CLOSE;
}

static enum progress run_reset(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	fb_conn_reset_on_close(in->req->conn);
	return CLOSE;
}

static enum progress run_black_hole(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	fb_request_report(in->req, NULL, "muted");
	park(in, in->rule);
	return in->rule->removed || !fb_conn_may_send(in->req->conn) ? CLOSE : WAIT;
}

/* ---- the result ---- */

/* An ApiVersions request of an unknown version has no body, and its response is fixed. */
static enum progress run_error(struct fb_injection *in, const struct fb_action *action)
{
	if (in->req->body) {
		in->override = action;
		in->remainder = fb_override_remainder(in->req, in->rule);
	}
	return NEXT;
}

/* A ShareFetch without acknowledgements has nothing to lose, and is served. */
static enum progress run_ack(struct fb_injection *in, const struct fb_action *action)
{
	if (in->req->api->key == KW_API_ShareFetch && !fb_share_fetch_acknowledges(in->req->body))
		return NEXT;
	return run_error(in, action);
}

static enum progress run_error_after(struct fb_injection *in, const struct fb_action *action)
{
	if (in->req->body && in->outcome != FB_CLOSE) {
		in->changed = fb_override_results(in->req, in->rule, action->error);
		in->outcome = fb_results_outcome(in->req, action->error);
	}
	return NEXT;
}

static enum progress run_backend(struct fb_injection *in, const struct fb_action *action)
{
	struct fb_request *req = in->req;
	const void *whole = req->body;

	(void)action;
	req->expired &= in->resumed; /* otherwise the timer was an earlier step's */
	req->immediate |= in->rule->actions[FB_ACT_error_after].given;
	if (in->override)
		req->body = in->remainder;
	in->outcome = in->override && !in->remainder ? FB_REPLY : in->backend(req);
	req->body = whole;
	if (in->outcome == FB_WAIT)
		return WAIT;
	return in->override ? run_error_after(in, in->override) : NEXT;
}

/* ---- the response ---- */

static enum progress run_throttle(struct fb_injection *in, const struct fb_action *action)
{
	const struct kw_field *field = kw_field_find(kw_response(in->req->api->key)->root, "throttleTimeMs");

	if (field && kw_field_exists(field, fb_response_version(in->req))) {
		*(int32_t *)kw_field_at(field, in->req->response) = (int32_t)action->ms;
		in->changed = true;
	}
	return NEXT;
}

static enum progress run_set(struct fb_injection *in, const struct fb_action *action)
{
	for (const struct fb_field *field = action->fields; field; field = field->next)
		in->changed |= fb_field_set(field, in->req, fb_rule_admits, in->rule);
	fb_request_list_traffic(in->req);
	return NEXT;
}

static enum progress run_encode(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	kw_buf_clear(&in->frame);
	return in->outcome != FB_REPLY || fb_response_encode(in->req, &in->frame) ? NEXT : CLOSE;
}

/* Edits that do not fit this response, such as those for a batch in an empty Fetch, leave it intact. */
static enum progress run_edits(struct fb_injection *in, const struct fb_action *action)
{
	struct kt_err err = {0};

	if (kw_edit_response(action->json, in->req->api->key, fb_response_version(in->req), &in->frame, &in->editing,
			     &err) == 0) {
		in->req->last |= in->editing.half_close;
		in->changed = true;
		return NEXT;
	}
	fb_log_repeated(KASSAY_WARN, "rule \"%s\": cannot apply the edits, so the response is left unchanged: %s: %s",
			in->rule->name, err.path, err.text);
	in->editing.ncuts = 0;
	return run_encode(in, NULL);
}

static enum progress run_count(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	if (!in->settled)
		fb_rule_settle(in->rule, in->changed);
	in->settled = true;
	return NEXT;
}

/* ---- sending ---- */

static enum progress run_cut(struct fb_injection *in, const struct fb_action *action)
{
	in->frame.n = MIN(in->frame.n, (size_t)action->bytes);
	in->changed = in->req->last = true;
	return NEXT;
}

static enum progress run_trickle(struct fb_injection *in, const struct fb_action *action)
{
	in->changed = true;
	in->pace = action;
	return NEXT;
}

static size_t piece_end(const struct fb_injection *in)
{
	size_t end = in->frame.n;

	if (in->pace && !in->rule->removed)
		end = MIN(end, in->sent + (size_t)in->pace->bytes);
	for (size_t i = 0; i < in->editing.ncuts; i++)
		if (in->editing.cuts[i] > in->sent)
			return MIN(end, in->editing.cuts[i]);
	return end;
}

static enum progress run_send(struct fb_injection *in, const struct fb_action *action)
{
	struct kw_buf piece = {0};
	size_t end = piece_end(in);

	(void)action;
	if (in->outcome != FB_REPLY)
		return NEXT;
	if (in->frame.n == 0)
		fb_request_report(in->req, NULL, "closed");
	else if (!fb_response_report(in->req, &in->frame))
		return CLOSE;
	if (end > in->sent) {
		kw_put(&piece, in->frame.p + in->sent, end - in->sent);
		if (piece.failed)
			return CLOSE;
		fb_conn_send_take(in->req->conn, &piece, NULL, 0);
	}
	in->sent = end;
	if (end == in->frame.n)
		return in->req->last ? CLOSE : NEXT;
	fb_conn_sleep(in->req->conn, in->pace ? in->pace->ms : SPLIT_PAUSE_MS);
	return WAIT;
}

/* ---- the steps ---- */

/* These differ only in their place among the steps, or in their value. */
#define run_events_after run_events
#define run_delay_response run_delay
#define run_hold_response run_hold
#define run_lose_response run_close
#define run_reset_after run_reset
#define run_black_hole_response run_black_hole

static const struct step {
	enum progress (*run)(struct fb_injection *in, const struct fb_action *action);
	enum fb_action_kind kind; /* FB_NACTIONS for a fixed stage */
	unsigned flags;
} steps[] = {
#define FB_ACTION(symbol, name, value, flags, ...) {run_##symbol, FB_ACT_##symbol, flags},
#define FB_STAGE(symbol) {run_##symbol, FB_NACTIONS, 0},
#include "fakebroker/rules/actions.def"
};

bool fb_injection_begin_take(struct fb_request *req, const struct fb_hit *hit)
{
	req->injection = kw_alloc(&req->arena, sizeof *req->injection);
	if (!req->injection) {
		fb_rule_unref(hit->rule);
		return false;
	}
	*req->injection = (struct fb_injection){.req = req, .rule = hit->rule, .hit = *hit};
	return true;
}

enum fb_outcome fb_injection_run(struct fb_request *req, fb_handler *backend)
{
	struct fb_injection *in = req->injection;

	in->backend = backend;
	for (; in->step < sizeof steps / sizeof *steps; in->step++) {
		const struct step *step = &steps[in->step];
		const struct fb_action *action = step->kind < FB_NACTIONS ? &in->rule->actions[step->kind] : NULL;
		enum progress progress;

		if ((action && !action->given) || ((step->flags & FB_RESPONDS) && in->outcome != FB_REPLY))
			continue;
		progress = step->run(in, action);
		in->resumed = progress == WAIT;
		if (progress != NEXT)
			return progress == WAIT ? FB_WAIT : FB_CLOSE;
	}
	return in->outcome;
}

void fb_injection_end(struct fb_request *req)
{
	struct fb_injection *in = req->injection;

	set_held(in, false);
	run_count(in, NULL);
	kw_buf_fini(&in->frame);
	fb_rule_unref(in->rule);
}
