#include "conformance/run/decide.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/creation.h"
#include "conformance/run/result.h"
#include "conformance/suite/access.h"
#include "conformance/target/resend.h"
#include "lib/client/retry.h"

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

/* A setting that switches a whole protocol on is a feature, which a broker need not offer. */
static bool is_limiting_setting(const char *need)
{
	struct cf_setting_need setting;

	return cf_need_setting(need, &setting) && fnmatch("*.version", setting.name, 0) != 0 &&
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
	j.is_limited = is_limiting_setting(need);
	snprintf(j.field, sizeof j.field, "%s", need);
	return j;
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
	if (!target->cluster_wide && cf_case_changes_cluster(cas))
		return cf_judgement_of(CF_DISABLED, CF_KIND_SKIPPED,
				       CF_NOT_CLUSTER_WIDE ", which " CF_CLUSTER_WIDE_RISK);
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
	    err->code == KT_ECORRUPT)
		j.verdict = CF_INCONCLUSIVE;
	else if (err->code == KT_EABSENT)
		j.verdict = CF_UNSUPPORTED;
	snprintf(j.reason, sizeof j.reason, "%s%s%s", err->path, err->path[0] ? ": " : "", err->text);
	return j;
}

/* The topic configs that cases assume to have Kafka's default, with the error that depends on each. */
static const struct {
	const char *config, *effect;
} config_effects[] = {
	{"max.message.bytes", "MESSAGE_TOO_LARGE"},
	{"message.timestamp.after.max.ms", "INVALID_TIMESTAMP"},
	{"message.timestamp.before.max.ms", "INVALID_TIMESTAMP"},
	{"message.timestamp.difference.max.ms", "INVALID_TIMESTAMP"},
	{"min.insync.replicas", "NOT_ENOUGH_REPLICAS"},
	{"segment.bytes", "RECORD_LIST_TOO_LARGE"},
};

/* A topic has no pins if a case creates it with a request of its own, even one that the broker rejects. */
static bool is_unpinned(const struct cf_run *run, json_t *topic)
{
	return cf_contains(run->topics, topic) && !cf_contains(run->pinned_topics, topic);
}

static bool uses_unpinned_topic(const struct cf_run *run, const struct cf_step *step)
{
	json_t *given = json_object_get(step->args, "topic"), *topic;
	json_t *topics = given ? cf_expand(given, run->vars, &(struct kt_err){0}) : NULL;
	bool found = is_unpinned(run, topics);
	size_t i;

	json_array_foreach (topics, i, topic)
		found |= is_unpinned(run, topic);
	json_decref(topics);
	return found;
}

/* Returns a config that the cluster or --topic-config imposes on the case's topics and that explains a failure. */
static const char *imposed_config(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
				  const struct cf_judgement *j)
{
	json_t *own = run->instance->cas->topics, *expected = step->nalternatives ? step->alternatives->json : NULL;
	bool describes = kw_api_key(cf_text(out->evidence, "api")) == KW_API_DescribeConfigs && !j->error;
	bool checks_all_sources = cf_mentions(expected, "configSource") && !json_object_get(step->args, "keys");
	const char *name;
	json_t *value;

	json_object_foreach (run->target->profile->topic_configs, name, value)
		if (describes && cf_mentions(out->body, json_string_value(value)) && !cf_mentions(own, name) &&
		    (checks_all_sources || cf_mentions(expected, name) || cf_mentions(step->args, name)))
			return name;
	for (size_t i = 0; i < sizeof config_effects / sizeof *config_effects; i++) {
		name = config_effects[i].config;
		bool applies = json_object_get(run->target->stricter, name) &&
			       (json_object_get(run->target->unpinned, name) || uses_unpinned_topic(run, step));

		if (applies && !cf_mentions(run->instance->cas->doc.root, name) &&
		    strcmp(kw_error_name(j->error), config_effects[i].effect) == 0)
			return name;
	}
	return NULL;
}

/* Whether the step expects the default size limit to reject a batch, but the cluster demands a higher one. */
static bool has_higher_size_limit(const struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j)
{
	enum { DEFAULT_MAX_MESSAGE_BYTES = 1048588 };

	return strtol(cf_text(run->target->unpinned, "max.message.bytes"), NULL, 10) > DEFAULT_MAX_MESSAGE_BYTES &&
	       !j->error && step->nalternatives && cf_mentions(step->alternatives->json, "MESSAGE_TOO_LARGE") &&
	       !cf_mentions(run->instance->cas->doc.root, "max.message.bytes");
}

static struct cf_judgement needs_default(const char *config)
{
	char why[300];

	snprintf(why, sizeof why,
		 "the case needs the default value of the topic config %s, but the cluster or --topic-config "
		 "demands another",
		 config);
	return cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_ACL, why);
}

