#include "loadgen/client/fallback.h"

#include <string.h>
#include <sys/param.h>

#include "lib/client/silence.h"
#include "lib/wire/errors.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/rdclient.h"
#include "loadgen/workload/clock.h"
#include "loadgen/workload/shape.h"

enum { RENEWS_SESSIONS = 0x02020000, SCRAM_FIXED = 0x02060100, CODECS_FIXED = 0x020b0100 }; /* versions of librdkafka */
enum { PROBE_MS = 10000, BROKER_MS = 2000, ATTEMPT_MS = 100 };

struct limits {
	struct kt_err connect; /* why librdkafka cannot connect; code 0 if it can */
	double session;	       /* seconds after which the broker closes its connections; 0: never */
};

static const char *hint_for(const struct kc_login *login, rd_kafka_resp_err_t code, const char *text)
{
	bool scram = login->mechanism == KC_SCRAM_SHA_256 || login->mechanism == KC_SCRAM_SHA_512;

	if (code == RD_KAFKA_RESP_ERR__SSL && strstr(text, "certificate verify failed"))
		return "librdkafka needs the root CA certificate in the truststore";
	if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION && scram && rd_kafka_version() < SCRAM_FIXED)
		return "SCRAM with Kafka 4 needs librdkafka 2.6.1 or later";
	return text;
}

/* Our own login has worked by now. librdkafka would report a failure of its own only as a timeout. */
static void try_login(const struct kc_login *login, rd_kafka_t *rk, struct kt_err *err)
{
	int64_t deadline = lg_now() + PROBE_MS * LG_MS;
	rd_kafka_queue_t *queue = rd_kafka_queue_get_main(rk);
	const struct rd_kafka_metadata *metadata = NULL;
	rd_kafka_event_t *event;

	while (!err->code && lg_now() < deadline && rd_kafka_metadata(rk, 0, NULL, &metadata, ATTEMPT_MS)) {
		for (; (event = rd_kafka_queue_poll(queue, 0)); rd_kafka_event_destroy(event)) {
			rd_kafka_resp_err_t code = rd_kafka_event_error(event);

			if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__SSL)
				kt_fail(err, KT_EPEER, "%s", hint_for(login, code, rd_kafka_event_error_string(event)));
		}
	}
	if (metadata)
		rd_kafka_metadata_destroy(metadata);
	rd_kafka_queue_destroy(queue);
}

static void find_limits(const struct lg_plan *plan, struct limits *limits)
{
	rd_kafka_conf_t *conf;
	struct kc_conn *conn;
	rd_kafka_t *rk;

	*limits = (struct limits){0};
	if ((!plan->login.sasl && !plan->login.tls) || !(conf = lg_rd_conf(plan, NULL, &limits->connect)))
		return;
	rd_kafka_conf_set_events(conf, RD_KAFKA_EVENT_ERROR);
	rk = kc_rd_new(RD_KAFKA_CONSUMER, conf, &limits->connect);
	if (!rk)
		return;
	try_login(&plan->login, rk, &limits->connect);
	rd_kafka_destroy(rk);
	if (plan->login.sasl && rd_kafka_version() < RENEWS_SESSIONS &&
	    lg_dial(lg_plan_brokers(plan), &plan->login, kc_now_ms() + PROBE_MS, &conn, &(struct kt_err){0}) == 0) {
		limits->session = (double)kc_session_ms(conn) / 1e3;
		kc_free(conn);
	}
}

static bool is_beyond(const struct limits *limits, double seconds)
{
	return limits->connect.code || (limits->session > 0 && seconds >= limits->session);
}

static void announce_wire_engine(bool has_properties, const char *why)
{
	fprintf(stderr, "loadgen: using the wire engine (loadgen's built-in client)%s, because %s\n",
		has_properties ? " and ignoring the librdkafka properties" : "", why);
}

static int announce(const struct lg_plan *plan, const struct limits *limits, bool required, bool replaced,
		    struct kt_err *err)
{
	char why[sizeof limits->connect.text + 100];

	if (limits->connect.code)
		snprintf(why, sizeof why, "librdkafka %s cannot connect (%s)", rd_kafka_version_str(),
			 limits->connect.text);
	else
		snprintf(why, sizeof why, "librdkafka %s does not renew SASL sessions, which expire after %g s",
			 rd_kafka_version_str(), limits->session);
	if (required && limits->connect.code)
		return kt_fail(err, limits->connect.code,
			       "the connection settings work with the wire engine (loadgen's built-in client), but %s",
			       why);
	if (replaced)
		announce_wire_engine(plan->properties.n > 0, why);
	else if (limits->session > 0)
		fprintf(stderr, "loadgen: warning: %s; requests in flight will fail when a session expires\n", why);
	return 0;
}

int lg_choose_engine(const struct lg_plan *plan, bool required, double seconds, enum lg_engine *engine,
		     struct kt_err *err)
{
	struct limits limits;

	find_limits(plan, &limits);
	*engine = !required && is_beyond(&limits, seconds) ? LG_WIRE : LG_RDKAFKA;
	return announce(plan, &limits, required, *engine == LG_WIRE, err);
}

/* 0 if it is unknown. */
static double seconds_of(const struct lg_plan_rate *rate)
{
	double mean = (rate->from + rate->to) / 2, by_count = mean > 0 ? (double)rate->count / mean : 0;

	return by_count > 0 && (rate->seconds == 0 || by_count < rate->seconds) ? by_count : rate->seconds;
}

