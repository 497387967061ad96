#include "loadgen/run/step_exec.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/process/command.h"
#include "lib/process/output.h"
#include "loadgen/workload/clock.h"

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

static void run(const struct lg_step *step, int output, struct lg_step_result *result)
{
	struct kx_command command = {.argv = step->argv,
				     .output = output,
				     .errors = output,
				     .timeout_ms = (int64_t)(step->timeout * 1e3),
				     .is_cancelled = step->outlasts_signals ? NULL : lg_stopped};
	struct kt_err err = {0};

	result->done = kx_command_run(&command, &result->exit_code, &err) == 0;
	result->ok = result->done && result->exit_code == step->exit_code;
	result->inapplicable = err.code == KT_ESYS;
	if (result->inapplicable)
		snprintf(result->why, sizeof result->why, "%.*s", (int)sizeof result->why - 1, err.text);
	else if (!result->done)
		snprintf(result->why, sizeof result->why, "the command %s",
			 lg_stopped() && !step->outlasts_signals ? "was stopped" : "timed out");
	else if (!result->ok)
		snprintf(result->why, sizeof result->why, "expected exit code %d", step->exit_code);
}

void lg_step_exec(const struct lg_step *step, struct lg_step_result *result)
{
	FILE *output = tmpfile();

	if (!output) {
		snprintf(result->why, sizeof result->why,
			 "the command was not run: cannot create a temporary file for its output: %s", strerror(errno));
		return;
	}
	run(step, fileno(output), result);
	if (!result->ok)
		kx_output_put_tail(stderr, fileno(output), "");
	fclose(output);
}
