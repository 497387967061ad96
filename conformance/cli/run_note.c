#include "conformance/cli/run_note.h"

#include <sys/param.h>

#include "conformance/cli/setup.h"
#include "conformance/run/runner/hints.h"

static json_t *outage_note(const struct cf_runner *runner)
{
	bool suspects_deletions = runner->target->limits->postpones_deletions;
	int times = MAX(runner->crashes, 1);

	return json_sprintf("A broker crashed or stopped responding %d %s, and the run continued.%s", times,
			    times == 1 ? "time" : "times",
			    suspects_deletions ? " Deleting topics may be the cause, so the run postponed that." : "");
}

json_t *cf_run_note(const struct cf_runner *runner, json_t *rows, const char *setup_crash, bool is_interrupted)
{
	json_t *row, *crashed = NULL;
	size_t i;

	json_array_foreach (rows, i, row)
		if (cf_row_is_crash(row))
			crashed = row;
	if (runner->stopped[0])
		return cf_stop_note(runner->stopped, crashed, runner->target->profile->cleanup);
	if (is_interrupted) {
		json_t *not_run = cf_not_run(&runner->items);
		size_t left = json_array_size(not_run);

		json_decref(not_run);
		return json_sprintf("The run %s: %zu of %zu cases were run.",
				    cf_interrupted == CF_TIME_IS_UP ? "reached its time limit" : "was interrupted",
				    json_array_size(rows), json_array_size(rows) + left);
	}
	if (setup_crash)
		return json_sprintf("%s The broker came back, and the run continued.", setup_crash);
	return crashed ? outage_note(runner) : json_string(cf_sanity_note(rows));
}

json_t *cf_not_run(const struct cf_items *items)
{
	json_t *ids = json_array();

	for (const struct cf_item *item = items->v; item < items->v + items->n; item++)
		if (!item->is_reported && !item->is_implied)
			json_array_append_new(ids, json_string(item->instance.id));
	return ids;
}

bool cf_all_have_run(const struct cf_items *items)
{
	for (size_t i = 0; i < items->n; i++)
		if (!items->v[i].is_reported)
			return false;
	return true;
}
