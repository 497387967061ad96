/* Reads pasted text as one run of bytes, whatever they are.
 *
 * A value has no header by which it could be recognized, so the text must show which run is meant. In the order of
 * strength: the run is the whole text; it follows a label such as "value"; its notation is unmistakable, as that of a
 * dump or a list in brackets; or it is a long word of hex or base64 that passes the caller's test. Two runs of the same
 * strength are ambiguous. */
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "lib/text/base64.h"
#include "lib/text/textfile.h"
#include "lib/text/utf8.h"
#include "lib/wire/input/layout.h"
#include "lib/wire/input/notation.h"
#include "lib/wire/input/objects.h"

#define DIGITS "0123456789"
#define HEX_DIGITS DIGITS "abcdefABCDEF"
#define SPACE " \t\r\n"

enum {
	LIST_MIN = 4,
	GROUPS_MIN = 8,
	WORD_MIN = 16,
	LABEL_WITHIN = 80,
	OD_OFFSET_DIGITS = 7,
	PREFIX_WORDS_MAX = 12,
	MISREAD_ROW_MAX = 24
};

static const char *const value_labels[] = {"value", "payload", NULL};

enum strength { NO_VALUE, LONG_WORD, UNMISTAKABLE, LABELLED, WHOLE_TEXT };

struct search {
	struct kw_objects *objects;
	const struct kw_notation *notation; /* that is being tried */
	const struct kw_bytes_test *test;
	const char *text;
	size_t characters;
	bool has_brackets; /* without them, a short text could be all decoration */
	/* The best run. */
	struct kw_run best;
	const struct kw_notation *chosen;
	enum strength strength;
	size_t covered;
	bool has_passed, is_ambiguous;
	struct kt_err damage; /* of the first dump notation that read more than a row */
	size_t undamaged;
};

/* ---- the strength of a run ---- */

static bool is_among(char c, const char *list)
{
	return c && strchr(list, c);
}

static bool is_word_among(const char *word, size_t n, const char *const *list)
{
	for (; *list; list++)
		if (n >= strlen(*list) && strncasecmp(word + n - strlen(*list), *list, strlen(*list)) == 0 &&
		    (n == strlen(*list) || isupper((unsigned char)word[n - strlen(*list)])))
			return true;
	return false;
}

/* Whether the last word before the run ends with one of the labels. The words of notations do not count. */
static bool has_label(const struct search *search, const struct kw_run *run, const char *const *labels)
{
	static const char *const fillers[] = {"type",  "buffer", "data", "b",	 "x",	"uint",	     "byte",
					      "bytes", "array",	 "hex",	 "base", "raw", "bytearray", NULL};
	const char *at = run->from, *end;

	do {
		while (at > search->text && run->from - at < LABEL_WITHIN && !isalpha((unsigned char)at[-1]))
			at--;
		for (end = at; at > search->text && isalpha((unsigned char)at[-1]);)
			at--;
	} while (at < end && !is_word_among(at, (size_t)(end - at), labels) &&
		 is_word_among(at, (size_t)(end - at), fillers));
	return is_word_among(at, (size_t)(end - at), labels);
}

static bool has_any(const struct kw_run *run, int (*is)(int))
{
	for (const char *at = run->from; at < run->to; at++)
		if (is((unsigned char)*at))
			return true;
	return false;
}

/* The last character before the run that is no white space, or a blank. */
static char opening_of(const struct search *search, const struct kw_run *run)
{
	const char *at = run->from;

	while (at > search->text && isspace((unsigned char)at[-1]))
		at--;
	return (char)(at > search->text ? at[-1] : ' ');
}

static bool is_unmistakable(const struct search *search, const struct kw_run *run)
{
	const struct kw_notation *notation = search->notation;
	char opening = opening_of(search, run);

	if (notation->scan == kw_scan_numbers)
		return run->bytes.n >= (strchr("[{(<", opening) ? LIST_MIN : GROUPS_MIN) && !is_among(*run->to, ",;");
	if (notation->scan == kw_scan_hex_groups)
		return run->bytes.n >= GROUPS_MIN && strchr(" :", run->from[2]) && !notation->little_endian;
	if (notation->scan == kw_scan_strings)
		return strchr("\"'", opening) && (memmem(run->from, (size_t)(run->to - run->from), "\\x", 2) ||
						  memmem(run->from, (size_t)(run->to - run->from), "\\u00", 4));
	return notation->scan == kw_scan_dump;
}

