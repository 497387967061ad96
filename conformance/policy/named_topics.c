/* An invalid sample may be stored, and would then stop a consumer. So a named topic is used only if no group uses it. A
 * valid sample may replace a record with its key, so the topic may hold only the samples of earlier runs. */
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/policy/offer.h"
#include "conformance/policy/policy.h"
#include "conformance/policy/verbs.h"
#include "conformance/target/others.h"

/* Of the case key-and-header */
#define ADDED_KEY "kassay"

static bool is_text(struct kw_bytes bytes, const char *text)
{
	return text && kw_str_is((struct kw_str){(const char *)bytes.p, bytes.n}, text);
}

static bool is_among(const struct cf_rule *rule, const struct cf_samples *samples, const struct kw_item *record)
{
	for (const struct cf_sample *sample = samples->v; sample < samples->v + samples->n; sample++)
		if (sample->value.n == record->value.n &&
		    (sample->value.n <= 0 || memcmp(sample->value.p, record->value.p, (size_t)sample->value.n) == 0) &&
		    (record->key.n < 0 || is_text(record->key, rule->key) || is_text(record->key, ADDED_KEY) ||
		     is_text(record->key, json_string_value(json_object_get(sample->with, "key")))))
			return true;
	return false;
}

static bool equals_sample(const void *arg, const struct kw_item *record, int64_t created)
{
	const struct cf_rules *rules = arg;

	(void)created;
	for (const struct cf_rule *rule = rules->v; rule < rules->v + rules->n; rule++)
		if (is_among(rule, &rule->valid, record) || is_among(rule, &rule->invalid, record) ||
		    is_among(rule, &rule->derived, record))
			return true;
	return false;
}

/* The timestamp marks the samples that have since been edited. A few records of any large topic have that mark by
 * chance, so it can excuse a record, but never shows that a topic is the kit's. */
static bool may_be_sample(const void *arg, const struct kw_item *record, int64_t created)
{
	return created == cf_sample_timestamp(created) || equals_sample(arg, record, created);
}

static int check_exists(const struct cf_target *target, const char *topic, struct kt_err *err)
{
	struct cf_link link = cf_target_broker(target);
	json_t *response;

	cf_link_call(&link, KW_API_Metadata, CF_LATEST, cf_topic_metadata_body(topic, false), &response, err);
	if (cf_error_code(cf_at(response, "topics[0]")))
		kt_fail(err, KT_EPEER, "Metadata returned %s",
			kw_error_name(cf_error_code(cf_at(response, "topics[0]"))));
	json_decref(response);
	cf_link_close(&link);
	return err->code;
}

static int check_topic(const struct cf_rules *rules, const struct cf_target *target, const char *topic, bool is_shared,
		       struct kt_err *err)
{
	struct kc_cluster *cluster = NULL;
	struct kt_err why = {0};

	if (check_exists(target, topic, &why) || cf_target_open_cluster(target, &cluster, &why) ||
	    kc_find_consumers(cluster, topic, &(struct kc_own){.has_record = equals_sample, .arg = rules}, &why))
		kt_fail(err, KT_EUSAGE, "--policy: %s must be an existing topic without consumers, but %s", topic,
			why.text);
	else if (!is_shared &&
		 kc_find_others_records(cluster, topic, &(struct kc_own){.has_record = may_be_sample, .arg = rules},
					&why))
		kt_fail(err, KT_EUSAGE,
			"--policy: nothing was written to topic %s: %s; use a topic of your own, or give "
			"--shared-topic",
			topic, why.text);
	kc_cluster_free(cluster);
	return err->code;
}

int cf_rules_check_topics(const struct cf_rules *rules, const struct cf_target *target, bool are_shared,
			  struct kt_err *err)
{
	for (size_t i = 0; i < rules->n && !err->code; i++)
		if (rules->v[i].topic)
			check_topic(rules, target, rules->v[i].topic, are_shared, err);
	return err->code;
}
