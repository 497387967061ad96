/* restart: restarts the tested broker with other static configs, until the case ends. */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/election.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/levels.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/probe_hooks.h"

enum { CLIENTS = 4, FIRST_RESPONSES = 2, PAUSE_MS = 1 };

static const struct cf_arg restart_args[] = {
	{"set", CF_ARG_OBJECT, false,
	 "map of static configs to values, which override the broker's original configuration"},
	{"validator", CF_ARG_STR, false,
	 "the role, such as \"reject-all\", of the only record validator to start with"},
	{"traffic", CF_ARG_BOOL, false, "true: send Metadata requests until the broker stops"},
	{"keepsData", CF_ARG_BOOL, false,
	 "true: the case is unsupported if a launcher loses its topics; otherwise they are created again"},
	{0},
};

/* ---- traffic ---- */

struct client {
	pthread_t thread;
	struct cf_link link;
	atomic_bool must_stop;
	bool is_running;
	json_int_t responses;
};

static int ask_metadata(struct client *client, struct kt_err *err)
{
	json_t *response;

	if (cf_link_ask(&client->link, "Metadata", CF_TRAFFIC_VERSION, json_pack("{s:[]}", "topics"), &response, err))
		return err->code;
	json_decref(response);
	client->responses++;
	return 0;
}

/* Ends with its connection, so that no request goes to the restarted broker. */
static void *send_requests(void *arg)
{
	struct client *client = arg;

	while (!client->must_stop && kc_fate(client->link.conn) == KC_OPEN &&
	       ask_metadata(client, &(struct kt_err){0}) == 0)
		poll(NULL, 0, PAUSE_MS);
	return NULL;
}

/* The broker may stop before a thread has run. Each client first gets two responses, as its last is not counted. */
static int start_traffic(const struct cf_target *target, struct client clients[CLIENTS], struct kt_err *err)
{
	for (struct client *client = clients; client < clients + CLIENTS && !err->code; client++) {
		client->link = cf_target_broker(target);
		cf_link_open(&client->link, err);
		while (client->responses < FIRST_RESPONSES && !err->code)
			ask_metadata(client, err);
		if (err->code)
			break;
		client->is_running = pthread_create(&client->thread, NULL, send_requests, client) == 0;
		if (!client->is_running)
			kt_fail(err, KT_ENOMEM, "cannot start a thread for the traffic during a restart");
	}
	return err->code;
}

/* Counts the responses, except each client's last: a broker may observe a response after sending it. */
static json_int_t stop_traffic(struct client clients[CLIENTS])
{
	json_int_t responses = 0;

	for (struct client *client = clients; client < clients + CLIENTS; client++) {
		client->must_stop = true;
		if (client->is_running)
			pthread_join(client->thread, NULL);
		cf_link_close(&client->link);
		responses += client->responses > 0 ? client->responses - 1 : 0;
	}
	return responses;
}

/* ---- the restart ---- */

/* Only a fakebroker and a launcher with the test plugins have the default names. Another broker would fail to start,
 * through no fault of its own. */
static int add_validator(const struct cf_target *target, const char *role, json_t *configs, struct kt_err *err)
{
	json_t *names = target->can[CF_CAN_CONTROL].present || cf_has_test_plugin(target, CF_VALIDATOR_CLASSES)
				? target->profile->names
				: json_object_get(target->profile->doc.root, "names");
	char name[100];

	snprintf(name, sizeof name, "validator.%s", role);
	if (!*cf_text(names, name))
		return kt_fail(err, KT_EABSENT,
			       "the case needs the class of a record validator: set \"%s\" under \"names\" in the "
			       "--profile file",
			       name);
	json_object_set_new(configs, CF_VALIDATOR_CLASSES, json_string(cf_text(names, name)));
	return 0;
}

static bool has_lost_topics(struct cf_session *session)
{
	const char *variable = json_object_iter_key(json_object_iter(session->instance->cas->topics));
	json_t *metadata =
		variable ? cf_topic_metadata(session, cf_text(session->vars, variable), &(struct kt_err){0}) : NULL;
	bool is_lost = cf_error_code(cf_at(metadata, "topics[0]")) == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;

	json_decref(metadata);
	return is_lost;
}

