#include "conformance/run/session/run.h"

#include <string.h>

#include "conformance/run/session/ledgers.h"

static void add_member_ids(struct cf_run *run)
{
	static const char *const names[] = {"uuid1", "uuid2", "uuid3"};
	char id[CF_UUID_SIZE];

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		cf_run_set(run, names[i], json_string(cf_ids_new_member(&run->ids, id)));
}

void cf_run_init(struct cf_run *run, const struct cf_target *target, const char *run_name, size_t index)
{
	*run = (struct cf_run){
		.target = target, .vars = json_object(), .topics = json_array(),
		.current = &run->step_state,
		.topic_ids = json_object(), .brokers = json_array(),
		.transactions = json_array(), .groups = json_array(), .violations = json_object(),
		.static_configs = json_object(), .permissions = json_object(), .observed_from = -1,
		.acls = json_array(), .findings = json_array(),
		.leaders = json_array(), .routes = json_object(), .served = json_object(),
		.pinned_topics = json_array(), .sensitive_configs = json_object(), .restore_points = json_array(),
	};
	run->step_state = (struct cf_step_state){
		.options.actor = "", .asked = json_object(), .violations = run->violations};
	run->prefix = json_sprintf("%s%s-%zu", target->profile->topicPrefix, run_name, index);
	run->ids = (struct cf_ids){.given = json_object(), .prefix = json_string_value(run->prefix)};
	if (target->profile->topic_template)
		cf_topic_tag(run->ids.topic_tag, target->profile->topicPrefix, run->ids.prefix);
	cf_run_set(run, "run", json_incref(run->prefix));
	add_member_ids(run);
}

void cf_step_begin(struct cf_run *run, const struct cf_step *step, struct cf_send_options options)
{
	json_t *asked = run->current->asked; /* the links point to it */

	json_object_clear(asked);
	*run->current = (struct cf_step_state){.step = step,
					       .options = options,
					       .routing.misroute = step && step->misroute,
					       .asked = asked,
					       .violations = run->violations};
}

void cf_step_end(struct cf_run *run)
{
	run->current->step = NULL;
	run->current->options = (struct cf_send_options){.actor = ""};
	run->current->routing.misroute = false;
	run->current->routing.wrong_link = NULL;
}

static void report_to(struct cf_run *run, struct cf_step_state *state)
{
	run->current = state;
	run->lookup.evidence = state->asked;
	for (size_t i = 0; i < run->nlinks; i++)
		run->links[i].link.evidence = state->asked;
}

void cf_side_begin(struct cf_run *run, struct cf_step_state *side)
{
	*side = *run->current;
	side->outer = run->current;
	side->asked = json_object();
	report_to(run, side);
}

/* The connections are shared, so the step must know what has happened on them. */
void cf_side_end(struct cf_run *run)
{
	struct cf_step_state *side = run->current;

	side->outer->routing = side->routing;
	report_to(run, side->outer);
	json_decref(side->asked);
}

void cf_side_merge(struct cf_run *run)
{
	struct cf_step_state *side = run->current;

	side->outer->met = side->met;
	json_object_update(side->outer->asked, side->asked);
	cf_side_end(run);
}

void cf_set_obstacle(struct cf_run *run, struct cf_sighting sighting)
{
	run->current->met = sighting;
}

void cf_meet(struct cf_run *run, enum cf_obstacle obstacle, const char *format, ...)
{
	va_list ap;

	if (cf_is_blocked(run))
		return;
	run->current->met.obstacle = obstacle;
	va_start(ap, format);
	vsnprintf(run->current->met.reason, sizeof run->current->met.reason, format, ap);
	va_end(ap);
	kt_clean(run->current->met.reason);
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
	json_t *owned[] = {run->vars, run->step_state.asked, run->topics, run->topic_ids, run->brokers,
			   run->transactions, run->groups, run->violations, run->static_configs, run->prefix,
			   run->ids.given, run->permissions, run->acls, run->findings, run->leaders,
			   run->routes, run->served, run->struck_exchange, run->pinned_topics,
			   run->sensitive_configs, run->restore_points, run->shared_change};

	if (run->history)
		run->free_history(run->history);
	cf_ledgers_fini(run);
	cf_fetches_clear(&run->fetches);
	json_decref(run->exchanges);
	cf_link_close(&run->lookup);
	for (size_t i = 0; i < run->nlinks; i++)
		cf_link_close(&run->links[i].link);
	for (size_t i = 0; i < run->npending; i++)
		cf_request_fini(&run->pending[i].request);
	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		json_decref(owned[i]);
}
