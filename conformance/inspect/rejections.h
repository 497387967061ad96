/* Well-formed requests that a broker rejected, or that a release would reject. */
#ifndef KASSAY_CONFORMANCE_INSPECT_REJECTIONS_H
#define KASSAY_CONFORMANCE_INSPECT_REJECTIONS_H

#include "conformance/inspect/inspect.h"

/* Counts an error code of a response: as a fault if it blames the content of a batch that seemed valid, not at all if
 * it is routine, and otherwise as a rejection. */
void cf_inspect_error_code(struct cf_inspector *inspector, const struct cf_place *place, int api, int code);
/* Whether an error code of a Produce response blames the content of the batch. */
bool cf_blames_content(int code);
/* Counts a request that got this outcome, such as an error's name. */
void cf_inspect_rejection(struct cf_inspector *inspector, int api, const char *outcome);

enum { CF_CLIENT_TEXT_SIZE = 128 };

/* A blank and the client id of the current request in parentheses, or "". Returns text. */
const char *cf_client_text(const struct cf_inspector *inspector, char text[CF_CLIENT_TEXT_SIZE]);

/* Adds a fault if the user chose a release that has removed the request's version. */
void cf_inspect_request_version(struct cf_inspector *inspector, int api, int version);
/* Says which versions the release serves instead, and which client sent the request. */
void cf_unserved_text(const struct cf_inspector *inspector, int api, int version, char *text, size_t size);
/* With --release, a topic config that the release lacks is a fault of the request, which has no size field. */
void cf_inspect_request_configs(struct cf_inspector *inspector, int api, struct kw_slice frame);

#endif
