#include "fakebroker/request/targets.h"

#include "lib/wire/fields.h"

/* ---- the schema ---- */

const struct kw_field *fb_error_field(const struct kw_struct *st, int version)
{
	const struct kw_field *field = kw_field_find(st, "errorCode");

	if (!field)
		field = kw_field_find(st, "partitionErrorCode");
	return field && kw_field_exists(field, version) ? field : NULL;
}

/* The first array whose elements have an error code at any depth. */
static const struct kw_field *results_of(const struct kw_struct *st, int version)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++)
		if (kw_field_is_array(field) && field->sub && kw_field_exists(field, version) &&
		    (fb_error_field(field->sub, version) || results_of(field->sub, version)))
			return field;
	return NULL;
}

struct fb_target_list fb_target_list(const struct kw_struct *request, const struct kw_struct *response, int version)
{
	const struct kw_field *results = results_of(response, version);

	/* DescribeLogDirs asks for topics but responds by directory. */
	if (request && results && request != &kw_DescribeLogDirsRequest_struct)
		for (uint32_t i = 0; i < request->nfields; i++)
			if (kw_field_is_array(&request->fields[i]) && kw_field_exists(&request->fields[i], version))
				return (struct fb_target_list){&request->fields[i], results};
	return (struct fb_target_list){NULL, NULL};
}

unsigned fb_field_roles(const struct kw_field *field)
{
	switch (field->entity) {
	case KW_ENTITY_TOPIC:
		return FB_ROLE_TOPIC;
	case KW_ENTITY_TOPIC_ID:
		return FB_ROLE_TOPIC_ID;
	case KW_ENTITY_PARTITION:
		return FB_ROLE_PARTITION;
	case KW_ENTITY_GROUP:
		return FB_ROLE_GROUP;
	case KW_ENTITY_TRANSACTIONAL_ID:
		return FB_ROLE_TRANSACTION;
	case KW_ENTITY_COORDINATOR_KEY:
		return FB_ROLE_GROUP | FB_ROLE_TRANSACTION;
	default:
		return field->type == KW_RECORDS ? FB_ROLE_RECORDS : 0;
	}
}

static unsigned roles_below(const struct kw_struct *request, const struct kw_struct *response, int version)
{
	struct fb_target_list list = fb_target_list(request, response, version);
	unsigned roles = 0;

	for (uint32_t i = 0; request && i < request->nfields; i++)
		if (!kw_field_is_array(&request->fields[i]) || &request->fields[i] == list.request)
			roles |= fb_field_roles(&request->fields[i]);
	return list.request ? roles | roles_below(list.request->sub, list.response->sub, version) : roles;
}

unsigned fb_api_roles(int api_key)
{
	const struct kw_msg *request = kw_request(api_key);
	unsigned roles = 0;

	for (int version = request->versions.min; version <= request->versions.max; version++)
		roles |= roles_below(request->root, kw_response(api_key)->root, version);
	return roles;
}

/* ---- targets ---- */

/* An empty name or a zero id is a field that the version lacks. */
static struct fb_target enter_value(struct fb_target target, unsigned roles, const void *value)
{
	const struct kw_str *text = value;

	if (((roles & (FB_ROLE_TOPIC | FB_ROLE_GROUP | FB_ROLE_TRANSACTION)) && text->n <= 0) ||
	    (roles == FB_ROLE_TOPIC_ID && kw_uuid_eq(*(const struct kw_uuid *)value, (struct kw_uuid){0})))
		return target;
	if (roles & FB_ROLE_TOPIC)
		target.topic = *text;
	if (roles & FB_ROLE_GROUP)
		target.group = *text;
	if (roles & FB_ROLE_TRANSACTION)
		target.transactional_id = *text;
	if (roles & FB_ROLE_TOPIC_ID)
		target.topic_id = *(const struct kw_uuid *)value;
	if (roles & FB_ROLE_PARTITION)
		target.partition = *(const int32_t *)value;
	if (roles & FB_ROLE_RECORDS)
		target.records = value;
	target.roles |= roles;
	return target;
}

static bool is_config_resource(const struct kw_struct *st)
{
	return st == &kw_DescribeConfigsRequest_DescribeConfigsResource_struct ||
	       st == &kw_AlterConfigsRequest_AlterConfigsResource_struct ||
	       st == &kw_IncrementalAlterConfigsRequest_AlterConfigsResource_struct;
}

