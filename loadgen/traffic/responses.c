/* What all responses and failures of a workload have in common: roles that have moved, errors, and the counts. */
#include <librdkafka/rdkafka.h>
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/text/array.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"

/* ---- errors ---- */

/* Where the broker that has the role is noted, or NULL. */
static int32_t *holder_of(struct lg_traffic *traffic, const struct lg_exchange *exchange, int32_t slot)
{
	struct lg_coordinator *coordinator = lg_exchange_coordinator(exchange);

	if (slot >= 0)
		return &traffic->roles.leaders[slot];
	return coordinator ? &coordinator->node : NULL;
}

bool lg_traffic_follow_role(struct lg_traffic *traffic, const struct lg_exchange *exchange, int32_t slot, int code)
{
	return lg_roles_heed(&traffic->roles, holder_of(traffic, exchange, slot), exchange->node, code);
}

/* A consumer gets over a lost membership as over a retriable error. */
static bool is_recoverable(int code)
{
	return code == KW_ERR_UNKNOWN_MEMBER_ID || code == KW_ERR_ILLEGAL_GENERATION ||
	       code == KW_ERR_REBALANCE_IN_PROGRESS || code == KW_ERR_FENCED_MEMBER_EPOCH;
}

int lg_traffic_complain(struct lg_traffic *traffic, struct lg_exchange *exchange, int32_t slot, int code,
			struct kw_str message, struct kt_err *err)
{
	const char *api = kw_api_name(lg_api_keys[exchange->api]);
	const int32_t *holder = holder_of(traffic, exchange, slot);
	bool has_moved = holder && *holder != exchange->node;
	bool denies_role = lg_traffic_follow_role(traffic, exchange, slot, code);
	char text[LG_OUTCOME_TEXT];

	exchange->has_failed = true;
	if (lg_traffic_counts(traffic)) {
		snprintf(text, sizeof text, "in a response to %s", api);
		lg_load_outcome(traffic->load, NULL, code,
				traffic->load->phase->allowed.retriable && is_recoverable(code), text);
	} else if (traffic->stage == LG_RUNNING && denies_role) {
		if (has_moved || traffic->denial.code)
			return 0;
		traffic->denied_fingerprint = traffic->roles.fingerprint;
		lg_rejected(api, code, message, &traffic->denial);
	} else if (traffic->stage == LG_RUNNING ? code != KW_ERR_COORDINATOR_LOAD_IN_PROGRESS
						: !kc_is_retriable(code)) {
		return lg_rejected(api, code, message, err);
	}
	kt_err_init(&traffic->trouble);
	lg_rejected(api, code, message, &traffic->trouble);
	return 0;
}

/* ---- counts ---- */

struct lg_broker_stats *lg_traffic_broker(const struct lg_traffic *traffic, int32_t node)
{
	for (size_t i = 0; i < traffic->nbrokers; i++)
		if (traffic->brokers[i].node == node)
			return &traffic->brokers[i];
	return NULL;
}

int lg_traffic_count(struct lg_traffic *traffic, const struct lg_exchange *exchange, size_t bytes, struct kt_err *err)
{
	struct lg_broker_stats *broker = lg_traffic_broker(traffic, exchange->node);

	if (!lg_traffic_counts(traffic))
		return 0;
	if (!broker) {
		if (!KT_RESERVE(traffic->brokers, traffic->broker_capacity, traffic->nbrokers + 1))
			return kt_fail(err, KT_ENOMEM, "out of memory");
		broker = &traffic->brokers[traffic->nbrokers++];
		*broker = (struct lg_broker_stats){.node = exchange->node};
		kh_init_latency(&broker->latency, err);
	}
	broker->bytes_in += (int64_t)bytes;
	return err->code;
}

/* A request counts when it has ended. */
static void count_end(struct lg_traffic *traffic, const struct lg_exchange *exchange, int64_t now)
{
	struct lg_broker_stats *broker = exchange->sent ? lg_traffic_broker(traffic, exchange->node) : NULL;
	struct lg_consumer *member = exchange->client->consumer;

	lg_health_note(&traffic->health[exchange->api], exchange->has_failed, now);
	if (member && exchange->api == LG_COMMIT)
		lg_health_note(&member->commits, exchange->has_failed, now);
	if (member && (exchange->api == LG_HEARTBEAT || exchange->api == LG_GROUP_HEARTBEAT))
		lg_health_note(&member->heartbeats, exchange->has_failed, now);
	if (broker) {
		traffic->load->counters.operations++;
		broker->requests++;
		broker->failed += exchange->has_failed;
	}
}

