/* GET requests to a schema registry, through libcurl. One thread at a time. */
#ifndef KASSAY_PAYLOAD_REGISTRY_HTTP_H
#define KASSAY_PAYLOAD_REGISTRY_HTTP_H

#include <jansson.h>

#include "lib/text/props.h"

struct kp_http;

/* urls is a comma-separated list. props has Confluent's client properties, and may be NULL. Does not connect.
 * timeout_ms limits a whole lookup. If the client is `patient`, it limits each request instead, with its retries. */
struct kp_http *kp_http_new(const char *urls, const struct kt_props *props, int timeout_ms, bool patient,
			    struct kt_err *err);
void kp_http_free(struct kp_http *http);

/* Starts the time limit of a lookup. */
void kp_http_begin(struct kp_http *http);
/* Requests a path, in which each "%s" of the format is percent-encoded; there are at most two. Tries each URL.
 * Returns 0 with a new reference in *json, or:
 *   KT_EABSENT    the registry says that the schema, subject or version does not exist
 *   KT_EUNKNOWN   any other 404: the server lacks the route, and may be no registry
 *   KT_ENET       an outage: no response, or HTTP 401, 429 or above 500
 *   KT_EPEER      any other response, which may concern only this schema or subject */
int kp_http_get(struct kp_http *http, const char *format, const char *first, const char *second, json_t **json,
		struct kt_err *err);

#endif
