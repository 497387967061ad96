/* The endpoints for fault injection: rules, cluster events and reset. */
#include <event2/http.h>
#include <stdlib.h>

#include "fakebroker/control/endpoints.h"
#include "fakebroker/rules/events.h"
#include "fakebroker/rules/holds.h"
#include "fakebroker/rules/scheduler.h"

enum { HTTP_STATE_CONFLICT = 409, UNMET_SIZE = 4096 };

void fb_get_rules(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	answer->json = *rest ? fb_rules_get(ask->cluster->rules, rest) : fb_rules_json(ask->cluster->rules);
	if (!answer->json)
		fb_answer_error(answer, HTTP_NOTFOUND, "there is no fault injection rule \"%s\"", rest);
}

void fb_put_rule(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};
	struct kt_obj obj;
	json_t *name = json_string(rest);

	if (!*rest || !name)
		fb_answer_error(answer, HTTP_BADREQUEST,
				"the path must be /v1/rules/NAME, where NAME is a rule name in UTF-8");
	else if (!fb_open_body(ask, &obj, &err, answer))
		;
	else if (fb_rules_put(ask->cluster->rules, rest, &obj) < 0)
		fb_answer_err(answer, &err);
	else
		answer->json = fb_rules_get(ask->cluster->rules, rest);
	json_decref(name);
}

void fb_delete_rule(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	if (fb_rules_delete(ask->cluster->rules, rest))
		answer->json = json_object();
	else
		fb_answer_error(answer, HTTP_NOTFOUND, "there is no fault injection rule \"%s\"", rest);
}

void fb_delete_rules(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	char unmet[UNMET_SIZE];

	(void)rest;
	fb_rules_newly_unmet(ask->cluster->rules, unmet, sizeof unmet);
	fb_rules_clear(ask->cluster->rules);
	answer->json = json_pack("{s:s*}", "unmet", *unmet ? unmet : NULL);
}

static void release_by_id(const struct fb_ask *ask, struct kt_obj *obj, struct fb_answer *answer)
{
	int64_t id = 0;

	kt_obj_int64(obj, "id", 0, INT64_MAX, &id);
	kt_obj_any(obj, "action");
	if (kt_obj_done(obj) == 0 && !fb_holds_release(fb_rules_holds(ask->cluster->rules), (uint64_t)id, obj))
		fb_answer_error(answer, HTTP_NOTFOUND,
				"no request with id %lld is held; GET /v1/requests?held=1 lists the held requests",
				(long long)id);
	else if (obj->err->code)
		fb_answer_err(answer, obj->err);
	else
		answer->json = json_object();
}

void fb_post_release(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	int64_t count = INT64_MAX;
	const char *name = NULL;
	struct kt_err err = {0};
	struct kt_obj obj;

	(void)rest;
	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	if (kt_obj_any(&obj, "id")) {
		release_by_id(ask, &obj, answer);
		return;
	}
	kt_obj_need(&obj, "rule", NULL);
	kt_obj_str(&obj, "rule", &name);
	kt_obj_int64(&obj, "count", 1, INT64_MAX, &count);
	if (kt_obj_done(&obj))
		fb_answer_err(answer, &err);
	else if (fb_rules_release(ask->cluster->rules, name, count))
		answer->json = json_object();
	else
		fb_answer_error(answer, HTTP_NOTFOUND, "there is no fault injection rule \"%s\"", name);
}

void fb_post_events(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};
	struct kt_obj event;
	json_t *rejection;

	(void)rest;
	if (!fb_open_body(ask, &event, &err, answer))
		return;
	if (fb_event_check(ask->cluster, &event)) {
		fb_answer_err(answer, &err);
		return;
	}
	fb_scheduler_pause(ask->cluster->scheduler);
	rejection = json_object();
	if (fb_event_run(ask->cluster, &event, rejection))
		fb_answer_error(answer, HTTP_STATE_CONFLICT, "%s", err.text);
	else
		answer->json = json_object();
	json_object_update(answer->json, rejection);
	json_decref(rejection);
	fb_scheduler_resume(ask->cluster->scheduler);
}

void fb_post_reset(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};
	char unmet[UNMET_SIZE];

	(void)rest;
	fb_rules_unmet(ask->cluster->rules, unmet, sizeof unmet);
	if (json_is_array(ask->body.root) || json_object_size(ask->body.root) > 0)
		fb_answer_error(answer, HTTP_BADREQUEST, "%s does not accept a request body", ask->path);
	else if (ask->resetter.reset(ask->resetter.arg, &err))
		fb_answer_error(answer, HTTP_STATE_CONFLICT, "cannot reset: %s", err.text);
	else
		answer->json = json_pack("{s:s?}", "unmet", *unmet ? unmet : NULL);
}
