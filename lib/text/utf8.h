/* UTF-8 as Kafka's strings must be: shortest form, no surrogates, nothing above U+10FFFF (RFC 3629). */
#ifndef KASSAY_TEXT_UTF8_H
#define KASSAY_TEXT_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* How many of the n bytes at p are whole, well-formed characters before the first that is not; n if all are. */
size_t kt_utf8_valid(const uint8_t *p, size_t n);
/* Writes a code point in up to 4 bytes and returns their end. Unlike u8_uctomb(), it takes a lone surrogate. */
char *kt_utf8_put(char *out, uint32_t c);

#endif
