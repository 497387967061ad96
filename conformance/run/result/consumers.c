#include "conformance/run/result/consumers.h"

#include <string.h>

#include "conformance/base/member.h"

static const char *const words[CF_CONSUMER_OUTCOMES] = {"untested", "reads", "stops"};

void cf_consumers_set(json_t *owner, const char *client, enum cf_consumer_outcome outcome, const char *error)
{
	json_object_set_new(
		cf_object_member(owner, CF_CONSUMERS), client,
		json_pack("{s:s, s:o*}", "outcome", words[outcome], "error", *error ? cf_clean_json(error) : NULL));
}

enum cf_consumer_outcome cf_consumer_outcome(json_t *entry)
{
	for (enum cf_consumer_outcome outcome = 0; outcome < CF_CONSUMER_OUTCOMES; outcome++)
		if (strcmp(cf_text(entry, "outcome"), words[outcome]) == 0)
			return outcome;
	return CF_CONSUMER_UNTESTED;
}

int cf_consumers_count(json_t *owner, enum cf_consumer_outcome outcome)
{
	const char *client;
	json_t *entry;
	int count = 0;

	json_object_foreach (json_object_get(owner, CF_CONSUMERS), client, entry)
		count += cf_consumer_outcome(entry) == outcome;
	return count;
}

bool cf_consumers_merge(json_t *owner, json_t *other)
{
	bool has_changed = false;
	const char *client;
	json_t *entry;

	json_object_foreach (json_object_get(other, CF_CONSUMERS), client, entry) {
		json_t *all = cf_object_member(owner, CF_CONSUMERS), *own = json_object_get(all, client);

		if (own && cf_consumer_outcome(own) >= cf_consumer_outcome(entry))
			continue;
		json_object_set_new(all, client, json_copy(entry));
		has_changed = true;
	}
	return has_changed;
}
