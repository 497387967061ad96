/* bench_apps FAKEBROKER RDKAFKA_PERFORMANCE KFAKE: a fresh fakebroker with default settings, as applications see it. */
#include <poll.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "fakebroker/bench/client.h"
#include "fakebroker/bench/program.h"
#include "kw_messages.h"
#include "lib/client/client.h"
#include "lib/text/bench/pairs.h"

enum { PAIRS = 21, GROUPS = 1000, FETCHES = 10000, PRODUCES = 3000, LONG_MS = 500000 };

/* librdkafka's mock keeps the last 5 MiB of a partition. */
#define MOCK_RETENTION "kit.log.max.bytes=5242880"
/* Where both sides take the same time, a limit of 1 would fail by chance. */
#define PARITY_LIMIT 1.1

static char *fakebroker, *performance, *kfake;
static struct pairs_tally tally;
static struct kw_arena arena;

struct broker {
	struct program program;
	char address[64];
};

static void launch(struct broker *broker, char **argv)
{
	program_start(&broker->program, argv);
	program_bootstrap(&broker->program, broker->address, sizeof broker->address);
}

static void start(struct broker *broker, bool use_kfake)
{
	launch(broker, use_kfake ? (char *[]){kfake, "1", NULL} : (char *[]){fakebroker, "--port", "0", NULL});
}

static void compare(const char *name, double (*measure)(bool baseline, void *arg), void *arg, double limit)
{
	struct pairs pairs = {.n = PAIRS};
	struct pairs_result result;

	for (int i = 0; i < PAIRS; i++) {
		bool baseline_first = !pairs_a_first();
		double first = measure(baseline_first, arg), second = measure(!baseline_first, arg);

		pairs.a[i] = baseline_first ? second : first;
		pairs.b[i] = baseline_first ? first : second;
	}
	result = pairs_judge(&pairs);
	pairs_line(&tally, name, &result, limit);
}

/* ---- requests ---- */

static void require(bool ok, const char *what)
{
	if (!ok)
		bench_give_up(what);
}

static struct kc_conn *connect_to(const struct broker *broker)
{
	struct kc_conn *conn = NULL;
	char host[64];
	int port;

	require(kc_parse_address(broker->address, host, sizeof host, &port, NULL) == 0 &&
			kc_connect(host, port, "bench", kc_now_ms() + LONG_MS, &conn, NULL) == 0,
		"connect");
	return conn;
}

/* Takes the reference to json. */
static void *request_of(int api, int version, json_t *json)
{
	struct kt_err err = {0};
	void *request;

	require(kw_from_json(kw_request(api), version, json, &arena, &request, &err) == 0, err.text);
	json_decref(json);
	return request;
}

static void *call(struct kc_conn *conn, int api, int version, json_t *json)
{
	void *response;

	require(kc_call(conn, api, version, request_of(api, version, json), kc_now_ms() + LONG_MS, &arena, &response,
			NULL) == 0,
		kw_api_name(api));
	return response;
}

static void create_topic(const struct broker *broker, const char *name)
{
	struct kc_conn *conn = connect_to(broker);

	call(conn, KW_API_Metadata, 1, json_pack("{s:[{s:s}]}", "topics", "name", name));
	kc_free(conn);
}

/* ---- produce rate ---- */

/* Nanoseconds per record, from the tool's last report. arg: record size, count, and a setting of the broker or NULL.
 * The tool's own linger.ms of 1000 would add a second to both sides and hide their difference, so librdkafka's default
 * is restored. */
static double produce_time(bool baseline, void *arg)
{
	char **load = arg;
	struct program tool;
	struct broker broker;
	double rate = 0;

	launch(&broker, (char *[]){fakebroker, "--port", "0", load[2] ? "--set" : NULL, load[2], NULL});
	create_topic(&broker, "bench");
	program_start(&tool, (char *[]){performance, "-P", "-t", "bench", "-p", "0", "-s", load[0], "-c", load[1], "-X",
					"log_level=3", "-X", "linger.ms=5", baseline ? "-X" : "-b",
					baseline ? "test.mock.num.brokers=1" : broker.address, NULL});
	while (fgets(tool.ready, sizeof tool.ready, tool.out)) {
		const char *at = strstr(tool.ready, "ms: ");

		if (at)
			rate = strstr(tool.ready, " 0 failed") ? strtod(at + strlen("ms: "), NULL) : 0;
	}
	program_stop(&tool);
	program_stop(&broker.program);
	require(rate > 0, performance);
	return 1e9 / rate;
}

/* ---- group start ---- */

