#include "loadgen/cost/ruler.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "loadgen/client/admin.h"
#include "loadgen/client/control.h"
#include "loadgen/cost/restore.h"
#include "loadgen/traffic/traffic.h"
#include "loadgen/workload/clock.h"

/* Its thread looks at a queue that was empty after 2 ms (fakebroker/hooks/README.md): a broker that has done nothing
 * for QUIET has handed over what it had. If it turns out that it has not, twice as long is waited, up to QUIET_MAX. */
#define QUIET (4 * LG_MS)
#define QUIET_MAX (256 * LG_MS)
/* Followers fetch a slice's last records, and then the new high watermark, after its last response. */
#define REPLICATION (10 * LG_MS)
#define PATIENCE (30 * LG_SECOND)
/* How long the clean-up waits for a broker that has gone. */
#define RESTART_MS 60000
/* Deleting a workload's records makes Kafka write a file for each partition, so it waits until there are so many. */
#define TRIM_BYTES (INT64_C(1) << 30)

/* ---- clocks ---- */

static struct lg_usage read_clocks(struct lg_ruler *ruler, int side, bool adds)
{
	return lg_meter_read(ruler->sides[side].brokers, side, adds);
}

/* Waits until the process has used no CPU for so long, and adds what it used since `from`. The kernel updates the clock
 * only when a thread sleeps, or at a tick. */
static void add_when_quiet(struct lg_ruler *ruler, int side, struct lg_usage from, int64_t quiet)
{
	struct lg_usage *used = &ruler->sides[side].used, now;
	int64_t deadline = lg_now() + QUIET_MAX;

	lg_pause(ruler->sides[side].brokers->n > 1 ? REPLICATION : LG_MS / 50);
	now = read_clocks(ruler, side, true);
	for (int64_t still = 0; still < quiet && now.wall < deadline && !lg_stopped(); still += LG_MS) {
		int64_t last = now.cpu;

		lg_pause(LG_MS);
		now = read_clocks(ruler, side, true);
		if (now.cpu != last)
			still = 0;
	}
	used->wall += now.wall - from.wall;
	used->cpu += now.cpu - from.cpu;
	used->threads_cpu += now.threads_cpu - from.threads_cpu;
}

int64_t lg_ruler_own_cpu(struct lg_ruler *ruler, int side)
{
	return ruler->target->b ? read_clocks(ruler, side, false).cpu : lg_meter_own_cpu(ruler->brokers, side);
}

int64_t lg_own_part(const struct lg_ruler *ruler, const struct lg_usage *usage)
{
	return ruler->target->b ? usage->cpu : usage->threads_cpu;
}

int lg_ruler_reset(struct lg_ruler *ruler, struct kt_err *err)
{
	ruler->reset_at = lg_now();
	for (int side = LG_A; side <= LG_B; side++) {
		ruler->sides[side].used = ruler->sides[side].busiest = (struct lg_usage){0};
		ruler->sides[side].stalls = (struct lg_stalls){0};
		ruler->sides[side].own_cpu_before = lg_ruler_own_cpu(ruler, side);
		LG_FOR_BROKERS (broker, ruler->sides[side].brokers)
			broker->used[side] = 0;
	}
	return lg_blocks_try_invalid(ruler->sides[LG_B].blocks, err);
}

/* Without a pid, any broker but a fakebroker may be a JVM. */
bool lg_ruler_has_two_jvms(const struct lg_ruler *ruler)
{
	const struct lg_side *a = &ruler->sides[LG_A], *b = &ruler->sides[LG_B];

	if (!ruler->target->b)
		return false;
	return ruler->has_cpu ? a->is_jvm && b->is_jvm : !a->control && !b->control;
}

bool lg_ruler_has_late_threads(struct lg_ruler *ruler)
{
	return !ruler->target->b && lg_meter_late_cpu(ruler->brokers) > ruler->sides[LG_B].used.cpu / 100;
}

/* ---- a window ---- */

