/* Replaces the result of a request, or of the targets that a rule selects, by an error or a false success. */
#ifndef KASSAY_FAKEBROKER_RULES_OVERRIDE_H
#define KASSAY_FAKEBROKER_RULES_OVERRIDE_H

#include "fakebroker/rules/rule.h"

/* Before the backend: the part of the request that it must still handle, or NULL. */
const void *fb_override_remainder(struct fb_request *req, const struct fb_rule *rule);
/* After the backend, with req->body whole again: writes the results. error is NONE for a false success. False if the
 * response has none of the selected targets. */
bool fb_override_results(struct fb_request *req, const struct fb_rule *rule, int16_t error);

#endif
