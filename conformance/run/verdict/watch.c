#include "conformance/run/verdict/watch.h"

#include <fnmatch.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/broker_configs.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/exchanges.h"
#include "conformance/run/session/validations.h"
#include "conformance/run/session/verb_table.h"
#include "conformance/run/verdict/effects.h"
#include "conformance/suite/access.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/addresses.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/settings.h"

enum { PERMISSION_SIZE = 400 };

/* ---- requests ---- */

static bool is_own(const struct cf_run *run, const char *name)
{
	return cf_ids_is_own_name(&run->ids, name);
}

/* cf_ids_check() has already blocked an id that no response has named, unless it is an unused one. */
static bool is_foreign_id(const struct cf_run *run, const char *id)
{
	const char *name = cf_ids_topic(&run->ids, id);

	return name && strcmp(id, KW_ZERO_UUID) != 0 && !is_own(run, name);
}

/* Invalid names belong to nobody, but in a URL they could lead anywhere. The empty group id is valid, but only for
 * storing offsets. */
static bool is_foreign(const struct cf_run *run, const struct cf_access *access)
{
	switch (access->resource) {
	case CF_TOPIC:
		return cf_has_topic_characters(access->name) ? !is_own(run, access->name) : access->api == CF_CONTROL;
	case CF_TOPIC_ID:
		return is_foreign_id(run, access->name);
	case CF_GROUP:
		if (!*access->name)
			return access->api == KW_API_DeleteGroups || strstr(kw_api_name(access->api), "Offset");
		return !is_own(run, access->name);
	case CF_TRANSACTIONAL_ID:
		return *access->name && !is_own(run, access->name);
	default:
		return !run->target->cluster_wide;
	}
}

static bool produces_to_named_topic(const struct cf_run *run, const struct cf_access *access)
{
	const char *named = run->instance ? run->instance->cas->named_topic : NULL;
	const char *name = access->resource == CF_TOPIC_ID ? cf_ids_topic(&run->ids, access->name) : access->name;

	return named && name && strcmp(name, named) == 0 && access->resource != CF_TRANSACTIONAL_ID &&
	       (access->api == KW_API_Produce || access->api == KW_API_AddPartitionsToTxn);
}

