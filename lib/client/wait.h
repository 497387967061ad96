/* Ends the client's waits before their deadlines. Such a wait fails with KT_ETIMEOUT. */
#ifndef KASSAY_CLIENT_WAIT_H
#define KASSAY_CLIENT_WAIT_H

#include <stdbool.h>
#include <stdint.h>

/* After kc_hurry(), a wait ends once the grace period is over and the wait itself has lasted KC_HURRIED_WAIT_MS. So a
 * program can still clean up on brokers that respond. */
enum { KC_HURRY_GRACE_MS = 2000, KC_HURRIED_WAIT_MS = 1500 };

/* Applies to all threads, and is safe in a signal handler. */
void kc_hurry(void);
/* The time of the first kc_hurry(), or INT64_MAX. */
int64_t kc_hurried_at(void);

/* The calling thread's waits end when `cancelled` returns true. NULL removes the function. Returns the previous one. */
typedef bool kc_cancel_fn(const void *arg);
struct kc_canceller {
	kc_cancel_fn *cancelled;
	const void *arg;
};
struct kc_canceller kc_cancel_waits_if(kc_cancel_fn *cancelled, const void *arg);
/* Whether that function returns true now. */
bool kc_thread_is_cancelled(void);

/* Whether a wait that began at `since`, in ms of kc_now_ms(), must end now. */
bool kc_wait_is_cancelled(int64_t since);
/* poll() for one descriptor; with a negative one it only sleeps. Returns the events, or 0 if the wait ended first. */
int kc_wait(int fd, int events, int64_t deadline);

#endif
