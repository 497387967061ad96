/* A misspelt name is missing from every response. An expectation of it would blame any broker, and "$absent" would
 * always pass. This finds such names by the response's schema, and by a list of the members that a verb adds. */
#ifndef KASSAY_CONFORMANCE_SPELLING_H
#define KASSAY_CONFORMANCE_SPELLING_H

#include "conformance/base/protocol.h"

enum { CF_SPELLING_SCHEMAS = 8 };

/* The names that a value can have. An array has those of its elements. */
struct cf_spelling {
	const struct kw_struct *schemas[CF_SPELLING_SCHEMAS]; /* it has the fields of any of them, in any version */
	size_t nschemas;
	/* Further names, as in "n lines(api partitions(topic))". The name "*" stands for any name, and the list "?" for
	 * anything at any depth. The list "@" stands for the schemas, which then apply only there. */
	const char *members;
	char owner[80]; /* what a message calls the value if it has no schema */
};

/* These return 0, or KT_EUNKNOWN for a name that the value cannot have. `got` is the actual value, or NULL. Its names
 * count too, because portable responses have members that their schema lacks. */

/* Follows a path, and leaves the names at its end. */
int cf_spelling_follow(struct cf_spelling *spelling, const char *path, json_t *got, struct kt_err *err);
int cf_spelling_check(const struct cf_spelling *spelling, json_t *pattern, json_t *got, struct kt_err *err);

#endif
