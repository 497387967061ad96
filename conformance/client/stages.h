/* Follows a client's application through its stages, by the lines that child.h describes. */
#ifndef KASSAY_CONFORMANCE_CLIENT_STAGES_H
#define KASSAY_CONFORMANCE_CLIENT_STAGES_H

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Starts a client in a session of its own, so that Ctrl-C does not look like its crash. `inherited` is a further
 * descriptor for it, or -1. Returns an errno. */
int cf_stages_spawn(const char *program, char *const *argv, int input, int output, int inherited, pid_t *pid);
/* Reads `output` to its end, and returns a new report: the members of its lines, "stages" ([{"stage", "ms"}]),
 * "slowestStageMs", "log", and "lastRequest", which is a background request only if the last stage has sent no other.
 * Gives up, and sets *hung, if a stage takes too long or *stop is set; `stop` may be NULL. */
json_t *cf_stages_follow(int output, int64_t stage_ms, const atomic_int *stop, bool *hung);
/* Makes a report without a result a "failure" of the client's process, which has hung or ended with a wait status. */
void cf_stages_explain_end(json_t *report, const char *client, bool hung, int status);

#endif
