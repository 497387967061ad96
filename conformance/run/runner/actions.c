#include "conformance/run/runner/actions.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/notice.h"
#include "conformance/base/vars.h"
#include "conformance/run/runner/attempt.h"
#include "conformance/run/runner/baseline.h"
#include "conformance/run/runner/crash.h"

/* The run stops after so many crashes of a broker that it has not started. */
enum { MAX_CRASHES = 25 };

/* ---- the broker ---- */

static bool revive(struct cf_runner *runner, const struct cf_sched_action *action)
{
	struct kt_err err = {0};

	cf_crash_watch_clear_stop(runner->target->limits->crash_watch);
	if (++runner->crashes >= MAX_CRASHES && !runner->target->is_own)
		kt_fail(&err, KT_ELIMIT, "a broker has crashed or stopped responding %d times", runner->crashes);
	else if (cf_recover(runner->target, runner->stop, &err) == 0)
		cf_may_risk_crash(runner->target, &err);
	/* An interrupt cuts the wait short, which says nothing about another broker. */
	if (err.code && !(action->is_for_peer && *runner->stop))
		snprintf(runner->stopped, sizeof runner->stopped, "The run stopped: %s.", err.text);
	cf_cleanup_renew(runner->target->limits);
	return err.code == KT_OK;
}

static bool restart(struct cf_runner *runner)
{
	struct kt_err err = {0};

	runner->crashes++;
	if (cf_restart_hung(runner->target, &err) && !*runner->stop)
		snprintf(runner->stopped, sizeof runner->stopped,
			 "The broker no longer served basic requests, and could not be restarted: %s.", err.text);
	return err.code == KT_OK;
}

void cf_explain_lost_broker(struct cf_runner *runner, const struct cf_scheduler *sched)
{
	json_t *suspects = json_array(), *why = json_string(runner->stopped);
	const struct cf_attempt_log *culprit = NULL;

	for (const struct cf_unit *unit = sched->units; unit < sched->units + sched->count; unit++) {
		const struct cf_attempt_log *log = cf_log_of(unit->last);

		if (!log || unit->broker_epoch + 1 != sched->broker_epoch || cf_is_crash_finding(unit) ||
		    !(log->result.is_lost || log->result.is_down))
			continue;
		json_array_append_new(suspects,
				      json_pack("{s:s, s:O*}", "id", cf_text(log->row, "id"), "request", log->request));
		if (cf_is_sole_cause(unit) || log->result.restart_fault)
			culprit = log;
	}
	if (culprit)
		cf_note_culprit(culprit->row, culprit->request, runner->stopped, sizeof runner->stopped);
	else
		cf_note_suspects(suspects, runner->stopped, sizeof runner->stopped);
	size_t used = strlen(runner->stopped);

	snprintf(runner->stopped + used, sizeof runner->stopped - used, " %s", json_string_value(why));
	json_decref(suspects);
	json_decref(why);
}

/* ---- requests that do not work ---- */

static struct cf_break complete_break(const struct cf_runner *runner, const struct cf_scheduler *sched,
				      const struct cf_sched_action *action)
{
	struct cf_break entry = action->request;

	cf_unit_id(sched, action->unit, entry.cause);
	entry.is_known = cf_conclude(sched, action->unit).is_known;
	entry.baseline_has_way = cf_baseline_case(runner->baseline, entry.cause)->has_broken_api;
	return entry;
}

static void add_break(const struct cf_runner *runner, const struct cf_scheduler *sched,
		      const struct cf_sched_action *action)
{
	struct cf_break entry = complete_break(runner, sched, action);

	for (; entry.request.version >= action->lowest_version; entry.request.version--)
		cf_break_add(runner->target->limits, &entry);
}

static void set_ceiling(const struct cf_runner *runner, const struct cf_scheduler *sched,
			const struct cf_sched_action *action)
{
	struct cf_break entry = complete_break(runner, sched, action);

	cf_broken_set_ceiling(runner->target->limits, entry.request.api,
			      (struct cf_ceiling){entry.request.version, entry.is_known && !entry.baseline_has_way});
}

/* ---- the user ---- */

static void announce(json_t *row)
{
	fprintf(cf_notice(), "conformance run: checking a bug that may stop clients: %s: ", cf_text(row, "id"));
	kt_put_clean(stderr, cf_text(row, "reason"));
	fputc('\n', stderr);
}

static void give_up(struct cf_runner *runner, const struct cf_attempt_log *log)
{
	json_t *row = log->row, *rejection = cf_rule_rejection(row);
	char error[400];

	if (log->result.is_rule_rejection) {
		const char *detail = cf_text(cf_at(rejection, "recordErrors[0]"), "batchIndexErrorMessage");

		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: the broker rejects a plain text record with %s%s%.300s. If a record "
			 "validator does that, exempt the topics %s* from it, or test the validator with --policy.",
			 cf_error_text(rejection, error, sizeof error), *detail ? "; " : "", detail,
			 runner->target->profile->topicPrefix);
	} else if (cf_is_topic_limit(log->topic_error) && cf_row_verdict(row) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested, because no topic can be created (%s). Meet the cluster's topic policy "
			 "with --topic-config, --topic-prefix or --replication-factor.",
			 cf_text(row, "reason"));
	} else if (cf_row_kind(row) == CF_KIND_MISSING_ACL) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: %s. Set --topic-prefix to a prefix that your ACLs allow, or grant "
			 "the ACLs that --dry-run lists.",
			 cf_text(row, "reason"));
	} else {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "The initial sanity check (create, write and read a topic) could not run, so the run stopped; "
			 "use --skip 'sanity.*' to run the other cases.");
	}
	kt_clean(runner->stopped);
}

bool cf_action_run(struct cf_runner *runner, const struct cf_scheduler *sched, const struct cf_sched_action *action)
{
	const struct cf_attempt_log *log = cf_log_of(sched->units[action->unit].last);

	switch (action->command) {
	case CF_DO_PING:
		return cf_target_is_alive(runner->target);
	case CF_DO_REVIVE:
		return revive(runner, action);
	case CF_DO_RESTART:
		return restart(runner);
	case CF_DO_ADD_BREAK:
		add_break(runner, sched, action);
		break;
	case CF_DO_SET_CEILING:
		set_ceiling(runner, sched, action);
		break;
	case CF_DO_RECALIBRATE:
		if (runner->on_other_way)
			runner->on_other_way(runner->arg);
		break;
	case CF_DO_ANNOUNCE:
		announce(log->row);
		break;
	case CF_DO_GIVE_UP:
		give_up(runner, log);
		break;
	default:
		break;
	}
	return true;
}
