#include "loadgen/measure/ramp.h"

#include <math.h>
#include <sys/param.h>

enum { PERCENTILE = 99, DEFAULT_LIMIT_MS = 100 };

#define LONGEST_SECONDS 1e9 /* keeps a ramp by number of records within the range of times */

void lg_ramp_init(struct lg_ramp *ramp, const struct lg_phase *phase)
{
	double limit_ms = phase->latency_limit_ms > 0 ? phase->latency_limit_ms : DEFAULT_LIMIT_MS;
	struct lg_schedule schedule;

	*ramp = (struct lg_ramp){.from = phase->rate.from, .to = phase->rate.to, .limit = llround(limit_ms * 1e6)};
	if (ramp->from != ramp->to && phase->acks != 0 && lg_schedule_init(&schedule, &phase->rate, 0, NULL) == 0)
		ramp->slice_length = llround(fmin(schedule.seconds, LONGEST_SECONDS) * 1e9 / LG_RAMP_SLICES);
}

static struct lg_ramp_slice *slice_at(struct lg_ramp *ramp, int64_t due)
{
	return &ramp->slices[MIN(MAX(due, 0) / ramp->slice_length, LG_RAMP_SLICES - 1)];
}

void lg_ramp_ack(struct lg_ramp *ramp, int64_t due, int64_t acked, int32_t records)
{
	struct lg_ramp_slice *slice;

	if (ramp->slice_length == 0)
		return;
	slice = slice_at(ramp, due);
	slice->records += records;
	slice->acked += records;
	slice->in_time += acked - due <= ramp->limit ? records : 0;
	slice->last_ack = MAX(slice->last_ack, acked);
}

void lg_ramp_fail(struct lg_ramp *ramp, int64_t due, int32_t records)
{
	if (ramp->slice_length > 0)
		slice_at(ramp, due)->records += records;
}

struct lg_ramp_result lg_ramp_result(const struct lg_ramp *ramp)
{
	struct lg_ramp_result result = {0};
	int64_t previous_ack = 0;
	double fastest = 0;

	for (int i = 0; i < LG_RAMP_SLICES; i++) {
		const struct lg_ramp_slice *slice = &ramp->slices[i];
		double requested = ramp->from + (ramp->to - ramp->from) * (i + 0.5) / LG_RAMP_SLICES;
		double seconds = (double)MAX(slice->last_ack - previous_ack, 1) / 1e9;
		bool met_limit = slice->in_time * 100 >= slice->records * PERCENTILE;

		if (slice->records == 0)
			continue;
		if (met_limit)
			result.highest_rate =
				fmax(result.highest_rate, fmin(requested, (double)slice->acked / seconds));
		if (requested > fastest)
			result.is_top = met_limit;
		fastest = fmax(fastest, requested);
		previous_ack = MAX(previous_ack, slice->last_ack);
	}
	return result;
}