static struct cf_judgement denied_with(int error, const char *reason)
{
	return cf_is_vague_denial(error) ? cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, reason)
					 : cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_ACL, reason);
}

/* CreateTopics leaves these fields out for a principal that may not describe the topic's configs. */
static bool is_withheld(const struct cf_outcome *out, const char *field)
{
	return cf_integer(out->subject, "topicConfigErrorCode", 0) == KW_ERR_TOPIC_AUTHORIZATION_FAILED &&
	       (strcmp(field, "numPartitions") == 0 || strcmp(field, "replicationFactor") == 0 ||
		strcmp(field, "configs") == 0);
}

static struct cf_judgement allow_for_limits(const struct cf_run *run, const struct cf_step *step,
					    const struct cf_outcome *out, struct cf_judgement j)
{
	static const char needs_leader[] = "the case needs the tested broker to lead its partitions, but the cluster "
					   "does not allow replica assignments";
	const struct cf_limits *limits = run->target->limits;
	enum cf_harm harm = j.verdict == CF_FAIL ? cf_kinds[j.kind].harm : CF_HARM_NONE;
	char why[300];

	if ((j.verdict != CF_FAIL && j.verdict != CF_PASS_LENIENT) || !run->instance)
		return j;
	/* The leader may not have the broker config that makes these records invalid. */
	if (run->misplaced && j.verdict == CF_FAIL && j.kind == CF_KIND_INVALID_RECORDS)
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, needs_leader);
	if (harm == CF_ACCEPTED_INVALID && has_higher_size_limit(run, step, &j))
		return needs_default("max.message.bytes");
	if (harm == CF_LOST_DATA || harm == CF_ACCEPTED_INVALID)
		return j;
	if (is_withheld(out, j.field)) {
		snprintf(why, sizeof why, "missing ACL: DescribeConfigs on Topic %s*",
			 run->target->profile->topicPrefix);
		return cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_ACL, why);
	}
	if (run->misplaced || run->obstacles.missed_leader)
		return denied_with(limits ? limits->assignment_error : 0, needs_leader);
	const char *config = j.verdict == CF_FAIL ? imposed_config(run, step, out, &j) : NULL;

	return config ? needs_default(config) : j;
}

/* A blocked, denied or throttled request says nothing about the broker's conformance. */
static struct cf_judgement allow_for_obstacles(const struct cf_run *run, struct cf_judgement j)
{
	const struct cf_obstacles *seen = &run->obstacles;

	if (*seen->blocked)
		return cf_judgement_of(seen->blocked_as == CF_KIND_FOREIGN_ID ? CF_INCONCLUSIVE : CF_DISABLED,
				       seen->blocked_as, seen->blocked);
	if (j.verdict == CF_PASS || j.verdict == CF_ERROR)
		return j;
	if (seen->unmet_need)
		return without(run->target, seen->unmet_need, j.reason);
	if (*seen->denied)
		return denied_with(seen->denial, seen->denied);
	if (seen->limited_field && strcmp(j.error ? "errorCode" : j.field, seen->limited_field) == 0) {
		struct cf_judgement limited = cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_CAPABILITY, seen->limit);

		limited.is_limited = j.error != 0;
		return limited;
	}
	if ((j.verdict == CF_FAIL && seen->throttled) || (j.verdict == CF_PASS_LENIENT && seen->over_quota))
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED,
				       "a broker quota throttled the request and may have caused the "
				       "failure, so the case is inconclusive");
	return j;
}

/* For a step without an expectation whose verb leaves no connection to judge. */
static struct cf_judgement judge_success(const struct cf_outcome *out)
{
	struct cf_judgement j = cf_judgement_of(CF_FAIL, CF_KIND_REJECTED, cf_text(out->subject, "errorMessage"));

	j.error = cf_error_code(out->subject);
	return j.error ? j : cf_judgement_of(CF_PASS, CF_KIND_NONE, "");
}

