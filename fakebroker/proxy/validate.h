/* Runs the record validators over a Produce request before it is forwarded. */
#ifndef KASSAY_FAKEBROKER_PROXY_VALIDATE_H
#define KASSAY_FAKEBROKER_PROXY_VALIDATE_H

#include "fakebroker/request/request.h"

struct fb_rejected;

/* Returns the body to forward: req->body, a copy without the batches in *rejected, or NULL if none is left. All is in
 * the request's arena, whose `failed` the caller must check. */
const void *fb_validate_produce(struct fb_request *req, struct fb_rejected **rejected);
/* Adds the results of the rejected batches to req->response. */
void fb_validate_add_results(struct fb_request *req, const struct fb_rejected *rejected);
/* Starts the schema registry lookups that validating the request needs. True if it must wait for them. */
bool fb_validate_awaits_schemas(struct fb_request *req);

#endif