/* Words and numbers of the surrounding text read as hex or base64 too. */
static bool is_encoded_word(const struct search *search, const struct kw_run *run)
{
	const char *end = run->to + strspn(run->to, "=");

	if (search->notation->scan != kw_scan_block || isalnum((unsigned char)*end) ||
	    (run->from > search->text && run->from[-1] == '@')) /* Java's [B@6d06d69c is no content */
		return false;
	if (search->notation->radix == 16)
		return (has_any(run, isalpha) || *run->from == '0') && *end != '-';
	return run->from + strspn(run->from, HEX_DIGITS "x-") < run->to &&
	       (end > run->to || (has_any(run, isupper) && (has_any(run, isdigit) || *run->from == 'A')));
}

/* A literal is known by its quotes, and a short list by its brackets. */
static bool is_enclosed(const struct search *search, const struct kw_run *run)
{
	char opening = opening_of(search, run);

	if (search->notation->scan == kw_scan_strings)
		return strchr("\"'", opening) && *run->to == opening;
	if (search->notation->scan == kw_scan_hex_groups)
		return !search->notation->little_endian && *run->to == '>';
	return search->notation->scan == kw_scan_numbers && strchr("[{", opening) &&
	       is_among(run->to[strspn(run->to, " \t\n")], "]}");
}

/* The form of its first row decides between the readings of a hex dump. Only od has octal offsets. xxd and tcpdump put
 * a colon after the offset; hexdump and od do not, and swap the bytes in a group of four digits. */
static bool misreads_dump(const struct kw_notation *notation, const struct kw_run *run)
{
	const char *offset = run->from + strspn(run->from, " \t|"), *end = offset + strspn(offset, HEX_DIGITS "x");
	bool has_colon = *end == ':';

	if (!notation->offset_radix || notation->radix != 16)
		return false;
	if (notation->offset_radix == 8 && end - offset != OD_OFFSET_DIGITS)
		return true;
	return strspn(end + strspn(end, ": \t"), HEX_DIGITS) == 4 && notation->little_endian == has_colon;
}

static enum strength strength_of(const struct search *search, const struct kw_run *run, size_t covered)
{
	static const char *const others[] = {"key", "id", NULL};

	if (misreads_dump(search->notation, run))
		return NO_VALUE;
	if (!run->leftover && covered + KW_DECORATION_MAX >= search->characters &&
	    (covered * 2 > search->characters || search->has_brackets))
		return WHOLE_TEXT;
	bool is_word = is_encoded_word(search, run), is_clear = is_unmistakable(search, run);

	if (!is_word && !is_clear && !is_enclosed(search, run))
		return NO_VALUE;
	if (has_label(search, run, value_labels))
		return LABELLED;
	if (has_label(search, run, others))
		return NO_VALUE;
	return is_clear ? UNMISTAKABLE : is_word && (covered >= WORD_MIN || *run->to == '=') ? LONG_WORD : NO_VALUE;
}

/* ---- the search ---- */

static bool is_list(const struct kw_notation *notation)
{
	return notation->scan == kw_scan_numbers || notation->scan == kw_scan_hex_groups;
}

/* Hex digits are base64 too, and any of them can be read in the other byte order. */
static bool is_last_resort(const struct kw_notation *notation)
{
	return notation->radix == 64 || (notation->little_endian && !notation->offset_radix);
}

/* For a run with the same characters as the best one. The offsets of a dump read as data too. */
static bool is_worse_reading(const struct search *search)
{
	if (is_last_resort(search->notation) || (search->chosen->offset_radix && !search->notation->offset_radix))
		return true;
	return search->has_passed && !is_last_resort(search->chosen);
}

/* Of two readings of the same characters, the longer one wins, and then one that passes. */
static void on_run(void *arg, const struct kw_run *run)
{
	struct search *search = arg;
	size_t covered = kw_count_characters(run->from, run->to);
	enum strength strength = strength_of(search, run, covered);
	bool is_rival = strength == search->strength, is_tie = is_rival && covered == search->covered, passes;

	if (strength == NO_VALUE || strength < search->strength)
		return;
	search->is_ambiguous = is_rival && strength != WHOLE_TEXT &&
			       (search->is_ambiguous || run->from >= search->best.to || run->to <= search->best.from);
	if (search->is_ambiguous || (is_rival && covered < search->covered) || (is_tie && is_worse_reading(search)))
		return;
	passes = search->test->passes(search->test->arg, run->bytes);
	if (is_tie && !passes && !is_last_resort(search->chosen))
		return;
	search->best = *run;
	search->best.bytes = kw_objects_keep(search->objects, run->bytes);
	search->chosen = search->notation;
	search->strength = strength;
	search->covered = covered;
	search->has_passed = passes;
}

