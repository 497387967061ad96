/* The family `configs`: topics are created, altered, described and deleted, with values from the table of topic
 * configs. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/diff/sequence.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/validations.h"
#include "conformance/target/new_topic.h"

enum { TOPICS = 3, VALUE_SIZE = 64, SAFE_INDEX_BYTES = 1024, SET = 0, DELETE, APPEND, SUBTRACT };

enum { FIRST_WITH_IDS = 10, FIRST_DELETING_BY_ID = 6, LAST_WITHOUT_CONFIGS = 4 };

/* The last two collide, because metrics do not tell '.' from '_'. */
static const char *const names[TOPICS] = {"${run}-topic", "${run}-a.b", "${run}-a_b"};

struct state {
	int partitions[TOPICS];
	json_t *table;	   /* the rows that both brokers know */
	json_t *favorites; /* rows that this sequence mostly uses, so that its requests meet */
};

static struct cf_ask to_broker(struct cf_sequence *seq, int api, int oldest)
{
	return (struct cf_ask){.api = api, .version = cf_version(seq, api, oldest, CF_NEWEST)};
}

static int draw_topic(struct cf_sequence *seq)
{
	int other = 1 + cf_draw(seq, TOPICS - 1);

	return cf_unusual(seq, 5) ? other : 0;
}

/* ---- values ---- */

static json_t *draw_row(struct cf_sequence *seq)
{
	const struct state *s = seq->state;
	json_t *rows = cf_draw(seq, 4) == 0 ? s->table : s->favorites;

	return json_array_get(rows, (size_t)cf_draw(seq, 1 << 20) % json_array_size(rows));
}

static bool is_type(json_t *row, const char *type)
{
	return strcmp(cf_text(row, "type"), type) == 0;
}

static void draw_number(struct cf_sequence *seq, json_t *row, bool illegal, char *value)
{
	static const char *const wrong[] = {"abc", "", "1.5x", "1e3x", "0x10", "1,2", "99999999999999999999"};
	const char *valid = cf_text(row, "valid"), *dots = strstr(valid, "..");
	long long usual = strtoll(cf_text(row, "default"), NULL, 10),
		  widest = is_type(row, "INT") ? INT32_MAX : INT64_MAX;
	long long min = dots ? strtoll(valid, NULL, 10) : -1,
		  max = dots && dots[2] ? strtoll(dots + 2, NULL, 10) : widest;
	/* Kafka allocates an index at its full size, and accepts sizes with which it then cannot create the partition.
	 */
	bool is_index = strcmp(cf_text(row, "name"), "segment.index.bytes") == 0;
	long long low = is_index ? SAFE_INDEX_BYTES : min, high = is_index ? usual : max;
	long long legal[] = {low, low + 1, high, usual, usual / 2 > low ? usual / 2 : low};
	bool padded = cf_unusual(seq, 12);
	int roll = cf_draw(seq, 3);

	if (!illegal)
		snprintf(value, VALUE_SIZE, padded ? " %lld " : "%lld", CF_DRAW(seq, legal));
	else if (roll == 0 && dots)
		snprintf(value, VALUE_SIZE, "%lld", min - 1);
	else if (roll == 1)
		snprintf(value, VALUE_SIZE, "%llu", (unsigned long long)max + 1);
	else
		snprintf(value, VALUE_SIZE, "%s", CF_DRAW(seq, wrong));
}

/* One of "a|b|c". */
static void draw_word(struct cf_sequence *seq, const char *words, char *value, size_t size)
{
	int n = 1;

	for (const char *bar = words; (bar = strchr(bar, '|')); bar++)
		n++;
	for (int skip = cf_draw(seq, n); skip > 0; skip--)
		words = strchr(words, '|') + 1;
	snprintf(value, size, "%.*s", (int)strcspn(words, "|"), words);
}

