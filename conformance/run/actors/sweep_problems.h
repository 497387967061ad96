/* The problems of a sweep. A failed request would end any other step. A sweep sets the failure aside and goes on, so
 * that a known failure of one variation or version hides no other. */
#ifndef KASSAY_CONFORMANCE_SWEEP_PROBLEMS_H
#define KASSAY_CONFORMANCE_SWEEP_PROBLEMS_H

#include "conformance/run/actors/call.h"

/* Zero it, and set `list` to an array. */
struct cf_problems {
	json_t *list; /* {"kind", "variation", "errorCode", "versions"}, and the "version" and "reason" of the first */
	json_t *evidence; /* of the first tolerated problem */
	/* The failure with which the step will end. */
	bool has_failed;
	struct cf_call call;
	struct cf_outcome out;
	struct kt_err err;
	struct cf_sighting met;
};

/* Notes a problem that clients tolerate, in the call's last exchange. Takes the text. */
void cf_problems_tolerate(struct cf_problems *problems, const struct cf_call *call, const char *variation, int version,
			  json_t *text);
/* Whether the call has ended with a failure of its last request, rather than with a condition that would also stop the
 * next ones, such as a denial or a refused connection. */
bool cf_problems_can_resume(const struct cf_call *call);
/* Notes that failure. */
void cf_problems_fail(struct cf_problems *problems, struct cf_call *call, const char *variation, int version);
/* Lets the call go on. */
void cf_problems_resume(struct cf_call *call);
/* Ends the call with its first failure, or else its first tolerated problem, and frees the problems. Takes `subject`,
 * and adds "variations" (the list) and "problems" (variation -> the reason of a tolerated problem). */
void cf_problems_end_call(struct cf_problems *problems, struct cf_call *call, json_t *subject);

#endif
