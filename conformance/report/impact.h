/* What one failure means for an application. It follows from the failure's kind, the condition of its case, the API
 * version, and what the witnesses have done. */
#ifndef KASSAY_CONFORMANCE_IMPACT_H
#define KASSAY_CONFORMANCE_IMPACT_H

#include "conformance/run/result/row.h"

struct cf_impact {
	const struct cf_row *row; /* whose consequence it has */
	enum cf_rating rating;
	const char *when;	 /* "" for ordinary use */
	struct cf_names clients; /* none for all */
	bool is_unused_version;	 /* none of the newest clients would meet the failure */
	bool when_varies;	 /* the condition is only an example */
};

struct cf_impact cf_row_impact(const struct cf_row *row, struct cf_result *result);
/* Whether a workflow's witnesses have done their task with the request that has failed in a row, or without its API. */
bool cf_is_refuted(const struct cf_row *row, const struct cf_result *result, const struct cf_workflow *workflow);

/* The API of the failing step, or else its verb. */
static inline const char *cf_failed_api(const struct cf_row *row)
{
	return *row->step_api ? row->step_api : row->verb;
}

#endif
