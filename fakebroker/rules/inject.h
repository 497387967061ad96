/* Takes a request that a rule matched through the rule's actions and the backend, up to sending the response. */
#ifndef KASSAY_FAKEBROKER_RULES_INJECT_H
#define KASSAY_FAKEBROKER_RULES_INJECT_H

#include "fakebroker/rules/rules.h"

/* Sets req->injection, and takes the hit's reference to its rule. False without memory. */
bool fb_injection_begin_take(struct fb_request *req, const struct fb_hit *hit);
/* Runs until the request ends or waits; after FB_WAIT, call it again. With FB_REPLY the response is already sent. */
enum fb_outcome fb_injection_run(struct fb_request *req, fb_handler *backend);
/* For the backend of a Produce request: what the action "reject" says about a partition, or NULL. */
const struct fb_reject *fb_injection_reject(const struct fb_request *req, const char *topic, int32_t partition);
/* Call it before the request is freed. */
void fb_injection_end(struct fb_request *req);

#endif
