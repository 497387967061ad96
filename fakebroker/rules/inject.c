/* Each row of actions.def is a step. A step that waits is called again, with `resumed` set, when the connection wakes.
 *
 * Most requests have one layer of actions, those of the rule that matched. A release by id adds a layer for its own
 * action, and one for the next rule that matches. Before the backend, the layers run one after the other, because any
 * of them may hold the request and so add more. From the backend on, each step runs for all layers.
 */
#include "fakebroker/rules/inject.h"

#include <sys/param.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/net/barrier.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/request/results.h"
#include "fakebroker/rules/override.h"
#include "fakebroker/rules/remote_hooks.h"
#include "fakebroker/rules/scheduler.h"
#include "lib/wire/edit.h"
#include "lib/wire/fields.h"

enum {
	RECHECK_MS = 500,	/* a parked request looks for a closed connection this often */
	SPLIT_PAUSE_MS = 10,	/* keeps the pieces of a "split" edit in separate packets */
	OBSERVERS_MS = 5,	/* a request looks this often whether the remote observers have caught up */
	BRIEF_DELAY_MS = 10000, /* a barrier waits for a delay up to this long */
};

enum progress { NEXT, WAIT, CLOSE };

struct layer {
	struct layer *prev, *next;
	struct fb_rule *rule; /* has the actions; a reference */
	struct fb_hit hit;    /* hit.rule is the same, or for the action of a release the rule that held the request */
	bool changed;	      /* a field or byte of the response was changed */
	bool settled;	      /* fb_rule_settle() was called */
	const struct fb_action *override; /* "error" or "ackWithoutApply" */
	const void *body;		  /* with override: what earlier layers left of the request */
};

struct fb_injection {
	struct fb_request *req;
	struct layer *layers, *layer; /* all, and the current one */
	fb_handler *backend;
	size_t step;
	bool resumed;
	bool held; /* `hold` is in use */
	struct fb_hold hold;
	bool meets_later_rules; /* released by id, and not yet matched again */
	bool passed_hooks;
	bool acknowledges;     /* a layer has "ackWithoutApply" */
	bool overridden;       /* a layer has an override */
	const void *remainder; /* then the body for the backend, or NULL */
	enum fb_outcome outcome;
	uint64_t job; /* the scheduler's ticket */
	struct kw_buf frame;
	struct kw_editing editing;
	const struct layer *pace; /* that with "trickle" */
	size_t sent;
};

/* Inserts it after the current layer, and takes the reference to `rule`. False without memory. */
static bool add_layer_take(struct fb_injection *in, struct fb_rule *rule, const struct fb_hit *hit)
{
	struct layer *layer = kw_alloc(&in->req->arena, sizeof *layer);

	if (!layer) {
		fb_rule_unref(rule);
		return false;
	}
	*layer = (struct layer){.rule = rule, .hit = *hit};
	DL_APPEND_ELEM(in->layers, in->layer, layer);
	return true;
}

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
	int64_t ms = action->ms + (int64_t)(in->layer->hit.jitter * (double)(action->jitter_ms + 1));

	if (in->resumed)
		return NEXT;
	fb_conn_sleep(in->req->conn, ms);
	if (ms <= BRIEF_DELAY_MS)
		fb_conn_wait_is_brief(in->req->conn);
	return WAIT;
}

static enum progress hold(struct fb_injection *in, const struct kw_buf *response)
{
	struct fb_hit hit = in->layer->hit;

	park(in, hit.rule);
	if (!in->held)
		fb_hold_begin(fb_rules_holds(in->req->cluster->rules), &in->hold, in->req, &hit, response, in->backend);
	in->held = !fb_hold_end(&in->hold, false);
	if (in->held)
		return WAIT;
	in->meets_later_rules = in->hold.is_released && !response;
	if (!in->hold.action)
		return NEXT;
	hit.jitter = fb_rules_draw_jitter(in->req->cluster->rules, in->hold.action);
	return add_layer_take(in, in->hold.action, &hit) ? NEXT : CLOSE;
}

static enum progress run_hold(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	return hold(in, NULL);
}

static enum progress run_hold_response(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	return hold(in, &in->frame);
}

static enum progress run_events(struct fb_injection *in, const struct fb_action *action)
{
	struct fb_scheduler *scheduler = in->req->cluster->scheduler;

	park(in, scheduler);
	fb_conn_wait_is_brief(in->req->conn);
	if (!in->resumed)
		in->job = fb_scheduler_submit(scheduler, action->json);
	return fb_scheduler_finished(scheduler, in->job) ? NEXT : WAIT;
}

/* ---- remote hooks ---- */

static enum progress run_error(struct fb_injection *in, const struct fb_action *action);

/* A verdict is the last layer. It comes after the steps for "close" and "error", so those run here. */
static enum progress apply_verdict_take(struct fb_injection *in, struct fb_rule *verdict, const struct fb_hit *hit)
{
	in->layer = in->layers->prev;
	if (!add_layer_take(in, verdict, hit) || verdict->actions[FB_ACT_close].given)
		return CLOSE;
	in->layer = in->layer->next;
	if (verdict->actions[FB_ACT_error].given)
		run_error(in, &verdict->actions[FB_ACT_error]);
	in->layer = in->layers;
	return NEXT;
}

