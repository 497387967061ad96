#include "lib/text/base64.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

size_t kt_base64_len(size_t n, bool url)
{
	return url ? (n * 4 + 2) / 3 : (n + 2) / 3 * 4;
}

void kt_base64_encode(const uint8_t *p, size_t n, bool url, char *out)
{
	size_t size = kt_base64_len(n, url), whole = n / 3;
	unsigned char last[5] = ""; /* has room for the padding, which `out` may lack */

	EVP_EncodeBlock((unsigned char *)out, p, (int)(whole * 3));
	if (n % 3)
		EVP_EncodeBlock(last, p + whole * 3, (int)(n % 3));
	memcpy(out + whole * 4, last, size - whole * 4);
	out[size] = '\0';
	while (url && (out = strpbrk(out, "+/")))
		*out = *out == '+' ? '-' : '_';
}

/* The value of each digit of both alphabets, or -1. Branches on the digits would be mispredicted. */
static int8_t values[UINT8_MAX + 1];

static __attribute__((constructor)) void fill_values(void)
{
	static const uint8_t digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

	memset(values, -1, sizeof values);
	for (int8_t i = 0; digits[i]; i++)
		values[digits[i]] = i;
	values['-'] = values['+'];
	values['_'] = values['/'];
}

long kt_base64_decode(const char *s, size_t n, uint8_t *out)
{
	uint32_t acc = 0;
	unsigned bits = 0;
	long len = 0;

	if (n % 4 == 0)
		for (int i = 0; i < 2 && n && s[n - 1] == '='; i++)
			n--;
	if (n % 4 == 1)
		return -1;
	for (size_t i = 0; i < n; i++) {
		int v = values[(uint8_t)s[i]];

		if (v < 0)
			return -1;
		acc = acc << 6 | (uint32_t)v;
		bits += 6;
		if (bits >= 8) {
			bits -= 8;
			out[len++] = (uint8_t)(acc >> bits);
		}
	}
	return acc & ((1u << bits) - 1) ? -1 : len;
}

static int nibble(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

void kt_hex_encode(const uint8_t *p, size_t n, char *out)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < n; i++) {
		*out++ = digits[p[i] >> 4];
		*out++ = digits[p[i] & 15];
	}
	*out = '\0';
}

json_t *kt_hex_json(const void *p, size_t n)
{
	char *digits = malloc(2 * n + 1);
	json_t *json;

	if (!digits)
		return NULL;
	kt_hex_encode(p, n, digits);
	json = json_stringn_nocheck(digits, 2 * n);
	free(digits);
	return json;
}

long kt_hex_decode(const char *s, size_t n, uint8_t *out)
{
	long len = 0;

	for (size_t i = 0; i < n;) {
		if (s[i] && strchr(" \t\r\n", s[i])) {
			i++;
			continue;
		}
		if (i + 1 >= n || nibble(s[i]) < 0 || nibble(s[i + 1]) < 0)
			return -1;
		out[len++] = (uint8_t)(nibble(s[i]) << 4 | nibble(s[i + 1]));
		i += 2;
	}
	return len;
}
