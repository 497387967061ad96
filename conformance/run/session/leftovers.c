#include "conformance/run/session/leftovers.h"

#include <string.h>

#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/acls.h"
#include "conformance/target/broken.h"
#include "lib/text/base64.h"

enum { NAME_SIZE = 256, DELETE_TIMEOUT_MS = 10000 };

static const struct listing {
	int api;
	const char *request, *names;
} listings[CF_LEFTOVER_KINDS] = {
	[CF_LEFT_TRANSACTION] = {KW_API_ListTransactions, "{\"stateFilters\": [\"Ongoing\"]}",
				 "transactionStates.transactionalId"},
	[CF_LEFT_GROUP] = {KW_API_ListGroups, "{}", "groups.groupId"},
	[CF_LEFT_TOPIC] = {KW_API_Metadata, "{\"topics\": null}", "topics.name"},
};

/* A group can have configs before it exists and after it is deleted. 32 is the resource type of groups. */
static const struct listing configured_groups = {KW_API_ListConfigResources, "{\"resourceTypes\": [32]}",
						 "configResources.resourceName"};

const char *cf_leftover_text(json_t *name, char *buf, size_t size)
{
	const char *hex = cf_text(name, "hex");
	long length = kt_hex_decode(hex, strnlen(hex, 2 * (size - 1)), (uint8_t *)buf);

	buf[length > 0 ? length : 0] = '\0';
	if (json_is_string(name))
		snprintf(buf, size, "%s", json_string_value(name));
	return buf;
}

/* The empty topic name is the only one that cases send and that cannot carry a prefix. No client can use it. */
static bool is_leftover(const struct listing *listing, json_t *name, const char *prefix)
{
	char text[NAME_SIZE];
	struct kc_run_id id;

	if (listing->api != KW_API_Metadata)
		return json_is_string(name) && kc_leftover_id_of(json_string_value(name), prefix, &id);
	return (json_is_string(name) && json_string_length(name) == 0) ||
	       kc_leftover_id_of(cf_leftover_text(name, text, sizeof text), prefix, &id);
}

/* No retries: another user's offline partition is a retriable error in Metadata. */
static json_t *ask(struct cf_link *link, const struct listing *listing, struct kt_err *err)
{
	int version = cf_link_open(link, err) ? -1 : cf_link_version(link, listing->api, CF_LATEST, -1, err);
	bool empty_means_all = listing->api == KW_API_Metadata && version == 0;
	json_t *response = NULL;

	if (version >= 0)
		cf_link_ask(link, kw_api_name(listing->api), version,
			    json_loads(empty_means_all ? "{\"topics\": []}" : listing->request, 0, NULL), &response,
			    err);
	return response;
}

static void list(struct cf_link *link, const struct listing *listing, const char *prefix, json_t *found,
		 struct kt_err *err)
{
	const char *api = kw_api_name(listing->api);
	struct kt_err why = {0};
	json_t *response = ask(link, listing, &why), *names, *name;
	size_t i;

	if (why.code && why.code != KT_EABSENT)
		kt_fail(err, why.code, "%s: %s", api, why.text);
	if (cf_error_code(response))
		kt_fail(err, KT_EPEER, "%s returned %s", api, kw_error_name(cf_error_code(response)));
	names = cf_collect(response, listing->names);
	json_array_foreach (names, i, name)
		if (is_leftover(listing, name, prefix))
			cf_append_unique(found, json_incref(name));
	json_decref(names);
	json_decref(response);
	cf_link_close(link);
}

json_t *cf_topics_list(const struct cf_target *target)
{
	const struct listing *listing = &listings[CF_LEFT_TOPIC];
	struct cf_link link = cf_target_broker(target);
	json_t *response = ask(&link, listing, &(struct kt_err){0});
	json_t *names = response ? cf_collect(response, listing->names) : NULL;

	json_decref(response);
	cf_link_close(&link);
	return names;
}

