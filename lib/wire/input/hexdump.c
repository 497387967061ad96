/* Dumps whose rows begin with an offset: xxd, hexdump, od, tcpdump, Wireshark, Netty and others.
 *
 * The offsets decide how many bytes a row has, because the text column can look like digits. They also reveal lost
 * rows, which are an error. */
#include <ctype.h>
#include <inttypes.h>
#include <limits.h>

#include "lib/wire/input/notation.h"

enum { OFFSET_MIN = 4, OFFSET_MAX = 16, OD_OFFSET = 7, ROW = 16, CHARACTER_CELL = 4 };

struct row {
	uint64_t offset;
	size_t indent, digits;
	const char *cells, *end;
	bool marked; /* punctuation or width set the offset apart from data */
};

struct dump {
	struct kw_scan *scan;
	const char *from; /* NULL between dumps */
	struct row first, last;
	size_t width; /* bytes of the longest row that an offset has confirmed */
	uint64_t implied;
	int line, stray_line, star_line;
};

static bool read_offset(const struct dump *dump, const char *s, struct row *row)
{
	*row = (struct row){.indent = strspn(s, " \t|"), .end = strchrnul(s, '\n')};
	s += row->indent;
	if (s[0] == '0' && s[1] == 'x')
		s += 2;
	row->digits = kw_read_digits(s, dump->scan->notation->offset_radix, OFFSET_MAX, &row->offset);
	s += row->digits;
	row->marked = *s == ':' || *s == '|' || strspn(s, " ") > 1 || row->digits == OD_OFFSET;
	row->cells = s + (*s == ':' || *s == '|');
	return row->digits >= OFFSET_MIN && (row->cells == row->end || isblank((unsigned char)*row->cells));
}

/* od -c. An editor may have trimmed the spaces at the end of a row. */
static void read_characters(struct kw_buf *out, const struct row *row)
{
	uint64_t value;

	for (const char *s = row->cells; row->end - s >= CHARACTER_CELL && *s == ' '; s += CHARACTER_CELL) {
		if (kw_read_digits(s + 1, 8, 3, &value) == 3)
			kw_put_u8(out, (uint8_t)value);
		else if (s[1] == ' ' && (s[2] == ' ' || s[2] == '\\'))
			kw_put_u8(out, s[2] == ' ' ? (uint8_t)s[3] : kw_unescape(s[3]));
		else
			break;
	}
}

/* Binary and octal cells are padded with zeros, decimal bytes never, and decimal words only by hexdump. */
static void read_numbers(struct kw_scan *scan, const char *s)
{
	bool words = scan->notation->little_endian;
	int radix = scan->notation->radix;
	size_t width = radix == 2 ? CHAR_BIT : !words ? 3 : radix == 8 ? 6 : 5;
	uint64_t value;

	for (;;) {
		bool negative = *(s += strspn(s, " ")) == '-';
		size_t n = kw_read_digits(s += negative, radix, width, &value);

		if (n == 0 || isgraph((unsigned char)s[n]) || value > (words ? UINT16_MAX : UINT8_MAX) ||
		    (radix != 10 ? n != width : n > 1 && *s == '0' && !(words && n == width)))
			return;
		value = negative ? -value : value;
		kw_put_u8(&scan->bytes, (uint8_t)value);
		if (words)
			kw_put_u8(&scan->bytes, (uint8_t)(value >> 8));
		s += n;
	}
}

/* Groups have one width and one distance, except that single bytes may be set in blocks. */
static void read_hex(struct kw_scan *scan, const char *s)
{
	size_t width = 0, distance = 0, count = 0;
	uint64_t ignored;

	for (s += strspn(s, " \t");;) {
		size_t n = kw_read_digits(s, 16, SIZE_MAX, &ignored), gap = strspn(s + n, " ");

		if (n == 0 || n % 2 || (width && n > width) || isgraph((unsigned char)s[n]))
			return;
		kw_put_hex_group(scan, s, n);
		if (count++ == 0) {
			width = n;
			distance = scan->notation->little_endian ? gap : 1;
		}
		/* xxd -e aligns a short last word to the right. */
		if (scan->notation->little_endian && n == width && gap > 2 &&
		    gap + kw_read_digits(s + n + gap, 16, width, &ignored) == distance + width)
			distance = gap;
		if (n < width || (gap != distance && !(n == 2 && gap == 2 && count % 4 == 0 && count != ROW)))
			return;
		s += n + gap;
	}
}

static bool read_cells(struct kw_scan *scan, const struct row *row)
{
	size_t before = scan->bytes.n;

	if (scan->notation->radix == 16)
		read_hex(scan, row->cells);
	else if (scan->notation->radix)
		read_numbers(scan, row->cells);
	else
		read_characters(&scan->bytes, row);
	return scan->bytes.n > before;
}

