/* Every rule that lib/wire and lib/config know has values in the suite, so a new rule cannot go untested. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "conformance/base/config_values.h"
#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "conformance/run/rules/batch_value.h"
#include "lib/config/features.h"
#include "lib/wire/produce_release.h"
#include "lib/wire/verdict.h"

#define CASES "conformance/cases/"

static const char *const rule_names[] = {
#define KW_RULE(symbol, ...) #symbol,
#include "lib/wire/rules.def"
#undef KW_RULE
};

/* The rules that depend on the request or on earlier batches have cases of their own. */
static const char *const own_cases[KW_RULES] = {
	[KW_R_SIZE_OVERFLOW] = "conformance/cases/records/length.largest.json",
	[KW_R_NULL_RECORDS] = "conformance/cases/records/field.null.json",
	[KW_R_OLD_MAGIC] = "conformance/cases/records/magic.legacy-1.json",
	[KW_R_EARLY_ZSTD] = "conformance/cases/records/codec.zstd-old-version.json",
	[KW_R_SEQUENCE] = "conformance/cases/records/idempotence.gap.json",
	[KW_R_EPOCH] = "conformance/cases/records/idempotence.old-epoch.json",
};

static const char *const exemptions[KW_RULES] = {
	[KW_R_EARLY_CODEC] = "KW_R_CODEC, as Produce before version 7 finds it",
	[KW_R_NO_PRODUCER_ID] = "KW_R_NO_HEADER, as a transactional request finds it",
	[KW_R_TXN_STATE] = "a subject of the family transactions",
	[KW_R_NOT_REBUILT] = "a quirk: Kafka stores the same header if it does not convert the batch",
	[KW_R_NO_BATCH] = "old message formats",
	[KW_R_MIXED_MAGIC] = "old message formats",
	[KW_R_SECOND_OUTER] = "old message formats",
	[KW_R_STORED_RANGE] = "not asked of a producer",
	[KW_R_STORED_COUNT] = "not asked of a producer",
	[KW_R_NO_MEMORY] = "not a property of the batch",
};

/* Returns the rule that a value breaks, or -1. */
static int broken_rule(json_t *value, const struct cf_batch_path *path, const struct kw_topic_conf *conf)
{
	struct kw_leader leader = {
		.topic = "t", .conf = conf, .now = (int64_t)time(NULL) * 1000, .meters = &(struct kw_meters){0}};
	json_t *batches = cf_batches_of_value(value, path);
	struct kw_append_plan *plan;
	struct kw_verdict verdict;
	struct kw_buf bytes = {0};
	struct kw_arena arena;

	assert_int_equal(kw_batches_from_json(batches, &bytes, &(struct kt_err){0}), 0);
	struct kw_ProduceRequest_PartitionProduceData partition = {.records = {.p = bytes.p, .n = (int32_t)bytes.n}};
	struct kw_ProduceRequest_TopicProduceData topic = {.partitionData = {.v = &partition, .n = 1}};
	struct kw_ProduceRequest request = {.topicData = {.v = &topic, .n = 1}};

	kw_arena_init(&arena, 0);
	kw_verdict_init(&verdict);
	if (kw_verdict_request(&request, &arena, &verdict) &&
	    kw_verdict_shape(kw_releases[kw_nreleases - 1].maxVersion, &partition.records, &arena, &verdict,
			     &(bool){false}))
		kw_verdict_check(&leader, &partition.records, &arena, &plan, &verdict);
	kw_arena_fini(&arena);
	kw_buf_fini(&bytes);
	json_decref(batches);
	return verdict.rule;
}

static void note_broken_rules(json_t *cas, bool is_stored_uncompressed, bool *is_broken)
{
	const struct cf_batch_path path = {.codec = is_stored_uncompressed ? KW_GZIP : KW_NONE,
					   .is_stored_uncompressed = is_stored_uncompressed,
					   .producer_id = 1};
	struct kw_topic_conf conf = kw_release_conf(&kw_releases[kw_nreleases - 1]);
	json_t *illegal = cf_collect(cas, "steps.batchRules.rules.illegal"), *value;
	const char *name;
	size_t i;

	conf.compression = KW_NONE;
	json_object_foreach (cf_at(cas, "topics.topic.configs"), name, value)
		assert_int_equal(kw_topic_conf_set(&conf, name, json_string_value(value), &(struct kt_err){0}), 0);
	json_array_foreach (illegal, i, value) {
		int rule = broken_rule(value, &path, &conf);

		if (rule >= 0)
			is_broken[rule] = true;
	}
	json_decref(illegal);
}

