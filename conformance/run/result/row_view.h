/* A row's "differences" (verdict/differences.h), for those who treat each one as a failure of its own. */
#ifndef KASSAY_CONFORMANCE_RESULT_ROW_VIEW_H
#define KASSAY_CONFORMANCE_RESULT_ROW_VIEW_H

#include "conformance/run/result/result.h"

/* In the subject of a step whose one failure has several causes: a list of them, the step's own first. */
#define CF_FINDINGS "findings"

/* Marks a difference that an obstacle may explain, until the repeats have decided. */
#define CF_UNCONFIRMED "unconfirmed"

/* Keeps or drops those differences. Takes the row, and returns it, or the view of its first other difference if it
 * drops the one that decided. */
json_t *cf_row_confirm(json_t *row, bool is_confirmed);

/* The difference that has decided a row or a view; NULL if it is not listed, as a crash is not. Borrowed. */
json_t *cf_row_difference(json_t *row);
/* Whether the ledger has found that difference, and not a check of the case's own. */
bool cf_row_is_by_ledger(json_t *row);
/* Returns a new array with a row for each difference, in their order, as the row would be if that difference had
 * decided it. The one that did decide is the row itself, which is also all that a row without differences gives. */
json_t *cf_row_views(json_t *row);

#endif
