/* Forms of text that consumers parse even where no schema demands it. Masking keeps them. */
#ifndef KASSAY_PAYLOAD_FORM_H
#define KASSAY_PAYLOAD_FORM_H

#include <stddef.h>
#include <stdint.h>

/* A UUID or a date need only begin the text. */
enum kp_form {
	KP_FORM_OTHER,
	KP_FORM_EMPTY,
	KP_FORM_NUMBER,
	KP_FORM_UUID,
	KP_FORM_DATE,
	KP_FORM_IMPOSSIBLE_DATE,
	KP_FORM_NUL
};
extern const char *const kp_form_names[];

enum kp_form kp_form_of(const uint8_t *p, size_t n);
/* Where data that is meant as JSON begins, after a byte order mark and white space; n for other data. That is a valid
 * string, or anything that begins like an object or an array. */
size_t kp_json_start(const uint8_t *p, size_t n);

#endif
