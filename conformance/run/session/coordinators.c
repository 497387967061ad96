#include "conformance/run/session/coordinators.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/session/route.h"
#include "conformance/target/resend.h"

enum { TRANSACTION_TIMEOUT_MS = 1000, LEAVE_EPOCH = -1 };

/* Sends a request whose failure is not an error in itself. Returns the response or NULL. */
static json_t *try_call(struct cf_link *link, int api, struct cf_retries retries, json_t *body)
{
	struct kt_err ignored = {0};
	json_t *response;

	cf_link_call_with(link, api, retries, body, &response, &ignored);
	return response;
}

static void note_error(struct cf_undo *undo, int code)
{
	if (!undo->error)
		undo->error = code;
}

/* `role` is "group", or "coordinator" for a transactional id. */
static struct cf_link *coordinator_link(struct cf_undo *undo, const char *role, const char *id, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(undo->session, role, id, err);

	note_error(undo, undo->session->current->routing.lookup_error);
	return link;
}

static bool may_be_open(struct cf_link *link, const char *id)
{
	json_t *response = try_call(link, KW_API_DescribeTransactions, (struct cf_retries){0},
				    json_pack("{s:[s]}", "transactionalIds", id));
	const char *state = cf_text(cf_at(response, "transactionStates[0]"), "transactionState");
	bool open = !response || strcmp(state, "Ongoing") == 0 || strstr(state, "Prepare");

	json_decref(response);
	return open;
}

/* A new producer epoch aborts the transaction, and gets CONCURRENT_TRANSACTIONS until its markers are written. The wait
 * matters: if a topic is deleted while a marker is written to it, Kafka delays all other markers for 30 s. */
int cf_transaction_abort(struct cf_undo *undo, const char *id, struct kt_err *err)
{
	struct cf_link *link = coordinator_link(undo, "coordinator", id, err);
	int64_t deadline = kc_now_ms() + undo->session->target->profile->timeout;
	json_t *response = NULL;
	int code = KW_ERR_NONE;

	while (link && may_be_open(link, id)) {
		json_decref(response);
		cf_link_ask(
			link, "InitProducerId", CF_LATEST,
			json_pack("{s:s, s:i}", "transactionalId", id, "transactionTimeoutMs", TRANSACTION_TIMEOUT_MS),
			&response, err);
		code = cf_error_code(response);
		if (code != KW_ERR_CONCURRENT_TRANSACTIONS || !cf_retry_until(deadline))
			break;
	}
	if (code && code != KW_ERR_CONCURRENT_TRANSACTIONS) {
		note_error(undo, code);
		kt_fail(err, KT_EPEER, "transaction %s cannot be aborted: %s", id, kw_error_name(code));
	}
	json_decref(response);
	return err->code;
}

static void remove_members(struct cf_link *link, struct cf_retries retries, const char *id)
{
	json_t *modern = try_call(link, KW_API_ConsumerGroupDescribe, retries, json_pack("{s:[s]}", "groupIds", id));
	json_t *member;
	size_t i;

	json_array_foreach (cf_at(modern, "groups[0].members"), i, member)
		json_decref(try_call(link, KW_API_ConsumerGroupHeartbeat, retries,
				     json_pack("{s:s, s:s, s:i}", "groupId", id, "memberId",
					       cf_text(member, "memberId"), "memberEpoch", LEAVE_EPOCH)));
	/* A group with both kinds of members has now become a classic one. */
	json_t *classic = try_call(link, KW_API_DescribeGroups, retries, json_pack("{s:[s]}", "groups", id));

	json_array_foreach (cf_at(classic, "groups[0].members"), i, member)
		json_decref(try_call(link, KW_API_LeaveGroup, retries,
				     json_pack("{s:s, s:s}", "groupId", id, "memberId", cf_text(member, "memberId"))));
	json_decref(classic);
	json_decref(modern);
}

/* Returns whether it is a share group. */
static bool remove_share_members(struct cf_link *link, struct cf_retries retries, const char *id)
{
	json_t *response = try_call(link, KW_API_ShareGroupDescribe, retries, json_pack("{s:[s]}", "groupIds", id)),
	       *member;
	bool found = cf_at(response, "groups[0]") && !cf_error_code(cf_at(response, "groups[0]"));
	size_t i;

	json_array_foreach (cf_at(response, "groups[0].members"), i, member)
		json_decref(try_call(link, KW_API_ShareGroupHeartbeat, retries,
				     json_pack("{s:s, s:s, s:i}", "groupId", id, "memberId",
					       cf_text(member, "memberId"), "memberEpoch", LEAVE_EPOCH)));
	json_decref(response);
	return found;
}

