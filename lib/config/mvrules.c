#include "lib/config/mvrules.h"

#include "lib/config/levels.h"
#include "lib/config/parse.h"

const struct fb_mv_rule *fb_mv_rule_at(const struct fb_configdef *def, int16_t level)
{
	const struct fb_mv_rule *rule = NULL;

	for (size_t i = 0; i < def->nmv && def->mv[i].level <= level; i++)
		rule = &def->mv[i];
	return rule;
}

/* The text of a rule with the name of the level in place of "{}". */
static const char *fill(const char *text, int16_t level, struct kw_arena *arena)
{
	const char *at = strstr(text, "{}"), *name = fb_level_name(level);

	if (!at)
		return text;
	return kw_sprintf(arena, "%.*s%s%s", (int)(at - text), text, name ? name : "", at + 2);
}

bool fb_mv_check(const struct fb_configdef *def, int16_t level, struct kw_str text, struct kw_arena *arena,
		 const char **message)
{
	const struct fb_mv_rule *rule = fb_mv_rule_at(def, level);
	struct fb_value value;

	if (text.n < 0 && (def->sensitive || !def->def))
		return true;
	if (text.n < 0)
		text = kw_str(def->def);
	if (!fb_parse(def, text, arena, &value, message) ||
	    !fb_validate(def, &def->validator, &value, arena, message))
		return false;
	if (!rule || fb_validate(def, &rule->validator, &value, arena, message))
		return true;
	if (rule->message)
		*message = fill(rule->message, level, arena);
	else if (*message)
		*message = kw_sprintf(arena, "%s (since metadata.version %d)", *message, rule->level);
	return false;
}
