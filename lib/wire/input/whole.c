/* Reads pasted text as one run of bytes, whatever they are. */
#include <stdlib.h>

#include "lib/text/base64.h"
#include "lib/wire/input/layout.h"
#include "lib/wire/input/notation.h"
#include "lib/wire/input/objects.h"

struct search {
	struct kw_objects *objects;
	const struct kw_notation *notation; /* that is being tried */
	const struct kw_bytes_test *test;
	size_t characters, covered;
	struct kw_slice best;
	bool has_brackets; /* without them, a short text could be all decoration */
	bool has_passed;
};

/* Hex digits are base64 too, and any of them can be read in the other byte order. */
static bool is_last_resort(const struct kw_notation *notation)
{
	return notation->radix == 64 || (notation->little_endian && !notation->offset_radix);
}

static void on_run(void *arg, const struct kw_run *run)
{
	struct search *search = arg;
	size_t covered = kw_count_characters(run->from, run->to);
	bool is_tie = covered == search->covered;
	bool passes;

	if (run->leftover || covered + KW_DECORATION_MAX < search->characters ||
	    (covered * 2 <= search->characters && !search->has_brackets) || covered < search->covered ||
	    (is_tie && (search->has_passed || is_last_resort(search->notation))))
		return;
	passes = search->test->passes(search->test->arg, run->bytes);
	if (is_tie && !passes)
		return;
	search->best = kw_objects_keep(search->objects, run->bytes);
	search->objects->notation = search->notation->name;
	search->covered = covered;
	search->has_passed = passes;
}

/* The scanner finds a literal by its escapes, but Python prints b'{"id": 1}' for bytes that need none. */
static struct kw_slice read_plain_literal(struct kw_objects *objects, const char *text)
{
	const char *start = text + strspn(text, " \t\r\n");
	const char *end = start[0] == 'b' && (start[1] == '\'' || start[1] == '"') ? strchr(start + 2, start[1]) : NULL;

	if (!end || strchr(text, '\\') || end[1 + strspn(end + 1, " \t\r\n")])
		return (struct kw_slice){0};
	objects->notation = "string literal";
	return kw_objects_keep(objects, (struct kw_slice){(const uint8_t *)start + 2, (size_t)(end - start - 2)});
}

/* The scanner skips a short word, because it looks for a block among other text. */
static struct kw_slice read_short_base64(struct kw_objects *objects, const char *text, const struct kw_bytes_test *test)
{
	uint8_t bytes[64];
	size_t n = strcspn(text, "\r\n");
	long size = n > 0 && n < sizeof bytes && n == kw_count_characters(text, strchr(text, '\0'))
			    ? kt_base64_decode(text, n, bytes)
			    : -1;

	if (size <= 0 || (text[n - 1] != '=' && !test->passes(test->arg, (struct kw_slice){bytes, (size_t)size})))
		return (struct kw_slice){0};
	objects->notation = "base64";
	return kw_objects_keep(objects, (struct kw_slice){bytes, (size_t)size});
}

struct kw_slice kw_read_whole(struct kw_objects *objects, struct kw_slice content, const struct kw_bytes_test *test)
{
	struct search search = {.objects = objects, .test = test};
	char *text = kw_is_text(content) ? strndup((const char *)content.p, content.n) : NULL;

	if (!text)
		return content;
	kw_text_strip_markup(text, true, text);
	search.has_brackets = strpbrk(text, "<[{(") && strpbrk(text, ">]})");
	search.characters = kw_count_characters(text, strchr(text, '\0'));
	search.best = read_plain_literal(objects, text);
	for (size_t i = 0, n = search.best.p ? 0 : kw_nnotations; i < n; i++) {
		struct kw_scan scan = {.notation = &kw_notations[i],
				       .found = on_run,
				       .arg = &search,
				       .implied_max = kw_implied_max(objects)};

		search.notation = scan.notation;
		scan.notation->scan(&scan, text);
		kw_buf_fini(&scan.bytes);
	}
	if (!search.best.p)
		search.best = read_short_base64(objects, text, test);
	free(text);
	return search.best.p ? search.best : content;
}
