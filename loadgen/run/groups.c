#include "loadgen/run/groups.h"

#include <inttypes.h>
#include <string.h>

#include "loadgen/measure/hist_json.h"
#include "loadgen/run/members.h"
#include "loadgen/run/print.h"

static const struct {
	const char *name, *unit, *violation;
} counts[] = {
#define LG_X(symbol, name, unit, violation) {name, unit, violation},
	LG_GROUP_COUNTS(LG_X)
#undef LG_X
};

static const char *const change_names[] = {"join", "leave", "kill", "freeze"};

/* ---- running ---- */

static int check_target(const struct lg_plan *plan, const char *topic, struct kt_err *err)
{
	struct lg_cleanup cleanup = {0};

	for (int i = 0; i < plan->nphases; i++)
		if (strcmp(plan->phases[i].topic, topic) == 0)
			return kt_fail(err, KT_EUSAGE,
				       "cannot copy records to topic %s, because phase %s also produces to that topic",
				       topic, plan->phases[i].name);
	lg_cleanup_update(&cleanup, plan, topic);
	if (cleanup.compacts)
		return kt_fail(
			err, KT_EUSAGE,
			"cannot copy records to topic %s: the topic is compacted, so the copies could not be verified",
			topic);
	return 0;
}

int lg_groups_prepare(struct lg_run *run, int phase, const struct lg_range *before, struct kt_err *err)
{
	struct lg_run_phase *at = &run->phases[phase];

	for (int role = 0; role < LG_GROUP_ROLES && !err->code; role++) {
		const struct lg_group_spec *spec = &at->load.phase->groups[role];

		if (spec->members == 0)
			continue;
		if (!run->plan->verify)
			return kt_fail(err, KT_EUSAGE,
				       "the \"%s\" consumers of phase %s need verification, which is turned off; "
				       "remove --no-verify, or remove \"verify\": false from the scenario file",
				       lg_group_role_names[role], at->load.phase->name);
		if (role != LG_COPY || check_target(run->plan, spec->to, err) == 0)
			lg_consumer_group_new(&at->load, (enum lg_group_role)role, before, &at->groups[role], err);
	}
	return err->code;
}

void lg_groups_start(struct lg_run_phase *phase)
{
	for (int role = 0; role < LG_GROUP_ROLES; role++)
		if (phase->groups[role])
			lg_consumer_group_start(phase->groups[role]);
}

void lg_groups_finish(struct lg_run_phase *phase)
{
	struct kt_err blocked = {.code = KT_ETIMEOUT,
				 .text = "the producer gave up, and may have left a transaction open"};

	for (int role = 0; role < LG_GROUP_ROLES; role++) {
		if (phase->groups[role] && phase->load.gave_up && phase->load.phase->transaction > 0)
			lg_history_fail(&phase->groups[role]->history, &blocked);
		if (phase->groups[role])
			lg_consumer_group_drain(phase->groups[role]);
	}
	for (int role = 0; role < LG_GROUP_ROLES; role++)
		if (phase->groups[role])
			lg_consumer_group_join(phase->groups[role]);
}

static bool may_be_compacted(const struct lg_run *run, const char *topic)
{
	for (int t = 0; t < run->ntopics; t++)
		if (strcmp(run->topics[t].name, topic) == 0)
			return run->topics[t].cleanup.compacts || !run->topics[t].cleanup.described;
	return true;
}

void lg_groups_check(struct lg_run *run)
{
	for (int i = 0; i < run->plan->nphases; i++) {
		const struct lg_phase *phase = &run->plan->phases[i];

		for (int role = 0; role < LG_GROUP_ROLES; role++) {
			struct lg_consumer_group *group = run->phases[i].groups[role];
			struct kt_err err = {0};

			if (!group || (!group->started && !group->history.failure.code))
				continue;
			if (lg_consumer_group_check(group, may_be_compacted(run, phase->topic), &err))
				lg_run_doubt(run, "cannot verify the \"%s\" consumers of phase %s: %s",
					     lg_group_role_names[role], phase->name, err.text);
			kt_err_init(&err);
			if (lg_consumer_group_delete(group, &err) == 0)
				continue;
			lg_printf(stderr, "loadgen: warning: cannot delete group %s: %s; " LG_CLEANUP_HINT "\n",
				  group->id, err.text);
			run->lease.has_leftovers = true;
		}
	}
}

/* ---- results ---- */

int64_t lg_groups_violations(const struct lg_run_phase *phase, json_t *lines)
{
	int64_t sum = 0;

	for (int role = 0; role < LG_GROUP_ROLES; role++) {
		for (int i = 0; phase->groups[role] && i < LG_G_COUNTS; i++) {
			const struct lg_history *history = &phase->groups[role]->history;
			int64_t n = counts[i].violation ? history->counts[i] : 0;

			sum += n;
			if (n > 0 && lines)
				json_array_append_new(
					lines, json_sprintf("%s, %s: %" PRId64 " %s%s %s (%s%s)",
							    phase->load.phase->name, lg_group_role_names[role], n,
							    counts[i].unit, n == 1 ? "" : "s", counts[i].violation,
							    n == 1 ? "" : "first: ", history->examples[i]));
		}
	}
	return sum;
}

