/* What one failure shows: its place in the order of causes, and the grade that it proves. A grade rests on what a real
 * client has suffered, or a read has shown. Any other failure is a difference from Kafka, and lowers none. */
#ifndef KASSAY_CONFORMANCE_IMPACT_H
#define KASSAY_CONFORMANCE_IMPACT_H

#include "conformance/run/result/row.h"

/* The one order of the headline, "Fix first" and the list of causes. */
enum cf_rank {
	CF_RANK_NO_CONNECTION,
	CF_RANK_ORDINARY_TASK,
	CF_RANK_CRASH, /* on a valid request */
	CF_RANK_WRONG_DATA,
	CF_RANK_HARMFUL_INPUT, /* invalid input crashes the broker, or stops a consumer */
	CF_RANK_FURTHER_TASK,
	CF_RANK_ACCEPTED_INPUT,
	CF_RANK_DIFFERENCE,
};

/* The values of a cause's "rank". */
extern const char *const cf_rank_words[CF_RANK_DIFFERENCE + 1];

/* Returns CF_RANK_DIFFERENCE for an unknown word. */
enum cf_rank cf_rank_find(const char *word);

struct cf_impact {
	enum cf_rank rank;
	enum cf_rating rating;	 /* of the workflow that is to blame; CF_UNRATED if it lowers none */
	struct cf_names clients; /* that were seen to fail, or that the table of clients names */
	bool is_inferred;	 /* from that table */
};

/* `blamed` may be NULL. */
struct cf_impact cf_row_impact(const struct cf_row *row, const struct cf_workflow *blamed,
			       const struct cf_result *result);
/* The grade that the failed task of a row gives to its own workflow; CF_UNRATED for any other row. */
enum cf_rating cf_task_rating(const struct cf_row *row);
/* Whether valid data is lost, duplicated, reordered, changed or exposed, or a client is served that must not be. */
bool cf_shows_harm(const struct cf_row *row);
/* Whether a valid request has crashed or hung the broker. */
bool cf_shows_crash(const struct cf_row *row);
/* Whether no real client of the run can do a task of the workflow, so that its core cases judge it. */
bool cf_is_judged_by_core(const struct cf_coverage *coverage);

/* The API of the failing step, or else its verb. */
static inline const char *cf_failed_api(const struct cf_row *row)
{
	return *row->step_api ? row->step_api : row->verb_name;
}

#endif
