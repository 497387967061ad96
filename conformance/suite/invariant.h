/* Properties that every response must have, whatever its case expects.
 *
 * A violation does not change the case's verdict. It becomes one failure of the run, so that a wrong field in a common
 * response does not hide all other findings. */
#ifndef KASSAY_CONFORMANCE_INVARIANT_H
#define KASSAY_CONFORMANCE_INVARIANT_H

#include "conformance/base/kind.h"
#include "conformance/base/protocol.h"
#include "conformance/suite/family.h"
#include "conformance/suite/fetches.h"

/* With the name of an API, the id of the row for one whose responses are malformed. */
#define CF_READABLE_ID "setup.readable."
/* The same for an API that ignores validateOnly. */
#define CF_VALIDATE_ONLY_ID "setup.validate-only."

#define CF_ADDRESSES_ID CF_INVARIANTS ".addresses"
/* With the name of an API, the ids of the rows for its effects (run/verdict/effects.h). */
#define CF_ACCEPTED_ID CF_INVARIANTS ".accepted."
#define CF_REJECTED_ID CF_INVARIANTS ".rejected."

struct cf_invariant {
	const char *id, *title;
	int api;	  /* or -1 for all */
	const char *path; /* the parts of the response to check, as for cf_collect() */
	void (*check)(const struct cf_sent_request *request, json_t *part, struct kt_err *why);
	enum cf_kind kind;    /* of a violation; CF_KIND_NONE for a wrong value */
	const char *field;    /* that is wrong, if it is always the same; or NULL */
	const char *workflow; /* that a violation counts for, or NULL */
	void (*check_fetch)(const struct cf_fetch *fetch, struct kt_err *why); /* in place of `check` */
};

/* Ends with a NULL id. */
extern const struct cf_invariant cf_invariants[];

/* Returns 0, or KT_EPEER with the first violation in why. */
int cf_invariant_check(const struct cf_invariant *invariant, const struct cf_sent_request *request, json_t *response,
		       struct kt_err *why);

#endif
