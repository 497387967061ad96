#include "loadgen/measure/load.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "loadgen/workload/clock.h"

#define DRAIN_SECONDS 4.0
/* The last step may have restarted a broker, and librdkafka waits up to 10 s before it connects again. */
#define RECONNECT_DRAIN_SECONDS 15.0

int lg_load_init(struct lg_load *load, const struct lg_plan *plan, uint32_t number, uint64_t run,
		 int32_t npartitions, struct kt_err *err)
{
	int rc;

	memset(load, 0, sizeof *load);
	load->plan = plan;
	load->phase = &plan->phases[number];
	load->number = number;
	load->run = run;
	load->seed = plan->seed + number + ((uint64_t)plan->worker.index << 32);
	load->topic = lg_topic_id(load->phase->topic);
	load->timeline = json_array();
	load->npartitions = npartitions;
	load->wall_offset = lg_wall() - lg_now();
	pthread_mutex_init(&load->lock, NULL);
	lg_outcomes_init(&load->outcomes);
	lg_ramp_init(&load->ramp, load->phase);
	rc = lg_meter_init(&load->meter, err);
	if (rc == 0 && !lg_outages_init(&load->outages, npartitions))
		rc = kt_fail(err, KT_ENOMEM, "out of memory");
	if (rc == 0)
		rc = lg_ledger_new(npartitions, &load->ledger, err);
	if (rc == 0)
		lg_ledger_expect(load->ledger, load->phase->transaction > 0, load->phase->random_readers > 0);
	return rc;
}

void lg_load_fini(struct lg_load *load)
{
	lg_ledger_free(load->ledger);
	free(load->journal.v);
	lg_outages_fini(&load->outages);
	json_decref(load->timeline);
	lg_meter_fini(&load->meter);
	lg_outcomes_fini(&load->outcomes);
	pthread_mutex_destroy(&load->lock);
}

void lg_load_stamp(const struct lg_load *load, int32_t partition, int64_t sequence, int64_t intended,
		   struct lg_stamp *stamp)
{
	*stamp = (struct lg_stamp){
		.run = load->run, .producer = load->number | (uint32_t)load->plan->worker.index << 16,
		.topic = load->slots ? load->slots[partition].topic_id : load->topic,
		.partition = lg_load_partition(load, partition), .sequence = sequence,
		.intended = intended + load->wall_offset,
		.seed = lg_payload_seed(load->seed, partition, sequence),
	};
}

enum lg_payload_state lg_load_check_record(const struct lg_load *load, const struct lg_received *received,
					   struct lg_stamp *stamp)
{
	char damage[LG_DAMAGE_TEXT];
	enum lg_payload_state state = lg_record_check(received, load->run, stamp, damage);
	struct lg_stamp own;

	lg_load_stamp(load, 0, 0, 0, &own);
	return state == LG_PAYLOAD_INTACT && stamp->producer != own.producer ? LG_PAYLOAD_FOREIGN : state;
}

static bool is_payload(const struct lg_illegal *illegal)
{
	return strcmp(illegal->name, "invalid-payload") == 0;
}

void lg_load_spoil(struct lg_load *load, const struct lg_illegal *illegal, struct lg_draft *draft)
{
	const struct kp_samples *invalid = &load->phase->shape.invalid;

	if (is_payload(illegal))
		draft->invalid = invalid->v[load->invalid_sent++ % invalid->n];
	illegal->spoil_record(draft);
	lg_draft_seal(draft);
}

void lg_load_note_accepted(struct lg_load *load, const struct lg_illegal *illegal, size_t turn)
{
	size_t payload, i = 0;

	if (!is_payload(illegal) || lg_allowed_has(&load->phase->allowed, 0))
		return;
	payload = turn % load->phase->shape.invalid.n;
	pthread_mutex_lock(&load->lock);
	while (i < load->naccepted && load->accepted[i] != payload)
		i++;
	if (i == load->naccepted && i < LG_NAMED_PAYLOADS)
		load->accepted[load->naccepted++] = payload;
	pthread_mutex_unlock(&load->lock);
}

const struct lg_illegal *lg_load_untried(struct lg_load *load)
{
	for (int i = 0; i < load->phase->illegal.n; i++) {
		const struct lg_illegal *illegal = load->phase->illegal.v[i].illegal;

		if (!lg_outcomes_rejected(&load->outcomes, illegal) ||
		    (is_payload(illegal) && load->invalid_sent < load->phase->shape.invalid.n))
			return illegal;
	}
	return NULL;
}

/* The generator's own lateness is no unavailability of the broker. */
static int64_t waiting_since(const struct lg_span *span)
{
	return span->held || span->sent <= 0 ? span->intended : span->sent;
}

