/* What the proxy preserves, and what it rewrites. */
#include "fakebroker/proxy/link.h"
#include "fakebroker/proxy/rewrite.h"
#include "fakebroker/tests/support/proxied.h"
#include "lib/wire/fields.h"

#define ADD_ENDPOINT "'action': {'set': {'nodeEndpoints': [{'nodeId': 2, 'host': '127.0.0.1', 'port': 1}]}}"
#define FETCH "{'topics': [{'topic': 't', 'partitions': [{'partitionMaxBytes': 2000000}]}]}"

static void send_produce(int acks)
{
	SEND("Produce", 9, "{'acks': %d, 'topicData': [" TO("t", GOOD) "]}", acks);
}

static void expect_proxy_port(json_t *entry, const char *id)
{
	assert_int_equal(num_at(entry, "port"),
			 fb_cluster_node(proxy.process.cluster, (int32_t)num_at(entry, id))->port);
}

static void addresses_lead_to_the_proxy(void **state)
{
	(void)state;
	for (int version = 0; version <= kw_msg_MetadataRequest.versions.max; version++)
		expect_proxy_port(at(ASK("Metadata", version, "{}"), "brokers.1"), "nodeId");
	expect_proxy_port(at(ASK("DescribeCluster", 2, "{}"), "brokers.1"), "brokerId");
	ASK("FindCoordinator", 3, "{'key': 'creates the offsets topic'}");
	expect_proxy_port(ASK("FindCoordinator", 3, "{'key': 'g'}"), "nodeId");
	expect_proxy_port(at(ASK("FindCoordinator", 6, "{'coordinatorKeys': ['g']}"), "coordinators.0"), "nodeId");
	rule(&upstream, "{'match': {'api': 'Produce', 'version': 12}, " ADD_ENDPOINT "}");
	expect_proxy_port(at(ASK("Produce", 12, "{'acks': 1}"), "nodeEndpoints.0"), "nodeId");
	rule(&upstream, "{'match': {'api': 'Fetch', 'version': 16}, " ADD_ENDPOINT "}");
	expect_proxy_port(at(ASK("Fetch", 16, "{}"), "nodeEndpoints.0"), "nodeId");
}

static bool has_port(const struct kw_struct *st)
{
	for (uint32_t i = 0; i < st->nfields; i++)
		if (st->fields[i].sub && has_port(st->fields[i].sub))
			return true;
	return kw_field_find(st, "port") != NULL;
}

/* Fails when a schema update brings a new response with an address. */
static void every_address_in_the_schema_is_accounted_for(void **state)
{
	static const char not_brokers[] = "Vote BeginQuorumEpoch EndQuorumEpoch DescribeQuorum FetchSnapshot "
					  "UpdateRaftVoter StreamsGroupHeartbeat StreamsGroupDescribe";

	(void)state;
	for (int key = 0; key < FB_API_KEYS; key++)
		if (kw_response(key) && has_port(kw_response(key)->root) && !fb_rewrite_required(key))
			assert_non_null(strstr(not_brokers, kw_api_name(key)));
}

static void only_decoded_apis_are_capped(void **state)
{
	json_t *apis;

	(void)state;
	rule(&upstream, "{'match': {'api': 'ApiVersions'}, 'action': {'set': {'apiKeys.maxVersion': 99}}}");
	apis = at(ASK("ApiVersions", 0, "{}"), "apiKeys");
	assert_int_equal(num_at(json_array_get(apis, KW_API_Produce), "maxVersion"),
			 kw_msg_ProduceRequest.versions.max);
	assert_int_equal(num_at(json_array_get(apis, KW_API_ListOffsets), "maxVersion"), 99);
}

static void unknown_requests_pass_as_bytes(void **state)
{
	uint8_t frame[] = {0, 0, 0, 10, 0, 120, 0, 99, 0, 0, 0, 7, 0, 0};

	(void)state;
	control(&upstream, "DELETE", "/v1/requests", NULL);
	assert_int_equal(kc_write(client, frame, sizeof frame, soon(), NULL), 0);
	expect_close();
	assert_string_equal(str_at(control(&upstream, "GET", "/v1/requests?bytes=1", NULL), "0.requestBytes"),
			    "00780063000000070000");
	frame[5] = KW_API_Produce; /* would evade the validators */
	control(&upstream, "DELETE", "/v1/requests", NULL);
	assert_int_equal(kc_write(client, frame, sizeof frame, soon(), NULL), 0);
	expect_close();
	assert_string_equal(str_at(control(&upstream, "GET", "/v1/requests", NULL), "0.api"), "ApiVersions");
}

