/* The child's side of child.h: the job, stages, failures, and clients with the job's properties. */
#include "conformance/client/app.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <syslog.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/protocol.h"
#include "conformance/client/child.h"
#include "conformance/client/versions.h"

/* The first librdkafka whose SCRAM nonce Kafka 3.8.1 and later accept. */
enum { SCRAM_FIXED = 0x020601ff, TEXT_SIZE = 600, METADATA_MS = 1000, RETRY_MS = 100 };

static json_t *job;
static char stage[200];
static int nstages;
static rd_kafka_t *newest_client;
static _Atomic int64_t deadline;

/* Guards the output and `hint`, because librdkafka logs from its own threads. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* The last warning, which is the likeliest cause of a timeout. */
static char hint[TEXT_SIZE];
static atomic_int sent_requests[KC_API_KEYS];
static atomic_bool loses_response;

static void print_take(json_t *message)
{
	json_dumpf(message, stdout, JSON_COMPACT);
	putchar('\n');
	fflush(stdout);
	json_decref(message);
}

static void report_take(json_t *message)
{
	pthread_mutex_lock(&lock);
	print_take(message);
	pthread_mutex_unlock(&lock);
}

static void *do_nothing(void *arg)
{
	return arg;
}

/* Returns the error with which the system denies this process the descriptors or the thread of one more connection, or
 * 0. librdkafka reports such a shortage as a failure of the broker. */
static int find_shortage(void)
{
	int ends[2], spare;
	pthread_t thread;

	if (pipe(ends))
		return errno;
	int code = (spare = dup(ends[0])) < 0 ? errno : pthread_create(&thread, NULL, do_nothing, NULL);

	if (!code)
		pthread_join(thread, NULL);
	if (spare >= 0)
		close(spare);
	close(ends[0]);
	close(ends[1]);
	return code;
}

static _Noreturn void end_take(json_t *message)
{
	pthread_mutex_lock(&lock);
	int shortage = json_object_get(message, "records") ? 0 : find_shortage();

	print_take(shortage ? json_pack("{s:s, s:b}", "obstacle", strerror(shortage), "starved", true) : message);
	_exit(0);
}

/* ---- stages and failures ---- */

void cf_app_stage(const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(stage, sizeof stage, format, ap);
	va_end(ap);
	nstages++;
	deadline = kc_now_ms() + cf_integer(job, "stageMs", 0);
	report_take(json_pack("{s:s}", "stage", stage));
}

int cf_app_left_ms(void)
{
	int64_t left = deadline - kc_now_ms();

	return left > 0 ? (int)left : 1;
}

bool cf_app_expired(void)
{
	return kc_now_ms() >= deadline;
}

bool cf_app_may_retry(void)
{
	poll(NULL, 0, RETRY_MS);
	return !cf_app_expired();
}

int cf_app_sent(int api)
{
	return sent_requests[api];
}

/* A client that never gets metadata fails the first stage of every task, which says nothing about their workflows. */
static void diagnose_connection(void)
{
	const rd_kafka_metadata_t *metadata;

	if (newest_client && rd_kafka_controllerid(newest_client, 0) < 0 &&
	    rd_kafka_metadata(newest_client, 0, NULL, &metadata, METADATA_MS) != RD_KAFKA_RESP_ERR_NO_ERROR)
		cf_app_diagnose(CF_KIND_CANNOT_CONNECT, NULL, NULL);
}

/* A timeout may pass in a repeat. The task's own findings, which have no code, must not. */
static bool is_timeout(rd_kafka_resp_err_t code)
{
	return code && (code == RD_KAFKA_RESP_ERR__TIMED_OUT || cf_app_expired());
}

void cf_app_fail(rd_kafka_resp_err_t code, const char *format, ...)
{
	char detail[TEXT_SIZE], text[3 * TEXT_SIZE];
	bool timed_out = is_timeout(code);
	va_list ap;

	va_start(ap, format);
	vsnprintf(detail, sizeof detail, format, ap);
	va_end(ap);
	pthread_mutex_lock(&lock);
	bool hinted = *hint && (code < 0 || cf_app_expired());

	snprintf(text, sizeof text, "%s: %s%s%s", stage, detail, hinted ? "; " : "", hinted ? hint : "");
	pthread_mutex_unlock(&lock);
	kt_clean(text);
	if (hinted && nstages == 1)
		diagnose_connection();
	end_take(json_pack("{s:s, s:i, s:b}", "failure", text, "code", code, "timedOut", timed_out));
}

void cf_app_diagnose(enum cf_kind kind, const char *api, const char *field)
{
	report_take(json_pack("{s:s, s:s*, s:s*}", "kind", cf_kinds[kind].code, "api", api, "field", field));
}

void cf_app_blame(const char *workflow)
{
	report_take(json_pack("{s:s?}", "workflow", workflow));
}

void cf_app_note_recreation(void)
{
	report_take(json_pack("{s:b}", "recreated", true));
}

const char *cf_app_second_id(const struct cf_app *app)
{
	static char id[TEXT_SIZE];

	snprintf(id, sizeof id, CF_APP_SECOND_ID, app->id);
	report_take(json_pack("{s:b}", "hasSecondId", true));
	return id;
}

