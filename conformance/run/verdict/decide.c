#include "conformance/run/verdict/decide.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/verdict/obstacles.h"
#include "conformance/run/result/result.h"
#include "conformance/suite/access.h"

struct cf_judgement cf_judgement_of(enum cf_verdict verdict, enum cf_kind kind, const char *reason)
{
	struct cf_judgement j = {.verdict = verdict, .kind = kind};

	snprintf(j.reason, sizeof j.reason, "%s", reason);
	return j;
}

/* ---- before a case ---- */

struct missing_name {
	json_t *names;
	char name[100];
};

static int find_missing(void *arg, const char *name)
{
	struct missing_name *missing = arg;

	if (!json_is_null(json_object_get(missing->names, name)))
		return 0;
	snprintf(missing->name, sizeof missing->name, "%s", name);
	return 1;
}

/* A setting that switches something on, such as a protocol, is a feature, which a broker need not offer. It may be on
 * if an ACL hides it. Periodic tasks are slow by default. */
static bool is_limiting_setting(const struct cf_target *target, const char *need)
{
	struct cf_setting_need setting;

	return cf_need_setting(need, &setting) && fnmatch("*.version", setting.name, 0) != 0 &&
	       (target->settings_denied || fnmatch("*.enable", setting.name, 0) != 0) &&
	       fnmatch(CF_CHECK_INTERVALS, setting.name, 0) != 0 &&
	       strcmp(setting.name, "group.coordinator.rebalance.protocols") != 0;
}

/* A capability whose probe failed may well be present. */
static struct cf_judgement without(const struct cf_target *target, const char *need, const char *why)
{
	enum cf_capability capability = cf_capability_find(need);
	struct cf_judgement j = cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_CAPABILITY, why);
	int api, version, min, max;

	if (capability < CF_NCAPABILITIES && target->can[capability].uncertain)
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, why);
	if (cf_need_api(need, &api, &version) && cf_target_lists(target->apis, api, &min, &max)) {
		j.kind = CF_KIND_MISSING_VERSION;
		need = kw_api_name(api);
	}
	j.is_limited = is_limiting_setting(target, need);
	snprintf(j.field, sizeof j.field, "%s", need);
	return j;
}

/* With KAFKA-17584, a change of any log default resets the retention of all topics that inherit it to seven days. */
static bool may_shorten_retention(const struct cf_case *cas, const struct cf_target *target)
{
	static const char *const safe[] = {"setting:retention.ms>=0", "setting:retention.ms<=604800000",
					   "setting:log.retention.hours>=0", "setting:log.retention.hours<=168"};
	char why[500];

	if (!(cas->family_flags & CF_FAMILY_NEEDS_RETENTION) || !cf_case_changes_cluster(cas))
		return false;
	for (size_t i = 0; i < sizeof safe / sizeof *safe; i++)
		if (!cf_target_has(target, safe[i], why, sizeof why))
			return true;
	return false;
}

bool cf_storm_is_withheld(const struct cf_case *cas, const struct cf_target *target)
{
	return !target->cluster_wide && !target->is_own && cf_case_has(cas, CF_VERB_LOADS_BROKER);
}

static struct cf_judgement check_needs(const struct cf_instance *instance, const struct cf_target *target)
{
	const struct cf_case *cas = instance->cas;
	struct missing_name missing = {.names = target->profile->names};
	char why[500], need[80];

