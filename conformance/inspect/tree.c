#include "conformance/inspect/tree.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "lib/text/base64.h"
#include "lib/text/err.h"
#include "lib/text/wrap.h"
#include "lib/wire/java_utf8.h"
#include "lib/wire/legacy.h"
#include "lib/wire/message.h"

enum { ROW = 16, ROWS_MAX = 4, TEXT_MAX = 72, NAME = 20, AT_COLUMN = 9, SIZE_COLUMN = 7, INDENT_MAX = 200 };

void cf_time_text(int64_t time, int per_second, char *out, size_t size)
{
	time_t seconds = (time_t)(time / per_second);
	struct tm tm;
	char date[40];

	if (time < 0 || !gmtime_r(&seconds, &tm) || !strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &tm))
		snprintf(out, size, "no date");
	else
		snprintf(out, size, "%s.%0*dZ", date, per_second == 1000 ? 3 : 6, (int)(time % per_second));
}

const char *cf_tree_timestamp(struct cf_tree *tree, int64_t ms)
{
	char *zone = strchr(tree->date, 'Z');

	if (ms == KW_NO_TIMESTAMP)
		return "none";
	if (zone && ms >= 0 && ms / 1000 == tree->date_second) {
		for (int i = 1; i <= 3; i++, ms /= 10)
			zone[-i] = (char)('0' + ms % 10);
	} else {
		cf_time_text(ms, 1000, tree->date, sizeof tree->date);
		tree->date_second = ms / 1000;
	}
	return tree->date;
}

/* Writes backwards from end; returns the first digit. */
static char *put_digits(char *end, uint64_t value)
{
	do
		*--end = (char)('0' + value % 10);
	while (value /= 10);
	return end;
}

char *cf_put_number(char *out, int64_t value)
{
	uint64_t magnitude = value < 0 ? -(uint64_t)value : (uint64_t)value;

	if (value < 0)
		*out++ = '-';
	for (uint64_t limit = 10; magnitude >= limit; limit *= 10)
		out++;
	*++out = '\0';
	put_digits(out, magnitude);
	return out;
}

static size_t offset_of(const struct cf_tree *tree, const struct cf_place *place, size_t at)
{
	return place->inflated ? at : tree->base + at;
}

/* ---- JSON ---- */

/* Text that may be no UTF-8, as the name of a file: what is none of it is replaced. */
static json_t *text_json(const char *s)
{
	struct kw_buf buf = {0};
	json_t *json = json_string(s);

	if (json)
		return json;
	kw_java_utf8_put(&buf, (const uint8_t *)s, strlen(s));
	json = json_stringn((const char *)buf.p, buf.failed ? 0 : buf.n);
	kw_buf_fini(&buf);
	return json;
}

/* Begins an element of the open node's list. */
static void comma(struct cf_tree *tree)
{
	if (tree->depth > 0 && tree->filled[tree->depth - 1])
		fputc(',', tree->out);
	if (tree->depth > 0)
		tree->filled[tree->depth - 1] = true;
	fprintf(tree->out, "\n%*s", tree->depth, "");
}

static json_t *place_json(const struct cf_tree *tree, const struct cf_place *place, const char *name)
{
	json_t *node = json_object();

	if (name)
		json_object_set_new(node, "name", text_json(name));
	if (!place->none) {
		json_object_set_new(node, "at", json_integer((json_int_t)offset_of(tree, place, place->at)));
		json_object_set_new(node, "size", json_integer((json_int_t)place->size));
	}
	if (place->inflated)
		json_object_set_new(node, "inflated", json_true());
	return node;
}

static void put_node(struct cf_tree *tree, json_t *node)
{
	char *text = json_dumps(node, JSON_COMPACT);

	comma(tree);
	if (text)
		kt_put_escaped(tree->out, text);
	free(text);
	json_decref(node);
}

/* ---- lines ---- */

/* Whether all bytes are printable ASCII; tests eight at a time. */
static bool is_plain(const char *s, size_t n)
{
	const uint64_t ones = UINT64_MAX / UINT8_MAX;
	uint64_t word, flags = 0;

	for (; n >= sizeof word; s += sizeof word, n -= sizeof word) {
		memcpy(&word, s, sizeof word);
		flags |= (word - ones * ' ') | (word + ones);
	}
	for (; n > 0; s++, n--)
		flags |= (uint8_t)(*s - ' ') | (uint8_t)(*s + 1);
	return !(flags & ones * 0x80);
}

/* The columns of offset and size, and the indent. Written backwards from end, because wide numbers overflow. */
static char *put_margin(const struct cf_tree *tree, const struct cf_place *place, char *end)
{
	char *column = end - 2 * tree->depth - 2, *s;

	s = place->none ? column : put_digits(column, place->size);
	column = (column - s > SIZE_COLUMN ? s : column - SIZE_COLUMN) - 1;
	s = place->none ? column : put_digits(column, offset_of(tree, place, place->at));
	if (place->inflated)
		*--s = '~';
	return column - s > AT_COLUMN ? s : column - AT_COLUMN;
}

