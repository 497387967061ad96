/* The requests that rules hold now, so that a script can read them and decide about each.
 *
 * A request's own thread adds and removes its hold. In between, the control API reads the request, which does not
 * change while it is parked, and leaves its decision in the hold.
 */
#ifndef KASSAY_FAKEBROKER_RULES_HOLDS_H
#define KASSAY_FAKEBROKER_RULES_HOLDS_H

#include "fakebroker/request/recorder_json.h"
#include "fakebroker/rules/rules.h"

struct fb_hold {
	struct fb_hold *prev, *next;
	struct fb_holds *list;
	const struct fb_request *req;
	struct fb_rule *rule;
	int64_t ticket;
	bool is_applied;	  /* only the response is held */
	struct fb_recorded entry; /* for the list; it has the id */
	json_t *rejected;	  /* of a Produce request: the partitions that fail Kafka's own checks; or NULL */
	/* Set by a release by id: */
	bool is_released;
	struct fb_rule *action; /* a reference, or NULL */
};

struct fb_holds {
	pthread_mutex_t lock;
	struct fb_hold *first; /* by id */
};

struct fb_holds *fb_rules_holds(struct fb_rules *rules);

/* Lists the request. response is its encoded frame once it is applied, or else NULL, and backend runs the checks of a
 * Produce request. fb_server_wake() of the rule announces a release. */
void fb_hold_begin(struct fb_holds *list, struct fb_hold *hold, struct fb_request *req, const struct fb_hit *hit,
		   const struct kw_buf *response, fb_handler *backend);
/* Ends the hold if the request was released in any way, or in any case with `force`. Returns whether it ended; the
 * caller then owns hold->action. */
bool fb_hold_end(struct fb_hold *hold, bool force);

/* The oldest held requests that pass the filter; with a name, only those of that rule. NULL without memory. */
json_t *fb_holds_json(struct fb_holds *holds, const char *rule, const struct fb_record_filter *filter);
/* The last ticket to release so that `count` more of the rule's requests go on. It may exceed the rule's tickets. */
int64_t fb_holds_last_ticket(struct fb_holds *holds, const struct fb_rule *rule, int64_t count);
/* Releases a request with the member "action" of body, if it has one. False if no such request is held. An invalid
 * action is an error in body, and the request stays held. */
bool fb_holds_release(struct fb_holds *holds, uint64_t id, struct kt_obj *body);

#endif