static json_t *group_json(const struct lg_consumer_group *group)
{
	const struct lg_history *history = &group->history;
	json_t *total = json_object(), *changes = json_object(), *longest = json_object();

	for (int i = 0; i < LG_G_COUNTS; i++)
		json_object_set_new(total, counts[i].name, json_integer(history->counts[i]));
	for (int i = 0; i < LG_NO_CHANGE; i++) {
		json_object_set_new(changes, change_names[i], json_integer(history->pauses[i].changes));
		json_object_set_new(longest, change_names[i], json_real((double)history->pauses[i].longest / 1e9));
	}
	return json_pack("{s:s, s:s, s:i, s:s*, s:b, s:o, s:o, s:o, s:o, s:o*, s:O, s:O*, s:I}", "id", group->id,
			 "protocol", lg_group_protocol_names[group->spec->protocol], "members", group->spec->members,
			 "to", group->spec->to, "complete", group->checked, "total", total, "changes", changes,
			 "longestPauseSeconds", longest, "pauseNs", lg_hist_json(&history->pause), "endToEndNs",
			 group->role == LG_CONSUME ? lg_hist_json(&history->latency) : NULL, "errors", history->errors,
			 "duplicatedRanges", group->duplicated, "throttledResponses", (json_int_t)group->throttled);
}

void lg_groups_put(const struct lg_run_phase *phase, json_t *result)
{
	for (int role = 0; role < LG_GROUP_ROLES; role++)
		if (phase->groups[role])
			json_object_set_new(result, lg_group_role_names[role], group_json(phase->groups[role]));
}

static void print_pauses(const json_t *group, FILE *out)
{
	const json_t *pause = json_object_get(group, "pauseNs"), *changes = json_object_get(group, "changes");
	const char *separator = "    longest pause by type of membership change: ";

	if (lg_integer(pause, "count") == 0) {
		fprintf(out, "    no partition was reassigned, so rebalances were not tested\n");
		return;
	}
	fprintf(out, "    rebalances paused the consumption of a partition %lld times: median %.2f s, longest %.2f s\n",
		lg_integer(pause, "count"), lg_number(pause, "p50") / 1e9, lg_number(pause, "max") / 1e9);
	for (int i = 0; i < LG_NO_CHANGE; i++) {
		json_int_t n = lg_integer(changes, change_names[i]);

		if (n == 0)
			continue;
		fprintf(out, "%s%s %.2f s (%lld %s%s)", separator, change_names[i],
			lg_number(json_object_get(group, "longestPauseSeconds"), change_names[i]), n, change_names[i],
			n == 1 ? "" : "s");
		separator = "; ";
	}
	if (*separator == ';')
		fputc('\n', out);
}

static void print_latency(const json_t *latency, FILE *out)
{
	if (lg_integer(latency, "count") > 0)
		fprintf(out,
			"    end-to-end latency of %lld records, in ms: "
			"p50 %.3f, p90 %.3f, p99 %.3f, p99.9 %.3f, max %.3f\n",
			lg_integer(latency, "count"), lg_number(latency, "p50") / 1e6, lg_number(latency, "p90") / 1e6,
			lg_number(latency, "p99") / 1e6, lg_number(latency, "p99.9") / 1e6,
			lg_number(latency, "max") / 1e6);
	else if (latency)
		fprintf(out,
			"    end-to-end latency was not measured: no record was sent after the group had joined\n");
}

static void print_group(const json_t *group, int role, FILE *out)
{
	const json_t *total = json_object_get(group, "total");
	json_int_t n[LG_G_COUNTS];

	for (int i = 0; i < LG_G_COUNTS; i++)
		n[i] = lg_integer(total, counts[i].name);
	lg_printf(out, "  %-12s %s%s%smembers %lld, %s protocol%s\n", lg_group_role_names[role],
		  role == LG_COPY ? "to " : "", lg_string(group, "to"), role == LG_COPY ? ", " : "",
		  lg_integer(group, "members"), lg_string(group, "protocol"),
		  json_is_true(json_object_get(group, "complete"))
			  ? ""
			  : "; the final check did not finish, so the counts below may be incomplete");
	fprintf(out,
		"    processed %lld, skipped %lld, reprocessed before commit %lld (allowed), "
		"reprocessed after commit %lld\n",
		n[LG_G_PROCESSED], n[LG_G_SKIPPED], n[LG_G_REPROCESSED], n[LG_G_REPROCESSED_COMMITTED]);
	fprintf(out, "    commits %lld, committed offset rewinds %lld, stalled partitions %lld\n", n[LG_G_COMMITS],
		n[LG_G_WENT_BACK], n[LG_G_STALLED]);
	if (role == LG_COPY)
		fprintf(out,
			"    copied %lld, missing %lld, duplicated %lld, reordered %lld; aborted transactions %lld\n",
			n[LG_G_COPIED], n[LG_G_COPY_MISSING], n[LG_G_COPY_DUPLICATED], n[LG_G_COPY_REORDERED],
			n[LG_G_ABORTS]);
	print_latency(json_object_get(group, "endToEndNs"), out);
	print_pauses(group, out);
}

void lg_groups_print(const json_t *phase, FILE *out)
{
	for (int role = 0; role < LG_GROUP_ROLES; role++)
		if (json_object_get(phase, lg_group_role_names[role]))
			print_group(json_object_get(phase, lg_group_role_names[role]), role, out);
}
