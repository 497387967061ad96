#include "conformance/run/rules/config_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/config_values.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/reads.h"
#include "conformance/target/release.h"

enum { NAME_SIZE = 120 };

/* Both ends are legal. */
struct range {
	long long min, max;
};

/* ---- the controller ---- */

/* Only a broker with KRaft's config for it is known to forward changes to another node. */
static bool has_other_controller(const struct cf_target *target)
{
	const char *roles = cf_text(target->settings, "process.roles");

	if (!*roles)
		return false;
	return target->controller_id >= 0 ? target->controller_id != target->broker_id : !strstr(roles, "controller");
}

/* A controller that cannot be asked supports at least the finalized level. */
int cf_controller_release_level(const struct cf_target *target)
{
	int min, max, level;

	cf_feature(target->controller_apis, "metadata.version", &min, &max, &level);
	if (max > 0)
		return max;
	return has_other_controller(target) && target->level < target->max_level ? -1 : cf_target_release_level(target);
}

/* Returns a new object: config -> value. NULL if the settings cannot be read. */
static json_t *controller_settings(const struct cf_target *target)
{
	struct cf_link link = cf_target_controller(target);
	struct cf_target controller = {0};
	json_t *response = NULL;
	char id[16];

	if (!has_other_controller(target))
		return json_deep_copy(target->settings);
	snprintf(id, sizeof id, "%d", target->controller_id);
	if (target->can[CF_CAN_CONTROLLER].present)
		response = cf_read_configs(&link, CF_CONFIG_BROKER, id, &(struct kt_err){0});
	controller.settings = cf_at(response, "results[0].configs[0]") ? json_object() : NULL;
	cf_target_add_settings(&controller, response);
	json_decref(response);
	cf_link_close(&link);
	return controller.settings;
}

/* ---- the limits ---- */

/* -1 unless the config is an INT that is not negative. */
static long long number_in(json_t *values, const char *name)
{
	long long number = *cf_text(values, name) ? strtoll(cf_text(values, name), NULL, 10) : -1;

	return number < 0 || number > INT32_MAX ? -1 : number;
}

static json_t *assignment(const char *config, long long number)
{
	return json_pack("{s:o}", config, json_sprintf("%lld", number));
}

/* The pairs come first, so that a cell shows the value at the limit. */
static void add_pair(json_t *rule, const char *config, long long legal, long long illegal)
{
	json_array_insert_new(cf_array_member(rule, "legal"), 0, assignment(config, legal));
	json_array_insert_new(cf_array_member(rule, "illegal"), 0, assignment(config, illegal));
}

/* The broker limits the group config KIND.NAME with group.KIND.min.NAME and group.KIND.max.NAME. */
static bool find_group_range(const char *config, json_t *settings, struct range *range)
{
	int kind = (int)strcspn(config, ".");
	char name[2 * NAME_SIZE];

	snprintf(name, sizeof name, "group.%.*s.min%s", kind, config, config + kind);
	range->min = number_in(settings, name);
	snprintf(name, sizeof name, "group.%.*s.max%s", kind, config, config + kind);
	range->max = number_in(settings, name);
	return range->min >= 0 && range->max >= 0;
}

/* A session must outlast the heartbeat interval, so each of the two also limits the other. */
static void narrow_by_partner(const char *config, json_t *settings, struct range *range)
{
	int kind = (int)strcspn(config, ".");
	bool is_session = strcmp(config + kind, ".session.timeout.ms") == 0;
	char name[NAME_SIZE];

	snprintf(name, sizeof name, "group.%.*s.%s", kind, config,
		 is_session ? "heartbeat.interval.ms" : "session.timeout.ms");
	long long partner = number_in(settings, name);

	if (partner >= 0 && is_session)
		range->min = MAX(range->min, partner + 1);
	else if (partner >= 0 && strcmp(config + kind, ".heartbeat.interval.ms") == 0)
		range->max = MIN(range->max, partner - 1);
}

/* Also for the broker's default of a group config, whose name has the prefix "group.". */
static void add_group_limits(json_t *rule, json_t *settings)
{
	const char *name = cf_text(rule, "rule");
	const char *config = strncmp(name, "group.", strlen("group.")) == 0 ? name + strlen("group.") : name;
	struct range range;

	if (!find_group_range(config, settings, &range))
		return;
	narrow_by_partner(config, settings, &range);
	add_pair(rule, name, range.max, range.max + 1);
	add_pair(rule, name, range.min, range.min - 1);
}

/* The broker's limits are only a guess at the controller's, so they get a row of their own. */
static void add_guessed_limits(json_t *rules, json_t *settings)
{
	for (size_t i = 0, n = json_array_size(rules); i < n; i++) {
		const char *name = cf_text(json_array_get(rules, i), "rule");
		json_t *rule = json_pack("{s:s, s:s, s:s}", "rule", name, "config", name, "doubt",
					 "the limit is the broker's, and that of the controller cannot be read");

		add_group_limits(rule, settings);
		json_object_set_new(rule, "rule", json_sprintf("%s is within the broker's limits", name));
		if (json_object_get(rule, "illegal"))
			json_array_append(rules, rule);
		json_decref(rule);
	}
}

/* A new cluster default is not compared with the pool of a broker that overrides it, so those paths are left out. */
static void add_pool_rules(json_t *rules, json_t *current)
{
	static const struct {
		const char *config, *need;
	} pools[] = {
		{"background.threads", NULL},	{"log.cleaner.threads", "setting:log.cleaner.enable=true"},
		{"num.io.threads", NULL},	{"num.network.threads", NULL},
		{"num.replica.fetchers", NULL}, {"num.recovery.threads.per.data.dir", NULL},
	};

	for (size_t i = 0; i < sizeof pools / sizeof *pools; i++) {
		const char *config = pools[i].config;
		long long size = number_in(current, config), least = MAX(size / 2, 1);

		if (size < 1)
			continue;
		json_t *rule = json_pack("{s:s+, s:s, s:[s, s], s:[s*]}", "rule", config, " at most halves or doubles",
					 "config", config, "paths", "AlterConfigs", "SET", "needs", pools[i].need);

		add_pair(rule, config, least, least - 1);
		add_pair(rule, config, 2 * size, 2 * size + 1);
		json_array_append_new(rules, rule);
	}
}

json_t *cf_config_rules_for(const struct cf_target *target, enum fb_scope scope, json_t *current)
{
	int level = scope == FB_BROKER ? cf_target_release_level(target) : cf_controller_release_level(target);
	json_t *settings = scope == FB_GROUP ? controller_settings(target) : json_deep_copy(target->settings);
	json_t *rules = cf_config_rules(scope, level), *rule;
	size_t i;

	json_array_foreach (rules, i, rule) {
		const char *name = cf_text(rule, "rule");

		add_group_limits(rule, settings);
		/* With eligible leader replicas, no value is legal for a single broker. */
		if (scope == FB_BROKER && strcmp(name, "min.insync.replicas") == 0 &&
		    number_in(settings, "eligible.leader.replicas.version") > 0)
			json_object_set_new(rule, "paths", json_pack("[s]", "default *"));
		if (json_array_size(json_object_get(rule, "legal")) == 0 && *cf_text(current, name))
			json_object_set_new(rule, "legal", json_pack("[{s:s}]", name, cf_text(current, name)));
	}
	if (scope == FB_BROKER)
		add_pool_rules(rules, current);
	if (!settings)
		add_guessed_limits(rules, target->settings);
	json_decref(settings);
	return rules;
}
