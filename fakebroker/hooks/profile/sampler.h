/* Takes stack samples in signal handlers, with the C runtime's unwinder, so plugins need no frame pointers.
 *
 * A thread that calls hooks is sampled by elapsed time, because a hook that waits delays requests as much as one that
 * computes. Any other thread may be a plugin's background thread, whose waiting is harmless, so it is sampled by CPU
 * time. As any signal does, a sample ends a sleep or a poll early. */
#ifndef KASSAY_FAKEBROKER_HOOKS_PROFILE_SAMPLER_H
#define KASSAY_FAKEBROKER_HOOKS_PROFILE_SAMPLER_H

#include <stdint.h>

#include "lib/text/err.h"

enum { FB_STACK_DEPTH = 64, FB_SAMPLES_MAX = 1 << 15 };

struct fb_stack {
	uintptr_t hook; /* the function that the broker called; 0 on a background thread */
	size_t depth;
	uintptr_t addresses[FB_STACK_DEPTH]; /* innermost first; a deeper stack loses its middle */
};

struct fb_sample {
	struct fb_stack stack;
	int64_t ns; /* the time that the sample stands for */
};

/* The caller serializes the next four functions. */

/* Returns 0 or KT_ENOMEM. */
int fb_sampler_start(struct kt_err *err);
/* Samples the hook calls of this thread too. Returns 0 or KT_ESYS. */
int fb_sampler_add_thread(struct kt_err *err);
/* Takes no further samples. */
void fb_sampler_stop(void);
/* Stops, and returns the *n samples, which the caller frees. NULL if the sampler was not started. */
struct fb_sample *fb_sampler_take(size_t *n);

/* The hook call that this thread is in. The caller assigns it directly, since a setter would appear in samples. */
extern _Thread_local volatile struct fb_sampled_call {
	uintptr_t frame; /* the calling function's frame address, where stacks end; set first */
	uintptr_t hook;	 /* 0 outside a call */
} fb_sampled_call;

#endif
