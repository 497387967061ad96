/* Which values a config rule allows, and further values that break it. */
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "conformance/policy/rules.h"
#include "lib/config/features.h"
#include "lib/config/parse.h"
#include "lib/payload/samples.h"

#define FRACTION_STEP 0.001

bool cf_kafka_rejects(const char *name, const char *value)
{
	bool is_defined = false, is_accepted = false;
	struct kw_arena arena;
	const char *message;

	kw_arena_init(&arena, KP_SAMPLES_MAX);
	for (size_t i = 0; fb_release_at(i) && !is_accepted; i++) {
		struct fb_configdefs *defs = fb_configdefs_new_as_of(fb_release_at(i)->name);
		const struct fb_configdef *def = defs ? fb_configdef_find(defs, FB_TOPIC, kw_str(name)) : NULL;

		if (def && def->origin == FB_FROM_KAFKA) {
			is_defined = true;
			is_accepted = fb_config_parse_check(def, kw_str(value), &arena, &message);
		}
		fb_configdefs_free(defs);
	}
	kw_arena_fini(&arena);
	return is_defined && !is_accepted;
}

int cf_rule_count(const char *value)
{
	int64_t count;

	return fb_parse_long(kw_str(value), 1, CF_MAX_COUNT, &count) ? (int)count : 0;
}

static bool is_unlimited(const struct cf_rule *rule, const char *value)
{
	int64_t number;

	return fb_parse_long(fb_trim(kw_str(value)), INT64_MIN, INT64_MAX, &number) &&
	       fb_is_unlimited(rule->def.name, number);
}

bool cf_rule_allows(const struct cf_rule *rule, const char *value)
{
	struct kw_arena arena;
	const char *message;
	bool allows;

	if (!rule->legal)
		return false;
	/* The rule's own examples go before its range. */
	if ((rule->def.validator.has_min || rule->def.validator.has_max) && is_unlimited(rule, value) &&
	    (is_unlimited(rule, rule->legal) || is_unlimited(rule, rule->illegal)))
		return is_unlimited(rule, rule->legal);
	kw_arena_init(&arena, KP_SAMPLES_MAX);
	allows = fb_config_parse_check(&rule->def, kw_str(value), &arena, &message);
	if (allows && rule->def.validator.kind == FB_V_NONE)
		allows = !kw_str_eq(fb_canonical(&rule->def, kw_str(value), &arena),
				    fb_canonical(&rule->def, kw_str(rule->illegal), &arena));
	kw_arena_fini(&arena);
	return allows;
}

static bool is_cleanup_policy(const struct cf_rule *rule)
{
	return strcmp(rule->def.name, "cleanup.policy") == 0;
}

bool cf_rule_overlooks(const struct cf_rule *rule, const char *value)
{
	return value && !*value && is_cleanup_policy(rule) && rule->def.validator.kind == FB_V_LISTOF && *rule->legal;
}

static bool beyond_bound(const struct cf_rule *rule, bool is_upper, char *text, size_t size)
{
	const struct fb_validator *holds = &rule->def.validator;
	double bound = is_upper ? holds->dmax : holds->dmin;
	/* Kafka's ratios end at 1. Another product's config with a whole bound may take only integers. */
	double step = rule->def.def || bound != floor(bound) ? FRACTION_STEP : 1;

	if (rule->def.type == FB_LIST || rule->def.type == FB_STRING || !(is_upper ? holds->has_max : holds->has_min))
		return false;
	if (rule->def.type == FB_DOUBLE)
		snprintf(text, size, "%.15g", is_upper ? bound + step : bound - step);
	else if (is_upper ? holds->lmax < INT64_MAX : holds->lmin > INT64_MIN)
		snprintf(text, size, "%lld", (long long)(is_upper ? holds->lmax + 1 : holds->lmin - 1));
	else
		return false;
	return true;
}

/* Policies often take these numbers for "not set". NULL if `which` is another kind of value. */
static const char *special_number(const struct cf_rule *rule, enum cf_derived_value which)
{
	if (rule->def.type != FB_LONG && rule->def.type != FB_INT)
		return NULL;
	switch (which) {
	case CF_OVER_32_BITS:
		return rule->def.type == FB_LONG ? "4294967296" : NULL;
	case CF_UNLIMITED:
		return "-1";
	case CF_OTHER_UNLIMITED:
		return is_unlimited(rule, "-2") ? "-2" : NULL;
	case CF_ZERO:
		return "0";
	case CF_TYPE_MAX:
		return rule->def.type == FB_LONG ? "9223372036854775807" : "2147483647";
	default:
		return NULL;
	}
}

/* One of the values that Kafka lists for the config, or NULL after the last. */
static const char *kafka_choice(const struct cf_rule *rule, int index)
{
	const struct fb_configdef *def = fb_configdef_find(rule->all->defs, FB_TOPIC, kw_str(rule->def.name));
	const char *const *names = def ? def->validator.names : NULL;

	for (; names && *names && index > 0; index--)
		names++;
	return names ? *names : NULL;
}

/* Returns false if there is no value of this kind. */
static bool write_value(const struct cf_rule *rule, enum cf_derived_value which, char *text, size_t size)
{
	const char *fixed = special_number(rule, which);

	if (which == CF_BELOW_MIN || which == CF_ABOVE_MAX)
		return beyond_bound(rule, which == CF_ABOVE_MAX, text, size);
	if (which >= CF_FIRST_CHOICE)
		fixed = kafka_choice(rule, (int)which - CF_FIRST_CHOICE);
	if (which == CF_KAFKA_DEFAULT && !rule->legal)
		fixed = rule->def.def;
	if (which == CF_NO_CLEANUP && is_cleanup_policy(rule))
		fixed = "";
	if (which == CF_UPPER_CASE && rule->def.type == FB_BOOLEAN)
		fixed = strcasecmp(rule->illegal, "true") == 0 ? "TRUE" : "FALSE";
	if (fixed)
		snprintf(text, size, "%s", fixed);
	else if ((which == CF_MIXED_LIST || which == CF_SPACED_LIST) && rule->def.type == FB_LIST && rule->legal)
		snprintf(text, size, which == CF_MIXED_LIST ? "%s,%s" : "%s, %s", rule->legal, rule->illegal);
	else if (which == CF_LEADING_SPACE)
		snprintf(text, size, " %s", rule->illegal);
	else
		return false;
	return true;
}

bool cf_rule_derive(const struct cf_rule *rule, enum cf_derived_value which, char *text, size_t size)
{
	return rule->kind != CF_RULE_NAME && write_value(rule, which, text, size) && strcmp(text, rule->illegal) != 0 &&
	       (!cf_rule_allows(rule, text) || cf_rule_overlooks(rule, text)) &&
	       !cf_kafka_rejects(rule->def.name, text);
}
