
#include <string.h>
#include <sys/param.h>

#include "conformance/base/config_messages.h"
#include "conformance/base/vars.h"
#include "conformance/run/rules/config_limits.h"
#include "conformance/run/rules/grid.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/suite/access.h"
#include "conformance/target/new_topic.h"

/* Kafka validates the configs of a listener that does not exist, and nothing would use them. */
#define LISTENER_PREFIX "listener.name.kassay."

enum { SET, DELETE, APPEND, SUBTRACT };
enum { OLDER_RULES = 12, FIRST_CREATE_WITH_DEFAULTS = 4 };

#define OLDER "older "
#define REAL "real "
/* A broker that applies an illegal value of these configs still serves the other cases. */
#define SAFE_TO_BREAK "log.cleaner."
static const char no_valid_change[] = "a valid change was not accepted on this path";

static const struct cf_arg config_rules_args[] = {
	{"type", CF_ARG_STR, true,
	 "\"topic\" or \"group\"; \"broker\" or \"client-metrics\", which need --cluster-wide and are mostly "
	 "only validated"},
	{"topic", CF_ARG_STR, true, "a topic of the case; with the type \"topic\", it gets the values"},
	{"rules", CF_ARG_ARRAY, false,
	 "rules beyond those of each config's definition; a value maps the names of configs to texts"},
	{0},
};

static const struct resource_type {
	const char *word, *title;
	enum fb_scope scope;
	int error; /* for an illegal value */
	bool is_shared;
	const char *plain, *policy; /* configs for a valid change: a number, and the list of cleanup policies */
} types[] = {
	{"topic", "Topic configs", FB_TOPIC, KW_ERR_INVALID_CONFIG, false, "retention.ms", "cleanup.policy"},
	{"group", "Group configs", FB_GROUP, KW_ERR_INVALID_CONFIG, false, "consumer.session.timeout.ms", ""},
	{"broker", "Broker configs", FB_BROKER, KW_ERR_INVALID_REQUEST, true, "log.cleaner.backoff.ms",
	 "log.cleanup.policy"},
	{"client-metrics", "Client metrics configs", FB_CLIENT_METRICS, KW_ERR_INVALID_CONFIG, true, "interval.ms", ""},
	{0},
};

/* Returns the last, empty entry for an unknown word. */
static const struct resource_type *find_type(const char *word)
{
	const struct resource_type *type = types;

	while (type->word && strcmp(type->word, word) != 0)
		type++;
	return type;
}

static bool is_shared_type(const char *word)
{
	return find_type(word)->is_shared;
}

static const struct config_path {
	const char *name;
	unsigned scopes; /* enum fb_scope is made of single bits */
	int api, operation;
	bool is_only_validated, is_default, is_listener;
	bool is_older; /* a few rules, in the older versions of the API by turns */
	bool is_real;  /* a few rules of a broker that the run has started, without validateOnly */
} paths[] = {
	{"CreateTopics", FB_TOPIC, KW_API_CreateTopics, .operation = SET},
	{"AlterConfigs", ~0U, KW_API_AlterConfigs, .operation = SET},
	{"SET", ~0U, KW_API_IncrementalAlterConfigs, .operation = SET},
	{"APPEND", FB_TOPIC | FB_BROKER, KW_API_IncrementalAlterConfigs, .operation = APPEND},
	{"SUBTRACT", FB_TOPIC | FB_BROKER, KW_API_IncrementalAlterConfigs, .operation = SUBTRACT},
	{"validateOnly", FB_TOPIC | FB_GROUP, KW_API_IncrementalAlterConfigs, .is_only_validated = true},
	{"default AlterConfigs", FB_BROKER, KW_API_AlterConfigs, .is_default = true},
	{"default SET", FB_BROKER, KW_API_IncrementalAlterConfigs, .is_default = true},
	{"default DELETE", FB_BROKER, KW_API_IncrementalAlterConfigs, DELETE, .is_default = true},
	{"default omitted", FB_BROKER, KW_API_AlterConfigs, DELETE, .is_default = true},
	{"listener SET", FB_BROKER, KW_API_IncrementalAlterConfigs, .is_listener = true},
	{OLDER "CreateTopics", FB_TOPIC, KW_API_CreateTopics, .is_older = true},
	{OLDER "AlterConfigs", ~0U, KW_API_AlterConfigs, .is_older = true},
	{OLDER "SET", ~0U, KW_API_IncrementalAlterConfigs, .is_older = true},
	{REAL "AlterConfigs", FB_BROKER, KW_API_AlterConfigs, .is_real = true},
	{REAL "SET", FB_BROKER, KW_API_IncrementalAlterConfigs, .is_real = true},
	{REAL "default SET", FB_BROKER, KW_API_IncrementalAlterConfigs, .is_default = true, .is_real = true},
	{0},
};

