/* What can be said of a case, and what a run of cases means for the exit code. */
#ifndef KASSAY_CONFORMANCE_VERDICT_H
#define KASSAY_CONFORMANCE_VERDICT_H

#include <stdbool.h>

#include "lib/text/opt.h"

/* X(symbol, word, enum kt_exit that it asks for, enum cf_tap, meaning) */
#define CF_VERDICTS(X)                                                                                     \
	X(PASS, "pass", OK, OK, "the broker responded as required")                                                    \
	X(PASS_LENIENT, "pass-lenient", OK, OK, "the response is acceptable, but differs from the reference behavior") \
	X(FAIL, "fail", VERDICT, NOT_OK, "the broker did not respond as required")                               \
	X(XFAIL, "xfail", OK, TODO, "failed as the profile expects")                                       \
	X(XPASS, "xpass", VERDICT, NOT_OK, "passed although the profile expects a failure")                \
	X(UNSUPPORTED, "unsupported", OK, SKIP, "not run, because the target lacks a capability, setting or " \
	  "ACL")                     \
	X(DISABLED, "disabled", OK, SKIP, "skipped by an option or the " \
	  "profile")                                          \
	X(INCONCLUSIVE, "inconclusive", INCOMPLETE, NOT_OK,                                              \
	  "the case could not get as far as the behavior that it tests")                                 \
	X(ERROR, "error", ENGINE, NOT_OK, "not run, because of a bug in the kit or the case")

enum cf_tap { CF_TAP_OK, CF_TAP_NOT_OK, CF_TAP_TODO, CF_TAP_SKIP };

enum cf_verdict {
#define CF_X(sym, word, exits, tap, meaning) CF_##sym,
	CF_VERDICTS(CF_X)
#undef CF_X
	CF_NVERDICTS
};

const char *cf_verdict_word(enum cf_verdict verdict);
const char *cf_verdict_meaning(enum cf_verdict verdict);
enum cf_tap cf_verdict_tap(enum cf_verdict verdict);
/* CF_NVERDICTS for a word that is none. */
enum cf_verdict cf_verdict_find(const char *word);
/* Was the target asked? False for unsupported, disabled, inconclusive and error. */
static inline bool cf_verdict_judged(enum cf_verdict verdict)
{
	return verdict <= CF_XPASS;
}

/* Whether that was expected or not. */
static inline bool cf_verdict_failed(enum cf_verdict verdict)
{
	return verdict == CF_FAIL || verdict == CF_XFAIL;
}

/* Is it what nobody wants to see? */
static inline bool cf_verdict_red(enum cf_verdict verdict)
{
	return verdict == CF_FAIL || verdict == CF_XPASS || verdict == CF_INCONCLUSIVE || verdict == CF_ERROR;
}

/* How a row differs from its case in a baseline. */
enum cf_baseline_change {
	CF_CHANGE_NONE,
	CF_CHANGE_NEW,	    /* it fails, and did not before, or not as early, or not with one of these differences */
	CF_CHANGE_UNTESTED, /* it was judged before, and is not now */
	CF_CHANGE_FIXED,
	CF_CHANGE_KNOWN, /* it fails, or cannot be judged, as before or with an unsteady symptom */
	CF_CHANGES
};

extern const char *const cf_change_words[CF_CHANGES];

/* Exit code of a run with so many cases of each verdict: the engine's faults before failures before what is incomplete.
 * A run in which no case was judged is incomplete. */
int cf_exit_code(const int counts[CF_NVERDICTS]);

/* The flag of a row that is disabled because the run lacks --destructive. */
#define CF_NEEDS_DESTRUCTIVE "needsDestructive"

#endif
