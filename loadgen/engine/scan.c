/* Each leader has one request in flight, for all of its partitions that are in the same stage. Only the wait for the
 * response is on another thread. So a silent leader delays no other, and all partitions wait at the same time, be it
 * for a leader or for the high watermark. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/engine/scan_internal.h"
#include "loadgen/workload/clock.h"

enum { LOOKUP_MS = 10000, FIRST_TIMEOUT_MS = 2000, ARENA_BYTES = 512 << 20 };
/* The brokers share the first of these, so that the responses in flight need little memory. */
enum { ALL_FETCH_BYTES = 8 << 20, MIN_FETCH_BYTES = 1 << 20 };

/* The timeout of a run that the user has stopped. */
#define STOPPED_PATIENCE (KC_HURRIED_WAIT_MS * LG_MS)
#define RETRY_PAUSE (50 * LG_MS)
#define POLL_INTERVAL (LG_MS / 5)
#define WARN_AFTER (2 * LG_SECOND)
#define PROGRESS_INTERVAL (5 * LG_SECOND)

/* ---- scans ---- */

int lg_scan_compare(struct kw_str topic, int32_t partition, const struct lg_scan *scan)
{
	size_t length = (size_t)MAX(topic.n, 0), other = strlen(scan->topic);
	int order = length == other ? memcmp(topic.s, scan->topic, length) : length < other ? -1 : 1;

	return order ? order : (partition > scan->partition) - (partition < scan->partition);
}

static int compare_states(const void *left, const void *right)
{
	const struct lg_scan_state *a = left, *b = right;

	return lg_scan_compare(kw_str(a->scan->topic), a->scan->partition, b->scan);
}

static void notify(const struct lg_scan *scan)
{
	if (scan->ended)
		scan->ended(scan->cursor.arg);
}

void lg_scan_end(struct lg_scan_pass *pass, struct lg_scan_state *state)
{
	state->stage = LG_SCAN_ENDED;
	pass->ended++;
	notify(state->scan);
}

void lg_scan_postpone(struct lg_scan_state *state, enum lg_scan_stage stage)
{
	state->stage = stage;
	state->due = lg_now() + RETRY_PAUSE;
}

void lg_scan_retry(struct lg_scan_pass *pass, struct lg_scan_state *state, enum lg_scan_stage stage,
		   const struct kt_err *why)
{
	struct lg_scan *scan = state->scan;
	int64_t stuck = lg_now() - state->waiting_since;

	if (why->code == KT_ENOMEM || stuck > pass->patience) {
		kt_fail(&scan->failure, why->code, "%s", why->text);
		lg_scan_end(pass, state);
		return;
	}
	if (!pass->has_warned && stuck > WARN_AFTER) {
		fprintf(stderr, "loadgen: cannot read %s-%d (%s); retrying for up to %.0f s\n", scan->topic,
			(int)scan->partition, why->text, (double)pass->patience / 1e9);
		pass->has_warned = true;
	}
	lg_scan_postpone(state, stage);
}

/* ---- calls ---- */

static int init_call(struct lg_scan_call *call, const struct lg_plan *plan, int64_t timeout_ms, struct kt_err *err)
{
	call->timeout_ms = timeout_ms;
	kw_arena_init(&call->arena, ARENA_BYTES);
	return kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &call->cluster, err);
}

static void fini_call(struct lg_scan_call *call)
{
	kc_cluster_free(call->cluster);
	kw_arena_fini(&call->arena);
}

/* `leader` is -1 for the scans that have none. */
static bool is_due(const struct lg_scan_state *state, int32_t leader, int64_t now)
{
	return state->stage != LG_SCAN_ENDED && state->due <= now &&
	       (state->stage == LG_SCAN_LEADER ? -1 : state->leader) == leader;
}

static bool share_request(const struct lg_scan_state *a, const struct lg_scan_state *b)
{
	return a->stage == b->stage && (a->stage != LG_SCAN_FETCH || a->scan->committed == b->scan->committed);
}

