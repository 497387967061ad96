#include "loadgen/run/headline.h"

#include <stdlib.h>
#include <string.h>

#include "loadgen/run/members.h"
#include "loadgen/run/print.h"
#include "loadgen/run/step_effect.h"
#include "loadgen/run/upgrade.h"
#include "loadgen/workload/group_spec.h"

static json_int_t count_throttled(const json_t *phase)
{
	return lg_integer(json_object_get(phase, "records"), "throttledResponses");
}

static void report_ramp(const char *name, const char *unit, const json_t *ramp, FILE *out)
{
	double rate = lg_number(ramp, "highestRate"), limit = lg_number(ramp, "latencyLimitMs");

	if (rate > 0)
		lg_printf(out, "; phase %s sustained up to %.0f %s/s with a p99 response time within %g ms%s", name,
			  rate, unit, limit,
			  json_is_true(json_object_get(ramp, "isTop")) ? ", where its ramp ended" : "");
	else
		lg_printf(out, "; no rate of phase %s had a p99 response time within %g ms (see --latency-limit)", name,
			  limit);
}

static void report_rate(const json_t *phase, FILE *out)
{
	const json_t *rates = json_object_get(phase, "perSecond"), *ramp = json_object_get(phase, "ramp");
	const char *name = lg_string(phase, "name");
	bool has_workload = json_object_get(phase, "workload");
	double asked = (lg_number(rates, "askedFrom") + lg_number(rates, "askedTo")) / 2;

	/* A quota allows a burst before it throttles, so a ramp passes rates that it could not keep. */
	if (ramp && count_throttled(phase) == 0)
		report_ramp(name, has_workload ? "requests" : "records", ramp, out);
	else if (!ramp && has_workload && json_is_true(json_object_get(phase, "rateMissed")))
		lg_printf(out, "; phase %s missed the requested rate: %.0f of %.0f requests/s got a response", name,
			  lg_number(rates, "responses"), asked);
	else if (!ramp && json_is_true(json_object_get(phase, "rateMissed")))
		lg_printf(out, "; phase %s missed the requested rate: %.0f of %.0f records/s were %s", name,
			  lg_number(rates, "acked"), asked,
			  lg_integer(phase, "acks") != 0 ? "acknowledged" : "written");
}

