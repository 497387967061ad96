#include "conformance/suite/outline.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"

#define SPACE " \t\r\n"

enum { LARGEST_FILE = 64 << 20 };

/* Returns the end of the string that begins at `p`, or of the text. */
static const char *skip_string(const char *p)
{
	for (p++; *(p += strcspn(p, "\"\\")) == '\\';)
		p += p[1] ? 2 : 1;
	return *p ? p + 1 : p;
}

/* The same for an array. */
static const char *skip_array(const char *p)
{
	size_t depth = 0;

	while (*(p += strcspn(p, "\"[]"))) {
		if (*p == '"')
			p = skip_string(p);
		else if (*p++ == '[')
			depth++;
		else if (--depth == 0)
			break;
	}
	return p;
}

/* If `p` begins a member that lists steps, returns its array; else NULL. */
static const char *find_steps(const char *p)
{
	if (strncmp(p, "\"steps\"", strlen("\"steps\"")) != 0 && strncmp(p, "\"cleanup\"", strlen("\"cleanup\"")) != 0)
		return NULL;
	p = skip_string(p);
	p += strspn(p, SPACE);
	if (*p++ != ':')
		return NULL;
	p += strspn(p, SPACE);
	return *p == '[' && p[1 + strspn(p + 1, SPACE)] == '{' ? p : NULL;
}

/* Returns the new length. */
static size_t remove_steps(char *text)
{
	char *out = text;

	for (const char *p = text; *p;) {
		const char *steps = *p == '"' ? find_steps(p) : NULL;
		const char *end = steps ? steps + 1 : *p == '"' ? skip_string(p) : p + strcspn(p, "\"");
		const char *next = steps ? skip_array(steps) : end;

		memmove(out, p, (size_t)(end - p));
		out += end - p;
		if (steps)
			*out++ = ']';
		p = next;
	}
	return (size_t)(out - text);
}

int cf_outline_load(struct kt_json *doc, const char *file, struct kt_err *err)
{
	char *text = NULL;
	size_t size;

	*doc = (struct kt_json){0};
	if (kt_file_read(file, LARGEST_FILE, &text, &size, err) == 0)
		kt_json_parse(doc, file, text, remove_steps(text), err);
	free(text);
	return err->code;
}