static void try_notation(struct search *search, const struct kw_notation *notation)
{
	struct kw_scan scan = {
		.notation = notation, .found = on_run, .arg = search, .implied_max = kw_implied_max(search->objects)};

	search->notation = notation;
	notation->scan(&scan, search->text);
	kw_buf_fini(&scan.bytes);
	if (scan.err.code && search->undamaged <= MISREAD_ROW_MAX && scan.err.line > search->damage.line) {
		search->damage = scan.err;
		search->undamaged = scan.undamaged;
	}
}

static int line_of(const char *text, const char *at)
{
	int line = 1;

	for (; text < at; text++)
		line += *text == '\n';
	return line;
}

/* Overwrites the text's line breaks, because lists go on over them. */
static void try_notations(struct search *search, char *text)
{
	search->text = text;
	search->characters = kw_count_characters(text, strchr(text, '\0'));
	search->has_brackets = strpbrk(text, "<[{(") && strpbrk(text, ">]})");
	for (size_t i = 0; i < kw_nnotations; i++)
		if (kw_notations[i].scan == kw_scan_dump)
			try_notation(search, &kw_notations[i]);
	/* The notations that do not fit a dump take it for a damaged one. */
	if (search->chosen && line_of(text, search->best.from) < search->damage.line &&
	    line_of(text, search->best.to) >= search->damage.line)
		kt_err_init(&search->damage);
	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < kw_nnotations; i++)
			if (is_list(&kw_notations[i]) == (pass == 1) && kw_notations[i].scan != kw_scan_dump)
				try_notation(search, &kw_notations[i]);
		for (char *end = text; (end = strchr(end, '\n'));)
			*end = ' ';
	}
}