static json_t *draw_value(struct cf_sequence *seq, json_t *row)
{
	bool illegal = cf_invalid(seq, 5), null = cf_invalid(seq, 40), several = cf_unusual(seq, 3);
	const char *valid = cf_text(row, "valid");
	char value[VALUE_SIZE], second[VALUE_SIZE];

	if (null)
		return json_null();
	if (is_type(row, "INT") || is_type(row, "LONG"))
		draw_number(seq, row, illegal, value);
	else if (is_type(row, "DOUBLE"))
		draw_word(seq, illegal ? "-0.1|1.1|abc|" : "0|0.25|1|1.0", value, sizeof value);
	else if (is_type(row, "BOOLEAN"))
		draw_word(seq, illegal ? "yes|1|" : "true|false|TRUE|False", value, sizeof value);
	else if (!*valid) /* throttled replicas */
		draw_word(seq, illegal ? "abc|0|0:1:2|0:1,*" : "0:1|0:2|1:1|0:1,0:2|*|", value, sizeof value);
	else
		draw_word(seq, illegal ? "abc|GZIP|Compact||compact;delete" : valid, value, sizeof value);
	if (!several || !is_type(row, "LIST") || !*valid)
		return json_string(value);
	draw_word(seq, valid, second, sizeof second);
	return strcmp(value, second) == 0 && seq->generator->valid_only ? json_string(value)
									: json_sprintf("%s,%s", value, second);
}

static json_t *draw_config(struct cf_sequence *seq, bool incremental)
{
	json_t *row = draw_row(seq), *config = json_object();
	int operation = cf_draw(seq, 8);
	bool misplaced = cf_invalid(seq, 8);

	json_object_set_new(config, "name", json_string(cf_text(row, "name")));
	if (cf_invalid(seq, 20))
		json_object_set_new(config, "name", json_string(operation % 2 ? "no.such.config" : "log.retention.ms"));
	json_object_set_new(config, "value", draw_value(seq, row));
	if (operation >= 4 && (is_type(row, "LIST") || misplaced))
		operation = operation % 2 ? APPEND : SUBTRACT;
	else
		operation = operation < 2 ? DELETE : SET;
	if (incremental)
		json_object_set_new(config, "configOperation", json_integer(operation));
	if (incremental && operation == DELETE)
		json_object_set_new(config, "value", json_null());
	return config;
}

static json_t *draw_configs(struct cf_sequence *seq, int least, bool incremental)
{
	int some = least + cf_unusual(seq, 2), n = some + cf_unusual(seq, 4);
	json_t *configs = json_array(), *seen = json_array();
	bool repeats = cf_invalid(seq, 4);

	for (int i = 0; i < n; i++) {
		json_t *config = draw_config(seq, incremental);

		if (repeats || !cf_contains(seen, json_object_get(config, "name")))
			json_array_append(configs, config);
		json_array_append(seen, json_object_get(config, "name"));
		json_decref(config);
	}
	json_decref(seen);
	return configs;
}

/* ---- topics ---- */

/* Whether both clusters let a partition be assigned to the tested broker alone. */
static bool may_assign(const struct cf_sequence *seq)
{
	for (int side = 0; side < CF_SIDES; side++) {
		const struct cf_target *target = seq->pair.setup.targets[side];
		int error = target->limits ? target->limits->assignment_error : 0;

		if (cf_target_factor(target) != 1 || (error && !cf_is_vague_denial(error))) {
			cf_append_unique(seq->absent, json_string("manual assignments"));
			return false;
		}
	}
	return true;
}

/* When the request is sent, each cluster's own replication factor replaces 1. */
static json_t *draw_new_topic(struct cf_sequence *seq, int index)
{
	static const char *const wrong_names[] = {"${run} space", "${run}/slash", ""};
	static const char *const wrong_sizes[] = {"'numPartitions': 0", "'numPartitions': -2", "'replicationFactor': 0",
						  "'replicationFactor': 9999"};
	const char *name = CF_DRAW(seq, wrong_names), *size = CF_DRAW(seq, wrong_sizes);
	json_t *topic;

	name = cf_invalid(seq, 20) ? name : names[index];
	topic = cf_json("{'name': '%s', 'numPartitions': %d, 'replicationFactor': 1}", name, 1 + cf_unusual(seq, 4));
	if (cf_invalid(seq, 12))
		cf_add(topic, "", cf_json("{%s}", size));
	else if (cf_unusual(seq, 5) && may_assign(seq))
		cf_add(topic, "",
		       cf_json("{'numPartitions': -1, 'replicationFactor': -1, 'assignments': [{'partitionIndex': %d, "
			       "'brokerIds': ['$brokerId']}]}",
			       cf_invalid(seq, 4)));
	else if (cf_unusual(seq, 8))
		cf_add(topic, "", cf_json("{'numPartitions': -1}"));
	json_object_set_new(topic, "configs", draw_configs(seq, 0, false));
	cf_creation_add_configs(seq->pair.setup.targets[CF_B], NULL, topic);
	return topic;
}

