#include "lib/process/command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/text/secret.h"

enum { POLL_MS = 5, KILL_AFTER_MS = 5000 };

int kx_exit_code(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : KX_SIGNAL_EXIT_BASE + WTERMSIG(status);
}

int64_t kx_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000;
}

int kx_open_empty_input(void)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return -1;
	close(ends[1]);
	return ends[0];
}

/* Returns 0 or an errno value. */
static int spawn(const struct kx_command *command, pid_t *pid)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t defaults;
	int input = kx_open_empty_input();

	if (input < 0)
		return errno;
	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigdefault(&attributes, &defaults);
	posix_spawnattr_setflags(&attributes, command->leaves_terminal ? POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID
								       : POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&files, command->output, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&files, command->errors, STDERR_FILENO);
	posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
	int code = posix_spawnp(pid, command->argv[0], &files, &attributes, (char *const *)command->argv, environ);

	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	close(input);
	return code;
}

static bool await_exit(pid_t pid, int64_t timeout_ms, bool (*is_cancelled)(void), int *status)
{
	int64_t deadline = kx_now_ms() + timeout_ms;

	while (waitpid(pid, status, WNOHANG) == 0) {
		if (kx_now_ms() >= deadline || (is_cancelled && is_cancelled()))
			return false;
		poll(NULL, 0, POLL_MS);
	}
	return true;
}

int kx_command_run(const struct kx_command *command, int *exit_code, struct kt_err *err)
{
	pid_t pid = 0;
	int status = -1, code = spawn(command, &pid);

	if (code) {
		char program[KT_SHOWN_MAX];

		/* A whole command line may have been given as one word. */
		snprintf(program, sizeof program, "%s", command->argv[0]);
		kt_mask_output(program, sizeof program);
		return kt_fail(err, KT_ESYS, "cannot run %s: %s", program, strerror(code));
	}
	if (await_exit(pid, command->timeout_ms, command->is_cancelled, &status)) {
		*exit_code = kx_exit_code(status);
		return 0;
	}
	kill(-pid, SIGTERM);
	bool has_ended = await_exit(pid, KILL_AFTER_MS, NULL, &status);

	kill(-pid, SIGKILL); /* its children may have ignored SIGTERM */
	if (!has_ended)
		waitpid(pid, &status, 0);
	return kt_fail(err, KT_ETIMEOUT, "%s did not end within %lld s", command->argv[0],
		       (long long)(command->timeout_ms / 1000));
}
