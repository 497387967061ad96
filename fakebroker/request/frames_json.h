/* A request for hooks that decode it themselves, such as a Java plugin in a test. */
#ifndef KASSAY_FAKEBROKER_REQUEST_FRAMES_JSON_H
#define KASSAY_FAKEBROKER_REQUEST_FRAMES_JSON_H

#include <jansson.h>

#include "fakebroker/request/request.h"

/* The request's and the response's bytes with secrets masked, the connection, and the names that their topic ids have
 * now: "Frames" in openapi.yaml. A new reference. JSON null for a request that Kafka handles before its broker's
 * observers could see it: a login, or a request to the controller. Under no lock. */
json_t *fb_frames_json(const struct fb_request *req);

#endif
