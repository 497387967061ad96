/* Decodes the header and the body of a request, and checks that the connection may send it. */
#ifndef KASSAY_FAKEBROKER_REQUEST_PARSE_H
#define KASSAY_FAKEBROKER_REQUEST_PARSE_H

#include "fakebroker/request/request.h"

/* Returns FB_REPLY if the request is to be served. Otherwise the reason has been logged and recorded. */
enum fb_outcome fb_request_parse(struct fb_request *req);

#endif
