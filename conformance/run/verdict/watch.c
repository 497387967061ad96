#include "conformance/run/verdict/watch.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/session/exchanges.h"
#include "conformance/run/session/validations.h"
#include "conformance/run/session/verb_table.h"
#include "conformance/run/verdict/effects.h"
#include "conformance/run/verdict/members.h"
#include "conformance/suite/access.h"
#include "conformance/suite/invariant.h"
#include "conformance/target/addresses.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/settings.h"

enum { PERMISSION_SIZE = 400 };

/* ---- requests ---- */

static bool is_own(const struct cf_run *run, const char *name)
{
	return cf_ids_is_own_name(&run->session.ids, name);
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

	if (cf_guard_request(&run->guard, link, err))
		return err->code;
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
	cf_meet(&run->session, obstacle, "%s: %s returned %s%s%s",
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
	cf_meet(&run->session, CF_OBSTACLE_DENIAL, "missing ACL: %s on %s%s", denied.operation,
		cf_resource_name(denied.resource), pattern);
}

static void check_limits(struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	struct cf_demand demand = {request->api, request->body, .members = run->joins};
	char why[300];

	if (cf_limit_explains(run->target, cf_error_code(response), demand, why, sizeof why))
		cf_meet(&run->session, CF_OBSTACLE_LIMIT, "%s", why);
}

static void note_violation(struct cf_run *run, const char *id, const char *reason,
			   const struct cf_sent_request *request, json_t *response)
{
	json_object_set_new(run->session.current->violations, id,
			    json_pack("{s:s, s:s, s:i, s:O, s:O}", "reason", reason, "api", kw_api_name(request->api),
				      "version", request->version, "request", request->body, "response", response));
}

static void check_invariants(struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	for (const struct cf_invariant *invariant = cf_invariants; invariant->id; invariant++) {
		struct kt_err why = {0};

		if (!json_object_get(run->session.current->violations, invariant->id) &&
		    cf_invariant_check(invariant, request, response, &why))
			note_violation(run, invariant->id, why.text, request, response);
	}
}

/* A controller has a listener of its own, and so other addresses. */
static void check_addresses(struct cf_run *run, const struct cf_link *link, int api, int version, json_t *response)
{
	const struct cf_target *target = run->target;
	json_t *violations = run->session.current->violations;
	struct kt_err why = {0};

	if (json_object_get(violations, CF_ADDRESSES_ID) ||
	    (link->port == target->controller_port && strcmp(link->host, target->controller_host) == 0) ||
	    cf_target_check_addresses(target, api, version, response, &why) == 0)
		return;
	/* A link keeps only the last request of a pipeline. */
	json_t *body = link->due.n == 0 && link->request.body ? json_incref(link->request.body) : json_object();

	note_violation(run, CF_ADDRESSES_ID, why.text,
		       &(struct cf_sent_request){.api = api, .version = version, .body = body}, response);
	json_decref(body);
	json_object_set_new(
		json_object_get(violations, CF_ADDRESSES_ID), "symptom",
		api == KW_API_Metadata
			? json_string("two Metadata responses disagree about a broker's address")
			: json_sprintf("%s and Metadata disagree about a broker's address", kw_api_name(api)));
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

		if (invariant->check_fetch && !json_object_get(run->session.current->violations, invariant->id))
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
			cf_topic_note_id(&run->session, cf_text(topic, "name"), json_object_get(topic, "topicId"));
}

/* Before version 3, DeleteTopics reports delete.topic.enable=false as INVALID_REQUEST. */
static int find_denial(const struct cf_run *run, const struct cf_sent_request *request, json_t *response)
{
	if (run->target->keeps_topics && request->api == KW_API_DeleteTopics && request->version < 3 &&
	    cf_error_code(cf_at(response, "responses[0]")) == KW_ERR_INVALID_REQUEST)
		return KW_ERR_TOPIC_DELETION_DISABLED;
	int code = cf_find_error(response, cf_is_denial);

	/* The requests of the set-up are valid. A run without pins has not shown that any topic can be created. */
	if (!code && !run->session.current->step && request->api == KW_API_CreateTopics && run->target->pins)
		code = cf_find_error(response, cf_is_topic_limit);
	return code ? code : cf_creation_denial(&run->session, request, response);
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

	if (cf_target_assigns(target) || !cf_step_has(run->session.current->step, CF_VERB_NEEDS_EXPECT) ||
	    cf_flag(run->session.current->step->args, "other") || !cf_find_error(response, is_not_leader))
		return;
	for (size_t i = 0; i < json_array_size(run->session.leaders); i++) {
		snprintf(id, sizeof id, "%lld", json_integer_value(json_array_get(run->session.leaders, i)));
		struct cf_link leader = cf_target_node(target, id);

		if (leader.port != link->port || strcmp(leader.host, link->host) != 0)
			cf_meet(&run->session, CF_OBSTACLE_WRONG_LEADER, "another broker leads the partition");
	}
}

static void on_response(void *arg, const struct cf_link *link, json_t *response)
{
	struct cf_run *run = arg;
	int denial = find_denial(run, &link->request, response);

	check_limits(run, &link->request, response);
	cf_exchanges_note_response(run, link, response);
	cf_validation_note_response(&run->guard, &link->request, response);
	if (link->stranger)
		return;
	if (link->request.api == KW_API_CreateTopics)
		note_created_topics(run, link->request.body, response);
	if (proves_permission(link->request.api, response))
		cf_request_access(link->request.api, link->request.body, note_permission, run);
	check_leaders(run, link, response);
	cf_members_note_response(run, &link->request, response);
	if (denial &&
	    (!cf_is_denial(denial) || denial == KW_ERR_POLICY_VIOLATION || denial == KW_ERR_TOPIC_DELETION_DISABLED))
		describe_policy(run, link->request.api, response, denial);
	else if (denial)
		describe_missing_acl(run, &link->request, denial);
	else if (link->request.body)
		check_invariants(run, &link->request, response);
}

static void on_any_response(void *arg, const struct cf_link *link, int32_t correlation, int api, int version,
			    json_t *response)
{
	struct cf_run *run = arg;
	struct cf_sent_request request = cf_ledgers_awaited(run, link, correlation);

	if (api == KW_API_Fetch && request.api == api)
		check_fetch(run, link, &request, response);
	check_addresses(run, link, api, version, response);
	cf_ids_learn(&run->session.ids, api, response);
	cf_ledgers_note_response(run, link, correlation, api, response);
	cf_effects_note_response(run, link, correlation, api, response);
	cf_routes_note_response(&run->session, response);
}

static void adapt(void *arg, uint8_t *frame, size_t size)
{
	struct cf_run *run = arg;

	cf_guard_adapt(&run->session, frame, size);
}

struct cf_watcher cf_watch(struct cf_run *run)
{
	return (struct cf_watcher){before_send, on_response, on_any_response, adapt, run};
}
