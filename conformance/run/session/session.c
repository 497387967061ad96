#include "conformance/run/session/session.h"

static const struct cf_case no_case = {.id = "", .family = "", .api = -1, .min_level = -1};
const struct cf_instance cf_no_instance = {.cas = &no_case, .version = -1};

static void add_member_ids(struct cf_session *session)
{
	static const char *const names[] = {"uuid1", "uuid2", "uuid3"};
	char id[CF_UUID_SIZE];

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		cf_session_set(session, names[i], json_string(cf_ids_new_member(&session->ids, id)));
}

void cf_session_init(struct cf_session *session, const struct cf_target *target, const char *run_name, size_t index)
{
	*session = (struct cf_session){
		.target = target,
		.instance = &cf_no_instance,
		.prefix = json_sprintf("%s%s-%zu", target->profile->topicPrefix, run_name, index),
		.vars = json_object(),
		.topics = json_array(),
		.pinned_topics = json_array(),
		.topic_ids = json_object(),
		.routes = json_object(),
		.leaders = json_array(),
		.current = &session->step_state,
		.step_state.asked = json_object(),
		.violations = json_object(),
		.served = json_object(),
	};
	session->ids = (struct cf_ids){.given = json_object(), .prefix = json_string_value(session->prefix)};
	if (target->profile->topic_template)
		kc_topic_tag(session->ids.topic_tag, target->profile->topicPrefix, session->ids.prefix);
	cf_step_begin(session, NULL, (struct cf_send_options){.actor = ""});
	cf_session_set(session, "run", json_incref(session->prefix));
	add_member_ids(session);
}

void cf_session_fini(struct cf_session *session)
{
	json_t *owned[] = {session->prefix,	      session->vars,	   session->ids.given,	     session->topics,
			   session->pinned_topics,    session->topic_ids,  session->routes,	     session->leaders,
			   session->step_state.asked, session->violations, session->struck_exchange, session->served};

	cf_link_close(&session->lookup);
	for (size_t i = 0; i < session->nlinks; i++)
		cf_link_close(&session->links[i].link);
	cf_session_drop_pending(session);
	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		json_decref(owned[i]);
}

void cf_step_begin(struct cf_session *session, const struct cf_step *step, struct cf_send_options options)
{
	json_t *asked = session->current->asked; /* the links point to it */

	json_object_clear(asked);
	*session->current = (struct cf_step_state){.step = step,
						   .options = options,
						   .routing.misroute = step && step->misroute,
						   .asked = asked,
						   .violations = session->violations};
}

void cf_step_end(struct cf_session *session)
{
	session->current->step = NULL;
	session->current->options = (struct cf_send_options){.actor = ""};
	session->current->routing.misroute = false;
	session->current->routing.wrong_link = NULL;
}

static void report_to(struct cf_session *session, struct cf_step_state *state)
{
	session->current = state;
	session->lookup.evidence = state->asked;
	for (size_t i = 0; i < session->nlinks; i++)
		session->links[i].link.evidence = state->asked;
}

void cf_session_drop_pending(struct cf_session *session)
{
	for (; session->npending > 0; session->npending--) {
		struct cf_request *request = &session->pending[session->npending - 1].request;

		cf_link_close(request->link);
		json_decref(request->evidence);
	}
}

void cf_side_begin(struct cf_session *session, struct cf_step_state *side)
{
	*side = *session->current;
	side->outer = session->current;
	side->trail = cf_trail_mark();
	side->asked = json_object();
	report_to(session, side);
}

/* The connections are shared, so the step must know what has happened on them. */
static void leave_side(struct cf_session *session)
{
	struct cf_step_state *side = session->current;

	side->outer->routing = side->routing;
	report_to(session, side->outer);
	json_decref(side->asked);
}

void cf_side_end(struct cf_session *session)
{
	cf_trail_rewind(&session->current->trail);
	leave_side(session);
}

void cf_side_merge(struct cf_session *session)
{
	struct cf_step_state *side = session->current;

	side->outer->met = side->met;
	side->outer->tolerated = side->tolerated;
	side->outer->has_acknowledged = side->has_acknowledged;
	side->outer->suspicion = side->suspicion;
	json_object_update(side->outer->asked, side->asked);
	leave_side(session);
}

void cf_set_obstacle(struct cf_session *session, struct cf_sighting sighting)
{
	session->current->met = sighting;
}

void cf_meet(struct cf_session *session, enum cf_obstacle obstacle, const char *format, ...)
{
	va_list ap;

	if (cf_is_blocked(session))
		return;
	session->current->met.obstacle = obstacle;
	va_start(ap, format);
	vsnprintf(session->current->met.reason, sizeof session->current->met.reason, format, ap);
	va_end(ap);
	kt_clean(session->current->met.reason);
}