/* A hold that ends without a verdict, because the validators were removed, closes the connection. */
static enum progress await_verdict(struct fb_injection *in)
{
	struct fb_remote_hooks *hooks = fb_rules_remote_hooks(in->req->cluster->rules);
	const struct fb_hit hit = fb_remote_hooks_hit(hooks);

	in->resumed = in->held;
	park(in, hit.rule);
	if (!in->held)
		fb_hold_begin(&hooks->holds, &in->hold, in->req, &hit, NULL, in->backend);
	in->held = !fb_hold_end(&in->hold, false);
	if (in->held)
		return WAIT;
	if (!in->hold.is_released)
		return CLOSE;
	return in->hold.action ? apply_verdict_take(in, in->hold.action, &hit) : NEXT;
}

static enum progress meet_hooks(struct fb_injection *in)
{
	bool may_succeed = !in->overridden || in->remainder || in->acknowledges;
	enum progress progress = NEXT;

	if (!in->held && fb_awaits_observers(in->req)) {
		fb_conn_sleep(in->req->conn, OBSERVERS_MS);
		progress = WAIT;
	} else if (in->held || (may_succeed && fb_awaits_validators(in->req))) {
		progress = await_verdict(in);
	}
	if (progress == WAIT)
		fb_conn_wait_is_brief(in->req->conn);
	in->passed_hooks = progress == NEXT;
	in->resumed = false;
	return progress;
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
	park(in, in->layer->hit.rule);
	return in->layer->hit.rule->removed || !fb_conn_may_send(in->req->conn) ? CLOSE : WAIT;
}

/* ---- the result ---- */

/* An ApiVersions request of an unknown version has no body, and its response is fixed. */
static enum progress run_error(struct fb_injection *in, const struct fb_action *action)
{
	struct fb_request *req = in->req;
	const void *whole = req->body, *left = in->overridden ? in->remainder : whole;

	if (left) {
		in->layer->override = action;
		in->layer->body = req->body = left;
		in->remainder = fb_override_remainder(req, in->layer->rule);
		in->overridden = true;
		req->body = whole;
	}
	return NEXT;
}

/* A ShareFetch without acknowledgements has nothing to lose, and is served. */
static enum progress run_ack(struct fb_injection *in, const struct fb_action *action)
{
	if (in->req->api->key == KW_API_ShareFetch && !fb_share_fetch_acknowledges(in->req->body))
		return NEXT;
	in->acknowledges = true;
	return run_error(in, action);
}

/* The backend asks for it, at the place where validators run. */
static enum progress run_reject(struct fb_injection *in, const struct fb_action *action)
{
	(void)in;
	(void)action;
	return NEXT;
}

const struct fb_reject *fb_injection_reject(const struct fb_request *req, const char *topic, int32_t partition)
{
	for (const struct layer *layer = req->injection->layers; layer; layer = layer->next)
		for (const struct fb_reject *r = layer->rule->actions[FB_ACT_reject].rejects; r; r = r->next)
			if (r->partition == partition && strcmp(r->topic, topic) == 0)
				return r;
	return NULL;
}

static void override_results(struct fb_injection *in, struct layer *layer, int16_t error)
{
	if (in->req->body && in->outcome != FB_CLOSE) {
		layer->changed = fb_override_results(in->req, layer->rule, error);
		in->outcome = fb_results_outcome(in->req, error);
	}
}

static enum progress run_error_after(struct fb_injection *in, const struct fb_action *action)
{
	override_results(in, in->layer, action->error);
	return NEXT;
}

/* Each layer's results replace those for its part of the request, so the smallest part goes first. */
static void override_all(struct fb_injection *in)
{
	struct layer *layer = in->layers;

	do {
		layer = layer->prev;
		if (layer->override) {
			in->req->body = layer->body;
			override_results(in, layer, layer->override->error);
		}
	} while (layer != in->layers);
}

static enum progress run_backend(struct fb_injection *in, const struct fb_action *action)
{
	struct fb_request *req = in->req;
	const void *whole = req->body;
	enum progress hooks = in->passed_hooks ? NEXT : meet_hooks(in);

	(void)action;
	if (hooks != NEXT)
		return hooks;
	req->expired &= in->resumed; /* otherwise the timer was an earlier step's */
	for (const struct layer *layer = in->layers; layer; layer = layer->next)
		req->immediate |= layer->rule->actions[FB_ACT_error_after].given;
	if (in->overridden)
		req->body = in->remainder;
	in->outcome = in->overridden && !in->remainder ? FB_REPLY : in->backend(req);
	if (in->outcome != FB_WAIT) {
		fb_recorder_note_applied(req);
		override_all(in);
	} else if (req->api->key == KW_API_Produce && !req->muted) { /* for a schema, or the upstream broker */
		fb_conn_wait_is_brief(req->conn);
	}
	req->body = whole;
	return in->outcome == FB_WAIT ? WAIT : NEXT;
}

