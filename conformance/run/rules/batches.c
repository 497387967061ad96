/* batchRules: the rules for record batches. Kafka reads records in three ways, each with code of its own, and a broker
 * may branch on the kind of producer or on the codec too. */
#include "conformance/run/rules/batches.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/transaction.h"
#include "conformance/run/result/consumers.h"
#include "conformance/run/rules/batch_value.h"
#include "conformance/run/rules/grid.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/run/verdict/acceptance.h"

#define NO_VALID_BATCH "a valid batch could not be written on this path"

enum { ACKS_ALL = -1, PRODUCE_TIMEOUT_MS = 5000, FIRST_PRODUCE_WITH_BATCHES = 3, FIRST_PRODUCE_WITH_ZSTD = 7 };

static const struct cf_arg batch_rules_args[] = {
	{"topic", CF_ARG_STR, true, "a topic that keeps the producer's codec"},
	{"convertingTopic", CF_ARG_STR, true, "a topic with the same configs, and compression.type=uncompressed"},
	{"transactionalId", CF_ARG_STR, true, "for the transactional paths"},
	{"rules", CF_ARG_ARRAY, true,
	 "the rules; a value is a batch, which may also have \"storedSize\" (bytes in the log) or \"copies\""},
	{0},
};

enum producer { PLAIN, IDEMPOTENT, TRANSACTIONAL, PRODUCERS };
enum storage { UNCOMPRESSED, COMPRESSED, CONVERTED, STORAGES };

static const char *const producer_names[PRODUCERS] = {"plain", "idempotent", "transactional"};
static const char *const storage_names[STORAGES] = {"uncompressed", "compressed", "converted"};

/* Each kind of producer with each storage, and then the plain one with the other codecs. */
enum { MAIN_PATHS = PRODUCERS * STORAGES, PATHS = MAIN_PATHS + KW_ZSTD - KW_GZIP };

struct batch_grid {
	struct cf_grid grid; /* first, for offer_batch() */
	enum producer producer;
	enum storage storage;
	json_t *topic;
	int partition;
	json_t *accepted; /* see batches.h */
	char name[64];	  /* of the path */
	struct cf_batch_path path;
	struct cf_versions versions;
	bool has_producer; /* whose next sequence number is known */
	bool is_closed;	   /* a valid batch could not be written */
};

/* Other cases judge these verbs, so an error only leaves the path untested. Takes args. */
static bool run_verb(struct cf_grid *grid, cf_verb_fn *verb, json_t *args)
{
	struct cf_outcome out = {0};
	bool is_done = verb(grid->call.run, args, &out, &(struct kt_err){0}) == 0 && !cf_error_code(out.subject);

	cf_grid_set_denial_aside(grid);
	cf_outcome_fini(&out);
	json_decref(args);
	return is_done;
}

static bool start_producer(struct batch_grid *batches)
{
	struct cf_call *call = &batches->grid.call;
	json_t *id = batches->producer == TRANSACTIONAL ? json_object_get(call->args, "transactionalId") : NULL;

	batches->versions = CF_ANY_VERSION;
	batches->versions.min = FIRST_PRODUCE_WITH_BATCHES;
	if (batches->producer == PLAIN)
		return true;
	if (!cf_call_ok(call) || !run_verb(&batches->grid, cf_verb_init, json_pack("{s:O*}", "transactionalId", id)))
		return false;
	batches->path.producer_id = call->actor->producer.id;
	batches->path.epoch = call->actor->producer.epoch;
	batches->path.sequence = 0;
	json_t *only = json_pack("[i]", batches->partition);

	if (id)
		batches->versions = cf_transaction_add_partitions(call, cf_call_partitions(call, batches->topic, only));
	json_decref(only);
	return cf_call_ok(call);
}

static int produce(struct batch_grid *batches, json_t *list)
{
	json_t *id =
		batches->path.is_transactional ? json_object_get(batches->grid.call.args, "transactionalId") : NULL;
	struct cf_destination leader = {
		.role = CF_TO_LEADER, .name = json_string_value(batches->topic), .partition = batches->partition};

	return cf_grid_ask(&batches->grid, leader, KW_API_Produce, batches->versions,
			   json_pack("{s:O?, s:i, s:i, s:[{s:O, s:[{s:i, s:{s:o}}]}]}", "transactionalId", id, "acks",
				     ACKS_ALL, "timeoutMs", PRODUCE_TIMEOUT_MS, "topicData", "name", batches->topic,
				     "partitionData", "index", batches->partition, "records", "batches", list));
}

/* A valid batch shows that the path works. In Kafka, it also completes the verification of a transaction, which would
 * otherwise remember the sequence number of a rejected batch. */
