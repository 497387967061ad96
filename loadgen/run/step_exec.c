#include "loadgen/run/step_exec.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "loadgen/workload/clock.h"

enum { OUTPUT_SHOWN = 2048 };

#define KILL_AFTER (5 * LG_SECOND)
#define DEFAULT_PATH "/bin:/usr/bin" /* as in posix_spawnp() */

static bool is_executable(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

static bool is_on_path(const char *program)
{
	const char *rest = getenv("PATH");
	char path[PATH_MAX];

	rest = rest ? rest : DEFAULT_PATH;
	do {
		int n = (int)strcspn(rest, ":");

		snprintf(path, sizeof path, "%.*s%s%s", n, rest, n > 0 ? "/" : "", program);
		if (is_executable(path))
			return true;
		rest += n;
	} while (*rest++);
	return false;
}

int lg_program_check(const char *program, struct kt_err *err)
{
	bool is_path = strchr(program, '/');

	if (is_path ? is_executable(program) : is_on_path(program))
		return 0;
	return kt_fail(err, KT_EUSAGE, "cannot run the scenario's command \"%s\": there is no such executable file%s",
		       program, is_path ? "" : " on the PATH");
}

/* Returns 0 or an errno value. */
static int spawn(const char **argv, int output, pid_t *pid)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t defaults;
	int rc;

	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigdefault(&attributes, &defaults);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
	posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
	rc = posix_spawnp(pid, argv[0], &files, &attributes, (char **)argv, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return rc;
}

static bool await_exit(pid_t pid, int64_t timeout, bool interruptible, int *status)
{
	int64_t deadline = lg_now() + timeout;

	while (waitpid(pid, status, WNOHANG) == 0) {
		if (lg_now() >= deadline || (interruptible && lg_stopped()))
			return false;
		lg_pause(5 * LG_MS);
	}
	return true;
}

static void supervise(const struct lg_step *step, pid_t pid, struct lg_step_result *result)
{
	int status = -1;

	if (!await_exit(pid, (int64_t)(step->timeout * 1e9), !step->outlasts_signals, &status)) {
		kill(-pid, SIGTERM);
		if (!await_exit(pid, KILL_AFTER, false, &status)) {
			kill(-pid, SIGKILL);
			waitpid(pid, &status, 0);
		}
		snprintf(result->why, sizeof result->why, "the command %s",
			 lg_stopped() && !step->outlasts_signals ? "was stopped" : "timed out");
		return;
	}
	result->done = true;
	result->exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	result->ok = result->exit_code == step->exit_code;
	if (!result->ok)
		snprintf(result->why, sizeof result->why, "expected exit code %d", step->exit_code);
}

static void show_tail(int output)
{
	char text[OUTPUT_SHOWN + 1] = "";
	off_t size = lseek(output, 0, SEEK_CUR);

	if (pread(output, text, OUTPUT_SHOWN, MAX(size - OUTPUT_SHOWN, 0)) > 0)
		kt_put_clean_lines(stderr, text);
}

/* The output goes to a file: a daemon that the command starts would keep a pipe open. */
void lg_step_exec(const struct lg_step *step, struct lg_step_result *result)
{
	FILE *output = tmpfile();
	pid_t pid;
	int rc;

	if (!output) {
		snprintf(result->why, sizeof result->why,
			 "the command was not run: cannot create a temporary file for its output: %s", strerror(errno));
		return;
	}
	rc = spawn(step->argv, fileno(output), &pid);
	result->inapplicable = rc != 0;
	if (rc)
		snprintf(result->why, sizeof result->why, "cannot run %s: %s", step->argv[0], strerror(rc));
	else
		supervise(step, pid, result);
	if (!result->ok)
		show_tail(fileno(output));
	fclose(output);
}
