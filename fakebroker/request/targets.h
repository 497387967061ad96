/* The targets of a request: the partitions, topics, groups or resources that get an error code each in the response.
 *
 * The schema tables say where they are, so nothing here depends on a handler. A request without such a list is its own
 * single target.
 */
#ifndef KASSAY_FAKEBROKER_REQUEST_TARGETS_H
#define KASSAY_FAKEBROKER_REQUEST_TARGETS_H

#include "fakebroker/request/request.h"

/* What a field says about a target. */
enum fb_role {
	FB_ROLE_TOPIC = 1,
	FB_ROLE_TOPIC_ID = 2,
	FB_ROLE_PARTITION = 4,
	FB_ROLE_GROUP = 8,
	FB_ROLE_TRANSACTION = 16,
	FB_ROLE_RECORDS = 32,
};

/* What the enclosing structs say about a place in a message. All zero is the top of the message. */
struct fb_target {
	unsigned roles; /* the members that are set */
	struct kw_str topic, group, transactional_id;
	struct kw_uuid topic_id;
	int32_t partition;
	const struct kw_records *records;
	int8_t config_type; /* of a config resource, which has no role; else 0 */
	struct kw_str config_name;
};

/* A list of the request, and the list of the response that mirrors it. Both are NULL below the last level. */
struct fb_target_list {
	const struct kw_field *request, *response;
};

/* request is NULL for an element that is no struct. */
struct fb_target_list fb_target_list(const struct kw_struct *request, const struct kw_struct *response, int version);
/* The struct's own error code in this version, or NULL. */
const struct kw_field *fb_error_field(const struct kw_struct *st, int version);
/* A set of enum fb_role. */
unsigned fb_field_roles(const struct kw_field *field);
/* The roles that the targets of an API have in any version. */
unsigned fb_api_roles(int api_key);

/* Adds what the fields of a struct say. */
struct fb_target fb_target_enter(struct fb_target target, const struct kw_struct *st, const void *value);
/* The topic's name, looked up by id if necessary; null if unknown. Under no lock. */
struct kw_str fb_target_topic(struct fb_request *req, const struct fb_target *target);
/* The same for the topic that a struct names, as a string in the arena; NULL if unknown. */
const char *fb_target_topic_of(struct fb_request *req, const struct kw_struct *st, const void *value);
bool fb_target_equal(const struct fb_target *a, const struct fb_target *b);

/* A copy of req->body, in the arena, with only the targets for which test() returns `wanted`. NULL if there are none,
 * or if req->arena.failed. */
typedef bool fb_target_test(struct fb_request *req, const struct fb_target *target, const void *arg);
const void *fb_targets_filter(struct fb_request *req, fb_target_test *test, const void *arg, bool wanted);
/* A copy of req->body whose list of targets is empty. NULL if it has no such list, or if req->arena.failed. */
const void *fb_targets_none(struct fb_request *req);

#endif
