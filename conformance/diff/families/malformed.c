/* The family `produce`: Produce requests that are mostly malformed, each followed by a Fetch of what it stored. */
#include <time.h>

#include "conformance/base/vars.h"
#include "conformance/diff/mutation.h"
#include "conformance/diff/sequence.h"

enum { FIRST_BATCH_PRODUCE = 3, FIRST_BATCH_FETCH = 4, TIMEOUT_MS = 5000, FETCH_BYTES = 4 << 20, NAME_SIZE = 200 };

struct state {
	const struct cf_diff_topic *topic;
	json_int_t ends[CF_DIFF_PARTITIONS]; /* of the logs on the reference */
};

static json_t *topic_spec(const struct cf_diff_topic *topic)
{
	if (topic == cf_diff_topics)
		return json_pack("{s:i}", "partitions", CF_DIFF_PARTITIONS);
	return json_pack("{s:i, s:o}", "partitions", CF_DIFF_PARTITIONS, "configs", cf_diff_configs(topic->kind));
}

/* Since 4.0, Kafka lists Produce v0 but closes the connection. */
static bool serves_old_produce(struct cf_run *run)
{
	struct kt_err err = {0};
	json_t *response = NULL;

	cf_link_ask(cf_session_lookup(&run->session), "Produce", 0,
		    json_pack("{s:i, s:i, s:[]}", "acks", -1, "timeoutMs", TIMEOUT_MS, "topicData"), &response, &err);
	json_decref(response);
	return !err.code;
}

static void probe(struct cf_generator *generator, struct cf_pair *pair)
{
	generator->now_ms = (int64_t)time(NULL) * 1000;
	generator->old_produce = serves_old_produce(&pair->runs[CF_A]) && serves_old_produce(&pair->runs[CF_B]);
	for (const struct cf_diff_topic *topic = cf_diff_topics + 1; topic->kind; topic++) {
		json_t *spec = topic_spec(topic);
		struct kt_err err = {0};
		char name[NAME_SIZE];

		snprintf(name, sizeof name, "%s-%s", json_string_value(pair->runs[CF_A].session.prefix), topic->kind);
		for (int side = 0; side < CF_SIDES && !err.code; side++)
			if (cf_topic_create(&pair->runs[side].session, name, spec, NULL, &err))
				json_object_set_new(
					generator->rejected_topics, topic->configs,
					json_sprintf("%s: %s", side == CF_A ? "reference" : "target", err.text));
		json_decref(spec);
	}
}

static json_t *produce_body(json_t *mutation, size_t npartitions)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < npartitions; i++) {
		json_t *partition = json_array_get(json_object_get(mutation, "partitions"), i);
		json_t *batches = json_object_get(partition, "batches");

		json_array_append_new(
			rows, json_pack("{s:O, s:o}", "index", json_object_get(partition, "index"), "records",
					json_is_null(batches) ? json_null() : json_pack("{s:O}", "batches", batches)));
	}
	return json_pack("{s:O, s:i, s:[{s:s, s:o}]}", "acks", json_object_get(mutation, "acks"), "timeoutMs",
			 TIMEOUT_MS, "topicData", "name", "$topic", "partitionData", rows);
}

static void fetch_stored(struct cf_sequence *seq, int partition)
{
	struct state *state = seq->state;
	struct cf_ask ask = {.actor = "reader",
			     .api = KW_API_Fetch,
			     .version = cf_newest(seq, KW_API_Fetch, FIRST_BATCH_FETCH, CF_NEWEST),
			     .topic = "$topic",
			     .partition = partition};
	json_t *step =
		cf_ask_step(ask, cf_json("{'maxWaitMs': 0, 'maxBytes': %d, 'topics': [{'topic': '$topic', "
					 "'partitions': [{'partition': %d, 'fetchOffset': %lld, "
					 "'partitionMaxBytes': %d}]}]}",
					 FETCH_BYTES, partition, (long long)state->ends[partition], FETCH_BYTES));
	size_t before = json_array_size(seq->pair.differences);
	bool has_diverged = seq->pair.ending == CF_DIVERGED && seq->generator->always_reads_logs;
	json_t *response;

	if (has_diverged)
		seq->pair.ending = CF_RUNNING;
	cf_add(step, "send", cf_json("{'stored': true}"));
	response = cf_pair_step(&seq->pair, step, (struct cf_step_traits){.exact = true});
	state->ends[partition] = cf_integer(cf_at(response, "responses[0].partitions[0]"), "highWatermark", 0);
	if (has_diverged || json_array_size(seq->pair.differences) > before)
		seq->pair.ending = CF_DIVERGED;
	/* These follow from the difference that has ended the sequence. */
	while (has_diverged && json_array_size(seq->pair.differences) > before)
		json_array_remove(seq->pair.differences, before);
}

static void produce(struct cf_sequence *seq)
{
	const struct state *state = seq->state;
	struct cf_dice dice = {seq->action->seed};
	bool old = seq->generator->old_produce;
	json_t *mutation = seq->action->mutation ? json_deep_copy(seq->action->mutation)
						 : cf_mutation(&dice, seq->generator->now_ms, old);
	json_t *partitions = json_object_get(mutation, "partitions"), *step;
	size_t n = seq->pair.setup.one_leader ? json_array_size(partitions) : 1, at = json_array_size(seq->pair.log);
	struct cf_ask ask = {.actor = "producer", .api = KW_API_Produce, .topic = "$topic"};

	seq->tried++;
	json_object_set_new(mutation, "topic", json_string(state->topic->kind));
	ask.version =
		cf_newest(seq, KW_API_Produce, old ? 0 : FIRST_BATCH_PRODUCE, (int)cf_integer(mutation, "version", 0));
	if (ask.version < 0)
		ask.version = cf_newest(seq, KW_API_Produce, 0, CF_NEWEST);
	step = cf_ask_step(ask, produce_body(mutation, n));
	if (cf_integer(mutation, "acks", -1) == 0)
		cf_add(step, "send", cf_json("{'oneWay': true}"));
	cf_pair_step(&seq->pair, step, (struct cf_step_traits){.exact = true, .may_be_unsendable = true});
	if (json_array_size(seq->pair.log) > at) {
		seq->requests++;
		for (size_t i = 0; i < n; i++)
			fetch_stored(seq, (int)cf_integer(json_array_get(partitions, i), "index", 0));
	}
	for (; at < json_array_size(seq->pair.log); at++)
		json_object_set(json_array_get(seq->pair.log, at), "mutation", mutation);
	json_decref(mutation);
}

static const struct cf_operation *begin(struct cf_sequence *seq)
{
	static const struct cf_operation operations[] = {{produce, 1, true}, {0}};
	const struct cf_diff_topic *topic = &cf_diff_topics[seq->action->seed];
	struct state *state = seq->state;

	/* Only shrinking makes cf_unusual() false here. */
	if (json_object_get(seq->generator->rejected_topics, topic->configs) || !cf_unusual(seq, 1))
		topic = cf_diff_topics;
	state->topic = topic;
	cf_pair_create_topic(&seq->pair, topic_spec(topic), true);
	return operations;
}

const struct cf_diff_family cf_family_malformed = {
	.name = "produce",
	.apis = {KW_API_Produce, KW_API_Fetch},
	.state_size = sizeof(struct state),
	.begin = begin,
	.probe = probe,
	.counts_requests = true,
};