struct config_grid {
	struct cf_grid grid; /* first, for offer_configs() */
	const struct resource_type *type;
	const struct config_path *path;
	char resource[CF_ID_SIZE];
	json_t *current;	     /* each config that the resource has -> its value */
	json_t *overrides;	     /* those that are set on the resource of the path; a sensitive one is null */
	struct cf_versions versions; /* of the path's API */
	bool only_validates;
	int created;
};

static int ask(struct config_grid *configs, int api, json_t *body)
{
	return cf_grid_ask(&configs->grid, (struct cf_destination){0}, api,
			   api == KW_API_DescribeConfigs ? CF_ANY_VERSION : configs->versions, body);
}

/* Returns a new object: config -> value, for the configs with this source. NULL on an error. */
static json_t *describe(struct config_grid *configs, const char *resource, int source)
{
	if (ask(configs, KW_API_DescribeConfigs, cf_describe_configs_body((int)configs->type->scope, resource)))
		return NULL;
	return cf_described_values(configs->grid.call.out->body, source);
}

/* ---- one value ---- */

static json_t *create_body(const struct config_grid *configs, json_t *values, bool validate_only)
{
	char name[CF_ID_SIZE + 16];
	struct cf_new_topic topic = {.name = name, .configs = values, .dry = validate_only};

	snprintf(name, sizeof name, "%s-%d", configs->resource, configs->created);
	return cf_new_topic_request(configs->grid.call.run->target, &topic);
}

static bool omits(const struct config_path *path)
{
	return path->api == KW_API_AlterConfigs && path->operation == DELETE;
}

/* AlterConfigs deletes the overrides that a request leaves out, so it repeats them. */
static json_t *alter_body(const struct config_grid *configs, const char *resource, json_t *values, int operation,
			  bool validate_only)
{
	const struct config_path *path = configs->path;
	bool replaces = path->api == KW_API_AlterConfigs;
	json_t *all = replaces ? json_copy(configs->overrides) : json_object(), *list = json_array(), *value;
	const char *name;

	if (!replaces || operation != DELETE)
		json_object_update(all, values);
	json_object_foreach (omits(path) ? values : NULL, name, value)
		json_object_del(all, name);
	json_object_foreach (all, name, value)
		json_array_append_new(list, json_pack("{s:s+, s:O, s:o*}", "name",
						      path->is_listener ? LISTENER_PREFIX : "", name, "value", value,
						      "configOperation", replaces ? NULL : json_integer(operation)));
	json_decref(all);
	return cf_alter_configs_body((int)configs->type->scope, resource, list, validate_only);
}

static const char *path_resource(const struct config_grid *configs)
{
	return configs->path->is_default ? "" : configs->resource;
}

static bool is_only_validated(const struct config_grid *configs, const struct cf_rule *rule, bool is_legal)
{
	return is_legal || (configs->type->is_shared && !configs->path->is_real) || configs->path->is_only_validated ||
	       rule->is_only_validated || rule->resource;
}

static json_t *offer_body(const struct config_grid *configs, const struct cf_rule *rule, json_t *values, bool is_legal)
{
	const char *resource = rule->resource && !is_legal ? rule->resource : path_resource(configs);
	bool validate_only = is_only_validated(configs, rule, is_legal);

	if (configs->path->api == KW_API_CreateTopics)
		return create_body(configs, values, validate_only);
	return alter_body(configs, resource, values, configs->path->operation, validate_only);
}

/* Removes an illegal value that the broker has stored, which could make it reject the later ones. */
static void take_back(struct config_grid *configs, json_t *values)
{
	struct cf_outcome *out = configs->grid.call.out;
	json_t *evidence = json_incref(out->evidence);

	ask(configs, configs->path->api, alter_body(configs, path_resource(configs), values, DELETE, false));
	json_decref(out->evidence);
	out->evidence = evidence;
}