static const char *mode_of(const struct lg_in_force *state)
{
	return state->queued ? "queued" : "inline";
}

/* Whoever else switches the broker meanwhile, as a second measurement would, makes A and B the same thing. Options are
 * not told; observers that were recreated count from 0. */
static int check_alone(const struct lg_ruler *ruler, const struct lg_in_force *state, int64_t due, struct kt_err *err)
{
	const char *has = state->classes, *given = ruler->now.classes;

	if (strcmp(has, given) != 0)
		return kt_fail(err, KT_EPEER, LG_INTERFERENCE "the active observer is \"%s\" instead of "
							      "\"%s\"", has, given);
	if (state->queued != ruler->now.queued)
		return kt_fail(err, KT_EPEER, LG_INTERFERENCE "\"%s\" is in %s mode instead of %s", has,
			       mode_of(state), mode_of(&ruler->now));
	if (!state->queued && state->seen - ruler->now.seen < due)
		return kt_fail(err, KT_EPEER, LG_INTERFERENCE "\"%s\" saw only %lld of %lld requests", has,
			       (long long)MAX(state->seen - ruler->now.seen, 0), (long long)due);
	return 0;
}

/* Other clients' requests would count as the cost of loadgen's. Its own lookups and new connections are few beside the
 * requests of its windows. The agent counts other clients itself. */
static int check_foreign(struct lg_ruler *ruler, int64_t seen, int64_t sent, struct kt_err *err)
{
	enum { TOLERATED = 200, TOLERATED_PART = 5, FOR_EACH_CONNECTION = 4 };
	int every = ruler->spec->workload.reconnect_every;
	int64_t own;

	ruler->sent += sent;
	ruler->foreign += seen - sent;
	own = TOLERATED + ruler->sent / TOLERATED_PART + (every ? FOR_EACH_CONNECTION * ruler->sent / every : 0);
	if (!ruler->target->control || ruler->foreign <= own)
		return 0;
	return kt_fail(err, KT_EPEER, LG_OTHER_CLIENTS);
}

/* *done: the observers have seen all requests of the window. A call that fails or is dropped costs less than it
 * should. Only at maximum throughput may a queue overflow. */
static int look(struct lg_ruler *ruler, const struct lg_window *window, bool *done, struct kt_err *err)
{
	struct lg_in_force state;
	int64_t dropped;

	if (lg_read_observer(&ruler->switcher, &state, err) || check_alone(ruler, &state, window->awaited, err))
		return err->code;
	if (state.failed > 0)
		return kt_fail(err, KT_EPLUGIN,
			       "no verdict: %lld calls of observer \"%s\" failed; see the broker's log",
			       (long long)state.failed, state.classes);
	dropped = state.dropped - ruler->now.dropped;
	if (dropped > 0 && !window->may_drop && window->rate > 0)
		return kt_fail(err, KT_EPEER, "the queue of observer \"%s\" overflowed and dropped %lld requests: "
			       "lower --rate, or raise the broker config observer.queue.entries", state.classes,
			       (long long)dropped);
	*done = state.waiting == 0 && state.seen - ruler->now.seen + dropped >= window->awaited;
	ruler->dropped += *done ? dropped : 0;
	return *done ? check_foreign(ruler, state.seen - ruler->now.seen + dropped, window->answered, err) : 0;
}

/* Adds what the broker uses until its observers are done. What it takes to answer whether they are is not in it. */
static int catch_up(struct lg_ruler *ruler, int side, const struct lg_window *window, struct kt_err *err)
{
	int64_t quiet = ruler->queued ? QUIET : 0, deadline = lg_now() + PATIENCE;
	bool done = false;

	if (ruler->target->what == LG_SWITCH_VALIDATOR)
		return lg_check_validators(ruler->sides[side].blocks, ruler->sides[side].variant, err);
	while (ruler->target->what == LG_SWITCH_OBSERVER && look(ruler, window, &done, err) == 0 && !done) {
		if (lg_stopped())
			return kt_fail(err, KT_ETIMEOUT, "stopped");
		if (lg_now() > deadline)
			return kt_fail(err, KT_ETIMEOUT,
				       "observer \"%s\" has not processed all %lld queued requests after %d s",
				       ruler->now.classes, (long long)window->requests, (int)(PATIENCE / LG_SECOND));
		quiet = quiet < QUIET_MAX ? 2 * quiet : quiet;
		add_when_quiet(ruler, side, read_clocks(ruler, side, false), quiet);
	}
	return err->code;
}

