/* Decides which failures have one cause, and which workflow is to blame for each.
 *
 * Failures with the same kind, API, field and error code have the same symptom. Wrong data is blamed on the workflow
 * whose promise it breaks, whichever case has met it. Any other symptom that occurs in several workflows is blamed on
 * the one that owns the API, or else on the most basic one. The other cases did not reach their subject.
 *
 * Two bugs with the same symptom become one cause, and a bug with several symptoms becomes several. */
#ifndef KASSAY_CONFORMANCE_BLAME_H
#define KASSAY_CONFORMANCE_BLAME_H

#include "conformance/report/impact.h"

enum { CF_CAUSE_KEY_SIZE = 400 };

struct cf_failure {
	const struct cf_row *row; /* a case has a view for each of its differences */
	struct cf_impact impact;
	const struct cf_workflow *own;	  /* that of its case; NULL if the failure breaks none */
	const struct cf_workflow *blamed; /* NULL for none */
	enum cf_case_event event;	  /* without which it does not occur */
	char key[CF_CAUSE_KEY_SIZE];	  /* equal for the failures of one cause */
};

struct cf_failures {
	struct cf_failure *v;
	size_t n;
};

/* What tells the failures of one cause from others, for `run` and `diff` alike. */
struct cf_symptom {
	enum cf_kind kind;
	const char *api, *field;
	int error;	     /* the unexpected code */
	const char *subject; /* for kinds that these do not tell apart: the check that the broker lacks, or the case */
};

void cf_symptom_key(const struct cf_symptom *symptom, char key[CF_CAUSE_KEY_SIZE]);

/* The failures of a result, whether they were expected or not. */
struct cf_failures cf_failures_blame(struct cf_result *result);
/* The grade that a failure proves for a workflow; CF_UNRATED for none. */
enum cf_rating cf_failure_rating(const struct cf_failure *failure, const struct cf_coverage *coverage);
/* Whether it keeps a mainstream client with its defaults from connecting, and so from every workflow. */
bool cf_failure_locks_out(const struct cf_failure *failure);
/* Whether `a` is the better example of a cause: a case names the request, which a client's error does not. Of two
 * cases, the worse or else the simpler one is better. `b` may be NULL. */
bool cf_failure_precedes(const struct cf_failure *a, const struct cf_failure *b);

#endif
