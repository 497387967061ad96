#include "lib/text/utf8.h"

#include <string.h>
#include <unistr.h>

/* Most text is ASCII: how many of the n bytes can be skipped eight at a time. */
static size_t ascii(const uint8_t *p, size_t n)
{
	size_t at = 0;
	uint64_t eight;

	for (; n - at >= sizeof eight; at += sizeof eight) {
		memcpy(&eight, p + at, sizeof eight);
		if (eight & 0x8080808080808080U)
			break;
	}
	return at;
}

size_t kt_utf8_valid(const uint8_t *p, size_t n)
{
	size_t at = ascii(p, n);
	const uint8_t *invalid = at < n ? u8_check(p + at, n - at) : NULL;

	return invalid ? (size_t)(invalid - p) : n;
}

char *kt_utf8_put(char *out, uint32_t c)
{
	if (c < 0x80) {
		*out++ = (char)c;
	} else if (c < 0x800) {
		*out++ = (char)(0xc0 | c >> 6);
		*out++ = (char)(0x80 | (c & 0x3f));
	} else if (c < 0x10000) {
		*out++ = (char)(0xe0 | c >> 12);
		*out++ = (char)(0x80 | (c >> 6 & 0x3f));
		*out++ = (char)(0x80 | (c & 0x3f));
	} else {
		*out++ = (char)(0xf0 | c >> 18);
		*out++ = (char)(0x80 | (c >> 12 & 0x3f));
		*out++ = (char)(0x80 | (c >> 6 & 0x3f));
		*out++ = (char)(0x80 | (c & 0x3f));
	}
	return out;
}
