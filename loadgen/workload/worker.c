#include "loadgen/workload/worker.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/text/number.h"

/* Open MPI comes before Slurm, because mpirun inside an allocation inherits Slurm's variables. */
static const struct {
	const char *index, *count;
} launchers[] = {
	{"OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_SIZE"},
	{"SLURM_PROCID", "SLURM_NTASKS"},
	{"JOB_COMPLETION_INDEX", "JOB_COMPLETIONS"},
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

static int from_environment(struct lg_worker *worker, const char *count, struct kt_err *err)
{
	for (size_t i = 0; i < sizeof launchers / sizeof *launchers; i++) {
		const char *index = getenv(launchers[i].index);

		if (!index)
			continue;
		if (!count)
			count = getenv(launchers[i].count);
		if (!count)
			return kt_fail(err, KT_EUSAGE,
				       "the environment variable %s is set but %s is not; use --worker auto/N, "
				       "where N is the number of workers",
				       launchers[i].index, launchers[i].count);
		return set_worker(worker, index, count, err);
	}
	return kt_fail(err, KT_EUSAGE,
		       "cannot determine the worker index: none of the environment variables "
		       "OMPI_COMM_WORLD_RANK, SLURM_PROCID and JOB_COMPLETION_INDEX is set");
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