static bool open_path(struct batch_grid *batches)
{
	if (batches->has_producer)
		return true;
	if (batches->is_closed)
		return false;
	bool was_going = cf_call_ok(&batches->grid.call);
	int error = start_producer(batches) ? produce(batches, cf_batches_of_value(NULL, &batches->path)) : CF_DECLINED;

	/* Other cases judge whether the broker has each codec. */
	if (error && error != CF_DECLINED && batches->path.codec <= KW_GZIP)
		cf_grid_fail_path(&batches->grid, "a valid batch", batches->name, error);
	batches->grid.has_ended_at_valid |= was_going && !cf_call_ok(&batches->grid.call);
	batches->has_producer = !error;
	batches->is_closed = error != 0;
	batches->path.sequence++;
	return batches->has_producer;
}

static void note_accepted(struct batch_grid *batches, const struct cf_rule *rule, json_t *value)
{
	json_array_append_new(batches->accepted,
			      json_pack("{s:s, s:s, s:s, s:O, s:O, s:o*}", "rule", rule->name, "check",
					cf_rule_check(rule), "path", batches->name, "topic", batches->topic, "batch",
					value, "sent",
					cf_shortened_hex(cf_at(batches->grid.call.out->evidence, "requestHex[0]"))));
}

static int offer_batch(struct cf_grid *grid, const struct cf_rule *rule, json_t *value, bool is_legal)
{
	struct batch_grid *batches = (struct batch_grid *)grid;
	size_t records = json_array_size(json_object_get(value, "records"));
	/* After another batch, a sequence number of its own would also be out of order. */
	bool is_first = batches->producer == IDEMPOTENT && json_object_get(value, "baseSequence");

	if (!open_path(batches) || (is_first && !start_producer(batches)))
		return cf_grid_decline(grid, NO_VALID_BATCH);
	json_t *list = cf_batches_of_value(value, &batches->path);

	if (!list)
		return cf_grid_decline(grid, "no batch has exactly this size");
	int error = produce(batches, list);

	if (!error && !is_legal && rule)
		note_accepted(batches, rule, value);
	/* A malformed batch may have used up any number of sequence numbers. */
	if (!error && !is_legal)
		batches->has_producer = false;
	else if (!error)
		batches->path.sequence += records ? (int)records : 1;
	return error;
}

/* Returns why the broker lacks the path's kind of producer, or NULL. */
static const char *missing_feature(const struct batch_grid *batches)
{
	const struct cf_target *target = batches->grid.call.run->target;
	int min, max;

	if (batches->path.codec == KW_ZSTD &&
	    (!cf_target_lists(target->apis, KW_API_Produce, &min, &max) || max < FIRST_PRODUCE_WITH_ZSTD))
		return "the broker does not list a version of Produce with zstd";
	if (batches->producer != PLAIN && !cf_target_lists(target->apis, KW_API_InitProducerId, &min, &max))
		return "the broker does not list InitProducerId";
	if (batches->producer == TRANSACTIONAL && !cf_target_lists(target->apis, KW_API_EndTxn, &min, &max))
		return "the broker does not list EndTxn";
	return NULL;
}

static void choose_path(struct batch_grid *batches, int number)
{
	bool is_main = number < MAIN_PATHS;
	enum storage storage = is_main ? (enum storage)(number % STORAGES) : COMPRESSED;
	enum kw_codec compressor = is_main ? KW_GZIP : (enum kw_codec)(KW_SNAPPY + number - MAIN_PATHS);
	enum kw_codec codec = storage == UNCOMPRESSED ? KW_NONE : compressor;

	batches->producer = is_main ? (enum producer)(number / STORAGES) : PLAIN;
	batches->storage = storage;
	snprintf(batches->name, sizeof batches->name, "%s%s%s %s", producer_names[batches->producer],
		 is_main ? "" : " ", is_main ? "" : kw_codec_name((int)codec), storage_names[storage]);
	batches->has_producer = batches->is_closed = false;
	batches->path = (struct cf_batch_path){.codec = codec,
					       .is_stored_uncompressed = storage == CONVERTED,
					       .is_transactional = batches->producer == TRANSACTIONAL,
					       .producer_id = -1};
}

static void end_path(struct cf_grid *grid)
{
	if (grid->call.actor->producer.transaction && cf_call_ok(&grid->call))
		run_verb(grid, cf_verb_end, json_pack("{s:s}", "outcome", "commit"));
}

/* After an early end at a rule's value, no path gets its valid batch. That says nothing about those paths. */
static enum cf_cell_state closed_state(struct cf_grid *grid)
{
	return cf_call_ok(&grid->call) || grid->has_ended_at_valid ? CF_NOT_TRIED : CF_NOT_TESTED;
}