/* A logger may have put a prefix before each row. `rest` has the text, and `copy` as much room. */
static void try_without_prefixes(struct search *search, char *rest, char *copy)
{
	const char *line_end = strchr(rest + strspn(rest, " \t\n"), '\n');

	if (!line_end || !line_end[strspn(line_end, " \t\n")])
		return;
	for (int words = 0; words < PREFIX_WORDS_MAX && kw_text_drop_word(rest, rest); words++) {
		struct search variant = {.objects = search->objects, .test = search->test};

		try_notations(&variant, memcpy(copy, rest, strlen(rest) + 1));
		if (variant.strength == WHOLE_TEXT && !variant.damage.code && variant.covered == variant.characters &&
		    (variant.chosen->offset_radix || variant.best.bytes.n > search->best.bytes.n)) {
			*search = variant;
			return;
		}
	}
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

/* Copies the only word of a text without its quotes, or a word of hex without the "\x" before it, which also reads as
 * the first escape of a literal. False if the text is no such word. */
static bool unwrap_word(const char *text, char *out)
{
	const char *start = text + strspn(text, SPACE), *word = start + strspn(start, "\"'");
	size_t escapes = strspn(word, "\\"), n;

	if (escapes && word[escapes] == 'x')
		word += escapes + 1;
	n = escapes ? strspn(word, HEX_DIGITS) : strcspn(word, SPACE "\"'\\");
	if (word == start || (escapes && n % 2) || word[n + strspn(word + n, SPACE "\"'")])
		return false;
	*stpncpy(out, word, n) = '\0';
	return true;
}

static bool is_json_object(const char *text)
{
	text += strspn(text, SPACE);
	return *text == '{' && text[1 + strspn(text + 1, SPACE)] == '"' && strchr(text, '}');
}

/* Whether the text shows a binary value in some other way than by the best run. A binary value can be printable, but
 * hardly JSON; and of other plain text that fails the test, nothing says that it is the value. The fields of a value
 * that is rendered as JSON can pass for runs. */
static bool is_rendering(const struct search *search, const char *text, struct kw_slice value)
{
	const struct kw_bytes_test *test = search->test;

	if (!test->is_binary)
		return false;
	if (!search->chosen)
		return is_json_object(text) ||
		       ((kt_text_encoding(value.p, value.n) || kt_utf8_valid(value.p, value.n) == value.n) &&
			!test->passes(test->arg, value));
	return is_json_object(text) && !strstr(text, "\"Buffer\"") && !has_label(search, &search->best, value_labels) &&
	       (!search->has_passed || search->best.bytes.n < LIST_MIN);
}

/* Why the best run cannot be taken for the value, or NULL. */
static const char *doubt_about(const struct search *search, const char *text)
{
	const char *after = search->best.to + strspn(search->best.to, " \t\n,");

	if (search->is_ambiguous)
		return "has several runs of encoded bytes";
	if (search->best.leftover || strncmp(after, "...", strlen("...")) == 0 ||
	    strncmp(after, "…", strlen("…")) == 0 || (is_list(search->chosen) && isdigit((unsigned char)*after)))
		return "has encoded bytes that are cut off";
	if (!search->chosen->offset_radix && strstr(text, "\n*\n"))
		return "omits repeated rows, and has no offsets that would count them";
	if (search->strength == LONG_WORD && !search->has_passed)
		return "has hex or base64 that may not be the value";
	return NULL;
}

/* Whether the text has a part of a notation that no run has read, as a wrapper of a value does. */
static bool has_unread_notation(const char *text)
{
	static const char *const signs[] = {"\"Buffer\"",   "<Buffer",	     "\\x",  "\\u00",
					    "\"value\":\"", "\"value\": \"", "=\",", "=\"}"};

	for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
		if (strstr(text, signs[i]))
			return true;
	return strcasestr(text, "offset") && (strcasestr(text, "value") || strcasestr(text, "payload"));
}

/* Sets *value to the best run, unless the text is rather the value itself. */
static int conclude(const struct search *search, const char *text, struct kw_slice *value, struct kt_err *err)
{
	bool has_unread = has_unread_notation(text);
	const char *doubt = has_unread ? "seems to quote a value in a notation that kassay cannot read" : NULL;

	if (search->damage.code) {
		err->line = search->damage.line;
		return kt_fail(err, search->damage.code, "%s", search->damage.text);
	}
	if (is_rendering(search, text, *value))
		return kt_fail(err, KT_EUSAGE,
			       "the schema's format is binary, but the input is plain text, which seems to be a "
			       "rendering of a value or an unknown notation; give the value's bytes in hex or base64");
	if (search->strength <= LONG_WORD && !has_unread && search->test->passes(search->test->arg, *value))
		return 0;
	if (search->chosen)
		doubt = doubt_about(search, text);
	if (doubt)
		return kt_fail(err, KT_EUSAGE, "the text %s; give only the value's bytes, in binary, hex or base64",
			       doubt);
	if (!search->chosen)
		return 0;
	search->objects->notation = search->chosen->name;
	*value = search->best.bytes;
	return value->p ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");
}

static int read_value(struct search *search, const char *text, struct kw_slice *value, struct kt_err *err)
{
	struct kw_slice bytes = read_plain_literal(search->objects, text);
	size_t size = strlen(text) + 1;
	char *copies = malloc(4 * size);

	if (!copies)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (!bytes.p)
		try_notations(search, memcpy(copies, text, size));
	if (!bytes.p && !search->has_passed && unwrap_word(text, copies + 3 * size)) {
		text = copies + 3 * size;
		*search = (struct search){.objects = search->objects, .test = search->test};
		try_notations(search, memcpy(copies, text, strlen(text) + 1));
	}
	if (!bytes.p && (search->damage.code || search->strength < LABELLED))
		try_without_prefixes(search, memcpy(copies + size, text, strlen(text) + 1), copies + 2 * size);
	if (!bytes.p && !search->chosen)
		bytes = read_short_base64(search->objects, text, search->test);
	if (bytes.p)
		*value = bytes;
	else
		conclude(search, text, value, err);
	free(copies);
	return err->code;
}

/* Binary data can begin like text. */
static bool is_printable(const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if ((unsigned char)text[i] < ' ' && !is_among(text[i], "\t\n\v\f\r\032\033"))
			return false;
	return true;
}

int kw_read_whole(struct kw_objects *objects, struct kw_slice *value, const struct kw_bytes_test *test,
		  struct kt_err *err)
{
	struct search search = {.objects = objects, .test = test};
	size_t n = value->n;
	char *text;

	/* Protobuf's first tag is often a line feed, and the rest of a message can be printable. */
	if (!kw_is_text(*value) || (*value->p == '\n' && test->passes(test->arg, *value)))
		return 0;
	text = calloc(1, n + 1);
	if (!text)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	memcpy(text, value->p, n);
	if (kt_text_normalize(&text, &n, &(struct kt_err){0}) == 0 && is_printable(text, n)) {
		kw_text_strip_markup(text, true, text);
		read_value(&search, text, value, err);
	}
	free(text);
	return err->code;
}
