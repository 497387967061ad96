#include "loadgen/run/report_ok.h"

#include "loadgen/run/members.h"
#include "loadgen/run/print.h"
#include "loadgen/run/step_effect.h"
#include "loadgen/run/upgrade.h"

static void report_ramp(const char *name, const json_t *ramp, FILE *out)
{
	double rate = lg_number(ramp, "highestRate"), limit = lg_number(ramp, "latencyLimitMs");

	if (rate > 0)
		lg_printf(out, "; phase %s sustained up to %.0f records/s with a p99 response time within %g ms%s",
			  name, rate, limit,
			  json_is_true(json_object_get(ramp, "isTop")) ? ", where its ramp ended" : "");
	else
		lg_printf(out, "; no rate of phase %s had a p99 response time within %g ms (see --latency-limit)", name,
			  limit);
}

static void report_rate(const json_t *phase, FILE *out)
{
	const json_t *rates = json_object_get(phase, "perSecond"), *ramp = json_object_get(phase, "ramp");
	json_int_t backlogged = lg_integer(json_object_get(phase, "records"), "timedOutInBacklog");
	const char *name = lg_string(phase, "name");

	if (ramp)
		report_ramp(name, ramp, out);
	else if (json_is_true(json_object_get(phase, "rateMissed")))
		lg_printf(out, "; phase %s missed the requested rate: %.0f of %.0f records/s were %s", name,
			  lg_number(rates, "acked"), (lg_number(rates, "askedFrom") + lg_number(rates, "askedTo")) / 2,
			  lg_integer(phase, "acks") != 0 ? "acknowledged" : "written");
	if (backlogged > 0)
		lg_printf(out, "; %lld records of phase %s timed out while they waited behind earlier ones", backlogged,
			  name);
}

/* The connection's buffers accept records long before the broker does, so the rate says little about the broker. */
static void report_unacknowledged(const json_t *phase, FILE *out)
{
	json_int_t missing = lg_integer(json_object_get(phase, "total"), "lost");

	lg_printf(out, "; phase %s used acks=0, so the broker's rate was not measured", lg_string(phase, "name"));
	if (missing > 0)
		fprintf(out, ", and %lld of %lld records were lost or had not arrived by the final read", missing,
			lg_integer(json_object_get(phase, "records"), "sent"));
}

static void report_order(const json_t *phase, FILE *out)
{
	const json_t *guarantee = json_object_get(phase, "guarantee"),
		     *resent = json_object_get(guarantee, "resentAtMost");

	if (!json_is_true(json_object_get(guarantee, "ordered")) && (!resent || json_integer_value(resent) > 0))
		lg_printf(out,
			  "; the order in phase %s was not checked, because the client may have resent records "
			  "(to check it, set the property enable.idempotence=true)",
			  lg_string(phase, "name"));
}

void lg_report_ok(const json_t *result, FILE *out)
{
	bool was_verified = json_object_get(result, "finalRead");
	const json_t *phase;
	size_t i;

	fprintf(out, "\nok%s", was_verified ? "" : " (records were not verified)");
	json_array_foreach (json_object_get(result, "phases"), i, phase) {
		report_rate(phase, out);
		if (lg_integer(phase, "acks") == 0)
			report_unacknowledged(phase, out);
		else if (was_verified)
			report_order(phase, out);
	}
	lg_upgrade_qualify(result, out);
	lg_steps_qualify(result, out);
	fputc('\n', out);
}