/* A launcher's broker may have no storage. That is no fault of a hook, and most cases need only their topics back. */
static int recover_state(struct cf_session *session, json_t *args, int level, struct kt_err *err)
{
	if (!cf_restarts_by_launcher(session->target))
		return 0;
	if (level >= 0 && cf_level_at(cf_session_lookup(session)) != level)
		return kt_fail(err, KT_EABSENT, "the broker does not keep its metadata.version across a restart");
	if (!has_lost_topics(session))
		return 0;
	if (cf_flag(args, "keepsData"))
		return kt_fail(err, KT_EABSENT, "the broker does not keep its topics across a restart");
	json_object_clear(session->topic_ids);
	json_object_clear(session->routes);
	json_array_clear(session->leaders);
	return cf_topics_create(session, err);
}

/* A failure to start counts against the broker only if the original configuration does start. A restart command also
 * fails after an unclean shutdown, which the case's configs may cause once more. */
static int restore(struct cf_undo *undo, struct kt_err *err)
{
	if (cf_restart(undo, NULL, &(struct kt_err){0}, err) != KT_EPEER || !cf_target_is_alive(undo->session->target))
		return err->code;
	kt_err_init(err);
	return cf_restart(undo, NULL, &(struct kt_err){0}, err);
}

static int restart(struct cf_run *run, json_t *args, json_t *configs, struct cf_outcome *out, struct kt_err *err)
{
	int level = cf_has_level_point(&run->undo) ? cf_level_at(cf_session_lookup(&run->session)) : -1;
	struct client clients[CLIENTS] = {0};
	struct kt_err why = {0}, shutdown = {0};
	json_int_t responses;

	cf_observations_begin(run);
	cf_ledgers_forget_writes(run); /* a command may start an empty broker */
	if (!cf_flag(args, "traffic") || start_traffic(run->target, clients, err) == 0)
		cf_restart(&run->undo, configs, &shutdown, &why);
	responses = stop_traffic(clients);
	if (err->code || (why.code && why.code != KT_EPEER && why.code != KT_ETIMEOUT))
		return kt_fail(err, why.code, "%s", why.text);
	if ((why.code && restore(&run->undo, err)) || recover_state(&run->session, args, level, err) ||
	    cf_topics_await(&run->session, err))
		return err->code;
	/* Only the restarted broker is known to have the case's configs. */
	if (!why.code && json_object_size(configs) > 0 &&
	    (cf_elect_tested_broker(&run->session, err) || cf_topics_await(&run->session, err)))
		return err->code;
	cf_observations_begin(run);
	kt_clean(why.text);
	out->answered = true;
	out->obstacle = why.code == KT_ETIMEOUT ? CF_OBSTACLE_TIMEOUT : CF_NO_OBSTACLE;
	out->subject = json_pack("{s:s?, s:s?, s:I}", "failure", why.code ? why.text : NULL, "shutdown",
				 shutdown.code ? shutdown.text : NULL, "responses", responses);
	return 0;
}

static int verb_restart(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *configs = json_object();
	char missing[500];

	out->fate = CF_NO_CONNECTION;
	json_object_update(configs, json_object_get(args, "set"));
	if (!cf_target_has(run->target, "restart", missing, sizeof missing))
		kt_fail(err, KT_EABSENT, "%s", missing);
	else if (!*cf_text(args, "validator") ||
		 add_validator(run->target, cf_text(args, "validator"), configs, err) == 0)
		restart(run, args, configs, out, err);
	json_decref(configs);
	return err->code;
}

static const char *restart_symptom(const char *field, json_t *subject)
{
	if (strcmp(field, "shutdown") == 0)
		return "the broker crashes or hangs at shutdown with the case's plugin";
	return *cf_text(subject, "failure") ? "the broker does not restart with the case's plugin or config"
					    : "the broker starts with a config that must keep it from starting";
}

const struct cf_verb cf_restart_verb = {
	.name = "restart",
	.help = "restarts the broker with other static configs; restored after the case",
	.args = restart_args,
	.with_run = verb_restart,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_REMOVES_RECORDS | CF_VERB_HIDES_CHANGES | CF_VERB_RESTARTS_NODE,
	.event = CF_EVENT_RESTART,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "failure shutdown responses", NULL}),
	.symptom = restart_symptom,
	.accesses = CF_ACCESSES({CF_RESTART, CF_CLUSTER, "", "DescribeConfigs", true}),
};