/* librdkafka turns a codec off unless the broker offers these very versions, or from CODECS_FIXED on any later ones. A
 * version above 0 is also the protocol's first with that codec. */
static const struct codec_need {
	int codec, api, version;
} codec_needs[] = {
	{KW_GZIP, KW_API_Produce, 0},	     {KW_SNAPPY, KW_API_Produce, 0}, {KW_LZ4, KW_API_Produce, 0},
	{KW_LZ4, KW_API_FindCoordinator, 0}, {KW_ZSTD, KW_API_Produce, 7},   {KW_ZSTD, KW_API_Fetch, 10},
};

/* The wire engine sends the codec to any broker, which may be what the phase is meant to test. */
static bool is_needed(const struct lg_plan *plan, const struct lg_phase *phase, const struct codec_need *need)
{
	if (need->codec != phase->codec)
		return false;
	return phase->engine == LG_RDKAFKA || (need->version > 0 && (need->api == KW_API_Produce || plan->verify) &&
					       !lg_allowed_has(&phase->allowed, KW_ERR_UNSUPPORTED_COMPRESSION_TYPE));
}

static const char *why_dropped_on(const struct kc_conn *conn, struct lg_plan *plan, const struct lg_phase *phase,
				  struct kt_err *err)
{
	const char *codec = kw_codec_name(phase->codec), *why = NULL;

	for (size_t i = 0; i < sizeof codec_needs / sizeof *codec_needs; i++) {
		int api = codec_needs[i].api, version = codec_needs[i].version, min, max;
		bool is_offered = kc_advertised(conn, api, &min, &max);

		if (!is_needed(plan, phase, &codec_needs[i]))
			continue;
		if (is_offered && max < version)
			kt_fail(err, KT_EUSAGE,
				"phase %s cannot use the codec %s, which needs %s version %d: the broker offers only "
				"versions up to %d",
				phase->name, codec, kw_api_name(api), version, max);
		else if (!why && (!is_offered || (min > version && rd_kafka_version() < CODECS_FIXED)))
			why = kw_sprintf(&plan->arena, "librdkafka %s uses %s only if the broker offers %s version %d",
					 rd_kafka_version_str(), codec, kw_api_name(api), version);
	}
	return why;
}

/* NULL if librdkafka uses the codec with every broker that responds. It does not reliably log the opposite. Fails if a
 * broker is too old for the codec. */
static const char *why_dropped(struct lg_plan *plan, const struct lg_phase *phase, struct kt_err *err)
{
	struct kc_cluster *cluster;
	const struct kc_node *nodes;
	const char *why = NULL;

	if (phase->codec == KW_NONE || kc_cluster_open(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login,
						       kc_now_ms() + PROBE_MS, &cluster, &(struct kt_err){0}))
		return NULL;
	for (size_t i = 0; !why && i < kc_cluster_nodes(cluster, &nodes); i++) {
		struct kc_conn *conn;

		if (!kc_liveness_of(nodes[i].host, nodes[i].port).silent_at &&
		    kc_cluster_node(cluster, nodes[i].id, kc_now_ms() + BROKER_MS, &conn, &(struct kt_err){0}) == 0)
			why = why_dropped_on(conn, plan, phase, err);
	}
	kc_cluster_free(cluster);
	return why;
}

/* The batches must be no larger than librdkafka's, or the broker might reject them. */
static void use_wire_engine(struct lg_phase *phase)
{
	int64_t fitting = lg_shape_per_batch(&phase->shape);

	phase->engine = LG_WIRE;
	phase->batch = (int)MIN(phase->batch, fitting);
}

static bool needs_rdkafka(const struct lg_phase *phase)
{
	return phase->show_rdkafka_view ||
	       (phase->engine == LG_RDKAFKA && (phase->engine_named || phase->transaction > 0));
}

/* Changes the engine if librdkafka would drop the codec, or else the codec, so that the report names the real one. The
 * wire engine would ignore the user's properties, and with them a guarantee such as idempotence. */
static int keep_codec(struct lg_plan *plan, struct lg_phase *phase, struct kt_err *err)
{
	const char *why = why_dropped(plan, phase, err);

	if (err->code || !why || phase->engine != LG_RDKAFKA)
		return err->code;
	if (needs_rdkafka(phase) || plan->properties.n + phase->properties.n > 0) {
		phase->dropped_codec = why;
		phase->codec = KW_NONE;
	} else {
		use_wire_engine(phase);
		announce_wire_engine(false, why);
	}
	return 0;
}

int lg_choose_engines(struct lg_plan *plan, enum lg_engine *consumer, struct kt_err *err)
{
	bool wanted = false, required = false, replaced = false;
	struct limits limits = {0};

	*consumer = LG_WIRE;
	for (int i = 0; i < plan->nphases; i++)
		wanted |= plan->phases[i].engine == LG_RDKAFKA || plan->phases[i].show_rdkafka_view;
	if (wanted)
		find_limits(plan, &limits);
	for (struct lg_phase *phase = plan->phases; phase < plan->phases + plan->nphases; phase++) {
		if (needs_rdkafka(phase)) {
			required = true;
		} else if (phase->engine == LG_RDKAFKA && is_beyond(&limits, seconds_of(&phase->rate))) {
			use_wire_engine(phase);
			replaced = true;
		}
		if (keep_codec(plan, phase, err))
			return err->code;
		if (phase->engine == LG_RDKAFKA && limits.session == 0)
			*consumer = LG_RDKAFKA;
	}
	return announce(plan, &limits, required, replaced, err);
}
