#include "conformance/base/spelling.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "lib/text/near.h"
#include "lib/text/path.h"
#include "lib/wire/fields.h"

#define ANYTHING "?"

enum { NAME_SIZE = sizeof((struct cf_spelling){0}.owner) };

/* Reads the next member of a list. Returns the member's own list, or NULL at the end. */
static const char *next_member(const char **list, char name[NAME_SIZE])
{
	const char *p = *list + strspn(*list, " ");
	size_t n = strcspn(p, " ()");

	snprintf(name, NAME_SIZE, "%.*s", (int)n, p);
	p += n;
	const char *below = *p == '(' ? p + 1 : "";

	for (int depth = 0; *p == '(' || (*p && depth > 0); p++)
		depth += (*p == '(') - (*p == ')');
	*list = p;
	return n > 0 ? below : NULL;
}

static const char *find_member(const char *list, const char *wanted)
{
	char name[NAME_SIZE];

	for (const char *below; (below = next_member(&list, name));)
		if (strcmp(name, wanted) == 0 || strcmp(name, "*") == 0)
			return below;
	return NULL;
}

static bool has_schemas(const struct cf_spelling *spelling)
{
	return spelling->nschemas > 0 && (*spelling->members == '@' || !strchr(spelling->members, '@'));
}

static int refuse(const struct cf_spelling *spelling, const char *name, struct kt_err *err)
{
	const char *owner = has_schemas(spelling) ? spelling->schemas[0]->name : spelling->owner;
	char member[NAME_SIZE], best[NAME_SIZE];
	struct kt_near near;

	kt_near_init(&near, name);
	for (size_t i = 0; has_schemas(spelling) && i < spelling->nschemas; i++)
		for (uint32_t k = 0; k < spelling->schemas[i]->nfields; k++)
			kt_near_offer(&near, spelling->schemas[i]->fields[k].name);
	for (const char *list = spelling->members; next_member(&list, member);) {
		kt_near_offer(&near, member);
		if (near.best == member)
			near.best = memcpy(best, member, sizeof best);
	}
	if (near.best)
		return kt_fail(err, KT_EUNKNOWN, "%s has no field \"%s\"; did you mean \"%s\"?", owner, name,
			       near.best);
	return kt_fail(err, KT_EUNKNOWN, "%s has no field \"%s\"", owner, name);
}

/* Gives the names below a member. Unknown tagged fields begin with '_'. */
static int descend(const struct cf_spelling *from, const char *name, bool is_there, struct cf_spelling *to,
		   struct kt_err *err)
{
	const char *below = *from->members == *ANYTHING ? ANYTHING : find_member(from->members, name);
	struct cf_spelling next = {.members = below ? below : ""};
	bool is_known = below != NULL;

	snprintf(next.owner, sizeof next.owner, "\"%.70s\"", name);
	for (size_t i = 0; i < from->nschemas; i++) {
		const struct kw_field *field = has_schemas(from) ? kw_field_find(from->schemas[i], name) : NULL;

		is_known |= field != NULL;
		if (*next.members == '@')
			next.schemas[next.nschemas++] = from->schemas[i];
		else if (field && field->sub)
			next.schemas[next.nschemas++] = field->sub;
		else if (field && field->type == KW_STRING && !below)
			next.members = "hex"; /* of a string that is not UTF-8 */
	}
	if (!is_known && !is_there && !(*name == '_' && has_schemas(from)))
		return refuse(from, name, err);
	if (!is_known)
		next.members = ANYTHING;
	*to = next;
	return 0;
}

int cf_spelling_follow(struct cf_spelling *spelling, const char *path, json_t *got, struct kt_err *err)
{
	struct kt_path cursor = kt_path_open(path, KT_PATH_INDEX | KT_PATH_WHERE | KT_PATH_QUOTED);
	struct kt_path_step step;

	while (!err->code && kt_path_next(&cursor, &step, NULL) > 0) {
		size_t quote = step.kind == KT_PATH_QUOTED;
		struct cf_spelling unused;
		char name[NAME_SIZE], *walked;

		if (step.kind == KT_PATH_INDEX)
			continue;
		snprintf(name, sizeof name, "%.*s", (int)(step.name_length - 2 * quote), step.name + quote);
		walked = strndup(path, (size_t)(cursor.rest - path));
		descend(spelling, name, walked && cf_at(got, walked), step.kind == KT_PATH_WHERE ? &unused : spelling,
			err);
		free(walked);
	}
	return err->code;
}

int cf_spelling_check(const struct cf_spelling *spelling, json_t *pattern, json_t *got, struct kt_err *err)
{
	const char *name;
	json_t *child;

	/* The alternatives of an operator are all about one value. */
	for (size_t i = 0; i < json_array_size(pattern); i++)
		cf_spelling_check(spelling, json_array_get(pattern, i),
				  json_is_array(got) ? json_array_get(got, i) : got, err);
	json_object_foreach (pattern, name, child) {
		struct cf_spelling below;

		if (*name == '$')
			cf_spelling_check(spelling, child, got, err);
		else if (descend(spelling, name, json_object_get(got, name) != NULL, &below, err) == 0)
			cf_spelling_check(&below, child, json_object_get(got, name), err);
	}
	return err->code;
}
