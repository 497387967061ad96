/* Shared by the handlers of admin APIs. */
#ifndef KASSAY_FAKEBROKER_API_ADMIN_H
#define KASSAY_FAKEBROKER_API_ADMIN_H

#include "lib/config/parse.h"
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

/* Formats *message in the request's arena, cut to the protocol's limit, and returns error. */
int16_t fb_admin_reject(struct fb_request *req, struct kw_str *message, int16_t error, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Unlocks the cluster. FB_REPLY, or FB_CLOSE if the arena was exhausted while the response was built. */
enum fb_outcome fb_admin_end(struct fb_request *req);
/* The node's *n configured log directories. Replicas are reported in the first. */
const struct kw_str *fb_log_dirs(struct fb_request *req, size_t *n);

#endif
