/* requestRules: the rules of one request that has validateOnly, such as those for topic names or quotas. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/run/rules/grid.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/verbs/verbs.h"

enum { PADDED_MAX = INT16_MAX };

static const struct cf_arg request_rules_args[] = {
	{"title", CF_ARG_STR, true, "heading of the grid in the report"},
	{"api", CF_ARG_STR, true, "name of the API"},
	{"body", CF_ARG_OBJECT, true, "a valid request with \"validateOnly\": true"},
	{"into", CF_ARG_PATH, true, "path of the object in the body whose members a value replaces"},
	{"rules", CF_ARG_ARRAY, true,
	 "the rules; in a value, {\"pad\": TEXT, \"to\": N} is a text of N characters, filled with x or "
	 "the character \"with\", and {\"after\": N} is N + 1"},
	{0},
};

static json_t *padded(const char *text, const char *filler, size_t missing)
{
	char *padding = calloc(missing + 1, 1);

	if (!padding)
		return NULL;
	memset(padding, *filler ? *filler : 'x', missing);
	json_t *whole = json_sprintf("%s%s", text, padding);

	free(padding);
	return whole;
}

static void compute_members(json_t *object)
{
	const char *name;
	json_t *member;

	json_object_foreach (object, name, member) {
		json_int_t missing = cf_integer(member, "to", 0) - (json_int_t)strlen(cf_text(member, "pad"));

		if (missing > 0 && missing <= PADDED_MAX)
			json_object_set_new(object, name,
					    padded(cf_text(member, "pad"), cf_text(member, "with"), (size_t)missing));
		else if (cf_integer(member, "after", INT64_MAX) < INT64_MAX)
			json_object_set_new(object, name, json_integer(cf_integer(member, "after", 0) + 1));
	}
}

static int offer_request(struct cf_grid *grid, const struct cf_rule *rule, json_t *value, bool is_legal)
{
	json_t *args = grid->call.args, *given = json_object_get(args, "body");
	int api = kw_api_key(cf_text(args, "api"));
	json_t *body =
		api == KW_API_CreateTopics ? cf_creation_adapt(&grid->call.run->session, given) : json_deep_copy(given);

	(void)rule;
	(void)is_legal;
	json_object_update(cf_at(body, cf_text(args, "into")), value);
	compute_members(cf_at(body, cf_text(args, "into")));
	return cf_grid_ask(grid, (struct cf_destination){0}, api, CF_ANY_VERSION, body);
}

static const char no_valid_request[] = "the broker did not accept a valid request";

/* Returns why no rule can be tested, or NULL. */
static const char *open_path(struct cf_grid *grid, const char *api, json_t *body)
{
	if (!cf_grid_may_validate(grid, kw_api_key(api), json_incref(body)))
		return grid->withheld.reason;
	int error = offer_request(grid, NULL, NULL, true);

	if (error && error != CF_DECLINED && error != KW_ERR_UNSUPPORTED_VERSION)
		cf_grid_fail_path(grid, "a valid request", api, error);
	return error ? no_valid_request : NULL;
}

static int verb_request_rules(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_grid grid = {.offer = offer_request, .title = cf_text(args, "title"), .kind = CF_KIND_INVALID_CONFIG};
	const char *api = cf_text(args, "api"), *obstacle;
	json_t *body = json_object_get(args, "body");

	if (kw_api_key(api) < 0)
		return kt_fail(err, KT_EUSAGE, "api: must be the name of a Kafka API, such as \"CreateTopics\"");
	if (!cf_flag(body, "validateOnly") || !json_is_object(cf_at(body, cf_text(args, "into"))))
		return kt_fail(err, KT_EUSAGE,
			       "body: needs \"validateOnly\": true, and an object at the path \"into\"");
	if (!cf_call_begin(&grid.call, run, args, out, err) || !cf_grid_begin(&grid, json_object_get(args, "rules")))
		return err->code;
	obstacle = open_path(&grid, api, body);
	for (const struct cf_rule *rule = grid.rules; rule < grid.rules + grid.nrules; rule++) {
		if (obstacle)
			cf_grid_skip(&grid, rule, api, obstacle == no_valid_request ? CF_NOT_TRIED : CF_NOT_TESTED,
				     obstacle);
		else
			cf_grid_try(&grid, rule, api);
	}
	return cf_grid_end(&grid);
}

const struct cf_verb cf_request_rules_verb = {
	.name = "requestRules",
	.help = "tries rules for a request that has validateOnly",
	.args = request_rules_args,
	.with_run = verb_request_rules,
	.flags = CF_VERB_JUDGES_REJECTIONS | CF_VERB_FILLS_GRID | CF_VERB_TAKES_REQUEST,
	.subjects = CF_SUBJECTS(
		{CF_OWN_SUBJECT, CF_CALL_MEMBERS "grid cells(?) tolerated wrongKinds(?) lastRejection(?)", NULL}),
	.more_accesses = cf_send_access,
};