static void requests_do_not_wait_for_earlier_responses(void **state)
{
	(void)state;
	rule(&upstream, "{'match': {'nth': 1}, 'action': {'hold': true}}");
	send_produce(1);
	send_produce(0);
	await(&proxy, "'api': 'Produce'"); /* the one with acks=0, which is recorded once it is forwarded */
	kc_shutdown_write(client);
	await(&upstream, "'rule': 'r', 'held': 1");
	control(&upstream, "DELETE", "/v1/rules", NULL);
	assert_int_equal(num_at(RECEIVE("Produce", 9), RESULT(0, "baseOffset")), 0);
	expect_close();
	await(&upstream, "'topic': 't', 'endOffset': 2");
}

/* A seeded mix of forwarded, silent, rejected and injected requests, longer than the window. */
static void responses_keep_their_order(void **state)
{
	enum { N = 5 * FB_LINK_IN_FLIGHT, FORWARDED = 0, SILENT, REJECTED, INJECTED };
	unsigned seed = 1;
	int kinds[N], offset = 0;

	(void)state;
	control(&proxy, "PUT", "/v1/validators", "{'configs': {'record.validator.classes': 'NonEmptyValue'}}");
	rule(&proxy, "{'match': {'topic': 'u'}, 'action': {'error': 'NOT_ENOUGH_REPLICAS'}}");
	rule(&upstream, "{'match': {'nth': 1}, 'action': {'hold': true}}");
	for (int i = 0; i < N; i++) {
		kinds[i] = i < N / 2 ? FORWARDED : rand_r(&seed) % 4;
		SEND("Produce", 9, "{'acks': %d, 'topicData': [" TO("%s", "%s") "]}", kinds[i] != SILENT,
		     kinds[i] == INJECTED ? "u" : "t", kinds[i] == REJECTED ? BAD : GOOD);
	}
	control(&upstream, "DELETE", "/v1/rules", NULL);
	for (int i = 0; i < N; i++) {
		if (kinds[i] == FORWARDED)
			assert_int_equal(num_at(RECEIVE("Produce", 9), RESULT(0, "baseOffset")), offset);
		else if (kinds[i] != SILENT)
			assert_int_equal(num_at(RECEIVE("Produce", 9), RESULT(0, "errorCode")),
					 kinds[i] == REJECTED ? KW_ERR_INVALID_RECORD : KW_ERR_NOT_ENOUGH_REPLICAS);
		offset += kinds[i] <= SILENT;
	}
}

static void a_close_follows_the_earlier_responses(void **state)
{
	(void)state;
	rule(&upstream, "{'match': {'nth': 2}, 'action': {'close': true}}");
	send_produce(1);
	send_produce(1);
	assert_int_equal(num_at(RECEIVE("Produce", 9), RESULT(0, "baseOffset")), 0);
	expect_close();
	assert_string_equal(str_at(control(&proxy, "GET", "/v1/requests?api=Produce&after=0", NULL), "1.fate"),
			    "closed");
}

static void resets_and_closes_stay_distinct(void **state)
{
	(void)state;
	rule(&upstream, "{'match': {'api': 'Produce'}, 'action': {'reset': true}}");
	send_produce(1);
	assert_int_equal(kc_wait_close(client, soon()), KC_RESET);
	expect_close();
	rule(&upstream, "{'match': {'api': 'Produce'}, 'action': {'close': true}}");
	send_produce(1);
	assert_int_equal(kc_wait_close(client, soon()), KC_CLOSED);
}

enum { MEGABYTES = 100 }; /* far more than the window and the socket buffers hold */

static void encode_megabyte(int acks, struct kw_buf *buf)
{
	char *value = memset(kw_alloc(&proxy.arena, 1000001), 'x', 1000000);
	const char *text = kw_sprintf(
		&proxy.arena, "{'acks': %d, 'topicData': [" TO("t", BATCH("{'value': '%s'}")) "]}", acks, value);

	assert_int_equal(
		kc_encode(client, KW_API_Produce, 9, body_of(&proxy, KW_API_Produce, 9, text), buf, NULL, NULL), 0);
}

