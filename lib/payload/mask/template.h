/* The template of a value: a stand-in with the value's size and form, and the characters that may vary in it. */
#ifndef KASSAY_PAYLOAD_MASK_TEMPLATE_H
#define KASSAY_PAYLOAD_MASK_TEMPLATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* How the records use a value. If they use it in several ways, the first of these members decides. */
struct kp_usage {
	bool is_text;	  /* a string or a number. Control characters and invalid UTF-8 stay such */
	bool is_opaque;	  /* data that could not be parsed; otherwise it is a field of bytes */
	bool keeps_shape; /* consumers may parse it as an address, a time or a URL */
	bool has_escapes; /* of JSON, such as \" */
};

/* A character or byte. Its alphabets are enum alphabet of template.c. */
struct kp_unit {
	uint32_t at;
	uint8_t size;
	uint8_t alphabet;     /* from which it is taken */
	uint8_t own_alphabet; /* of the original character, such as the capital letters */
};

struct kp_template {
	uint8_t *standin;
	struct kp_unit *units; /* bytes in no unit stay as they are */
	size_t nunits;
	bool is_number;
};

/* n is not 0. False without memory. */
bool kp_template_init(struct kp_template *template, const uint8_t *p, size_t n, struct kp_usage usage);
void kp_template_fini(struct kp_template *template);
/* Whether a text of n bytes is a number of the template's range and precision. It is overwritten. */
bool kp_template_covers_number(const struct kp_template *template, uint8_t *p, size_t n);

/* Whether the unit has an alphabet. */
bool kp_unit_varies(const struct kp_unit *unit);
/* Whether the original is an ASCII letter or digit, or a byte of binary data. */
bool kp_unit_has_own_alphabet(const struct kp_unit *unit);
void kp_unit_fix(struct kp_unit *unit);
/* Adds punctuation, or other bytes, to an alphabet of letters. */
void kp_unit_widen(struct kp_unit *unit);
/* Narrows the unit to one byte with its own alphabet, and sets that in `text` to the first one. False without any. */
bool kp_unit_use_own_alphabet(struct kp_unit *unit, uint8_t *text);
/* Sets the unit in `text` to the next character of its alphabet. The first one follows the last. */
void kp_unit_advance(const struct kp_unit *unit, uint8_t *text);

#endif
