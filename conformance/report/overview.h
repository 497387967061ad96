/* Parts of a report: failures by harm, counts by family, and the reasons for untested cases. */
#ifndef KASSAY_CONFORMANCE_OVERVIEW_H
#define KASSAY_CONFORMANCE_OVERVIEW_H

#include "conformance/report/causes.h"

extern const struct cf_section_info {
	const char *word, *title;
} cf_sections[CF_NSECTIONS];
/* Returns a new array with the causes of one section, worst first. */
json_t *cf_causes_in(json_t *result, enum cf_section section);
/* Whether a text about a cause is the title of its example, which states a requirement. */
bool cf_is_requirement(json_t *cause, const char *text);

const char *cf_harm_label(enum cf_harm harm); /* for display */
size_t cf_harm_count(json_t *result, enum cf_harm harm);

enum { CF_COUNTS_SIZE = 300 };
/* Writes "610 pass, 2 fail" and returns text. */
const char *cf_counts_text(json_t *result, char text[CF_COUNTS_SIZE]);
/* Returns a new sentence if a whole run has not tested most workflows; otherwise NULL. */
json_t *cf_coverage_warning(json_t *result);
/* Returns a new sentence that names the real clients which ran; NULL if none did. */
json_t *cf_clients_line(json_t *result);
/* Returns a new sentence that counts the selected cases without a verdict, or NULL if there are none. */
json_t *cf_unchecked_line(json_t *result);

/* The changes since a baseline that reports list. Ends with a NULL word. */
extern const struct cf_listed_change {
	const char *word, *title;
} cf_changes[];
/* Returns a new array of the rows with that change. */
json_t *cf_changed_rows(json_t *result, const struct cf_listed_change *change);
/* Returns a new line with the numbers of changes; NULL if the run had no baseline. */
json_t *cf_baseline_line(json_t *result);

/* The columns of the family table; NULL-terminated. */
extern const char *const cf_family_columns[];
/* Returns a new object: family -> column -> count. */
json_t *cf_count_by_family(json_t *result);
/* The same for requirements, each with the worst verdict of its cases. The keys are "FAMILY: proposal" and "FAMILY:
 * kit", for the families of proposals in which a case ran. */
json_t *cf_count_by_origin(json_t *result);
/* Returns a new array of {"verdict", "kind", "reason", "count"}, the most frequent first. */
json_t *cf_untested(json_t *result);

enum cf_remark_kind {
	CF_WARNINGS = 1,    /* leftovers, checks that were left out, and failures that were expected automatically */
	CF_DETAILS = 2,	    /* retries and replaced ids */
	CF_BOOKKEEPING = 4, /* counts of what could not be read back */
};
/* Returns a new array of sentences of these kinds. */
json_t *cf_remarks(json_t *result, unsigned kinds);
/* Prints the warning about what one case has left on the cluster, if anything. */
void cf_print_leftovers(FILE *out, const char *program, json_t *row);

#endif
