/* The family `produce`: single Produce requests, most of them malformed, one at a time. */
#ifndef KASSAY_CONFORMANCE_DIFF_PRODUCE_H
#define KASSAY_CONFORMANCE_DIFF_PRODUCE_H

#include "conformance/diff/known.h"
#include "conformance/diff/search.h"
#include "conformance/diff/side.h"

struct cf_produce_diff {
	struct cf_diff_limits limits;
	bool compares_messages;

	struct cf_side a, b;
	struct cf_known known;
	bool old;   /* both serve Produce 0 to 2 */
	int newest; /* version of Produce that both list */
	int sent;
	json_t *findings;  /* cause -> finding (findings.h); "name" is that of its case */
	struct kt_err err; /* why the run could not go on */
};

/* Runs on the brokers at these addresses, with the targets' logins and topic prefix. Returns diff->err.code.
 * cf_produce_diff_fini() may be called whatever the outcome. */
int cf_produce_diff_run(struct cf_produce_diff *diff, const char *const addresses[CF_SIDES],
			const struct cf_profile *const profiles[CF_SIDES], const char *data_dir);
/* Prints a line for each kind of topic that one of the brokers rejected. */
void cf_produce_diff_print_gaps(const struct cf_produce_diff *diff, FILE *out);
void cf_produce_diff_fini(struct cf_produce_diff *diff);

#endif
