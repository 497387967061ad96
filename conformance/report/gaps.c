#include "conformance/report/gaps.h"

#include <string.h>

#include "conformance/report/impact.h"

/* APIs that a workflow uses, although a broker offers it without them. */
static const struct extra {
	const char *workflow, *api;
	enum cf_rating rating;
	const char *client; /* NULL for all */
	const char *consequence;
} extras[] = {
	{"produce", "InitProducerId", CF_FAILS, "Java", "a producer needs enable.idempotence=false"},
	{"consume", "FindCoordinator", CF_FAILS, "librdkafka", "a consumer with a group.id gets an error"},
	{"consumer-group", "LeaveGroup", CF_LIMITED, NULL,
	 "a closed consumer keeps its partitions until its session expires"},
	{"topic-admin", "CreatePartitions", CF_LIMITED, NULL, "partitions cannot be added"},
	{"topic-admin", "DeleteRecords", CF_LIMITED, NULL, "records cannot be deleted"},
	{"group-admin", "DeleteGroups", CF_LIMITED, NULL, "groups cannot be deleted"},
	{"group-admin", "OffsetDelete", CF_LIMITED, NULL, "committed offsets cannot be deleted"},
};

static void add_take(json_t *gaps, const char *api, enum cf_rating rating, json_t *consequence, json_t *clients)
{
	json_array_append_new(gaps, json_pack("{s:s, s:s, s:o, s:o}", "lacks", api, "grade", cf_rating_words[rating],
					      "consequence", consequence, "clients", clients));
}

static void check_versions(json_t *gaps, const char *api, enum cf_rating rating, json_t *apis)
{
	json_int_t oldest = json_integer_value(json_array_get(json_object_get(apis, api), 0));
	json_t *clients = cf_clients_before(api, oldest);

	if (json_array_size(clients) > 0)
		add_take(gaps, api, rating,
			 json_sprintf("the broker requires %s v%lld, which the client cannot send", api, oldest),
			 json_incref(clients));
	json_decref(clients);
}

json_t *cf_gaps_of(const struct cf_workflow *workflow, json_t *apis)
{
	json_t *gaps = json_array();

	for (const char *const *api = workflow->apis; *api; api++)
		check_versions(gaps, *api, CF_FAILS, apis);
	for (const struct extra *extra = extras; extra < extras + sizeof extras / sizeof *extras; extra++) {
		json_t *newest = json_array_get(json_object_get(apis, extra->api), 1);

		if (strcmp(extra->workflow, workflow->name) != 0)
			continue;
		if (newest && json_integer_value(newest) >= 0)
			check_versions(gaps, extra->api, extra->rating, apis);
		else
			add_take(gaps, extra->api, extra->rating,
				 json_sprintf("without %s, %s", extra->api, extra->consequence),
				 json_pack("[s*]", extra->client));
	}
	return gaps;
}