void lg_load_discard(struct lg_load *load, const struct lg_span *span, enum lg_fate fate)
{
	_Atomic int64_t *counters[LG_NFATES] = {
		[LG_REFUSED] = &load->counters.refused,
		[LG_REFUSED_WITH_BATCH] = &load->counters.refused_with_batch,
		[LG_FAILED] = &load->counters.failed,
		[LG_UNKNOWN] = &load->counters.unknown,
		[LG_NOT_SENT] = &load->counters.not_sent,
	};

	lg_ledger_settle(load->ledger, span->partition, span->first, span->n, fate);
	*counters[fate] += span->n;
	if (fate == LG_REFUSED || fate == LG_REFUSED_WITH_BATCH || lg_stopped())
		return;
	pthread_mutex_lock(&load->lock);
	lg_ramp_fail(&load->ramp, span->intended - load->started, span->n);
	pthread_mutex_unlock(&load->lock);
}

bool lg_load_excuse(struct lg_load *load, const struct lg_span *span, enum lg_fate fate)
{
	int64_t now = lg_now(), since = waiting_since(span), throttled_until = load->throttled_until;
	bool was_queued;

	pthread_mutex_lock(&load->lock);
	was_queued = lg_outages_was_queued(&load->outages, span->partition, since, now);
	/* Any broker's throttle can fill the client's queue, but only the leader's delays a record that is in it. */
	if (fate != LG_NOT_SENT)
		throttled_until = lg_outages_throttled_until(&load->outages, span->partition, throttled_until);
	pthread_mutex_unlock(&load->lock);
	if (!was_queued && throttled_until <= since + (now - since) / 2)
		return false;
	if (!was_queued)
		load->timed_out_throttled = true;
	load->counters.backlogged += span->n;
	lg_load_discard(load, span, fate);
	return true;
}

void lg_load_settle(struct lg_load *load, const struct lg_span *span, enum lg_fate fate)
{
	lg_load_discard(load, span, fate);
	if (fate != LG_REFUSED && fate != LG_REFUSED_WITH_BATCH && !lg_stopped())
		lg_load_stalled(load, span->partition, waiting_since(span));
}

void lg_load_stalled(struct lg_load *load, int32_t partition, int64_t since)
{
	pthread_mutex_lock(&load->lock);
	lg_outages_fail(&load->outages, partition, since);
	pthread_mutex_unlock(&load->lock);
}

static void note_progress(struct lg_load *load, const struct lg_span *span, int64_t now)
{
	lg_meter_acked(&load->meter, span->intended, span->sent, now, span->requests > 0 ? span->requests : span->n);
	load->last_acked = now;
	load->last_acked_due = MAX(load->last_acked_due, span->intended);
}

void lg_load_respond(struct lg_load *load, int64_t intended, int64_t sent, int64_t now, int32_t n)
{
	note_progress(load, &(struct lg_span){.n = 1, .intended = intended, .sent = sent}, now);
	load->responses += n;
	if (load->ramp.slice_length == 0)
		return;
	pthread_mutex_lock(&load->lock);
	lg_ramp_ack(&load->ramp, intended - load->started, now - load->started, n);
	pthread_mutex_unlock(&load->lock);
}

int lg_load_ack(struct lg_load *load, const struct lg_span *span, int64_t offset, int64_t now)
{
	struct lg_extent extent = {
		.sequence = span->first, .offset = MIN(MAX(offset, -LG_OFFSET_MAX), LG_OFFSET_MAX),
		.count = (uint32_t)span->n, .second = (uint32_t)((now + load->wall_offset) / LG_SECOND),
	};

	if (!load->phase->workload)
		note_progress(load, span, now);
	load->counters.acked += span->n;
	pthread_mutex_lock(&load->lock);
	lg_outages_ack(&load->outages, span->partition, span->broker, waiting_since(span), now);
	if (!load->phase->workload)
		lg_ramp_ack(&load->ramp, span->intended - load->started, now - load->started, span->n);
	pthread_mutex_unlock(&load->lock);
	if (offset != LG_NO_OFFSET && load->plan->verify)
		return lg_ledger_ack(load->ledger, span->partition, &extent) ? 0 : KT_ENOMEM;
	lg_ledger_settle(load->ledger, span->partition, span->first, span->n, LG_ACKED);
	return 0;
}

void lg_load_outcome(struct lg_load *load, const struct lg_illegal *illegal, int code, bool expected, const char *text)
{
	lg_outcomes_add(&load->outcomes, illegal, code, expected || lg_allowed_has(&load->phase->allowed, code), text);
}

void lg_load_blocked(struct lg_load *load, int64_t from, int64_t to)
{
	pthread_mutex_lock(&load->lock);
	lg_outages_add(&load->outages, from, to);
	pthread_mutex_unlock(&load->lock);
}

int64_t lg_load_throttled(struct lg_load *load, int32_t broker, int32_t ms)
{
	int64_t now, ns = MIN(ms, LG_THROTTLE_MAX_MS) * LG_MS;

	if (ms <= 0)
		return 0;
	now = lg_now();
	load->counters.throttled++;
	load->counters.throttle_ms += ms;
	load->throttled_until = MAX(load->throttled_until, now + ns);
	pthread_mutex_lock(&load->lock);
	lg_outages_throttle(&load->outages, broker, ns, now);
	pthread_mutex_unlock(&load->lock);
	return now + ns;
}

bool lg_load_close(struct lg_load *load)
{
	bool down;

	pthread_mutex_lock(&load->lock);
	load->ended = true;
	down = lg_outages_close(&load->outages, lg_now());
	pthread_mutex_unlock(&load->lock);
	return down;
}

