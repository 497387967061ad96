/* Groups cases by the cause of their verdict (see blame.h), and ranks the causes. */
#ifndef KASSAY_CONFORMANCE_CAUSES_H
#define KASSAY_CONFORMANCE_CAUSES_H

#include "conformance/report/blame.h"

/* The sections of a report, each a range of ranks. CF_UNJUDGED has the unexpected verdicts that are not failures. */
enum cf_section { CF_APPLICATIONS, CF_VALIDATION, CF_DIFFERENCES, CF_UNJUDGED, CF_NSECTIONS };

struct cf_row_list {
	const struct cf_row *row;
	struct cf_row_list *next;
};

struct cf_cause {
	const struct cf_failure *example; /* of a row that did not fail, only `row` is set */
	const char **cases;		  /* the example's id first */
	size_t ncases;
	struct cf_names workflows;    /* that it lowers */
	struct cf_names clients;      /* that it stops */
	const struct cf_row *witness; /* the most ordinary task that it has stopped, or NULL */
	struct cf_row_list *batches;  /* its failures that show an accepted batch */
	enum cf_rank rank;	      /* of its worst failure */
	enum cf_rating rating;	      /* the lowest grade that it gives */
	enum cf_case_event event;     /* that all of its failures need */
	bool is_new;		      /* the baseline, if there is one, does not know all of its failures */
	int blocks;		      /* the number of cases that it has kept from their subject */
	size_t order;
};

struct cf_causes {
	struct cf_cause *v;
	size_t n;
};

enum cf_section cf_cause_section(const struct cf_cause *cause);
/* Those that no baseline knows come first, and each part is in the order of enum cf_rank. */
struct cf_causes cf_causes_rank(struct cf_result *result, const struct cf_failures *failures);

#endif
