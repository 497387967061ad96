/* Warns of conditions that are valid but probably do not match what their author meant. They are not errors, because
 * a test may send an invalid topic name on purpose, and stored scenarios must keep loading. */
#include <fnmatch.h>
#include <stdio.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/rules/glob.h"
#include "fakebroker/rules/rule.h"
#include "lib/wire/fields.h"

#define TOPIC_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum { TOPIC_MAX = 249 };

static void warn(const struct fb_rule *rule, const char *condition, const char *value, const char *problem)
{
	fb_log_line(KASSAY_WARN, "fault rule \"%.100s\": match.%s \"%.100s\" %s", rule->name, condition, value,
		    problem);
}

/* The end of the character class that begins at `open`, or NULL if none does. */
static const char *class_end(const char *open)
{
	const char *first = open + 1 + (open[0] == '[' && (open[1] == '!' || open[1] == '^'));
	const char *at = first;

	if (*open != '[' || !*first)
		return NULL;
	/* A first ']' is a member, and a named class such as [:digit:] has brackets of its own. */
	do {
		const char *named = strncmp(at, "[:", 2) == 0 ? strstr(at + 2, ":]") : NULL;

		at = named ? named + 2 : at + 1;
	} while (*at && *at != ']');
	return *at ? at : NULL;
}

static bool has_topic_field(const struct kw_struct *st)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++)
		if (field->entity == KW_ENTITY_TOPIC || field->entity == KW_ENTITY_TOPIC_ID ||
		    (field->sub && has_topic_field(field->sub)))
			return true;
	return false;
}

static void lint_topic(const struct fb_rule *rule)
{
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	if (fb_topic_name_fault(kw_str(rule->topic), &arena))
		warn(rule, "topic", rule->topic,
		     "is not a valid topic name; match.topic takes one exact name, so use "
		     "match.topicPattern for a glob");
	else if (rule->api != FB_ANY && !has_topic_field(kw_request(rule->api)->root))
		warn(rule, "topic", rule->topic,
		     "never matches, because the request type in match.api has no topic field");
	else if (!fb_glob_matches(rule->topic_pattern, kw_str(rule->topic)))
		warn(rule, "topic", rule->topic, "never matches, because match.topicPattern excludes it");
	kw_arena_fini(&arena);
}

static bool class_has_topic_character(const char *open)
{
	char class[128];

	if (snprintf(class, sizeof class, "%.*s", (int)(class_end(open) + 1 - open), open) >= (int)sizeof class)
		return true;
	for (const char *c = TOPIC_CHARACTERS; *c; c++)
		if (fnmatch(class, (char[]){*c, '\0'}, 0) == 0)
			return true;
	return false;
}

static bool can_match_topic(const char *glob)
{
	size_t length = 0;

	for (const char *at = glob; *at; at++) {
		length += *at != '*';
		if (class_end(at) && !class_has_topic_character(at))
			return false;
		if (class_end(at))
			at = class_end(at);
		else if (*at == '\\' ? !at[1] || !strchr(TOPIC_CHARACTERS, *++at) : !strchr(TOPIC_CHARACTERS "*?", *at))
			return false;
	}
	return *glob && length <= TOPIC_MAX;
}

/* What keeps fnmatch() from matching any text, or NULL. */
static const char *glob_defect(const char *glob)
{
	for (const char *at = glob; *at; at++) {
		const char *end = class_end(at);

		if (*at == '\\' && !*++at)
			return "ends with a backslash that escapes nothing";
		for (at += end && (at[1] == '!' || at[1] == '^'); end && at < end; at++) {
			const unsigned char *range = (const unsigned char *)at + 1;

			if (at + 3 < end && range[1] == '-' && range[0] > range[2] && range[0] < 0x80)
				return "has a reversed character range, such as [z-a], which matches no character";
			at += at + 3 < end && range[1] == '-' ? 2 : 0;
		}
	}
	return NULL;
}