void cf_app_note_error(const char *text)
{
	static char last[TEXT_SIZE];

	if (strncmp(last, text, sizeof last - 1) == 0)
		return;
	snprintf(last, sizeof last, "%s", text);
	report_take(json_pack("{s:o}", "lastError", cf_clean_json(last)));
}

void cf_app_abandon(const char *event)
{
	end_take(json_pack("{s:s, s:b}", "failure", event, "abandoned", true));
}

void cf_app_skip(const char *obstacle)
{
	end_take(json_pack("{s:o}", "obstacle", json_sprintf("librdkafka %s %s", rd_kafka_version_str(), obstacle)));
}

void cf_app_check(rd_kafka_resp_err_t code)
{
	if (code)
		cf_app_fail(code, "%s", rd_kafka_err2str(code));
}

void cf_app_check_error(rd_kafka_error_t *error)
{
	if (error)
		cf_app_fail(rd_kafka_error_code(error), "%s", rd_kafka_error_string(error));
}

void cf_app_expect(const char *subject, int64_t expected, int64_t actual)
{
	if (actual != expected)
		cf_app_fail(0, "%s: expected %lld, got %lld", subject, (long long)expected, (long long)actual);
}

void cf_app_expect_text(const char *subject, const char *expected, const char *actual)
{
	if (!actual || strcmp(actual, expected) != 0)
		cf_app_fail(0, "%s: expected \"%s\", got \"%s\"", subject, expected, actual ? actual : "");
}

/* ---- clients ---- */

rd_kafka_topic_partition_list_t *cf_app_partitions(const struct cf_app *app, int64_t offset)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(app->partitions);

	for (int partition = 0; partition < app->partitions; partition++)
		rd_kafka_topic_partition_list_add(list, app->topic, partition)->offset = offset;
	return list;
}

static bool has_old_scram(void)
{
	return strstr(cf_text(json_object_get(job, "properties"), "sasl.mechanism"), "SCRAM") &&
	       rd_kafka_version() < SCRAM_FIXED;
}

static void skip_old_scram(void)
{
	if (has_old_scram())
		cf_app_skip("has a SCRAM bug that makes current brokers reject its login; librdkafka 2.6.1 fixes it");
}

static void note_request(int api, int version)
{
	static json_t *versions;
	const char *name = kw_api_name(api);

	sent_requests[api]++;
	pthread_mutex_lock(&lock);
	versions = versions ? versions : json_object();
	if (version > cf_integer(versions, name, -1)) {
		json_object_set_new(versions, name, json_integer(version));
		print_take(json_pack("{s:O}", "versions", versions));
	}
	print_take(json_pack("{s:{s:s, s:i}}", "sent", "api", name, "version", version));
	pthread_mutex_unlock(&lock);
}

void cf_app_lose_next_response(void)
{
	loses_response = true;
}

/* Once the response arrives, the broker has handled the request. */
static void lose_response(int socket)
{
	char ignored[TEXT_SIZE];

	poll(&(struct pollfd){.fd = socket, .events = POLLIN}, 1, cf_app_left_ms());
	shutdown(socket, SHUT_RDWR);
	while (recv(socket, ignored, sizeof ignored, MSG_DONTWAIT) > 0)
		continue;
}

/* librdkafka calls this in the thread that would read the response. */
static rd_kafka_resp_err_t on_sent(rd_kafka_t *rk, int socket, const char *broker, int32_t node, int16_t api,
				   int16_t version, int32_t correlation, size_t size, void *opaque)
{
	(void)rk, (void)broker, (void)node, (void)correlation, (void)size, (void)opaque;
	if (api < KC_API_KEYS && kw_api_name(api))
		note_request(api, version);
	if (api == KW_API_Produce && atomic_exchange(&loses_response, false))
		lose_response(socket);
	return RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): librdkafka sets the signature */
static rd_kafka_resp_err_t on_new(rd_kafka_t *rk, const rd_kafka_conf_t *conf, void *opaque, char *error, size_t size)
{
	(void)conf, (void)opaque, (void)error, (void)size;
	return rd_kafka_interceptor_add_on_request_sent(rk, "kassay", on_sent, NULL);
}

static atomic_bool has_failed_request;

bool cf_app_has_failed_request(void)
{
	return has_failed_request;
}

static void on_log(const rd_kafka_t *rk, int level, const char *facility, const char *text)
{
	char line[TEXT_SIZE];

	(void)rk;
	if (strcmp(facility, "REQERR") == 0 && strstr(text, "ProduceRequest"))
		has_failed_request = true;
	if (level > LOG_WARNING || strcmp(facility, "CONFWARN") == 0)
		return;
	snprintf(line, sizeof line, "%s: %s", facility, text);
	kt_clean(line);
	pthread_mutex_lock(&lock);
	print_take(json_pack("{s:s}", "log", line));
	memcpy(hint, line, sizeof hint);
	bool is_starved = find_shortage() != 0;

	pthread_mutex_unlock(&lock);
	if (is_starved)
		cf_app_abandon(line);
	if (cf_flag(job, "lacksRoot") && strstr(text, "certificate verify failed"))
		cf_app_skip("cannot verify the broker's certificate; add the root CA to the truststore set in "
			    "--command-config");
	/* Further attempts could lock the user out. */
	if (strstr(text, "SASL authentication error")) {
		skip_old_scram();
		end_take(json_pack("{s:s+}", "failure", "log in: ", line));
	}
}

