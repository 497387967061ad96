/* The sender's timeouts, on one connection to a silent socket. The tests tell the review what time it is. */
#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <cmocka.h>

#include "loadgen/client/sender_internal.h"
#include "loadgen/workload/clock.h"

enum { NODE = 1, TIMEOUT_SECONDS = LG_REQUEST_TIMEOUT_MS / 1000, DEADLINE_MS = 60000 };

static struct fixture {
	struct lg_feed feed;
	struct kc_node node;
	struct lg_window window;
	struct kt_err err;
	struct lg_sender *sender;
	struct lg_link *link;
	int listener, accepted;
	int32_t route, wait_ms, throttle_ms;
	int failed, unsent;
} test;

static void choose(struct lg_feed *feed, int role, struct lg_exchange *exchange)
{
	(void)feed, (void)role;
	exchange->wait_ms = test.wait_ms;
}

static int32_t route(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	(void)feed, (void)exchange;
	return test.route;
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	(void)feed, (void)exchange, (void)newest, (void)err;
	kw_put_u32(out, 0);
	return 0;
}

static int take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		struct kt_err *err)
{
	(void)feed, (void)frame, (void)now, (void)err;
	exchange->throttle_ms = test.throttle_ms;
	return 0;
}

static void count_failure(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause)
{
	(void)feed, (void)cause;
	test.failed += exchange->sent != 0;
	test.unsent += exchange->sent == 0;
}

/* Two requests can be in flight. */
static int set_up(void **state)
{
	static const struct lg_feed_ops ops = {
		.choose = choose, .route = route, .put = put, .take = take, .fail = count_failure};
	struct lg_sender_spec spec = {.in_flight = 2, .survives_faults = true, .connects = LG_CONNECT_ON_DEMAND};
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t size = sizeof address;

	(void)state;
	test = (struct fixture){.feed = {.ops = &ops, .brokers = &test.node, .nbrokers = 1},
				.node.id = NODE,
				.window.rate = 1,
				.route = NODE};
	test.listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (test.listener < 0 || bind(test.listener, (struct sockaddr *)&address, size) || listen(test.listener, 1) ||
	    getsockname(test.listener, (struct sockaddr *)&address, &size) ||
	    lg_sender_new(&spec, &test.feed, &test.sender, &test.err))
		return -1;
	test.link = test.sender->peers[0]->lanes[0]->links;
	if (kc_connect("127.0.0.1", ntohs(address.sin_port), NULL, kc_now_ms() + DEADLINE_MS, &test.link->conn,
		       &test.err))
		return -1;
	test.accepted = accept(test.listener, NULL, NULL);
	test.link->lane->nopen++;
	test.link->lane->peer->nopen++;
	lg_link_update(test.link);
	lg_sender_begin(test.sender, &test.feed, &test.window, &test.err);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	lg_sender_end(test.sender);
	lg_sender_free(test.sender);
	close(test.accepted);
	close(test.listener);
	return test.err.code;
}

static void offer(int n)
{
	while (n-- > 0)
		lg_sender_offer(test.sender, lg_now());
	lg_sender_flush(test.sender);
}

static void respond(int32_t throttle_ms)
{
	test.throttle_ms = throttle_ms;
	assert_int_equal(write(test.accepted, "\0\0\0\0", 4), 4);
	assert_int_equal(poll(&(struct pollfd){.fd = kc_fd(test.link->conn), .events = POLLIN}, 1, DEADLINE_MS), 1);
	lg_sender_handle(test.sender, test.link, EPOLLIN);
}

/* Returns how many requests in flight have failed, so long after the connection's last sign of life. */
static int failed_after(int seconds)
{
	lg_sender_review(test.sender, test.link->heard_at + seconds * LG_SECOND);
	return test.failed;
}

static void a_throttle_extends_the_timeout(void **state)
{
	(void)state;
	offer(2);
	respond(100000);
	assert_int_equal(failed_after(100 + TIMEOUT_SECONDS), 0);
	assert_int_equal(failed_after(101 + TIMEOUT_SECONDS), 1);
}

static void an_absurd_throttle_is_cut_short(void **state)
{
	(void)state;
	offer(2);
	respond(INT32_MAX);
	assert_int_equal(failed_after(301 + TIMEOUT_SECONDS), 1);
}

static void a_wait_is_no_silence(void **state)
{
	(void)state;
	test.wait_ms = 100000;
	offer(1);
	assert_int_equal(failed_after(100 + TIMEOUT_SECONDS), 0);
	assert_int_equal(failed_after(101 + TIMEOUT_SECONDS), 1);
}

static void a_deposed_broker_is_given_up_sooner(void **state)
{
	(void)state;
	offer(1);
	test.route = LG_NO_ROUTE;
	assert_int_equal(failed_after(TIMEOUT_SECONDS), 0);
	test.route = LG_VACANT;
	assert_int_equal(failed_after(LG_DEPOSED_TIMEOUT_MS / 1000), 0);
	assert_int_equal(failed_after(LG_DEPOSED_TIMEOUT_MS / 1000 + 1), 1);
}

static void only_a_scheduled_request_expires_during_a_throttle(void **state)
{
	(void)state;
	offer(3);
	respond(100000);
	test.window.rate = 0;
	assert_int_equal(failed_after(100), 0);
	assert_int_equal(test.unsent, 0);
	test.window.rate = 1;
	assert_int_equal(failed_after(100), 0);
	assert_int_equal(test.unsent, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_throttle_extends_the_timeout, set_up, tear_down),
		cmocka_unit_test_setup_teardown(an_absurd_throttle_is_cut_short, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_wait_is_no_silence, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_deposed_broker_is_given_up_sooner, set_up, tear_down),
		cmocka_unit_test_setup_teardown(only_a_scheduled_request_expires_during_a_throttle, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
