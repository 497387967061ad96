/* The table of clients (base/clients.h) represents the mainstream clients that are not in a run. It knows only which
 * versions they send. So it applies to a version that the broker lacks, or in which a plain valid request fails. */
#ifndef KASSAY_CONFORMANCE_REPORT_ABSENT_CLIENTS_H
#define KASSAY_CONFORMANCE_REPORT_ABSENT_CLIENTS_H

#include "conformance/run/result/row.h"

/* Returns whether a row's failure would stop such a client, and names them. A feature that every client needs has no
 * names. `coverage` is that of the workflow which is to blame, or NULL. */
bool cf_absent_clients_stopped(const struct cf_row *row, const struct cf_coverage *coverage,
			       const struct cf_result *result, struct cf_names *clients);

#endif
