#include "conformance/run/retry.h"

#include <poll.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/result.h"
#include "lib/client/retry.h"

enum { REPLICATION_MS = 5000, CASE_ATTEMPTS = 3, CASE_PAUSE_MS = 300, QUOTA_PAUSE_MS = 2000, RESENDS = 3 };

bool cf_is_redirect(int error, enum cf_role role)
{
	bool names_coordinator = error == KW_ERR_NOT_COORDINATOR || error == KW_ERR_COORDINATOR_NOT_AVAILABLE;

	if (role != CF_TO_LEADER)
		return names_coordinator;
	if (error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID)
		return true;
	return kc_error_action(error) == KC_ACTION_REFRESH && !names_coordinator && error != KW_ERR_NOT_CONTROLLER;
}

bool cf_obstacles_may_pass(const struct cf_obstacles *seen)
{
	return !seen->quota_awaited && (seen->retriable || seen->throttled || seen->too_slow || seen->reordered);
}

bool cf_is_closed_after_acks_zero(json_t *step)
{
	return cf_integer(json_object_get(step, "request"), "acks", -1) == 0 && cf_step_is_closed(step);
}

/* Brokers apply changes of topics and configs one after another, so the many jobs of a distant run delay each other. */
static bool awaits_metadata(const struct cf_step *step)
{
	int api = kw_api_key(cf_text(step->args, "api"));

	return step->within && (strcmp(step->verb->name, "describe") == 0 || api == KW_API_DescribeConfigs ||
				api == KW_API_Metadata || api == KW_API_DescribeTopicPartitions);
}

/* Followers delay the high watermark, so reads of a replicated topic may have to be repeated. Records
 * count as missing only after a client's patience. */
static int patience_ms(const struct cf_target *target, const struct cf_step *step, enum cf_kind kind)
{
	const struct cf_profile *profile = target->profile;
	bool is_slow = target->distance_ms || (target->limits && target->limits->patient);
	bool reads = strcmp(step->verb->name, "fetch") == 0 || strcmp(step->verb->name, "endOffset") == 0;
	bool replicated = profile->replication_factor > 1 || profile->replication_factor < 0;

	if ((reads && replicated && (kind == CF_KIND_LOST || kind == CF_KIND_CHANGED)) ||
	    (is_slow && awaits_metadata(step)))
		return MAX(cf_profile_wait(profile, step->within), cf_client_patience_ms(profile));
	return cf_profile_wait(profile, reads && !step->within && replicated ? REPLICATION_MS : step->within);
}

int64_t cf_retry_deadline(const struct cf_target *target, int64_t started_at, int64_t deadline)
{
	int64_t timeout_at = started_at + cf_target_broker(target).timeout;

	return MAX(deadline, timeout_at);
}

bool cf_retry_over_quota(struct cf_run *run, int api, int64_t started_at)
{
	const struct cf_target *target = run->target;
	int64_t wait_ms =
		MAX((int64_t)CF_CLIENT_PATIENCE / 2 * target->profile->timeout, cf_target_broker(target).timeout);

	run->obstacles.quota_awaited = !cf_quota_retry(target->limits, api, started_at, wait_ms);
	return !run->obstacles.quota_awaited;
}

/* A node that cannot be reached may come back. What the target lacks, and what is wrong with the case, stays so. */
bool cf_retry_step(struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j, int64_t started_at)
{
	enum cf_verdict verdict = j->verdict;
	int64_t deadline = started_at + patience_ms(run->target, step, j->kind);
	/* A denial with another error may still come from the previous ACLs. */
	bool may_be_stale = verdict == CF_PASS_LENIENT && step->within && step->consequence == CF_KIND_UNAUTHORIZED;

	if (verdict != CF_FAIL && verdict != CF_INCONCLUSIVE && !may_be_stale)
		return false;
	if (run->obstacles.over_quota && strcmp(step->verb->name, "send") == 0)
		return cf_retry_over_quota(run, kw_api_key(cf_text(step->args, "api")), started_at);
	if (step->retriable && run->obstacles.retriable)
		deadline = cf_retry_deadline(run->target, started_at, deadline);
	return cf_retry_until(deadline);
}

bool cf_retry_case(const struct cf_case *cas, const struct cf_target *target, int attempt)
{
	/* A repeat discards the steps, which list the samples that remain in a named topic. */
	if (target->profile->patience || cas->destructive || cas->named_topic || attempt == CASE_ATTEMPTS)
		return false;
	/* A request with several topics needs a quota that has been saved up. */
	poll(NULL, 0, (target->limits && target->limits->has_quota ? QUOTA_PAUSE_MS : CASE_PAUSE_MS) * attempt);
	return true;
}

/* An error that strikes every Nth request ends each attempt of a long case at the same step, as a bug would. Only the
 * request itself tells them apart. It may have taken effect, so the case cannot go on after this, and any other result
 * counts. An API that has never been served gets no such benefit. */
bool cf_retry_struck_request(struct cf_run *run, const struct cf_judgement *j)
{
	const struct cf_obstacles seen = run->obstacles;
	json_t *exchange = run->struck_exchange, *response;
	const char *api = cf_text(exchange, "api");
	bool has_passed = false;

	if (run->attempt != CASE_ATTEMPTS || j->verdict != CF_FAIL || !seen.struck ||
	    !json_object_get(run->served, api) ||
	    cf_find_error(json_object_get(exchange, "response"), kc_is_retriable) != j->error)
		return false;
	cf_link_close(seen.struck);
	for (int i = 0; i < RESENDS && !has_passed; i++) {
		if (cf_link_ask(seen.struck, api, (int)cf_integer(exchange, "version", 0),
				json_incref(json_object_get(exchange, "request")), &response, &(struct kt_err){0}))
			break;
		has_passed = !cf_find_error(response, kc_is_retriable);
		json_decref(response);
	}
	run->obstacles = seen;
	return has_passed;
}
