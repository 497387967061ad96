/* Percentiles cannot be added, so each second of a merged timeline is computed from the workers' histogram logs. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "loadgen/measure/hist_json.h"
#include "loadgen/measure/meter.h"
#include "loadgen/run/members.h"
#include "loadgen/run/merge.h"

/* One worker's part of a phase. */
struct source {
	const json_t *timeline;
	double start; /* seconds after the start of the merged run */
	size_t late;  /* whole seconds after the first worker */
	FILE *log;
	char path[1024];
};

struct merger {
	struct source *sources;
	size_t n;
	bool has_logs;
	double start;	/* of the first worker */
	size_t seconds; /* until the last one ends */
	struct kh_hist hist;
	FILE *out; /* may be NULL */
};

/* Adds the next interval of the log, which must have this tag. */
static int add_interval(struct kh_hist *hist, struct source *source, const char *tag, struct kt_err *err)
{
	char *line = NULL, prefix[32];
	size_t capacity = 0;
	ssize_t n;
	bool added = false;

	snprintf(prefix, sizeof prefix, "Tag=%s,", tag);
	do
		n = getline(&line, &capacity, source->log);
	while (n > 0 && strncmp(line, "Tag=", strlen("Tag=")) != 0);
	if (n > 0 && strncmp(line, prefix, strlen(prefix)) == 0) {
		line[strcspn(line, " \r\n")] = '\0';
		added = kh_add_encoded(hist, strrchr(line, ',') + 1, NULL) == 0;
	}
	free(line);
	return added ? 0 : kt_fail(err, KT_ECORRUPT, "%s is corrupt or incomplete", source->path);
}

/* NULL if the worker was not running in this second of the phase. */
static const json_t *value_at(const struct source *source, const char *column, size_t second)
{
	return second < source->late ? NULL
				     : json_array_get(json_object_get(source->timeline, column), second - source->late);
}

/* The counts of one second over all workers. One that no worker has is left out. */
static json_t *sum_counts(const struct merger *merger, size_t second)
{
	static const char *const names[] = {"acked", "rejected", "errors", "responses", "failures", "lag"};
	double seconds = second + 1 < merger->seconds ? 1 : 0;
	json_t *entry;

	for (size_t i = 0; i < merger->n; i++)
		seconds = fmax(seconds, json_number_value(value_at(&merger->sources[i], "seconds", second)));
	entry = json_pack("{s:f, s:f, s:i, s:i, s:i}", "at", fmax(merger->start, 0) + (double)second, "seconds",
			  seconds, "acked", 0, "rejected", 0, "errors", 0);
	for (size_t k = 0; k < sizeof names / sizeof *names; k++) {
		for (size_t i = 0; i < merger->n; i++) {
			const json_t *value = value_at(&merger->sources[i], names[k], second);
			uint64_t sum = (uint64_t)lg_integer(entry, names[k]) + (uint64_t)json_integer_value(value);

			if (json_is_integer(value))
				json_object_set_new(entry, names[k], json_integer((json_int_t)sum));
		}
	}
	return entry;
}

static void align(struct merger *merger)
{
	const double day = 86400; /* bounds the timeline of a damaged result */

	merger->start = HUGE_VAL;
	merger->seconds = 0;
	for (size_t i = 0; i < merger->n; i++)
		merger->start = fmin(merger->start, merger->sources[i].start);
	for (struct source *source = merger->sources; source < merger->sources + merger->n; source++) {
		source->late = (size_t)lround(fmin(source->start - merger->start, day));
		merger->seconds = MAX(merger->seconds,
				      source->late + json_array_size(json_object_get(source->timeline, "seconds")));
	}
}

static void merge_second(struct merger *merger, size_t second, json_t *entry, struct kt_err *err)
{
	for (enum lg_latency latency = 0; latency < LG_NLATENCIES; latency++) {
		const char *tag = lg_latency_tag(latency);

		kh_reset(&merger->hist);
		for (size_t i = 0; i < merger->n; i++)
			if (value_at(&merger->sources[i], "seconds", second) &&
			    add_interval(&merger->hist, &merger->sources[i], tag, err))
				return;
		if (merger->out)
			kh_log_interval(merger->out, tag, lg_number(entry, "at"), lg_number(entry, "seconds"),
					&merger->hist, err);
		if (latency == LG_RESPONSE)
			lg_hist_put_percentiles(entry, &merger->hist);
	}
}

