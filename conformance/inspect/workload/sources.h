/* Adds the requests of a capture or of a request log to a tally. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_SOURCES_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_SOURCES_H

#include "conformance/inspect/workload/tally.h"
#include "conformance/pcap/pcap.h"

/* `port` is the brokers', or 0 to detect it. Errors as for cf_pcap_read(), and KT_EUNKNOWN without a Kafka connection.
 */
int cf_tally_capture(struct cf_request_tally *tally, struct cf_pcap_file file, int port, struct kt_err *err);
/* Errors as for kw_log_text_read(), and KT_ETYPE if the text has no request. */
int cf_tally_request_log(struct cf_request_tally *tally, FILE *stream, struct kt_err *err);

#endif
