#include "conformance/target/defects.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/target/trail.h"

struct cf_defects *cf_defects_new(void)
{
	struct cf_defects *defects = calloc(1, sizeof *defects);

	if (defects)
		pthread_mutex_init(&defects->lock, NULL);
	return defects;
}

static void defect_fini(struct cf_defect *defect)
{
	json_decref(defect->step);
	free(defect->found_in);
}

void cf_defects_free(struct cf_defects *defects)
{
	if (!defects)
		return;
	for (int api = 0; api < KC_API_KEYS; api++)
		defect_fini(&defects->of_api[api]);
	pthread_mutex_destroy(&defects->lock);
	free(defects);
}

static bool was_met_in_set_up(struct cf_defects *defects, int api, enum kc_defect kind)
{
	pthread_mutex_lock(&defects->lock);
	bool was_met = defects->of_api[api].kind == kind && !defects->of_api[api].found_in;

	pthread_mutex_unlock(&defects->lock);
	return was_met;
}

/* A response that Java cannot read fails its own case, whose condition then grades it, unless even the plain requests
 * of the set-up get such responses. */
bool cf_defect_is_tolerated(const struct cf_limits *limits, int api, enum kc_defect kind, bool is_step)
{
	if (!limits || api >= KC_API_KEYS)
		return !is_step;
	if (limits->learns_versions && cf_set_up_workflow(api))
		return !limits->defects->are_suspect || cf_limits_tried_all_versions(limits, api);
	return !is_step || kind == KC_TRAILING_BYTES || was_met_in_set_up(limits->defects, api, kind);
}

void cf_defect_note(const struct cf_limits *limits, int api, enum kc_defect kind, json_t *step)
{
	if (!limits || api >= KC_API_KEYS)
		return;
	struct cf_defect *known = &limits->defects->of_api[api];
	const char *found_in = limits->learns_versions ? NULL : cf_trail_case();

	if (kind == KC_TRAILING_BYTES)
		cf_trail_note_trailing_bytes(api, cf_text(step, "defect"));
	pthread_mutex_lock(&limits->defects->lock);
	if (known->kind != kind && known->kind != KC_INVALID_ENCODING) {
		defect_fini(known);
		*known = (struct cf_defect){kind, json_deep_copy(step), found_in ? strdup(found_in) : NULL};
	}
	pthread_mutex_unlock(&limits->defects->lock);
}

void cf_defects_suspect(struct cf_limits *limits)
{
	struct cf_defects *defects = limits->defects;

	for (int api = 0; limits->learns_versions && !defects->are_suspect && api < KC_API_KEYS; api++)
		if (defects->of_api[api].kind != KC_NO_DEFECT && cf_set_up_workflow(api)) {
			defects->are_suspect = true;
			limits->ceiling_changes++;
		}
}

json_t *cf_defects_unreadable(const struct cf_limits *limits, int api)
{
	json_t *step = json_object_get(json_object_get(limits->unreadable, kw_api_name(api)), "step");
	bool was_tolerated =
		cf_integer(limits->defects->of_api[api].step, "version", -1) >= cf_integer(step, "version", 0);
	bool has_avoiding_helped = limits->defects->are_suspect && !cf_limits_tried_all_versions(limits, api);

	return was_tolerated && !has_avoiding_helped ? NULL : step;
}
