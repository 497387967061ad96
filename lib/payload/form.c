#include "lib/payload/form.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "lib/payload/json.h"

#define UUID "hhhhhhhh-hhhh-hhhh-hhhh-hhhhhhhhhhhh"
#define DATE "dddd-dd-dd"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

const char *const kp_form_names[] = {"text",   "empty text",	     "numeric text",   "a UUID",
				     "a date", "an impossible date", "a NUL character"};

/* In the pattern, d is a decimal digit and h a hexadecimal one. */
static bool begins_like(const uint8_t *p, size_t n, const char *pattern)
{
	for (size_t i = 0; pattern[i]; i++)
		if (i == n || !(pattern[i] == 'h'   ? isxdigit(p[i])
				: pattern[i] == 'd' ? isdigit(p[i])
						    : p[i] == (uint8_t)pattern[i]))
			return false;
	return true;
}

/* timegm() turns February 30 into a day of March. */
static bool is_possible_date(const uint8_t *p)
{
	char text[sizeof DATE] = "";
	struct tm tm = {0};
	const char *rest = strptime(memcpy(text, p, sizeof text - 1), "%Y-%m-%d", &tm);
	int day = tm.tm_mday;

	return rest && !*rest && timegm(&tm) != -1 && tm.tm_mday == day;
}

static bool is_number(const uint8_t *p, size_t n)
{
	size_t points = 0;

	for (size_t i = *p == '-'; i < n; i++)
		if (!isdigit(p[i]) && (p[i] != '.' || points++ > 0))
			return false;
	return isdigit(p[n - 1]);
}

enum kp_form kp_form_of(const uint8_t *p, size_t n)
{
	if (n == 0)
		return KP_FORM_EMPTY;
	if (begins_like(p, n, UUID))
		return KP_FORM_UUID;
	if (begins_like(p, n, DATE))
		return is_possible_date(p) ? KP_FORM_DATE : KP_FORM_IMPOSSIBLE_DATE;
	if (is_number(p, n))
		return KP_FORM_NUMBER;
	return memchr(p, 0, n) ? KP_FORM_NUL : KP_FORM_OTHER;
}

size_t kp_json_start(const uint8_t *p, size_t n)
{
	size_t at = begins_like(p, n, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;

	while (at < n && isspace(p[at]))
		at++;
	/* Protobuf often begins with a line feed and a length, which may look like a bracket. */
	if (at == n || (at > 0 && !kp_json_check(p + at, n - at, NULL)))
		return n;
	return p[at] == '{' || p[at] == '[' || (p[at] == '"' && kp_json_check(p, n, NULL)) ? at : n;
}
