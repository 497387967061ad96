#include "loadgen/client/rdclient.h"

#include <string.h>
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/workload/shape.h"

enum { MESSAGE_TIMEOUT_MS = 30000 };
enum { RECORD_OVERHEAD = 36 };   /* that librdkafka adds to a record when it compares it with message.max.bytes */

static void drop_log(const rd_kafka_t *rk, int level, const char *facility, const char *text)
{
	(void)rk;
	(void)level;
	(void)facility;
	(void)text;
}

static void print_log(const rd_kafka_t *rk, int level, const char *facility, const char *text)
{
	char line[2048];

	(void)level;
	snprintf(line, sizeof line, "%s: %s: %s", rk ? rd_kafka_name(rk) : "librdkafka", facility, text);
	kt_clean(line);
	fprintf(stderr, "%s\n", line);
}

static void refresh_token(rd_kafka_t *rk, const char *config, void *opaque)
{
	const struct lg_plan *plan = opaque;

	(void)config;
	kc_rd_supply_token(rk, plan->login.oauth);
}

static int set_all(rd_kafka_conf_t *conf, const struct lg_properties *properties, struct kt_err *err)
{
	int rc = 0;

	for (int i = 0; properties && i < properties->n && rc == 0; i++)
		rc = kc_rd_set(conf, properties->v[i].name, properties->v[i].value, err);
	return rc;
}

static bool has(const struct lg_properties *properties, const char *name)
{
	for (int i = 0; properties && i < properties->n; i++)
		if (strcmp(properties->v[i].name, name) == 0)
			return true;
	return false;
}

/* A user name without a mechanism means PLAIN; librdkafka would take Kerberos. */
static int set_login(rd_kafka_conf_t *conf, const struct lg_plan *plan, struct kt_err *err)
{
	rd_kafka_conf_set_opaque(conf, (void *)plan);
	if (plan->login.sasl && plan->login.mechanism == KC_OAUTHBEARER)
		kc_rd_use_tokens(conf, refresh_token);
	return kc_rd_set(conf, "sasl.mechanism", "PLAIN", err) ? KT_EUSAGE :
	       kc_login_export(&plan->login, kc_rd_set, conf, err);
}

rd_kafka_conf_t *lg_rd_conf(const struct lg_plan *plan, const struct lg_properties *phase, struct kt_err *err)
{
	static const struct lg_property defaults[] = {
		{"client.id", "kassay-loadgen"},
		{"socket.nagle.disable", "true"},
	};
	const struct lg_properties kit = {(int)(sizeof defaults / sizeof defaults[0]), (struct lg_property *)defaults};
	rd_kafka_conf_t *conf = rd_kafka_conf_new();

	rd_kafka_conf_set_log_cb(conf, has(&plan->properties, "debug") || has(phase, "debug") ? print_log : drop_log);
	if (set_all(conf, &kit, err) || kc_rd_set(conf, "bootstrap.servers", lg_plan_brokers(plan), err) ||
	    set_login(conf, plan, err) || set_all(conf, &plan->properties, err) || set_all(conf, phase, err)) {
		rd_kafka_conf_destroy(conf);
		return NULL;
	}
	return conf;
}

double lg_rd_number(const rd_kafka_conf_t *conf, const char *name)
{
	char text[64];
	size_t n = sizeof text;

	return rd_kafka_conf_get(conf, name, text, &n) == RD_KAFKA_CONF_OK ? strtod(text, NULL) : 0;
}

static int set_number(rd_kafka_conf_t *conf, const char *name, double value, struct kt_err *err)
{
	char text[32];

	snprintf(text, sizeof text, "%.0f", value);
	return kc_rd_set(conf, name, text, err);
}

/* librdkafka's five minutes would make a run against a dead broker hang. It requires the timeout to exceed linger.ms,
 * and not to exceed that of a transaction. */
