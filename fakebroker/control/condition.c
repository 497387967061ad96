#include "fakebroker/control/condition.h"

#include "fakebroker/control/endpoints.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/rules/rules.h"
#include "fakebroker/rules/scheduler.h"

static void read_rule(struct fb_condition *c, struct kt_obj *obj, struct fb_cluster *cluster)
{
	json_t *rule = fb_rules_get(cluster->rules, c->rule);

	if (!rule)
		kt_obj_fail(obj, "rule", KT_EUNKNOWN, "there is no fault injection rule \"%s\"", c->rule);
	json_decref(rule);
	c->kind = kt_obj_any(obj, "held") ? FB_AWAIT_HELD : FB_AWAIT_HITS;
	kt_obj_int64(obj, c->kind == FB_AWAIT_HELD ? "held" : "hits", 1, INT64_MAX, &c->count);
}

static void read_offset(struct fb_condition *c, struct kt_obj *obj)
{
	const char *name = kt_obj_str(obj, "group", &c->group) ? "committedOffset" : "endOffset";

	c->kind = c->group ? FB_AWAIT_COMMIT : FB_AWAIT_END_OFFSET;
	kt_obj_need(obj, name, NULL);
	kt_obj_int(obj, "partition", 0, INT32_MAX, &c->partition);
	kt_obj_int64(obj, name, 0, INT64_MAX, &c->count);
}

static void read_group(struct fb_condition *c, struct kt_obj *obj)
{
	static const char *const states[] = {
		"Stable", "Empty", "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling",
		"Dead",	  NULL};
	int state;

	c->kind = FB_AWAIT_GROUP;
	c->count = 0;
	c->members = -1;
	if (kt_obj_enum(obj, "state", states, &state))
		c->state = states[state];
	kt_obj_int(obj, "members", 0, INT32_MAX, &c->members);
	kt_obj_int64(obj, "epoch", 0, INT32_MAX, &c->count);
}

static void read_requests(struct fb_condition *c, struct kt_obj *obj, const struct fb_cluster *cluster)
{
	const char *api;
	int64_t after = 0;

	if (kt_obj_str(obj, "api", &api) && (c->filter.api = kw_api_key(api)) < 0)
		kt_fail(obj->err, KT_EUNKNOWN, "api: Kafka has no API \"%s\"", api);
	kt_obj_int(obj, "node", fb_least_node_id(cluster), INT32_MAX, &c->filter.node);
	kt_obj_int64(obj, "after", 0, INT64_MAX, &after);
	kt_obj_int64(obj, "count", 1, INT64_MAX, &c->count);
	c->filter.after = (uint64_t)after;
}

static void read_sync(struct fb_condition *c, struct kt_obj *obj)
{
	c->kind = FB_AWAIT_SYNC;
	if (!json_is_true(kt_obj_any(obj, "hooksSynced")))
		kt_obj_fail(obj, "hooksSynced", KT_ERANGE, "must be true, or be left out");
}

void fb_condition_read(struct fb_condition *c, struct kt_obj *obj, struct fb_cluster *cluster)
{
	*c = (struct fb_condition){FB_AWAIT_REQUESTS, .count = 1, .filter = {.api = -1, .node = -1}};
	if (kt_obj_str(obj, "rule", &c->rule))
		read_rule(c, obj, cluster);
	else if (kt_obj_str(obj, "topic", &c->topic))
		read_offset(c, obj);
	else if (kt_obj_str(obj, "group", &c->group))
		read_group(c, obj);
	else if (kt_obj_int64(obj, "timeline", 1, INT64_MAX, &c->count))
		c->kind = FB_AWAIT_TIMELINE;
	else if (kt_obj_any(obj, "hooksSynced"))
		read_sync(c, obj);
	else
		read_requests(c, obj, cluster);
	if (cluster->proxy && !c->rule && c->kind != FB_AWAIT_REQUESTS && c->kind != FB_AWAIT_SYNC)
		kt_obj_fail(obj, NULL, KT_EUSAGE, "waiting for %s is " FB_NOT_IN_PROXY,
			    c->topic   ? "a partition offset"
			    : c->group ? "a consumer group"
				       : "the scenario's \"timeline\"");
}

/* -1 if there is no such object. */
static int64_t member_take(json_t *object, const char *name)
{
	int64_t value = object ? json_integer_value(json_object_get(object, name)) : -1;

	json_decref(object);
	return value;
}

static bool group_holds(struct fb_condition *c, struct fb_cluster *cluster)
{
	struct fb_group_status status;
	bool exists = fb_groups_status(cluster, kw_str(c->group), &status);

	if (!exists)
		status = (struct fb_group_status){.state = "Dead"};
	c->actual = status.epoch;
	c->actual_state = status.state;
	c->actual_members = status.members;
	return (c->state ? strcmp(c->state, status.state) == 0 : exists) && status.epoch >= c->count &&
	       (c->members < 0 || c->members == status.members);
}

bool fb_condition_holds(struct fb_condition *c, struct fb_cluster *cluster)
{
	switch (c->kind) {
	case FB_AWAIT_REQUESTS:
		c->actual += (int64_t)fb_recorder_count(cluster->recorder, &c->filter);
		break;
	case FB_AWAIT_HITS:
	case FB_AWAIT_HELD:
		c->actual =
			member_take(fb_rules_get(cluster->rules, c->rule), c->kind == FB_AWAIT_HITS ? "hits" : "held");
		break;
	case FB_AWAIT_COMMIT:
		c->actual = fb_groups_committed(cluster, kw_str(c->group), kw_str(c->topic), c->partition);
		break;
	case FB_AWAIT_END_OFFSET:
		c->actual = member_take(fb_partition_json(cluster, c->topic, c->partition), "logEndOffset");
		break;
	case FB_AWAIT_TIMELINE:
		c->actual = (int64_t)fb_scheduler_status(cluster->scheduler).timeline_done;
		break;
	case FB_AWAIT_SYNC:
		c->actual = fb_remote_hooks_synced(cluster);
		break;
	case FB_AWAIT_GROUP:
		return group_holds(c, cluster);
	}
	return c->actual >= c->count;
}

json_t *fb_condition_actual(const struct fb_condition *c)
{
	if (c->kind == FB_AWAIT_GROUP)
		return json_pack("{s:s?, s:i, s:I}", "state", c->actual_state, "members", c->actual_members, "epoch",
				 (json_int_t)c->actual);
	return c->kind == FB_AWAIT_REQUESTS ? NULL : json_integer(c->actual);
}