static void print_line(struct cf_tree *tree, const struct cf_place *place, const char *name, const char *text,
		       bool wrong)
{
	size_t n = strlen(name), size = text ? strlen(text) : 0, gap = text ? (n < NAME ? NAME - n : 0) + 2 : 0;
	char line[2 * INDENT_MAX], *end = line + INDENT_MAX, *start;

	memset(line, ' ', sizeof line);
	start = put_margin(tree, place, end);
	if (text && !wrong && n + gap + size < INDENT_MAX && is_plain(name, n) && is_plain(text, size)) {
		memcpy(end, name, n);
		end = mempcpy(end + n + gap, text, size);
		*end++ = '\n';
		fwrite_unlocked(start, 1, (size_t)(end - start), tree->out);
		return;
	}
	fwrite(start, 1, (size_t)(end - start), tree->out);
	kt_put_clean(tree->out, name);
	fprintf(tree->out, "%*s", (int)gap, "");
	kt_put_escaped(tree->out, text ? text : "");
	fputs(wrong ? "   <-- wrong\n" : "\n", tree->out);
}

void cf_tree_open(struct cf_tree *tree, const struct cf_place *place, const char *name, const char *text)
{
	if (!tree->out || tree->depth >= CF_TREE_DEPTH) {
		tree->depth++;
		return;
	}
	if (tree->json) {
		json_t *node = place_json(tree, place, name);
		char *head;

		if (text)
			json_object_set_new(node, "text", text_json(text));
		head = json_dumps(node, JSON_COMPACT);
		comma(tree);
		/* The closing brace comes when the node is closed. */
		if (head) {
			head[strlen(head) - 1] = '\0';
			kt_put_escaped(tree->out, head);
			fputs(",\"fields\":[", tree->out);
		}
		free(head);
		json_decref(node);
	} else {
		print_line(tree, place, name, text, false);
	}
	tree->filled[tree->depth] = false;
	tree->depth++;
}

void cf_tree_close(struct cf_tree *tree)
{
	tree->depth--;
	if (tree->out && tree->json && tree->depth < CF_TREE_DEPTH)
		fputs("]}", tree->out);
}

enum { LABEL_SIZE = 64 };

/* JSON keeps the names that scripts rely on. */
static const char *label_of(const char *name, char label[static LABEL_SIZE])
{
	const char *verb = strrchr(name, ' ');
	static const char *const labels[][2] = {
		{"in all", "total"}, {"its log says", "Kafka would log"}, {"taken for granted", "assumptions"},
		{"meters that move", "metrics changed"}};

	for (size_t i = 0; i < sizeof labels / sizeof *labels; i++)
		if (strcmp(name, labels[i][0]) == 0)
			return labels[i][1];
	if (!verb || strcmp(verb, " answers") != 0)
		return name;
	snprintf(label, LABEL_SIZE, "%.*s returns", (int)(verb - name), name);
	return label;
}

void cf_tree_leaf(struct cf_tree *tree, const struct cf_place *place, const char *name, json_t *value, const char *text,
		  bool wrong)
{
	char *own = NULL, number[24], label[LABEL_SIZE];

	if (!tree->out || tree->depth > CF_TREE_DEPTH) {
		json_decref(value);
		return;
	}
	if (tree->json) {
		json_t *node = place_json(tree, place, name);

		json_object_set_new(node, "value", value ? value : json_null());
		if (text)
			json_object_set_new(node, "text", text_json(text));
		put_node(tree, node);
		return;
	}
	if (!text && json_is_integer(value) && cf_put_number(number, json_integer_value(value)))
		text = number;
	if (!text)
		text = own = value ? json_dumps(value, JSON_ENCODE_ANY) : NULL;
	print_line(tree, place, place->none ? label_of(name, label) : name, text, wrong);
	free(own);
	json_decref(value);
}

void cf_tree_note(struct cf_tree *tree, const char *name, const char *format, ...)
{
	char text[400];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	cf_tree_leaf(tree, &(struct cf_place){.none = true}, name, text_json(text), text, false);
}

/* ---- bytes ---- */

static bool is_text(const uint8_t *p, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (p[i] < 0x20 && p[i] != '\n' && p[i] != '\t' && p[i] != '\r')
			return false;
	return true;
}

/* A JSON string, or {"hex"} of what is none. */
static json_t *bytes_json(const uint8_t *p, size_t n)
{
	json_t *value = is_text(p, n) ? json_stringn((const char *)p, n) : NULL;

	return value ? value : json_pack("{s:o}", "hex", kt_hex_json(p, n));
}

/* Of a text that is cut, no part of a character stays. */
static size_t cut_length(const uint8_t *p, size_t n)
{
	size_t cut = n > TEXT_MAX ? TEXT_MAX : n;

	for (int i = 0; cut < n && i < 3 && (p[cut] & 0xc0) == 0x80; i++)
		cut--;
	return cut;
}