/* An unreadable response fails the step, even if the kit asked only on the way to the step's own request. */
static struct cf_judgement judge_outcome(const struct cf_run *run, const struct cf_step *step,
					 const struct cf_outcome *out, const struct kt_err *err)
{
	struct cf_judgement j;

	if (err->code == KT_OK && run->skipped)
		return cf_judgement_of(CF_PASS, CF_KIND_NONE,
				       "step skipped: it does not apply to the state left by the earlier steps");
	if (err->code == KT_OK)
		return step->nalternatives || out->fate != CF_NO_CONNECTION ? cf_judge(step, out, run->vars)
									    : judge_success(out);
	j = not_sent(err);
	if (err->code == KT_ECORRUPT) {
		j.verdict = CF_FAIL;
		j.kind = out->kind ? out->kind : CF_KIND_UNREADABLE;
		snprintf(j.field, sizeof j.field, "%s", out->field);
	}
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

/* A broker may close a connection that has been quiet for this long, even while it holds a request. Clients connect
 * again, but a case cannot tell what became of the request. The broker's timer may be off by a tenth. */
static bool may_have_idled_out(const struct cf_run *run, const struct cf_outcome *out)
{
	long long limit_ms = strtoll(cf_text(run->target->settings, "connections.max.idle.ms"), NULL, 10);

	return limit_ms > 0 && out->idle_ms >= limit_ms - limit_ms / 10;
}

/* In these cases, an upgrade or a registration must be rejected only because of a config (KIP-1294). */
static bool is_about_config_levels(const struct cf_case *cas)
{
	for (size_t i = 0; i < cas->nrequirements; i++)
		if (strncmp(cas->requirements[i]->id, "mvconfig.", strlen("mvconfig.")) == 0)
			return true;
	return false;
}

/* After a SASL session has expired, the broker closes the connection without reading the next request. That can cause
 * a pass too, where the step expects a closed connection. It cannot explain what a response or a log shows. */
static bool may_be_due_to_session_end(const struct cf_outcome *out, const struct cf_judgement *j)
{
	bool response_is_wrong = j->verdict == CF_FAIL && out->answered && j->kind != CF_KIND_WRONG_CONNECTION &&
				 j->kind != CF_KIND_NO_RESPONSE;

	if (!cf_verdict_judged(j->verdict) || j->kind == CF_KIND_UNREADABLE || j->kind == CF_KIND_INVALID_RECORDS)
		return false;
	return out->session_ended || (out->fate == CF_EXPIRED && !response_is_wrong);
}

struct cf_judgement cf_decide_step(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
				   const struct kt_err *err)
{
	struct cf_judgement j = judge_outcome(run, step, out, err);

	if (may_be_due_to_session_end(out, &j))
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, CF_SESSION_ENDED);
	if (j.verdict == CF_FAIL && step->consequence == CF_KIND_UNAUTHORIZED && shows_access(step, j.error))
		j.kind = CF_KIND_UNAUTHORIZED;
	if (j.kind == CF_KIND_ACCEPTED && run->instance && is_about_config_levels(run->instance->cas)) {
		j.kind = CF_KIND_INVALID_CONFIG;
		snprintf(j.when, sizeof j.when, "when a config is illegal at that metadata.version");
	}
	if (j.verdict == CF_PASS && run->obstacles.tolerated)
		return cf_judgement_of(CF_PASS_LENIENT, CF_KIND_TOLERATED, run->obstacles.tolerated);
	if (j.verdict == CF_FAIL && may_have_idled_out(run, out))
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED,
				       "the broker closed a connection that had been quiet for its "
				       "connections.max.idle.ms; raise that setting");
	j.is_side_check = j.verdict == CF_FAIL && out->is_side_check;
	if (j.verdict == CF_FAIL && out->when)
		snprintf(j.when, sizeof j.when, "%s", out->when);
	return allow_for_limits(run, step, out, allow_for_obstacles(run, j));
}

struct cf_judgement cf_decide_set_up(const struct cf_run *run, const struct kt_err *err)
{
	/* This says nothing about the case's needs, so the run must not pass without it. */
	if (*run->obstacles.denied && run->setup_is_plain && cf_is_topic_limit(run->setup_error))
		return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, run->obstacles.denied);
	return err->code == KT_EABSENT && run->setup_error == KW_ERR_INVALID_CONFIG
		       ? not_sent(err)
		       : allow_for_obstacles(run, not_sent(err));
}

/* ---- a case ---- */

/* These fields accompany an offset. A wrong one does not show that the offset or its records are wrong. */
static bool is_side_field(const struct cf_judgement *j)
{
	static const char *const fields[] = {"metadata", "leaderEpoch", "committedLeaderEpoch", "partitionLeaderEpoch"};

	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
		if (strcmp(j->field, fields[i]) == 0)
			return cf_kinds[j->consequence].effect == CF_EFFECT_CORRUPTS;
	return j->consequence == CF_KIND_ZOMBIE_WRITE && strcmp(j->field, "baseOffset") == 0;
}

/* A case knows better than a pattern what a wrong value, or a request that got through, means for an application. */
static bool is_replaceable(const struct cf_judgement *j)
{
	bool is_vague = (j->kind == CF_KIND_WRONG_VALUE && !is_side_field(j)) || j->kind == CF_KIND_ACCEPTED ||
			j->kind == CF_KIND_INVALID_RECORDS || j->kind == CF_KIND_INVALID_CONFIG ||
			j->kind == CF_KIND_CHANGED;

	/* However the first request of a connection fails, the client cannot connect. */
	return is_vague || j->consequence == CF_KIND_CANNOT_CONNECT;
}