/* Waits until the broker knows what the controller has acknowledged. */
static void await_topics(struct cf_sequence *seq)
{
	struct cf_ask ask = {.api = KW_API_Metadata,
			     .version = cf_newest(seq, KW_API_Metadata, CF_METADATA_WITHOUT_CREATION, CF_NEWEST),
			     .traits.barrier = true};
	json_t *response = cf_ask(seq, ask,
				  cf_json("{'topics': [{'name': '%s'}, {'name': '%s'}, {'name': '%s'}], "
					  "'allowAutoTopicCreation': false}",
					  names[0], names[1], names[2])),
	       *topic;
	struct state *s = seq->state;
	size_t i;

	json_array_foreach (json_object_get(response, "topics"), i, topic)
		for (int k = 0; k < TOPICS; k++)
			if (strcmp(cf_text(topic, "name"), names[k]) == 0)
				s->partitions[k] = (int)json_array_size(json_object_get(topic, "partitions"));
}

static void create_topics(struct cf_sequence *seq)
{
	struct cf_ask ask = to_broker(seq, KW_API_CreateTopics, 1);
	int first = cf_draw(seq, TOPICS), second = cf_invalid(seq, 4) ? first : (first + 1) % TOPICS;
	json_t *body = cf_json("{'topics': [], 'timeoutMs': 10000}");
	bool two = cf_unusual(seq, 4);

	if (cf_unusual(seq, 5))
		cf_add(body, "", cf_json("{'validateOnly': true}"));
	cf_add(body, "topics", draw_new_topic(seq, first));
	/* Kafka finds a collision only with topics that exist before the request. */
	if (two && (first == 0 || second == 0 || first == second))
		cf_add(body, "topics", draw_new_topic(seq, second));
	cf_ask(seq, ask, body);
	await_topics(seq);
}

/* Only Metadata tells a client the id, so the step captures it there. */
static json_t *delete_by_id(struct cf_sequence *seq, const char *name)
{
	struct cf_ask ask = {.api = KW_API_Metadata,
			     .version = cf_newest(seq, KW_API_Metadata, FIRST_WITH_IDS, CF_NEWEST)};
	json_t *step = cf_ask_step(ask, cf_json("{'topics': [{'name': '%s'}], 'allowAutoTopicCreation': false}", name));

	cf_add(step, "", cf_json("{'capture': {'id': 'topics[0].topicId'}}"));
	cf_pair_step(&seq->pair, step, ask.traits);
	return cf_json("{'topics': [{'name': null, 'topicId': '$id'}%s], 'timeoutMs': 10000}",
		       cf_invalid(seq, 5) ? ", {'name': '${run}-topic'}" : "");
}

/* The guard would withhold the request from one broker alone, which is no difference. */
static bool both_only_validate(struct cf_sequence *seq, int api, json_t *body)
{
	bool is_safe = true;

	for (int side = 0; side < CF_SIDES && is_safe; side++) {
		struct cf_run *run = &seq->pair.runs[side];
		json_t *expanded = cf_expand(body, run->session.vars, &(struct kt_err){0});

		is_safe = !cf_validation_obstacle(&run->guard, api, expanded).obstacle;
		json_decref(expanded);
	}
	return is_safe;
}

/* With ZooKeeper, a deleted topic keeps its name for a while after it has left Metadata. */
static void await_free_name(struct cf_sequence *seq, const char *name)
{
	struct cf_ask ask = {.api = KW_API_CreateTopics,
			     .version = cf_newest(seq, KW_API_CreateTopics, 1, LAST_WITHOUT_CONFIGS),
			     .traits = {.barrier = true, .slow = true, .passing_error = KW_ERR_TOPIC_ALREADY_EXISTS}};
	json_t *body = cf_json("{'topics': [{'name': '%s', 'numPartitions': 1, 'replicationFactor': 1}], "
			       "'timeoutMs': 10000, 'validateOnly': true}",
			       name);

	if (both_only_validate(seq, ask.api, body))
		cf_ask(seq, ask, body);
	else
		json_decref(body);
}

