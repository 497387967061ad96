#include "loadgen/cost/launcher.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/process/output.h"
#include "lib/text/opt.h"
#include "loadgen/cost/process.h"
#include "loadgen/cost/progress.h"
#include "loadgen/workload/clock.h"

/* The first start may have to download Kafka. */
enum { READY_SECONDS = 300 };
enum { POLL_MS = 20 };
/* The time that a launcher gets to report the death of its broker. */
#define LAST_WORDS LG_SECOND

static const char *const names[] = {"the baseline broker (A)", "the changed broker (B)"};

static void print_output(const struct lg_launched *broker, int which)
{
	if (lseek(fileno(broker->output), 0, SEEK_END) <= 0)
		return;
	lg_progress_clear();
	fprintf(stderr, "loadgen cost: the output of %s ends with:\n", names[which]);
	kx_output_put_tail(stderr, fileno(broker->output), "  ");
}

static int await_ready_line(struct lg_launched *broker, int which, struct kt_err *err)
{
	int64_t deadline = lg_now() + READY_SECONDS * LG_SECOND;

	for (off_t offset = 0;; lg_pause(POLL_MS * LG_MS)) {
		bool has_ended = kx_supervisor_has_ended(&broker->supervisor);

		if (kx_ready_find(fileno(broker->output), &offset, &broker->ready))
			return 0;
		if (lg_stopped())
			return kt_fail(err, KT_ETIMEOUT, "stopped");
		int code = broker->supervisor.exit_code;

		if (has_ended)
			return kt_fail(err, code == KX_COMMAND_NOT_RUN || code == KT_EXIT_USAGE ? KT_EUSAGE : KT_EPEER,
				       "cannot start %s: the launcher exited with code %d before it was ready%s",
				       names[which], code,
				       which == LG_B && broker->is_first
					       ? "; check --change, and that the launcher has no fixed port or "
						 "directory"
					       : "");
		if (lg_now() > deadline)
			return kt_fail(err, KT_EPEER,
				       "cannot start %s: the launcher did not print \"%s...\" within %d s",
				       names[which], KX_READY, READY_SECONDS);
	}
}

/* A pid from inside a container would be some other process's here. */
static int find_process(struct lg_launched *broker, struct kt_err *err)
{
	struct lg_process process = {.pid = broker->ready.pid};

	broker->is_fakebroker = *broker->ready.control;
	if (!process.pid && broker->is_fakebroker && lg_cost_process(broker->ready.control, &process, err))
		return err->code;
	broker->pid = process.pid;
	if (!kx_supervisor_owns(&broker->supervisor, broker->pid))
		return kt_fail(err, KT_EUSAGE,
			       "cannot measure the broker's CPU time: the launcher's ready line must have pid=N, "
			       "where N is a running process that the launcher started");
	if (lg_lacks_sockets(broker->pid))
		return kt_fail(err, KT_EUSAGE,
			       "pid=%d in the launcher's ready line has no socket, so it is not the broker",
			       (int)broker->pid);
	return 0;
}

int lg_launch(struct lg_launched *broker, const struct lg_cost_spec *spec, int which, struct kt_err *err)
{
	if (lg_stopped())
		return kt_fail(err, KT_ETIMEOUT, "stopped");
	broker->output = tmpfile();
	if (!broker->output)
		return kt_fail(err, KT_ESYS, "cannot create a file for the launcher's output: %s", strerror(errno));
	lg_default_timers(); /* the broker inherits them */
	if (kx_workspace_create(&broker->workspace, err) ||
	    kx_supervisor_start(&broker->supervisor, spec->launchers[which], fileno(broker->output), &broker->workspace,
				err))
		return err->code;
	if ((await_ready_line(broker, which, err) || find_process(broker, err)) && !lg_stopped())
		print_output(broker, which);
	return err->code;
}

static bool await_end(struct lg_launched *broker)
{
	for (int64_t deadline = lg_now() + LAST_WORDS; !kx_supervisor_has_ended(&broker->supervisor);) {
		if (lg_now() > deadline)
			return false;
		lg_pause(POLL_MS * LG_MS);
	}
	return true;
}

void lg_launched_explain(struct lg_launched *broker, int which, struct kt_err *err)
{
	if (err->code == KT_EPLUGIN) {
		if (which == LG_B)
			print_output(broker, which);
		return;
	}
	/* To the measurement, a dead broker can look like a wrong pid. */
	if (err->code == KT_EUSAGE && !lg_process_is_gone(broker->pid))
		return;
	bool has_ended = await_end(broker);

	if (!has_ended && !lg_process_is_gone(broker->pid))
		return;
	print_output(broker, which);
	kt_err_init(err);
	if (has_ended)
		kt_fail(err, KT_EPEER, "%s exited during the measurement; its launcher's exit code is %d", names[which],
			broker->supervisor.exit_code);
	else
		kt_fail(err, KT_EPEER, "%s exited during the measurement", names[which]);
}

void lg_launched_stop(struct lg_launched *broker)
{
	kx_supervisor_stop(&broker->supervisor);
	kx_workspace_remove(&broker->workspace);
	if (broker->output)
		fclose(broker->output);
	broker->output = NULL;
}