static enum cf_kind failure_kind(const struct cf_judgement *j)
{
	return is_replaceable(j) && j->consequence ? j->consequence : j->kind;
}

/* Settings that can only make the broker reject a request, with the error that shows it. */
static const struct {
	const char *name;
	int error;
} rejecting_settings[] = {
	{"group.min.session.timeout.ms", KW_ERR_INVALID_SESSION_TIMEOUT},
	{"group.max.session.timeout.ms", KW_ERR_INVALID_SESSION_TIMEOUT},
	{"group.coordinator.rebalance.protocols", KW_ERR_UNSUPPORTED_VERSION},
};

static bool may_explain(const struct cf_setting_need *need, const struct cf_judgement *j)
{
	if (j->kind == CF_KIND_CLIENT_FAILED) /* the client's responses are unknown */
		return true;
	for (size_t i = 0; i < sizeof rejecting_settings / sizeof *rejecting_settings; i++)
		if (strcmp(need->name, rejecting_settings[i].name) == 0)
			return j->error == rejecting_settings[i].error;
	/* The case needs a higher limit, and a low one accepts nothing more. */
	return need->relation != '>' || cf_kinds[j->kind].harm != CF_ACCEPTED_INVALID;
}

/* A failure is not established if a setting that an ACL hides may explain it. Lost data still rules out a pass. */
struct cf_judgement cf_decide_case(const struct cf_run *run, struct cf_judgement j)
{
	const struct cf_case *cas = run->instance->cas;
	struct cf_setting_need need;
	char why[300];

	for (size_t i = 0; j.verdict == CF_FAIL && run->target->settings_denied && i < cas->nneeds; i++) {
		if (!cf_need_setting(cas->needs[i], &need) || json_object_get(run->target->settings, need.name) ||
		    !may_explain(&need, &j))
			continue;
		if (cf_kinds[failure_kind(&j)].harm == CF_LOST_DATA) {
			snprintf(why, sizeof why,
				 "%.160s; the broker config %.60s may explain that, but an ACL hides it", j.reason,
				 need.name);
			return cf_judgement_of(CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, why);
		}
		snprintf(why, sizeof why,
			 "missing ACL: DescribeConfigs on Cluster; the case's failure is not counted, because the "
			 "case depends on the broker config %s, which cannot be read",
			 need.name);
		return cf_judgement_of(CF_UNSUPPORTED, CF_KIND_MISSING_ACL, why);
	}
	return j;
}

struct cf_judgement cf_decide_intermittent(struct cf_judgement j)
{
	struct cf_judgement open = {.verdict = CF_INCONCLUSIVE, .kind = CF_KIND_NOT_REACHED};

	/* An intruder's retriable error shows that it got past the authorizer. */
	if (j.verdict != CF_FAIL || j.kind == CF_KIND_UNAUTHORIZED ||
	    !(cf_is_transient(j.error) || kc_is_retriable(j.error) || j.kind == CF_KIND_WRONG_CONNECTION))
		return j;
	snprintf(open.reason, sizeof open.reason, "the broker returns retriable errors too often for this case: %.900s",
		 j.reason);
	return open;
}

void cf_row_add_failure(json_t *result, const struct cf_case *cas, const struct cf_judgement *j)
{
	if (j->verdict == CF_PASS)
		return;
	if (j->verdict == CF_FAIL)
		cf_row_set_kind(result, failure_kind(j));
	else if (j->verdict > CF_FAIL && cf_kinds[j->kind].harm == CF_HARM_NONE)
		cf_row_set_kind(result, j->kind);
	if (j->verdict == CF_UNSUPPORTED && (j->kind == CF_KIND_MISSING_ACL || j->is_limited))
		json_object_set_new(result, "denied", json_true());
	if (*j->field)
		json_object_set_new(result, j->verdict == CF_UNSUPPORTED ? "lacks" : "field", cf_clean_json(j->field));
	if (j->error)
		json_object_set_new(result, "errorCode", json_integer(j->error));
	if (j->completed && j->verdict == CF_FAIL)
		json_object_set_new(result, "completed", json_true());
	if (*j->when)
		json_object_set_new(result, "when", cf_clean_json(j->when));
	if (cas->symptom && (j->kind == CF_KIND_WRONG_VALUE || j->kind == CF_KIND_WRONG_ERROR))
		json_object_set_new(result, "symptom", json_string(cas->symptom));
	if ((is_replaceable(j) || !cas->consequence) && cas->clients)
		json_object_set_new(result, "clients", json_deep_copy(cas->clients));
}