	for (size_t i = 0; i < cas->nneeds; i++)
		if (!cf_target_has(target, cas->needs[i], why, sizeof why))
			return without(target, cas->needs[i], why);
	if (instance->version >= 0) {
		snprintf(need, sizeof need, "api:%s@%d", kw_api_name(cas->api), instance->version);
		if (!cf_target_has(target, need, why, sizeof why))
			return without(target, need, why);
	}
	if (cas->min_level >= 0 && (target->level < cas->min_level || target->level > cas->max_level)) {
		snprintf(why, sizeof why, "metadata.version is at level %d, but the case needs a level from %d to %d",
			 target->level, cas->min_level, cas->max_level);
		return cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_CAPABILITY, why);
	}
	if (cf_each_variable(cas->doc.root, find_missing, &missing)) {
		snprintf(why, sizeof why,
			 "the case needs the name of a plugin or config: set \"%s\" under \"names\" in the "
			 "--profile file",
			 missing.name);
		return cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_CAPABILITY, why);
	}
	if (cf_storm_is_withheld(cas, target))
		return cf_judgement_of(
			CF_DISABLED, CF_KIND_SKIPPED,
			"its load would slow down other users, so it runs only on a broker that -- COMMAND "
			"starts for it, or with --cluster-wide, which " CF_CLUSTER_WIDE_RISK);
	if (!target->is_own && may_shorten_retention(cas, target))
		return cf_judgement_of(CF_DISABLED, CF_KIND_SKIPPED,
				       "a broker with KAFKA-17584 would delete other topics' records that are older "
				       "than seven days, so with a longer retention it runs only on a broker that "
				       "-- COMMAND starts for it");
	if (!target->cluster_wide && cf_case_changes_cluster(cas))
		return cf_judgement_of(CF_DISABLED, CF_KIND_SKIPPED,
				       cf_case_changes_only_levels(cas)
					       ? CF_NOT_CLUSTER_WIDE ", because a new feature level may be irreversible"
					       : CF_NOT_CLUSTER_WIDE ", which " CF_CLUSTER_WIDE_RISK);
	return cf_judgement_of(CF_PASS, CF_KIND_NONE, "");
}

bool cf_instance_can_run(const struct cf_instance *instance, const struct cf_target *target, struct cf_judgement *j)
{
	*j = check_needs(instance, target);
	return j->verdict == CF_PASS;
}

/* ---- a step ---- */

/* A request that could not be sent says nothing about how the broker handles it. */
static struct cf_judgement not_sent(const struct kt_err *err)
{
	struct cf_judgement j = {.verdict = CF_ERROR};

	if (err->code == KT_ENET || err->code == KT_ECLOSED || err->code == KT_ETIMEOUT || err->code == KT_EPEER ||
	    err->code == KT_EREJECTED || cf_is_broker_fault(err->code))
		j = (struct cf_judgement){.verdict = CF_INCONCLUSIVE, .kind = CF_KIND_NOT_REACHED};
	else if (err->code == KT_EABSENT)
		j.verdict = CF_UNSUPPORTED;
	snprintf(j.reason, sizeof j.reason, "%s%s%s", err->path, err->path[0] ? ": " : "", err->text);
	return j;
}

/* For a step without an expectation whose verb leaves no connection to judge. */
static struct cf_judgement judge_success(const struct cf_outcome *out)
{
	struct cf_judgement j = cf_judgement_of(CF_FAIL, CF_KIND_REJECTED, cf_text(out->subject, "errorMessage"));

	j.error = j.resource_error = cf_error_code(out->subject);
	return j.error ? j : cf_judgement_of(CF_PASS, CF_KIND_NONE, "");
}

/* An unreadable response fails the step, even if the kit asked only on the way to the step's own request. */
static struct cf_judgement judge_outcome(const struct cf_run *run, const struct cf_step *step,
					 const struct cf_outcome *out, const struct kt_err *err)
{
	struct cf_judgement j;

	if (err->code == KT_OK && run->session.current->skipped)
		return cf_judgement_of(CF_PASS, CF_KIND_NONE,
				       "step skipped: it does not apply to the state left by the earlier steps");
	if (err->code == KT_OK)
		return step->nalternatives || out->fate != CF_NO_CONNECTION ? cf_judge(step, out, run->session.vars)
									    : judge_success(out);
	j = not_sent(err);
	if (cf_is_broker_fault(err->code)) {
		j.verdict = CF_FAIL;
		j.kind = out->kind ? out->kind : CF_KIND_UNREADABLE;
	}
	if (j.verdict == CF_FAIL || j.verdict == CF_UNSUPPORTED)
		snprintf(j.field, sizeof j.field, "%s", out->field);
	return j;
}

/* An intruder gets its errors only after it has passed the check. Those of the owner mean that a producer, member,
 * topic or record is gone which it had used successfully before the intruder's request. */
