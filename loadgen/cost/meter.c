#include "loadgen/cost/meter.h"

#include <string.h>

#include "loadgen/client/control.h"
#include "loadgen/client/sender.h"
#include "loadgen/workload/clock.h"

static int ask(struct lg_brokers *brokers, struct lg_broker *broker, struct kt_err *err)
{
	json_t *report = brokers->control ? lg_control_call(brokers->control, "GET", "/v1/cpu", NULL, err)
					  : lg_agent_call(brokers, broker, "kit.agent.cpu", err);

	if (!report)
		kt_fail(err, KT_EABSENT, "it has no such command");
	if (!err->code)
		lg_process_take_report(&broker->process, report, err);
	json_decref(report);
	return err->code;
}

static void refresh(struct lg_brokers *brokers)
{
	struct kt_err why = {0};

	LG_FOR_BROKERS (broker, brokers)
		if (broker->process.reports && !brokers->failure.code && ask(brokers, broker, &why))
			kt_fail(&brokers->failure, why.code, "cannot read the CPU time of broker %d: %s",
				(int)broker->id, why.text);
}

int lg_meter_open(struct lg_brokers *brokers, struct kt_err *err)
{
	LG_FOR_BROKERS (broker, brokers) {
		struct lg_process *process = &broker->process;
		struct kt_err why = {0};
		int code = process->pid ? clock_getcpuclockid(process->pid, &process->clock) : 0;

		if (code)
			return kt_fail(err, KT_EUSAGE, "cannot read the CPU time of process %d: %s", (int)process->pid,
				       strerror(code));
		process->reports = !process->pid;
		if (process->reports && ask(brokers, broker, &why))
			return kt_fail(err, KT_EUSAGE,
				       "cannot measure every broker: broker %d does not report its CPU time (%s); it "
				       "needs this release's Java agent or fakebroker, on Linux%s",
				       (int)broker->id, why.text, brokers->n == 1 ? ", or give --pid" : "");
	}
	lg_meter_find_compilers(brokers);
	return 0;
}

bool lg_meter_is_remote(const struct lg_brokers *brokers)
{
	LG_FOR_BROKERS (broker, brokers)
		if (broker->process.reports)
			return true;
	return false;
}

struct lg_usage lg_meter_read(struct lg_brokers *brokers, int side, bool adds)
{
	struct lg_usage sum = {0};

	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers) {
		int64_t cpu = lg_process_cpu(&broker->process);

		cpu -= lg_threads_cpu(&broker->own[!side]) + lg_threads_cpu(&broker->compilers);
		broker->used[side] += adds ? cpu - broker->began : 0;
		broker->began = cpu;
		sum.cpu += cpu;
		sum.threads_cpu += lg_threads_cpu(&broker->own[side]);
	}
	sum.wall = lg_now();
	return sum;
}

int64_t lg_meter_own_cpu(struct lg_brokers *brokers, int side)
{
	int64_t sum = 0;

	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers)
		sum += lg_threads_cpu(&broker->own[side]);
	return sum;
}

int64_t lg_meter_find_compilers(struct lg_brokers *brokers)
{
	int64_t sum = 0;

	LG_FOR_BROKERS (broker, brokers) {
		lg_threads_add_compilers(&broker->compilers, &broker->process);
		sum += lg_threads_cpu(&broker->compilers);
	}
	return sum;
}

int64_t lg_meter_ended_cpu(struct lg_brokers *brokers)
{
	struct lg_threads alive;
	int64_t sum = 0;

	refresh(brokers);
	lg_meter_find_compilers(brokers);
	LG_FOR_BROKERS (broker, brokers) {
		const struct lg_process *process = &broker->process;

		sum += process->reports ? process->reported.process_cpu : lg_process_cpu(process);
		lg_threads_list(&alive, process);
		sum -= lg_threads_cpu(&alive);
		for (int i = 0; i < broker->compilers.n; i++)
			sum -= broker->compilers.v[i].has_ended ? broker->compilers.v[i].cpu : 0;
	}
	return sum;
}

/* ---- whose threads are they? ---- */

void lg_meter_note_threads(struct lg_brokers *brokers, int side)
{
	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers) {
		lg_threads_list(&broker->known, &broker->process);
		if (side == LG_A)
			broker->older = broker->known;
	}
}

int lg_meter_adopt_threads(struct lg_brokers *brokers, int side)
{
	int n = 0;

	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers) {
		broker->own[side] = broker->known;
		lg_threads_keep_new(&broker->own[side]);
		lg_threads_list(&broker->known, &broker->process);
		n += broker->own[side].n;
	}
	return n;
}

int64_t lg_meter_late_cpu(struct lg_brokers *brokers)
{
	int64_t sum = 0;

	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers) {
		lg_threads_keep_new(&broker->known);
		sum += lg_threads_cpu(&broker->known);
	}
	return sum;
}

void lg_meter_read_older(struct lg_brokers *brokers)
{
	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers)
		lg_threads_cpu(&broker->older);
}

void lg_meter_lower_baseline(struct lg_brokers *brokers)
{
	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers)
		lg_threads_lower_baseline(&broker->older);
}

int64_t lg_meter_above_baseline(struct lg_brokers *brokers, double factor, char busiest[LG_THREAD_NAME])
{
	int64_t sum = 0;

	refresh(brokers);
	LG_FOR_BROKERS (broker, brokers)
		sum += lg_threads_above_baseline(&broker->older, factor, busiest);
	return sum;
}
