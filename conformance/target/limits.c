#include "conformance/target/limits.h"

#include <stdlib.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/target/broken.h"
#include "conformance/target/defects.h"
#include "conformance/target/resend.h"
#include "conformance/target/trail.h"
#include "lib/client/client.h"
#include "lib/client/wait.h"

struct cf_limits *cf_limits_new(void)
{
	struct cf_limits *limits = calloc(1, sizeof *limits);

	if (!limits)
		return NULL;
	limits->unreadable = json_object();
	limits->trial_runs = json_array();
	limits->deletion_batch = json_array();
	pthread_mutex_init(&limits->batch_lock, NULL);
	limits->defects = cf_defects_new();
	limits->broken = cf_broken_new();
	pthread_mutex_init(&limits->quota_queue, NULL);
	pthread_mutex_init(&limits->proofs.lock, NULL);
	for (int i = 0; i < CF_TRIAL_LOCKS; i++)
		pthread_mutex_init(&limits->proofs.trial_locks[i], NULL);
	if (!limits->defects || !limits->broken) {
		cf_limits_free(limits);
		return NULL;
	}
	return limits;
}

void cf_limits_free(struct cf_limits *limits)
{
	if (!limits)
		return;
	json_decref(limits->unreadable);
	cf_defects_free(limits->defects);
	cf_broken_free(limits->broken);
	json_decref(limits->trial_runs);
	json_decref(limits->deletion_batch);
	pthread_mutex_destroy(&limits->batch_lock);
	json_decref(limits->peers);
	for (struct cf_proof *proof = limits->proofs.first, *next; proof; proof = next) {
		next = proof->next;
		json_decref(proof->request);
		free(proof);
	}
	pthread_mutex_destroy(&limits->proofs.lock);
	for (int i = 0; i < CF_TRIAL_LOCKS; i++)
		pthread_mutex_destroy(&limits->proofs.trial_locks[i]);
	pthread_mutex_destroy(&limits->quota_queue);
	cf_crash_watch_free(limits->crash_watch);
	free(limits);
}

/* The grace period lets a request in flight take effect before the clean-up begins. */
static bool is_stopped(const void *arg)
{
	struct cf_limits *limits = (struct cf_limits *)arg;
	long long never = 0;

	if (!*limits->stop)
		return false;
	atomic_compare_exchange_strong(&limits->stopped_at, &never, kc_now_ms());
	return kc_now_ms() - limits->stopped_at >= KC_HURRY_GRACE_MS;
}

void cf_limits_heed_signals(struct cf_limits *limits)
{
	if (limits && limits->stop)
		kc_cancel_waits_if(is_stopped, limits);
}

bool cf_changes_topics(int api)
{
	return api == KW_API_CreateTopics || api == KW_API_CreatePartitions || api == KW_API_DeleteTopics;
}

static atomic_llong *futile_wait(struct cf_limits *limits, int api)
{
	return &limits->futile_ms[api == KW_API_CreateTopics ? 0 : api == KW_API_CreatePartitions ? 1 : 2];
}

bool cf_quota_retry(struct cf_limits *limits, int api, int64_t started_at, int64_t wait_ms)
{
	if (!limits)
		return cf_retry_until(started_at + wait_ms);
	if (*futile_wait(limits, api) >= wait_ms || (limits->stop && *limits->stop && api != KW_API_DeleteTopics))
		return false;
	if (cf_retry_until(started_at + wait_ms))
		return true;
	*futile_wait(limits, api) = wait_ms;
	return false;
}

static bool is_over_quota(int code)
{
	return code == KW_ERR_THROTTLING_QUOTA_EXCEEDED;
}

bool cf_is_over_quota(json_t *response)
{
	return cf_find_error(response, is_over_quota) != 0;
}

void cf_quota_passed(struct cf_limits *limits, int api)
{
	if (limits)
		*futile_wait(limits, api) = 0;
}

bool cf_is_topic_limit(int error)
{
	return error == KW_ERR_POLICY_VIOLATION || error == KW_ERR_INVALID_PARTITIONS ||
	       error == KW_ERR_INVALID_REPLICATION_FACTOR || error == KW_ERR_INVALID_REPLICA_ASSIGNMENT ||
	       error == KW_ERR_INVALID_CONFIG || error == KW_ERR_INVALID_REQUEST;
}

const char *cf_set_up_workflow(int api)
{
	switch (api) {
	case KW_API_Produce:
		return "produce";
	case KW_API_Fetch:
		return "consume";
	case KW_API_ListOffsets:
		return "seek";
	case KW_API_ApiVersions:
	case KW_API_Metadata:
		return "routing";
	case KW_API_CreateTopics:
	case KW_API_DeleteTopics:
		return "topic-admin";
	case KW_API_DescribeConfigs:
		return "config-admin";
	default:
		return NULL;
	}
}

int cf_limits_ceiling(const struct cf_limits *limits, int api)
{
	json_t *known = limits ? json_object_get(limits->unreadable, kw_api_name(api)) : NULL;

	return MIN((int)cf_integer(known, "ceiling", INT16_MAX), cf_trail_ceiling(limits, api));
}

bool cf_limits_tried_all_versions(const struct cf_limits *limits, int api)
{
	json_t *known = limits ? json_object_get(limits->unreadable, kw_api_name(api)) : NULL;

	return known && !json_object_get(known, "ceiling");
}

void cf_limits_avoid(struct cf_limits *limits, json_t *step)
{
	const char *api = cf_text(step, "api");
	json_int_t version = cf_integer(step, "version", 0);

	if (!limits || !limits->learns_versions || !cf_set_up_workflow(kw_api_key(api)))
		return;
	json_t *known = cf_object_member(limits->unreadable, api);

	if (!json_object_get(known, "step"))
		json_object_set_new(known, "step", json_deep_copy(step));
	else if (!json_object_get(known, "ceiling"))
		return;
	if (version == 0 || version > cf_integer(known, "ceiling", INT16_MAX))
		json_object_del(known, "ceiling");
	else
		json_object_set_new(known, "ceiling", json_integer(version - 1));
	limits->ceiling_changes++;
}