void lg_load_transactional_id(const struct lg_load *load, char id[LG_TRANSACTIONAL_ID_SIZE])
{
	const char *given = lg_phase_property(load->plan, load->phase, "transactional.id");

	if (!given)
		snprintf(id, LG_TRANSACTIONAL_ID_SIZE, "kassay-loadgen-%016" PRIx64, load->run);
	else if (load->plan->worker.count > 0)
		snprintf(id, LG_TRANSACTIONAL_ID_SIZE, "%.250s-%d", given, load->plan->worker.index);
	else
		snprintf(id, LG_TRANSACTIONAL_ID_SIZE, "%s", given);
}

int lg_load_batch_schedule(const struct lg_load *load, struct lg_schedule *schedule, struct kt_err *err)
{
	struct lg_plan_rate rate = load->phase->rate;

	rate.from /= load->phase->batch;
	rate.to /= load->phase->batch;
	rate.count = (rate.count + load->phase->batch - 1) / load->phase->batch;
	return lg_schedule_init(schedule, &rate, load->seed, err);
}

bool lg_load_over(const struct lg_load *load, int64_t intended)
{
	double seconds = load->phase->rate.seconds;

	return (seconds > 0 && intended > load->started + (int64_t)(seconds * 1e9)) ||
	       (load->end && intended >= *load->end);
}

/* A slow broker looks like a hung one, and giving up hides the longest latencies. So there is a default only in a phase
 * that expects faults, and only in the last one, because a fault may span two phases. A limit on the
 * unavailability needs the whole outage. */
double lg_load_drain_timeout(const struct lg_load *load)
{
	const struct lg_phase *phase = load->phase;

	if (phase->drain_timeout != 0 || !phase->allowed.retriable || phase->max_unavailable >= 0 ||
	    (int)load->number + 1 != load->plan->nphases)
		return phase->drain_timeout;
	return phase->until_steps && phase->engine == LG_RDKAFKA ? RECONNECT_DRAIN_SECONDS : DRAIN_SECONDS;
}

bool lg_load_gives_up(struct lg_load *load)
{
	const struct lg_counters *counters = &load->counters;
	double timeout = lg_load_drain_timeout(load);
	int64_t now, drained;

	if (timeout == 0 || !load->started || load->gave_up)
		return load->gave_up;
	now = lg_now();
	if (!lg_load_over(load, now))
		return false;
	drained = counters->acked + counters->refused + counters->committed + counters->aborted + load->responses;
	if (!load->drained_at || drained != load->drained) {
		load->drained = drained;
		load->drained_at = now;
	}
	load->gave_up = now - load->drained_at > (int64_t)(timeout * 1e9);
	return load->gave_up;
}

bool lg_load_cancels_waits(const void *load)
{
	return lg_load_gives_up((struct lg_load *)load);
}

bool lg_load_is_abandoned(const struct lg_load *load)
{
	return lg_stopped() || load->gave_up;
}

double lg_load_rate(const struct lg_load *load, int64_t n, int64_t until)
{
	double asked = (load->phase->rate.from + load->phase->rate.to) / 2, seconds;

	if (load->counters.operations == 0)
		return 0;
	seconds = (double)(load->last_sent - load->started) / 1e9;
	if (asked > 0 && load->phase->workload)
		seconds += 1 / asked;
	else if (asked > 0)
		seconds += (double)load->counters.sent / (double)load->counters.operations / asked;
	seconds = MAX(seconds, (double)(until - load->started) / 1e9);
	return seconds > 0 ? (double)n / seconds : 0;
}

/* A client's queue can take a whole short run, so the sends are on time although the broker is far behind. The last
 * acknowledgement shows that. Its delay counts only beyond the shortest response time, which is plain latency, and
 * only if it is long enough to be more than a hiccup. In a long phase, it must also be a share of the duration, unless
 * a full queue has shown that the producer is at its limit. */
bool lg_load_missed_rate(const struct lg_load *load)
{
	const double tolerance = load->counters.held > 0 ? 0 : 0.1;
	const int64_t least_backlog = 500 * LG_MS;

	if (load->phase->rate.from + load->phase->rate.to == 0 || load->counters.acked == 0)
		return false;
	int64_t backlog = load->last_acked - load->last_acked_due - kh_percentile(&load->meter.total[LG_RESPONSE], 0);

	return backlog > least_backlog && (double)backlog > tolerance * (double)(load->last_acked_due - load->started);
}

bool lg_load_too_unavailable(const struct lg_load *load)
{
	return load->phase->max_unavailable >= 0 && (double)load->outages.total / 1e9 > load->phase->max_unavailable;
}

int64_t lg_load_end(const struct lg_load *load)
{
	return load->last_acked > load->last_sent ? load->last_acked : load->last_sent;
}

void lg_load_event(struct lg_load *load, const char *text)
{
	load->counters.events++;
	pthread_mutex_lock(&load->lock);
	snprintf(load->event, sizeof load->event, "%s", text);
	kt_clean(load->event);
	pthread_mutex_unlock(&load->lock);
}
