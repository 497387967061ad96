#include "lib/wire/input/incidents.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/near.h"
#include "lib/text/process.h"
#include "lib/wire/input/log_dir.h"

static bool find_directory(const char *data, char dir[PATH_MAX])
{
	static const char *const places[] = {"../fixtures/incidents", "../share/kassay/incidents", "incidents"};
	char program[PATH_MAX];

	if (!data)
		data = getenv("KASSAY_DATA");
	if ((!data || !*data) && kt_program_path(".", program))
		data = program;
	for (size_t i = 0; data && i < sizeof places / sizeof *places; i++)
		if (snprintf(dir, PATH_MAX, "%s/%s", data, places[i]) < PATH_MAX && kw_is_dir(dir))
			return true;
	return false;
}

static int add_row(void *rows, const char *path)
{
	json_t *incident = json_load_file(path, 0, NULL);
	bool served = json_object_get(incident, "log") || json_object_get(incident, "rules") ||
		      json_object_get(incident, "frame");
	const char *id, *name = "", *title;

	if (json_unpack(incident, "{s:s, s?s, s:s}", "id", &id, "name", &name, "title", &title) == 0)
		json_array_append_new(rows, json_pack("{s:s, s:s, s:s, s:s}", "id", id, "name", name, "served",
						      served ? "yes" : "no", "title", title));
	json_decref(incident);
	return 0;
}

json_t *kw_incidents_list(const char *data)
{
	json_t *rows = json_array();
	char dir[PATH_MAX];

	if (find_directory(data, dir))
		kw_dir_each(dir, add_row, rows, NULL);
	return rows;
}

int kw_incident_find(const char *data, const char *name, char path[PATH_MAX], struct kt_err *err)
{
	json_t *rows = kw_incidents_list(data), *row;
	bool found = false;
	char dir[PATH_MAX];
	struct kt_near near;
	size_t i;

	kt_near_init(&near, name);
	json_array_foreach (rows, i, row) {
		const char *id = json_string_value(json_object_get(row, "id"));
		const char *alias = json_string_value(json_object_get(row, "name"));

		kt_near_offer(&near, alias);
		if (strcasecmp(name, id) == 0 || strcasecmp(name, alias) == 0)
			found = find_directory(data, dir) && snprintf(path, PATH_MAX, "%s/%s.json", dir, id) < PATH_MAX;
	}
	if (!found && near.best)
		kt_fail(err, KT_EUNKNOWN,
			"\"%s\" is neither a file nor the name of a bundled incident; did you mean \"%s\"?", name,
			near.best);
	else if (!found)
		kt_fail(err, KT_EUNKNOWN,
			"\"%s\" is neither a file nor the name of a bundled incident; `conformance "
			"replay --list` lists the incidents",
			name);
	json_decref(rows);
	return found ? 0 : KT_EUNKNOWN;
}
