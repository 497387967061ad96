/* A user's own cases, from files and folders. */
#ifndef KASSAY_CONFORMANCE_CLI_OWN_CASES_H
#define KASSAY_CONFORMANCE_CLI_OWN_CASES_H

#include "conformance/suite/case.h"

/* Zeroed at first. */
struct cf_own_cases {
	struct cf_case **v;
	size_t n, cap;
};

/* An incident has steps too, but also names its source. */
bool cf_is_case_document(json_t *document);
/* Whether it is a folder with JSON files in or below it, and not that of a failure. */
bool cf_is_case_folder(const char *path);
/* Loads each file, and each JSON file in or below a folder, in the order of their names. KT_EUSAGE for a folder without
 * any, and for two cases with one id. */
int cf_own_cases_load(struct cf_own_cases *cases, char *const *paths, size_t n, const struct cf_suite *suite,
		      struct kt_err *err);
void cf_own_cases_fini(struct cf_own_cases *cases);

#endif
