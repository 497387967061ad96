/* The last line of a file's or a directory's inspection. */
#ifndef KASSAY_CONFORMANCE_INSPECT_SUMMARY_H
#define KASSAY_CONFORMANCE_INSPECT_SUMMARY_H

#include "conformance/inspect/inspect.h"
#include "lib/logdir/broker.h"

/* Prints to stdout. It says "nothing wrong" only of a file that has data and records no rejection. */
void cf_print_summary(const struct cf_inspector *inspector, const char *file, bool is_empty);

struct cf_directory_summary {
	size_t files, invalid, unreadable, damaged;
	int level;	     /* the highest metadata.version that was found, or 0 */
	int lowest, highest; /* of all the levels that a release must support to start */
	const char *release; /* for which that metadata was checked, or NULL */
};

void cf_directory_summary_add(struct cf_directory_summary *summary, const struct kw_broker *broker);
void cf_print_directory_summary(const struct cf_directory_summary *summary, const char *path);

/* For cf_inspector.progress. arg is a size_t that starts at 0. */
void cf_print_progress(void *arg, size_t done, size_t all);

#endif
