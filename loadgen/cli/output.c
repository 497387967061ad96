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

/* An input may be a directory, of payloads or of a worker's results. `is_replaced`: the command writes a result there.
 */
static int clear(const char *dir, bool is_replaced, const struct kt_clearing *how, struct kt_err *err)
{
	struct kt_clearing own = kt_outdir_spare_kept(dir, NULL, how);
	char path[PATH_MAX];

	if (how->only_checks && !is_replaced)
		return 0;
	if (kt_input_at(how->inputs, dir)) {
		snprintf(path, sizeof path, "%s/result.json", dir);
		return how->only_checks && kt_outdir_has_result(dir)
			       ? kt_fail(err, KT_EUSAGE, KT_OVERWRITES_INPUT, path)
			       : 0;
	}
	clear_logs(dir, &own, err);
	return kt_outdir_clear(dir, outputs, &own, err);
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
		clear(path, index < self->count, how, err);
		if (!how->only_checks && (index >= self->count || !how->out))
			rmdir(path);
	}
	closedir(listing);
}

int lg_output_clear(const char *out, const struct lg_worker *worker, const struct kt_clearing *how, struct kt_err *err)
{
	bool is_worker = worker && worker->count > 0;

	/* A worker sets the merged result aside, but only a merge replaces it. */
	if (!is_worker || how->out)
		clear(out, true, how, err);
	if (is_worker)
		clear_workers(out, worker, how, err);
	return err->code;
}