static struct kc_oauth *oauth; /* made for the first client, if the job has its settings */

static void refresh_token(rd_kafka_t *rk, const char *config, void *opaque)
{
	(void)config;
	(void)opaque;
	kc_rd_supply_token(rk, oauth);
}

static void on_rebalance(rd_kafka_t *rk, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t *partitions,
			 void *opaque)
{
	(void)opaque;
	rd_kafka_assign(rk, event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS ? partitions : NULL);
}

rd_kafka_t *cf_app_client(rd_kafka_type_t type, ...)
{
	rd_kafka_conf_t *conf = rd_kafka_conf_new();
	struct kt_err err = {0};
	char batch_bytes[TEXT_SIZE];
	const char *name;
	json_t *value;
	va_list ap;

	snprintf(batch_bytes, sizeof batch_bytes, "%lld", cf_integer(job, "batchBytes", 0));
	kc_rd_set(conf, "client.id", "kassay-client", &err);
	kc_rd_set(conf, "debug", "broker", &err);
	kc_rd_set(conf, "allow.auto.create.topics", "false", &err);
	kc_rd_set(conf, "socket.nagle.disable", "true", &err);
	if (type == RD_KAFKA_CONSUMER)
		kc_rd_set(conf, "enable.partition.eof", "true", &err);
	else
		kc_rd_set(conf, "batch.size", batch_bytes, &err);
	json_object_foreach (json_object_get(job, "properties"), name, value)
		kc_rd_set(conf, name, json_string_value(value), &err);
	va_start(ap, type);
	while ((name = va_arg(ap, const char *))) {
		const char *text = va_arg(ap, const char *);

		if (strcmp(name, CF_APP_REBALANCE_IN_POLL) == 0)
			rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
		else
			kc_rd_set(conf, name, text, &err);
	}
	va_end(ap);
	rd_kafka_conf_set_log_cb(conf, on_log);
	rd_kafka_conf_interceptor_add_on_new(conf, "kassay", on_new, NULL);
	if (type == RD_KAFKA_PRODUCER)
		rd_kafka_conf_set_dr_msg_cb(conf, cf_app_on_delivery);
	if (!oauth && json_object_get(job, "oauth"))
		oauth = kc_oauth_new(json_object_get(job, "oauth"), &err);
	if (oauth)
		kc_rd_use_tokens(conf, refresh_token);
	rd_kafka_t *client = err.code ? NULL : kc_rd_new(type, conf, &err);

	if (!client) {
		kt_clean(err.text);
		end_take(json_pack("{s:s}", "obstacle", err.text));
	}
	newest_client = client;
	return client;
}

static const struct cf_app_task *find_task(const char *application, const char *name)
{
	static const struct {
		const char *name;
		const struct cf_app_task *tasks;
	} apps[] = {
#define CF_X(name, workflow, tasks, group, transactions) {name, tasks},
		CF_APPS(CF_X)
#undef CF_X
	};

	for (size_t i = 0; i < sizeof apps / sizeof *apps; i++)
		for (const struct cf_app_task *task = apps[i].tasks; task->name; task++)
			if (strcmp(apps[i].name, application) == 0 && strcmp(task->name, name) == 0)
				return task;
	cf_app_skip("has no such task");
}

int cf_child_main(void)
{
	static char second_topic[TEXT_SIZE];
	static struct cf_app app;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	job = json_loadf(stdin, 0, NULL);
	app = (struct cf_app){
		.task = cf_text(job, "task"),
		.topic = cf_text(job, "topic"),
		.second_topic = second_topic,
		.id = cf_text(job, "id"),
		.partitions = (int)cf_integer(job, "partitions", 1),
		.partition = (int)cf_integer(job, "partition", 0),
		.replicas = (int)cf_integer(job, "replicas", 1),
		.batch_bytes = (int)cf_integer(job, "batchBytes", 0),
		.session_ms = (int)cf_integer(job, "sessionMs", 0),
		.topic_configs = json_object_get(job, "topicConfigs"),
		.keeps_topics = cf_flag(job, "keepsTopics"),
		.sets_timestamps = cf_flag(job, "setsTimestamps"),
		.has_groups = cf_flag(job, "hasGroups"),
	};
	snprintf(second_topic, sizeof second_topic, "%s-out", app.topic);
	cf_app_log_init(&app.log, app.topic, app.partitions);
	report_take(json_pack("{s:s, s:b}", "release", rd_kafka_version_str(), "outdated",
			      rd_kafka_version() < CF_CURRENT_RDKAFKA));
	if (cf_flag(job, "strictScram"))
		skip_old_scram();
	find_task(cf_text(job, "application"), app.task)->run(&app);
	end_take(json_pack("{s:i, s:s}", "records", app.verified, "librdkafka", rd_kafka_version_str()));
}