struct fb_target fb_target_enter(struct fb_target target, const struct kw_struct *st, const void *value)
{
	if (is_config_resource(st)) {
		target.config_type = *(const int8_t *)kw_field_at(kw_field_find(st, "resourceType"), value);
		target.config_name = *(const struct kw_str *)kw_field_at(kw_field_find(st, "resourceName"), value);
	}
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++)
		if (!kw_field_is_array(field))
			target = enter_value(target, fb_field_roles(field), kw_field_at(field, value));
	return target;
}

struct kw_str fb_target_topic(struct fb_request *req, const struct fb_target *target)
{
	struct kw_str name = KW_NULL_STR;
	const struct fb_topic *topic;

	if (target->roles & FB_ROLE_TOPIC)
		return target->topic;
	pthread_rwlock_rdlock(&req->cluster->lock);
	topic = fb_topic_find_id(req->cluster, target->topic_id);
	if (topic)
		name = kw_str_dup(&req->arena, kw_str(topic->name));
	pthread_rwlock_unlock(&req->cluster->lock);
	return name;
}

const char *fb_target_topic_of(struct fb_request *req, const struct kw_struct *st, const void *value)
{
	const struct fb_target target = fb_target_enter((struct fb_target){0}, st, value);
	struct kw_str name = fb_target_topic(req, &target);

	return name.n < 0 ? NULL : kw_strndup(&req->arena, name.s, (size_t)name.n);
}

bool fb_target_equal(const struct fb_target *a, const struct fb_target *b)
{
	bool by_id = a->roles & b->roles & FB_ROLE_TOPIC_ID;

	return a->partition == b->partition && kw_str_eq(a->group, b->group) &&
	       kw_str_eq(a->transactional_id, b->transactional_id) &&
	       (by_id ? kw_uuid_eq(a->topic_id, b->topic_id) : kw_str_eq(a->topic, b->topic));
}

/* ---- filtering ---- */

struct filter {
	struct fb_request *req;
	fb_target_test *test;
	const void *arg;
	bool wanted;
};

static bool passes(const struct filter *f, struct fb_target target)
{
	return f->test(f->req, &target, f->arg) == f->wanted;
}

/* Replaces the list in `copy` by a filtered one. False if no target remains. */
static bool filter_struct(const struct filter *f, const struct kw_struct *request, const struct kw_struct *response,
			  void *copy, struct fb_target target)
{
	struct fb_target_list list = fb_target_list(request, response, f->req->version);
	struct kw_arr *all = list.request ? kw_field_at(list.request, copy) : NULL, kept = {0};

	target = fb_target_enter(target, request, copy);
	if (!all || all->n <= 0)
		return passes(f, target);
	kept.v = kw_alloc(&f->req->arena, (size_t)all->n * kw_type_size(list.request));
	for (int32_t i = 0; kept.v && i < all->n; i++) {
		void *element = kw_element_at(list.request, &kept, kept.n);

		memcpy(element, kw_element_at(list.request, all, i), kw_type_size(list.request));
		if (list.request->sub)
			kept.n += filter_struct(f, list.request->sub, list.response->sub, element, target);
		else
			kept.n += passes(f, enter_value(target, fb_field_roles(list.request), element));
	}
	*all = kept;
	return kept.n > 0;
}

const void *fb_targets_filter(struct fb_request *req, fb_target_test *test, const void *arg, bool wanted)
{
	const struct kw_struct *request = kw_request(req->api->key)->root, *response = kw_response(req->api->key)->root;
	const struct filter f = {req, test, arg, wanted};
	void *copy = kw_alloc(&req->arena, request->size);

	if (!copy)
		return NULL;
	memcpy(copy, req->body, request->size);
	return filter_struct(&f, request, response, copy, (struct fb_target){0}) && !req->arena.failed ? copy : NULL;
}

const void *fb_targets_none(struct fb_request *req)
{
	const struct kw_struct *request = kw_request(req->api->key)->root;
	struct fb_target_list list = fb_target_list(request, kw_response(req->api->key)->root, req->version);
	void *copy = list.request ? kw_alloc(&req->arena, request->size) : NULL;

	if (copy) {
		memcpy(copy, req->body, request->size);
		*(struct kw_arr *)kw_field_at(list.request, copy) = (struct kw_arr){0};
	}
	return copy;
}
