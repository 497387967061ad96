/* The member "workload" of a phase's result. */
#include "loadgen/measure/hist_json.h"
#include "loadgen/run/workloads.h"

static json_t *totals_json(const struct lg_workload_totals *totals)
{
	return json_pack("{s:i, s:i, s:i, s:i}", "clients", totals->clients, "topics", totals->topics, "partitions",
			 totals->partitions, "groups", totals->groups);
}

static json_t *producers_json(const struct lg_traffic *traffic)
{
	json_t *classes = json_array();

	for (int c = 0; c < traffic->workload->nproducers; c++) {
		const struct lg_source *source = &traffic->sources[c];
		struct lg_source_rate rate = lg_source_rate(traffic, source);

		json_array_append_new(classes, json_pack("{s:s, s:i, s:s, s:f, s:f, s:b, s:I, s:I, s:o}", "name",
							 source->name, "clients", source->nclients, "acks",
							 source->class->acks == 1 ? "1" : "all", "asked", rate.asked,
							 "reached", rate.reached, "rateMissed", rate.is_missed,
							 "records", (json_int_t)source->acked, "lostWithLeader",
							 (json_int_t)traffic->load->writers[c].lost_with_leader,
							 "latency", lg_hist_json(&source->latency)));
	}
	return classes;
}

static json_t *consumers_json(const struct lg_traffic *traffic)
{
	json_t *classes = json_array();

	for (int c = 0; c < traffic->workload->nconsumers; c++) {
		const struct lg_consumer_class *class = &traffic->workload->consumers[c];
		const struct lg_readers *readers = &traffic->readers[c];

		if (!class->reads)
			continue;
		json_array_append_new(
			classes,
			json_pack("{s:s, s:i, s:i, s:s, s:I, s:I, s:o, s:I, s:I, s:f}", "name", class->name, "groups",
				  class->groups, "members", class->groups * class->members, "protocol",
				  class->is_classic ? "classic" : "consumer", "records", (json_int_t)readers->records,
				  "bytes", (json_int_t)readers->bytes, "endToEnd", lg_hist_json(&readers->end_to_end),
				  "lag", (json_int_t)readers->last_lag, "maxLag", (json_int_t)readers->max_lag,
				  "unavailableSeconds", (double)readers->outages->total / 1e9));
	}
	return classes;
}

static json_t *missed_json(const struct lg_traffic *traffic)
{
	json_t *names = json_array();

	for (const struct lg_source *source = traffic->sources; source < traffic->sources + traffic->nsources; source++)
		if (lg_source_rate(traffic, source).is_missed && !kt_json_has_string(names, source->name))
			json_array_append_new(names, json_string(source->name));
	return names;
}

static void add_brokers(const struct lg_traffic *traffic, json_t *json)
{
	json_t *brokers = json_object();
	json_int_t requests = 0;

	for (int i = 0; i < traffic->roles.nbrokers + (int)traffic->nbrokers; i++) {
		/* The cluster's list gives the order, and those that have left it follow. */
		const struct lg_broker_stats *broker =
			i < traffic->roles.nbrokers ? lg_traffic_broker(traffic, traffic->roles.brokers[i].id)
						    : &traffic->brokers[i - traffic->roles.nbrokers];
		char id[16];

		snprintf(id, sizeof id, "%d", broker ? (int)broker->node : 0);
		if (!broker || json_object_get(brokers, id))
			continue;
		requests += broker->requests;
		json_object_set_new(brokers, id,
				    json_pack("{s:I, s:I, s:I, s:I, s:o}", "requests", (json_int_t)broker->requests,
					      "failed", (json_int_t)broker->failed, "bytesIn",
					      (json_int_t)broker->bytes_in, "bytesOut", (json_int_t)broker->bytes_out,
					      "latency", lg_hist_json(&broker->latency)));
	}
	json_object_set_new(json, "requests", json_integer(requests));
	json_object_set_new(json, "brokers", brokers);
}

static void add_apis(const struct lg_traffic *traffic, json_t *json)
{
	json_t *apis = json_object(), *failed = json_object();
	json_int_t responses = 0;

	for (int api = 0; api < LG_APIS; api++) {
		const char *name = kw_api_name(lg_api_keys[api]);

		if (traffic->health[api].succeeded + traffic->health[api].failed == 0)
			continue;
		responses += traffic->by_api[api].total;
		json_object_set_new(apis, name, lg_hist_json(&traffic->by_api[api]));
		json_object_set_new(failed, name, json_integer(traffic->health[api].failed));
	}
	json_object_update_new(json,
			       json_pack("{s:I, s:o, s:o}", "responses", responses, "apis", apis, "failed", failed));
}

json_t *lg_workload_json(const struct lg_run_phase *phase)
{
	const struct lg_traffic *traffic = phase->workload->traffic;
	json_t *json = json_pack("{s:s}", "name", traffic->workload->name), *kept = json_array();
	json_int_t lost = 0;

	for (int c = 0; c < traffic->workload->nproducers; c++)
		lost += phase->load.writers[c].lost_with_leader;
	if (phase->workload->is_kept)
		json_array_append_new(kept, json_string(traffic->topic_prefix));
	json_object_update_new(json, totals_json(&phase->workload->own));
	json_object_update_new(json, json_pack("{s:o, s:i, s:i, s:I}", "file", totals_json(&traffic->workload->file),
					       "replicationFactor", traffic->replication_factor, "connections",
					       traffic->connections, "batchBytes", (json_int_t)traffic->stored));
	add_apis(traffic, json);
	add_brokers(traffic, json);
	json_object_update_new(json, json_pack("{s:o, s:o, s:o, s:I, s:o}", "producers", producers_json(traffic),
					       "consumers", consumers_json(traffic), "missed", missed_json(traffic),
					       "lostWithLeader", lost, "kept", kept));
	return json;
}
