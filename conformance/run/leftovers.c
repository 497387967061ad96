#include "conformance/run/leftovers.h"

#include "conformance/base/run_name.h"

static const struct listing {
	int api;
	const char *request, *names;
} listings[CF_LEFTOVER_KINDS] = {
	[CF_LEFT_TRANSACTION] = {KW_API_ListTransactions, "{\"stateFilters\": [\"Ongoing\"]}",
				 "transactionStates.transactionalId"},
	[CF_LEFT_GROUP] = {KW_API_ListGroups, "{}", "groups.groupId"},
	[CF_LEFT_TOPIC] = {KW_API_Metadata, "{\"topics\": null}", "topics.name"},
};

static void list(struct cf_link *link, const struct listing *listing, const char *prefix, json_t *found,
		 struct kt_err *err)
{
	const char *api = kw_api_name(listing->api);
	json_t *response, *names, *name;
	struct kt_err why = {0};
	size_t i;

	/* No retries: another user's offline partition is a retriable error in Metadata. */
	if (cf_link_ask(link, api, CF_LATEST, json_loads(listing->request, 0, NULL), &response, &why) &&
	    why.code != KT_EABSENT)
		kt_fail(err, why.code, "%s: %s", api, why.text);
	if (cf_error_code(response))
		kt_fail(err, KT_EPEER, "%s returned %s", api, kw_error_name(cf_error_code(response)));
	names = cf_collect(response, listing->names);
	json_array_foreach (names, i, name)
		if (json_is_string(name) && cf_created_by_run(json_string_value(name), prefix))
			cf_append_unique(found, json_incref(name));
	json_decref(names);
	json_decref(response);
	cf_link_close(link);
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
	/* Each broker lists only what it coordinates. */
	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		if (cf_node_address(broker, link.host, &link.port, err) == 0)
			list(&link, &listings[kind], prefix, found, err);
	return found;
}