static int offer_configs(struct cf_grid *grid, const struct cf_rule *rule, json_t *values, bool is_legal)
{
	struct config_grid *configs = (struct config_grid *)grid;
	bool validate_only = is_only_validated(configs, rule, is_legal);
	bool creates = configs->path->api == KW_API_CreateTopics;

	if (is_legal && configs->path->is_older)
		return cf_grid_decline(grid, "validateOnly has been tried only in the newest version");
	if (validate_only && !configs->only_validates)
		return cf_grid_decline(grid, grid->withheld.reason);
	int error = ask(configs, configs->path->api, offer_body(configs, rule, values, is_legal));

	if (creates && error == KW_ERR_TOPIC_ALREADY_EXISTS) {
		configs->created++;
		return cf_grid_decline(grid, "the broker had created a topic that it rejected");
	}
	if (error || validate_only)
		return error;
	if (creates)
		configs->created++;
	else
		take_back(configs, values);
	return 0;
}

/* ---- one path ---- */

static bool is_on_path(const struct config_path *path, const struct cf_rule *rule)
{
	if (path->is_real)
		return cf_rule_has_path(rule, path->name + strlen(REAL), false) && !rule->resource &&
		       strncmp(rule->config ? rule->config : rule->name, SAFE_TO_BREAK, strlen(SAFE_TO_BREAK)) == 0;
	if (path->is_older)
		return cf_rule_has_path(rule, path->name + strlen(OLDER), false) && !rule->resource &&
		       !rule->is_only_validated;
	return cf_rule_has_path(rule, path->name, path->operation != SET || path->is_listener);
}

static bool has_config(json_t *values, const struct cf_rule *rule)
{
	return json_object_get(values, rule->config ? rule->config : rule->name) != NULL;
}

static bool is_listed(const struct config_grid *configs, const struct cf_rule *rule)
{
	return has_config(configs->current, rule);
}

static bool has_nothing_to_omit(const struct config_grid *configs, const struct cf_rule *rule)
{
	return omits(configs->path) && !has_config(configs->overrides, rule);
}

static void prefetch_values(struct config_grid *configs, const struct cf_rule *rule, bool is_legal)
{
	json_t *list = is_legal ? rule->legal : rule->illegal, *values;
	size_t i;

	json_array_foreach (list, i, values)
		cf_prefetch_add(&configs->grid.call.prefetch, configs->path->api, CF_ANY_VERSION,
				offer_body(configs, rule, values, is_legal));
}

/* Pipelines the values of this rule and the next ones, up to the first that the broker could store. */
static void prefetch_rules(struct config_grid *configs, const struct cf_rule *rule)
{
	struct cf_grid *grid = &configs->grid;

	if (!configs->only_validates || configs->path->is_older ||
	    !cf_call_prefetches(&grid->call, (struct cf_destination){0}))
		return;
	for (; rule < grid->rules + grid->nrules; rule++) {
		if (!is_on_path(configs->path, rule) || !is_listed(configs, rule) || cf_grid_excludes(grid, rule) ||
		    has_nothing_to_omit(configs, rule))
			continue;
		prefetch_values(configs, rule, true);
		if (!is_only_validated(configs, rule, false))
			return;
		prefetch_values(configs, rule, false);
	}
}

static bool read_overrides(struct config_grid *configs)
{
	int source = configs->type->scope == FB_BROKER ? KW_SOURCE_DYNAMIC_BROKER : KW_SOURCE_TOPIC;
	const char *name;
	json_t *value;

	json_decref(configs->overrides);
	configs->overrides = configs->path->is_default ? describe(configs, "", KW_SOURCE_DYNAMIC_DEFAULT)
						       : describe(configs, configs->resource, source);
	json_object_foreach (configs->overrides, name, value)
		if (!json_is_string(value))
			return false;
	return configs->overrides != NULL;
}

/* Returns why the path cannot be tested, or NULL. */
static const char *prepare_path(struct config_grid *configs)
{
	struct cf_grid *grid = &configs->grid;
	int api = configs->path->api;

	if (configs->type->is_shared && !grid->call.run->target->cluster_wide)
		return "needs --cluster-wide";
	if (api == KW_API_AlterConfigs && !read_overrides(configs))
		return "AlterConfigs replaces all overrides, and not all of them can be read";
	configs->only_validates = cf_grid_may_validate(
		grid, api,
		api == KW_API_CreateTopics ? create_body(configs, NULL, true)
					   : alter_body(configs, path_resource(configs), NULL, SET, true));
	return NULL;
}

