#include "conformance/run/session/guard.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/broker_configs.h"
#include "conformance/run/session/levels.h"
#include "conformance/run/session/validations.h"
#include "conformance/suite/access.h"

void cf_guard_init(struct cf_guard *guard, struct cf_undo *undo)
{
	*guard = (struct cf_guard){.session = undo->session, .undo = undo, .sensitive_configs = json_object()};
}

void cf_guard_fini(struct cf_guard *guard)
{
	json_decref(guard->sensitive_configs);
}

static bool is_own(const struct cf_session *session, const char *name)
{
	return cf_ids_is_own_name(&session->ids, name);
}

/* cf_ids_check() has already blocked an id that no response has named, unless it is an unused one. */
static bool is_foreign_id(const struct cf_session *session, const char *id)
{
	const char *name = cf_ids_topic(&session->ids, id);

	return name && strcmp(id, KW_ZERO_UUID) != 0 && !is_own(session, name);
}

/* Invalid names belong to nobody, but in a URL they could lead anywhere. The empty group id is valid, but only for
 * storing offsets. */
static bool is_foreign(const struct cf_session *session, const struct cf_access *access)
{
	switch (access->resource) {
	case CF_TOPIC:
		return cf_has_topic_characters(access->name) ? !is_own(session, access->name)
							     : access->api == CF_CONTROL;
	case CF_TOPIC_ID:
		return is_foreign_id(session, access->name);
	case CF_GROUP:
		if (!*access->name)
			return cf_api_changes_offsets(access->api);
		return !is_own(session, access->name);
	case CF_TRANSACTIONAL_ID:
		return *access->name && !is_own(session, access->name);
	default:
		return !session->target->cluster_wide;
	}
}

static bool produces_to_named_topic(const struct cf_session *session, const struct cf_access *access)
{
	const char *named = session->instance->cas->named_topic;
	const char *name = access->resource == CF_TOPIC_ID ? cf_ids_topic(&session->ids, access->name) : access->name;

	return named && name && strcmp(name, named) == 0 && access->resource != CF_TRANSACTIONAL_ID &&
	       (access->api == KW_API_Produce || access->api == KW_API_AddPartitionsToTxn);
}

static void guard_access(void *arg, const struct cf_access *access)
{
	struct cf_session *session = arg;

	if (access->writes && is_foreign(session, access) && !produces_to_named_topic(session, access))
		cf_meet(session, CF_OBSTACLE_GUARD,
			CF_NOT_CLUSTER_WIDE " (blocked %s on %s%s%.200s), which " CF_CLUSTER_WIDE_RISK,
			access->api == CF_CONTROL ? "a control request" : kw_api_name(access->api),
			cf_resource_name(access->resource), *access->name ? " " : "", access->name);
}

static void guard_footprint(void *arg, const struct cf_access *access)
{
	if (access->writes && access->resource == CF_CLUSTER)
		cf_meet(arg, CF_OBSTACLE_GUARD,
			"blocked %s, which would change the cluster while other cases run; mark the case \"exclusive\"",
			kw_api_name(access->api));
}

/* The effect of a frame that cannot be decoded is unknown. It may be sent if the listener does not serve it, if it is
 * a read, or if it is a malformed Produce, which the suite exists to send. */
static bool may_send_malformed(const struct cf_link *link)
{
	int api = link->request.api, version = link->request.version, min, max;

	if (!kc_advertised(link->conn, KW_API_ApiVersions, &min, &max) &&
	    !kc_advertised(link->conn, KW_API_Metadata, &min, &max))
		return cf_api_is_read_only(api); /* the connection has not asked what the listener serves */
	if (!kc_advertised(link->conn, api, &min, &max) || version < min || version > max)
		return true;
	return cf_api_is_read_only(api) || (api == KW_API_Produce && version <= kw_request(api)->versions.max);
}

