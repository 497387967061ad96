#include "fakebroker/hooks/profile/sampler.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include <unwind.h>

#include "fakebroker/hooks/callers.h"

#ifndef sigev_notify_thread_id /* older versions of glibc lack the documented name */
#define sigev_notify_thread_id _sigev_un._tid
#endif

#define ELAPSED_SIGNAL SIGRTMIN
#define CPU_SIGNAL SIGPROF

enum {
	NS_PER_US = 1000,
	ELAPSED_PERIOD_US = 997, /* a prime, so that samples do not fall in step with a fixed request rate */
	CPU_PERIOD_US = 10000,	 /* the longest kernel tick, which limits a CPU timer's resolution */
	THREADS_MAX = 1024,
	UNWOUND_MAX = 512, /* frames; unwinding must take less than a period, or the thread would make no progress */
};

static _Atomic(struct fb_sample *) samples;
static atomic_size_t nsamples;
static atomic_int running_handlers;
static timer_t timers[THREADS_MAX];
static size_t ntimers;

_Thread_local volatile struct fb_sampled_call fb_sampled_call;

struct unwinding {
	struct fb_stack *stack;
	uintptr_t end; /* the address of the outermost frame */
	int frames;
};

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *context, void *arg)
{
	struct unwinding *unwinding = arg;
	struct fb_stack *stack = unwinding->stack;
	int interrupted = 0;
	uintptr_t address = _Unwind_GetIPInfo(context, &interrupted);

	if (_Unwind_GetCFA(context) > unwinding->end && stack->depth > 0) {
		stack->depth--; /* the previous frame was the hook's caller */
		return _URC_END_OF_STACK;
	}
	if (!address || ++unwinding->frames > UNWOUND_MAX)
		return _URC_END_OF_STACK;
	if (interrupted) /* the frames so far were the signal handler's */
		stack->depth = 0;
	if (stack->depth == FB_STACK_DEPTH) {
		uintptr_t *middle = &stack->addresses[FB_STACK_DEPTH / 2];

		memmove(middle, middle + 1, (FB_STACK_DEPTH / 2 - 1) * sizeof *middle);
		stack->depth--;
	}
	/* A return address may belong to the line after the call. */
	stack->addresses[stack->depth++] = interrupted ? address : address - 1;
	return _URC_NO_REASON;
}

static void take_sample(uintptr_t hook, uintptr_t end, int64_t us)
{
	int saved_errno = errno;
	struct fb_sample *buffer;
	size_t slot;

	running_handlers++;
	buffer = samples;
	slot = buffer ? nsamples++ : FB_SAMPLES_MAX;
	if (slot < FB_SAMPLES_MAX) {
		buffer[slot].ns = us * NS_PER_US;
		buffer[slot].stack.hook = hook;
		_Unwind_Backtrace(add_frame, &(struct unwinding){.stack = &buffer[slot].stack, .end = end});
	}
	running_handlers--;
	errno = saved_errno;
}

/* A call such as fsync() defers the signal until it returns. The timer's overruns then give its duration. */
static void on_signal(int number, siginfo_t *info, void *context)
{
	(void)context;
	if (number != CPU_SIGNAL && fb_sampled_call.hook)
		take_sample(fb_sampled_call.hook, fb_sampled_call.frame,
			    (1 + (int64_t)info->si_overrun) * ELAPSED_PERIOD_US);
	else if (number == CPU_SIGNAL && !fb_caller_own.known)
		take_sample(0, UINTPTR_MAX, CPU_PERIOD_US);
}

/* The handlers are never removed, because a signal may still be pending after its timer is deleted. */
int fb_sampler_start(struct kt_err *err)
{
	struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART};
	const struct timeval period = {.tv_usec = CPU_PERIOD_US};

	/* The unwinder initializes itself on first use, which is not safe in a signal handler. */
	_Unwind_Backtrace(add_frame, &(struct unwinding){.stack = &(struct fb_stack){0}});
	nsamples = 0;
	samples = calloc(FB_SAMPLES_MAX, sizeof(struct fb_sample));
	if (!samples)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	sigemptyset(&action.sa_mask);
	sigaddset(&action.sa_mask, ELAPSED_SIGNAL);
	sigaction(ELAPSED_SIGNAL, &action, NULL);
	sigaction(CPU_SIGNAL, &action, NULL);
	setitimer(ITIMER_PROF, &(struct itimerval){period, period}, NULL);
	return 0;
}

int fb_sampler_add_thread(struct kt_err *err)
{
	struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = ELAPSED_SIGNAL};
	const struct timespec period = {.tv_nsec = ELAPSED_PERIOD_US * NS_PER_US};

	if (ntimers == THREADS_MAX)
		return kt_fail(err, KT_ESYS, "cannot sample more than %d threads", THREADS_MAX);
	event.sigev_notify_thread_id = gettid();
	if (timer_create(CLOCK_MONOTONIC, &event, &timers[ntimers]) != 0)
		return kt_fail(err, KT_ESYS, "cannot create a sampling timer: %s", strerror(errno));
	timer_settime(timers[ntimers++], 0, &(struct itimerspec){period, period}, NULL);
	return 0;
}

void fb_sampler_stop(void)
{
	if (samples)
		setitimer(ITIMER_PROF, &(struct itimerval){0}, NULL);
	while (ntimers > 0)
		timer_delete(timers[--ntimers]);
}

struct fb_sample *fb_sampler_take(size_t *n)
{
	struct fb_sample *buffer;

	fb_sampler_stop();
	buffer = atomic_exchange(&samples, NULL);
	while (running_handlers > 0)
		sched_yield();
	*n = buffer ? MIN(atomic_load(&nsamples), (size_t)FB_SAMPLES_MAX) : 0;
	return buffer;
}