/* No percentile of all workers' requests is above the greatest of theirs. */
static void bound_second(const struct merger *merger, size_t second, json_t *entry)
{
	static const char *const names[] = {"p50", "p99", "p99.9", "max"};

	for (size_t k = 0; k < sizeof names / sizeof *names; k++) {
		json_int_t worst = -1;

		for (size_t i = 0; i < merger->n; i++) {
			const json_t *value = value_at(&merger->sources[i], names[k], second);

			if (json_is_integer(value))
				worst = MAX(worst, json_integer_value(value));
		}
		json_object_set_new(entry, names[k], worst < 0 ? json_null() : json_integer(worst));
	}
}

static FILE *open_file(const char *path, const char *mode, struct kt_err *err)
{
	FILE *file = err->code ? NULL : fopen(path, mode);

	if (!file)
		kt_fail(err, *mode == 'w' ? KT_ESYS : KT_EFILE, "cannot open %s: %s", path, strerror(errno));
	return file;
}

static void find_source(struct source *source, const struct kt_json *result, size_t index, double start_ms,
			struct kt_err *err)
{
	const json_t *phase = json_array_get(json_object_get(result->root, "phases"), index);
	const char *slash = strrchr(result->name, '/'), *name = lg_string(phase, "name");

	if (strchr(name, '/'))
		kt_fail(err, KT_ECORRUPT, "%s: the phase name \"%s\" is invalid, because it contains a slash",
			result->name, name);
	snprintf(source->path, sizeof source->path, "%.*s%s.hlog", slash ? (int)(slash + 1 - result->name) : 0,
		 result->name, name);
	source->start = lg_merge_phase_start(result->root, index) - start_ms / 1e3;
	source->timeline = json_object_get(phase, "timeline");
}

static void merge_phase(struct merger *merger, json_t *phase, int64_t start_ms, const char *out, struct kt_err *err)
{
	json_t *timeline = json_array();
	char path[1024];

	if (out && merger->has_logs) {
		snprintf(path, sizeof path, "%s/%s.hlog", out, lg_string(phase, "name"));
		merger->out = open_file(path, "w", err);
	}
	if (merger->out)
		kh_log_begin(merger->out, start_ms, err);
	align(merger);
	for (size_t second = 0; !err->code && second < merger->seconds; second++) {
		json_t *entry = sum_counts(merger, second);

		if (merger->has_logs)
			merge_second(merger, second, entry, err);
		else
			bound_second(merger, second, entry);
		json_array_append_new(timeline, entry);
	}
	json_object_set_new(phase, "timeline", timeline);
	if (merger->out && ferror(merger->out))
		kt_fail(err, KT_ESYS, "cannot write the histogram log");
	if (merger->out && fclose(merger->out))
		kt_fail(err, KT_ESYS, "cannot write the histogram log: %s", strerror(errno));
	merger->out = NULL;
}

int lg_merge_timelines(json_t *merged, const struct kt_json *results, size_t n, bool has_logs, const char *out,
		       struct kt_err *err)
{
	struct merger merger = {.sources = calloc(n, sizeof *merger.sources), .n = n, .has_logs = has_logs};
	json_t *phase;
	size_t index;

	if (!merger.sources)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (!has_logs)
		json_object_set_new(merged, "timelineOfWorstWorker", json_true());
	kh_init_latency(&merger.hist, err);
	json_array_foreach (json_object_get(merged, "phases"), index, phase) {
		for (size_t i = 0; i < n; i++) {
			struct source *source = &merger.sources[i];

			find_source(source, &results[i], index, lg_number(merged, "startMs"), err);
			source->log = has_logs ? open_file(source->path, "r", err) : NULL;
		}
		merge_phase(&merger, phase, lg_integer(merged, "startMs"), out, err);
		for (size_t i = 0; i < n; i++)
			if (merger.sources[i].log)
				fclose(merger.sources[i].log);
	}
	kh_fini(&merger.hist);
	free(merger.sources);
	return err->code;
}