static void delete_topic(struct cf_sequence *seq)
{
	struct cf_ask ask = to_broker(seq, KW_API_DeleteTopics, 1);
	const struct state *s = seq->state;
	int topic = draw_topic(seq);
	bool by_id = cf_unusual(seq, 2) && ask.version >= FIRST_DELETING_BY_ID && s->partitions[topic] > 0 &&
		     cf_newest(seq, KW_API_Metadata, FIRST_WITH_IDS, CF_NEWEST) >= 0;
	json_t *response;

	if (seq->pair.setup.targets[CF_B]->keeps_topics)
		return;
	response = cf_ask(seq, ask,
			  by_id ? delete_by_id(seq, names[topic])
				: cf_json("{'topicNames': ['%s'], 'timeoutMs': 10000}", names[topic]));
	await_topics(seq);
	if (response && !cf_first_error(response))
		await_free_name(seq, names[topic]);
}

static void grow(struct cf_sequence *seq)
{
	struct cf_ask ask = to_broker(seq, KW_API_CreatePartitions, 0);
	int topic = draw_topic(seq), fewer = cf_draw(seq, 2);
	const struct state *s = seq->state;
	bool placed = cf_unusual(seq, 2) && may_assign(seq);
	int count = s->partitions[topic] + (cf_invalid(seq, 3) ? -fewer : 1);

	cf_ask(seq, ask,
	       cf_json("{'topics': [{'name': '%s', 'count': %d, 'assignments': %s}], 'timeoutMs': 10000, "
		       "'validateOnly': %s}",
		       names[topic], count, placed ? "[{'brokerIds': ['$brokerId']}]" : "null",
		       cf_unusual(seq, 3) ? "true" : "false"));
	await_topics(seq);
}

/* ---- configs ---- */

static json_t *resource(int type, const char *name, json_t *configs)
{
	return json_pack("{s:i, s:s, s:o*}", "resourceType", type, "resourceName", name, "configs", configs);
}

static json_t *described_resource(struct cf_sequence *seq, int topic, bool few)
{
	json_t *described = resource(CF_CONFIG_TOPIC, names[topic], NULL);
	const char *known = cf_text(draw_row(seq), "name"), *key = cf_invalid(seq, 4) ? "no.such.key" : known;

	json_object_set_new(described, "configurationKeys",
			    few ? cf_json("['%s', 'no.such.config']", key) : json_null());
	return described;
}

static void describe_topics(struct cf_sequence *seq, int first, int n)
{
	struct cf_ask ask = to_broker(seq, KW_API_DescribeConfigs, 1);
	json_t *body = cf_json("{'resources': []}");

	for (int i = 0; i < n; i++)
		cf_add(body, "resources",
		       described_resource(seq, (first + i) % TOPICS, cf_unusual(seq, n > 1 ? 2 : 6)));
	if (cf_unusual(seq, 3))
		cf_add(body, "", cf_json("{'includeSynonyms': true}"));
	cf_ask(seq, ask, body);
}

static void describe(struct cf_sequence *seq)
{
	int first = draw_topic(seq);

	describe_topics(seq, first, cf_unusual(seq, 2) ? TOPICS : 1);
}

static void alter(struct cf_sequence *seq)
{
	bool incremental = !cf_unusual(seq, 4), two = cf_unusual(seq, 4);
	struct cf_ask ask = to_broker(seq, incremental ? KW_API_IncrementalAlterConfigs : KW_API_AlterConfigs, 0);
	int first = draw_topic(seq);
	/* Kafka never responds to an AlterConfigs that names a resource twice. */
	int second = cf_invalid(seq, 4) && incremental ? first : (first + 1) % TOPICS;
	json_t *body = cf_json("{'resources': []}");

	if (cf_unusual(seq, 6))
		cf_add(body, "", cf_json("{'validateOnly': true}"));
	cf_add(body, "resources",
	       resource(CF_CONFIG_TOPIC, names[first], draw_configs(seq, !cf_unusual(seq, 8), incremental)));
	if (two)
		cf_add(body, "resources", resource(CF_CONFIG_TOPIC, names[second], draw_configs(seq, 1, incremental)));
	cf_ask(seq, ask, body);
	describe_topics(seq, first, 1 + two);
}

