#include "conformance/run/session/lease.h"

#include "conformance/base/notice.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/target/addresses.h"
#include "conformance/target/new_topic.h"

enum { LAG_MS = 1000 };

static bool create_topic(void *arg, const char *name)
{
	const struct cf_target *target = arg;
	struct cf_link link = cf_target_broker(target);
	json_t *response = NULL;

	cf_link_call_with(&link, KW_API_CreateTopics, (struct cf_retries){.seeks_controller = true},
			  cf_new_topic_request(target, &(struct cf_new_topic){.name = name}), &response,
			  &(struct kt_err){0});
	int error = cf_error_code(cf_at(response, "topics[0]"));

	cf_link_close(&link);
	json_decref(response);
	return !error || error == KW_ERR_REQUEST_TIMED_OUT || error == KW_ERR_TOPIC_ALREADY_EXISTS;
}

static int delete_topic(void *target, const char *topic, struct kt_err *err)
{
	json_t *name = json_string(topic);

	cf_leftover_delete_topic(target, name, err);
	json_decref(name);
	return err->code;
}

static json_t *list_topics(void *target)
{
	return cf_topics_list(target);
}

void cf_lease_locate(struct kc_lease *lease, struct cf_target *target)
{
	static const struct kc_lease_ops ops = {create_topic, delete_topic, list_topics};

	kc_lease_locate(lease, target->cluster_id, cf_target_addresses(target),
			(struct kc_lease_topics){.ops = target->is_own ? NULL : &ops,
						 .arg = target,
						 .prefix = target->profile->topicPrefix,
						 .template = target->profile->topic_template,
						 .lag_ms = cf_profile_wait(target->profile, LAG_MS)});
}

void cf_lease_declare(struct kc_lease *lease, const struct cf_target *target, bool is_exclusive, bool publishes)
{
	bool is_stopped = target->limits->stop && *target->limits->stop;

	kc_lease_declare(lease, is_exclusive,
			 publishes && !is_stopped && !target->is_own && !target->keeps_topics &&
				 !*target->create_failure);
}

void cf_lease_release(struct kc_lease *lease, const struct cf_target *target)
{
	struct kt_err err = {0};

	if (kc_lease_release(lease, target->limits && target->limits->has_leftovers && !target->is_own, &err))
		fprintf(cf_notice(), "conformance: warning: %s\n", err.text);
}