/* Formats null, binary data and ASCII without jansson, which would dominate the time of a large segment. Returns the
 * end of the text, or NULL for other bytes. */
static char *put_simple(char *out, const uint8_t *p, size_t n, bool null)
{
	if (null)
		return stpcpy(out, "null");
	if (!is_plain((const char *)p, n)) {
		kt_hex_encode(p, n, out);
		return is_text(p, n) ? NULL : out + 2 * n;
	}
	*out++ = '"';
	if (n > 0 && !memchr(p, '"', n) && !memchr(p, '\\', n))
		return stpcpy(mempcpy(out, p, n), "\"");
	for (size_t i = 0; i < n; i++) {
		if (p[i] == '"' || p[i] == '\\')
			*out++ = '\\';
		*out++ = (char)p[i];
	}
	return stpcpy(out, "\"");
}

void cf_tree_bytes(struct cf_tree *tree, const struct cf_place *place, const char *name, struct kw_bytes bytes,
		   bool wrong)
{
	size_t n = bytes.n < 0 ? 0 : (size_t)bytes.n, cut = tree->full ? n : cut_length(bytes.p, n);
	char *text = NULL, more[48] = "", *line = NULL, simple[2 * TEXT_MAX + sizeof more + 2], *end;
	json_t *value;

	if (!tree->out)
		return;
	if (cut < n)
		stpcpy(cf_put_number(stpcpy(more, "... ("), bytes.n), " bytes)");
	if (!tree->json && cut <= TEXT_MAX && (end = put_simple(simple, bytes.p, cut, bytes.n < 0))) {
		stpcpy(end, more);
		cf_tree_leaf(tree, place, name, NULL, simple, wrong);
		return;
	}
	value = bytes.n < 0 ? json_null() : bytes_json(bytes.p, cut);
	if (cut < n || !tree->json)
		text = json_is_object(value) ? strdup(json_string_value(json_object_get(value, "hex")))
					     : json_dumps(value, JSON_ENCODE_ANY);
	if (text && asprintf(&line, "%s%s", text, more) < 0)
		line = NULL;
	free(text);
	cf_tree_leaf(tree, place, name, value, line, wrong);
	free(line);
}

/* ---- faults ---- */

enum { ROW_COLUMNS = 12 + 4 * ROW };

/* One row of bytes, and below those that are meant a row of marks. */
static void print_row(struct cf_tree *tree, const struct cf_place *place, const struct kw_slice *bytes, size_t row)
{
	size_t end = row + ROW < bytes->n ? row + ROW : bytes->n, size = place->size ? place->size : 1;
	int indent = MAX(0, MIN(2 * tree->depth, kt_text_width(tree->out, INT_MAX) - ROW_COLUMNS));

	fprintf(tree->out, "%*s%s%08zx ", indent, "", place->inflated ? "~" : " ",
		offset_of(tree, place, row));
	for (size_t i = row; i < end; i++)
		fprintf(tree->out, " %02x", bytes->p[i]);
	fprintf(tree->out, "%*s", (int)(3 * (row + ROW - end) + 2), "");
	for (size_t i = row; i < end; i++)
		fputc(isprint(bytes->p[i]) ? bytes->p[i] : '.', tree->out);
	fprintf(tree->out, "\n%*s          ", indent, "");
	for (size_t i = row; i < row + ROW && i < place->at + size; i++)
		fputs(i < place->at ? "   " : i == place->at || i == row ? " ^^" : "^^^", tree->out);
	fputc('\n', tree->out);
}

static void print_bytes(struct cf_tree *tree, const struct cf_place *place, const struct kw_slice *bytes)
{
	size_t first = place->at / ROW * ROW, end = place->at + (place->size ? place->size : 1);

	if (first >= bytes->n && first >= ROW)
		first -= ROW;
	for (int rows = 0; first < end && first < bytes->n; first += ROW) {
		if (rows++ == ROWS_MAX) {
			fprintf(tree->out, "%*s ...\n", 2 * tree->depth, "");
			return;
		}
		print_row(tree, place, bytes, first);
	}
}

void cf_tree_fault(struct cf_tree *tree, const struct cf_place *place, const struct kw_slice *bytes,
		   const char *sentence, int code)
{
	if (!tree->out)
		return;
	if (tree->json) {
		json_t *node = place_json(tree, place, NULL);

		json_object_set_new(node, "fault", text_json(sentence));
		if (code)
			json_object_update_new(node, json_pack("{s:i, s:s}", "errorCode", code, "error",
							       kw_error_name(code)));
		put_node(tree, node);
		return;
	}
	fprintf(tree->out, "%*swrong: ", 2 * tree->depth, "");
	kt_put_clean(tree->out, sentence);
	fputc('\n', tree->out);
	if (bytes && !place->none)
		print_bytes(tree, place, bytes);
}
