#include "conformance/run/runner/case_info.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "conformance/run/runner/baseline.h"
#include "conformance/run/runner/pace.h"

/* The bits of cf_case_info.family. Further families share the last. */
enum { FAMILIES = 64 };

bool cf_case_tests_hook(const struct cf_case *cas)
{
	return cas->family_flags & CF_FAMILY_HOOKS;
}

/* A repeat on a user's own topic would store more invalid samples there than the report lists. */
bool cf_case_can_repeat(const struct cf_case *cas)
{
	return !cas->destructive && !cas->named_topic;
}

bool cf_has_passed_before(const struct cf_runner *runner, const struct cf_item *item)
{
	return runner->repeats_passes || cf_entry_has_passed(cf_baseline_case(runner->baseline, item->instance.id));
}

/* `seen` has the families so far, and then NULL. */
static uint64_t family_bit(const char **seen, const char *family)
{
	int i = 0;

	while (i < FAMILIES - 1 && seen[i] && strcmp(seen[i], family) != 0)
		i++;
	seen[i] = family;
	return UINT64_C(1) << i;
}

/* `numbers` maps the tags so far to their numbers. If there are too many, the latest share those of the earliest. */
static void add_tag(struct cf_case_info *info, json_t *numbers, const char *name)
{
	json_int_t number = cf_integer(numbers, name, (json_int_t)(json_object_size(numbers) % CF_TAGS));

	json_object_set_new(numbers, name, json_integer(number));
	for (int k = 0; k < info->ntags; k++)
		if (info->tags[k] == number)
			return;
	if (info->ntags < CF_TAGS_PER_CASE)
		info->tags[info->ntags++] = (uint16_t)number;
}

/* A case's rules are its requirements, but all grids have the same one. Its path is given by its topics' configs,
 * unless it is a part of a grid, which has the topics of all parts. */
static void add_tags(struct cf_case_info *info, json_t *numbers, const struct cf_instance *instance)
{
	const struct cf_case *cas = instance->cas;
	const char *variable, *config;
	json_t *topic, *value;

	if (cf_instance_part(instance)) {
		add_tag(info, numbers, cas->id);
		add_tag(info, numbers, cf_instance_part(instance));
		return;
	}
	if (cf_case_has(cas, CF_VERB_FILLS_GRID))
		add_tag(info, numbers, cas->id);
	else
		for (size_t i = 0; i < cas->nrequirements; i++)
			add_tag(info, numbers, cas->requirements[i]->id);
	json_object_foreach (cas->topics, variable, topic) {
		json_object_foreach (json_object_get(topic, "configs"), config, value)
			add_tag(info, numbers, config);
		json_object_foreach (json_object_get(topic, "optionalConfigs"), config, value)
			add_tag(info, numbers, config);
	}
}

/* The plain core cases keep their failures: a lost record does not tell whether writing or reading is broken, and they
 * decide the grades. */
static struct cf_case_info info_of(const struct cf_runner *runner, const struct cf_item *item)
{
	const struct cf_instance *instance = &item->instance;
	const struct cf_case *cas = instance->cas;
	enum cf_bounce bounce = cf_instance_bounce(instance);

	return (struct cf_case_info){
		.id = instance->id,
		.stage = item->stage,
		.cas = cas,
		.bounce = bounce,
		.is_alone = item->alone || cf_pace_needs_room(runner->target, cas),
		.uses_settings = item->footprint != CF_OWN_NAMES,
		.is_staggered = item->staggered,
		.ages = cas->traits.ages,
		.is_risky = item->staggered || bounce || cas->destructive || cf_case_has(cas, CF_VERB_RESTARTS_NODE),
		.can_run = !item->disabled && runner->supervised &&
			   cf_instance_can_run(instance, runner->target, &(struct cf_judgement){0}),
		.can_repeat = cf_case_can_repeat(cas),
		.is_opening = cf_is_opening_case(instance->id),
		.is_essential = item->stage <= CF_CLIENT_TASKS || cf_is_sanity(instance) ||
				(cas->task && item->stage < CF_OTHER_CASES),
		.tests_rules = cas->family_flags & CF_FAMILY_RULES,
		.sweeps_configs = cf_case_has(cas, CF_VERB_TRIES_CONFIGS) && cf_case_has(cas, CF_VERB_FILLS_GRID),
		.is_version = instance->version >= 0,
		.is_restart_basic = bounce && cas->core && cas->quiet,
		.writes = cf_case_has(cas, CF_VERB_WRITES_RECORDS),
		.keeps_failure =
			item->stage == CF_BASICS || cf_case_tests_hook(cas) || (cas->core && instance->version < 0),
		.may_fail = item->may_fail,
		.has_passed_before = cf_has_passed_before(runner, item),
		.has_failed_before = cf_verdict_failed(cf_baseline_case(runner->baseline, instance->id)->verdict) ||
				     cf_verdict_failed(cf_baseline_case(runner->rerun, instance->id)->verdict),
	};
}

static void describe_task(struct cf_case_info *info, const struct cf_case *cas)
{
	if (!cas->task || !cas->workflow)
		return;
	info->client = strcmp(cf_case_client(cas), CF_JAVA) == 0 ? 2 : 1;
	info->workflow = (int)(cas->workflow - cf_workflows);
	info->is_further_task = strcmp(cas->task, CF_ORDINARY_TASK) != 0;
}

struct cf_case_info *cf_case_infos_new(const struct cf_runner *runner)
{
	struct cf_case_info *infos = calloc(runner->items.n + 1, sizeof *infos);
	const char *families[FAMILIES] = {0};
	json_t *tags = json_object();

	for (size_t i = 0; infos && i < runner->items.n; i++) {
		const struct cf_case *cas = runner->items.v[i].instance.cas;

		infos[i] = info_of(runner, &runner->items.v[i]);
		infos[i].family = family_bit(families, cas->family);
		infos[i].apis = i > 0 && infos[i - 1].cas == cas ? infos[i - 1].apis : cf_case_step_apis(cas);
		infos[i].apis.has[KW_API_CreateTopics] |= json_object_size(cas->topics) > 0;
		describe_task(&infos[i], cas);
		add_tags(&infos[i], tags, &runner->items.v[i].instance);
	}
	json_decref(tags);
	return infos;
}
