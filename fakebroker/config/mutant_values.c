#include "fakebroker/config/mutant_values.h"

#include "fakebroker/base/mutants.h"
#include "fakebroker/config/mutant_configs.h"
#include "lib/config/mvrules.h"
#include "lib/config/parse.h"

static void weaken(struct fb_validator *validator)
{
	if (fb_mutant(FB_M_RANGE_UNCHECKED) && validator->kind == FB_V_RANGE)
		validator->has_min = false;
	if (fb_mutant(FB_M_WORDS_UNCHECKED) && (validator->kind == FB_V_ONEOF || validator->kind == FB_V_ONEOF_CASE))
		validator->kind = FB_V_NONE;
	if (fb_mutant(FB_M_LIST_UNCHECKED) && validator->kind == FB_V_LISTOF && !validator->loose)
		validator->kind = FB_V_LIST;
}

static bool parses(const struct fb_configdef *def, struct kw_str text)
{
	struct kw_arena arena;
	struct fb_value value;
	const char *message;

	kw_arena_init(&arena, 0);
	bool valid = fb_parse(def, text, &arena, &value, &message);

	kw_arena_fini(&arena);
	return valid;
}

/* Returns def itself or its mutated copy, and may replace the text. */
static const struct fb_configdef *mutate(const struct fb_configdef *def, struct fb_configdef *copy, struct kw_str *text)
{
	if (!fb_mutated() || !def)
		return def;
	bool numeric = def->type == FB_INT || def->type == FB_SHORT || def->type == FB_LONG || def->type == FB_DOUBLE;
	int64_t wide;

	*copy = *def;
	weaken(&copy->validator);
	if (fb_mutant(FB_M_INT_WIDE) && def->type == FB_INT &&
	    fb_parse_long(fb_trim(*text), INT64_MIN, INT64_MAX, &wide))
		copy->type = FB_LONG;
	if (fb_mutant(FB_M_BOOLEAN_ANY) && def->type == FB_BOOLEAN && !parses(copy, *text))
		*text = kw_str("false");
	if (fb_mutant(FB_M_NUMBER_ANY) && numeric && !parses(copy, *text))
		*text = kw_str("0");
	return copy;
}

bool fb_value_check(const struct fb_configdef *def, struct kw_str text, struct kw_arena *arena, const char **message)
{
	struct fb_configdef copy;

	def = mutate(def, &copy, &text);
	return fb_config_parse_check(def, text, arena, message);
}

bool fb_level_check(const struct fb_configdef *def, int16_t level, struct kw_str text, struct kw_arena *arena,
		    const char **message)
{
	if (!fb_mutated())
		return fb_mv_check(def, level, text, arena, message);
	const struct fb_mv_rule *chosen = fb_mutant_rule(def, level, fb_mv_rule_at(def, level));
	struct fb_mv_rule rule = chosen ? *chosen : (struct fb_mv_rule){0};
	struct fb_configdef copy;

	mutate(def, &copy, &text);
	weaken(&rule.validator);
	if (fb_mutant(FB_M_MV_LEVEL_UNTOLD))
		rule.message = "Value is not legal";
	copy.mv = &rule;
	copy.nmv = 1;
	if (level < rule.level)
		level = rule.level;
	return fb_mv_check(&copy, level, text, arena, message);
}

int64_t fb_value_long(const struct fb_configdef *def, struct kw_str text, int64_t fallback)
{
	struct fb_configdef copy;

	def = mutate(def, &copy, &text);
	return fb_config_long(def, text, fallback);
}

struct kw_str fb_value_shown(const struct fb_configdef *def, struct kw_str text, struct kw_arena *arena)
{
	struct fb_configdef copy;

	def = mutate(def, &copy, &text);
	return fb_canonical(def, text, arena);
}