json_t *cf_leftovers_find(const struct cf_target *target, enum cf_leftover kind, struct kt_err *err)
{
	const char *prefix = target->profile->topicPrefix;
	struct cf_link link = cf_target_broker(target);
	json_t *found = json_array(), *broker;
	size_t i;

	if (kind == CF_LEFT_TOPIC) {
		list(&link, &listings[kind], prefix, found, err);
		return found;
	}
	/* Errors are ignored, because this needs an ACL on the cluster that a run does not need. */
	if (kind == CF_LEFT_GROUP && target->can[CF_CAN_SHARE_GROUPS].present)
		list(&link, &configured_groups, prefix, found, &(struct kt_err){0});
	/* Each broker lists only what it coordinates. */
	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		if (cf_node_address(broker, link.host, &link.port, err) == 0)
			list(&link, &listings[kind], prefix, found, err);
	return found;
}

/* Closes the link. Returns the response, or NULL with `err`. */
static json_t *delete_topic_at(struct cf_link link, struct cf_retries retries, json_t *name, struct kt_err *err)
{
	json_t *response;

	/* Each version has only one of the two lists. */
	cf_link_call_with(&link, KW_API_DeleteTopics, retries,
			  json_pack("{s:[O], s:[{s:O}], s:i}", "topicNames", name, "topics", "name", name, "timeoutMs",
				    DELETE_TIMEOUT_MS),
			  &response, err);
	cf_link_close(&link);
	return response;
}

int cf_leftover_delete_topic(const struct cf_target *target, json_t *name, struct kt_err *err)
{
	char text[NAME_SIZE], why[400], controller[32];
	struct kt_err failure = {0};
	json_t *response, *topic;

	response = delete_topic_at(cf_target_broker(target), (struct cf_retries){.seeks_controller = true}, name,
				   &failure);
	if (cf_error_code(cf_at(response, "responses[0]")) == KW_ERR_NOT_CONTROLLER) {
		json_decref(response);
		snprintf(controller, sizeof controller, "%lld", cf_integer(target->metadata, "controllerId", -1));
		response = delete_topic_at(cf_target_node(target, controller), (struct cf_retries){0}, name, &failure);
	}
	topic = cf_at(response, "responses[0]");
	if (cf_error_code(topic) && cf_error_code(topic) != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION)
		kt_fail(&failure, KT_EPEER, "%s", cf_error_text(topic, why, sizeof why));
	if (failure.code)
		kt_fail(err, failure.code, "topic %s cannot be deleted: %s", cf_leftover_text(name, text, sizeof text),
			failure.text);
	json_decref(response);
	return failure.code;
}

static bool is_swept(const struct cf_target *target, json_t *name, const char *run_name)
{
	char text[NAME_SIZE];

	return !*cf_leftover_text(name, text, sizeof text) ||
	       kc_has_run_name(text, target->profile->topicPrefix, run_name);
}

bool cf_leftovers_sweep(const struct cf_target *target, const char *run_name, struct kt_err *err)
{
	struct kt_err unlisted = {0}, first = {0};
	json_t *names = target->keeps_topics ? NULL : cf_leftovers_find(target, CF_LEFT_TOPIC, &unlisted), *name;
	size_t left = 0, i;

	cf_acls_sweep(target, run_name, err);
	cf_cleanup_renew(target->limits);
	json_array_foreach (names, i, name) {
		int64_t start = kc_now_ms();

		if (!is_swept(target, name, run_name))
			continue;
		bool is_futile = cf_cleanup_is_futile(target->limits, CF_CLEAN_TOPIC);
		bool has_failed = is_futile || cf_leftover_delete_topic(target, name, &first) != KT_OK;

		left += has_failed;
		cf_cleanup_note(target->limits, CF_CLEAN_TOPIC, start, has_failed);
	}
	if (left > 1)
		kt_fail(err, first.code, "%zu topics are left, which `%s --dry-run` lists: %s", left,
			target->profile->cleanup, first.text);
	else if (left > 0)
		kt_fail(err, first.code, "%s", first.text);
	else if (unlisted.code && target->limits && target->limits->kept_topics > 0)
		kt_fail(err, unlisted.code, "%d topics may be left, which `%s --dry-run` lists: %s",
			target->limits->kept_topics, target->profile->cleanup, unlisted.text);
	json_decref(names);
	if (target->limits && (target->keeps_topics || err->code))
		target->limits->has_leftovers = true;
	return !target->keeps_topics && !unlisted.code && !err->code;
}
