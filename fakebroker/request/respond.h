/* The last stages of a request: encode the response, report the exchange, send. */
#ifndef KASSAY_FAKEBROKER_REQUEST_RESPOND_H
#define KASSAY_FAKEBROKER_REQUEST_RESPOND_H

#include "fakebroker/request/request.h"

static inline int fb_response_version(const struct fb_request *req)
{
	return req->header_version_override >= 0 ? req->header_version_override : req->version;
}

/* Writes the whole frame into an empty buffer. False, with a log line, if it cannot be encoded. */
bool fb_response_encode(struct fb_request *req, struct kw_buf *frame);
/* Shows the exchange to the observers and the recorder, unless that was done. frame is NULL without a response. */
void fb_request_report(struct fb_request *req, const struct kw_buf *frame, const char *fate);
/* Reports a response that is about to be sent. False if a mutant closes the connection instead. */
bool fb_response_report(struct fb_request *req, const struct kw_buf *frame);
/* All three stages. Returns FB_REPLY, or FB_CLOSE if the connection ends. */
enum fb_outcome fb_respond(struct fb_request *req);

#endif