/* The load's rate is that of the workload, so each arrival also stands for its part of the unscheduled requests. */
static void count_arrival(struct lg_traffic *traffic, const struct lg_exchange *exchange, int64_t now)
{
	struct lg_source *source = exchange->source;
	int64_t latency = now - exchange->intended;
	int32_t n;

	source->quickest = source->served++ > 0 ? MIN(source->quickest, latency) : latency;
	source->served_at = now;
	if (source->class)
		kh_record(&source->latency, latency);
	traffic->credit += 1 / traffic->sources[traffic->nsources - 1].until;
	n = (int32_t)MIN(traffic->credit + 1e-6, INT32_MAX);
	traffic->credit -= (double)n;
	lg_load_respond(traffic->load, exchange->intended, exchange->sent, now, n);
}

static void count_response(struct lg_traffic *traffic, const struct lg_exchange *exchange, size_t bytes, int64_t now)
{
	struct lg_broker_stats *broker = lg_traffic_broker(traffic, exchange->node);

	count_end(traffic, exchange, now);
	kh_record(&traffic->by_api[exchange->api], now - exchange->intended);
	if (broker)
		broker->bytes_out += (int64_t)(sizeof(uint32_t) + bytes);
	if (broker && exchange->wait_ms == 0)
		kh_record(&broker->latency, now - exchange->intended);
	if (exchange->source)
		count_arrival(traffic, exchange, now);
}

/* ---- responses and failures ---- */

static int32_t throttle_ms(enum lg_api api, const void *response)
{
	if (api == LG_PRODUCE)
		return ((const struct kw_ProduceResponse *)response)->throttleTimeMs;
	if (api == LG_FETCH)
		return ((const struct kw_FetchResponse *)response)->throttleTimeMs;
	return kc_throttle_ms(lg_api_keys[api], response);
}

int lg_traffic_take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		    struct kt_err *err)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	const void *response = lg_exchange_decode(exchange, frame, &traffic->scratch, err);

	if (!response)
		return err->code;
	exchange->throttle_ms = throttle_ms(exchange->api, response);
	traffic->throttled |= exchange->throttle_ms > 0;
	if (traffic->load)
		lg_load_throttled(traffic->load, exchange->node, exchange->throttle_ms);
	if (exchange->type->take(traffic, exchange, response, now, err) && err->code != KT_EPEER)
		return err->code;
	if (lg_traffic_counts(traffic))
		count_response(traffic, exchange, frame.n, now);
	return err->code;
}

/* A response that cannot be decoded is no sign of unavailability, so allowing retriable errors does not cover it. */
static void count_failure(struct lg_traffic *traffic, const struct kt_err *cause)
{
	bool is_unavailable = kc_is_connection_error(cause->code) || cause->code == KT_ETIMEOUT;
	char text[LG_OUTCOME_TEXT];

	lg_load_outcome(traffic->load, NULL, is_unavailable ? RD_KAFKA_RESP_ERR__TRANSPORT : RD_KAFKA_RESP_ERR__BAD_MSG,
			false, kt_err_line(cause, text, sizeof text));
}

void lg_traffic_fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	bool was_backlogged = cause && cause->code == KT_ELIMIT && !exchange->sent;

	exchange->has_failed = true;
	if (exchange->type->fail)
		exchange->type->fail(traffic, exchange, cause);
	if (cause)
		traffic->trouble = *cause;
	if (cause && exchange->sent)
		lg_traffic_ops.suspect(feed, exchange->node);
	if (!lg_traffic_counts(traffic) || (!cause && exchange->api == LG_FETCH))
		return;
	count_end(traffic, exchange, lg_now());
	traffic->abandoned += !cause && !exchange->is_background && exchange->api != LG_PRODUCE;
	if (cause && !was_backlogged)
		count_failure(traffic, cause);
}
