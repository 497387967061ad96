/* A proxy in front of a two-broker fakebroker with topics "t" and "u", and a client of broker 1. */
#ifndef KASSAY_FAKEBROKER_TESTS_PROXIED_H
#define KASSAY_FAKEBROKER_TESTS_PROXIED_H

#include "fakebroker/tests/support/http.h"
#include "fakebroker/tests/support/talk.h"
#include "lib/wire/errors.h"

#define PROXIED(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
#define GOOD BATCH("{'value': 'v'}")
#define BAD BATCH("{'value': 'v'}, {'value': ''}")
#define TO(topic, records) "{'name': '" topic "', 'partitionData': [{'index': 0, 'records': " records "}]}"
#define RESULT(index, field) "responses." #index ".partitionResponses.0." field

static struct running upstream, proxy;
static struct kc_conn *client;
static char *bootstrap;
static json_t *garbage;

static inline void start_proxy(struct fb_settings settings)
{
	settings.upstream = bootstrap;
	settings.threads = 2;
	if (!settings.upstream_timeout)
		settings.upstream_timeout = 120000;
	running_start(&proxy, &settings);
	client = dial(&proxy, 1);
}

static inline void stop_proxy(void)
{
	kc_free(client);
	running_stop(&proxy);
}

static inline int set_up(void **state)
{
	(void)state;
	garbage = json_array();
	running_start(&upstream, &(struct fb_settings){.nodes = 2});
	make_topic(&upstream, "t");
	make_topic(&upstream, "u");
	bootstrap = fb_bootstrap(upstream.process.cluster);
	start_proxy((struct fb_settings){0});
	return 0;
}

static inline int tear_down(void **state)
{
	(void)state;
	stop_proxy();
	running_stop(&upstream);
	free(bootstrap);
	json_decref(garbage);
	return 0;
}

/* Frees the value at the end of the test. */
static inline json_t *kept(json_t *json)
{
	json_array_append_new(garbage, json);
	return json;
}

#define ASK(...) kept(talk(&proxy, client, __VA_ARGS__))
#define SEND(...) tell(&proxy, client, __VA_ARGS__)
#define RECEIVE(api, version) kept(hear(&proxy, client, api, version))

/* Calls the control API. The body has ' for ". */
static inline json_t *expect_status(struct running *r, int status, const char *method, const char *path,
				    const char *body)
{
	char *text = body ? json_dumps(kept(quoted(body)), 0) : NULL;
	json_t *response = http_json(r, status, method, path, text);

	free(text);
	return kept(response);
}

static inline json_t *control(struct running *r, const char *method, const char *path, const char *body)
{
	return expect_status(r, 200, method, path, body);
}

static inline void rule(struct running *r, const char *body)
{
	control(r, "PUT", "/v1/rules/r", body);
}

static inline void await(struct running *r, const char *condition)
{
	control(r, "POST", "/v1/wait", kw_sprintf(&r->arena, "{%s, 'timeoutMs': 30000}", condition));
}

static inline int64_t stored(const char *topic)
{
	return num_at(control(&upstream, "GET", kw_sprintf(&upstream.arena, "/v1/partitions/%s/0", topic), NULL),
		      "logEndOffset");
}

/* Expects the end of the connection, with no further response, and reconnects. */
static inline void expect_close(void)
{
	assert_int_not_equal(kc_wait_close(client, soon()), KC_OPEN);
	assert_false(kc_has_frame(client));
	kc_free(client);
	client = dial(&proxy, 1);
}

#endif
