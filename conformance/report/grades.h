/* One judgement for each workflow gives its grade, its status, and its part in the exit code. */
#ifndef KASSAY_CONFORMANCE_GRADES_H
#define KASSAY_CONFORMANCE_GRADES_H

#include "conformance/report/blame.h"

struct cf_tally {
	int passed, judged, inconclusive, denied;
	bool is_core_denied;
};

void cf_tally_add(struct cf_tally *tally, const struct cf_row *row, bool has_failed);

struct cf_judgement {
	const struct cf_coverage *coverage;
	struct cf_tally tally;
	int differences; /* its failed cases that lower no grade */
	int done_tasks, core_cases, judged_core_cases;
	const struct cf_witness *open_task; /* the first that was neither done nor failed, or NULL */
	const struct cf_failure *worst;	    /* that lowers its grade, or NULL */
	const struct cf_failure *breaker; /* the same, apart from Kafka's known bugs and options that are not offered */
	const struct cf_failure *obstacle;	/* the fault of another workflow that has stopped its cases, or NULL */
	const struct cf_row *stopped_core;	/* a core case among those, or NULL */
	enum cf_rating lowest, lowest_breaking; /* that those two prove */
	bool is_locked_out;			/* a mainstream client cannot connect */
	bool lacks_acl;				/* for a selected core case, and no baseline has accepted that */

	/* The first rule that applies gives these. */
	enum cf_rating rating; /* for the clients that can connect */
	const char *status, *reason;
	enum cf_verdict outcome; /* how it counts for the exit code */
};

struct cf_grades {
	struct cf_judgement *v; /* one for each workflow of the result */
	size_t n;
	const struct cf_failure *lockout; /* the best example of a client that cannot connect, or NULL */
	struct cf_names locked_out;	  /* such clients */
};

struct cf_grades cf_grades_give(struct cf_result *result, const struct cf_failures *failures);

#endif
