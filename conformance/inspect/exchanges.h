/* The exchanges of a capture, as trees. */
#ifndef KASSAY_CONFORMANCE_INSPECT_EXCHANGES_H
#define KASSAY_CONFORMANCE_INSPECT_EXCHANGES_H

#include "conformance/inspect/inspect.h"
#include "conformance/pcap/filter.h"

/* Shows the file. What the capture does not have is no fault, but inspector->incomplete. KT_EUNKNOWN when nothing is
 * left to show. Errors as of cf_pcap_read(). */
int cf_inspect_pcap(struct cf_inspector *inspector, struct cf_pcap_file file, const struct cf_pcap_filter *filter,
		    struct kt_err *err);

#endif
