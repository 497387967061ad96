/* A config that no hook reads was meant for one if its name has a hook's prefix or is a slip away from a hook's config,
 * or if its value is a hook's class. A properties file may be that of a broker with other plugins, so only
 * a slip is an error there. */
#include "fakebroker/cli/hook_names.h"

#include <limits.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/hooks/plugin.h"
#include "lib/config/node_configs.h"
#include "lib/config/parse.h"
#include "lib/config/suggest.h"
#include "lib/text/near.h"
#include "lib/validators/options.h"

static const struct kind {
	const char *what, *prefix, *list;
	const char *common; /* an option of every class, or NULL */
} kinds[] = {
	[FB_HOOK_VALIDATOR] = {"validator", FB_VALIDATOR_PREFIX, "record.validator.classes", FB_OPTION_TOPICS},
	[FB_HOOK_OBSERVER] = {"observer", FB_OBSERVER_PREFIX, "observer.class.name", NULL},
};
enum { KINDS = sizeof kinds / sizeof *kinds };

struct survey {
	const struct fb_broker_process *process;
	struct kw_arena arena;
	enum fb_hook_kind kind; /* of the classes that are being added */
	int32_t node;		/* whose configs are being visited */
	json_t *names;		/* the configs that hooks read, as keys */
	json_t *classes;	/* by name: the config that lists such classes */
	json_t *owners;		/* the prefixes of the classes that may read any option, as keys */
	struct kt_err *err;
};

static bool has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

static const struct kind *kind_of(const char *name)
{
	for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++)
		if (has_prefix(name, kind->prefix))
			return kind;
	return NULL;
}

static void add(struct survey *survey, json_t *set, const char *key, const char *value)
{
	if (json_object_set_new_nocheck(set, key, json_string(value)))
		kt_fail(survey->err, KT_ENOMEM, "out of memory");
}

static void add_class(void *arg, const union fb_class *class)
{
	struct survey *survey = arg;
	const struct kind *kind = &kinds[survey->kind];
	const char *owner = kw_sprintf(&survey->arena, "%s%s.", kind->prefix, class->head.name);

	add(survey, survey->classes, class->head.name, kind->list);
	if (!class->head.options)
		add(survey, survey->owners, owner, "");
	for (const struct kassay_option *option = class->head.options; owner && option && option->name; option++)
		add(survey, survey->names, kw_sprintf(&survey->arena, "%s%s", owner, option->name), "");
	if (owner && kind->common)
		add(survey, survey->names, kw_sprintf(&survey->arena, "%s%s", owner, kind->common), "");
}

/* Adds the classes of the files that a list names as FILE#CLASS. */
static bool add_listed(void *arg, const struct fb_change *config)
{
	struct survey *survey = arg;
	char entry[PATH_MAX];
	int more;

	if (!kw_str_is(config->name, kinds[survey->kind].list) || config->value.n <= 0)
		return true;
	const char *list = kw_strndup(&survey->arena, config->value.s, (size_t)config->value.n);

	while (list && (more = kv_list_next(&list, entry, sizeof entry)) != 0) {
		char *hash = more > 0 ? strrchr(entry, '#') : NULL;

		if (!hash)
			continue;
		*hash = '\0';
		fb_class_each(survey->kind, entry, add_class, survey);
	}
	return true;
}

static void each_config(struct survey *survey, bool (*visit)(void *arg, const struct fb_change *config))
{
	const struct fb_cluster *cluster = survey->process->cluster;

	for (size_t i = 0; i <= cluster->nnodes; i++) {
		survey->node = i == 0 ? FB_ALL_NODES : cluster->nodes[i - 1].id;
		fb_configs_each_own(cluster->configs, survey->node, visit, survey);
	}
	fb_configs_each(cluster->configs, visit, survey);
}

static void add_known(struct survey *survey)
{
	const struct fb_cluster *cluster = survey->process->cluster;

	for (const struct fb_configdef *def = NULL; (def = fb_configdef_next(cluster->defs, FB_BROKER, def));)
		if (kind_of(def->name))
			add(survey, survey->names, def->name, "");
	for (size_t kind = 0; kind < KINDS; kind++) {
		survey->kind = (enum fb_hook_kind)kind;
		fb_class_each(survey->kind, NULL, add_class, survey);
		for (size_t i = 0; cluster->plugins && cluster->plugins[i]; i++)
			fb_class_each(survey->kind, cluster->plugins[i], add_class, survey);
		each_config(survey, add_listed);
	}
}

