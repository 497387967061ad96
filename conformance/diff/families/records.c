#include "conformance/diff/families/records.h"

#include "conformance/base/vars.h"

enum { FIRST_WITH_ZSTD = 7, FIRST_WITH_ALL_TOPICS = 2, FIRST_WITH_STABLE = 7, FIRST_WITH_GROUPS = 8 };
enum { FIRST_WITH_MEMBER = 9 };

struct cf_ask cf_to_leader(const char *actor, int api, int version)
{
	return (struct cf_ask){.actor = actor, .api = api, .version = version, .topic = "$topic"};
}

long long cf_draw_time(struct cf_sequence *seq)
{
	return 1700000000000LL + 10LL * cf_draw(seq, 20);
}

static json_t *draw_record(struct cf_sequence *seq, bool first)
{
	int key = cf_draw(seq, 4), value = cf_draw(seq, 1000), delta = 10 * (cf_draw(seq, 11) - 5);
	json_t *record = cf_json("{'key': 'k%d', 'value': 'v%d'}", key, value);

	if (first ? cf_invalid(seq, 4) : cf_unusual(seq, 2))
		cf_add(record, "", cf_json("{'timestampDelta': %d}", delta));
	if (cf_unusual(seq, 8))
		cf_add(record, "", cf_json(value % 2 ? "{'value': null}" : "{'value': ''}"));
	if (cf_unusual(seq, 8))
		cf_add(record, "",
		       cf_json("{'headers': [{'key': 'h', 'value': '%d'}, {'key': 'h', 'value': null}]}", key));
	return record;
}

json_t *cf_draw_batch(struct cf_sequence *seq, int version)
{
	static const char *const codecs[] = {"gzip", "snappy", "lz4", "zstd"};
	json_t *batch = cf_json("{'baseTimestamp': %lld, 'records': []}", cf_draw_time(seq));
	const char *codec = codecs[cf_draw(seq, version >= FIRST_WITH_ZSTD ? 4 : 3)];
	int more = 1 + cf_draw(seq, 3), repeat = 5 + cf_draw(seq, 60);

	if (cf_unusual(seq, 4))
		cf_add(batch, "", cf_json("{'codec': '%s'}", codec));
	cf_add(batch, "records", draw_record(seq, true));
	if (cf_unusual(seq, 10))
		cf_add(batch, "records[0]", cf_json("{'repeat': %d}", repeat));
	for (more = cf_unusual(seq, 2) ? more : 0; more > 0; more--)
		cf_add(batch, "records", draw_record(seq, false));
	return batch;
}

int cf_batch_count(json_t *batch)
{
	return (int)json_array_size(json_object_get(batch, "records")) - 1 +
	       (int)cf_integer(cf_at(batch, "records[0]"), "repeat", 1);
}

json_t *cf_partition_data(int partition, json_t *batch)
{
	return json_pack("{s:i, s:{s:[o]}}", "index", partition, "records", "batches", batch);
}

json_t *cf_draw_commits(struct cf_sequence *seq)
{
	json_t *topics = cf_json("[{'name': '$topic', 'partitions': []}]");
	int first = cf_draw(seq, 2), n = cf_unusual(seq, 3) ? 2 : 1;

	for (int i = 0; i < n; i++) {
		int offset = cf_draw(seq, 6), tag = cf_draw(seq, 100);
		json_t *commit = cf_json("{'partitionIndex': %d, 'committedOffset': %d, 'committedMetadata': ''}",
					 cf_invalid(seq, 25) ? CF_UNKNOWN_PARTITION + i : (first + i) % 2, offset);

		if (cf_unusual(seq, 3))
			cf_add(commit, "", cf_json("{'committedMetadata': 'm%d'}", tag));
		if (cf_unusual(seq, 12))
			cf_add(commit, "", cf_json("{'committedMetadata': null}"));
		if (cf_unusual(seq, 3))
			cf_add(commit, "", cf_json("{'committedLeaderEpoch': %d}", cf_invalid(seq, 2) ? tag % 3 : 0));
		if (cf_unusual(seq, 12))
			cf_add(commit, "", cf_json("{'committedOffset': %lld}", (1LL << 33) + offset));
		if (cf_invalid(seq, 30))
			json_object_set_new(commit, "committedMetadata", json_sprintf("%05000d", tag));
		cf_add(topics, "[0].partitions", commit);
	}
	return topics;
}

void cf_fetch_offsets(struct cf_sequence *seq, const char *group, const char *member)
{
	int version = cf_version(seq, KW_API_OffsetFetch, 1, CF_NEWEST), partition = cf_draw(seq, 2);
	json_t *body = cf_json("{'groupId': '%s', 'topics': [{'name': '$topic', 'partitionIndexes': [0, 1]}]}", group);

	if (cf_unusual(seq, 5))
		json_object_set_new(cf_at(body, "topics[0]"), "partitionIndexes", cf_json("[%d]", partition));
	if (cf_unusual(seq, 4) && version >= FIRST_WITH_ALL_TOPICS)
		json_object_set_new(body, "topics", json_null());
	if (member && version >= FIRST_WITH_MEMBER)
		cf_add(body, "", cf_json("{%s}", member));
	if (version >= FIRST_WITH_GROUPS)
		body = json_pack("{s:[o]}", "groups", body);
	if (cf_unusual(seq, 2) && version >= FIRST_WITH_STABLE)
		json_object_set_new(body, "requireStable", json_true());
	cf_ask(seq, (struct cf_ask){.api = KW_API_OffsetFetch, .version = version, .group = group}, body);
}
