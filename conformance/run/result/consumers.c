#include "conformance/run/result/consumers.h"

#include <string.h>

#include "conformance/base/member.h"
#include "conformance/run/result/row_view.h"

static const char *const words[CF_CONSUMER_OUTCOMES] = {"untested", "reads", "skips", "stops"};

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

static int count_clients(json_t *owner, enum cf_consumer_outcome outcome)
{
	const char *client;
	json_t *entry;
	int count = 0;

	json_object_foreach (json_object_get(owner, CF_CONSUMERS), client, entry)
		count += cf_consumer_outcome(entry) == outcome;
	return count;
}

int cf_consumers_stopped(json_t *owner)
{
	return count_clients(owner, CF_CONSUMER_STOPS);
}

int cf_consumers_harm(json_t *owner)
{
	enum { STOP_WEIGHT = 3 }; /* more than all clients that skip */

	return STOP_WEIGHT * cf_consumers_stopped(owner) + count_clients(owner, CF_CONSUMER_SKIPS);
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

json_t *cf_row_consumers(json_t *row)
{
	json_t *owner = json_object_get(row, CF_CONSUMERS) ? row : cf_row_difference(row);

	return json_object_get(owner, CF_CONSUMERS) ? owner : NULL;
}

json_t *cf_row_worst_batch(json_t *row)
{
	json_t *got = json_object_get(cf_row_decisive_step(row), "got"), *worst = NULL, *batch;
	const char *check = *cf_text(row, "field") ? cf_text(row, "field") : cf_text(got, "missingCheck");
	size_t i;

	json_array_foreach (cf_row_consumers(row) ? json_object_get(got, CF_ACCEPTED_BATCHES) : NULL, i, batch)
		if (strcmp(cf_text(batch, "check"), check) == 0 &&
		    (!worst || cf_consumers_harm(batch) > cf_consumers_harm(worst)))
			worst = batch;
	return worst ? worst : cf_row_consumers(row);
}

const char *cf_row_rejected_thing(json_t *row)
{
	static const char start[] = "Produce rejects ";
	const char *title = cf_text(row, "title");

	return strncmp(title, start, strlen(start)) == 0 ? title + strlen(start) : NULL;
}