static bool is_read(const struct survey *survey, const struct fb_change *config, const char *name)
{
	const char *owner;
	json_t *unused;

	json_object_foreach (survey->owners, owner, unused)
		if (has_prefix(name, owner))
			return true;
	if (kind_of(name))
		return json_object_get(survey->names, name) != NULL;
	return fb_is_kafka_config(config->name) ||
	       fb_configdef_find(survey->process->cluster->defs, (enum fb_scope)config->resourceType, config->name);
}

/* The config of which the name is a near miss, or NULL. */
static const char *find_near(struct survey *survey, const char *name)
{
	struct kt_near near;
	const char *known;
	json_t *unused;

	while ((unsigned char)*name > SCHAR_MAX) /* such as a byte order mark */
		name++;
	kt_near_init(&near, name);
	json_object_foreach (survey->names, known, unused)
		kt_near_offer_config(&near, known);
	return near.best;
}

/* The config that takes a class which the value lists, or NULL. */
static const char *find_by_class(struct survey *survey, const struct fb_change *config)
{
	const char *value = kw_sprintf(&survey->arena, "%.*s", FB_STR(config->value)), *known;
	json_t *list;

	json_object_foreach (survey->classes, known, list)
		if (fb_list_has(value, kw_str(known)))
			return json_string_value(list);
	return NULL;
}

/* Gives the error the place of the config. Returns whether that is a properties file. */
static bool locate(const struct survey *survey, const struct fb_change *config, const char *name, struct kt_err *err)
{
	const struct fb_broker_process *process = survey->process;

	if (config->resourceType == FB_TOPIC) {
		fb_scenario_blame_topic(&process->scenario, config->resourceName, config->name, config->value, err);
		return false;
	}
	for (size_t i = 0; i < process->properties.n; i++) {
		const struct fb_properties *file = &process->properties.v[i];
		const struct kt_prop *prop = kt_props_find(&file->props, name);

		if (!prop)
			continue;
		err->line = prop->line;
		snprintf(err->file, sizeof err->file, "%s", file->file);
		return true;
	}
	fb_scenario_blame(&process->scenario, survey->node, config->name, config->value, err);
	return false;
}

static bool check_config(void *arg, const struct fb_change *config)
{
	struct survey *survey = arg;
	const char *name = kw_sprintf(&survey->arena, "%.*s", FB_STR(config->name));
	struct kt_err why = {0};

	if (!name || survey->err->code || is_read(survey, config, name))
		return !survey->err->code;
	const char *near = find_near(survey, name), *meant = near ? near : find_by_class(survey, config);
	const struct kind *kind = kind_of(meant ? meant : name);

	if (!kind)
		return true;
	if (meant)
		kt_fail(&why, KT_EUNKNOWN, "no %s reads the config %s; did you mean %s?", kind->what, name, meant);
	else
		kt_fail(&why, KT_EUNKNOWN,
			"no %s reads the config %s; see fakebroker --list %ss, or load its class with --plugin",
			kind->what, name, kind->what);
	if (!locate(survey, config, name, &why) || near) {
		*survey->err = why;
		return false;
	}
	fb_log_line(KASSAY_WARN, "%s:%d: %s", why.file, why.line, why.text);
	return true;
}

int fb_check_hook_names(const struct fb_broker_process *process, struct kt_err *err)
{
	struct survey survey = {.process = process,
				.names = json_object(),
				.classes = json_object(),
				.owners = json_object(),
				.err = err};

	kw_arena_init(&survey.arena, 0);
	add_known(&survey);
	each_config(&survey, check_config);
	if (survey.arena.failed)
		kt_fail(err, KT_ENOMEM, "out of memory");
	kw_arena_fini(&survey.arena);
	json_decref(survey.names);
	json_decref(survey.classes);
	json_decref(survey.owners);
	return err->code;
}
