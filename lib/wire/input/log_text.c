/* Bytes pass through gzip, UTF-16 and the splitter into records, which log_wrappers.c turns into lines. */
#include "lib/wire/input/log_text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <zlib.h>

#include "lib/text/textfile.h"
#include "lib/wire/buf.h"
#include "lib/wire/input/log_wrappers.h"

enum { BLOCK = 64 << 10, GZIP_WINDOW = 16 + MAX_WBITS, TEXT_SNIFFED = 4096, TEXT_MIN = 32 };
enum { TAR_MAGIC_AT = 257, UTF16_MARK_SIZE = 2 };

#define GZIP_MAGIC "\x1f\x8b\x08"

/* An export can have all its records in one line, so a line of JSON also ends between the elements of an array. */
struct json_scanner {
	enum { LINE_START, PLAIN, TOKENS, STRING, ESCAPE } state;
	uint64_t arrays; /* a bit for each open bracket, the innermost lowest */
	char last;	 /* token character */
};

struct reader {
	bool has_begun;
	const char *encoding;	 /* NULL: the bytes are not converted */
	struct kw_buf undecoded; /* a character that the last block cut off */
	bool after_cr;
	uint64_t number;
	struct json_scanner json;
	struct kw_log_buffer record;
	struct kw_log_unwrapper unwrapper;
	struct kt_err *err;
	uint8_t in[BLOCK], inflated[BLOCK];
};

static bool begins_with(struct kw_slice bytes, const char *magic)
{
	return bytes.n >= strlen(magic) && memcmp(bytes.p, magic, strlen(magic)) == 0;
}

/* The name of a compression or archive that is not read, or NULL. */
static const char *foreign_format(struct kw_slice head)
{
	static const char *const formats[][2] = {{"\x28\xb5\x2f\xfd", "zstd"},
						 {"\xfd"
						  "7zXZ",
						  "xz"},
						 {"BZh91AY", "bzip2"},
						 {"PK\x03\x04", "zip"}};

	for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
		if (begins_with(head, formats[i][0]))
			return formats[i][1];
	if (head.n > TAR_MAGIC_AT && memchr(head.p, 0, TAR_MAGIC_AT) &&
	    begins_with((struct kw_slice){head.p + TAR_MAGIC_AT, head.n - TAR_MAGIC_AT}, "ustar"))
		return "tar";
	return NULL;
}

static bool is_capture(struct kw_slice head)
{
	return begins_with(head, "\xd4\xc3\xb2\xa1") || begins_with(head, "\xa1\xb2\xc3\xd4") ||
	       begins_with(head, "\n\r\r\n");
}

/* ---- records ---- */

/* Returns whether the character separates two records. */
static bool scan_json(struct json_scanner *json, char c)
{
	bool ends = false;

	if (json->state == ESCAPE || json->state == STRING) {
		json->state = json->state == ESCAPE ? STRING : c == '\\' ? ESCAPE : c == '"' ? TOKENS : STRING;
		return false;
	}
	if (c == ' ' || c == '\t')
		return false;
	if (json->state == LINE_START ? c != '[' && c != '{'
				      : json->last == '[' && json->arrays == 1 && !strchr("{[\"", c)) {
		json->state = PLAIN;
		return false;
	}
	json->state = c == '"' ? STRING : TOKENS;
	if (c == '[' || c == '{')
		json->arrays = json->arrays << 1 | (c == '[');
	else if (c == ']' || c == '}')
		json->arrays >>= 1;
	else if (c == ',')
		ends = json->arrays & 1 && (json->last == '}' || json->last == ']' || json->arrays == 1);
	json->last = c;
	return ends;
}

static void split(struct reader *reader, const char *p, size_t n)
{
	const char *start = p, *end = p + n;

	for (; p < end; p++) {
		bool is_break = *p == '\n' || *p == '\r';

		/* A log that was truncated while it was open begins with NUL bytes. */
		if (*p && !is_break && (reader->json.state == PLAIN || !scan_json(&reader->json, *p)))
			continue;
		if (p > start) {
			kw_log_buffer_add(&reader->record, start, (size_t)(p - start));
			reader->after_cr = false;
		}
		start = p + 1;
		if (*p)
			kw_log_unwrap(&reader->unwrapper, &reader->record, reader->number);
		if (!is_break)
			continue;
		reader->number += *p == '\r' || !reader->after_cr;
		reader->after_cr = *p == '\r';
		reader->json = (struct json_scanner){0};
	}
	kw_log_buffer_add(&reader->record, start, (size_t)(end - start));
	reader->after_cr &= start == end;
}

