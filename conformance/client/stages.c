#include "conformance/client/stages.h"

#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/protocol.h"
#include "lib/client/client.h"

/* The application reports its own timeouts with more detail, so it gets GRACE_MS longer. */
enum { GRACE_MS = 3000, MAX_LOG_LINES = 40, LINE_SIZE = 8192, STOP_POLL_MS = 100 };

enum weight { HANDSHAKE, METADATA, LOOKUP, HEARTBEAT, FURTHER_FETCH, DELIBERATE };

struct follower {
	int output;
	const atomic_int *stop;
	char line[LINE_SIZE];
	size_t used;
	int64_t stage_start;
	enum weight last_weight; /* that a request needs to become the report's "lastRequest" */
	bool has_fetched;
	json_t *report;
};

int cf_stages_spawn(const char *program, char *const *argv, int input, int output, int inherited, pid_t *pid)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;

	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
	if (inherited >= 0)
		posix_spawn_file_actions_adddup2(&files, inherited, inherited);
	int code = posix_spawnp(pid, program, &files, &attributes, argv, environ);

	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return code;
}

static json_t *current_stage(json_t *report)
{
	json_t *stages = json_object_get(report, "stages");

	return json_array_get(stages, json_array_size(stages) - 1);
}

static void end_stage(struct follower *follower)
{
	int64_t now = kc_now_ms(), elapsed = now - follower->stage_start;

	json_object_set_new(current_stage(follower->report), "ms", json_integer(elapsed));
	if (elapsed > cf_integer(follower->report, "slowestStageMs", -1))
		json_object_set_new(follower->report, "slowestStageMs", json_integer(elapsed));
	follower->stage_start = now;
	follower->last_weight = MIN(follower->last_weight, METADATA);
}

/* How much a request says about a failure. A client sends all but the last sort in the background. */
static enum weight weigh_request(const struct follower *follower, int api)
{
	switch (api) {
	case KW_API_ApiVersions:
	case KW_API_SaslHandshake:
	case KW_API_SaslAuthenticate:
	case KW_API_GetTelemetrySubscriptions:
	case KW_API_PushTelemetry:
		return HANDSHAKE;
	case KW_API_Metadata:
		return METADATA;
	case KW_API_FindCoordinator:
		return LOOKUP;
	case KW_API_Heartbeat:
	case KW_API_ConsumerGroupHeartbeat:
	case KW_API_ShareGroupHeartbeat:
		return HEARTBEAT;
	case KW_API_Fetch:
	case KW_API_ShareFetch:
		return follower->has_fetched ? FURTHER_FETCH : DELIBERATE;
	default:
		return DELIBERATE;
	}
}

static void note_request(struct follower *follower, json_t *request)
{
	int api = kw_api_key(cf_text(request, "api"));
	enum weight weight = weigh_request(follower, api);

	follower->has_fetched |= api == KW_API_Fetch || api == KW_API_ShareFetch;
	if (weight < follower->last_weight)
		return;
	follower->last_weight = weight;
	json_object_set(follower->report, "lastRequest", request);
}

/* A line that is not JSON comes from the C library or a sanitizer. */
static void take_line(struct follower *follower, char *line)
{
	json_t *message = json_loads(line, 0, NULL), *log = json_object_get(follower->report, "log");

	if (json_object_get(message, "stage")) {
		end_stage(follower);
		json_array_append(json_object_get(follower->report, "stages"), message);
	} else if (json_object_get(message, "sent")) {
		note_request(follower, json_object_get(message, "sent"));
	} else if (message && !json_object_get(message, "log")) {
		json_object_update(follower->report, message);
	} else if (json_array_size(log) < MAX_LOG_LINES) {
		kt_clean(line);
		cf_append_unique(log, json_string(message ? cf_text(message, "log") : line));
	}
	json_decref(message);
}

/* Returns false if a stage takes too long, or the run is stopped. */
static bool read_to_end(struct follower *follower, int64_t stage_ms)
{
	for (;;) {
		struct pollfd readable = {.fd = follower->output, .events = POLLIN};
		int64_t left = follower->stage_start + stage_ms + GRACE_MS - kc_now_ms();
		char *end;

		if (left <= 0 || (follower->stop && *follower->stop))
			return false;
		if (poll(&readable, 1, (int)MIN(left, STOP_POLL_MS)) <= 0)
			continue;
		ssize_t count =
			read(follower->output, follower->line + follower->used, sizeof follower->line - follower->used);

		if (count <= 0)
			return true;
		follower->used += (size_t)count;
		while ((end = memchr(follower->line, '\n', follower->used))) {
			*end++ = '\0';
			take_line(follower, follower->line);
			follower->used -= (size_t)(end - follower->line);
			memmove(follower->line, end, follower->used);
		}
		follower->used %= sizeof follower->line;
	}
}

json_t *cf_stages_follow(int output, int64_t stage_ms, const atomic_int *stop, bool *hung)
{
	struct follower follower = {.output = output,
				    .stop = stop,
				    .stage_start = kc_now_ms(),
				    .report = json_pack("{s:[{s:s}], s:[]}", "stages", "stage", "start", "log")};

	*hung = !read_to_end(&follower, stage_ms);
	end_stage(&follower);
	if (!*cf_text(follower.report, "workflow"))
		json_object_del(follower.report, "workflow");
	if (stop && *stop && !json_object_get(follower.report, "records"))
		json_object_update_missing_new(follower.report,
					       json_pack("{s:b, s:s}", "abandoned", true, "failure",
							 "the run was stopped before the client ended"));
	return follower.report;
}

/* No response makes a client send itself one of these signals. A JVM exits with 128 plus the number, as a shell does.
 */
static bool was_killed(int status)
{
	int signal = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - 128;

	return signal == SIGKILL || signal == SIGTERM || signal == SIGINT || signal == SIGHUP;
}

void cf_stages_explain_end(json_t *report, const char *client, bool hung, int status)
{
	const char *stage = cf_text(current_stage(report), "stage");
	json_t *failure;

	if (json_object_get(report, "records") || json_object_get(report, "failure") ||
	    json_object_get(report, "obstacle"))
		return;
	if (hung)
		failure = json_sprintf("%s: the %s client process hung", stage, client);
	else if (was_killed(status))
		failure = json_sprintf("%s: the %s client process was killed from outside", stage, client);
	else if (WIFSIGNALED(status))
		failure = json_sprintf("%s: the %s client process crashed (%s)", stage, client,
				       strsignal(WTERMSIG(status)));
	else
		failure = json_sprintf("%s: the %s client process exited with code %d", stage, client,
				       WEXITSTATUS(status));
	json_object_set_new(report, "failure", failure);
	json_object_set_new(report, "timedOut", json_boolean(hung));
	if (!hung && was_killed(status))
		json_object_set_new(report, "abandoned", json_true());
}