static void try_path(struct batch_grid *batches)
{
	struct cf_grid *grid = &batches->grid;
	const char *name = batches->name;
	bool has_begun = false;

	batches->topic = json_object_get(grid->call.args, batches->storage == CONVERTED ? "convertingTopic" : "topic");
	const char *missing = missing_feature(batches);

	for (const struct cf_rule *rule = grid->rules; rule < grid->rules + grid->nrules; rule++) {
		if (!cf_rule_has_path(rule, name, false))
			continue;
		if (!has_begun && !missing && open_path(batches) && batches->storage == CONVERTED &&
		    cf_has_kept_codec(grid->call.run, batches->topic))
			missing = "the broker does not convert batches to the topic's compression.type";
		has_begun = true;
		if (missing)
			cf_grid_skip(grid, rule, name, CF_NOT_IMPLEMENTED, missing);
		else if (rule->config && cf_lacks_topic_config(grid->call.run->target, rule->config))
			cf_grid_skip(grid, rule, name, CF_NOT_IMPLEMENTED, "DescribeConfigs does not list the config");
		else if (batches->is_closed)
			cf_grid_skip(grid, rule, name, closed_state(grid), NO_VALID_BATCH);
		else
			cf_grid_try(grid, rule, name);
	}
	end_path(grid);
}

static int verb_batch_rules(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct batch_grid batches = {
		.grid = {.offer = offer_batch, .title = "Record batches", .kind = CF_KIND_INVALID_RECORDS}};
	struct cf_grid *grid = &batches.grid;

	if (!cf_call_begin(&grid->call, run, args, out, err) || !cf_grid_begin(grid, json_object_get(args, "rules")))
		return err->code;
	for (size_t i = 0; i < grid->nrules; i++)
		grid->rules[i].is_required = true;
	batches.accepted = json_array();
	for (int number = 0; number < PATHS; number++) {
		if (number == MAIN_PATHS)
			grid->main_cells = json_array_size(grid->cells);
		choose_path(&batches, number);
		if (cf_instance_has_path(run->instance, batches.name))
			try_path(&batches);
	}
	cf_grid_end(grid);
	if (json_array_size(batches.accepted) > 0)
		json_object_set(out->subject, CF_ACCEPTED_BATCHES, batches.accepted);
	json_decref(batches.accepted);
	return err->code;
}

json_t *cf_batch_resend(struct cf_run *run, json_t *accepted, const char *topic, int partition, struct kt_err *err)
{
	json_t *args = json_pack("{s:s, s:O}", "topic", topic, "transactionalId", run->session.prefix);
	struct batch_grid batches = {.topic = json_object_get(args, "topic"), .partition = partition};
	struct cf_outcome out = {0};
	json_t *exchange = NULL;

	for (int number = 0; number < PATHS && strcmp(batches.name, cf_text(accepted, "path")) != 0; number++)
		choose_path(&batches, number);
	if (cf_call_begin(&batches.grid.call, run, args, &out, err)) {
		/* The path has shown that it works, so it needs no valid batch first. */
		batches.has_producer = start_producer(&batches);
		batches.is_closed = !batches.has_producer;
		int error = offer_batch(&batches.grid, NULL, json_object_get(accepted, "batch"), false);

		exchange = json_incref(out.evidence);
		end_path(&batches.grid);
		if (error)
			kt_fail(err, KT_EPEER, "the broker did not accept the batch again: %s",
				error == CF_DECLINED ? batches.grid.declined : kw_error_name(error));
		else if (!cf_call_ok(&batches.grid.call))
			kt_fail(err, KT_EPEER, "its transaction could not be committed");
	}
	cf_outcome_fini(&out);
	json_decref(args);
	return exchange;
}

const struct cf_verb cf_batch_rules_verb = {
	.name = "batchRules",
	.help = "tries rules for batches with each kind of producer and storage",
	.args = batch_rules_args,
	.with_run = verb_batch_rules,
	.flags = CF_VERB_JUDGES_REJECTIONS | CF_VERB_FILLS_GRID,
	.subjects = CF_SUBJECTS(
		{CF_OWN_SUBJECT, CF_CALL_MEMBERS "grid cells(?) tolerated wrongKinds(?) lastRejection(?)", NULL}),
	.accesses = CF_ACCESSES({KW_API_InitProducerId, CF_TRANSACTIONAL_ID, "transactionalId", "Write", true},
				{KW_API_Produce, CF_TOPIC, "topic", "Write", true}),
};
