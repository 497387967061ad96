#include "conformance/run/session/run.h"

#include <string.h>

#include "conformance/run/session/ledgers.h"

void cf_run_init(struct cf_run *run, const struct cf_target *target, const struct cf_instance *instance,
		 const char *run_name, size_t index)
{
	*run = (struct cf_run){
		.target = target, .instance = instance, .observing.observed_from = -1, .permissions = json_object(),
		.members = json_object(),
		.findings = json_array(),
	};
	cf_session_init(&run->session, target, run_name, index);
	run->session.instance = instance;
	cf_undo_init(&run->undo, &run->session);
	cf_guard_init(&run->guard, &run->undo);
}

void cf_run_find(struct cf_run *run, enum cf_kind kind, const char *field, const char *reason, json_t *evidence)
{
	json_t *finding;
	size_t i;

	json_array_foreach(run->findings, i, finding)
		if (strcmp(cf_text(finding, "kind"), cf_kinds[kind].code) == 0 &&
		    strcmp(cf_text(finding, "field"), field) == 0)
			return;
	json_array_append_new(run->findings,
			      json_pack("{s:s, s:s, s:o, s:o*}", "kind", cf_kinds[kind].code, "field", field, "reason",
					cf_clean_json(reason), "evidence", json_copy(evidence)));
}

void cf_run_fini(struct cf_run *run)
{
	json_t *owned[] = {run->permissions, run->members, run->findings, run->shared_change, run->observing.exchanges};

	if (run->history)
		run->free_history(run->history);
	cf_ledgers_fini(run);
	cf_fetches_clear(&run->fetches);
	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		json_decref(owned[i]);
	cf_guard_fini(&run->guard);
	cf_undo_fini(&run->undo);
	cf_session_fini(&run->session);
}
