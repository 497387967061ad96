/* Decodes upstream responses and rewrites the parts that would lead a client around the proxy. */
#ifndef KASSAY_FAKEBROKER_PROXY_REWRITE_H
#define KASSAY_FAKEBROKER_PROXY_REWRITE_H

#include "fakebroker/request/request.h"

/* True if responses of this API must be decoded, so that its versions are capped at those of the schema. */
bool fb_rewrite_required(int api_key);
/* The body of a response, which refers to the frame; NULL on failure. */
void *fb_response_decode(int api_key, int version, const struct fb_frame *frame, struct kw_arena *arena,
			 struct kt_err *err);
/* Sets req->response from the frame. Returns 1 if it now differs from the frame, 0 if not, or an error. */
int fb_rewrite(struct fb_request *req, int version, const struct fb_frame *frame, struct kt_err *err);

#endif