/* ---- encodings ---- */

static void decode_utf16(struct reader *reader, struct kw_slice bytes)
{
	struct kw_buf *in = &reader->undecoded;
	struct kt_decoded decoded = {0};

	kw_put(in, bytes.p, bytes.n);
	if (in->failed)
		kt_fail(reader->err, KT_ENOMEM, "out of memory");
	else
		kt_text_decode(reader->encoding, in->p, in->n, &decoded, reader->err);
	if (decoded.used > 0) {
		split(reader, decoded.text, decoded.n);
		in->n -= decoded.used;
		memmove(in->p, in->p + decoded.used, in->n);
	}
	free(decoded.text);
}

static void decode(struct reader *reader, struct kw_slice bytes)
{
	if (!reader->has_begun && bytes.n > 0) {
		const char *format = is_capture(bytes) ? "compressed pcap" : foreign_format(bytes);

		if (format) {
			kt_fail(reader->err, KT_ETYPE, "is a %s file; unpack it first", format);
			return;
		}
		reader->has_begun = true;
		reader->encoding = kt_text_encoding(bytes.p, bytes.n);
		size_t mark = reader->encoding			 ? UTF16_MARK_SIZE
			      : begins_with(bytes, KT_UTF8_MARK) ? strlen(KT_UTF8_MARK)
								 : 0;

		bytes = (struct kw_slice){bytes.p + mark, bytes.n - mark};
	}
	if (reader->encoding)
		decode_utf16(reader, bytes);
	else
		split(reader, (const char *)bytes.p, bytes.n);
}

/* ---- files ---- */

/* The first n bytes have been read. Concatenated files have several members. */
static void read_gzip(struct reader *reader, FILE *file, size_t n)
{
	z_stream z = {.next_in = reader->in, .avail_in = (uInt)n};
	int status = inflateInit2(&z, GZIP_WINDOW);

	while ((status == Z_OK || status == Z_STREAM_END) && !reader->err->code) {
		if (z.avail_in == 0) {
			z.next_in = reader->in;
			z.avail_in = (uInt)fread(reader->in, 1, BLOCK, file);
		}
		if (status == Z_STREAM_END && (z.avail_in == 0 || *z.next_in == 0 || inflateReset(&z) != Z_OK))
			break;
		z.next_out = reader->inflated;
		z.avail_out = BLOCK;
		status = inflate(&z, Z_NO_FLUSH);
		decode(reader, (struct kw_slice){reader->inflated, BLOCK - z.avail_out});
	}
	if (status != Z_STREAM_END && !ferror(file))
		kt_fail(reader->err, KT_ECORRUPT, "has damaged gzip data: %s",
			z.msg ? z.msg : "unexpected end of file");
	inflateEnd(&z);
}

int kw_log_text_read(FILE *file, kw_log_line_fn *fn, void *arg, struct kt_err *err)
{
	struct reader *reader = calloc(1, sizeof *reader);
	size_t n;

	if (!reader || !kw_log_unwrapper_init(&reader->unwrapper)) {
		free(reader);
		return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	reader->unwrapper.fn = fn;
	reader->unwrapper.arg = arg;
	reader->err = err;
	reader->number = 1;
	n = fread(reader->in, 1, BLOCK, file);
	if (begins_with((struct kw_slice){reader->in, n}, GZIP_MAGIC))
		read_gzip(reader, file, n);
	else
		for (; n > 0 && !err->code; n = fread(reader->in, 1, BLOCK, file))
			decode(reader, (struct kw_slice){reader->in, n});
	if (ferror(file))
		kt_fail(err, KT_EFILE, "cannot be read: %s", strerror(errno));
	kw_log_unwrap(&reader->unwrapper, &reader->record, reader->number);
	kw_log_unwrapper_fini(&reader->unwrapper);
	kw_buf_fini(&reader->undecoded);
	free(reader);
	return err->code;
}

bool kw_log_text_is_disguised(struct kw_slice head, bool is_whole)
{
	size_t at = 0, n;

	if (begins_with(head, GZIP_MAGIC) || foreign_format(head))
		return true;
	while (at < head.n && head.p[at] == 0)
		at++;
	n = MIN(head.n - at, TEXT_SNIFFED);
	for (size_t i = at; i < at + n; i++)
		if (head.p[i] < ' ' && !memchr("\t\n\r\033", head.p[i], strlen("\t\n\r\033")))
			return false;
	return at > 0 && (n >= TEXT_MIN || !is_whole);
}
