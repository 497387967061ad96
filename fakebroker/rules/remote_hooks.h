/* Validators and observers that run in another process, such as a test. This is their effect on requests;
 * control/remote_hooks.c talks to that process.
 *
 * They are no rules, so no rule, and no call that changes or releases rules, can get a request past them. A request
 * meets them after all its rules, right before the backend (inject.c). There it waits while the observers are too far
 * behind in the request history, and a Produce request waits for the validators' verdict.
 */
#ifndef KASSAY_FAKEBROKER_RULES_REMOTE_HOOKS_H
#define KASSAY_FAKEBROKER_RULES_REMOTE_HOOKS_H

#include "fakebroker/request/senders.h"
#include "fakebroker/rules/holds.h"
#include "fakebroker/rules/rule.h"

struct fb_remote_hooks {
	atomic_bool validates;	   /* Produce requests are held */
	atomic_bool validates_due; /* ... or only those that had arrived at the last barrier */
	atomic_bool has_observers;
	struct fb_holds holds;
	struct fb_rule rule; /* in no list and without actions: the rule of these holds */
	/* Only for the control API's thread: */
	bool has_validators;
	/* The requests that the validators have now, oldest first: {"id", "batches", "rejected"}. "rejected" has the
	 * partitions that fail, in the form of the action "reject". */
	json_t *taken;
	uint64_t delivered;	   /* the id of the last request that the observers have got */
	uint64_t observed;	   /* ... and have finished */
	struct fb_sender *senders; /* of the batches that they have got */
	struct fb_sync {
		enum { FB_SYNC_DONE, FB_SYNC_RECEIVING, FB_SYNC_VALIDATING, FB_SYNC_OBSERVING } stage;
		bool is_last;
		uint64_t last_id; /* to be observed */
	} sync;
};

struct fb_remote_hooks *fb_rules_remote_hooks(struct fb_rules *rules);
/* From now on, requests meet the hooks. */
void fb_rules_use_remote_hooks(struct fb_rules *rules);

void fb_remote_hooks_init(struct fb_remote_hooks *hooks);
void fb_remote_hooks_fini(struct fb_remote_hooks *hooks);
/* A hit for a request that must wait for the hooks. It takes no reference. */
struct fb_hit fb_remote_hooks_hit(struct fb_remote_hooks *hooks);

void fb_limit_fetch_for_observers(struct fb_request *req);
bool fb_awaits_observers(const struct fb_request *req);
bool fb_awaits_validators(const struct fb_request *req);

#endif
