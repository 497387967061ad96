#include "conformance/cli/run_note.h"

#include "conformance/cli/setup.h"
#include "conformance/run/verdict/hints.h"

json_t *cf_run_note(const struct cf_runner *runner, json_t *rows, const char *setup_crash)
{
	json_t *row, *crashed = NULL;
	size_t i;

	json_array_foreach (rows, i, row)
		if (cf_flag(row, "crashed"))
			crashed = row;
	if (runner->stopped[0])
		return cf_stop_note(runner->stopped, crashed);
	if (cf_interrupted)
		return json_sprintf("The run was interrupted: %zu of %zu cases were run.", json_array_size(rows),
				    runner->items.n);
	if (setup_crash)
		return json_sprintf("%s The broker came back, and the run continued.", setup_crash);
	return json_string(crashed ? "The target crashed and came back, and the run continued." : cf_sanity_note(rows));
}

json_t *cf_not_run(const struct cf_items *items, size_t done)
{
	json_t *ids = json_array();

	for (size_t i = done; i < items->n; i++)
		json_array_append_new(ids, json_string(items->v[i].instance.id));
	return ids;
}
