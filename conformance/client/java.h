/* Runs the tasks of the folder java/ on the user's release of Kafka's Java client.
 *
 * A JVM takes seconds to start, so one serves all cases, each job in a thread of its own. A job is a line on the JVM's
 * standard input, which keeps the passwords off its command line:
 *
 *	NUMBER NAME=BASE64...
 *
 * The JVM responds with the lines of child.h, each after the job's number, and then with "NUMBER end". Job 0 is its own
 * start, and tells the client's "release". A JVM that has hung or died gets no further jobs. It is
 * killed when the jobs that it still runs have ended, and it halts by itself when this process is gone.
 */
#ifndef KASSAY_CONFORMANCE_CLIENT_JAVA_H
#define KASSAY_CONFORMANCE_CLIENT_JAVA_H

#include <jansson.h>
#include <stdatomic.h>

#include "lib/client/login.h"

struct cf_java;

/* Starts the JVM. `path` is a folder of jars or a class path. NULL with KT_EUSAGE if the JDK or a jar is missing. */
struct cf_java *cf_java_open(const char *path, struct kt_err *err);
/* Ends the JVM; no job may be running. `java` may be NULL. */
void cf_java_close(struct cf_java *java);

/* As cf_child_run(). Threads may share `java`. */
json_t *cf_java_run(struct cf_java *java, json_t *job, const struct kc_login *login, const atomic_int *stop,
		    struct kt_err *err);

#endif