/* ---- the response ---- */

static enum progress run_throttle(struct fb_injection *in, const struct fb_action *action)
{
	const struct kw_field *field = kw_field_find(kw_response(in->req->api->key)->root, "throttleTimeMs");

	if (field && kw_field_exists(field, fb_response_version(in->req))) {
		*(int32_t *)kw_field_at(field, in->req->response) = (int32_t)action->ms;
		in->layer->changed = true;
	}
	return NEXT;
}

static enum progress run_set(struct fb_injection *in, const struct fb_action *action)
{
	for (const struct fb_field *field = action->fields; field; field = field->next)
		in->layer->changed |= fb_field_set(field, in->req, fb_rule_admits, in->layer->rule);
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
		in->layer->changed = true;
		return NEXT;
	}
	fb_log_repeated(KASSAY_WARN,
			"fault rule \"%s\": cannot apply the edits, so the response is left unchanged: %s: %s",
			in->layer->rule->name, err.path, err.text);
	in->editing.ncuts = 0;
	return run_encode(in, NULL);
}

static enum progress run_count(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	for (struct layer *layer = in->layers; layer; layer = layer->next) {
		if (!layer->settled)
			fb_rule_settle(layer->rule, layer->changed);
		layer->settled = true;
	}
	return NEXT;
}

/* ---- sending ---- */

static enum progress run_cut(struct fb_injection *in, const struct fb_action *action)
{
	in->frame.n = MIN(in->frame.n, (size_t)action->bytes);
	in->layer->changed = in->req->last = true;
	return NEXT;
}

static enum progress run_trickle(struct fb_injection *in, const struct fb_action *action)
{
	(void)action;
	in->layer->changed = true;
	in->pace = in->layer;
	return NEXT;
}

static size_t piece_end(const struct fb_injection *in)
{
	size_t end = in->frame.n;

	if (in->pace && !in->pace->hit.rule->removed)
		end = MIN(end, in->sent + (size_t)in->pace->rule->actions[FB_ACT_trickle].bytes);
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
	fb_conn_sleep(in->req->conn, in->pace ? in->pace->rule->actions[FB_ACT_trickle].ms : SPLIT_PAUSE_MS);
	return WAIT;
}

/* ---- the steps ---- */

/* These differ only in their place among the steps, or in their value. */
#define run_events_after run_events
#define run_delay_response run_delay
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

enum step_index {
#define FB_ACTION(symbol, ...) STEP_##symbol,
#define FB_STAGE(symbol) STEP_##symbol,
#include "fakebroker/rules/actions.def"
	NSTEPS
};

bool fb_injection_begin_take(struct fb_request *req, const struct fb_hit *hit)
{
	struct fb_injection *in = kw_alloc(&req->arena, sizeof *in);

	if (!in) {
		fb_rule_unref(hit->rule);
		return false;
	}
	*in = (struct fb_injection){.req = req};
	if (!add_layer_take(in, hit->rule, hit))
		return false;
	in->layer = in->layers;
	req->injection = in;
	return true;
}

/* False without memory. */
static bool meet_later_rules(struct fb_injection *in)
{
	struct fb_hit hit = {0};

	in->meets_later_rules = false;
	fb_rules_match_later(in->req->cluster->rules, in->layer->hit.rule, in->req, &hit);
	return !hit.rule || add_layer_take(in, hit.rule, &hit);
}

/* Moves to the next pair of step and layer. False without memory. */
static bool advance(struct fb_injection *in)
{
	if (in->step + 1 < STEP_backend) {
		in->step++;
		return true;
	}
	if (in->meets_later_rules && !in->layer->next && !meet_later_rules(in))
		return false;
	if (in->layer->next && steps[in->step].kind < FB_NACTIONS) {
		in->layer = in->layer->next;
		in->step = in->step < STEP_backend ? 0 : in->step;
	} else {
		in->layer = in->layers;
		in->step++;
	}
	return true;
}

enum fb_outcome fb_injection_run(struct fb_request *req, fb_handler *backend)
{
	struct fb_injection *in = req->injection;

	in->backend = backend;
	while (in->step < NSTEPS) {
		const struct step *step = &steps[in->step];
		const struct fb_action *action =
			step->kind < FB_NACTIONS ? &in->layer->rule->actions[step->kind] : NULL;
		bool skips = (action && !action->given) || ((step->flags & FB_RESPONDS) && in->outcome != FB_REPLY);
		enum progress progress = skips ? NEXT : step->run(in, action);

		in->resumed = progress == WAIT;
		if (progress == WAIT)
			return FB_WAIT;
		if (progress == CLOSE || !advance(in))
			return FB_CLOSE;
	}
	return in->outcome;
}

void fb_injection_end(struct fb_request *req)
{
	struct fb_injection *in = req->injection;

	if (in->held && fb_hold_end(&in->hold, true) && in->hold.action)
		fb_rule_unref(in->hold.action);
	run_count(in, NULL);
	kw_buf_fini(&in->frame);
	for (struct layer *layer = in->layers; layer; layer = layer->next)
		fb_rule_unref(layer->rule);
}