static void a_stuck_broker_blocks_the_producer(void **state)
{
	(void)state;
	rule(&upstream, "{'match': {'api': 'Produce'}, 'action': {'hold': true}}");
	for (int acks = 0; acks <= 1; acks++) {
		struct kw_buf buf = {0};
		int rc = 0;

		encode_megabyte(acks, &buf);
		for (int i = 0; i < MEGABYTES && rc == 0; i++)
			rc = kc_write(client, buf.p, buf.n, kc_now_ms() + 200, NULL);
		assert_int_equal(rc, KT_ETIMEOUT);
		kw_buf_fini(&buf);
		kc_free(client);
		client = dial(&proxy, 1);
	}
}

static void unacknowledged_data_outlasts_a_stall(void **state)
{
	struct kw_buf buf = {0};
	int sent = 0;

	(void)state;
	proxy.process.cluster->proxy->opts.timeout_ms = 10; /* only now, so that connecting cannot time out */
	rule(&upstream, "{'action': {'hold': true}}");
	encode_megabyte(0, &buf);
	while (sent < 6 && kc_write(client, buf.p, buf.n, kc_now_ms() + 500, NULL) == 0)
		sent++;
	kw_buf_fini(&buf);
	kc_shutdown_write(client);
	expect_status(&upstream, 408, "POST", "/v1/wait", "{'api': 'Produce', 'timeoutMs': 300}");
	control(&upstream, "DELETE", "/v1/rules", NULL);
	await(&upstream, kw_sprintf(&proxy.arena, "'topic': 't', 'endOffset': %d", sent));
}

static void backlogs_of_a_stalled_broker_are_limited(void **state)
{
	enum { LIMIT = 16, CLIENTS = LIMIT + 3 };
	struct kc_conn *clients[CLIENTS];
	struct kw_buf buf = {0};
	int closed = 0, served = 0;
	const uint8_t *p;
	size_t n;

	(void)state;
	stop_proxy();
	/* A link fixes its watchdog's interval when it connects, so the timeout cannot be lowered afterwards. */
	start_proxy((struct fb_settings){.upstream_timeout = 5000});
	rule(&upstream, "{'match': {'api': 'Produce'}, 'action': {'hold': true}}");
	encode_megabyte(1, &buf);
	for (int i = 0; i < CLIENTS; i++) {
		clients[i] = dial(&proxy, 1);
		for (size_t sent = 0; sent <= FB_LINK_WINDOW; sent += buf.n)
			kc_write(clients[i], buf.p, buf.n, soon(), NULL);
	}
	kw_buf_fini(&buf);
	for (int64_t deadline = soon(); closed < CLIENTS - LIMIT && kc_now_ms() < deadline;) {
		closed = 0;
		for (int i = 0; i < CLIENTS; i++)
			closed += kc_wait_close(clients[i], kc_now_ms() + 1) != KC_OPEN;
	}
	control(&upstream, "DELETE", "/v1/rules", NULL);
	for (int i = 0; i < CLIENTS; i++) {
		served += kc_read_frame(clients[i], soon(), &p, &n, NULL) == 0;
		kc_free(clients[i]);
	}
	assert_int_equal(served, LIMIT);
}

static void a_stuck_consumer_blocks_the_broker(void **state)
{
	struct kw_buf buf = {0};
	const uint8_t *p;
	size_t n;

	(void)state;
	encode_megabyte(0, &buf);
	for (int i = 0; i < MEGABYTES; i++)
		assert_int_equal(
			kc_encode(client, KW_API_Fetch, 12, body_of(&proxy, KW_API_Fetch, 12, FETCH), &buf, NULL, NULL),
			0);
	assert_int_equal(kc_write(client, buf.p, buf.n, soon(), NULL), 0);
	kw_buf_fini(&buf);
	expect_status(&proxy, 408, "POST", "/v1/wait", "{'api': 'Fetch', 'count': 100, 'timeoutMs': 400}");
	for (int i = 0; i < MEGABYTES; i++) {
		assert_int_equal(kc_read_frame(client, soon(), &p, &n, NULL), 0);
		assert_true(n > 1000000);
	}
}

static bool is_running(int index)
{
	return num_at(json_array_get(at(control(&proxy, "GET", "/v1/status", NULL), "nodes"), (size_t)index),
		      "running");
}