static void each_batch_rule_is_broken_by_a_value(void **state)
{
	bool is_broken[KW_RULES] = {0};
	glob_t files;

	(void)state;
	assert_int_equal(glob(CASES "records/rules.*.json", 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		json_t *cas = json_load_file(files.gl_pathv[i], 0, NULL);

		note_broken_rules(cas, false, is_broken);
		note_broken_rules(cas, true, is_broken);
		json_decref(cas);
	}
	globfree(&files);
	for (int rule = 0; rule < KW_RULES; rule++)
		if (is_broken[rule] == (exemptions[rule] || (own_cases[rule] && access(own_cases[rule], R_OK) == 0)))
			fail_msg("%s needs either a value in " CASES "records/rules.*.json, or an entry here",
				 rule_names[rule]);
}

static json_t *rule_named(json_t *rules, const char *name)
{
	json_t *rule;
	size_t i;

	json_array_foreach (rules, i, rule)
		if (strcmp(cf_text(rule, "rule"), name) == 0)
			return rule;
	return NULL;
}

/* Whether an illegal value has the right type, so that only the validator can reject it. */
static bool reaches_validator(json_t *rule, const struct fb_configdef *def)
{
	struct fb_configdef unchecked = *def;
	struct kw_arena arena;
	const char *message;
	bool reaches = false;
	json_t *value;
	size_t i;

	unchecked.validator = (struct fb_validator){.kind = FB_V_NONE};
	kw_arena_init(&arena, 0);
	json_array_foreach (json_object_get(rule, "illegal"), i, value)
		reaches |= fb_config_parse_check(&unchecked, kw_str(cf_text(value, def->name)), &arena, &message);
	kw_arena_fini(&arena);
	return reaches;
}

static void each_validator_of_each_release_is_reached(void **state)
{
	const struct fb_release *release;

	(void)state;
	for (size_t i = 0; (release = fb_release_at(i)); i++) {
		struct fb_configdefs *defs = fb_configdefs_new_as_of(release->name);

		for (enum fb_scope scope = FB_TOPIC; scope <= FB_GROUP; scope *= 2) {
			json_t *rules = cf_config_rules(scope, release->level);

			for (const struct fb_configdef *def = NULL; (def = fb_configdef_next(defs, scope, def));)
				if (cf_config_is_tested(def) && def->validator.kind != FB_V_NONE &&
				    !reaches_validator(rule_named(rules, def->name), def))
					fail_msg("no value breaks the validator of %s in Kafka %s", def->name,
						 release->name);
			json_decref(rules);
		}
		fb_configdefs_free(defs);
	}
}

static void assert_segment_pair(int level, const char *legal, const char *illegal, const char *other_release)
{
	json_t *rules = cf_config_rules(FB_TOPIC, level), *rule = rule_named(rules, "segment.bytes");

	assert_string_equal(cf_text(cf_at(rule, "legal[0]"), "segment.bytes"), legal);
	assert_string_equal(cf_text(cf_at(rule, "illegal[0]"), "segment.bytes"), illegal);
	assert_string_equal(cf_text(json_object_get(rule, "otherReleases"), "segment.bytes=1048575"), other_release);
	json_decref(rules);
}

static void limits_follow_the_release(void **state)
{
	(void)state;
	assert_segment_pair(fb_release_find("4.0")->level, "14", "13", "");
	assert_segment_pair(fb_release_find("4.1")->level, "1048576", "1048575", "");
	assert_segment_pair(-1, "1048576", "1048575", "4.0");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_batch_rule_is_broken_by_a_value),
		cmocka_unit_test(each_validator_of_each_release_is_reached),
		cmocka_unit_test(limits_follow_the_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
