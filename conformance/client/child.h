/* Runs a task on librdkafka in a child process, so that a hang or a crash of the client becomes a verdict.
 *
 * The child is this program, started with CF_CHILD_ARGUMENT. It reads a job from its standard input:
 *
 *	{"application", "task", "topic", "partitions", "replicas", "id", "stageMs", "sessionMs", "batchBytes",
 *	 "strictScram", "keepsTopics", "setsTimestamps", "hasGroups", "tokenFile", "properties": {...}}
 *
 * `id` names its group and its transactional id. It writes one JSON object per line: {"stage": TEXT} before each stage,
 * {"sent": {"api", "version"}} for each request, {"log": TEXT} for each warning of librdkafka, and at the end one of
 * {"records": N}, {"failure": TEXT, "code": N, "timedOut": BOOL} and {"obstacle": TEXT}. An obstacle is a shortcoming
 * of the installed librdkafka, or a broker setting; with "starved", it is the system's error for a lack of descriptors
 * or threads. {"lastError": TEXT} is an error after which the task goes on. "kind", "api" and "field" describe wrong
 * data. "workflow" names the workflow of a set-up step, and is null after that step. "recreated" says that the task has
 * deleted its topic and created it again. "release", "outdated" and "versions" (API -> the newest one that the task has
 * sent) describe the client.
 */
#ifndef KASSAY_CONFORMANCE_CHILD_H
#define KASSAY_CONFORMANCE_CHILD_H

#include <jansson.h>
#include <stdatomic.h>

#include "lib/client/login.h"

#define CF_CHILD_ARGUMENT "--librdkafka-child"

/* Adds the login to the job, runs it, and returns a new object: the members of the last line, "stages" ([{"stage",
 * "ms"}]), "slowestStageMs" and "log". A hang or a crash is a "failure". It is "abandoned" too if the child was killed
 * from outside. NULL with err if no child can be started. */
json_t *cf_child_run(json_t *job, const struct kc_login *login, const atomic_int *stop, struct kt_err *err);

/* A kc_property_fn that sets a member of the JSON object `properties`. */
int cf_add_property(void *properties, const char *name, const char *value, struct kt_err *err);

/* The child's main function. */
int cf_child_main(void);

#endif
