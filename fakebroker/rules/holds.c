#include "fakebroker/rules/holds.h"

#include <sys/param.h>

#include "fakebroker/request/targets.h"
#include "fakebroker/rules/rule.h"

/* Ids go on after a reset, so that a late release cannot hit another request. */
static atomic_uint_fast64_t last_id;

static bool is_held(const struct fb_hold *hold)
{
	return !hold->is_released && !hold->rule->removed && hold->ticket > hold->rule->released;
}

/* ---- on the request's thread ---- */

/* The failed partitions, in the form of the action "reject". */
static json_t *failures(struct fb_request *req, const struct kw_ProduceResponse *response)
{
	json_t *list = json_array();

	for (int32_t t = 0; t < response->responses.n; t++) {
		const struct kw_ProduceResponse_TopicProduceResponse *topic = &response->responses.v[t];
		const char *name = fb_target_topic_of(req, &kw_ProduceResponse_TopicProduceResponse_struct, topic);

		for (int32_t p = 0; name && p < topic->partitionResponses.n; p++) {
			const struct kw_ProduceResponse_PartitionProduceResponse *result =
				&topic->partitionResponses.v[p];

			if (result->errorCode)
				json_array_append_new(list, json_pack("{s:s, s:i, s:s}", "topic", name, "partition",
								      result->index, "error",
								      kw_error_name(result->errorCode)));
		}
	}
	return list;
}

/* A validator runs after Kafka's own checks, but a hold comes before them. So they run twice, first without effect. */
static json_t *dry_run(struct fb_request *req, fb_handler *backend)
{
	struct kw_ProduceResponse *results = kw_new(&kw_msg_ProduceResponse, &req->arena);
	void *response = req->response;
	bool watched = req->watched;

	if (!results)
		return NULL;
	req->response = results;
	req->watched = false;
	req->dry_run = true;
	backend(req);
	req->dry_run = false;
	req->watched = watched;
	req->response = response;
	req->access = NULL; /* the ACLs may change during the hold */
	return failures(req, results);
}

void fb_hold_begin(struct fb_holds *list, struct fb_hold *hold, struct fb_request *req, const struct fb_hit *hit,
		   const struct kw_buf *response, fb_handler *backend)
{
	struct fb_recorder *recorder = req->cluster->recorder;

	*hold = (struct fb_hold){
		.list = list, .req = req, .rule = hit->rule, .ticket = hit->ticket, .is_applied = response != NULL};
	hold->entry = fb_recorded_of(req, response, SIZE_MAX, response ? "responseHeld" : "held");
	if (req->api->key == KW_API_Produce && !response)
		hold->rejected = dry_run(req, backend);
	pthread_mutex_lock(&hold->list->lock);
	hold->entry.id = ++last_id;
	DL_APPEND(hold->list->first, hold);
	pthread_mutex_unlock(&hold->list->lock);
	hold->rule->held++;
	if (recorder)
		fb_recorder_announce(recorder);
}

bool fb_hold_end(struct fb_hold *hold, bool force)
{
	bool ends;

	pthread_mutex_lock(&hold->list->lock);
	ends = force || !is_held(hold);
	if (ends)
		DL_DELETE(hold->list->first, hold);
	pthread_mutex_unlock(&hold->list->lock);
	if (!ends)
		return false;
	hold->rule->held--;
	fb_recorded_fini(&hold->entry);
	json_decref(hold->rejected);
	return true;
}

/* ---- for the control API ---- */

/* Copies the next request that passes the filter, so that it can be decoded without the lock. Returns the members
 * that only held requests have, or NULL at the end. */
static json_t *next(struct fb_holds *holds, const char *rule, struct fb_record_filter *filter, struct fb_recorded *out)
{
	json_t *members = NULL;

	pthread_mutex_lock(&holds->lock);
	for (const struct fb_hold *hold = holds->first; hold && !members; hold = hold->next) {
		if (hold->entry.id <= filter->after || !is_held(hold) || !fb_recorded_matches(&hold->entry, filter) ||
		    (rule && strcmp(rule, hold->rule->name) != 0))
			continue;
		filter->after = hold->entry.id;
		members =
			json_pack("{s:s, s:o*}", "rule", hold->rule->name, "rejected", json_deep_copy(hold->rejected));
		if (members)
			fb_recorded_copy(out, &hold->entry);
	}
	pthread_mutex_unlock(&holds->lock);
	return members;
}