static int fit_timeout(rd_kafka_conf_t *conf, const struct lg_plan *plan, const struct lg_phase *phase,
		       struct kt_err *err)
{
	static const char *const names[] = {"message.timeout.ms", "delivery.timeout.ms", "topic.message.timeout.ms",
					    "topic.delivery.timeout.ms"};
	double timeout = MESSAGE_TIMEOUT_MS + lg_rd_number(conf, "linger.ms");

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (lg_phase_property(plan, phase, names[i]))
			return 0;
	if (phase->transaction > 0)
		timeout = MIN(timeout, lg_rd_number(conf, "transaction.timeout.ms"));
	return set_number(conf, "message.timeout.ms", timeout, err);
}

/* Whether a record is too large is for the broker to decide. */
static int fit_size(rd_kafka_conf_t *conf, const struct lg_plan *plan, const struct lg_phase *phase, struct kt_err *err)
{
	double limit = lg_rd_number(conf, "message.max.bytes"), value = (double)lg_shape_largest_value(&phase->shape);
	double enough = value + (double)lg_shape_largest_extras(&phase->shape) + 2 * RECORD_OVERHEAD;

	if (!lg_phase_property(plan, phase, "message.max.bytes"))
		return limit < enough ? set_number(conf, "message.max.bytes", enough, err) : 0;
	if (limit < value + RECORD_OVERHEAD)
		return kt_fail(err, KT_EUSAGE, "the librdkafka property message.max.bytes=%.0f is too small for values "
			       "of %.0f bytes; raise it to %.0f, or remove it", limit, value, enough);
	return 0;
}

rd_kafka_conf_t *lg_rd_producer_conf(const struct lg_plan *plan, const struct lg_phase *phase, struct kt_err *err)
{
	rd_kafka_conf_t *conf = lg_rd_conf(plan, &phase->properties, err);

	if (conf && (fit_timeout(conf, plan, phase, err) || fit_size(conf, plan, phase, err))) {
		rd_kafka_conf_destroy(conf);
		return NULL;
	}
	return conf;
}

static rd_kafka_headers_t *make_headers(const struct lg_draft *draft)
{
	rd_kafka_headers_t *headers = rd_kafka_headers_new((size_t)draft->nheaders);

	for (int32_t i = 0; i < draft->nheaders; i++)
		rd_kafka_header_add(headers, draft->headers[i].key.s, draft->headers[i].key.n,
				    draft->headers[i].value.p, draft->headers[i].value.n);
	return headers;
}

static size_t length(struct kw_bytes bytes)
{
	return bytes.n < 0 ? 0 : (size_t)bytes.n;
}

rd_kafka_resp_err_t lg_rd_produce(rd_kafka_t *rk, rd_kafka_topic_t *rkt, const struct lg_draft *draft, void *opaque)
{
	rd_kafka_headers_t *headers = draft->nheaders > 0 ? make_headers(draft) : NULL;
	rd_kafka_vu_t args[] = {
		{.vtype = RD_KAFKA_VTYPE_RKT, .u.rkt = rkt},
		{.vtype = RD_KAFKA_VTYPE_PARTITION, .u.i32 = draft->stamp.partition},
		{.vtype = RD_KAFKA_VTYPE_MSGFLAGS, .u.i = RD_KAFKA_MSG_F_COPY},
		{.vtype = RD_KAFKA_VTYPE_VALUE, .u.mem = {(void *)draft->value.p, length(draft->value)}},
		{.vtype = RD_KAFKA_VTYPE_KEY, .u.mem = {(void *)draft->key.p, length(draft->key)}},
		{.vtype = RD_KAFKA_VTYPE_TIMESTAMP, .u.i64 = draft->timestamp},
		{.vtype = RD_KAFKA_VTYPE_OPAQUE, .u.ptr = opaque},
		{.vtype = RD_KAFKA_VTYPE_HEADERS, .u.headers = headers},
	};
	size_t nargs = sizeof args / sizeof args[0] - (headers ? 0 : 1);
	rd_kafka_error_t *error = rd_kafka_produceva(rk, args, nargs);
	rd_kafka_resp_err_t code = rd_kafka_error_code(error);

	if (error && headers)
		rd_kafka_headers_destroy(headers);
	rd_kafka_error_destroy(error);
	return code;
}
