#include "fakebroker/cli/config_rules.h"

#include "lib/config/user.h"
#include "lib/text/json.h"

static int add_entry(struct fb_cluster *cluster, struct kw_str scope, struct kw_str name, const char *levels,
		     struct kt_err *err)
{
	struct kt_json doc;
	struct kt_arr configs;
	struct kt_obj top;
	json_t *scenario;

	if (kt_json_parse(&doc, "--config-rules", levels, strlen(levels), err) == 0) {
		scenario = json_pack("{s:[{s:s#, s:s#, s:O}]}", "configs", "scope", scope.s, scope.n, "name", name.s,
				     name.n, "mvValidators", doc.root);
		kt_obj_open(&top, NULL, scenario, "$", err);
		kt_obj_array(&top, "configs", &configs);
		fb_configdefs_add_json(cluster->defs, &configs);
		json_decref(scenario);
	}
	kt_json_fini(&doc);
	return err->code;
}

static int add(struct fb_cluster *cluster, const char *argument, struct kt_err *err)
{
	const char *equals = strchr(argument, '='), *colon = strchr(argument, ':');
	struct kt_err why = {0};
	struct kw_str scope, name;

	if (!equals || !colon || colon > equals)
		return kt_fail(err, KT_EUSAGE, "--config-rules %s: SCOPE:NAME=JSON is expected", argument);
	scope = (struct kw_str){argument, (int32_t)(colon - argument)};
	name = (struct kw_str){colon + 1, (int32_t)(equals - colon - 1)};
	if (add_entry(cluster, scope, name, equals + 1, &why))
		return kt_fail(err, why.code, "--config-rules for %.*s config %.*s: %s", scope.n, scope.s, name.n,
			       name.s, why.text);
	return 0;
}

int fb_config_rules_add(struct fb_cluster *cluster, const struct kt_list *arguments, struct kt_err *err)
{
	for (size_t i = 0; i < arguments->n; i++)
		if (add(cluster, arguments->v[i], err))
			return err->code;
	return 0;
}
