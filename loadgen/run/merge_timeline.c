/* Percentiles cannot be added, so each second of a merged timeline is computed from the workers' histogram logs. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "loadgen/measure/hist_json.h"
#include "loadgen/measure/meter.h"
#include "loadgen/run/members.h"
#include "loadgen/run/merge.h"

/* One worker's part of a phase. */
struct source {
	const json_t *timeline;
	FILE *log;
	char path[1024];
};

struct merger {
	struct source *sources;
	size_t n;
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
	return added ? 0 : kt_fail(err, KT_ECORRUPT, "%s is damaged or incomplete", source->path);
}

/* The counts of one second over all workers; NULL after the last second. */
static json_t *sum_counts(const struct merger *merger, size_t second)
{
	const json_t *longest = NULL;
	uint64_t acked = 0, errors = 0;

	for (size_t i = 0; i < merger->n; i++) {
		const json_t *entry = json_array_get(merger->sources[i].timeline, second);

		if (!longest || lg_number(entry, "seconds") > lg_number(longest, "seconds"))
			longest = entry;
		acked += (uint64_t)lg_integer(entry, "acked");
		errors += (uint64_t)lg_integer(entry, "errors");
	}
	if (!longest)
		return NULL;
	return json_pack("{s:f, s:f, s:I, s:I}", "at", lg_number(longest, "at"), "seconds",
			 lg_number(longest, "seconds"), "acked", (json_int_t)acked, "errors", (json_int_t)errors);
}

static void merge_second(struct merger *merger, size_t second, json_t *entry, struct kt_err *err)
{
	for (enum lg_latency latency = 0; latency < LG_NLATENCIES; latency++) {
		const char *tag = lg_latency_tag(latency);

		kh_reset(&merger->hist);
		for (size_t i = 0; i < merger->n; i++)
			if (second < json_array_size(merger->sources[i].timeline) &&
			    add_interval(&merger->hist, &merger->sources[i], tag, err))
				return;
		if (merger->out)
			kh_log_interval(merger->out, tag, lg_number(entry, "at"), lg_number(entry, "seconds"),
					&merger->hist, err);
		if (latency == LG_RESPONSE)
			lg_hist_put_percentiles(entry, &merger->hist);
	}
}

static FILE *open_file(const char *path, const char *mode, struct kt_err *err)
{
	FILE *file = err->code ? NULL : fopen(path, mode);

	if (!file)
		kt_fail(err, KT_EFILE, "cannot open %s: %s", path, strerror(errno));
	return file;
}

static void open_source(struct source *source, const struct kt_json *result, size_t index, struct kt_err *err)
{
	const json_t *phase = json_array_get(json_object_get(result->root, "phases"), index);
	const char *slash = strrchr(result->name, '/'), *name = lg_string(phase, "name");

	if (strchr(name, '/'))
		kt_fail(err, KT_ECORRUPT, "%s: \"%s\" is not a phase name", result->name, name);
	snprintf(source->path, sizeof source->path, "%.*s%s.hlog", slash ? (int)(slash + 1 - result->name) : 0,
		 result->name, name);
	source->timeline = json_object_get(phase, "timeline");
	source->log = open_file(source->path, "r", err);
}

static void merge_phase(struct merger *merger, json_t *phase, int64_t start_ms, const char *out, struct kt_err *err)
{
	json_t *timeline = json_array(), *entry;
	char path[1024];

	if (out) {
		snprintf(path, sizeof path, "%s/%s.hlog", out, lg_string(phase, "name"));
		merger->out = open_file(path, "w", err);
	}
	if (merger->out)
		kh_log_begin(merger->out, start_ms, err);
	for (size_t second = 0; !err->code && (entry = sum_counts(merger, second)); second++) {
		merge_second(merger, second, entry, err);
		json_array_append_new(timeline, entry);
	}
	json_object_set_new(phase, "timeline", timeline);
	if (merger->out && fclose(merger->out))
		kt_fail(err, KT_EFILE, "cannot write the histogram log: %s", strerror(errno));
	merger->out = NULL;
}

int lg_merge_timelines(json_t *merged, const struct kt_json *results, size_t n, const char *out, struct kt_err *err)
{
	struct merger merger = {.sources = calloc(n, sizeof *merger.sources), .n = n};
	json_t *phase;
	size_t index;

	if (!merger.sources)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kh_init_latency(&merger.hist, err);
	json_array_foreach (json_object_get(merged, "phases"), index, phase) {
		for (size_t i = 0; i < n; i++)
			open_source(&merger.sources[i], &results[i], index, err);
		merge_phase(&merger, phase, lg_integer(merged, "startMs"), out, err);
		for (size_t i = 0; i < n; i++)
			if (merger.sources[i].log)
				fclose(merger.sources[i].log);
	}
	kh_fini(&merger.hist);
	free(merger.sources);
	return err->code;
}
