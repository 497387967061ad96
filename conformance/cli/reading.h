/* The options of inspect and replay that say what the input is. */
#ifndef KASSAY_CONFORMANCE_CLI_READING_H
#define KASSAY_CONFORMANCE_CLI_READING_H

#include "conformance/inspect/inspect.h"
#include "conformance/pcap/filter.h"

struct cf_reading_options {
	bool request, stored, produced;
	const char *request_body, *response;
	int start;		/* enum kw_start */
	struct kw_reading hint; /* the result */
};

extern const char *const cf_start_names[];

#define CF_READING_OPTIONS(to)                                                  \
	KT_FLAG(0, "request", &(to)->request,                                   \
		"the input is a request with its "                              \
		"header"),                                                      \
		KT_STR(0, "request-body", "API:VERSION", &(to)->request_body,   \
		       "the input is a request without size "                   \
		       "and header"),                                           \
		KT_STR(0, "response", "API:VERSION", &(to)->response,           \
		       "the input is a response of this API and "               \
		       "version, such as Produce:9"),                           \
		KT_FLAG(0, "stored", &(to)->stored,                             \
			"the input is batches as a broker stores "              \
			"them"),                                                \
		KT_FLAG(0, "produced", &(to)->produced,                         \
			"the input is batches as a client sends "               \
			"them"),                                                \
		KT_CHOICE(0, "starts-at", "PART", &(to)->start, cf_start_names, \
			  "the part of the frame at which the input starts: size, header or body (default: detected)")

struct cf_filter_options {
	const char *api;
	struct cf_pcap_filter filter; /* the result */
};

#define CF_FILTER_OPTIONS(to)                                                                            \
	KT_INT(0, "port", "N", &(to)->filter.port, 1, 65535,                                             \
	       "the broker's port (default: detected from the requests)"),                               \
		KT_INT(0, "connection", "N", &(to)->filter.connection, 1, INT32_MAX,                     \
		       "select the connection with this number"),                                        \
		KT_INT(0, "exchange", "N", &(to)->filter.exchange, 1, INT32_MAX,                         \
		       "select the request/response pair with this number"),                             \
		KT_STR(0, "api", "API", &(to)->api, "select the requests of this API, such as Produce"), \
		KT_STR(0, "client", "ID", &(to)->filter.client, "select the requests with this client id")

int cf_filter_resolve(struct cf_filter_options *options, struct kt_err *err);
/* For an input that is no capture: KT_EUSAGE if any of the options was given. */
int cf_filter_refuse(const struct cf_filter_options *options, struct kt_err *err);

/* Checks the options and sets options->hint. */
int cf_reading_resolve(struct cf_reading_options *options, struct kt_err *err);
/* An inspector without output that validates batches as the options say. */
struct cf_inspector cf_reading_inspector(const struct cf_reading_options *options);

#endif
