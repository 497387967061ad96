/* Patterns written for java.util.regex. */
#ifndef KASSAY_FAKEBROKER_HOOKS_JAVA_PATTERN_H
#define KASSAY_FAKEBROKER_HOOKS_JAVA_PATTERN_H

#include "lib/text/regex.h"

/* Like kt_regex_compile() with KT_REGEX_FOUND. Translates Java's escapes, and rejects with KT_ESYNTAX the character
 * classes that PCRE2 would read differently. */
int fb_java_pattern_compile(struct kt_regex **regex, const char *pattern, struct kt_err *err);

#endif
