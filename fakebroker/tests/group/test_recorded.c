/* Replays group and admin requests and compares the responses with those recorded from Apache Kafka, ignoring order.
 *
 *   test_recorded PORT TABLE > NEW_TABLE    records from a fresh one-node Kafka on 127.0.0.1
 *
 * A step has "api", "version", "body" and "response", and optionally:
 *   bind     {"$name": path}: a generated id in the response, written as $name from here on
 *   until    {path: value}: repeat the request until the response has this value
 *   ignore   names of fields that are not compared
 *   blocks   send on a second connection; the next step without a body reads the response
 */
#include <poll.h>

#include "fakebroker/tests/support/conversation.h"
#include "fakebroker/tests/support/talk.h"

static struct running run;
static struct kc_conn *conn, *blocked;
static json_t *values, *names; /* generated ids by name, and the reverse */

/* Rewrites in place the strings that are keys of `map`, and drops ignored fields. */
static void rewrite(json_t *json, json_t *map, json_t *ignore)
{
	const char *key;
	json_t *value;
	size_t i;

	if (json_is_string(json) && (value = json_object_get(map, json_string_value(json))))
		json_string_set(json, json_string_value(value));
	json_array_foreach (ignore, i, value)
		json_object_del(json, json_string_value(value));
	json_object_foreach (json, key, value)
		rewrite(value, map, ignore);
	json_array_foreach (json, i, value)
		rewrite(value, map, ignore);
}

/* NULL for a request that blocks. */
static json_t *exchange(json_t *step)
{
	const char *api = str_at(step, "api");
	int version = (int)num_at(step, "version");
	json_t *body = json_deep_copy(at(step, "body"));
	char *text;

	if (!body)
		return hear(&run, blocked, api, version);
	rewrite(body, values, NULL);
	text = json_dumps(body, JSON_COMPACT);
	tell(&run, at(step, "blocks") ? blocked : conn, api, version, "%s", text);
	free(text);
	json_decref(body);
	return at(step, "blocks") ? NULL : hear(&run, conn, api, version);
}

static json_t *run_step(json_t *step)
{
	json_t *response = exchange(step), *value;
	int64_t deadline = kc_now_ms() + 30000;
	const char *key;

	json_object_foreach (at(step, "until"), key, value) {
		while (!json_equal(at(response, key), value) && kc_now_ms() < deadline) {
			json_decref(response);
			poll(NULL, 0, 5);
			response = exchange(step);
		}
	}
	json_object_foreach (at(step, "bind"), key, value) {
		const char *id = str_at(response, json_string_value(value));

		json_object_set_new(values, key, json_string(id));
		json_object_set_new(names, id, json_string(key));
	}
	rewrite(response, names, at(step, "ignore"));
	json_decref(sorted(response));
	return response;
}

static void print_json(const char *prefix, json_t *json)
{
	fputs(prefix, stdout);
	json_dumpf(json, stdout, JSON_COMPACT);
}

/* Returns the number of responses that differ. */
static int run_table(int port, const char *file, bool record)
{
	json_t *table = json_load_file(file, JSON_REJECT_DUPLICATES, NULL), *step;
	int differences = 0;
	size_t i;

	assert_true(json_array_size(at(table, "steps")) > 0);
	assert_int_equal(kc_connect("127.0.0.1", port, "test", soon(), &conn, NULL), 0);
	assert_int_equal(kc_connect("127.0.0.1", port, "test", soon(), &blocked, NULL), 0);
	values = json_object();
	names = json_object();
	if (record)
		printf("{\"about\": \"%s\",\n\"steps\": [", str_at(table, "about"));
	json_array_foreach (at(table, "steps"), i, step) {
		json_t *response = run_step(step);

		if (record) {
			json_object_set(step, "response", response);
			print_json(i ? ",\n" : "\n", step);
		} else if (response && !json_equal(response, at(step, "response"))) {
			print_json("\nrecorded ", step);
			print_json("\nreceived ", response);
			differences++;
		}
		json_decref(response);
	}
	puts(record ? "\n]}" : "");
	json_decref(values);
	json_decref(names);
	json_decref(table);
	kc_free(conn);
	kc_free(blocked);
	return differences;
}

static void responses_equal_kafkas(void **file)
{
	const char *set[] = {"offset.metadata.max.bytes=10", "group.max.size=2", "group.consumer.max.size=2",
			     "offsets.topic.num.partitions=1"};

	running_start(&run, &(struct fb_settings){.set = {.v = set, .n = sizeof set / sizeof *set}});
	atomic_store(&run.process.cluster->next_producer_id, 0);
	assert_int_equal(run_table(run.process.cluster->nodes[0].port, *file, false), 0);
	running_stop(&run);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(responses_equal_kafkas, "fakebroker/tests/data/groups_kafka_4.4.0.json"),
	};

	if (argc == 3)
		return run_table((int)strtol(argv[1], NULL, 10), argv[2], true);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
