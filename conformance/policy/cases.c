/* Makes the cases of each rule from the templates in cases.json. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/policy/policy.h"
#include "conformance/policy/verbs.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/run.h"
#include "lib/text/embed.h"

KT_EMBED(cf_policy_templates, "conformance/policy/cases.json");

static const struct cf_verb **all_verbs(void)
{
	static const struct cf_verb *const own[] = {&cf_use_topic_verb,
						    &cf_enable_verb,
						    &cf_disable_verb,
						    &cf_samples_verb,
						    &cf_offer_verb,
						    &cf_route_verb,
						    NULL};
	size_t n = 0, count = sizeof own / sizeof(struct cf_verb *);

	while (cf_verbs[n])
		n++;
	const struct cf_verb **verbs = calloc(n + count, sizeof(struct cf_verb *));

	for (size_t i = 0; verbs && i < n + count; i++)
		verbs[i] = i < n ? cf_verbs[i] : own[i - n];
	return verbs;
}

/* Whether a group of templates applies to the rule. */
static bool applies(const char *group, const struct cf_rule *rule)
{
	const struct {
		const char *name;
		bool applies;
	} groups[] = {
		{"invalid", rule->invalid.n > 0},
		{"derived", rule->derived.n > 0},
		{"records", rule->kind == CF_RULE_RECORDS},
		{"ownTopic", rule->kind == CF_RULE_RECORDS && !rule->topic},
		{"brokerWide", rule->kind == CF_RULE_RECORDS && !rule->topic && !json_object_size(rule->topic_config) &&
				       !json_object_get(rule->all->legal_configs, CF_VALIDATOR_CLASSES)},
		{"tombstones", rule->tombstones.n > 0 && !rule->topic}, /* they could delete a key of a named topic */
		{"topicConfig", json_object_size(rule->topic_config) > 0},
		{"creation", rule->kind != CF_RULE_RECORDS && rule->kind != CF_RULE_NAME},
		{"names", rule->kind == CF_RULE_NAME},
		{"config", rule->kind == CF_RULE_CONFIG},
		{"list", rule->def.type == FB_LIST},
		{"defaults", rule->def.synonym != NULL},
		{"partitions", rule->kind == CF_RULE_PARTITIONS},
		{"replicas", rule->kind == CF_RULE_REPLICAS},
	};

	for (size_t i = 0; i < sizeof groups / sizeof *groups; i++)
		if (strcmp(group, groups[i].name) == 0)
			return groups[i].applies;
	return false;
}

static char *case_text(const struct cf_rule *rule, json_t *template)
{
	json_t *json = json_deep_copy(template);
	char *text;

	json_object_set_new(json, "id", json_sprintf("%s.%s", rule->id, cf_text(template, "id")));
	json_object_del(json, "isControl");
	if (rule->kind == CF_RULE_RECORDS)
		json_array_insert_new(json_object_get(json, "steps"), 0,
				      json_pack("{s:{s:s}}", "useTopic", "topic", "$run"));
	if (rule->topic)
		json_object_set_new(json, "quiet", json_true());
	text = json_dumps(json, JSON_COMPACT);
	json_decref(json);
	return text;
}

static int add_case(struct cf_suite *suite, const struct cf_rule *rule, json_t *template, struct kt_err *err)
{
	const char *requirement = rule->kind == CF_RULE_RECORDS ? "policy.records"
				  : rule->kind == CF_RULE_NAME	? "policy.names"
								: "policy.configs";
	struct cf_case **cases = realloc(suite->cases, (suite->ncases + 1) * sizeof(struct cf_case *)), *cas = NULL;
	char *text = case_text(rule, template);

	if (cases)
		suite->cases = cases;
	if (cases && text)
		cf_case_parse(rule->all->verbs, rule->all->doc.name, text, &cas, err);
	free(text);
	if (!cas)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	suite->cases[suite->ncases++] = cas;
	if (rule->kind != CF_RULE_RECORDS && !cf_flag(template, "isControl"))
		json_array_append_new(rule->all->routes, json_string(cas->id));
	cas->rule = rule;
	cas->named_topic = rule->topic;
	cas->requirements = calloc(1, sizeof(struct cf_requirement *));
	if (!cas->requirements || cf_case_instances(cas, &suite->instances, &suite->ninstances))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	cas->requirements[cas->nrequirements++] = cf_requirement_find(&suite->reg, requirement);
	return cas->requirements[0] ? 0 : kt_fail(err, KT_EFILE, "the data directory lacks requirements/policy.json");
}

