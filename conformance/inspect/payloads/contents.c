#include "conformance/inspect/payloads/contents.h"

#include <ctype.h>
#include <inttypes.h>

#include "conformance/base/member.h"
#include "lib/text/utf8.h"

enum { NAMES_MAX = 20, NAME_SIZE = 100 };

#define OTHER_NAMES "(other names)"

void cf_contents_add_entry(struct cf_contents *contents, const struct kw_entry *entry)
{
	int codec = kw_entry_codec(entry);

	if (entry->magic == 2 && entry->size >= KW_B_RECORDS && kw_rd16(entry->p + KW_B_ATTRIBUTES) & KW_A_CONTROL)
		contents->markers++;
	else if (codec <= KW_ZSTD)
		contents->batches[codec]++;
	contents->old_format += entry->magic < 2;
}

static bool is_binary(struct kw_bytes value)
{
	for (int32_t i = 0; i < value.n; i++)
		if (iscntrl(value.p[i]) && !isspace(value.p[i]))
			return true;
	return value.n > 0 && kt_utf8_valid(value.p, (size_t)value.n) != (size_t)value.n;
}

bool cf_contents_add_record(struct cf_contents *contents, const struct kw_item *item)
{
	bool has_binary = false;

	for (int32_t i = 0; item->headers && i < item->nheaders; i++) {
		struct kw_str key = item->headers[i].key;
		char name[NAME_SIZE];

		if (!is_binary(item->headers[i].value))
			continue;
		has_binary = true;
		if (!contents->binary_headers)
			contents->binary_headers = json_object();
		snprintf(name, sizeof name, "%.*s", key.n > 0 ? key.n : 0, key.n > 0 ? key.s : "");
		kt_clean(name);
		if (json_object_size(contents->binary_headers) >= NAMES_MAX &&
		    !json_object_get(contents->binary_headers, name))
			snprintf(name, sizeof name, OTHER_NAMES);
		json_object_set_new(contents->binary_headers, name,
				    json_integer(cf_integer(contents->binary_headers, name, 0) + 1));
	}
	return has_binary;
}

json_t *cf_contents_json(const struct cf_contents *contents)
{
	json_t *batches = json_object();

	for (int codec = KW_NONE; codec <= KW_ZSTD; codec++)
		if (contents->batches[codec])
			json_object_set_new(batches, kw_codec_name(codec), json_integer(contents->batches[codec]));
	return json_pack("{s:o, s:I, s:o*, s:o}", "batches", batches, "markers", (json_int_t)contents->markers,
			 "oldFormat", contents->old_format ? json_integer(contents->old_format) : NULL, "binaryHeaders",
			 contents->binary_headers ? json_incref(contents->binary_headers) : json_object());
}

void cf_contents_print(FILE *out, const struct cf_contents *contents)
{
	int64_t all = contents->markers;
	const char *name;
	json_t *count;

	for (int codec = KW_NONE; codec <= KW_ZSTD; codec++)
		all += contents->batches[codec];
	if (all)
		fputs("Batches:\n", out);
	for (int codec = KW_NONE; codec <= KW_ZSTD; codec++)
		if (contents->batches[codec])
			fprintf(out, "  %12" PRId64 "  %s%s\n", contents->batches[codec],
				codec == KW_NONE ? "uncompressed" : "compressed with ",
				codec == KW_NONE ? "" : kw_codec_name(codec));
	if (contents->old_format)
		fprintf(out, "  %12" PRId64 "  of these in the old message format 0 or 1\n", contents->old_format);
	if (contents->markers)
		fprintf(out, "  %12" PRId64 "  transaction markers, which some old clients return as records\n",
			contents->markers);
	if (contents->binary_headers)
		fputs("Headers with binary values:\n", out);
	json_object_foreach (contents->binary_headers, name, count)
		fprintf(out, "  %12lld  %s\n", json_integer_value(count), name);
}

void cf_contents_fini(struct cf_contents *contents)
{
	json_decref(contents->binary_headers);
}
