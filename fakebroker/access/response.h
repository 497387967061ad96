/* Inside access/: what the authorizer changes in a response. */
#ifndef KASSAY_FAKEBROKER_ACCESS_RESPONSE_H
#define KASSAY_FAKEBROKER_ACCESS_RESPONSE_H

#include "fakebroker/request/request.h"

/* Removes what the client may not see, and adds the results of the denied targets. Returns the error code of one of
 * those, or 0. Under no lock. */
int16_t fb_access_complete(struct fb_request *req);

#endif
