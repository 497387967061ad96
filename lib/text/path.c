#include "lib/text/path.h"

#include <stdlib.h>
#include <string.h>

enum { INDEX_DIGITS_MAX = 9 };

static int invalid(const struct kt_path *path, const char *cause, struct kt_err *err)
{
	return kt_fail(err, KT_ESYNTAX, "invalid path \"%.100s\": %s at \"%.40s\"", path->text, cause, path->rest);
}

/* The length of the text between the brackets. A quoted name may contain brackets. */
static size_t selector_length(const char *inside)
{
	size_t n = 1;

	if (*inside != '"')
		return strcspn(inside, "]");
	while (inside[n] && inside[n] != '"')
		n += inside[n] == '\\' && inside[n + 1] ? 2 : 1;
	return n + (inside[n] == '"');
}

static bool parse_selector(const char *inside, size_t n, struct kt_path_step *step)
{
	size_t name_length = strcspn(inside, "=[]");

	if (*inside == '"')
		*step = (struct kt_path_step){.kind = KT_PATH_QUOTED, .name = inside, .name_length = n};
	else if (n == 0 || (n == 1 && *inside == '*'))
		*step = (struct kt_path_step){.kind = KT_PATH_ALL};
	else if (n <= INDEX_DIGITS_MAX && strspn(inside, "0123456789") == n)
		*step = (struct kt_path_step){.kind = KT_PATH_INDEX, .index = (int32_t)strtol(inside, NULL, 10)};
	else if (name_length > 0 && inside[name_length] == '=')
		*step = (struct kt_path_step){.kind = KT_PATH_WHERE,
					      .name = inside,
					      .name_length = name_length,
					      .value = inside + name_length + 1,
					      .value_length = n - name_length - 1};
	else
		return false;
	return true;
}

static const char *expected_selectors(unsigned selectors)
{
	if (selectors & KT_PATH_WHERE)
		return "expected [INDEX] or [MEMBER=VALUE]";
	if (selectors & KT_PATH_ALL)
		return "expected [INDEX] or [*]";
	return selectors & KT_PATH_INDEX ? "expected [INDEX]" : "expected a name";
}

static int read_selector(struct kt_path *path, struct kt_path_step *step, struct kt_err *err)
{
	const char *inside = path->rest + 1;
	size_t n = selector_length(inside);

	if (inside[n] != ']')
		return invalid(path, "unclosed bracket", err);
	if (!parse_selector(inside, n, step) || !(step->kind & path->selectors))
		return invalid(path, expected_selectors(path->selectors), err);
	path->rest = inside + n + 1;
	return 1;
}

int kt_path_next(struct kt_path *path, struct kt_path_step *step, struct kt_err *err)
{
	const char *name = path->rest + (*path->rest == '.');

	*step = (struct kt_path_step){.kind = KT_PATH_NAME, .name = name, .name_length = strcspn(name, ".[]")};
	if (!*path->rest)
		return 0;
	if (*path->rest == '[')
		return read_selector(path, step, err);
	if (name == path->rest && name != path->text)
		return invalid(path, "expected \".\" or \"[\"", err);
	if (step->name_length == 0)
		return invalid(path, "expected a name", err);
	path->rest = name + step->name_length;
	return 1;
}

int kt_path_check(const char *text, unsigned selectors, struct kt_err *err)
{
	struct kt_path path = kt_path_open(text, selectors);
	struct kt_path_step step;
	int rc = 1;

	while (rc > 0)
		rc = kt_path_next(&path, &step, err);
	return rc;
}
