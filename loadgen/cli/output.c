#include "loadgen/cli/output.h"

#include <dirent.h>
#include <jansson.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "lib/text/number.h"
#include "lib/text/outdir.h"
#include "loadgen/cost/profile_report.h"

static const struct kt_output outputs[] = {KT_OUTPUT_RESULTS, KT_OUTPUT_PAGES, {0}};

/* The earlier result names its logs and its profile. Any other such file is a copy that the user has kept. */
static void clear_logs(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	char path[PATH_MAX];
	json_t *result, *phase;
	size_t i;

	snprintf(path, sizeof path, "%s/result.json", dir);
	result = json_load_file(path, 0, NULL);
	json_array_foreach (json_object_get(result, "phases"), i, phase) {
		const char *name = json_string_value(json_object_get(phase, "name"));

		snprintf(path, sizeof path, "%s.hlog", name ? name : "");
		kt_outdir_clear(dir, (const struct kt_output[]){{path, "\nTag=lag,"}, {0}}, how, err);
	}
	if (json_object_get(result, "profile"))
		kt_outdir_clear(dir, (const struct kt_output[]){{LG_FOLDED_FILE, NULL}, {0}}, how, err);
	json_decref(result);
}

/* An input may be a directory, of payloads or of a worker's results. */
static int clear(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	if (kt_input_at(how->inputs, dir))
		return 0;
	clear_logs(dir, how, err);
	return kt_outdir_clear(dir, outputs, how, err);
}

static int check_inputs(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static const char *const names[] = {"result.json", "report.html"};
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		snprintf(path, sizeof path, "%s/%s", dir, names[i]);
		if (kt_input_at(how->inputs, path) || (kt_input_at(how->inputs, dir) && access(path, F_OK) == 0))
			return kt_fail(err, KT_EUSAGE,
				       "--out would overwrite %s, which is an input file; choose another directory",
				       path);
	}
	return 0;
}

static void clear_workers(const char *out, const struct lg_worker *self, const struct kt_clearing *how,
			  struct kt_err *err)
{
	static const char prefix[] = "worker-";
	DIR *listing = opendir(out);

	if (!listing)
		return;
	for (const struct dirent *entry; (entry = readdir(listing));) {
		char path[PATH_MAX];
		int64_t index;

		if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0 ||
		    kt_parse_int(entry->d_name + strlen(prefix), 0, LG_WORKERS_MAX, &index, NULL) ||
		    (index < self->count && index != self->index))
			continue;
		snprintf(path, sizeof path, "%s/%s", out, entry->d_name);
		clear(path, how, err);
		if (index >= self->count || !how->out)
			rmdir(path);
		else
			check_inputs(path, how, err);
	}
	closedir(listing);
}

int lg_output_clear(const char *out, const struct lg_worker *worker, const struct kt_clearing *how, struct kt_err *err)
{
	clear(out, how, err);
	if (worker && worker->count > 0)
		clear_workers(out, worker, how, err);
	if (how->out && (!worker || worker->count == 0))
		check_inputs(out, how, err);
	return err->code;
}
