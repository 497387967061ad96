/* Scanners for the notations in which programs print bytes. Private to this folder.
 *
 * A scanner reports every run of bytes that it finds in a text. It knows nothing about Kafka, and several scanners
 * may read the same characters differently; paste.c chooses among them. */
#ifndef KASSAY_WIRE_INPUT_NOTATION_H
#define KASSAY_WIRE_INPUT_NOTATION_H

#include "lib/wire/buf.h"

struct kw_run {
	struct kw_slice bytes;
	const char *from, *to; /* the characters that were read */
	bool leftover;	       /* they end inside a byte: the text was cut, or has lost a character */
};

struct kw_scan;

struct kw_notation {
	const char *name;
	void (*scan)(struct kw_scan *scan, const char *text);
	int radix;
	int offset_radix;   /* of a dump with offsets */
	bool little_endian; /* groups of digits are words */
	bool latin1;	    /* a character of a literal is one byte, not UTF-8 */
	bool joins_lines;   /* the scanner handles line breaks itself */
};

extern const struct kw_notation kw_notations[];
extern const size_t kw_nnotations;

/* Characters around a dump that stands alone, as in "<Buffer >". */
enum { KW_DECORATION_MAX = 12 };

/* Counts the characters that are no white space. */
size_t kw_count_characters(const char *from, const char *to);

struct kw_scan {
	const struct kw_notation *notation;
	struct kw_buf bytes; /* of the current run */
	void (*found)(void *arg, const struct kw_run *run);
	void *arg;
	size_t implied_max;
	struct kt_err err; /* the text is in this notation, but damaged */
	size_t undamaged;  /* bytes before that damage */
};

static inline void kw_scan_emit(struct kw_scan *scan, const char *from, const char *to, bool leftover)
{
	if (scan->bytes.failed)
		kw_buf_fail(&scan->bytes, &scan->err, "the decoded input is too large");
	else if (scan->bytes.n > 0)
		scan->found(scan->arg, &(struct kw_run){{scan->bytes.p, scan->bytes.n}, from, to, leftover});
	kw_buf_clear(&scan->bytes);
}

/* Reads at most `most` digits and returns their number. */
size_t kw_read_digits(const char *s, int radix, size_t most, uint64_t *value);
/* Appends an even number of hex digits. */
void kw_put_hex_group(struct kw_scan *scan, const char *s, size_t n);
/* The byte that a backslash and this character stand for. */
uint8_t kw_unescape(char c);

void kw_scan_numbers(struct kw_scan *scan, const char *text);	 /* [0, -124], {0x0, 0x84}, <<0,132>> */
void kw_scan_hex_groups(struct kw_scan *scan, const char *text); /* 0000 0084, 00:00:00:84 */
void kw_scan_block(struct kw_scan *scan, const char *text);	 /* unbroken hex or base64, wrapped anywhere */
void kw_scan_strings(struct kw_scan *scan, const char *text);	 /* b'\x00\x84'; radix 8 allows "\204" */
void kw_scan_dump(struct kw_scan *scan, const char *text);	 /* rows with offsets; radix 0 is od -c */

#endif
