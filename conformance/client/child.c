#include "conformance/client/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "lib/text/process.h"

/* The child reports its own timeouts with more detail, so it gets GRACE_MS longer. */
enum { GRACE_MS = 3000, MAX_LOG_LINES = 40, LINE_SIZE = 4096 };

struct child {
	pid_t pid;
	int output;
	char line[LINE_SIZE];
	size_t used;
	int64_t stage_start;
	json_t *report;
};

static int add_property(void *properties, const char *name, const char *value, struct kt_err *err)
{
	if (json_object_set_new(properties, name, json_string(value)))
		return kt_fail(err, KT_EUSAGE,
			       "cannot pass the client property %s to librdkafka: its value is not UTF-8", name);
	return 0;
}

/* The child has its own session, so that Ctrl-C lets the case finish and clean up. Returns an errno. */
static int spawn(int input, int output, const struct kc_login *login, pid_t *pid)
{
	char *argv[] = {"conformance", CF_CHILD_ARGUMENT, NULL};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;

	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
	/* The properties name the keystore by its descriptor. */
	if (login->identity)
		posix_spawn_file_actions_adddup2(&files, fileno(login->identity), fileno(login->identity));
	int code = posix_spawn(pid, kt_program_to_run(), &files, &attributes, argv, environ);

	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return code;
}

/* The job has passwords, so it is passed in memory. */
static int start(struct child *child, json_t *job, const struct kc_login *login, struct kt_err *err)
{
	int input = memfd_create("job", MFD_CLOEXEC), ends[2], code;

	if (input < 0 || json_dumpfd(job, input, 0) || lseek(input, 0, SEEK_SET) || pipe2(ends, O_CLOEXEC)) {
		code = errno ? errno : EIO;
	} else {
		code = spawn(input, ends[1], login, &child->pid);
		child->output = ends[0];
		close(ends[1]);
		if (code)
			close(ends[0]);
	}
	if (input >= 0)
		close(input);
	return code ? kt_fail(err, KT_ESYS, "cannot start the librdkafka client process: %s", strerror(code)) : 0;
}

static json_t *current_stage(const struct child *child)
{
	json_t *stages = json_object_get(child->report, "stages");

	return json_array_get(stages, json_array_size(stages) - 1);
}

static void end_stage(struct child *child)
{
	int64_t now = kc_now_ms(), elapsed = now - child->stage_start;

	json_object_set_new(current_stage(child), "ms", json_integer(elapsed));
	if (elapsed > cf_integer(child->report, "slowestStageMs", -1))
		json_object_set_new(child->report, "slowestStageMs", json_integer(elapsed));
	child->stage_start = now;
}

/* A line that is not JSON comes from the C library or a sanitizer. */
static void take_line(struct child *child, char *line)
{
	json_t *message = json_loads(line, 0, NULL), *log = json_object_get(child->report, "log");

	if (json_object_get(message, "stage")) {
		end_stage(child);
		json_array_append(json_object_get(child->report, "stages"), message);
	} else if (message && !json_object_get(message, "log")) {
		json_object_update(child->report, message);
	} else if (json_array_size(log) < MAX_LOG_LINES) {
		kt_clean(line);
		cf_append_unique(log, json_string(message ? cf_text(message, "log") : line));
	}
	json_decref(message);
}

/* Returns false if a stage takes too long. */
static bool read_to_end(struct child *child, int64_t stage_ms)
{
	for (;;) {
		struct pollfd readable = {.fd = child->output, .events = POLLIN};
		int64_t left = child->stage_start + stage_ms + GRACE_MS - kc_now_ms();
		char *end;

		if (left <= 0)
			return false;
		if (poll(&readable, 1, (int)left) <= 0)
			continue;
		ssize_t count = read(child->output, child->line + child->used, sizeof child->line - child->used);

		if (count <= 0)
			return true;
		child->used += (size_t)count;
		while ((end = memchr(child->line, '\n', child->used))) {
			*end++ = '\0';
			take_line(child, child->line);
			child->used -= (size_t)(end - child->line);
			memmove(child->line, end, child->used);
		}
		child->used %= sizeof child->line;
	}
}

static void finish(struct child *child, bool hung)
{
	json_t *report = child->report, *failure = NULL;
	const char *stage = cf_text(current_stage(child), "stage");
	int status = 0;

	if (hung)
		kill(child->pid, SIGKILL);
	while (waitpid(child->pid, &status, 0) < 0 && errno == EINTR)
		continue;
	close(child->output);
	end_stage(child);
	if (json_object_get(report, "records") || json_object_get(report, "failure") ||
	    json_object_get(report, "obstacle"))
		return;
	if (hung)
		failure = json_sprintf("%s: the librdkafka client process hung", stage);
	else if (WIFSIGNALED(status))
		failure = json_sprintf("%s: the librdkafka client process crashed (%s)", stage,
				       strsignal(WTERMSIG(status)));
	else
		failure = json_sprintf("%s: the librdkafka client process exited with code %d", stage,
				       WEXITSTATUS(status));
	json_object_set_new(report, "failure", failure);
	json_object_set_new(report, "timedOut", json_boolean(hung));
}

json_t *cf_child_run(json_t *job, const struct kc_login *login, struct kt_err *err)
{
	struct child child = {.stage_start = kc_now_ms()};
	struct kt_err unusable = {0};

	if (kc_login_export(login, add_property, cf_object_member(job, "properties"), &unusable))
		return json_pack("{s:s}", "obstacle", unusable.text);
	if (login->sasl && login->mechanism == KC_OAUTHBEARER)
		json_object_set(job, "oauth", login->oauth_settings);
	json_object_set_new(job, "lacksRoot", json_boolean(kc_login_lacks_root(login)));
	if (start(&child, job, login, err))
		return NULL;
	child.report = json_pack("{s:[{s:s}], s:[]}", "stages", "stage", "start", "log");
	finish(&child, !read_to_end(&child, cf_integer(job, "stageMs", 0)));
	return child.report;
}