static int bring_about(struct lg_ruler *ruler, int which, struct kt_err *err)
{
	const struct lg_side *side = &ruler->sides[which];

	if (ruler->target->what != LG_SWITCH_OBSERVER)
		return 0;
	return lg_switch_observer(&ruler->switcher, side->variant, side->id, &ruler->now, err);
}

/* Makes the next requests go to this side. */
static int select_side(struct lg_ruler *ruler, int which, bool checked, struct kt_err *err)
{
	if (ruler->target->control || ruler->target->what != LG_SWITCH_OBSERVER)
		return bring_about(ruler, which, err);
	lg_agent_select(&ruler->switcher, ruler->sides[which].id);
	return checked ? lg_read_observer(&ruler->switcher, &ruler->now, err) : 0;
}

void lg_stalls_add(struct lg_stalls *stalls, int64_t ns)
{
	for (int i = 0; i < LG_STALLS; i++) {
		int64_t shorter = MIN(ns, stalls->longest[i]);

		stalls->longest[i] = MAX(ns, stalls->longest[i]);
		ns = shorter;
	}
}

static const enum lg_gauge limited_gauges[] = {LG_RESIDENT, LG_DESCRIPTORS};

/* Stops a fast leak once it has taken half of what was left. A gauge at its limit would also look level. */
static int check_exhaustion(const struct lg_side *side, const struct lg_broker *broker, struct kt_err *err)
{
	pid_t pid = broker->process.pid;

	for (size_t i = 0; i < sizeof limited_gauges / sizeof *limited_gauges && pid; i++) {
		enum lg_gauge gauge = limited_gauges[i];

		if (lg_gauge_read(pid, gauge) - broker->before[gauge] > lg_gauge_headroom(pid, gauge))
			return kt_fail(err, KT_EPLUGIN, "the measurement was stopped after %lld requests, because the "
				       "broker is running out of %s: the observer or validator under test (B) probably "
				       "has a leak", (long long)side->requests,
				       gauge == LG_RESIDENT ? "memory" : lg_gauges[gauge].name);
	}
	return 0;
}

/* One cluster gets the same connections for A and B, and so the same network threads. */
static struct lg_sender **sender_of(struct lg_ruler *ruler, int which)
{
	return &ruler->senders[ruler->target->b ? which : 0];
}

static int send_window(struct lg_ruler *ruler, int which, struct lg_window *window, struct kt_err *err)
{
	struct lg_blocks *blocks = ruler->sides[which].blocks;

	if (blocks->traffic)
		lg_traffic_measure(blocks->traffic, window, err);
	else
		lg_sender_run(*sender_of(ruler, which), &blocks->feed, window, err);
	blocks->throttled |= blocks->traffic && blocks->traffic->throttled;
	blocks->got_invalid_record |= blocks->traffic && blocks->traffic->got_invalid_record;
	return err->code;
}

