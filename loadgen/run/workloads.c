#include "loadgen/run/workloads.h"

#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/measure/hist_json.h"
#include "loadgen/run/print.h"
#include "loadgen/traffic/engine.h"
#include "loadgen/workload/clock.h"

enum { CLEAR_MS = 30000 };
/* By default, many connections have fewer requests in flight each, or a load without a rate would queue for seconds. */
enum { IN_FLIGHT_IN_ALL = 4096 };

/* ---- life ---- */

static int add_topics(struct lg_run *run, struct lg_load *load, const struct lg_traffic *traffic, struct kt_err *err)
{
	for (int32_t t = 0; t < traffic->workload->topics; t++) {
		struct lg_run_topic *topic = &run->topics[run->ntopics++];

		*topic = (struct lg_run_topic){.name = traffic->topics[t].s,
					       .npartitions = load->topic_partitions,
					       .owner = load,
					       .first_slot = t * load->topic_partitions};
		topic->before = calloc((size_t)topic->npartitions, sizeof *topic->before);
		if (!topic->before)
			return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	return 0;
}

/* Only the first phase connects at once, so that the others hold no idle connections. */
static int connect_sender(const struct lg_load *load, struct lg_run_workload *workload, struct kt_err *err)
{
	const struct lg_feed *feed = &workload->traffic->feed;
	int workers = MAX(load->plan->worker.count, 1), all = load->phase->workload->connections;
	struct lg_sender_spec spec = {.login = &load->plan->login,
				      .in_flight = load->phase->in_flight,
				      .survives_faults = true,
				      .connects = load->number > 0 ? LG_CONNECT_LATER : LG_CONNECT_NOW};

	all = all > 0 ? all : LG_DEFAULT_CONNECTIONS;
	spec.connections = MAX(all / workers + (load->plan->worker.index < all % workers), feed->nbrokers);
	if (spec.in_flight == LG_PHASE_IN_FLIGHT)
		spec.in_flight = MIN(spec.in_flight, IN_FLIGHT_IN_ALL / spec.connections + 1);
	workload->connections = spec.connections;
	return lg_sender_new(&spec, feed, &workload->sender, err);
}

int lg_workload_prepare(struct lg_run *run, struct lg_phase *phase, struct kt_err *err)
{
	uint32_t number = (uint32_t)(phase - run->plan->phases);
	struct lg_run_workload *workload = run->phases[number].workload = calloc(1, sizeof *workload);
	struct lg_load *load = &run->phases[number].load;
	struct lg_traffic_spec spec = {.workload = phase->workload,
				       .bootstrap = lg_plan_brokers(run->plan),
				       .login = &run->plan->login,
				       .name = LG_CLIENT_ID,
				       .client_id = LG_CLIENT_ID,
				       .shape = &phase->shape,
				       .configs = phase->topic_configs};

	if (!workload)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int api = 0; api < LG_APIS && !err->code; api++)
		kh_init_latency(&workload->by_api[api], err);
	if (err->code || lg_traffic_open(&spec, &workload->traffic, err))
		return err->code;
	phase->topic = workload->traffic->prefix;
	run->phases[number].made = true;
	if (lg_load_init(load, run->plan, number, run->id, phase->workload->topics * phase->workload->partitions, err))
		return err->code;
	lg_traffic_verify(workload->traffic, load);
	return add_topics(run, load, workload->traffic, err) ? err->code : connect_sender(load, workload, err);
}

/* Writes that keep failing are left to the load's outages. */
static void check_health(struct lg_run *run, const char *phase, const struct lg_traffic *traffic)
{
	const struct lg_group *group = lg_traffic_unstable_group(traffic);

	if (group)
		lg_run_doubt(run, "group %s had not formed again when phase %s ended%s%s", group->id, phase,
			     traffic->forming_failure.code ? ": " : "", traffic->forming_failure.text);
	for (int api = LG_PRODUCE + 1; api < LG_APIS; api++)
		if (lg_health_is_broken(&traffic->health[api]))
			lg_run_doubt(run, "the last %lld %s requests of phase %s all failed",
				     (long long)traffic->health[api].streak, kw_api_name(lg_api_keys[api]), phase);
	for (group = traffic->groups; group < traffic->groups + traffic->workload->groups; group++)
		if (lg_health_is_broken(&group->commits) || lg_health_is_broken(&group->heartbeats))
			lg_run_doubt(run, "the last commits or heartbeats of group %s in phase %s all failed",
				     group->id, phase);
	if (traffic->withheld > 0 && !traffic->has_delivered)
		lg_run_doubt(run, "the consumers of phase %s got no records, although their partitions had some",
			     phase);
	if (lg_health_is_broken(&traffic->transactions))
		lg_run_doubt(run, "the last %lld transactions of phase %s all failed",
			     (long long)traffic->transactions.streak, phase);
	if (traffic->abandoned > 0)
		lg_run_doubt(
			run,
			"phase %s gave up %lld requests that had no response; to wait longer, set the drain timeout",
			phase, (long long)traffic->abandoned);
}