/* Other resources are only validated, as in a default run. The values would do no harm if a broker applied them. */
static void validate_other(struct cf_sequence *seq)
{
	static const char *const legal[] = {"'log.cleaner.backoff.ms', 'value': '15000'"};
	static const char *const illegal[] = {"'log.cleaner.backoff.ms', 'value': 'abc'",
					      "'log.flush.offset.checkpoint.interval.ms', 'value': '60000'"};
	static const struct {
		int type;
		const char *name;
	} wrong[] = {{CF_CONFIG_BROKER, "abc"}, {CF_CONFIG_BROKER, "99999"}, {CF_CONFIG_TOPIC, ""}, {99, "x"}};
	struct cf_ask ask = to_broker(seq, KW_API_IncrementalAlterConfigs, 0);
	const char *good = CF_DRAW(seq, legal), *bad = CF_DRAW(seq, illegal);
	json_t *configs = cf_json("[{'name': %s, 'configOperation': 0}]", cf_invalid(seq, 2) ? bad : good);
	int other = cf_draw(seq, (int)(sizeof wrong / sizeof *wrong));
	const char *broker = cf_unusual(seq, 2) ? "" : "$broker";
	json_t *body = json_pack("{s:[o], s:b}", "resources",
				 cf_invalid(seq, 3) ? resource(wrong[other].type, wrong[other].name, configs)
						    : resource(CF_CONFIG_BROKER, broker, configs),
				 "validateOnly", true);

	ask.traits.needs_cluster = true;
	if (!both_only_validate(seq, ask.api, body))
		ask.version = -1;
	cf_ask(seq, ask, body);
}

static void describe_other_broker(struct cf_sequence *seq)
{
	struct cf_ask ask = to_broker(seq, KW_API_DescribeConfigs, 1);

	ask.traits.needs_cluster = true;
	cf_ask(seq, ask,
	       cf_json("{'resources': [{'resourceType': %d, 'resourceName': '99999', 'configurationKeys': "
		       "['log.retention.ms']}]}",
		       CF_CONFIG_BROKER));
}

/* ---- the family ---- */

/* Whether a broker has a config. One that describes none is assumed to have all. */
static bool knows(const struct cf_target *target, const char *name)
{
	return json_object_get(target->settings, name) || !json_object_get(target->settings, "cleanup.policy");
}

static bool is_usable(const struct cf_sequence *seq, const char *name)
{
	/* These depend on the cluster's tiered storage, or make a broker allocate whole segments. */
	if (strncmp(name, "remote.", 7) == 0 || strcmp(name, "preallocate") == 0)
		return false;
	if (knows(seq->pair.setup.targets[CF_A], name) && knows(seq->pair.setup.targets[CF_B], name))
		return true;
	cf_append_unique(seq->absent, json_string(name));
	return false;
}

static const struct cf_operation *begin(struct cf_sequence *seq)
{
	static const struct cf_operation operations[] = {
		{create_topics, 20, false},
		{alter, 44, false},
		{describe, 10, false},
		{delete_topic, 7, false},
		{grow, 6, false},
		{validate_other, 8, false},
		{describe_other_broker, 1, true},
		{0},
	};
	/* Related configs are checked against each other. */
	static const char *const themes[] = {
		NULL, NULL, NULL, NULL, "compaction.lag", "retention.", "cleanup.policy", "compression."};
	const char *theme = CF_DRAW(seq, themes);
	struct state *s = seq->state;
	json_t *row;
	size_t i;

	s->table = json_array();
	s->favorites = json_array();
	json_array_foreach (seq->generator->topic_configs, i, row) {
		const char *name = cf_text(row, "name");
		bool favorite = theme ? strstr(name, theme) != NULL : cf_draw(seq, is_type(row, "LIST") ? 3 : 12) == 0;

		if (!is_usable(seq, name))
			continue;
		row = json_deep_copy(row); /* threads share the original, and its reference count */
		json_array_append_new(s->table, row);
		if (favorite)
			json_array_append(s->favorites, row);
	}
	if (json_array_size(s->favorites) == 0)
		json_array_extend(s->favorites, s->table);
	s->partitions[0] = 1;
	cf_pair_create_topic(&seq->pair, cf_json("{'partitions': 1}"), false);
	return operations;
}

static void end(struct cf_sequence *seq)
{
	struct state *s = seq->state;

	json_decref(s->table);
	json_decref(s->favorites);
}

const struct cf_diff_family cf_family_configs = {.name = "configs",
						 .apis = {KW_API_CreateTopics, KW_API_DescribeConfigs},
						 .state_size = sizeof(struct state),
						 .begin = begin,
						 .end = end};
