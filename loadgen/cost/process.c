#include "loadgen/cost/process.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "loadgen/client/control.h"
#include "loadgen/run/members.h"

/* A pid means something only where it was given. */
void lg_cost_take_process(json_t *status, struct lg_process *process)
{
	const char *text = json_string_value(json_object_get(status, "process"));
	pid_t pid = (pid_t)lg_integer(status, "pid");
	char here[KT_PROCESS_TEXT];

	*process = (struct lg_process){0};
	snprintf(process->text, sizeof process->text, "%s", text ? text : "");
	if (text && kt_process_text(pid, here, NULL) == 0 && strcmp(text, here) == 0)
		process->pid = pid;
}

bool lg_process_is_gone(pid_t pid)
{
	return kill(pid, 0) != 0 && errno == ESRCH;
}

int lg_cost_process(const char *control, struct lg_process *process, struct kt_err *err)
{
	json_t *json = lg_control_call(control, "GET", "/v1/status", NULL, err);

	lg_cost_take_process(json, process);
	json_decref(json);
	return err->code;
}

/* A name in the kernel, which goes with whoever holds it. */
int lg_cost_claim(const char *control, const struct lg_process *process, int *fd, struct kt_err *err)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	const size_t room = sizeof name.sun_path - 1;
	int n = snprintf(name.sun_path + 1, room, "kassay-cost %s", *process->text ? process->text : control);
	size_t used = (size_t)n < room ? (size_t)n : room - 1;

	*fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (*fd < 0)
		return kt_fail(err, KT_ESYS,
			       "cannot check whether another `loadgen cost` is measuring this broker: "
			       "creating the lock socket failed: %s",
			       strerror(errno));
	if (bind(*fd, (struct sockaddr *)&name, (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + used)) == 0)
		return 0;
	if (errno == EADDRINUSE)
		kt_fail(err, KT_EPEER, "another `loadgen cost` is already measuring the broker at %s", control);
	else
		kt_fail(err, KT_ESYS,
			"cannot check whether another `loadgen cost` is measuring this broker: binding "
			"the lock socket failed: %s",
			strerror(errno));
	close(*fd);
	*fd = -1;
	return err->code;
}
