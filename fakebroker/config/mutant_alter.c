/* Mutants of AlterConfigs and IncrementalAlterConfigs: the correct check sees a changed copy of the request, or its
 * results are changed. */
#include "fakebroker/base/mutants.h"
#include "fakebroker/config/mutant_configs.h"
#include "fakebroker/config/mutant_values.h"

static const struct fb_kvs *existing(const struct fb_alter *alter)
{
	static const struct fb_kvs none;
	const struct fb_resource *found = fb_resource_find(alter->configs, (enum fb_scope)alter->resource->resourceType,
							   alter->resource->resourceName);

	return found ? &found->kvs : &none;
}

/* NULL if the resource has no such config. */
static const struct fb_configdef *def_of(const struct fb_alter *alter, struct kw_str name)
{
	return fb_configdef_find(alter->configs->defs, (enum fb_scope)alter->resource->resourceType, name);
}

/* ---- requests ---- */

/* SET, or DELETE for a null value. */
static struct fb_alter_config assignment(struct kw_str name, struct kw_str value)
{
	return (struct fb_alter_config){name, (int8_t)(value.n < 0 ? FB_DELETE : FB_SET), value};
}

static struct fb_alter_config misread_list_operation(const struct fb_alter *alter, struct fb_alter_config config)
{
	bool appends = config.configOperation == FB_APPEND;

	if (config.value.n < 0) {
		if (fb_mutant(FB_M_NULL_OPERAND_TAKEN) && alter->facts->controller)
			config.configOperation = FB_DELETE;
	} else if (fb_mutant(FB_M_APPEND_REPLACES) && appends) {
		config.configOperation = FB_SET;
	} else if (fb_mutant(FB_M_SUBTRACT_IGNORED) && !appends) {
		config = assignment(config.name, fb_kvs_get(alter->existing, config.name));
	}
	return config;
}

static struct fb_alter_config misread_operation(const struct fb_alter *alter, struct fb_alter_config config)
{
	const struct fb_configdef *def = def_of(alter, config.name);
	int8_t type = alter->resource->resourceType, operation = config.configOperation;
	bool is_list = def && def->type == FB_LIST && (type == FB_TOPIC || type == FB_BROKER);

	if (type == FB_BROKER_LOGGER)
		return config;
	if (is_list && (operation == FB_APPEND || operation == FB_SUBTRACT))
		return misread_list_operation(alter, config);
	if (fb_mutant(FB_M_NULL_TAKEN) && operation == FB_SET)
		return assignment(config.name, config.value);
	if (fb_mutant(FB_M_DELETE_IGNORED) && operation == FB_DELETE)
		return assignment(config.name, fb_kvs_get(alter->existing, config.name));
	if (fb_mutant(FB_M_DELETE_UNKNOWN_REFUSED) && operation == FB_DELETE && !def && type != FB_BROKER)
		return assignment(config.name, kw_str(""));
	return config;
}

static bool is_named_from(const struct fb_alter_resource *resource, int32_t first, struct kw_str name)
{
	for (int32_t i = first; i < resource->nconfigs; i++)
		if (kw_str_eq(resource->configs[i].name, name))
			return true;
	return false;
}

/* Returns the original without memory. */
static struct fb_alter_resource misread_resource(const struct fb_alter *alter)
{
	const struct fb_alter_resource *resource = alter->resource;
	const struct fb_kvs *old = alter->existing;
	struct fb_alter_config *configs =
		kw_alloc(alter->arena, ((size_t)resource->nconfigs + old->n) * sizeof *configs);
	int32_t n = 0;

	if (!configs)
		return *resource;
	for (int32_t i = 0; i < resource->nconfigs; i++) {
		struct fb_alter_config config = resource->configs[i];

		if ((fb_mutant(FB_M_KEY_TWICE_TAKEN) && is_named_from(resource, i + 1, config.name)) ||
		    (fb_mutant(FB_M_NULL_TAKEN) && alter->legacy && config.value.n < 0))
			continue;
		configs[n++] = alter->legacy ? config : misread_operation(alter, config);
	}
	for (size_t i = 0; i < old->n; i++)
		if (fb_mutant(FB_M_LEGACY_MERGES) && alter->legacy && !is_named_from(resource, 0, old->v[i].name))
			configs[n++] = assignment(old->v[i].name, old->v[i].value);
	return (struct fb_alter_resource){resource->resourceType, resource->resourceName, configs, n};
}

/* ---- results ---- */

/* Gives a rejected resource the changes of those keys whose values are valid by themselves. */
static void keep_valid_changes(struct fb_alter alter, struct fb_alter_result *result)
{
	const char *message;

	alter.result = &(struct fb_alter_result){0};
	alter.fault = &(enum fb_fault){0};
	alter.existing = existing(&alter);
	fb_alter_compute(&alter, FB_AT_CONTROLLER);
	result->changes = alter.touched;
	for (size_t i = 0; i < alter.ntouched; i++) {
		struct fb_change change = alter.touched[i];
		const struct fb_configdef *def = def_of(&alter, change.name);

		if (def && change.value.n >= 0 && fb_value_check(def, change.value, alter.arena, &message))
			result->changes[result->nchanges++] = change;
	}
}

static void change_result(struct fb_alter alter, const struct fb_alter_request *request, struct fb_alter_result *result)
{
	if (fb_mutant(FB_M_UNKNOWN_TYPE_TAKEN) && !alter.facts->controller &&
	    !fb_describe_knows(alter.facts, result->resourceType)) {
		result->errorCode = KW_ERR_NONE;
		result->errorMessage = NULL;
	}
	if (!fb_mutant(FB_M_GOOD_KEYS_APPLIED) || !result->errorCode || !result->forwarded)
		return;
	/* A forwarded resource occurs once in the request. */
	for (int32_t i = 0; i < request->nresources; i++) {
		alter.resource = &request->resources[i];
		if (alter.resource->resourceType == result->resourceType &&
		    kw_str_eq(alter.resource->resourceName, result->resourceName))
			keep_valid_changes(alter, result);
	}
}

static void spread_last_error(struct fb_alter_answer *answer)
{
	int16_t error = KW_ERR_NONE;

	for (size_t i = 0; i < answer->nresults; i++)
		if (answer->results[i].errorCode)
			error = answer->results[i].errorCode;
	for (size_t i = 0; i < answer->nresults; i++)
		answer->results[i].errorCode = error;
}

int fb_mutant_alter_check(const struct fb_configs *configs, const struct fb_config_facts *facts,
			  const struct fb_alter_request *request, struct kw_arena *arena,
			  struct fb_alter_answer *answer)
{
	struct fb_alter alter = {.configs = configs, .facts = facts, .arena = arena, .legacy = request->legacy};
	struct fb_alter_resource *resources = kw_alloc(arena, (size_t)request->nresources * sizeof *resources);
	const struct fb_alter_request misread = {request->legacy, resources, request->nresources};

	if (!resources)
		return KT_ENOMEM;
	for (int32_t i = 0; i < request->nresources; i++) {
		alter.resource = &request->resources[i];
		alter.existing = existing(&alter);
		resources[i] = misread_resource(&alter);
	}
	if (fb_alter_check(configs, facts, &misread, arena, answer) < 0)
		return KT_ENOMEM;
	for (size_t i = 0; i < answer->nresults && !answer->fault; i++)
		change_result(alter, &misread, &answer->results[i]);
	if (fb_mutant(FB_M_RESOURCE_SPREADS))
		spread_last_error(answer);
	return 0;
}