static bool shows_access(const struct cf_step *step, int error)
{
	if (strcmp(step->actor, CF_UNPRIVILEGED) == 0)
		return error == KW_ERR_MEMBER_ID_REQUIRED || error == KW_ERR_CONCURRENT_TRANSACTIONS;
	return error == KW_ERR_PRODUCER_FENCED || error == KW_ERR_UNKNOWN_MEMBER_ID ||
	       error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_OFFSET_OUT_OF_RANGE;
}

/* In these cases, an upgrade or a registration must be rejected only because of a config (KIP-1294). */
static bool is_about_config_levels(const struct cf_case *cas)
{
	for (size_t i = 0; i < cas->nrequirements; i++)
		if (cf_family_flags(cas->requirements[i]->id) & CF_FAMILY_CONFIG_LEVELS)
			return true;
	return false;
}

/* These fields accompany an offset. A wrong one does not show that the offset or its records are wrong. */
static bool is_side_field(const char *field, enum cf_kind consequence)
{
	static const char *const fields[] = {"metadata", "leaderEpoch", "committedLeaderEpoch", "partitionLeaderEpoch"};

	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
		if (strcmp(field, fields[i]) == 0)
			return cf_kinds[consequence].effect == CF_EFFECT_CORRUPTS;
	return consequence == CF_KIND_ZOMBIE_WRITE && strcmp(field, "baseOffset") == 0;
}

/* A case knows better than a pattern what a wrong value, or a request that got through, means for an application. */
static bool is_replaceable(const struct cf_judgement *j, enum cf_kind consequence)
{
	bool is_vague = (j->kind == CF_KIND_WRONG_VALUE && !is_side_field(j->field, consequence)) ||
			j->kind == CF_KIND_ACCEPTED || j->kind == CF_KIND_INVALID_RECORDS ||
			j->kind == CF_KIND_INVALID_CONFIG;

	/* However the first request of a connection fails, the client cannot connect. */
	return is_vague || consequence == CF_KIND_CANNOT_CONNECT;
}

/* A step without an expectation is checked by its actor, which names lost or exposed data itself. So a wrong field that
 * it finds, such as the end of a log that it has read, does not show the harm that the case is about. */
static bool is_beside_subject(const struct cf_step *step, const struct cf_judgement *j, enum cf_kind consequence)
{
	return step->nalternatives == 0 && j->kind == CF_KIND_WRONG_VALUE &&
	       (cf_kind_is_wrong_data(consequence) || consequence == CF_KIND_FATAL_VALUE);
}

void cf_name_failure(const struct cf_run *run, const struct cf_step *step, struct cf_judgement *j)
{
	const struct cf_case *cas = run->instance->cas;
	enum cf_kind consequence = step->consequence ? step->consequence : cas->consequence;

	if (j->kind == CF_KIND_ACCEPTED && is_about_config_levels(cas))
		j->kind = CF_KIND_INVALID_CONFIG;
	j->found_as = j->kind;
	j->is_about_records |= run->session.current->suspicion.is_raised;
	if (cf_kind_needs_ledger(consequence)) {
		j->is_about_records |= is_replaceable(j, consequence) && !is_beside_subject(step, j, consequence);
		consequence = CF_KIND_NONE;
	}
	if (consequence && !is_beside_subject(step, j, consequence) && is_replaceable(j, consequence))
		j->kind = consequence;
	/* Where a broker may differ from Kafka, only the ledger can tell that data is wrong. */
	if (cf_case_level(cas) >= CF_MAY && cf_kind_is_wrong_data(j->kind) && cf_step_has(step, CF_VERB_NEEDS_EXPECT))
		j->kind = j->kind == CF_KIND_INVALID_RECORDS && strcmp(j->field, "errorCode") == 0
				  ? CF_KIND_ACCEPTED
				  : CF_KIND_WRONG_VALUE;
	/* A resource that the broker has not served shows no data. */
	if (j->resource_error && (cf_kind_is_wrong_data(j->kind) || j->is_about_records)) {
		j->is_about_records = false;
		j->kind = j->found_as = CF_KIND_REJECTED;
		j->error = j->resource_error;
	}
	if (step->consequence == CF_KIND_UNAUTHORIZED && shows_access(step, j->error))
		j->kind = j->found_as = CF_KIND_UNAUTHORIZED;
}

