/* Applies the profile's expected failures, the requirement's level and --strict to the verdict of a row. */
#ifndef KASSAY_CONFORMANCE_WEIGH_H
#define KASSAY_CONFORMANCE_WEIGH_H

#include "conformance/run/result/row.h"
#include "conformance/suite/profile.h"

struct cf_weight {
	enum cf_verdict verdict;
	/* The entry that has decided; or else one for this case that expects another failure; or NULL. */
	const struct cf_expected_failure *expected;
};

/* The profile may be NULL. */
struct cf_weight cf_weigh(const struct cf_row *row, const struct cf_profile *profile, bool is_strict);

enum { CF_STRICT_REASON_SIZE = 1200 };
/* Writes why a lenient pass fails with --strict, and returns `text`. */
const char *cf_strict_reason(const struct cf_row *row, char text[CF_STRICT_REASON_SIZE]);

#endif