/* Returns a new value that leaves the resource as it is, where the operation allows that. */
static json_t *valid_change(const struct config_grid *configs)
{
	int operation = configs->path->operation;
	const char *name = operation == APPEND || operation == SUBTRACT ? configs->type->policy : configs->type->plain;
	const char *value = cf_text(configs->current, name);

	if (!*value)
		return json_object();
	if (operation == SUBTRACT)
		value = strcmp(value, "compact") == 0 ? "delete" : "compact";
	return json_pack("{s:s?}", name, operation == DELETE ? NULL : value);
}

/* Rejections show nothing on a path that rejects everything. So it must first accept a valid change, in the same
 * version and with the same flag as the illegal values. Returns why it has not, or NULL. */
static const char *open_path(struct config_grid *configs)
{
	const struct config_path *path = configs->path;
	const struct cf_rule any = {0};
	bool validate_only = is_only_validated(configs, &any, false);

	if ((validate_only || path->is_real) && !configs->only_validates)
		return configs->grid.withheld.reason;
	json_t *change = valid_change(configs);
	int error = ask(configs, path->api, offer_body(configs, &any, change, false));

	json_decref(change);
	configs->created += path->api == KW_API_CreateTopics;
	if (error == CF_DECLINED)
		return configs->grid.declined;
	/* Other cases judge whether each version works. */
	if (error && error != KW_ERR_UNSUPPORTED_VERSION && !path->is_older)
		cf_grid_fail_path(&configs->grid, "a valid change", path->name, error);
	return error ? no_valid_change : NULL;
}

static enum cf_cell_state state_behind(const char *obstacle)
{
	return obstacle == no_valid_change ? CF_NOT_TRIED : CF_NOT_TESTED;
}

/* Chooses the version for the rule with this number on an older path. False if the API has no older version. */
static bool choose_older_version(struct config_grid *configs, int number)
{
	const struct cf_target *target = configs->grid.call.run->target;
	int api = configs->path->api, min = 0, max = 0;

	cf_target_lists(target->apis, api, &min, &max);
	min = MAX(min, kw_request(api)->versions.min);
	max = MIN(MIN(max, kw_request(api)->versions.max), cf_limits_ceiling(target->limits, api));
	if (api == KW_API_CreateTopics && cf_target_factor(target) == CF_DEFAULT_FACTOR)
		min = MAX(min, FIRST_CREATE_WITH_DEFAULTS);
	if (min >= max)
		return false;
	configs->versions.min = configs->versions.max = min + number % (max - min);
	return true;
}

static void try_older_path(struct config_grid *configs)
{
	const struct config_path *path = configs->path;
	struct cf_grid *grid = &configs->grid;
	int tried = 0;

	if (!configs->current || !choose_older_version(configs, 0) || prepare_path(configs))
		return;
	for (const struct cf_rule *rule = grid->rules; rule < grid->rules + grid->nrules && tried < OLDER_RULES;
	     rule++) {
		if (!is_on_path(path, rule) || !is_listed(configs, rule) || cf_grid_excludes(grid, rule))
			continue;
		choose_older_version(configs, tried++);
		const char *obstacle = open_path(configs);

		if (obstacle)
			cf_grid_skip(grid, rule, path->name, state_behind(obstacle), obstacle);
		else
			cf_grid_try(grid, rule, path->name);
	}
}

static void try_path(struct config_grid *configs)
{
	const struct config_path *path = configs->path;
	struct cf_grid *grid = &configs->grid;
	int min, max;
	bool has_api = cf_target_lists(grid->call.run->target->apis, path->api, &min, &max);
	const char *obstacle = has_api && configs->current ? prepare_path(configs) : "DescribeConfigs failed";
	bool is_open = false;

	for (const struct cf_rule *rule = grid->rules; rule < grid->rules + grid->nrules; rule++) {
		if (!is_on_path(path, rule))
			continue;
		if (!obstacle && !is_open && is_listed(configs, rule)) {
			obstacle = open_path(configs);
			is_open = true;
		}
		if (!has_api) {
			cf_grid_skip(grid, rule, path->name, CF_NOT_IMPLEMENTED, "the broker does not list this API");
		} else if (configs->current && !is_listed(configs, rule)) {
			cf_grid_skip(grid, rule, path->name, CF_NOT_IMPLEMENTED,
				     "DescribeConfigs does not list the config");
		} else if (obstacle) {
			cf_grid_skip(grid, rule, path->name, state_behind(obstacle), obstacle);
		} else if (has_nothing_to_omit(configs, rule)) {
			cf_grid_skip(grid, rule, path->name, CF_NOT_TESTED, "the config is not set for the cluster");
		} else {
			prefetch_rules(configs, rule);
			cf_grid_try(grid, rule, path->name);
		}
	}
}

