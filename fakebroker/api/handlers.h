/* The local backend: the table of API handlers. */
#ifndef KASSAY_FAKEBROKER_API_HANDLERS_H
#define KASSAY_FAKEBROKER_API_HANDLERS_H

#include "fakebroker/request/request.h"

/* Fills req->response from the cluster in memory. */
enum fb_outcome fb_call_handler(struct fb_request *req);

#endif