struct cf_judgement cf_decide_step(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
				   const struct kt_err *err)
{
	struct cf_judgement j = judge_outcome(run, step, out, err);

	if (j.verdict == CF_FAIL) {
		cf_name_failure(run, step, &j);
		j.is_side_check = out->is_side_check;
	}
	cf_explain_step(run, step, out, &j);
	if (j.verdict == CF_PASS && !j.obstacle && run->session.current->tolerated)
		return cf_judgement_of(CF_PASS_LENIENT, CF_KIND_TOLERATED, run->session.current->tolerated);
	return j;
}

struct cf_judgement cf_decide_set_up(const struct cf_run *run, const struct kt_err *err)
{
	struct cf_judgement j = not_sent(err);

	cf_explain_set_up(run, &j);
	return j;
}

struct cf_judgement cf_settle(struct cf_judgement j)
{
	const struct cf_attempt attempt = {.verdict = j.verdict, .kind = j.kind, .obstacle = j.obstacle};
	struct cf_decision decision = cf_next(&attempt, 1, false);
	struct cf_judgement settled;

	if (cf_shows_wrong_data(&attempt))
		j.obstacle = CF_NO_OBSTACLE;
	if (cf_obstacles[j.obstacle].verdict == CF_AS_FOUND)
		return j;
	settled = cf_judgement_of(decision.verdict, decision.kind, *j.excuse ? j.excuse : j.reason);
	settled.obstacle = j.obstacle;
	settled.is_limited = j.obstacle == CF_OBSTACLE_LIMIT;
	if (j.verdict == CF_UNSUPPORTED)
		memcpy(settled.field, j.field, sizeof settled.field);
	return settled;
}

/* ---- a case ---- */

void cf_row_add_failure(json_t *result, const struct cf_case *cas, const struct cf_judgement *j)
{
	if (j->verdict == CF_PASS)
		return;
	if (j->verdict == CF_FAIL || (j->verdict > CF_FAIL && cf_kinds[j->kind].harm == CF_HARM_NONE))
		cf_row_set_kind(result, j->kind);
	if (j->verdict == CF_UNSUPPORTED && (j->kind == CF_KIND_MISSING_ACL || j->is_limited))
		json_object_set_new(result, "denied", json_true());
	if (j->obstacle == CF_OBSTACLE_DENIAL || j->obstacle == CF_OBSTACLE_TOPIC_DENIAL)
		json_object_set_new(result, "lacksAcl", json_true());
	if (j->obstacle == CF_OBSTACLE_UNCLEAR_DENIAL || j->obstacle == CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL)
		json_object_set_new(result, "mayBeDenied", json_true());
	if (j->obstacle == CF_OBSTACLE_WITHHELD || j->obstacle == CF_OBSTACLE_UNCHECKED)
		json_object_set_new(result, "withheld", cf_clean_json(j->reason));
	if (j->is_unimplemented)
		json_object_set_new(result, "notImplemented", json_true());
	if (j->is_harmless)
		json_object_set_new(result, "harmless", json_true());
	if (*j->field)
		json_object_set_new(result, j->verdict == CF_UNSUPPORTED ? "lacks" : "field", cf_clean_json(j->field));
	if (j->error)
		json_object_set_new(result, "errorCode", json_integer(j->error));
	if (cf_shows_damaged_records(j))
		json_object_set_new(result, "damagedRecords", json_true());
	if (j->completed && j->verdict == CF_FAIL)
		json_object_set_new(result, "completed", json_true());
	if (*j->changed_part)
		json_object_set_new(result, "changedPart", json_string(j->changed_part));
	if (j->event && j->verdict == CF_FAIL)
		json_object_set_new(result, "event", json_string(cf_events[j->event].code));
	bool is_isolated = cas->symptom && j->has_control && j->verdict == CF_FAIL && !cf_kind_is_wrong_data(j->kind);

	if (is_isolated)
		json_object_set_new(result, "isolated", json_true());
	if (is_isolated || (cas->symptom && (j->found_as == CF_KIND_WRONG_VALUE || j->found_as == CF_KIND_WRONG_ERROR ||
					     j->found_as == CF_KIND_WRONG_TIMING)))
		json_object_set_new(result, "symptom", json_string(cas->symptom));
}
