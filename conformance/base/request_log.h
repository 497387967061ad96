/* Reads Kafka's request log (kafka.request.logger), which shows requests also behind TLS. */
#ifndef KASSAY_CONFORMANCE_BASE_REQUEST_LOG_H
#define KASSAY_CONFORMANCE_BASE_REQUEST_LOG_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "lib/text/err.h"
#include "lib/wire/input/log_text.h"

/* Valid during the call. */
struct cf_logged_request {
	int api, version;
	json_t *header;
	json_t *connection;		      /* the members from "connection" on; NULL if the line was cut off */
	struct kw_str broker, client_address; /* HOST:PORT; empty in that case */
	const struct kw_log_line *line;	      /* its text is the part before the message, such as the time */
	const char *message;		      /* JSON, whose middle may be missing */
};

struct cf_request_log {
	void (*request)(void *arg, const struct cf_logged_request *request);
	void *arg;
	/* Counted by the reader: */
	uint64_t requests, malformed, cut, unreadable;
	bool ends_malformed; /* the last line may still be being written */
	bool has_dropped;    /* requests, with the middle of a line that has several */
};

/* Leaves out forwarded requests. Errors as for kw_log_text_read(). */
int cf_request_log_scan(struct cf_request_log *log, FILE *stream, struct kt_err *err);
/* These return a new object, or NULL if the line does not have it whole. */
json_t *cf_logged_request_body(const struct cf_logged_request *request);
json_t *cf_logged_response_body(const struct cf_logged_request *request);

#endif
