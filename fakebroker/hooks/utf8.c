#include "fakebroker/hooks/utf8.h"

#include <string.h>

void fb_utf8_mend(char *s)
{
	uint8_t *p = (uint8_t *)s;
	size_t n = strlen(s), at = 0;

	while ((at += kt_utf8_valid(p + at, n - at)) < n)
		p[at] = '?';
}