int lg_ruler_measure(struct lg_ruler *ruler, int which, struct lg_window *window, struct kt_err *err)
{
	struct lg_side *side = &ruler->sides[which];
	/* A check is a request to each broker, so on Kafka only the first slice of a window is checked. */
	bool checked = window->slices == 0 || ruler->target->control;
	struct lg_usage before = side->used, from, added;

	if (select_side(ruler, which, checked, err))
		return err->code;
	if (checked && side->is_jvm)
		lg_meter_find_compilers(side->brokers);
	from = read_clocks(ruler, which, false);
	if (send_window(ruler, which, window, err))
		return err->code;
	add_when_quiet(ruler, which, from, ruler->queued ? QUIET : 0);
	side->requests += window->answered;
	if (which == LG_A) {
		ruler->yields[window->rate > 0].arrivals += window->requests;
		ruler->yields[window->rate > 0].answered += window->answered;
	}
	if (side->brokers->failure.code)
		return kt_fail(err, side->brokers->failure.code, "%s", side->brokers->failure.text);
	LG_FOR_BROKERS (broker, side->brokers)
		if (which == LG_B && window->slices == 0 && check_exhaustion(side, broker, err))
			return err->code;
	if (checked && catch_up(ruler, which, window, err))
		return err->code;
	side->used.requests += window->requests;
	lg_stalls_add(&side->stalls, window->longest);
	window->cpu = (double)(ruler->has_cpu ? side->used.cpu - before.cpu : window->requests);
	window->threads_cpu = (double)(side->used.threads_cpu - before.threads_cpu);
	added = (struct lg_usage){window->requests, window->wall, (int64_t)window->cpu, (int64_t)window->threads_cpu};
	if (lg_own_part(ruler, &added) > lg_own_part(ruler, &side->busiest))
		side->busiest = added;
	return 0;
}

/* Two windows of A, because one may contain the last flush of an earlier run. */
static void measure_baseline(struct lg_ruler *ruler, struct lg_window *window, struct kt_err *err)
{
	lg_meter_read_older(ruler->brokers);
	for (int i = 0; i < 2 && lg_ruler_measure(ruler, LG_A, window, err) == 0; i++) {
		lg_meter_lower_baseline(ruler->brokers);
		ruler->baseline = window->cpu / (double)window->requests;
	}
}

/* A workload's topics get the configs of the side's own topic. */
static int open_traffic(struct lg_ruler *ruler, int which, struct kt_err *err)
{
	const struct lg_requests *requests = &ruler->spec->requests;
	struct lg_sender_spec sending = {.connections = ruler->spec->connections, .login = requests->login};
	struct lg_blocks *blocks = ruler->sides[which].blocks;
	struct lg_traffic_spec spec = {
		.workload = &ruler->spec->workload, .bootstrap = blocks->bootstrap, .login = requests->login,
		.name = requests->topic, .client_id = blocks->client_id, .shape = &requests->shape,
		.places_replicas = true,
	};

	if (spec.workload->name && !blocks->traffic &&
	    (lg_configs_describe(blocks->conn, (struct lg_resource){LG_RESOURCE_TOPIC, blocks->topic}, NULL,
				 LG_CONFIG_OWN, &ruler->arena, &spec.configs, err) ||
	     lg_traffic_open(&spec, &blocks->traffic, err)))
		return err->code;
	ruler->connections = blocks->traffic ? blocks->traffic->connections : ruler->spec->connections;
	if (blocks->traffic || *sender_of(ruler, which))
		return 0;
	return lg_sender_new(&sending, &blocks->feed, sender_of(ruler, which), err);
}

/* Threads that start with the first requests are found too. */
static int create_side(struct lg_ruler *ruler, int which, struct kt_err *err)
{
	const struct lg_cost_spec *spec = ruler->spec;
	struct lg_window first = {.rate = spec->rate, .seconds = spec->window};
	struct lg_side *side = &ruler->sides[which];

	side->id = lg_wall();
	/* A workload's topics copy the validators, and the threads of those belong to the variant. */
	if (ruler->target->what != LG_SWITCH_VALIDATOR && open_traffic(ruler, which, err))
		return err->code;
	if (!ruler->target->b)
		lg_meter_note_threads(ruler->brokers, which);
	if (ruler->target->what == LG_SWITCH_VALIDATOR) {
		ruler->switcher.changed |= which == LG_B;
		lg_set_validators(side->blocks, side->variant, err);
	}
	if (err->code || open_traffic(ruler, which, err) || bring_about(ruler, which, err))
		return err->code;
	ruler->queued |= ruler->now.queued;
	LG_FOR_BROKERS (broker, side->brokers)
		for (size_t i = 0; i < sizeof limited_gauges / sizeof *limited_gauges; i++)
			broker->before[limited_gauges[i]] = lg_gauge_read(broker->process.pid, limited_gauges[i]);
	if (which == LG_A)
		measure_baseline(ruler, &first, err);
	else
		lg_ruler_measure(ruler, which, &first, err);
	if (!ruler->target->b)
		side->threads = lg_meter_adopt_threads(ruler->brokers, which);
	return err->code;
}

