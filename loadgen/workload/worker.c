#include "loadgen/workload/worker.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "lib/text/number.h"

/* The environment variables that number a launcher's members. Only a job array has the last three. */
struct launcher {
	const char *index, *count;
	const char *first, *last, *step;
};

/* These number the processes of one job. Open MPI comes first, because mpirun inside an allocation inherits Slurm's
 * variables. */
static const struct launcher process_launchers[] = {
	{.index = "OMPI_COMM_WORLD_RANK", .count = "OMPI_COMM_WORLD_SIZE"},
	{.index = "SLURM_PROCID", .count = "SLURM_NTASKS"},
	{0},
};

/* These number jobs, each of which may have processes of its own. */
static const struct launcher job_launchers[] = {
	{"SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_COUNT", "SLURM_ARRAY_TASK_MIN", "SLURM_ARRAY_TASK_MAX",
	 "SLURM_ARRAY_TASK_STEP"},
	{.index = "JOB_COMPLETION_INDEX", .count = "JOB_COMPLETIONS"},
	{0},
};

static int set_worker(struct lg_worker *worker, const char *index, const char *count, struct kt_err *err)
{
	int64_t i, n;

	if (kt_parse_int(count, 1, LG_WORKERS_MAX, &n, NULL) || kt_parse_int(index, 0, n - 1, &i, NULL))
		return kt_fail(err, KT_EUSAGE,
			       "\"%s%s%s\" is not a valid worker: expected I/N, the worker's index and the "
			       "number of workers, with 0 <= I < N <= %d",
			       index, *count ? "/" : "", count, LG_WORKERS_MAX);
	*worker = (struct lg_worker){(int)i, (int)n};
	return 0;
}

static const struct launcher *find_launcher(const struct launcher *launcher)
{
	while (launcher->index && !getenv(launcher->index))
		launcher++;
	return launcher->index ? launcher : NULL;
}

static int64_t variable(const char *name, int64_t fallback)
{
	const char *text = name ? getenv(name) : NULL;
	int64_t value;

	return text && kt_parse_int(text, 0, INT32_MAX, &value, NULL) == 0 ? value : fallback;
}

/* An array such as 1-7:2 is renumbered from 0. The position of a task in a list such as 1,2,7 is not known. */
static int from_launcher(struct lg_worker *worker, const struct launcher *launcher, const char *count,
			 struct kt_err *err)
{
	int64_t id = variable(launcher->index, -1), first = variable(launcher->first, 0);
	int64_t last = variable(launcher->last, -1), step = MAX(variable(launcher->step, 1), 1);
	char index[32];

	if (!count)
		count = getenv(launcher->count);
	if (!count)
		return kt_fail(err, KT_EUSAGE,
			       "the environment variable %s is set but %s is not; use --worker auto/N, "
			       "where N is the number of workers",
			       launcher->index, launcher->count);
	if (id < 0)
		return set_worker(worker, getenv(launcher->index), count, err);
	if ((id - first) % step != 0 ||
	    (last >= 0 && (last - first) / step + 1 != variable(launcher->count, (last - first) / step + 1)))
		return kt_fail(err, KT_EUSAGE, "the values of %s are not evenly spaced; use --worker I/N",
			       launcher->index);
	snprintf(index, sizeof index, "%lld", (long long)((id - first) / step));
	return set_worker(worker, index, count, err);
}

/* Every job has a process 0, so processes are the workers only if there is just one job. */
static int from_environment(struct lg_worker *worker, const char *count, struct kt_err *err)
{
	const struct launcher *processes = find_launcher(process_launchers), *jobs = find_launcher(job_launchers);

	if (!processes && !jobs)
		return kt_fail(
			err, KT_EUSAGE,
			"cannot determine the worker index: none of the environment variables "
			"OMPI_COMM_WORLD_RANK, SLURM_PROCID, SLURM_ARRAY_TASK_ID and JOB_COMPLETION_INDEX is set");
	if (!jobs || (processes && variable(jobs->count, 0) == 1))
		return from_launcher(worker, processes, count, err);
	if (processes && (variable(processes->count, 1) > 1 || variable(processes->index, 0) > 0))
		return kt_fail(err, KT_EUSAGE, "both %s and %s number several workers; use --worker I/N", jobs->index,
			       processes->index);
	return from_launcher(worker, jobs, count, err);
}

int lg_worker_parse(struct lg_worker *worker, const char *text, struct kt_err *err)
{
	const char *slash = strchr(text, '/');
	char index[32];

	snprintf(index, sizeof index, "%.*s", (int)strcspn(text, "/"), text);
	if (strcmp(index, "auto") == 0)
		return from_environment(worker, slash ? slash + 1 : NULL, err);
	return set_worker(worker, index, slash ? slash + 1 : "", err);
}

int lg_start_time_parse(const char *text, int64_t *wall, struct kt_err *err)
{
	struct tm time = {0};
	const char *end = strptime(text, "%Y-%m-%dT%H:%M:%S%z", &time);
	long zone = time.tm_gmtoff;
	double seconds = 0;

	if (end && !*end)
		seconds = (double)(timegm(&time) - zone);
	else
		kt_parse_real(text, 0, 9e9, &seconds, NULL);
	if (seconds < 1e9 || seconds > 9e9)
		return kt_fail(err, KT_EUSAGE,
			       "must be seconds since 1970 or a time such as 2030-01-31T12:00:00Z, not \"%s\"", text);
	*wall = (int64_t)(seconds * 1e9);
	return 0;
}