static void guard_access(void *arg, const struct cf_access *access)
{
	struct cf_run *run = arg;

	if (access->writes && is_foreign(run, access) && !produces_to_named_topic(run, access))
		cf_meet(run, CF_OBSTACLE_GUARD,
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

	if (!kc_advertised(link->conn, api, &min, &max) || version < min || version > max)
		return true;
	return cf_api_is_read_only(api) || (api == KW_API_Produce && version <= kw_request(api)->versions.max);
}

static void guard(struct cf_run *run, const struct cf_link *link)
{
	bool other_layout = link->layout && link->request.api == KW_API_BrokerRegistration && run->target->cluster_wide;
	struct kt_err why = {0};

	if (cf_ids_check(&run->ids, link->frame.p, link->frame.n, &why))
		cf_meet(run, CF_OBSTACLE_FOREIGN_ID, "%s", why.text);
	else if (link->request.body)
		cf_request_access(link->request.api, link->request.body, guard_access, run);
	else if (!may_send_malformed(link) && !other_layout)
		cf_meet(run, CF_OBSTACLE_GUARD,
			CF_NOT_CLUSTER_WIDE " (blocked an undecodable request with API key %d, because it might "
					    "change the cluster), which " CF_CLUSTER_WIDE_RISK,
			link->request.api);
}

/* Topics and groups are recorded even for validateOnly, in case the broker ignores the flag. */
static void record_access(void *arg, const struct cf_access *access)
{
	struct cf_run *run = arg;
	bool creates = access->api == KW_API_CreateTopics || (access->api == KW_API_Metadata && access->writes);

	if (!is_own(run, access->name))
		return;
	if (creates && cf_is_legal_topic_name(access->name))
		cf_append_unique(run->topics, json_string(access->name));
	else if (access->api == KW_API_InitProducerId)
		cf_append_unique(run->transactions, json_string(access->name));
	else if (access->resource == CF_GROUP && (access->writes || strcmp(access->operation, "AlterConfigs") == 0))
		cf_append_unique(run->groups, json_string(access->name));
}

/* Nobody has read the requests that a sweep generates. */
static bool is_guarded(const struct cf_run *run)
{
	return !run->target->cluster_wide ||
	       (run->current->step && strcmp(run->current->step->verb->name, "sweep") == 0);
}

int cf_guard_step(struct cf_run *run, json_t *args, struct kt_err *err)
{
	if (is_guarded(run))
		cf_control_access(run->current->step->verb->name, args, guard_access, run);
	return cf_is_blocked(run) ? kt_fail(err, KT_EUSAGE, "%s", run->current->met.reason) : 0;
}

/* An incident holds the ids of the cluster where it was recorded, often in bytes that nobody could edit. */
static void adapt(void *arg, uint8_t *frame, size_t size)
{
	struct cf_run *run = arg;
	const struct cf_case *cas = run->instance ? run->instance->cas : NULL;

	if (!cas || !is_guarded(run))
		return;
	if (cas->recorded || fnmatch("records.diff-*", cas->id, 0) == 0)
		cf_ids_replace(&run->ids, frame, size);
}

/* Only a rejection exposes a secret. A real change that its step needs, and that the user has allowed, is sent. */
static void protect_secrets(struct cf_run *run, const struct cf_sent_request *request)
{
	struct cf_sighting exposure = cf_broker_configs_exposure(run, request->api, request->body);

	if (exposure.obstacle && (cf_flag(request->body, "validateOnly") || !run->current->step ||
				  !cf_step_expects_success(run->current->step)))
		cf_meet(run, exposure.obstacle, "%s", exposure.reason);
}

static bool adds_member(const struct cf_sent_request *request)
{
	if (request->api == KW_API_JoinGroup)
		return !*cf_text(request->body, "memberId");
	return (request->api == KW_API_ConsumerGroupHeartbeat || request->api == KW_API_ShareGroupHeartbeat) &&
	       cf_integer(request->body, "memberEpoch", -1) == 0;
}

static int before_send(void *arg, const struct cf_link *link, struct kt_err *err)
{
	struct cf_run *run = arg;

	if (cf_limits_crashed(run->target->limits))
		return kt_fail(err, KT_EPEER, "the request was not sent, because a broker has gone down");
	if (is_guarded(run))
		guard(run, link);
	if (run->keeps_to_own_names && link->request.body)
		cf_request_access(link->request.api, link->request.body, guard_footprint, run);
	if (!cf_is_blocked(run))
		protect_secrets(run, &link->request);
	if (!cf_is_blocked(run) && cf_validation_guard(run, &link->request))
		cf_broker_configs_save(run, &link->request);
	if (cf_is_blocked(run))
		return kt_fail(err, KT_EUSAGE, "%s", run->current->met.reason);
	cf_request_access(link->request.api, link->request.body, record_access, run);
	run->joins += adds_member(&link->request);
	cf_effects_note_request(run, link);
	cf_ledgers_note_request(run, link);
	cf_exchanges_note_request(run, link);
	return 0;
}

/* ---- responses ---- */

struct denial {
	const struct cf_run *run;
	enum cf_resource resource;
	const char *operation;
	bool outside_prefix;
	int accesses, proven; /* to resources of that type; those that an earlier response has permitted */
};

static const char *permission_key(const struct cf_access *access, char *key, size_t size)
{
	snprintf(key, size, "%s %s %s", cf_resource_name(access->resource), access->operation, access->name);
	return key;
}

static void note_permission(void *arg, const struct cf_access *access)
{
	char key[PERMISSION_SIZE];

	json_object_set_new_nocheck(((struct cf_run *)arg)->permissions, permission_key(access, key, sizeof key),
				    json_true());
}

/* Only these APIs are sure to have checked their ACLs when they succeed; others leave out what they may not show. */
static bool proves_permission(int api, json_t *response)
{
	return (api == KW_API_InitProducerId || api == KW_API_JoinGroup || api == KW_API_OffsetCommit ||
		api == KW_API_OffsetFetch || api == KW_API_Produce) &&
	       !cf_first_error(response);
}

static void find_operation(void *arg, const struct cf_access *access)
{
	struct denial *denied = arg;
	bool by_id = access->resource == CF_TOPIC_ID;
	char key[PERMISSION_SIZE];

	if (denied->resource != (by_id ? CF_TOPIC : access->resource))
		return;
	denied->operation = access->operation;
	denied->accesses++;
	denied->proven += json_object_get(denied->run->permissions, permission_key(access, key, sizeof key)) != NULL;
	denied->outside_prefix |= !by_id && !is_own(denied->run, access->name);
}

/* Kafka has no policies for what consumers and coordinators do, so a denial of these may well be a bug. */
static bool is_beyond_policies(int api)
{
	switch (api) {
	case KW_API_Fetch:
	case KW_API_ListOffsets:
	case KW_API_FindCoordinator:
	case KW_API_OffsetCommit:
	case KW_API_OffsetFetch:
	case KW_API_JoinGroup:
	case KW_API_SyncGroup:
	case KW_API_Heartbeat:
	case KW_API_LeaveGroup:
	case KW_API_ConsumerGroupHeartbeat:
	case KW_API_ShareGroupHeartbeat:
	case KW_API_ShareFetch:
	case KW_API_ShareAcknowledge:
	case KW_API_InitProducerId:
	case KW_API_AddPartitionsToTxn:
	case KW_API_AddOffsetsToTxn:
	case KW_API_TxnOffsetCommit:
	case KW_API_EndTxn:
		return true;
	default:
		return false;
	}
}

/* The broker's own message says what the policy demands. */
static void describe_policy(struct cf_run *run, int api, json_t *response, int code)
{
	bool is_vague = cf_is_vague_denial(code) || is_beyond_policies(api) ||
			(code == KW_ERR_TOPIC_DELETION_DISABLED && api != KW_API_DeleteTopics);
	enum cf_obstacle obstacle = is_vague ? CF_OBSTACLE_UNCLEAR_DENIAL : CF_OBSTACLE_POLICY;
	const char *message = cf_text(response, "errorMessage");
	json_t *result;
	size_t i;

	json_array_foreach (cf_results_of(response), i, result)
		if (cf_error_code(result) == code)
			message = cf_text(result, "errorMessage");
	if (api == KW_API_CreateTopics || api == KW_API_CreatePartitions)
		obstacle = is_vague ? CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL : CF_OBSTACLE_TOPIC_DENIAL;
	cf_meet(run, obstacle, "%s: %s returned %s%s%s",
		is_vague ? "rejected by a broker policy or because of a bug" : "denied by a broker policy",
		kw_api_name(api), kw_error_name(code), *message ? ": " : "", message);
}

static void describe_missing_acl(struct cf_run *run, const struct cf_sent_request *request, int code)
{
	struct denial denied = {.run = run, .resource = CF_CLUSTER, .operation = "Describe"};
	char pattern[80] = "";

	if (code == KW_ERR_TOPIC_AUTHORIZATION_FAILED)
		denied.resource = CF_TOPIC;
	else if (code == KW_ERR_GROUP_AUTHORIZATION_FAILED)
		denied.resource = CF_GROUP;
	else if (code == KW_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
		denied.resource = CF_TRANSACTIONAL_ID;
	cf_request_access(request->api, request->body, find_operation, &denied);
	/* The principal has this ACL, so the error code is the broker's fault. */
	if (denied.accesses > 0 && denied.proven == denied.accesses)
		return;
	if (denied.resource != CF_CLUSTER)
		snprintf(pattern, sizeof pattern, " %s*",
			 denied.outside_prefix ? "" : run->target->profile->topicPrefix);
	cf_meet(run, CF_OBSTACLE_DENIAL, "missing ACL: %s on %s%s", denied.operation, cf_resource_name(denied.resource),
		pattern);
}

static void check_limits(struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	struct cf_demand demand = {request->api, request->body, .members = run->joins};
	char why[300];

	if (cf_limit_explains(run->target, cf_error_code(response), demand, why, sizeof why))
		cf_meet(run, CF_OBSTACLE_LIMIT, "%s", why);
}

static void note_violation(struct cf_run *run, const char *id, const char *reason,
			   const struct cf_sent_request *request, json_t *response)
{
	json_object_set_new(run->current->violations, id,
			    json_pack("{s:s, s:s, s:i, s:O, s:O}", "reason", reason, "api", kw_api_name(request->api),
				      "version", request->version, "request", request->body, "response", response));
}

static void check_invariants(struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	for (const struct cf_invariant *invariant = cf_invariants; invariant->id; invariant++) {
		struct kt_err why = {0};

		if (!json_object_get(run->current->violations, invariant->id) &&
		    cf_invariant_check(invariant, request, response, &why))
			note_violation(run, invariant->id, why.text, request, response);
	}
}

/* A controller has a listener of its own, and so other addresses. */
static void check_addresses(struct cf_run *run, const struct cf_link *link, json_t *response)
{
	const struct cf_sent_request *request = &link->request;
	const struct cf_target *target = run->target;
	struct kt_err why = {0};

	if (json_object_get(run->current->violations, CF_ADDRESSES_ID) ||
	    (link->port == target->controller_port && strcmp(link->host, target->controller_host) == 0) ||
	    cf_target_check_addresses(target, request->api, request->version, response, &why) == 0)
		return;
	note_violation(run, CF_ADDRESSES_ID, why.text, request, response);
	json_object_set_new(
		json_object_get(run->current->violations, CF_ADDRESSES_ID), "symptom",
		request->api == KW_API_Metadata
			? json_string("two Metadata responses disagree about a broker's address")
			: json_sprintf("%s and Metadata disagree about a broker's address", kw_api_name(request->api)));
}

/* A case's topics usually have Kafka's segments of a week and a gigabyte (runner/calibrate.c). */
static bool may_roll_segments(const struct cf_run *run)
{
	static const char *const configs[] = {"segment.ms", "segment.bytes", "segment.index.bytes"};
	const struct cf_case *cas = run->instance->cas;

	for (size_t i = 0; i < sizeof configs / sizeof *configs; i++)
		if (cf_traits_set_config(&cas->traits, configs[i]) ||
		    json_object_get(run->target->unpinned, configs[i]))
			return true;
	return cas->recorded || cas->named_topic || cas->traits.sets_timestamps || cas->traits.removes_records;
}

static void check_fetch(struct cf_run *run, const struct cf_link *link, const struct cf_sent_request *request,
			json_t *response)
{
	struct cf_fetch seen = {.elapsed_ms = kc_now_ms() - request->sent_at, .may_roll = may_roll_segments(run)};

	snprintf(seen.broker, sizeof seen.broker, "%s:%d", link->host, link->port);
	const struct cf_fetch *fetch = cf_fetches_add(&run->fetches, seen, request, response);

	for (const struct cf_invariant *invariant = cf_invariants; fetch && invariant->id; invariant++) {
		struct kt_err why = {0};

		if (invariant->check_fetch && !json_object_get(run->current->violations, invariant->id))
			invariant->check_fetch(fetch, &why);
		if (why.code)
			note_violation(run, invariant->id, why.text, request, response);
	}
}

/* A recreated topic has a new id. */
static void note_created_topics(struct cf_run *run, json_t *request, json_t *response)
{
	json_t *topic;
	size_t i;

	json_array_foreach (json_object_get(response, "topics"), i, topic)
		if (!cf_error_code(topic) && !cf_flag(request, "validateOnly") && is_own(run, cf_text(topic, "name")))
			cf_topic_note_id(run, cf_text(topic, "name"), json_object_get(topic, "topicId"));
}

/* Before version 3, DeleteTopics reports delete.topic.enable=false as INVALID_REQUEST. */
static int find_denial(const struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	if (run->target->keeps_topics && request->api == KW_API_DeleteTopics && request->version < 3 &&
	    cf_error_code(cf_at(response, "responses[0]")) == KW_ERR_INVALID_REQUEST)
		return KW_ERR_TOPIC_DELETION_DISABLED;
	int code = cf_find_error(response, cf_is_denial);

	/* The requests of the set-up are valid. A run without pins has not shown that any topic can be created. */
	if (!code && !run->current->step && request->api == KW_API_CreateTopics && run->target->pins)
		code = cf_find_error(response, cf_is_topic_limit);
	return code ? code : cf_creation_denial(run, request, response);
}

static bool is_not_leader(int code)
{
	return code == KW_ERR_NOT_LEADER_OR_FOLLOWER;
}

/* Actors send each partition to its leader. Other steps rely on the manual assignment of the set-up. */
static void check_leaders(struct cf_run *run, const struct cf_link *link, json_t *response)
{
	const struct cf_target *target = run->target;
	char id[32];

	if (cf_target_assigns(target) || !run->current->step || !run->current->step->verb->need_expect ||
	    cf_flag(run->current->step->args, "other") || !cf_find_error(response, is_not_leader))
		return;
	for (size_t i = 0; i < json_array_size(run->leaders); i++) {
		snprintf(id, sizeof id, "%lld", json_integer_value(json_array_get(run->leaders, i)));
		struct cf_link leader = cf_target_node(target, id);

		if (leader.port != link->port || strcmp(leader.host, link->host) != 0)
			cf_meet(run, CF_OBSTACLE_WRONG_LEADER, "another broker leads the partition");
	}
}

static void on_response(void *arg, const struct cf_link *link, json_t *response)
{
	struct cf_run *run = arg;
	int denial = find_denial(run, &link->request, response);

	check_limits(run, &link->request, response);
	cf_exchanges_note_response(run, link, response);
	cf_validation_note_response(run, &link->request, response);
	if (link->stranger)
		return;
	if (link->request.api == KW_API_CreateTopics)
		note_created_topics(run, link->request.body, response);
	if (proves_permission(link->request.api, response))
		cf_request_access(link->request.api, link->request.body, note_permission, run);
	check_leaders(run, link, response);
	if (denial &&
	    (!cf_is_denial(denial) || denial == KW_ERR_POLICY_VIOLATION || denial == KW_ERR_TOPIC_DELETION_DISABLED))
		describe_policy(run, link->request.api, response, denial);
	else if (denial)
		describe_missing_acl(run, &link->request, denial);
	else if (link->request.body)
		check_invariants(run, &link->request, response);
	if (link->request.body)
		check_addresses(run, link, response);
}

static void on_any_response(void *arg, const struct cf_link *link, int32_t correlation, int api, json_t *response)
{
	struct cf_run *run = arg;
	struct cf_sent_request request = cf_ledgers_awaited(run, link, correlation);

	if (api == KW_API_Fetch && request.api == api)
		check_fetch(run, link, &request, response);
	cf_ids_learn(&run->ids, api, response);
	cf_ledgers_note_response(run, link, correlation, api, response);
	cf_effects_note_response(run, link, correlation, api, response);
	cf_routes_note_response(run, response);
}

struct cf_watcher cf_watch(struct cf_run *run)
{
	return (struct cf_watcher){before_send, on_response, on_any_response, adapt, run};
}