int lg_ruler_meet(struct lg_ruler *ruler, const struct lg_variant *const variants[2], struct kt_err *err)
{
	ruler->queued = false;
	for (int i = LG_A; i <= LG_B && !err->code; i++) {
		ruler->sides[i].variant = variants[i];
		create_side(ruler, i, err);
	}
	return err->code ? err->code : bring_about(ruler, LG_A, err);
}

/* ---- life ---- */

/* A port forwarder's CPU time also grows with the requests, so a wrong pid would give plausible figures. */
static int take_pid(struct lg_ruler *ruler, const char *option, pid_t pid, struct lg_process *process,
		     struct kt_err *err)
{
	ruler->unverified_pid |= pid && !*process->text;
	if (!pid)
		return 0;
	if (!*process->text || kt_process_is(pid, process->text)) {
		process->pid = pid;
		return 0;
	}
	if (process->pid)
		return kt_fail(err, KT_EUSAGE, "%s %d is not the broker's process id, which is %d", option, (int)pid,
			       (int)process->pid);
	return kt_fail(err, KT_EUSAGE,
		       "%s %d is not the broker's process; give the pid that the broker has on this machine, not the "
		       "pid of a port forwarder or of a container's init process", option, (int)pid);
}

static int open_meter(struct lg_side *side, struct kt_err *err)
{
	lg_meter_open(side->brokers, err);
	side->is_jvm = side->brokers->v->compilers.n > 0;
	return err->code;
}

/* One of two brokers, which need not be a fakebroker or have the agent. Only a pid that the user gives is measured. */
static int open_side(struct lg_ruler *ruler, int which, struct kt_err *err)
{
	const struct lg_cost_target *target = ruler->target;
	const char *address = which == LG_A ? target->a : target->b, *control;
	const struct kc_login *login = ruler->spec->requests.login;
	struct lg_side *side = &ruler->sides[which];
	struct lg_process *process;

	if (lg_control_find(address, login, &ruler->arena, &control, &(struct kt_err){0}) == 0)
		side->control = control;
	if (lg_brokers_open(side->brokers, address, login, side->control, err))
		return err->code;
	lg_brokers_add(side->brokers, side->blocks->leader.id, &(struct kt_err){0});
	process = &side->brokers->v->process;
	if (!ruler->has_cpu) {
		process->pid = 0;
		return 0;
	}
	if (which == LG_A ? take_pid(ruler, "--pid-a", target->pid_a, process, err) :
			    take_pid(ruler, "--pid-b", target->pid_b, process, err))
		return err->code;
	return open_meter(side, err);
}

/* After A's first request, a B of the same cluster finds that the topic is not empty, until A deletes its records.
 * Cluster ids would prove nothing, because test brokers often share one. */
static int open_b(struct lg_ruler *ruler, struct kt_err *err)
{
	const struct lg_cost_target *target = ruler->target;
	struct lg_blocks *b = &ruler->blocks[LG_B];
	struct kt_err ignored = {0};

	if (lg_blocks_open(b, &ruler->spec->requests, target->b, NULL, err) != KT_EUSAGE || !b->conn ||
	    b->partitions->next != ruler->blocks[LG_A].partitions->next ||
	    lg_blocks_trim(&ruler->blocks[LG_A], &ignored) || lg_blocks_check_empty(b, &ignored))
		return err->code;
	kt_err_init(err);
	return kt_fail(err, KT_EUSAGE,
		       "A (%s) and B (%s) are one cluster, because a record that was written to A appeared in B: each "
		       "needs its own cluster, also behind a proxy",
		       target->a, target->b);
}

