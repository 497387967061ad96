/* Remembers the last request that a thread sent before the target went down, to name it after a crash. Links report to
 * the trail of their thread, so the kit's own set-up requests are covered like those of steps. */
#ifndef KASSAY_CONFORMANCE_TRAIL_H
#define KASSAY_CONFORMANCE_TRAIL_H

#include "conformance/target/target.h"

struct cf_trail {
	const struct cf_target *target;
	struct kw_buf request; /* with its size field; empty if nothing was sent */
	bool refused;	       /* the target's broker refused a connection; later requests are not recorded */
};

/* Records the requests of the calling thread until cf_trail_end(). */
void cf_trail_begin(struct cf_trail *trail, const struct cf_target *target);
void cf_trail_end(struct cf_trail *trail);
/* Returns the last request as a new object with the members of a step: "requestHex" and, as far as it can be decoded,
 * "api", "version" and "request". NULL if nothing was sent. */
json_t *cf_trail_request(const struct cf_trail *trail);

/* For links. They do nothing in a thread without a trail. */
void cf_trail_note_request(const void *frame, size_t size);
void cf_trail_note_refusal(const char *host, int port);

#endif