json_t *fb_holds_json(struct fb_holds *holds, const char *rule, const struct fb_record_filter *filter)
{
	struct fb_record_filter left = *filter;
	json_t *list = json_array(), *members;
	struct fb_recorded entry;
	int64_t memory = 0;

	while (list && json_array_size(list) < filter->limit && memory <= FB_WHOLE_LIST_BYTES &&
	       (members = next(holds, rule, &left, &entry))) {
		if (!filter->topic || fb_recorded_mentions(&entry, filter->topic)) {
			json_t *json = fb_recorded_json(&entry, filter, &memory);

			json_object_update(json, members);
			json_array_append_new(list, json);
		}
		json_decref(members);
		fb_recorded_fini(&entry);
	}
	return list;
}

/* A request that is not listed has gone, unless it is newer than all that are. It may then be on its way to the hold.
 */
int64_t fb_holds_last_ticket(struct fb_holds *holds, const struct fb_rule *rule, int64_t count)
{
	int64_t last = rule->released;

	pthread_mutex_lock(&holds->lock);
	for (const struct fb_hold *hold = holds->first; hold && count > 0; hold = hold->next) {
		if (hold->rule == rule && is_held(hold)) {
			last = MAX(last, hold->ticket);
			count--;
		}
	}
	if (count > 0)
		last = MAX(last, rule->last_released_by_id);
	pthread_mutex_unlock(&holds->lock);
	return last + MIN(count, INT64_MAX - last);
}

/* A topic id that is no longer known may have had that name. */
static bool produces_to(const struct fb_request *req, const struct fb_reject *reject)
{
	const struct kw_ProduceRequest *body = req->body;
	bool found = false;

	pthread_rwlock_rdlock(&req->cluster->lock);
	for (int32_t t = 0; t < body->topicData.n && !found; t++) {
		const struct kw_ProduceRequest_TopicProduceData *data = &body->topicData.v[t];
		const struct fb_topic *topic = fb_topic_find_id(req->cluster, data->topicId);

		if (data->name.n > 0 ? !kw_str_is(data->name, reject->topic)
				     : topic && strcmp(topic->name, reject->topic) != 0)
			continue;
		for (int32_t p = 0; p < data->partitionData.n; p++)
			found |= data->partitionData.v[p].index == reject->partition;
	}
	pthread_rwlock_unlock(&req->cluster->lock);
	return found;
}

/* An action that can have no effect on this request is a mistake of the script, and must not pass for a decision. */
static void check_action(const struct fb_hold *hold, const struct fb_rule *rule, struct kt_obj *action)
{
	for (enum fb_action_kind kind = 0; hold->is_applied && kind < FB_ACT_hold_response; kind++)
		if (rule->actions[kind].given)
			kt_obj_fail(action, fb_action_name(kind), KT_EUSAGE,
				    "cannot be used with a held response, because the request is already applied");
	for (const struct fb_reject *reject = rule->actions[FB_ACT_reject].rejects; reject; reject = reject->next)
		if (!produces_to(hold->req, reject))
			kt_obj_fail(action, "reject", KT_EUNKNOWN,
				    "the request has no batch for partition %d of topic \"%.250s\"", reject->partition,
				    reject->topic);
}

static void release(struct fb_hold *hold, struct kt_obj *body)
{
	struct fb_rule *rule = NULL;
	struct kt_obj action;

	if (kt_obj_object(body, "action", &action))
		rule = fb_rule_for_request(&action, hold->rule->name, hold->req);
	if (rule)
		check_action(hold, rule, &action);
	if (kt_obj_done(body) == 0) {
		hold->action = rule;
		hold->is_released = true;
		hold->rule->last_released_by_id = MAX(hold->rule->last_released_by_id, hold->ticket);
		fb_server_wake(hold->req->cluster->server, hold->rule);
	} else if (rule) {
		fb_rule_unref(rule);
	}
}

bool fb_holds_release(struct fb_holds *holds, uint64_t id, struct kt_obj *body)
{
	struct fb_hold *hold;
	bool found;

	pthread_mutex_lock(&holds->lock);
	DL_SEARCH_SCALAR(holds->first, hold, entry.id, id);
	found = hold && is_held(hold);
	if (found)
		release(hold, body);
	pthread_mutex_unlock(&holds->lock);
	return found;
}