static void report_backlog(const json_t *phase, FILE *out)
{
	json_int_t backlogged = lg_integer(json_object_get(phase, "records"), "timedOutInBacklog");

	if (backlogged > 0)
		lg_printf(out, "; %lld records of phase %s timed out while they waited behind earlier ones", backlogged,
			  lg_string(phase, "name"));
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

/* What the phase's settings allow, so that it is no violation. */
static void report_allowed(const json_t *phase, FILE *out)
{
	const json_t *records = json_object_get(phase, "records");
	json_int_t duplicated = lg_integer(json_object_get(phase, "total"), "duplicated");
	double failed =
		lg_number(records, "failed") + lg_number(records, "unknown") - lg_number(records, "timedOutInBacklog");
	const char *name = lg_string(phase, "name");

	if (lg_number(phase, "unavailableSeconds") > 0)
		lg_printf(out, "; writes of phase %s were unavailable for %.1f s", name,
			  lg_number(phase, "unavailableSeconds"));
	if (failed > 0)
		lg_printf(out, "; allowed errors hit %.0f of the records of phase %s", failed, name);
	if (duplicated > 0)
		lg_printf(out, "; retries duplicated %lld of the records of phase %s", duplicated, name);
}

static void report_quota(const json_t *phase, FILE *out)
{
	if (count_throttled(phase) > 0)
		lg_printf(out, "; a quota throttled %lld of the responses in phase %s%s", count_throttled(phase),
			  lg_string(phase, "name"),
			  json_object_get(phase, "ramp") ? ", so its ramp does not show the broker's highest rate"
							 : "");
}

/* Such a quota delays the consumers, and with them the end-to-end latency. */
static void report_consumer_quota(const json_t *result, FILE *out)
{
	json_int_t throttled = lg_integer(json_object_get(result, "reader"), "throttledResponses");
	const json_t *phase;
	size_t i;

	json_array_foreach (json_object_get(result, "phases"), i, phase)
		for (int role = 0; role < LG_GROUP_ROLES; role++)
			throttled +=
				lg_integer(json_object_get(phase, lg_group_role_names[role]), "throttledResponses");
	if (throttled > 0)
		fprintf(out,
			"; a quota throttled %lld of the responses to consumers, which adds to the end-to-end latency",
			throttled);
}

static void report_codec(const json_t *result, const json_t *phase, FILE *out)
{
	const char *name = lg_string(phase, "name"), *codec = lg_string(phase, "codec");
	const char *dropped = lg_string(phase, "droppedCodec");
	const json_t *compressed = json_object_get(json_object_get(phase, "records"), "storedCompressed");

	if (*dropped && (lg_integer(result, "violations") > 0 || !strstr(lg_string(result, "doubt"), dropped)))
		lg_printf(out, "; phase %s sent uncompressed batches, because %s", name, dropped);
	else if (strcmp(codec, "none") != 0 && lg_integer(json_object_get(phase, "total"), "read") > 0 && compressed &&
		 json_integer_value(compressed) == 0)
		lg_printf(out, "; phase %s requested %s, but its records are stored uncompressed (%s)", name, codec,
			  strcmp(lg_string(phase, "engine"), "wire") == 0
				  ? "see the topic's compression.type"
				  : "librdkafka compresses only batches that shrink; see also the topic's "
				    "compression.type");
}

static void report_missed_classes(const json_t *phase, FILE *out)
{
	const json_t *missed = json_object_get(json_object_get(phase, "workload"), "missed"), *name;
	size_t i;

	json_array_foreach (missed, i, name)
		lg_printf(out, "%s%s", i == 0 ? "; " : ", ", json_is_string(name) ? json_string_value(name) : "");
	if (json_array_size(missed) > 0)
		lg_printf(out, " of phase %s missed the requested rate", lg_string(phase, "name"));
}

static void report_unavailable_consumers(const json_t *phase, FILE *out)
{
	const json_t *consumers, *worst = NULL;
	size_t i, affected = 0;

	json_array_foreach (json_object_get(json_object_get(phase, "workload"), "consumers"), i, consumers) {
		affected += lg_number(consumers, "unavailableSeconds") > 0;
		if (lg_number(consumers, "unavailableSeconds") > lg_number(worst, "unavailableSeconds"))
			worst = consumers;
	}
	if (worst)
		lg_printf(out, "; reads of %s in phase %s were unavailable for %.1f s", lg_string(worst, "name"),
			  lg_string(phase, "name"), lg_number(worst, "unavailableSeconds"));
	if (affected > 1)
		fprintf(out, " (the longest of %zu classes)", affected);
}

static void report_lost_with_leader(const json_t *phase, FILE *out)
{
	json_int_t lost = lg_integer(json_object_get(phase, "workload"), "lostWithLeader");

	if (lost > 0)
		lg_printf(out, "; leader changes lost %lld of the records that phase %s wrote with acks=1", lost,
			  lg_string(phase, "name"));
}

static void report_added_headers(const json_t *result, FILE *out)
{
	const char *name;
	json_t *records;

	json_object_foreach (json_object_get(json_object_get(result, "finalRead"), "addedHeaders"), name, records)
		lg_printf(out, "; the header \"%s\" was added to %lld of the records", name,
			  json_integer_value(records));
}

static void report_ok(const json_t *result, FILE *out)
{
	bool was_verified = json_object_get(result, "finalRead");
	const json_t *phase;
	size_t i;

	fprintf(out, "ok%s", was_verified ? "" : " (records were not verified)");
	json_array_foreach (json_object_get(result, "phases"), i, phase) {
		report_rate(phase, out);
		if (lg_integer(phase, "acks") == 0)
			report_unacknowledged(phase, out);
		else if (was_verified && !json_object_get(phase, "workload"))
			report_order(phase, out);
		report_allowed(phase, out);
	}
	lg_upgrade_qualify(result, out);
	lg_steps_qualify(result, out);
}

void lg_headline_put(json_t *result)
{
	json_int_t violations = lg_integer(result, "violations");
	const json_t *phase;
	char *text = NULL;
	size_t i, size;
	FILE *out = open_memstream(&text, &size);

	if (!out)
		return;
	if (violations > 0)
		fprintf(out, "FAILED: %lld violation%s", violations, violations == 1 ? "" : "s");
	else if (*lg_string(result, "doubt"))
		lg_printf(out, "inconclusive: %s", lg_string(result, "doubt"));
	else
		report_ok(result, out);
	/* These qualify the figures, whatever the verdict. */
	json_array_foreach (json_object_get(result, "phases"), i, phase) {
		report_missed_classes(phase, out);
		report_unavailable_consumers(phase, out);
		report_lost_with_leader(phase, out);
		report_backlog(phase, out);
		report_quota(phase, out);
		report_codec(result, phase, out);
	}
	report_consumer_quota(result, out);
	report_added_headers(result, out);
	fclose(out);
	json_object_set_new(result, "headline", json_string(text));
	free(text);
}