static void brokers_come_and_go(void **state)
{
	(void)state;
	stop_proxy();
	control(&upstream, "POST", "/v1/nodes/2/stop", NULL);
	start_proxy((struct fb_settings){0});
	assert_int_equal(json_array_size(control(&proxy, "PUT", "/v1/observer", "{'classes': 'TrafficObserver'}")), 2);
	control(&upstream, "POST", "/v1/nodes/2/start", NULL);
	ASK("Metadata", 12, "{}");
	assert_true(is_running(2));
	assert_string_equal(str_at(control(&proxy, "GET", "/v1/observer", NULL), "2.classes"), "TrafficObserver");
	kc_free(dial(&proxy, 2));

	control(&upstream, "POST", "/v1/nodes/1/stop", NULL);
	assert_int_not_equal(kc_wait_close(client, soon()), KC_OPEN);
	kc_free(client);
	client = dial(&proxy, FB_BOOTSTRAP_ID);
	expect_proxy_port(at(ASK("Metadata", 12, "{}"), "brokers.0"), "nodeId");
	assert_false(is_running(1));
}

static void a_broker_is_followed_to_another_address(void **state)
{
	(void)state;
	rule(&upstream,
	     kw_sprintf(&proxy.arena, "{'match': {'api': 'Metadata'}, 'action': {'set': {'brokers[0].port': %d}}}",
			fb_cluster_node(upstream.process.cluster, 2)->port));
	ASK("Metadata", 12, "{}");
	kc_free(client);
	client = dial(&proxy, 1);
	assert_int_equal(produce(&proxy, client, "t", GOOD), -KW_ERR_NOT_LEADER_OR_FOLLOWER);
}

/* The timeout applies only to the connection to the faulty broker. */
static void expect_failover(const char *fault, int timeout_ms)
{
	atomic_int *timeout = &proxy.process.cluster->proxy->opts.timeout_ms;
	int usual = *timeout;
	struct kc_conn *conn;

	*timeout = timeout_ms;
	rule(&upstream, kw_sprintf(&proxy.arena, "{'match': {'node': 1}, 'action': {'%s': true}}", fault));
	assert_int_equal(kc_connect("127.0.0.1", proxy.process.cluster->nodes[0].port, "test", soon(), &conn, NULL), 0);
	assert_int_not_equal(kc_negotiate(conn, soon(), NULL), 0);
	assert_int_not_equal(kc_fate(conn), KC_OPEN);
	kc_free(conn);
	assert_false(is_running(0));
	*timeout = usual;
	kc_free(dial(&proxy, FB_BOOTSTRAP_ID));
	assert_true(is_running(0));
}

static void bootstrap_leaves_a_broker_that_only_accepts(void **state)
{
	(void)state;
	expect_failover("close", proxy.process.cluster->proxy->opts.timeout_ms);
}

static void bootstrap_leaves_a_frozen_broker(void **state)
{
	(void)state;
	expect_failover("hold", 1000);
}

static void any_broker_id_is_accepted(void **state)
{
	(void)state;
	rule(&upstream,
	     "{'match': {'api': 'Metadata'}, 'action': {'set': {'brokers[0].nodeId': 0, 'brokers[1].nodeId': 1000}}}");
	rule(&proxy, "{'match': {'api': 'Produce', 'node': 0}, 'action': {'error': 'POLICY_VIOLATION'}}");
	ASK("Metadata", 12, "{}");
	assert_true(is_running(4));
	kc_free(dial(&proxy, 1000));
	kc_free(client);
	client = dial(&proxy, 0);
	assert_int_equal(produce(&proxy, client, "t", GOOD), -KW_ERR_POLICY_VIOLATION);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		PROXIED(addresses_lead_to_the_proxy),
		cmocka_unit_test(every_address_in_the_schema_is_accounted_for),
		PROXIED(only_decoded_apis_are_capped),
		PROXIED(unknown_requests_pass_as_bytes),
		PROXIED(requests_do_not_wait_for_earlier_responses),
		PROXIED(responses_keep_their_order),
		PROXIED(resets_and_closes_stay_distinct),
		PROXIED(a_close_follows_the_earlier_responses),
		PROXIED(a_stuck_broker_blocks_the_producer),
		PROXIED(unacknowledged_data_outlasts_a_stall),
		PROXIED(backlogs_of_a_stalled_broker_are_limited),
		PROXIED(a_stuck_consumer_blocks_the_broker),
		PROXIED(brokers_come_and_go),
		PROXIED(a_broker_is_followed_to_another_address),
		PROXIED(bootstrap_leaves_a_broker_that_only_accepts),
		PROXIED(bootstrap_leaves_a_frozen_broker),
		PROXIED(any_broker_id_is_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
