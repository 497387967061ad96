#include "conformance/diff/mutation.h"

#include <stdio.h>
#include <string.h>

#include "conformance/diff/maker.h"

const struct cf_diff_topic cf_diff_topics[] = {
#define CF_X(kind, configs) {#kind, configs},
	CF_DIFF_TOPICS(CF_X)
#undef CF_X
	{0},
};

json_t *cf_diff_configs(const char *kind)
{
	char text[256] = "{}";

	for (const struct cf_diff_topic *topic = cf_diff_topics; topic->kind; topic++)
		if (strcmp(topic->kind, kind) == 0)
			snprintf(text, sizeof text, "%s", topic->configs);
	for (char *p = text; *p; p++)
		if (*p == '\'')
			*p = '"';
	return json_loads(text, 0, NULL);
}

/* Messages of magic 0 and 1: their own members. */
static json_t *legacy_set(struct cf_maker *make)
{
	json_t *value = cf_some_bytes(make), *set;
	int magic = cf_roll(make->dice, 2);

	set = json_pack("{s:i, s:[{s:s, s:o}]}", "magic", magic, "records", "key", "k", "value", value);
	if (cf_rarely(make->dice, 3))
		json_object_set_new(set, "codec", json_string("gzip"));
	return set;
}

static json_t *some_batches(struct cf_maker *make)
{
	json_t *batches = json_array();

	/* Kafka never answers null records; its patience with it costs time. */
	if (cf_rarely(make->dice, 500)) {
		json_decref(batches);
		return json_null();
	}
	if (cf_rarely(make->dice, 60))
		return batches;
	if (cf_rarely(make->dice, 40)) {
		json_array_append_new(batches, legacy_set(make));
		return batches;
	}
	if (cf_rarely(make->dice, 60))
		json_array_append_new(batches, json_pack("{s:{s:s}}", "raw", "hex",
							 "0000000000000000000000100000000002ffffffff"));
	else
		json_array_append_new(batches, cf_some_batch(make));
	if (cf_rarely(make->dice, 25))
		json_array_append_new(batches, cf_some_batch(make));
	return batches;
}

json_t *cf_mutation(struct cf_dice *dice, int64_t now_ms, bool old)
{
	static const int versions[] = {3, 4, 5, 6, 7, 8, 9, 9, 10, 11, 12, 12, 13};
	static const int old_versions[] = {0, 1, 2, 2};
	static const int all_acks[] = {-1, -1, -1, -1, -1, -1, 1, 1, 1, 0};
	struct cf_maker make = {dice, now_ms};
	json_t *partitions = json_array();
	int n = cf_rarely(dice, 10) ? 2 + cf_roll(dice, CF_DIFF_PARTITIONS - 1) : 1;
	int acks = cf_rarely(dice, 60) ? 2 + cf_roll(dice, 3) : CF_PICK(dice, all_acks);
	int version = CF_PICK(dice, versions);

	old = old && cf_rarely(dice, 2);
	if (old)
		version = CF_PICK(dice, old_versions);
	for (int i = 0; i < n; i++)
		json_array_append_new(partitions, json_pack("{s:i, s:o}", "index", i, "batches",
							    old ? cf_old_batches(&make) : some_batches(&make)));
	return json_pack("{s:s, s:i, s:i, s:o}", "topic",
			 cf_diff_topics[cf_rarely(dice, 2) ? 0 : cf_roll(dice, CF_DIFF_NTOPICS)].kind, "version",
			 version, "acks", acks, "partitions", partitions);
}