static double first_record_time(bool baseline, void *arg)
{
	const struct load one = {.codec = "none", .size = 100, .records = 1, .batch = 1, .partitions = 1};
	struct broker broker;
	rd_kafka_t *producer;
	double ms;

	(void)arg;
	start(&broker, baseline);
	create_topic(&broker, "bench");
	producer = client_producer(broker.address, &one);
	client_produce(producer, &one);
	rd_kafka_destroy(producer);
	ms = client_first_record_ms(broker.address);
	program_stop(&broker.program);
	return ms;
}

/* ---- an unrelated produce beside groups and waiting fetches ---- */

static void add_groups(const struct broker *broker)
{
	struct kc_conn *conn = connect_to(broker);

	call(conn, KW_API_FindCoordinator, 0, json_pack("{s:s}", "key", "g"));
	for (int i = 0; i < GROUPS; i++) {
		const struct kw_JoinGroupResponse *joined =
			call(conn, KW_API_JoinGroup, 0,
			     json_pack("{s:o,s:i,s:s,s:[{s:s}]}", "groupId", json_sprintf("g%d", i), "sessionTimeoutMs",
				       LONG_MS, "protocolType", "consumer", "protocols", "name", "range"));

		require(joined->errorCode == 0, "JoinGroup");
	}
	kc_free(conn);
}

static struct kc_conn *start_fetch(const struct broker *broker)
{
	void *request = request_of(KW_API_Fetch, 4,
				   json_pack("{s:i,s:i,s:[{s:s,s:[{s:i}]}]}", "maxWaitMs", LONG_MS, "minBytes", 1,
					     "topics", "topic", "idle", "partitions", "partitionMaxBytes", 1000));
	struct kc_conn *conn = connect_to(broker);
	struct kw_buf buf;

	kw_buf_init(&buf, 0);
	require(kc_encode(conn, KW_API_Fetch, 4, request, &buf, NULL, NULL) == 0 &&
			kc_write(conn, buf.p, buf.n, kc_now_ms() + LONG_MS, NULL) == 0,
		"Fetch");
	kw_buf_fini(&buf);
	return conn;
}

/* arg: the crowded broker and the empty one. */
static double produce_cpu(bool baseline, void *arg)
{
	const struct load singles = {
		.codec = "none", .size = 100, .records = PRODUCES, .batch = 1, .partitions = 1, .in_flight = 1};
	const struct broker *broker = (struct broker *)arg + baseline;
	rd_kafka_t *producer = client_producer(broker->address, &singles);
	double before = program_cpu(&broker->program);

	client_produce(producer, &singles);
	rd_kafka_destroy(producer);
	return (program_cpu(&broker->program) - before) / PRODUCES;
}

static void compare_crowded(void)
{
	static struct kc_conn *fetches[FETCHES];
	struct broker brokers[2];
	struct rlimit files;

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	for (int i = 0; i < 2; i++) {
		start(&brokers[i], false);
		create_topic(&brokers[i], "bench");
	}
	create_topic(&brokers[0], "idle");
	add_groups(&brokers[0]);
	for (int i = 0; i < FETCHES; i++)
		fetches[i] = start_fetch(&brokers[0]);
	compare("1,000 groups, 10,000 fetches", produce_cpu, brokers, 1.2);
	for (int i = 0; i < FETCHES; i++) {
		require(poll(&(struct pollfd){.fd = kc_fd(fetches[i]), .events = POLLIN}, 1, 0) == 0,
			"a fetch did not wait");
		kc_free(fetches[i]);
	}
	program_stop(&brokers[0].program);
	program_stop(&brokers[1].program);
}

int main(int argc, char **argv)
{
	if (argc != 4) {
		fprintf(stderr, "usage: bench_apps FAKEBROKER RDKAFKA_PERFORMANCE KFAKE\n");
		return 2;
	}
	fakebroker = argv[1];
	performance = argv[2];
	kfake = argv[3];
	pairs_head("rdkafka_performance, per record", "fakebroker", "mock", "ns");
	compare("100 B", produce_time, (char *[]){"100", "2000000", NULL}, PARITY_LIMIT);
	compare("1 KiB", produce_time, (char *[]){"1024", "500000", NULL}, 1 / 0.7);
	compare("100 B, equal retention", produce_time, (char *[]){"100", "2000000", MOCK_RETENTION}, PARITY_LIMIT);
	compare("1 KiB, equal retention", produce_time, (char *[]){"1024", "500000", MOCK_RETENTION}, PARITY_LIMIT);
	pairs_head("Group start", "fakebroker", "kfake", "ms");
	compare("to the first record", first_record_time, NULL, PARITY_LIMIT);
	pairs_head("Broker CPU per Produce", "crowded", "empty", "ns");
	compare_crowded();
	return pairs_end(&tally);
}