static void delete_configs(struct cf_link *link, struct cf_retries retries, const char *id, json_t *names,
			   struct kt_err *err)
{
	enum { DELETE = 1 };
	json_t *deletions = json_array(), *response = NULL, *name;
	int code;
	size_t i;

	json_array_foreach (names, i, name)
		json_array_append_new(deletions,
				      json_pack("{s:O, s:i, s:n}", "name", name, "configOperation", DELETE, "value"));
	cf_link_call_with(link, KW_API_IncrementalAlterConfigs, retries,
			  json_pack("{s:[{s:i, s:s, s:o}]}", "resources", "resourceType", CF_CONFIG_GROUP,
				    "resourceName", id, "configs", deletions),
			  &response, err);
	code = cf_error_code(cf_at(response, "responses[0]"));
	if (code)
		kt_fail(err, KT_EPEER, "the configs of group %s cannot be deleted: %s", id, kw_error_name(code));
	json_decref(response);
}

/* For a broker that does not describe group configs. It may not know them either, so errors are ignored. */
static void delete_usual_configs(struct cf_link *link, struct cf_retries retries, const char *id)
{
	static const char *const usual[] = {"share.auto.offset.reset",	     "share.delivery.count.limit",
					    "share.heartbeat.interval.ms",   "share.isolation.level",
					    "share.record.lock.duration.ms", "share.session.timeout.ms"};

	for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) {
		json_t *names = json_pack("[s]", usual[i]);

		delete_configs(link, retries, id, names, &(struct kt_err){0});
		json_decref(names);
	}
}

/* Kafka keeps a group's configs when the group is deleted, and before it exists. */
static void remove_configs(struct cf_link *link, struct cf_retries retries, const char *id, struct kt_err *err)
{
	json_t *described = cf_read_configs_with(link, retries, CF_CONFIG_GROUP, id, &(struct kt_err){0});
	json_t *result = cf_at(described, "results[0]"), *names = json_array(), *config;
	size_t i;

	json_array_foreach (json_object_get(result, "configs"), i, config)
		if (cf_integer(config, "configSource", 0) == KW_SOURCE_GROUP)
			json_array_append(names, json_object_get(config, "name"));
	if (json_array_size(names) > 0)
		delete_configs(link, retries, id, names, err);
	else if (!result || (cf_error_code(result) && !cf_is_denial(cf_error_code(result))))
		delete_usual_configs(link, retries, id);
	json_decref(described);
	json_decref(names);
}

int cf_group_delete(struct cf_undo *undo, const char *id, struct kt_err *err)
{
	struct cf_link *link = coordinator_link(undo, "group", id, err);
	bool has_shares = undo->session->target->can[CF_CAN_SHARE_GROUPS].present, is_share;
	struct kt_err config_err = {0};
	json_t *response;
	int code;

	if (!link)
		return err->code;
	/* An error that outlasts one of these requests would outlast each of them. */
	struct cf_retries retries = {.until = cf_resend_deadline(link->timeout)};

	is_share = has_shares && remove_share_members(link, retries, id);
	if (is_share)
		remove_configs(link, retries, id, &config_err);
	else
		remove_members(link, retries, id);
	cf_link_call_with(link, KW_API_DeleteGroups, retries, json_pack("{s:[s]}", "groupsNames", id), &response, err);
	code = cf_error_code(cf_at(response, "results[0]"));
	if (has_shares && !is_share && code == KW_ERR_GROUP_ID_NOT_FOUND)
		remove_configs(link, retries, id, &config_err);
	if (code && code != KW_ERR_GROUP_ID_NOT_FOUND) {
		note_error(undo, code);
		if (code == KW_ERR_NON_EMPTY_GROUP)
			kt_fail(err, KT_EPEER,
				"group %s cannot be deleted: %s; run `%s` after its members have timed out", id,
				kw_error_name(code), undo->session->target->profile->cleanup);
		else
			kt_fail(err, KT_EPEER, "group %s cannot be deleted: %s", id, kw_error_name(code));
	}
	if (config_err.code)
		kt_fail(err, config_err.code, "%s", config_err.text);
	json_decref(response);
	return err->code;
}
