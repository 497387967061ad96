#include "conformance/run/verdict/retry.h"

#include <string.h>
#include <sys/param.h>

#include "conformance/run/verdict/excused.h"
#include "conformance/suite/access.h"
#include "lib/client/retry.h"

enum { REPLICATION_MS = 5000, RESENDS = 3 };

bool cf_is_redirect(int error, enum cf_role role)
{
	bool names_coordinator = error == KW_ERR_NOT_COORDINATOR || error == KW_ERR_COORDINATOR_NOT_AVAILABLE;

	if (role != CF_TO_LEADER)
		return names_coordinator;
	if (error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID)
		return true;
	return kc_error_action(error) == KC_ACTION_REFRESH && !names_coordinator && error != KW_ERR_NOT_CONTROLLER;
}

/* Returns the API with which the step waits for a change of the cluster's metadata to show, or -1. */
static int awaited_metadata(const struct cf_step *step)
{
	int api = cf_step_api(step);

	switch (api) {
	case KW_API_ApiVersions:
	case KW_API_DescribeAcls:
	case KW_API_DescribeClientQuotas:
	case KW_API_DescribeCluster:
	case KW_API_DescribeConfigs:
	case KW_API_DescribeTopicPartitions:
	case KW_API_Metadata:
		return step->within ? api : -1;
	default:
		return -1;
	}
}

/* A starved broker applies metadata late, so such a step fails only after a client's patience. Once that has been in
 * vain, the API is known to be wrong, and later steps save the time. They cannot if the target is slow: brokers apply
 * changes one after another, so the many jobs of a distant run delay each other. */
static bool awaits_metadata_patiently(const struct cf_target *target, const struct cf_step *step)
{
	int api = awaited_metadata(step);

	return api >= 0 && (target->distance_ms || cf_trail_is_patient(target->limits) ||
			    (!step->minor && target->limits && !target->limits->has_stayed_stale[api]));
}

/* Followers delay the high watermark, so a read of a replicated topic may show only a prefix of the log, or an error.
 * So may a read under a quota. The same log is read again, because a repeat on a new topic would hide a loss. Records
 * count as missing only after a client's patience. */
static int patience_ms(const struct cf_target *target, const struct cf_step *step, const struct cf_judgement *j)
{
	const struct cf_profile *profile = target->profile;
	bool is_replicated = profile->replication_factor > 1 || profile->replication_factor < 0;
	bool is_throttled = j->is_throttled || j->obstacle == CF_OBSTACLE_THROTTLE;
	bool may_lag =
		cf_step_has(step, CF_VERB_READS_LOG) && (is_throttled || (is_replicated && (j->is_behind || j->error)));
	bool may_be_loss =
		cf_kind_is_wrong_data(j->kind) || j->is_about_records || cf_verb_api(step->verb) == KW_API_ListOffsets;

	if ((may_lag && may_be_loss) || awaits_metadata_patiently(target, step))
		return MAX(cf_profile_wait(profile, step->within), cf_client_patience_ms(profile));
	return cf_profile_wait(profile, may_lag && !step->within ? REPLICATION_MS : step->within);
}

/* A log only grows, unless the case removes records. So a read that is not a prefix of the expected one stays wrong. */
static bool has_read_wrong_data(const struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j)
{
	bool may_shrink = run->instance->cas->traits.removes_records && j->found_as != CF_KIND_WRONG_CRC &&
			  strcmp(j->field, "value") != 0;

	return cf_step_has(step, CF_VERB_READS_LOG) && j->verdict == CF_FAIL &&
	       (cf_kind_is_wrong_data(j->found_as) || j->is_about_records) && !j->is_behind && !may_shrink;
}

/* Each successful Produce or InitProducerId moves an offset or an epoch. A repeat would report a value that the step
 * itself has caused, and could even reach the expected one. */
