#include "lib/validators/options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/text/message.h"
#include "lib/text/number.h"

int kv_list_next(const char **list, char *entry, size_t size)
{
	const char *start = *list, *end;

	if (!start)
		return 0;
	end = strchrnul(start, ',');
	*list = *end ? end + 1 : NULL;
	start += strspn(start, " \t");
	while (end > start && strchr(" \t", end[-1]))
		end--;
	if ((size_t)(end - start) >= size)
		return -1;
	memcpy(entry, start, (size_t)(end - start));
	entry[end - start] = '\0';
	return 1;
}

size_t kv_list_entries(const char *list)
{
	size_t n = 1;

	while ((list = strchr(list, ',')) != NULL) {
		list++;
		n++;
	}
	return n;
}

static int bad(struct kassay_text *why, const char *name, const char *value, const char *wanted)
{
	if (value)
		kt_message(why->text, why->size, "option '%s' is '%s', but must be %s", name, value, wanted);
	else
		snprintf(why->text, why->size, "option '%s' is not set: it must be %s", name, wanted);
	return -1;
}

int kv_option_number(const struct kassay_host *host, const char *name, int64_t min, int64_t max, int64_t fallback,
		     int64_t *out, struct kassay_text *why)
{
	const char *value = host->option(host, name);
	char *end, wanted[96];
	long long n;

	snprintf(wanted, sizeof wanted, "a whole number from %lld to %lld", (long long)min, (long long)max);
	*out = fallback;
	if (!value)
		return fallback < min ? bad(why, name, NULL, wanted) : 0;
	errno = 0;
	n = strtoll(value, &end, 10);
	if (errno || end == value || *end || n < min || n > max)
		return bad(why, name, value, wanted);
	*out = n;
	return 0;
}

int kv_option_real(const struct kassay_host *host, const char *name, double min, double max, double fallback,
		   double *out, struct kassay_text *why)
{
	const char *value = host->option(host, name);
	char wanted[96];

	snprintf(wanted, sizeof wanted, "a number from %g to %g", min, max);
	*out = fallback;
	return !value || kt_parse_real(value, min, max, out, NULL) == 0 ? 0 : bad(why, name, value, wanted);
}

int kv_option_bool(const struct kassay_host *host, const char *name, bool fallback, bool *out, struct kassay_text *why)
{
	const char *value = host->option(host, name);

	*out = value ? strcasecmp(value, "true") == 0 : fallback;
	if (value && !*out && strcasecmp(value, "false") != 0)
		return bad(why, name, value, "true or false");
	return 0;
}

int kv_option_word(const struct kassay_host *host, const char *name, const char *const *words, int fallback, int *out,
		   struct kassay_text *why)
{
	const char *value = host->option(host, name);
	char wanted[128] = "one of";
	size_t at = strlen(wanted);

	*out = fallback;
	if (!value)
		return 0;
	for (*out = 0; words[*out]; (*out)++) {
		if (strcmp(words[*out], value) == 0)
			return 0;
		if (at < sizeof wanted)
			at += (size_t)snprintf(wanted + at, sizeof wanted - at, "%s %s", *out ? "," : "", words[*out]);
	}
	return bad(why, name, value, wanted);
}

int kv_option_text(const struct kassay_host *host, const char *name, const char **out, struct kassay_text *why)
{
	*out = host->option(host, name);
	return *out && **out ? 0 : bad(why, name, *out, "a non-empty string");
}
