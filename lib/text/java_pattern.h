/* Patterns written for java.util.regex, run by the bounded matcher of regex.h.
 *
 * A pattern is parsed and rewritten item by item. An item without an exact equivalent is rejected, so an accepted
 * pattern matches the same UTF-8 texts as in Java. */
#ifndef KASSAY_TEXT_JAVA_PATTERN_H
#define KASSAY_TEXT_JAVA_PATTERN_H

#include "lib/text/regex.h"

struct kt_java_pattern {
	struct kt_regex *regex;
	struct kt_regex *crlf; /* for texts that end with CR LF, where $ must not match between the two */
};

/* KT_REGEX_FOUND is Matcher.find() and KT_REGEX_WHOLE is Matcher.matches(). Returns as kt_regex_compile() does; after
 * a failure there is nothing to release. */
int kt_java_pattern_init(struct kt_java_pattern *pattern, const char *text, enum kt_regex_extent extent,
			 struct kt_err *err);
void kt_java_pattern_fini(struct kt_java_pattern *pattern);
/* Returns as kt_regex_matches() does. A text that is not UTF-8 is read as ISO 8859-1. */
int kt_java_pattern_matches(const struct kt_java_pattern *pattern, const void *p, size_t n);

#endif
