/* The profiler of observers and validators: the time inside their calls by API, and samples of their stacks.
 * A process has one profile at a time. */
#ifndef KASSAY_FAKEBROKER_HOOKS_PROFILE_PROFILE_H
#define KASSAY_FAKEBROKER_HOOKS_PROFILE_PROFILE_H

#include <jansson.h>

#include "fakebroker/hooks/plugin.h"

enum { FB_PROFILE_CLASSES_MAX = 1024 }; /* bytes of a list of classes, with its NUL */

/* Replaces the current profile. It covers the classes in a list as that of record.validator.classes, or with NULL all
 * of the kind. It stops by itself after `seconds`, in case its client has gone. Returns 0 or KT_ENOMEM. */
int fb_profile_start(enum fb_hook_kind kind, const char *classes, bool with_stacks, int seconds, struct kt_err *err);
/* Stops a profile whose time is over. To be called periodically. */
void fb_profile_expire(void);
/* Ends the profile and returns it as a new reference (docs/reference/fakebroker.md); it is empty if none was started.
 * NULL with KT_ENOMEM. */
json_t *fb_profile_finish(struct kt_err *err);

extern atomic_bool fb_profiled_kinds[2];

/* While this is true, hooks of the kind are called through the two functions below. */
static inline bool fb_is_profiled(enum fb_hook_kind kind)
{
	return atomic_load_explicit(&fb_profiled_kinds[kind], memory_order_relaxed);
}

/* Calls observe_produce() or record(). Both together count as one call. */
__attribute__((cold)) int fb_profile_observer(const struct kassay_observer_class *class, void *instance,
					      const struct kassay_exchange *exchange, bool produce,
					      struct kassay_text *why);
__attribute__((cold)) int fb_profile_validator(const struct kassay_validator_class *class, void *instance,
					       const struct kassay_record *record, struct kassay_verdict *verdict);

static inline int fb_call_validator(const struct kassay_validator_class *class, void *instance,
				    const struct kassay_record *record, struct kassay_verdict *verdict)
{
	if (fb_is_profiled(FB_HOOK_VALIDATOR))
		return fb_profile_validator(class, instance, record, verdict);
	return class->validate(instance, record, verdict);
}

#endif