/* True if some beginning of the glob matches the whole prefix. */
static bool can_match_prefix(const char *glob, const char *prefix)
{
	char beginning[256] = "";

	for (size_t n = 0; glob[n] && n + 1 < sizeof beginning; n++) {
		beginning[n] = glob[n];
		if (fnmatch(beginning, prefix, 0) == 0)
			return true;
	}
	return false;
}

static bool has_json_array(const char *glob)
{
	for (const char *at = glob; *at; at++) {
		const char *end = class_end(at), *before = at;

		while (end && before > glob && before[-1] == ' ')
			before--;
		if (end &&
		    (at + strcspn(at, "\"{,") < end || (before - glob >= 2 && strncmp(before - 2, "\":", 2) == 0)))
			return true;
		at += *at == '\\' && at[1];
	}
	return false;
}

static void lint_glob(const struct fb_rule *rule, const char *condition, const char *glob)
{
	if (!glob)
		return;
	if (*glob == '^' || (strstr(glob, ".*") && glob[strlen(glob) - 1] == '$'))
		warn(rule, condition, glob,
		     "looks like a regular expression, but is matched as a glob (wildcards: *, ? and [...])");
	else if (has_json_array(glob))
		warn(rule, condition, glob,
		     "seems to contain a JSON array, but in a glob [...] is a character class; "
		     "to match a literal bracket, write \\\\[ in the JSON string");
	else if (glob_defect(glob))
		warn(rule, condition, glob, glob_defect(glob));
}

static void lint_topic_glob(const struct fb_rule *rule, const char *condition, const char *glob)
{
	if (glob_defect(glob))
		warn(rule, condition, glob, glob_defect(glob));
	else if (!can_match_topic(glob))
		warn(rule, condition, glob,
		     "matches no valid topic name; the pattern must be a single glob, not a regular expression or a "
		     "list");
}

static void lint_field(const struct fb_rule *rule, const struct fb_field *condition)
{
	const struct kw_field *field = condition->steps[condition->depth - 1].field;
	const struct kw_str *text = field->type == KW_STRING ? condition->value : NULL;
	int64_t most = condition->value ? 0 : INT64_MAX >> (64 - 8 * kw_type_size(field));
	char name[100], glob[1024];

	snprintf(name, sizeof name, "fields (field %s)", field->name);
	if (most && (field->type == KW_UINT16 ? condition->min > UINT16_MAX || condition->max < 0
					      : condition->min > most || condition->max < -most - 1))
		fb_log_line(KASSAY_WARN,
			    "fault rule \"%.100s\": match.%s never matches, because the field cannot have a "
			    "value in the given range",
			    rule->name, name);
	if (!text || text->n <= 0 || snprintf(glob, sizeof glob, "%.*s", text->n, text->s) >= (int)sizeof glob)
		return;
	if (field->entity == KW_ENTITY_TOPIC)
		lint_topic_glob(rule, name, glob);
	else
		lint_glob(rule, name, glob);
}

void fb_rule_lint(const struct fb_rule *rule)
{
	if (rule->topic)
		lint_topic(rule);
	if (rule->topic_pattern)
		lint_topic_glob(rule, "topicPattern", rule->topic_pattern);
	for (const struct fb_field *field = rule->fields; field; field = field->next)
		lint_field(rule, field);
	if (rule->principal && !can_match_prefix(rule->principal, "User:"))
		warn(rule, "principal", rule->principal,
		     "never matches, because every principal begins with \"User:\"");
	else
		lint_glob(rule, "principal", rule->principal);
	lint_glob(rule, "clientId", rule->client_id);
	lint_glob(rule, "group", rule->group);
	lint_glob(rule, "transactionalId", rule->transactional_id);
	lint_glob(rule, "record.key", rule->record.key);
	lint_glob(rule, "record.value", rule->record.value);
	if (rule->nth && rule->every && rule->nth % rule->every != 0)
		fb_log_line(KASSAY_WARN,
			    "fault rule \"%.100s\": never matches, because match.nth is not a multiple of match.every",
			    rule->name);
}