static void check_commits(struct lg_run *run, const struct lg_load *load, struct lg_traffic *traffic)
{
	struct kt_err why = {0};

	if (load->plan->verify && lg_traffic_check_commits(traffic, kc_now_ms() + LG_ADMIN_MS, &why))
		lg_run_doubt(run, "the committed offsets of phase %s could not be read back: %s", load->phase->name,
			     why.text);
}

int lg_workload_send(struct lg_run *run, struct lg_run_phase *phase, struct kt_err *err)
{
	struct lg_run_workload *workload = phase->workload;

	if (lg_traffic_run(workload->traffic, workload->sender, workload->by_api, err) == 0 && !lg_stopped() &&
	    !phase->load.gave_up) {
		check_health(run, phase->load.phase->name, workload->traffic);
		check_commits(run, &phase->load, workload->traffic);
	}
	lg_sender_free(workload->sender);
	workload->sender = NULL;
	return err->code;
}

static bool has_failed_verification(const struct lg_run *run, int phase)
{
	const struct lg_load *load = &run->phases[phase].load;
	const struct lg_log_check *log = run->logs;
	struct lg_tally tally;
	int64_t violations;

	if (!load->started)
		return false;
	lg_run_tally(run, phase, -1, &tally);
	violations = lg_tally_violations(&tally, &load->guarantee);
	for (const struct lg_run_topic *topic = run->topics; log && topic < run->topics + run->ntopics; topic++)
		for (int32_t p = 0; p < topic->npartitions; p++, log++)
			violations += topic->owner == load ? lg_log_violations(log) : 0;
	return violations > 0;
}

void lg_workloads_clear(struct lg_run *run)
{
	int64_t deadline = kc_now_ms() + CLEAR_MS;

	for (int i = 0; run->phases && i < run->plan->nphases; i++) {
		struct lg_run_workload *workload = run->phases[i].workload;
		struct kt_err why = {0};

		if (!workload || !workload->traffic)
			continue;
		workload->is_kept = has_failed_verification(run, i);
		if (!workload->is_kept && lg_traffic_clear(workload->traffic, deadline, &why) == 0)
			continue;
		run->lease.has_leftovers = true;
		if (workload->is_kept)
			continue;
		lg_printf(stderr,
			  "loadgen: warning: cannot delete the topics and groups \"%s-*\": %s; " LG_CLEANUP_HINT "\n",
			  workload->traffic->prefix, why.text);
		lg_run_doubt(run, "the topics and groups \"%s-*\" could not be deleted", workload->traffic->prefix);
	}
}

void lg_run_workload_free(struct lg_run_workload *workload)
{
	if (!workload)
		return;
	lg_sender_free(workload->sender);
	lg_traffic_free(workload->traffic);
	for (int api = 0; api < LG_APIS; api++)
		kh_fini(&workload->by_api[api]);
	free(workload);
}

/* ---- results ---- */

/* Besides its shares, a workload keeps its members alive and aborts failed transactions. */
static bool may_send(const struct lg_traffic *traffic, enum lg_api api)
{
	return lg_traffic_sends(traffic, api) || (api == LG_HEARTBEAT && traffic->workload->groups > 0) ||
	       (api == LG_INIT_PRODUCER_ID && lg_phase_has_transactions(traffic->load->phase));
}

json_t *lg_workload_json(const struct lg_run_phase *phase)
{
	const struct lg_run_workload *workload = phase->workload;
	const struct lg_traffic *traffic = workload->traffic;
	const struct lg_workload *file = traffic->workload;
	json_t *apis = json_object(), *failed = json_object(), *kept = json_array();

	for (int api = 0; api < LG_APIS; api++) {
		const char *name = kw_api_name(lg_api_keys[api]);

		if (!may_send(traffic, (enum lg_api)api))
			continue;
		json_object_set_new(apis, name, lg_hist_json(&workload->by_api[api]));
		json_object_set_new(failed, name, json_integer(traffic->health[api].failed));
	}
	if (workload->is_kept)
		json_array_append_new(kept, json_string(traffic->prefix));
	return json_pack("{s:s, s:i, s:i, s:i, s:i, s:i, s:i, s:I, s:I, s:I, s:o, s:o, s:o}", "name", file->name,
			 "clients", file->clients, "topics", file->topics, "partitions", phase->load.npartitions,
			 "groups", file->groups, "replicationFactor", traffic->replication_factor, "connections",
			 workload->connections, "requests", (json_int_t)phase->load.counters.operations, "responses",
			 (json_int_t)phase->load.responses, "batchBytes", (json_int_t)traffic->stored, "apis", apis,
			 "failed", failed, "kept", kept);
}
