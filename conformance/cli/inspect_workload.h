/* `inspect --to-workload`. */
#ifndef KASSAY_CONFORMANCE_CLI_INSPECT_WORKLOAD_H
#define KASSAY_CONFORMANCE_CLI_INSPECT_WORKLOAD_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/text/err.h"

struct cf_workload_request {
	const char *file; /* "-" is standard output */
	char **paths;	  /* of captures and request logs; they are reordered */
	size_t npaths;
	int port; /* the brokers' in a capture, or 0 */
	bool merges_captures;
};

/* Returns the exit code, and fills `err` if no workload was written. */
int cf_inspect_to_workload(const struct cf_workload_request *request, struct kt_err *err);

#endif
