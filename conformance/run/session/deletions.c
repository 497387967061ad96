#include "conformance/run/session/deletions.h"

#include "conformance/target/broken.h"

enum { BATCH_SIZE = 64, DELETE_TIMEOUT_MS = 10000 };

/* Returns the names of the batch, which then starts again; or NULL if it has fewer. */
static json_t *take_batch(struct cf_limits *limits, const char *topic, size_t fewest)
{
	json_t *names = NULL;

	pthread_mutex_lock(&limits->batch_lock);
	if (topic)
		json_array_append_new(limits->deletion_batch, json_string(topic));
	if (json_array_size(limits->deletion_batch) >= fewest) {
		names = limits->deletion_batch;
		limits->deletion_batch = json_array();
	}
	pthread_mutex_unlock(&limits->batch_lock);
	return names;
}

static bool delete_topics(const struct cf_target *target, json_t *names)
{
	struct cf_link link = cf_target_broker(target);
	int64_t start = kc_now_ms();
	struct kt_err err = {0};
	json_t *response = NULL;

	cf_link_call(&link, KW_API_DeleteTopics, CF_LATEST,
		     json_pack("{s:O, s:i}", "topicNames", names, "timeoutMs", DELETE_TIMEOUT_MS), &response, &err);
	cf_cleanup_note(target->limits, CF_CLEAN_TOPIC, start, err.code != KT_OK);
	cf_link_close(&link);
	json_decref(response);
	return err.code == KT_OK;
}

/* Takes the names. Returns false if their request got no response. */
static bool send_batch(const struct cf_target *target, json_t *names)
{
	struct cf_limits *limits = target->limits;
	bool is_due = names && !limits->postpones_deletions && !cf_cleanup_is_futile(limits, CF_CLEAN_TOPIC);
	bool has_response = is_due && delete_topics(target, names);

	if (!has_response)
		limits->kept_topics += (int)json_array_size(names);
	json_decref(names);
	return has_response || !is_due;
}

void cf_deletions_add(const struct cf_target *target, const char *topic)
{
	send_batch(target, take_batch(target->limits, topic, BATCH_SIZE));
}

bool cf_deletions_flush(const struct cf_target *target)
{
	return send_batch(target, take_batch(target->limits, NULL, 1));
}
