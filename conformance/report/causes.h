/* Groups cases by the cause of their verdict (see blame.h), and ranks the causes. */
#ifndef KASSAY_CONFORMANCE_CAUSES_H
#define KASSAY_CONFORMANCE_CAUSES_H

#include "conformance/report/blame.h"

/* The sections of a report, worst first. CF_UNJUDGED has the unexpected verdicts that are not failures. */
enum cf_section { CF_APPLICATIONS, CF_VALIDATION, CF_DIFFERENCES, CF_UNJUDGED, CF_NSECTIONS };

/* The order in which to fix causes. A crash that no ordinary client causes comes after wrong data. */
enum cf_urgency {
	CF_LOCKS_OUT,
	CF_STOPS_WITNESS,
	CF_STOPS_CLIENTS,
	CF_WRONG_DATA,
	CF_CRASH,
	CF_OTHER_HARM,
	CF_BESIDE_HOOK
};

struct cf_row_list {
	const struct cf_row *row;
	struct cf_row_list *next;
};

struct cf_cause {
	const struct cf_failure *example; /* of a row that did not fail, only `row` is set */
	const char **cases;		  /* the example's id first */
	size_t ncases;
	struct cf_names workflows;    /* that it lowers */
	struct cf_names clients;      /* of the failures that are as bad as the example; none for all */
	const struct cf_row *witness; /* the first whose task it has stopped, or NULL */
	struct cf_row_list *batches;  /* its failures that have consumers */
	enum cf_section section;
	enum cf_urgency urgency;
	bool is_new; /* the baseline, if there is one, does not know all of its failures */
	int blocks;  /* the number of cases that it has kept from their subject */
	size_t order;
};

struct cf_causes {
	struct cf_cause *v;
	size_t n;
};

/* New before known, then those that stop ordinary clients, wrong data, crashes and the rest. Of wrong
 * data, the batches that stop consumers are first. */
struct cf_causes cf_causes_rank(struct cf_result *result, const struct cf_failures *failures);

#endif