static void check_request(struct cf_session *session, const struct cf_link *link)
{
	bool other_layout =
		link->layout && link->request.api == KW_API_BrokerRegistration && session->target->cluster_wide;
	struct kt_err why = {0};

	if (cf_ids_check(&session->ids, link->frame.p, link->frame.n, &why))
		cf_meet(session, CF_OBSTACLE_FOREIGN_ID, "%s", why.text);
	else if (link->request.body)
		cf_request_access(link->request.api, link->request.body, guard_access, session);
	else if (!may_send_malformed(link) && !other_layout)
		cf_meet(session, CF_OBSTACLE_GUARD,
			CF_NOT_CLUSTER_WIDE " (blocked an undecodable request with API key %d, because it might "
					    "change the cluster), which " CF_CLUSTER_WIDE_RISK,
			link->request.api);
}

/* Topics and groups are recorded even for validateOnly, in case the broker ignores the flag. */
static void record_access(void *arg, const struct cf_access *access)
{
	struct cf_undo *undo = arg;
	bool creates = access->api == KW_API_CreateTopics || (access->api == KW_API_Metadata && access->writes);
	bool alters_configs = access->api == KW_API_AlterConfigs || access->api == KW_API_IncrementalAlterConfigs;

	if (!is_own(undo->session, access->name))
		return;
	if (creates && cf_is_legal_topic_name(access->name))
		cf_append_unique(undo->session->topics, json_string(access->name));
	else if (access->api == KW_API_InitProducerId)
		cf_append_unique(undo->transactions, json_string(access->name));
	else if (access->resource == CF_GROUP && (access->writes || alters_configs))
		cf_append_unique(undo->groups, json_string(access->name));
}

static bool is_guarded(const struct cf_session *session)
{
	return !session->target->cluster_wide || cf_step_has(session->current->step, CF_VERB_GENERATES_REQUESTS);
}

int cf_guard_step(struct cf_session *session, json_t *args, struct kt_err *err)
{
	const struct cf_verb *verb = session->current->step->verb;

	if (is_guarded(session) && verb->control_accesses)
		verb->control_accesses(args, guard_access, session);
	return cf_is_blocked(session) ? kt_fail(err, KT_EUSAGE, "%s", session->current->met.reason) : 0;
}

/* An incident or a finding holds the ids of another cluster, often in bytes that nobody could edit. */
void cf_guard_adapt(struct cf_session *session, uint8_t *frame, size_t size)
{
	if (is_guarded(session) && session->instance->cas->foreign_ids)
		cf_ids_replace(&session->ids, frame, size);
}

/* Only a rejection exposes a secret. A real change that its step needs, and that the user has allowed, is sent. */
static void protect_secrets(struct cf_guard *guard, const struct cf_sent_request *request)
{
	struct cf_sighting exposure = cf_broker_configs_exposure(guard, request->api, request->body);

	if (exposure.obstacle && (cf_flag(request->body, "validateOnly") || !guard->session->current->step ||
				  !cf_step_expects_success(guard->session->current->step)))
		cf_meet(guard->session, exposure.obstacle, "%s", exposure.reason);
}

int cf_guard_request(struct cf_guard *guard, const struct cf_link *link, struct kt_err *err)
{
	if (cf_limits_crashed(guard->session->target->limits))
		return kt_fail(err, KT_EPEER, "the request was not sent, because a broker has gone down");
	if (is_guarded(guard->session))
		check_request(guard->session, link);
	if (guard->keeps_to_own_names && link->request.body)
		cf_request_access(link->request.api, link->request.body, guard_footprint, guard->session);
	if (!cf_is_blocked(guard->session))
		protect_secrets(guard, &link->request);
	if (!cf_is_blocked(guard->session) && cf_validation_guard(guard, &link->request)) {
		cf_broker_configs_save(guard->undo, &link->request);
		cf_level_save(guard->undo, &link->request);
	}
	if (cf_is_blocked(guard->session))
		return kt_fail(err, KT_EUSAGE, "%s", guard->session->current->met.reason);
	cf_request_access(link->request.api, link->request.body, record_access, guard->undo);
	guard->undo->level_updates += link->request.api == KW_API_UpdateFeatures;
	return 0;
}