/* Builds the next request for a leader, for its scans in the earliest stage. Returns false if there is none to send. */
static bool prepare_call(struct lg_scan_pass *pass, struct lg_scan_call *call, int32_t leader)
{
	struct lg_scan_state *first = NULL, *end = pass->states + pass->n;
	const struct kc_node *brokers;
	size_t nbrokers = kc_cluster_nodes(pass->scanner->lookup.cluster, &brokers), due = 0;
	int64_t now = lg_now();

	for (struct lg_scan_state *state = pass->states; state < end; state++) {
		if (!is_due(state, leader, now))
			continue;
		due++;
		if (!first || state->stage < first->stage)
			first = state;
	}
	if (!first)
		return false;
	kw_arena_reset(&call->arena);
	kt_err_init(&call->failure);
	call->response = NULL;
	call->stage = first->stage;
	call->n = 0;
	call->states = kw_alloc(&call->arena, due * sizeof(struct lg_scan_state *));
	for (struct lg_scan_state *state = first; call->states && state < end; state++) {
		if (!is_due(state, leader, now) || !share_request(state, first))
			continue;
		call->states[call->n++] = state;
		if (!state->waiting_since)
			state->waiting_since = now;
	}
	if (!call->states ||
	    !lg_scan_build_request(call, MAX(ALL_FETCH_BYTES / (int32_t)MAX(nbrokers, 1), MIN_FETCH_BYTES))) {
		kt_fail(&call->failure, KT_ENOMEM, "out of memory");
		lg_scan_retry(pass, first, LG_SCAN_LEADER, &call->failure);
		return false;
	}
	call->request.route = (struct kc_route){.role = leader < 0 ? KC_ANY_BROKER : KC_BROKER, .index = leader};
	return true;
}

static void run_call(void *arg)
{
	struct lg_scan_call *call = arg;

	if (!call->failure.code)
		call->response = kc_cluster_call(call->cluster, &call->request, kc_now_ms() + call->timeout_ms,
						 &call->arena, &call->failure);
}

/* ---- leaders ---- */

static int add_leader(struct lg_scanner *scanner, int32_t id, struct kt_err *err)
{
	struct lg_scan_leader *leader = scanner->leaders;

	while (leader && leader->id != id)
		leader = leader->next;
	if (leader)
		return 0;
	leader = calloc(1, sizeof *leader);
	if (!leader)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (init_call(&leader->call, scanner->plan, FIRST_TIMEOUT_MS, err)) {
		free(leader);
		return err->code;
	}
	leader->id = id;
	leader->next = scanner->leaders;
	scanner->leaders = leader;
	return 0;
}

static bool look_up_leaders(struct lg_scan_pass *pass)
{
	struct lg_scanner *scanner = pass->scanner;
	struct lg_scan_call *call = &scanner->lookup;

	if (!prepare_call(pass, call, -1))
		return false;
	run_call(call);
	if (call->response && kc_cluster_set_brokers(call->cluster, call->response, &call->failure))
		call->response = NULL;
	lg_scan_apply_response(pass, call);
	for (size_t i = 0; i < call->n; i++) {
		struct kt_err why = {0};

		if (call->states[i]->stage == LG_SCAN_LOG_START && add_leader(scanner, call->states[i]->leader, &why))
			lg_scan_retry(pass, call->states[i], LG_SCAN_LEADER, &why);
	}
	return true;
}

static void start_call(struct lg_scan_pass *pass, struct lg_scan_leader *leader)
{
	const struct kc_node *node = kc_cluster_find(pass->scanner->lookup.cluster, leader->id);
	struct lg_scan_call *call = &leader->call;

	if (!prepare_call(pass, call, leader->id))
		return;
	if (node)
		kc_cluster_set_broker(call->cluster, node->id, kw_str(node->host), node->port, &call->failure);
	leader->is_busy = true;
	lg_task_start(&leader->task, run_call, call, &call->failure);
}

/* A silent leader gets a share of the time before its partitions are looked up again. A slow one gets more next time.
 */
