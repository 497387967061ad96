#include "lib/config/levels.h"

#include <stdlib.h>
#include <string.h>

static const struct {
	int16_t level;
	const char *name;
	bool changes;
} levels[] = {
#define KW_LEVEL(level, name, changes) {level, name, changes},
#include "lib/wire/levels.def"
#undef KW_LEVEL
};

enum { NLEVELS = sizeof levels / sizeof *levels };

const char *fb_level_name(int16_t level)
{
	for (size_t i = 0; i < NLEVELS; i++) {
		if (levels[i].level == level)
			return levels[i].name;
	}
	return NULL;
}

int16_t fb_level_find(const char *text)
{
	size_t n = strlen(text);
	int16_t found = -1;
	char *end;
	long number = strtol(text, &end, 10);

	for (size_t i = 0; i < NLEVELS; i++) {
		bool line = strncmp(levels[i].name, text, n) == 0 && levels[i].name[n] == '-';

		if (line || strcmp(levels[i].name, text) == 0 || (n && !*end && number == levels[i].level))
			found = levels[i].level;
	}
	return found;
}

int16_t fb_level_of_release(const char *release)
{
	int16_t found = -1;

	for (size_t i = 0; i < NLEVELS; i++) {
		size_t n = strcspn(levels[i].name, "-");

		if (strncmp(release, levels[i].name, n) == 0 && (!release[n] || release[n] == '.'))
			found = levels[i].level;
	}
	return found;
}

bool fb_level_changes_metadata(int16_t from, int16_t to)
{
	for (size_t i = 0; i < NLEVELS; i++) {
		if (levels[i].level > from && levels[i].level <= to && levels[i].changes)
			return true;
	}
	return false;
}
