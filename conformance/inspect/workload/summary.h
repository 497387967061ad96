/* Reports how well a derived workload matches its recording. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_SUMMARY_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_SUMMARY_H

#include <stdio.h>

#include "conformance/inspect/workload/draft.h"

/* Prints the totals of both, and all that was assumed or left out. */
void cf_print_draft(FILE *out, const struct cf_draft *draft, const char *file);
/* Prints each reason why the workload may not stand for the cluster's traffic, and returns whether there is one. */
bool cf_print_doubts(FILE *out, const struct cf_draft *draft);

#endif
