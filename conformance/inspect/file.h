/* Inspects an opened input of any kind. */
#ifndef KASSAY_CONFORMANCE_INSPECT_FILE_H
#define KASSAY_CONFORMANCE_INSPECT_FILE_H

#include "conformance/inspect/exchanges.h"
#include "conformance/inspect/input.h"

/* Writes one tree, whose root says how the input was read. An error is also the last node of the tree. */
int cf_inspect_input(struct cf_inspector *inspector, struct cf_input *input, const struct cf_pcap_filter *filter,
		     struct kt_err *err);
/* False if a verdict depends on whether a batch was produced or stored, which is unknown. */
bool cf_inspect_objects(struct cf_inspector *inspector, const struct kw_objects *objects);

#endif
