/* Time: one monotonic clock for all schedules and latencies, and the wall clock for what is written into records. */
#ifndef KASSAY_LOADGEN_CLOCK_H
#define KASSAY_LOADGEN_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/text/err.h"

#define LG_MS INT64_C(1000000)
#define LG_SECOND INT64_C(1000000000)

/* Nanoseconds of CLOCK_MONOTONIC. */
int64_t lg_now(void);
/* Nanoseconds since 1970. */
int64_t lg_wall(void);

/* Asks the kernel for timers of this thread that are not rounded to 50 us. */
void lg_precise_timers(void);
void lg_default_timers(void);

/* Sleeps until the monotonic time `until`; wakes before, within 50 ms, when the user asks to stop. */
void lg_sleep_until(int64_t until);
/* Sleeps that long whatever happens: for short waits in loops that look for a stop themselves. */
void lg_pause(int64_t ns);

/* SIGINT and SIGTERM end a run cleanly: the first one is remembered here, a second one kills the program. */
void lg_stop_on_signals(void);
/* False while a fault is in effect, which a second SIGINT or SIGTERM would leave behind. */
void lg_let_second_signal_kill(bool kills);
/* A signal also shortens all waits for brokers (kc_hurry()), except in a command that must restore their configs. */
void lg_keep_waiting_after_signals(void);
bool lg_stopped(void);
/* A signal cuts the waits of a set-up short, which then looks like the broker's failure. After a signal, this replaces
 * such an error by KT_ETIMEOUT, "stopped". Returns err->code. */
int lg_blame_signal(struct kt_err *err);
/* kt_exit_of(), but 4 for that error. */
int lg_exit_of(const struct kt_err *err);

#endif
