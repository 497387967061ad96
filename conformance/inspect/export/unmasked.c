#include "conformance/inspect/export/unmasked.h"

#include <stdio.h>
#include <stdlib.h>
#include <unictype.h>
#include <unistr.h>

static const struct {
	const char *label;
	size_t printed; /* at most; a pattern's fixed part can make every value one of them */
} kinds[] = {
	[KP_UNMASKED_NAMES] = {"Unmasked names", 200},
	[KP_UNMASKED_VALUES] = {"Wholly or partly unmasked values", 20},
};

/* Bytes that are no printable UTF-8 become \xNN. */
static void put_quoted(FILE *out, const uint8_t *p, size_t n)
{
	fputc('\'', out);
	for (size_t at = 0; at < n;) {
		ucs4_t c;
		int size = u8_mbtoucr(&c, p + at, n - at);

		if (size > 0 && uc_is_print(c)) {
			fprintf(out, "%.*s", size, (const char *)p + at);
			at += (size_t)size;
		} else {
			fprintf(out, "\\x%02x", p[at++]);
		}
	}
	fputc('\'', out);
}

static void put_list(FILE *out, const char *label, json_t *set, size_t limit)
{
	size_t count = 0;

	fprintf(out, "%s: ", label);
	for (void *it = json_object_iter(set); it && count < limit; it = json_object_iter_next(set, it)) {
		fputs(count++ ? ", " : "", out);
		put_quoted(out, (const uint8_t *)json_object_iter_key(it), json_object_iter_key_len(it));
	}
	if (count < json_object_size(set))
		fprintf(out, ", and %zu more that its \"text\" lists", json_object_size(set) - count);
	fputc('.', out);
}

json_t *cf_unmasked_text(const struct kp_masker *masker)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	for (int kind = 0; out && kind < KP_UNMASKED_KINDS; kind++) {
		if (json_object_size(masker->unmasked[kind]) == 0)
			continue;
		fputc(' ', out);
		put_list(out, kinds[kind].label, masker->unmasked[kind], SIZE_MAX);
	}
	json_t *json = out && fclose(out) == 0 ? json_stringn(text, size) : NULL;

	free(text);
	return json;
}

void cf_unmasked_print(const struct kp_masker *masker)
{
	for (int kind = 0; kind < KP_UNMASKED_KINDS; kind++) {
		if (json_object_size(masker->unmasked[kind]) == 0)
			continue;
		fputs("conformance: warning: the incident file may have sensitive data. ", stderr);
		put_list(stderr, kinds[kind].label, masker->unmasked[kind], kinds[kind].printed);
		fputc('\n', stderr);
	}
}
