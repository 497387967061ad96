#include "conformance/run/session/topic_facts.h"

#include <stdlib.h>
#include <string.h>

enum { CONFIG_NAME_SIZE = 64 };

struct cf_topic_facts *cf_topic_facts(struct cf_run *run, const char *topic)
{
	static _Thread_local struct cf_topic_facts scratch;
	struct cf_topic_facts *facts;
	size_t size = strlen(topic) + 1;

	for (facts = run->ledgers.topics; facts; facts = facts->next)
		if (strcmp(facts->name, topic) == 0)
			return facts;
	facts = calloc(1, sizeof *facts + size);
	if (!facts) {
		run->ledgers.has_given_up = true;
		return &scratch;
	}
	memcpy(facts->name, topic, size);
	facts->next = run->ledgers.topics;
	run->ledgers.topics = facts;
	return facts;
}

void cf_topic_facts_fini(struct cf_run *run)
{
	while (run->ledgers.topics) {
		struct cf_topic_facts *facts = run->ledgers.topics;

		run->ledgers.topics = facts->next;
		free(facts);
	}
}

/* Covers the broker's synonyms too, such as log.retention.ms. */
static void note_configs(struct cf_topic_facts *facts, json_t *resource)
{
	json_t *config;
	size_t i;

	json_array_foreach (json_object_get(resource, "configs"), i, config) {
		const char *name = cf_text(config, "name"), *value = cf_text(config, "value");

		facts->resets_configs |= cf_integer(config, "configOperation", CF_CONFIG_SET) != CF_CONFIG_SET;
		facts->sets_compaction |= strstr(name, "cleanup.policy") && strcasestr(value, "compact");
		facts->sets_retention |= strstr(name, "retention.") && strcmp(value, "-1") != 0;
	}
}

void cf_topic_facts_note(struct cf_run *run, int api, json_t *request)
{
	bool alters = api == KW_API_AlterConfigs || api == KW_API_IncrementalAlterConfigs;
	json_t *resource;
	size_t i;

	json_array_foreach (api == KW_API_CreateTopics ? json_object_get(request, "topics") : NULL, i, resource)
		note_configs(cf_topic_facts(run, cf_text(resource, "name")), resource);
	json_array_foreach (alters ? json_object_get(request, "resources") : NULL, i, resource) {
		bool is_topic = cf_integer(resource, "resourceType", 0) == CF_CONFIG_TOPIC;
		struct cf_topic_facts *facts = cf_topic_facts(run, is_topic ? cf_text(resource, "resourceName") : "");

		facts->resets_configs |= api == KW_API_AlterConfigs;
		note_configs(facts, resource);
	}
}

/* The value of a config that the case has not set (see runner/calibrate.c); NULL if the broker has not reported it. */
static const char *default_of(struct cf_run *run, const char *topic, const char *config)
{
	const struct cf_target *target = run->target;
	json_t *value = NULL;
	char synonym[CONFIG_NAME_SIZE];

	snprintf(synonym, sizeof synonym, "log.%s", config);
	if (cf_mentions(run->session.pinned_topics, topic) && !cf_topic_facts(run, topic)->resets_configs)
		value = json_object_get(target->pins, config);
	if (!value)
		value = json_object_get(target->settings, config);
	return json_string_value(value ? value : json_object_get(target->settings, synonym));
}

/* A broker that does not report cleanup.policy is taken to have Kafka's default, unless an ACL hides it. */
bool cf_topic_may_compact(struct cf_run *run, const char *topic)
{
	const char *policy = default_of(run, topic, "cleanup.policy");

	if (cf_topic_facts(run, topic)->sets_compaction || cf_topic_facts(run, "")->sets_compaction)
		return true;
	return policy ? strstr(policy, "compact") != NULL : run->target->settings_denied;
}

/* Kafka's default retention deletes records with old timestamps, which many cases write. */
bool cf_topic_may_expire(struct cf_run *run, const char *topic)
{
	const char *ms = default_of(run, topic, "retention.ms"), *bytes = default_of(run, topic, "retention.bytes");

	if (cf_topic_facts(run, topic)->sets_retention || cf_topic_facts(run, "")->sets_retention)
		return true;
	return !ms || strcmp(ms, "-1") != 0 || !bytes || strcmp(bytes, "-1") != 0;
}
