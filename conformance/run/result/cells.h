/* The cells of the grids of rules by paths, as a row of the result has them. */
#ifndef KASSAY_CONFORMANCE_RESULT_CELLS_H
#define KASSAY_CONFORMANCE_RESULT_CELLS_H

#include <jansson.h>
#include <stdbool.h>

/* Of the states of its cells, a rule has the last. */
enum cf_cell_state {
	CF_NOT_IMPLEMENTED,
	CF_NOT_TRIED, /* its path takes no valid request */
	CF_ENFORCED,
	CF_NOT_TESTED,
	CF_TOO_STRICT,
	CF_NOT_ENFORCED,
	CF_CELL_STATES
};

/* Marks a grid that has ended early at the valid request with which a path begins. */
#define CF_ENDED_AT_VALID "endedAtValidRequest"

extern const char *const cf_cell_words[CF_CELL_STATES];

struct cf_rule_counts {
	int by_state[CF_CELL_STATES];
	int cluster_wide; /* the rules that need --cluster-wide, which are not counted by state */
	int stopping;	  /* the rules that are not enforced, and whose violation stops a consumer */
	json_t *example;  /* the failed row with the most cells that are not enforced; borrowed */
	bool has_crash;	  /* which is worse than the example */
};

/* A rule counts once, however many parts of its case have tried it. */
struct cf_rule_counts cf_count_rules(json_t *rows);
/* Whether a failure concerns only valid requests, and so does not show that the broker accepts or mishandles an invalid
 * one. A legal value at a rule's limit is part of that rule. */
bool cf_fails_valid_request(json_t *row);
/* Returns a new phrase that names the paths of these rows which could not be tried, or NULL if there are none. */
json_t *cf_untried_paths(json_t *rows);
/* Puts the counts, and what the example has accepted, into an entry of "subjects". */
void cf_describe_rules(json_t *entry, const struct cf_rule_counts *counts);
/* Makes the failure of a grid name the cells that are not among the `known` ones of a baseline. */
void cf_name_new_cells(json_t *row, const char *const *known);

#endif
