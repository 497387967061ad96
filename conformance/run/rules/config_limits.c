#include "conformance/run/rules/config_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/member.h"

enum { NAME_SIZE = 120 };

/* Both ends are legal. */
struct range {
	long long min, max;
};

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

/* A new cluster default is not compared with the pool of a broker that overrides it, so those paths are left out. */
static void add_pool_rules(json_t *rules, json_t *current)
{
	static const char *const pools[] = {"background.threads",   "log.cleaner.threads",
					    "num.io.threads",	    "num.network.threads",
					    "num.replica.fetchers", "num.recovery.threads.per.data.dir"};

	for (size_t i = 0; i < sizeof pools / sizeof *pools; i++) {
		long long size = number_in(current, pools[i]), least = MAX(size / 2, 1);

		if (size < 1)
			continue;
		json_t *rule = json_pack("{s:s+, s:s, s:[s, s]}", "rule", pools[i], " at most halves or doubles",
					 "config", pools[i], "paths", "AlterConfigs", "SET");

		add_pair(rule, pools[i], least, least - 1);
		add_pair(rule, pools[i], 2 * size, 2 * size + 1);
		json_array_append_new(rules, rule);
	}
}

void cf_apply_config_limits(json_t *rules, enum fb_scope scope, json_t *current, json_t *settings)
{
	json_t *rule;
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
}
