/* alter and describe: the configs of one resource. */
#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/verbs/verbs.h"

enum { INCREMENTAL_ALTER_CONFIGS = 44, DESCRIBE_CONFIGS = 32 };

static const struct cf_arg alter_args[] = {
	{"resource", CF_ARG_STR, true,
	 "the config resource: \"topic:NAME\", \"broker:ID\", \"broker:\" (all brokers), \"group:ID\" or "
	 "\"client-metrics:NAME\""},
	{"set", CF_ARG_OBJECT, false, "map of config names to values or null"},
	{"delete", CF_ARG_ARRAY, false, "names of the configs to delete"},
	{"append", CF_ARG_OBJECT, false, "map of list-type config names to the elements to append"},
	{"subtract", CF_ARG_OBJECT, false, "map of list-type config names to the elements to remove"},
	{"validateOnly", CF_ARG_BOOL, false, "true: validate the change without applying it (default: false)"},
	{"to", CF_ARG_STR, false, "\"broker\" (default) or \"controller\""},
	CF_VERSION_ARG,
	{0},
};

static const struct cf_arg describe_args[] = {
	{"resource", CF_ARG_STR, true, "the config resource, in the same format as for `alter`"},
	{"keys", CF_ARG_ARRAY, false, "the configs to describe (default: all)"},
	CF_VERSION_ARG,
	{0},
};

static const struct {
	const char *word;
	int type;
} types[] = {{"topic", 2}, {"broker", 4}, {"broker-logger", 8}, {"client-metrics", 16}, {"group", 32}};

static const struct {
	const char *member;
	int operation;
} operations[] = {{"set", 0}, {"delete", 1}, {"append", 2}, {"subtract", 3}};

static int split_resource(json_t *args, int *type, const char **name, struct kt_err *err)
{
	const char *resource = json_string_value(json_object_get(args, "resource")), *colon = strchr(resource, ':');
	size_t n = colon ? (size_t)(colon - resource) : 0;

	for (size_t i = 0; colon && i < sizeof types / sizeof *types; i++)
		if (strlen(types[i].word) == n && strncmp(types[i].word, resource, n) == 0) {
			*type = types[i].type;
			*name = colon + 1;
			return 0;
		}
	return kt_fail(err, KT_EUSAGE,
		       "resource: must be TYPE:NAME, not \"%s\"; the types are topic, broker, broker-logger, "
		       "client-metrics and group", resource);
}

static json_t *alterations(json_t *args)
{
	json_t *out = json_array(), *value;
	const char *name;
	size_t k;

	for (size_t i = 0; i < sizeof operations / sizeof *operations; i++) {
		json_t *member = json_object_get(args, operations[i].member);

		json_object_foreach(member, name, value)
			json_array_append_new(out, json_pack("{s:s, s:i, s:O}", "name", name, "configOperation",
							     operations[i].operation, "value", value));
		json_array_foreach(member, k, value)
			json_array_append_new(out, json_pack("{s:O, s:i, s:n}", "name", value, "configOperation",
							     operations[i].operation, "value"));
	}
	return out;
}

int cf_verb_alter(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(session, json_string_value(json_object_get(args, "to")), NULL, err);
	const char *name;
	int type;

	if (!link || split_resource(args, &type, &name, err))
		return err->code;
	cf_session_ask(session, link, INCREMENTAL_ALTER_CONFIGS, args,
		       json_pack("{s:[{s:i, s:s, s:o}], s:b}", "resources", "resourceType", type, "resourceName", name,
				 "configs", alterations(args), "validateOnly", cf_flag(args, "validateOnly")),
		       out, err);
	cf_outcome_select(out, "responses[0]");
	return err->code;
}

static int verb_describe(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(session, "broker", NULL, err);
	json_t *keys = json_object_get(args, "keys");
	const char *name;
	int type;

	if (!link || split_resource(args, &type, &name, err))
		return err->code;
	cf_session_ask(session, link, DESCRIBE_CONFIGS, args,
		       json_pack("{s:[{s:i, s:s, s:O}]}", "resources", "resourceType", type, "resourceName", name,
				 "configurationKeys", keys ? keys : json_null()),
		       out, err);
	cf_outcome_select(out, "results[0]");
	return err->code;
}

static void alter_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	cf_config_access(KW_API_IncrementalAlterConfigs, args, visit, arg);
}

const struct cf_verb cf_alter_verb = {
	.name = "alter",
	.help = "sends IncrementalAlterConfigs for one resource",
	.args = alter_args,
	.with_session = cf_verb_alter,
	.flags = CF_VERB_NEEDS_EXPECT,
	.event = CF_EVENT_CONFIG,
	.more_accesses = alter_accesses,
};

static void describe_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	cf_config_access(KW_API_DescribeConfigs, args, visit, arg);
}

const struct cf_verb cf_describe_verb = {
	.name = "describe",
	.help = "sends DescribeConfigs for one resource",
	.args = describe_args,
	.with_session = verb_describe,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_HAS_API,
	.api = KW_API_DescribeConfigs,
	.more_accesses = describe_accesses,
};
