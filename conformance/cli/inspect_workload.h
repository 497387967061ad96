/* `inspect --to-workload`. */
#ifndef KASSAY_CONFORMANCE_CLI_INSPECT_WORKLOAD_H
#define KASSAY_CONFORMANCE_CLI_INSPECT_WORKLOAD_H

#include "conformance/pcap/filter.h"

/* Writes the workload of captures and request logs to `file`, or to standard output if that is "-". It reorders the
 * paths. Returns the exit code. */
int cf_inspect_to_workload(const char *file, char **paths, int n, const struct cf_pcap_filter *filter, bool merges);

#endif
