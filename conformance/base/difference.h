/* A difference from Kafka, and the entries of profiles and baselines that may know it. Nothing here reads JSON.
 *
 * The identity of a difference is its kind, API, version, field and variation. The field of a changed record is the
 * part that has changed. API and version do not count for a kind that spans APIs, such as a lost record. */
#ifndef KASSAY_CONFORMANCE_BASE_DIFFERENCE_H
#define KASSAY_CONFORMANCE_BASE_DIFFERENCE_H

#include <stdint.h>

#include "conformance/base/kind.h"
#include "conformance/base/store.h"
#include "conformance/base/verdict.h"

/* No text is NULL. */
struct cf_difference {
	enum cf_kind kind;
	const char *api, *field, *variation;
	int version; /* negative for none */
	int error;   /* the unexpected code, or 0 */
	int step;    /* its number, or 0 */
	const char *reason;
	bool is_by_ledger;
	bool is_unconfirmed; /* an obstacle may explain it */
};

enum cf_likeness {
	CF_SAME_IDENTITY,
	CF_SAME_DAMAGE,	 /* within a case: also the ledger's view of what an earlier step has found */
	CF_SAME_SYMPTOM, /* the identity in any version, with the same error code */
};

bool cf_is_like(const struct cf_difference *difference, const struct cf_difference *known, enum cf_likeness likeness);

/* Whether a list that ends with NULL has the text. */
bool cf_has_text(const char *const *texts, const char *text);

/* A set of kinds. */
#define CF_KIND_BIT(kind) (UINT64_C(1) << (kind))
_Static_assert(CF_NKINDS <= 64, "a set of kinds has 64 bits");

/* A member that is 0 or NULL fits any difference. */
struct cf_pattern {
	uint64_t kinds;
	int step;
	const char *field;
	const char *message; /* the start of the reason */
};

bool cf_pattern_fits(const struct cf_pattern *pattern, const struct cf_difference *difference);

struct cf_expected_failure {
	const char *glob; /* of the instance's id, or of the case's */
	struct cf_pattern pattern;
	enum cf_kind kind; /* as the profile names it; CF_KIND_NONE for any */
	const char *why;
	const char *fixed_in; /* the Kafka release, if this is a bug of an older one; or NULL */
	const char *evidence; /* a flag that the failing step's subject must have, or NULL */
	int first_level;      /* the newest metadata.version of the first release with this failure, or 0 */
	bool known_bug;	      /* it harms applications, so reports name it */
	bool is_adopted;      /* from the profile of the target's release */
	bool may_pass;	      /* that is no surprise */
};

/* What a baseline keeps of a row. */
struct cf_baseline_entry {
	const char *id; /* NULL if the baseline lacks the case */
	const char *origin;
	enum cf_verdict verdict;
	int steps;	/* up to the first failure */
	int stopped_at; /* the version at which a sweep has ended; negative for none */
	struct cf_difference *differences;
	size_t ndifferences;
	const char **samples; /* that the broker got wrong, and then NULL; or NULL if the case has none */
	bool is_blocked, is_sometimes_untested;
	bool has_broken_api;
	int format; /* of the baseline that a merge has taken it from, if that is older; else 0 */

	/* Only a migration (suite/migrate.h) sets these, and no file keeps them. */
	struct cf_pattern *widened; /* further differences that it covers */
	size_t nwidened;
	bool is_glob; /* it stands for all rows whose ids match its own, and that have no entry */
};

struct cf_baseline {
	struct cf_store store;
	struct cf_baseline_entry *entries;
	size_t nentries;
	struct cf_difference *unsteady;
	size_t nunsteady;
	int runs;
	bool was_bootstrap_advertised;
	bool was_behind_proxy; /* the target was a fakebroker behind a proxy */
};

#endif