static bool is_bare_offset(const struct row *row)
{
	return row->cells + strspn(row->cells, " \t") == row->end;
}

static bool is_row(struct dump *dump, const struct row *row)
{
	size_t before = dump->scan->bytes.n;
	bool has_cells = read_cells(dump->scan, row);

	dump->scan->bytes.n = before;
	return has_cells || (dump->from && is_bare_offset(row) && row->digits == dump->last.digits);
}

/* Drops the current dump. That is an error if it clearly was one. */
__attribute__((format(printf, 3, 4))) static void reject(struct dump *dump, int line, const char *format, ...)
{
	struct kt_err *err = &dump->scan->err;
	va_list ap;

	if (!err->code && ((dump->first.marked && dump->first.offset == 0) || dump->width)) {
		dump->scan->undamaged = dump->scan->bytes.n;
		err->line = line;
		va_start(ap, format);
		kt_vfail(err, KT_ESYNTAX, format, ap);
		va_end(ap);
	}
	kw_buf_clear(&dump->scan->bytes);
	dump->from = NULL;
}

static size_t last_row_at(const struct dump *dump)
{
	return (size_t)(dump->last.offset - dump->first.offset);
}

static void finish(struct dump *dump)
{
	struct kw_buf *bytes = &dump->scan->bytes;

	if (!dump->from)
		return;
	if (dump->star_line)
		reject(dump, dump->star_line,
		       "the hex dump ends with a \"*\" line (repeated rows), so the number of "
		       "repeated rows is unknown");
	if (dump->width && bytes->n > last_row_at(dump) + dump->width)
		bytes->n = last_row_at(dump) + dump->width;
	if (!dump->width && !dump->first.marked)
		kw_buf_clear(bytes);
	kw_scan_emit(dump->scan, dump->from, dump->last.end, false);
	dump->from = NULL;
}

static void repeat_row(struct dump *dump, uint64_t step, size_t size)
{
	struct kw_buf *bytes = &dump->scan->bytes;

	if (size == 0 || step % size || step > dump->scan->implied_max - dump->implied) {
		reject(dump, dump->line,
		       "a \"*\" line (repeated rows) in the hex dump cannot be expanded: the omitted bytes are not a "
		       "whole number of rows, or exceed the limit of %zu MiB",
		       dump->scan->implied_max >> 20);
		return;
	}
	dump->implied += step;
	for (; step > size && kw_buf_room(bytes, size); step -= size)
		kw_put(bytes, bytes->p + bytes->n - size, size);
}

/* Makes the bytes so far end at the offset of the next row. */
static void advance(struct dump *dump, const struct row *row)
{
	struct kw_buf *bytes = &dump->scan->bytes;
	uint64_t step = row->offset - dump->last.offset;
	size_t size = bytes->n - last_row_at(dump);

	if (dump->star_line) {
		repeat_row(dump, step, size);
	} else if (step == size || (step < size && ((size - step <= 3 && step % 8 == 0) || is_bare_offset(row)))) {
		bytes->n -= size - (size_t)step;
		dump->width = step > dump->width ? (size_t)step : dump->width;
	} else if (dump->stray_line) {
		reject(dump, dump->stray_line,
		       "this line interrupts the hex dump: it does not have the format of the preceding rows");
	} else {
		reject(dump, dump->line,
		       "this row of the hex dump begins at offset 0x%" PRIx64
		       ", but the preceding rows end at offset 0x%" PRIx64,
		       row->offset, dump->last.offset + size);
	}
}

static void add_row(struct dump *dump, const char *line, const struct row *row)
{
	/* Wireshark's stream view indents one direction, and each has its own offsets. */
	bool turns = row->indent != dump->last.indent && row->offset - dump->first.offset != dump->scan->bytes.n;

	if (row->offset == 0 || turns)
		finish(dump);
	if (dump->from)
		advance(dump, row);
	if (!dump->from) {
		dump->from = line;
		dump->first = *row;
		dump->width = 0;
	}
	dump->last = *row;
	dump->stray_line = dump->star_line = 0;
	if (!read_cells(dump->scan, row))
		finish(dump);
}

void kw_scan_dump(struct kw_scan *scan, const char *text)
{
	struct dump dump = {.scan = scan};
	struct row row;

	for (const char *line = text; *line && !scan->err.code; line = row.end + (*row.end != '\0')) {
		dump.line++;
		if (read_offset(&dump, line, &row) && is_row(&dump, &row))
			add_row(&dump, line, &row);
		else if (line[row.indent] == '*' && line + strspn(line, " \t*") == row.end)
			dump.star_line = dump.line;
		else if (!dump.stray_line && line + row.indent < row.end)
			dump.stray_line = dump.line;
	}
	finish(&dump);
}
