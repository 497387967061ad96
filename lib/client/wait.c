#include "lib/client/wait.h"

#include <poll.h>
#include <stdatomic.h>
#include <sys/param.h>

#include "lib/client/client.h"

enum { SLICE_MS = 50 };

static _Atomic int64_t hurried_at = INT64_MAX;
static _Thread_local struct kc_canceller canceller;

void kc_hurry(void)
{
	int64_t never = INT64_MAX;

	atomic_compare_exchange_strong(&hurried_at, &never, kc_now_ms());
}

int64_t kc_hurried_at(void)
{
	return hurried_at;
}

struct kc_canceller kc_cancel_waits_if(kc_cancel_fn *cancelled, const void *arg)
{
	struct kc_canceller previous = canceller;

	canceller = (struct kc_canceller){cancelled, arg};
	return previous;
}

bool kc_thread_is_cancelled(void)
{
	return canceller.cancelled && canceller.cancelled(canceller.arg);
}

bool kc_wait_is_cancelled(int64_t since)
{
	int64_t now = kc_now_ms();

	if (now - KC_HURRY_GRACE_MS >= hurried_at && now - since >= KC_HURRIED_WAIT_MS)
		return true;
	return kc_thread_is_cancelled();
}

int kc_wait(int fd, int events, int64_t deadline)
{
	struct pollfd watched = {.fd = fd, .events = (short)events};
	int64_t since = kc_now_ms(), now = since;

	do {
		if (poll(&watched, 1, deadline > now ? (int)MIN(deadline - now, SLICE_MS) : 0) > 0)
			return watched.revents;
		now = kc_now_ms();
	} while (now < deadline && !kc_wait_is_cancelled(since));
	return 0;
}