/* Beside a run that changes the cluster, the figures would be wrong, and its change would be saved as the original. The
 * brokers of --change are the measurement's own. */
static int take_lease(struct lg_ruler *ruler, int which, const char *bootstrap, struct kt_err *err)
{
	const struct lg_cost_spec *spec = ruler->spec;
	const struct lg_cost_target *target = ruler->target;
	bool has_own_topics = spec->workload.name || (!target->b && target->what == LG_SWITCH_VALIDATOR);
	struct lg_lease_spec lease = {.program = "loadgen cost", .bootstrap = bootstrap, .login = spec->requests.login,
				      .is_exclusive = !target->b && target->what == LG_SWITCH_OBSERVER,
				      .base = has_own_topics ? spec->requests.topic : NULL};

	return target->start.number > 0 ? 0 : lg_lease_take(&ruler->leases[which], lease, err);
}

static int open_two(struct lg_ruler *ruler, struct kt_err *err)
{
	const struct lg_requests *requests = &ruler->spec->requests;
	const struct lg_cost_target *target = ruler->target;

	ruler->sides[LG_B].blocks = &ruler->blocks[1];
	ruler->sides[LG_B].brokers = &ruler->brokers[1];
	ruler->has_cpu = target->pid_a > 0 && target->pid_b > 0;
	if (take_lease(ruler, LG_A, target->a, err) || take_lease(ruler, LG_B, target->b, err) ||
	    lg_blocks_open(&ruler->blocks[0], requests, target->a, NULL, err) || lg_blocks_send(ruler->blocks, err))
		return err->code;
	if (open_b(ruler, err) || open_side(ruler, LG_A, err))
		return err->code;
	return open_side(ruler, LG_B, err);
}

/* Refuses a cluster before anything on it is changed. */
static int open_cluster(struct lg_ruler *ruler, struct kt_err *err)
{
	const struct lg_cost_target *target = ruler->target;
	const struct lg_cost_spec *spec = ruler->spec;
	struct lg_brokers *brokers = ruler->brokers;

	if (lg_brokers_open(brokers, spec->bootstrap, spec->requests.login, target->control, err) ||
	    lg_brokers_add_all(brokers, err) || (target->what == LG_SWITCH_OBSERVER && lg_check_agents(brokers, err)))
		return err->code;
	if (target->pid_a && brokers->n > 1)
		return kt_fail(err, KT_EUSAGE, "--pid names one process, but the cluster has %d brokers", brokers->n);
	if (lg_cost_claim(target->control ? target->control : spec->bootstrap, &brokers->v->process, &ruler->claim,
			  err) ||
	    take_pid(ruler, "--pid", target->pid_a, &brokers->v->process, err) || open_meter(&ruler->sides[LG_A], err))
		return err->code;
	ruler->sides[LG_B].is_jvm = ruler->sides[LG_A].is_jvm;
	ruler->has_cpu = true;
	return lg_brokers_check_unused(brokers, err);
}

static int open_one(struct lg_ruler *ruler, struct kt_err *err)
{
	const struct lg_cost_spec *spec = ruler->spec;

	ruler->switcher = (struct lg_switcher){.target = ruler->target, .brokers = ruler->brokers,
					       .blocks = ruler->blocks, .command_config = spec->command_config};
	if (open_cluster(ruler, err) || take_lease(ruler, LG_A, spec->bootstrap, err) ||
	    lg_blocks_open(ruler->blocks, &spec->requests, spec->bootstrap, NULL, err) ||
	    lg_switcher_save(&ruler->switcher, &spec->b, err))
		return err->code;
	lg_print_restore_commands(&ruler->switcher, stderr);
	if (ruler->target->what != LG_SWITCH_VALIDATOR)
		return 0;
	ruler->sides[LG_A].blocks = &ruler->blocks[1];
	return lg_blocks_open(&ruler->blocks[1], &spec->requests, spec->bootstrap, ruler->blocks, err);
}

