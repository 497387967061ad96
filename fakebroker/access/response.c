#include "fakebroker/access/response.h"

#include "fakebroker/access/check.h"
#include "fakebroker/request/results.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

static const struct resource {
	unsigned roles;
	int16_t error;
	const char *message;
} resources[] = {
	[KW_ACL_TOPIC] = {FB_ROLE_TOPIC | FB_ROLE_TOPIC_ID, KW_ERR_TOPIC_AUTHORIZATION_FAILED,
			  "Topic authorization failed."},
	[KW_ACL_GROUP] = {FB_ROLE_GROUP, KW_ERR_GROUP_AUTHORIZATION_FAILED, "Group authorization failed."},
	[KW_ACL_CLUSTER] = {0, KW_ERR_CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."},
	[KW_ACL_TRANSACTIONAL_ID] = {FB_ROLE_TRANSACTION, KW_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
				     "Transactional Id authorization failed."},
};

/* ---- what the client may not see ---- */

static bool is_hidden(const struct fb_request *req, const struct fb_need *need, const struct kw_struct *st,
		      const void *value)
{
	const struct fb_target target = fb_target_enter((struct fb_target){0}, st, value);

	for (uint32_t i = 0; i < st->nfields; i++)
		if (fb_field_roles(&st->fields[i]) & resources[need->resource].roles)
			return !fb_need_met(req, need, &target);
	return false;
}

/* Removes the denied elements from all lists, at any depth. True if there were any. */
static bool prune(const struct fb_request *req, const struct fb_need *need, const struct kw_struct *st, void *value)
{
	bool pruned = false;

	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		struct kw_arr *list;
		int32_t kept = 0;

		if (!field->sub || kw_is_pointer(field))
			continue;
		if (!kw_field_is_array(field)) {
			pruned |= prune(req, need, field->sub, kw_field_at(field, value));
			continue;
		}
		list = kw_field_at(field, value);
		for (int32_t i = 0; i < list->n; i++) {
			void *element = kw_element_at(field, list, i);

			if (is_hidden(req, need, field->sub, element))
				continue;
			pruned |= prune(req, need, field->sub, element);
			memmove(kw_element_at(field, list, kept++), element, field->sub->size);
		}
		if (kept < list->n) {
			list->n = kept;
			pruned = true;
		}
	}
	return pruned;
}

static void hide_groups(const struct fb_request *req, const struct fb_need *need)
{
	const struct kw_field *field = kw_field_find(kw_response(req->api->key)->root, "groups");
	const struct kw_arr *groups = kw_field_at(field, req->response);

	for (int32_t i = 0; i < groups->n; i++) {
		void *group = kw_element_at(field, groups, i);
		struct kw_str *id = kw_field_at(kw_field_find(field->sub, "groupId"), group), kept = *id;

		if (!prune(req, need, field->sub, group))
			continue;
		kw_set_defaults(field->sub, group);
		*id = kept;
		fb_result_fail(field->sub, group, req->version, KW_ERR_TOPIC_AUTHORIZATION_FAILED,
			       "The group has described topic(s) that the client is not authorized to describe.");
	}
}

static void hide_configs(const struct fb_request *req, const struct fb_need *need)
{
	const struct kw_CreateTopicsResponse *response = req->response;

	for (int32_t i = 0; i < response->topics.n; i++) {
		struct kw_CreateTopicsResponse_CreatableTopicResult *topic = &response->topics.v[i];

		if (topic->errorCode || fb_client_may(req, need->operation, need->resource, topic->name))
			continue;
		topic->topicConfigErrorCode = KW_ERR_TOPIC_AUTHORIZATION_FAILED;
		topic->numPartitions = topic->replicationFactor = -1;
		topic->configs.n = 0;
	}
}

/* ---- the results of denied targets ---- */

/* A client that may describe a topic learns its name, or that it does not exist. */
static void detail_deletions(struct fb_request *req)
{
	const struct kw_DeleteTopicsResponse *response = req->response;

	for (int32_t i = 0; i < response->responses.n; i++) {
		struct kw_DeleteTopicsResponse_DeletableTopicResult *out = &response->responses.v[i];
		const struct fb_topic *topic = out->name.n < 0 ? fb_topic_find_id(req->cluster, out->topicId)
							       : fb_topic_find(req->cluster, out->name);
		struct kw_str name = topic ? kw_str(topic->name) : out->name;

		if (out->errorCode != KW_ERR_TOPIC_AUTHORIZATION_FAILED ||
		    !fb_client_may(req, KW_ACL_DESCRIBE, KW_ACL_TOPIC, name))
			continue;
		if (topic) {
			out->name = kw_str_dup(&req->arena, name);
		} else {
			out->errorCode = KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
			out->errorMessage = kw_str("This server does not host this topic-partition.");
		}
	}
}

static int16_t add_denied(struct fb_request *req, const struct fb_need *need, const void *denied)
{
	const struct resource *as = &resources[need->kind == FB_NEED_SOME ? KW_ACL_CLUSTER : need->resource];
	const struct kw_struct *root = kw_response(req->api->key)->root;
	const struct kw_field *top_error = fb_error_field(root, req->version);

	if (top_error && *(int16_t *)kw_field_at(top_error, req->response))
		return 0;
	switch (req->api->key) {
	case KW_API_AlterPartitionReassignments:
	case KW_API_DescribeUserScramCredentials:
	case KW_API_ElectLeaders: /* these have the error at both levels */
		fb_results_add(req, denied, as->error, as->message);
		fb_result_fail(root, req->response, req->version, as->error, as->message);
		break;
	case KW_API_DescribeLogDirs: /* early versions only return no directories */
		fb_result_fail(root, req->response, req->version, as->error, as->message);
		break;
	default:
		if (need->resource == KW_ACL_TOPIC)
			fb_results_add(req, denied, as->error, as->message);
		else
			fb_results_add_outermost(req, denied, as->error, as->message);
	}
	return as->error;
}

int16_t fb_access_complete(struct fb_request *req)
{
	const struct fb_access *access = req->access;
	int16_t error = 0;

	pthread_rwlock_rdlock(&req->cluster->lock);
	for (size_t i = 0; i < access->nneeds; i++) {
		const struct fb_need *need = access->needs[i];

		if (need->kind == FB_NEED_LISTED)
			prune(req, need, kw_response(req->api->key)->root, req->response);
		else if (need->kind == FB_NEED_ASSIGNED)
			hide_groups(req, need);
		else if (need->kind == FB_NEED_CONFIGS)
			hide_configs(req, need);
	}
	for (size_t i = 0; i < access->nneeds; i++)
		if (access->denied[i])
			error = add_denied(req, access->needs[i], access->denied[i]);
	if (error && req->api->key == KW_API_DeleteTopics)
		detail_deletions(req);
	pthread_rwlock_unlock(&req->cluster->lock);
	return error;
}