/* A config that must not be set has no value that a route could omit or remove. */
static bool needs_legal_value(json_t *template)
{
	return cf_at(template, "steps[0].route.value");
}

static void add_cases(struct cf_suite *suite, const struct cf_rule *rule, json_t *groups, struct kt_err *err)
{
	json_t *templates;
	const char *group;

	json_object_foreach (groups, group, templates)
		for (size_t i = 0; i < json_array_size(templates) && applies(group, rule) && !err->code; i++)
			if (rule->legal || !needs_legal_value(json_array_get(templates, i)))
				add_case(suite, rule, json_array_get(templates, i), err);
}

/* Each open route really creates the illegal number of partitions, and each test topic has the legal number. */
static int check_partitions(const struct cf_rules *rules, const struct cf_profile *profile, struct kt_err *err)
{
	int count = 0;

	for (size_t i = 0; i < rules->n; i++)
		if (rules->v[i].kind == CF_RULE_PARTITIONS)
			count = MAX(rules->partitions, cf_rule_count(rules->v[i].illegal));
	if (count <= CF_MAX_HARMLESS_PARTITIONS || profile->cluster_wide == CF_CLAIMS_PRESENT)
		return 0;
	return kt_fail(err, KT_EUSAGE,
		       "--policy: the run may create several topics with %d partitions each; more than %d need "
		       "--cluster-wide, which " CF_CLUSTER_WIDE_RISK,
		       count, CF_MAX_HARMLESS_PARTITIONS);
}

int cf_rules_install(struct cf_rules *rules, const char *file, struct cf_suite *suite, struct cf_profile *profile,
		     struct kt_err *err)
{
	if (cf_rules_load(rules, file, err) || check_partitions(rules, profile, err))
		return err->code;
	json_t *groups = json_loads(cf_policy_templates, 0, NULL);

	rules->verbs = all_verbs();
	rules->routes = json_array();
	if (!groups || !rules->routes || !rules->verbs)
		kt_fail(err, KT_ENOMEM, "out of memory");
	while (suite->ncases > 0)
		cf_case_free(suite->cases[--suite->ncases]);
	suite->ninstances = 0;
	json_object_update_missing(rules->legal_configs, profile->topic_configs);
	for (size_t i = 0; i < rules->n; i++)
		add_cases(suite, &rules->v[i], groups, err);
	json_decref(groups);
	profile->topic_configs = rules->legal_configs;
	profile->topic_template = rules->topic_template;
	profile->partitions = rules->partitions;
	if (!profile->replication_factor)
		profile->replication_factor = rules->replicas;
	return err->code;
}

/* A topic like those of the rule's cases. */
static struct cf_new_topic topic_of(const struct cf_rule *rule)
{
	if (rule->kind != CF_RULE_RECORDS || rule->all->partitions)
		return (struct cf_new_topic){.configs = rule->topic_config};
	return (struct cf_new_topic){.partitions = CF_RECORD_PARTITIONS, .configs = rule->topic_config};
}

/* If a topic without the rules' values is accepted, one of those values is to blame, which the case "legal" reports. */
int cf_rules_check_creation(const struct cf_rules *rules, struct cf_target *target, struct kt_err *err)
{
	char why[CF_DENIAL_SIZE], ignored[CF_DENIAL_SIZE];
	const struct cf_rule *rule = NULL;

	for (size_t i = 0; i < rules->n; i++) {
		if (rules->v[i].topic)
			return 0; /* that rule can be tested in any case */
		if (!rule || rules->v[i].kind != CF_RULE_RECORDS)
			rule = &rules->v[i];
	}
	if (!rule || *target->create_failure || !cf_is_topic_limit(cf_creation_try(target, topic_of(rule), why)) ||
	    !cf_creation_try(target, (struct cf_new_topic){.partitions = 1, .bare = true}, ignored))
		return 0;
	return kt_fail(
		err, KT_EUSAGE,
		"--policy: nothing can be tested, because the cluster rejects the run's topics: %.200s. Add what "
		"it demands to the policy: a name template as names.legal, an entry for \"partitions\" or "
		"\"replication.factor\", or a config's legal value (or use --topic-config)",
		why);
}