int lg_ruler_open(struct lg_ruler *ruler, const struct lg_cost_spec *spec, const struct lg_cost_target *target,
		  struct kt_err *err)
{
	*ruler = (struct lg_ruler){.spec = spec, .target = target, .claim = -1, .rate = spec->rate,
				   .progress = {.quiet = !spec->progress, .start = target->start},
				   .roles = target->start.number > 0 ? LG_CONTROL : LG_ROLES};
	kw_arena_init(&ruler->arena, 0);
	ruler->sides[LG_A].control = ruler->sides[LG_B].control = target->control;
	ruler->sides[LG_A].blocks = ruler->sides[LG_B].blocks = ruler->blocks;
	ruler->sides[LG_A].brokers = ruler->sides[LG_B].brokers = ruler->brokers;
	return target->b ? open_two(ruler, err) : open_one(ruler, err);
}

/* B's observer must not see these requests outside of a window. */
int lg_ruler_trim(struct lg_ruler *ruler, struct kt_err *err)
{
	if (ruler->spec->requests.api != LG_BLOCK_PRODUCE || select_side(ruler, LG_A, false, err))
		return err->code;
	for (int i = 0; i < 2 && !err->code; i++) {
		struct lg_blocks *blocks = &ruler->blocks[i];

		if (blocks->traffic)
			lg_traffic_trim(blocks->traffic, ruler->sides[i].control ? 1 : TRIM_BYTES, err);
		else if (blocks->written)
			lg_blocks_trim(blocks, err);
	}
	return err->code;
}

/* The user must learn of all that is left behind, whatever went wrong first. */
static void add_leftover(struct kt_err *err, const char *text)
{
	size_t n = strnlen(err->text, sizeof err->text / 4 * 3);

	err->code = KT_EPEER;
	snprintf(err->text + n, sizeof err->text - n, "%s%.*s", n > 0 ? "; " : "", (int)(sizeof err->text - n - 3),
		 text);
	kt_clean(err->text);
}

/* Returns whether something is left. */
static bool close_traffic(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};
	char text[sizeof why.text];

	if (traffic && lg_traffic_clear(traffic, deadline, &why)) {
		snprintf(text, sizeof text, "cannot delete the topics and groups \"%s-*\": %.60s", traffic->prefix,
			 why.text);
		add_leftover(err, text);
	}
	lg_traffic_free(traffic);
	return why.code != KT_OK;
}

void lg_ruler_close(struct lg_ruler *ruler, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + RESTART_MS;
	bool is_disposable = ruler->target->start.number > 0;   /* the brokers are about to be stopped */
	bool has_leftovers = false;
	struct kt_err why = {0};
	char text[sizeof why.text];

	if (lg_switcher_fini(&ruler->switcher, deadline, &why))
		add_leftover(err, why.text);
	for (int i = 0; i < 2; i++) {
		struct lg_blocks *blocks = &ruler->blocks[i];

		lg_sender_free(ruler->senders[i]);
		if (is_disposable) {
			lg_traffic_free(blocks->traffic);
			continue;
		}
		has_leftovers |= close_traffic(blocks->traffic, deadline, err);
		kt_err_init(&why);
		if (lg_blocks_clear(blocks, deadline, &why) == 0)
			continue;
		has_leftovers |= blocks->temporary;
		snprintf(text, sizeof text, "cannot delete %stopic \"%s\": %.60s",
			 blocks->temporary ? "" : "the records of ", blocks->topic, why.text);
		add_leftover(err, text);
	}
	if (has_leftovers)
		add_leftover(err, LG_CLEANUP_HINT);
	for (int i = 0; i < 2; i++) {
		ruler->leases[i].has_leftovers = has_leftovers;
		lg_lease_release(&ruler->leases[i]);
		lg_blocks_fini(&ruler->blocks[i]);
		lg_brokers_close(&ruler->brokers[i]);
	}
	kw_arena_fini(&ruler->arena);
	if (ruler->claim >= 0)
		close(ruler->claim);
}