static bool finish_call(struct lg_scan_pass *pass, struct lg_scan_leader *leader)
{
	if (!leader->is_busy || !lg_task_is_done(&leader->task, 0))
		return false;
	leader->is_busy = false;
	if (leader->call.failure.code == KT_ETIMEOUT)
		leader->call.timeout_ms = MIN(2 * leader->call.timeout_ms, LG_ADMIN_MS);
	lg_scan_apply_response(pass, &leader->call);
	return true;
}

/* ---- the loop ---- */

static void print_progress(const struct lg_scan_pass *pass)
{
	int64_t bytes = 0;

	for (size_t i = 0; i < pass->n; i++)
		bytes += pass->states[i].scan->cursor.bytes;
	fprintf(stderr, "loadgen: verifying: %zu of %zu partitions and %.1f MB read\n", pass->ended, pass->n,
		(double)bytes / 1e6);
}

/* Returns early if the user stops the run. */
static void run_pass(struct lg_scan_pass *pass)
{
	int64_t progress_at = lg_now() + PROGRESS_INTERVAL, select_at = 0;
	bool was_stopped = lg_stopped();

	if (was_stopped)
		pass->patience = MIN(pass->patience, STOPPED_PATIENCE);
	while (pass->ended < pass->n && lg_stopped() == was_stopped) {
		bool has_news = lg_now() >= select_at;

		for (struct lg_scan_leader *leader = pass->scanner->leaders; leader; leader = leader->next)
			has_news |= finish_call(pass, leader);
		if (!has_news) {
			lg_pause(POLL_INTERVAL);
			continue;
		}
		for (struct lg_scan_leader *leader = pass->scanner->leaders; leader; leader = leader->next)
			if (!leader->is_busy)
				start_call(pass, leader);
		select_at = look_up_leaders(pass) ? 0 : lg_now() + RETRY_PAUSE / 2;
		if (lg_now() >= progress_at) {
			print_progress(pass);
			progress_at = lg_now() + PROGRESS_INTERVAL;
		}
	}
}

static void end_calls(struct lg_scanner *scanner)
{
	for (struct lg_scan_leader *leader = scanner->leaders; leader; leader = leader->next)
		lg_task_cancel(&leader->task);
	for (struct lg_scan_leader *leader = scanner->leaders; leader; leader = leader->next) {
		lg_task_end(&leader->task);
		leader->is_busy = false;
	}
}

void lg_scanner_read(struct lg_scanner *scanner, struct lg_scan *scans, size_t n)
{
	struct lg_scan_pass pass = {.scanner = scanner, .n = n, .patience = scanner->patience};

	pass.states = calloc(n + 1, sizeof *pass.states);
	for (size_t i = 0; i < n; i++) {
		scans[i].cursor.position = scans[i].from;
		if (pass.states) {
			pass.states[i] = (struct lg_scan_state){.scan = &scans[i]};
			continue;
		}
		kt_fail(&scans[i].failure, KT_ENOMEM, "out of memory");
		notify(&scans[i]);
	}
	if (!pass.states)
		return;
	qsort(pass.states, n, sizeof *pass.states, compare_states);
	run_pass(&pass);
	end_calls(scanner);
	for (size_t i = 0; i < n; i++) {
		if (pass.states[i].stage == LG_SCAN_ENDED)
			continue;
		kt_fail(&pass.states[i].scan->failure, KT_ETIMEOUT, "the verification was stopped");
		lg_scan_end(&pass, &pass.states[i]);
	}
	free(pass.states);
}

struct lg_scanner *lg_scanner_new(const struct lg_plan *plan, int64_t patience, struct kt_err *err)
{
	struct lg_scanner *scanner = calloc(1, sizeof *scanner);

	if (!scanner) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	scanner->plan = plan;
	scanner->patience = patience;
	if (init_call(&scanner->lookup, plan, LOOKUP_MS, err) == 0)
		return scanner;
	free(scanner);
	return NULL;
}

void lg_scanner_free(struct lg_scanner *scanner)
{
	if (!scanner)
		return;
	while (scanner->leaders) {
		struct lg_scan_leader *leader = scanner->leaders;

		scanner->leaders = leader->next;
		fini_call(&leader->call);
		free(leader);
	}
	fini_call(&scanner->lookup);
	free(scanner);
}
