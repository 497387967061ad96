/* Short forms for tests that script a broker: two nodes, one connection, and topic "t" with two partitions on node 1.
 */
#ifndef KASSAY_FAKEBROKER_TESTS_SUPPORT_SCRIPT_H
#define KASSAY_FAKEBROKER_TESTS_SUPPORT_SCRIPT_H

#include "fakebroker/tests/support/http.h"
#include "fakebroker/tests/support/talk.h"
#include "lib/wire/errors.h"

static struct running run;
static struct kc_conn *conn;
static json_t *kept; /* freed when the test ends */

static inline json_t *keep(json_t *json)
{
	json_array_append_new(kept, json);
	return json;
}

#define ASK(...) keep(talk(&run, conn, __VA_ARGS__))
#define SCRIPTED(test) cmocka_unit_test_setup_teardown(test, script_set_up, script_tear_down)

/* body has ' for ", or is NULL. */
static inline json_t *control(int status, const char *method, const char *path, const char *body)
{
	char *text = body ? json_dumps(keep(quoted(body)), 0) : NULL;
	json_t *response = keep(http_json(&run, status, method, path, text));

	free(text);
	return response;
}

static inline json_t *post(const char *path, const char *body)
{
	return control(200, "POST", path, body);
}

static inline void rule(const char *match, const char *action)
{
	control(200, "PUT", "/v1/rules/r", kw_sprintf(&run.arena, "{'match': {%s}, 'action': {%s}}", match, action));
}

static inline int64_t get_num(const char *path, const char *member)
{
	return num_at(control(200, "GET", path, NULL), member);
}

static inline void reconnect(int32_t node)
{
	kc_free(conn);
	conn = dial_named(&run, "test", node);
}

static inline void script_start(const struct fb_settings *settings)
{
	kept = json_array();
	running_start(&run, settings);
	conn = dial_named(&run, "test", 1);
}

static inline int script_set_up(void **state)
{
	(void)state;
	script_start(&(struct fb_settings){.nodes = 2, .threads = 2, .seed = 7});
	ASK("CreateTopics", 7,
	    "{'timeoutMs': 1, 'topics': [{'name': 't', 'numPartitions': -1, 'replicationFactor': -1,"
	    "'assignments': [{'brokerIds': [1, 2]}, {'partitionIndex': 1, 'brokerIds': [1, 2]}]}]}");
	return 0;
}

static inline int script_tear_down(void **state)
{
	(void)state;
	kc_free(conn);
	running_stop(&run);
	json_decref(kept);
	return 0;
}

#endif
