/* Notices at once that a broker of a shared cluster has crashed, and stops the command before it crashes it again.
 *
 * A supervisor may restart a broker before any case finds its port closed, and behind a proxy the port never closes. So
 * a thread keeps a connection to each broker. If that ends, and new ones are not served either, the broker is down. A
 * proxy may close it only at the next request, so it is also tried whenever a case has lost a connection of its own. A
 * proxy that holds requests until the broker is back hides the crash.
 *
 * Every function accepts NULL for no watch. */
#ifndef KASSAY_CONFORMANCE_TARGET_CRASH_WATCH_H
#define KASSAY_CONFORMANCE_TARGET_CRASH_WATCH_H

#include <stdatomic.h>

struct cf_crash_watch;
struct cf_target;

enum cf_crashed { CF_NONE_CRASHED, CF_TESTED_CRASHED, CF_PEER_CRASHED };

/* The value that a crash gives the command's stop flag. */
enum { CF_STOP_FOR_CRASH = 3 };

/* Begins to watch the brokers that are up. Returns NULL if the system lacks the resources. */
struct cf_crash_watch *cf_crash_watch_new(const struct cf_target *target, atomic_int *stop);
void cf_crash_watch_free(struct cf_crash_watch *watch);

/* The kit's own restart of a broker stands between these two. */
void cf_crash_watch_pause(struct cf_crash_watch *watch);
void cf_crash_watch_resume(struct cf_crash_watch *watch);

/* Any thread may call these two. */
void cf_crash_watch_note_close(struct cf_crash_watch *watch);
enum cf_crashed cf_crash_watch_result(const struct cf_crash_watch *watch);

/* Clears the stop flag once the cases have ended, unless a signal has set it, so that the clean-up can wait. */
void cf_crash_watch_clear_stop(struct cf_crash_watch *watch);

#endif