/* ---- the step ---- */

static void name_resource(struct config_grid *configs)
{
	const struct cf_call *call = &configs->grid.call;

	if (configs->type->scope == FB_BROKER)
		snprintf(configs->resource, sizeof configs->resource, "%d", call->run->target->broker_id);
	else
		snprintf(configs->resource, sizeof configs->resource, "%s",
			 configs->type->scope == FB_TOPIC ? cf_text(call->args, "topic")
							  : json_string_value(call->run->session.prefix));
}

static void fill_grid(struct config_grid *configs)
{
	struct cf_grid *grid = &configs->grid;

	for (struct cf_rule *rule = grid->rules; rule < grid->rules + grid->nrules; rule++)
		rule->error = rule->error ? rule->error : configs->type->error;
	for (configs->path = paths; configs->path->name; configs->path++) {
		configs->versions = CF_ANY_VERSION;
		if (configs->path->is_older && !grid->main_cells)
			grid->main_cells = json_array_size(grid->cells);
		if ((configs->path->scopes & configs->type->scope) &&
		    cf_instance_has_path(grid->call.run->instance, configs->path->name) &&
		    (!configs->path->is_real || grid->call.run->target->is_own))
			(configs->path->is_older ? try_older_path : try_path)(configs);
	}
	cf_grid_end(grid);
}

static int verb_config_rules(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct config_grid configs = {.grid = {.offer = offer_configs, .kind = CF_KIND_INVALID_CONFIG},
				      .type = find_type(cf_text(args, "type"))};

	if (!configs.type->word)
		return kt_fail(err, KT_EUSAGE, "type: must be \"topic\", \"group\", \"broker\" or \"client-metrics\"");
	if (!cf_call_begin(&configs.grid.call, run, args, out, err))
		return err->code;
	configs.grid.title = configs.type->title;
	name_resource(&configs);
	configs.current = describe(&configs, configs.resource, CF_ANY_SOURCE);
	json_t *rules = cf_config_rules_for(run->target, configs.type->scope, configs.current);

	json_array_extend(rules, json_object_get(args, "rules"));
	if (cf_grid_begin(&configs.grid, rules))
		fill_grid(&configs);
	else
		cf_call_end(&configs.grid.call, json_object());
	/* The step runs even without the flag, so that the report can list the rules that need it. */
	if (configs.type->is_shared && !run->target->cluster_wide)
		cf_meet(&run->session, CF_OBSTACLE_GUARD, CF_NOT_CLUSTER_WIDE ", which " CF_CLUSTER_WIDE_RISK);
	json_decref(configs.overrides);
	json_decref(configs.current);
	json_decref(rules);
	return err->code;
}

static unsigned config_rules_flags(json_t *args)
{
	return is_shared_type(cf_text(args, "type")) ? CF_VERB_TRIES_SHARED_CONFIGS : 0;
}

static void config_rules_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	if (strcmp(cf_text(args, "type"), "topic") != 0 && strcmp(cf_text(args, "type"), "group") != 0)
		visit(arg, &(struct cf_access){KW_API_IncrementalAlterConfigs, CF_CLUSTER, "", "AlterConfigs", false});
}

const struct cf_verb cf_config_rules_verb = {
	.name = "configRules",
	.help = "tries each config's limits with each API and operation",
	.args = config_rules_args,
	.with_run = verb_config_rules,
	.flags = CF_VERB_JUDGES_REJECTIONS | CF_VERB_FILLS_GRID | CF_VERB_TRIES_CONFIGS,
	.more_flags = config_rules_flags,
	.subjects = CF_SUBJECTS(
		{CF_OWN_SUBJECT, CF_CALL_MEMBERS "grid cells(?) tolerated wrongKinds(?) lastRejection(?)", NULL}),
	.accesses = CF_ACCESSES({KW_API_IncrementalAlterConfigs, CF_TOPIC, "topic", "AlterConfigs", true}),
	.more_accesses = config_rules_accesses,
};
