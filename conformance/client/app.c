/* The child's side of child.h: the job, stages, failures, and clients with the job's properties. */
#include "conformance/client/app.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <syslog.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/protocol.h"
#include "conformance/client/child.h"
#include "conformance/client/versions.h"

/* The first librdkafka whose SCRAM nonce Kafka 3.8.1 and later accept. */
enum { SCRAM_FIXED = 0x020601ff, TEXT_SIZE = 600, METADATA_MS = 1000 };

static json_t *job;
static char stage[200];
static int nstages;
static rd_kafka_t *newest_client;
static int64_t deadline;
static char wrong_offset[TEXT_SIZE]; /* the first that a delivery report had, or "" */

/* Guards the output and `hint`, because librdkafka logs from its own threads. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* The last warning, which is the likeliest cause of a timeout. */
static char hint[TEXT_SIZE];
static atomic_bool is_task_done;
static atomic_int fetches;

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

int cf_app_fetches(void)
{
	return fetches;
}

/* A client that never gets metadata fails the first stage of every application, which says nothing about their
 * workflows. If the library is outdated, current applications may well connect, so a condition names its version. */
static void diagnose_connection(void)
{
	const rd_kafka_metadata_t *metadata;
	char condition[TEXT_SIZE];

	if (!newest_client || rd_kafka_controllerid(newest_client, 0) >= 0 ||
	    rd_kafka_metadata(newest_client, 0, NULL, &metadata, METADATA_MS) == RD_KAFKA_RESP_ERR_NO_ERROR)
		return;
	snprintf(condition, sizeof condition, "with the outdated release %s", rd_kafka_version_str());
	if (rd_kafka_version() < CF_CURRENT_RDKAFKA)
		report_take(json_pack("{s:s}", "when", condition));
	cf_app_diagnose(CF_KIND_CANNOT_CONNECT, NULL);
}

/* A timeout may pass in a repeat. The application's own findings, which have no code, must not. */
static bool is_timeout(rd_kafka_resp_err_t code)
{
	return code && !*wrong_offset && (code == RD_KAFKA_RESP_ERR__TIMED_OUT || cf_app_expired());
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

void cf_app_when(const char *condition)
{
	is_task_done = true;
	report_take(json_pack("{s:s?, s:b}", "when", condition, "taskDone", true));
}

void cf_app_diagnose(enum cf_kind kind, const char *api)
{
	report_take(json_pack("{s:s, s:s*}", "kind", cf_kinds[kind].code, "api", api));
}

void cf_app_blame(const char *workflow)
{
	report_take(json_pack("{s:s?}", "workflow", workflow));
}

void cf_app_note_offset(int number, int64_t reported, int64_t actual)
{
	if (reported != actual && !*wrong_offset)
		snprintf(wrong_offset, sizeof wrong_offset, "record %d was acknowledged at offset %lld instead of %lld",
			 number, (long long)reported, (long long)actual);
}

static void check_delivery_reports(void)
{
	if (!*wrong_offset)
		return;
	cf_app_stage("report the offsets of produced records");
	cf_app_when(NULL);
	cf_app_blame("produce");
	cf_app_diagnose(CF_KIND_WRONG_VALUE, "Produce");
	report_take(json_pack("{s:s}", "field", "baseOffset"));
	cf_app_fail(0, "%s", wrong_offset);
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

/* ---- clients ---- */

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

/* librdkafka tells the versions that it has negotiated only in its debug log. Only those of the task count. */
static void note_request(const char *text)
{
	static json_t *versions;
	const char *sent = strstr(text, ": Sent "), *end = sent ? strstr(sent, "Request (v") : NULL;
	char api[TEXT_SIZE];

	if (!end || is_task_done)
		return;
	sent += strlen(": Sent ");
	snprintf(api, sizeof api, "%.*s", (int)(end - sent), sent);
	fetches += kw_api_key(api) == KW_API_Fetch;
	long version = strtol(end + strlen("Request (v"), NULL, 10);

	pthread_mutex_lock(&lock);
	versions = versions ? versions : json_object();
	if (kw_api_key(api) >= 0 && version > cf_integer(versions, api, -1)) {
		json_object_set_new(versions, api, json_integer(version));
		print_take(json_pack("{s:O}", "versions", versions));
	}
	pthread_mutex_unlock(&lock);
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
	if (strcmp(facility, "SEND") == 0)
		note_request(text);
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

rd_kafka_t *cf_app_client(rd_kafka_type_t type, ...)
{
	rd_kafka_conf_t *conf = rd_kafka_conf_new();
	struct kt_err err = {0};
	const char *name;
	json_t *value;
	va_list ap;

	kc_rd_set(conf, "client.id", "kassay-client", &err);
	kc_rd_set(conf, "debug", "protocol,broker", &err);
	kc_rd_set(conf, "allow.auto.create.topics", "false", &err);
	kc_rd_set(conf, "socket.nagle.disable", "true", &err);
	if (type == RD_KAFKA_CONSUMER)
		kc_rd_set(conf, "enable.partition.eof", "true", &err);
	json_object_foreach (json_object_get(job, "properties"), name, value)
		kc_rd_set(conf, name, json_string_value(value), &err);
	va_start(ap, type);
	while ((name = va_arg(ap, const char *)))
		kc_rd_set(conf, name, va_arg(ap, const char *), &err);
	va_end(ap);
	rd_kafka_conf_set_log_cb(conf, on_log);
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

int cf_child_main(void)
{
	static const struct {
		const char *name;
		void (*run)(struct cf_app *app);
	} apps[] = {
#define CF_X(name, function, group, transactions) {name, function},
		CF_APPS(CF_X)
#undef CF_X
	};

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	job = json_loadf(stdin, 0, NULL);
	struct cf_app app = {
		.topic = cf_text(job, "topic"),
		.id = cf_text(job, "id"),
		.partitions = (int)cf_integer(job, "partitions", 1),
		.partition = (int)cf_integer(job, "partition", 0),
		.replicas = (int)cf_integer(job, "replicas", 1),
		.topic_configs = json_object_get(job, "topicConfigs"),
		.keeps_topics = cf_flag(job, "keepsTopics"),
		.has_groups = cf_flag(job, "hasGroups"),
	};

	report_take(json_pack("{s:s, s:b}", "release", rd_kafka_version_str(), "outdated",
			      rd_kafka_version() < CF_CURRENT_RDKAFKA));
	if (cf_flag(job, "strictScram"))
		skip_old_scram();
	for (size_t i = 0; i < sizeof apps / sizeof *apps; i++) {
		if (strcmp(apps[i].name, cf_text(job, "application")) != 0)
			continue;
		apps[i].run(&app);
		check_delivery_reports();
		end_take(json_pack("{s:i, s:s, s:b}", "records", app.verified, "librdkafka", rd_kafka_version_str(),
				   "taskDone", true));
	}
	cf_app_skip("has no such application");
}
