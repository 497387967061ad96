/* The globs of rule conditions: fnmatch(3) patterns on UTF-8 or binary text. */
#ifndef KASSAY_FAKEBROKER_RULES_GLOB_H
#define KASSAY_FAKEBROKER_RULES_GLOB_H

#include "lib/wire/types.h"

/* A null text counts as empty, and a NULL pattern matches anything. Every pattern also matches its own text. "?" is one
 * character if the text is valid UTF-8, and else one byte. */
bool fb_glob_matches(const char *pattern, struct kw_str text);

#endif
