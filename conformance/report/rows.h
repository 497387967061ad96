/* The rows of the two tables, as reports show them: only what the run was asked for, and `pass` or `works`
 * only for a subject that was tested in full. result.json keeps the plain grades. */
#ifndef KASSAY_CONFORMANCE_ROWS_H
#define KASSAY_CONFORMANCE_ROWS_H

#include "conformance/run/result/result.h"

#define CF_VALIDATION_TITLE "Does it reject what it must?"
#define CF_WORKFLOWS_TITLE "Will applications work?"
#define CF_PARTLY_TESTED "partly tested"

/* One row of the first screen. The strings are borrowed from `entry`, or are constants. */
struct cf_line {
	const char *word; /* a grade, or else a status */
	const char *remark;
	char counts[100];     /* "22/23", and how many were inconclusive */
	char passed[50];      /* only the first part */
	char differences[40]; /* ", 12 differences", or "" */
	json_int_t inconclusive, denied;
	bool is_bad;
};

/* Whether a real client's task, as "witnesses" has it, could be begun. */
bool cf_task_was_offered(json_t *task);
/* For an entry of "workflows" or of "subjects". */
struct cf_line cf_line_of(json_t *entry);
/* The grade or status of a workflow for the clients that can connect. */
const char *cf_word_for_others(json_t *entry);
/* Whether a workflow has no grade only because some of its core cases have not run. */
bool cf_is_partly_tested(json_t *entry);

/* Returns a new array of the entries of "subjects" that have a case in the run. One that passed without being
 * tested in full gets the status CF_PARTLY_TESTED, and a reason that says how much was. */
json_t *cf_shown_subjects(json_t *result);
/* The same for "workflows", whose grade changes. It is empty if the run was about something else. */
json_t *cf_shown_workflows(json_t *result);
/* Whether --only, --origin or --rerun left cases out. */
bool cf_is_selection(json_t *result);

#endif
