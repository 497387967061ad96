#include "conformance/base/run_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/seed.h"

enum { DIGITS = 6, MASK = 0xffffff, LENGTH = CF_RUN_NAME_SIZE - 1 };

static void format(char name[CF_RUN_NAME_SIZE], uint32_t number)
{
	uint32_t check = ((number & MASK) + 1) * 0x9e3779b1U >> 8;

	snprintf(name, CF_RUN_NAME_SIZE, "%06x%06x", number & MASK, check);
}

void cf_run_name_new(char name[CF_RUN_NAME_SIZE])
{
	format(name, (uint32_t)cf_random_seed());
}

bool cf_created_by_run(const char *name, const char *prefix)
{
	char digits[DIGITS + 1], expected[CF_RUN_NAME_SIZE];

	if (strncmp(name, prefix, strlen(prefix)) != 0)
		return false;
	name += strlen(prefix);
	snprintf(digits, sizeof digits, "%.*s", DIGITS, name);
	format(expected, (uint32_t)strtoul(digits, NULL, 16));
	return strncmp(name, expected, LENGTH) == 0 && name[LENGTH] == '-';
}
