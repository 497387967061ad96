#include "loadgen/client/rdclient.h"

#include <string.h>
#include <stdlib.h>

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
		/* librdkafka's five minutes would make a run against a dead broker hang */
		{"message.timeout.ms", "30000"},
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