static bool has_moved_counter(const struct cf_step *step, const struct cf_judgement *j)
{
	int api = cf_step_api(step);

	return j->verdict == CF_FAIL && !j->error && !j->resource_error &&
	       ((api == KW_API_Produce && strcmp(j->field, "baseOffset") == 0) ||
		(api == KW_API_InitProducerId && strcmp(j->field, "producerEpoch") == 0));
}

int64_t cf_retry_deadline(const struct cf_target *target, int64_t started_at, int64_t deadline)
{
	int64_t timeout_at = started_at + cf_target_broker(target).timeout;

	return MAX(deadline, timeout_at);
}

bool cf_retry_over_quota(const struct cf_target *target, int api, int64_t started_at)
{
	int64_t wait_ms =
		MAX((int64_t)CF_CLIENT_PATIENCE / 2 * target->profile->timeout, cf_target_broker(target).timeout);

	return cf_quota_retry(target->limits, api, started_at, wait_ms);
}

/* A node that cannot be reached may come back. What the target lacks, and what is wrong with the case, stays so. */
bool cf_retry_step(const struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j,
		   int64_t started_at)
{
	enum cf_verdict verdict = j->verdict;
	int64_t deadline = started_at + patience_ms(run->target, step, j);
	/* A denial with another error may still come from the previous ACLs. */
	bool may_be_stale = verdict == CF_PASS_LENIENT && step->within && step->consequence == CF_KIND_UNAUTHORIZED;

	if ((verdict != CF_FAIL && verdict != CF_INCONCLUSIVE && !may_be_stale) || has_read_wrong_data(run, step, j) ||
	    has_moved_counter(step, j))
		return false;
	if (j->obstacle == CF_OBSTACLE_QUOTA_WAIT && cf_step_has(step, CF_VERB_NEEDS_EXPECT))
		return cf_retry_over_quota(run->target, kw_api_key(cf_text(step->args, "api")), started_at);
	if (step->retriable && j->obstacle == CF_OBSTACLE_RETRIABLE)
		deadline = cf_retry_deadline(run->target, started_at, deadline);
	if (cf_retry_until(deadline))
		return true;
	if (run->target->limits && !step->minor && awaited_metadata(step) >= 0)
		run->target->limits->has_stayed_stale[awaited_metadata(step)] = true;
	return false;
}

bool cf_misses_aged_data(const struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j)
{
	if (!run->aging.has_aged_data || j->verdict != CF_FAIL || !j->obstacle)
		return false;
	if (cf_step_sends_one_request(step))
		return cf_api_is_read_only(cf_step_api(step));
	return cf_step_has(step, CF_VERB_READS_LOG | CF_VERB_READS_HISTORY);
}

/* An error that strikes every Nth request ends each attempt of a long case at the same step, as a bug would. Only the
 * request itself tells them apart. It may have taken effect, so the case cannot go on after this, and any other result
 * counts. An API that has never been served gets no such benefit. */
bool cf_retry_struck_request(struct cf_run *run, const struct cf_judgement *j)
{
	json_t *exchange = run->session.struck_exchange, *response;
	const char *api = cf_text(exchange, "api");
	bool has_cleared = false;

	if (j->verdict != CF_FAIL || j->obstacle != CF_OBSTACLE_RETRIABLE || !run->session.current->routing.struck ||
	    !json_object_get(run->session.served, api) ||
	    cf_find_error(json_object_get(exchange, "response"), kc_is_retriable) != j->error)
		return false;
	cf_link_close(run->session.current->routing.struck);
	for (int i = 0; i < RESENDS && !has_cleared; i++) {
		if (cf_link_ask(run->session.current->routing.struck, api, (int)cf_integer(exchange, "version", 0),
				json_incref(json_object_get(exchange, "request")), &response, &(struct kt_err){0}))
			break;
		has_cleared = !cf_find_error(response, kc_is_retriable);
		json_decref(response);
	}
	return has_cleared;
}
