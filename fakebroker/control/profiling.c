/* PUT and DELETE /v1/profile. */
#include <event2/http.h>
#include <string.h>

#include "fakebroker/control/endpoints.h"
#include "fakebroker/hooks/profile/profile.h"

enum { SECONDS_DEFAULT = 120, SECONDS_MAX = 3600 };

void fb_put_profile(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	static const char *const kinds[] = {[FB_HOOK_VALIDATOR] = "validator", [FB_HOOK_OBSERVER] = "observer", NULL};
	int kind = FB_HOOK_OBSERVER, seconds = SECONDS_DEFAULT;
	struct kt_err err = {0};
	const char *classes = NULL;
	bool with_stacks = true;
	struct kt_obj body;

	(void)rest;
	if (!fb_open_body(ask, &body, &err, answer))
		return;
	kt_obj_need(&body, "hook", NULL);
	kt_obj_enum(&body, "hook", kinds, &kind);
	if (kt_obj_str(&body, "classes", &classes) && strlen(classes) >= FB_PROFILE_CLASSES_MAX)
		kt_obj_fail(&body, "classes", KT_ERANGE, "must have fewer than %d bytes", FB_PROFILE_CLASSES_MAX);
	kt_obj_bool(&body, "stacks", &with_stacks);
	kt_obj_int(&body, "seconds", 1, SECONDS_MAX, &seconds);
	if (kt_obj_done(&body) || fb_profile_start((enum fb_hook_kind)kind, classes, with_stacks, seconds, &err))
		fb_answer_err(answer, &err);
	else
		answer->json = json_object();
}

void fb_delete_profile(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};

	(void)ask;
	(void)rest;
	answer->json = fb_profile_finish(&err);
	if (!answer->json)
		fb_answer_error(answer, HTTP_INTERNAL, "%s", err.text);
}
