/* What one Fetch returns depends on timing, so responses are not compared as a whole. Each recorded record must be at
 * its translated offset on the target, and the replay fetches until it has seen them all. Records that no request of
 * the capture wrote are written first. The ledger judges the records beyond the recorded ones. Every Fetch is a full
 * one without a session, because a session's state depends on timing too, and usually predates the capture. */
#include "conformance/replay/fetch.h"

#include <inttypes.h>
#include <stdlib.h>

#include "conformance/replay/partitions.h"
#include "conformance/replay/producers.h"
#include "conformance/replay/times.h"
#include "lib/client/aborted.h"
#include "lib/text/array.h"
#include "lib/wire/record_time.h"
#include "lib/wire/set.h"

enum { BATCH_MAGIC = 2, READ_UNCOMMITTED = 0, NO_SESSION = -1 };
enum { SEED_BYTES = 256 << 10, DEFAULT_PARTITION_BYTES = 1 << 20 };

struct record {
	int64_t offset;
	size_t digest; /* its index */
	bool is_aborted, is_uncommitted;
};

struct records {
	struct record *v;
	size_t n, cap;
	struct cf_digests digests;
	bool is_corrupt; /* a batch after these cannot be read */
};

/* One partition of the request. */
struct read {
	json_t *request;
	struct cf_replay_partition *partition;
	struct records wanted;
	size_t seen; /* of them */
	bool has_advanced;
};

struct fetch {
	struct cf_table reads; /* by the key of the partition's result */
};

/* ---- reading records ---- */

/* Fetched records that the target lacks, on their way there. */
struct seeds {
	struct cf_replay *replay;
	struct cf_replay_step *step;
	const struct cf_record_set *set;
	struct cf_replay_partition *partition;
	struct kw_buf bytes;
	size_t first; /* of the records that were read */
};

struct reader {
	struct records *records;
	int64_t from;
	bool is_aborted, is_uncommitted;
	const struct cf_replay *replay; /* NULL for recorded records */
	struct seeds *seeds;		/* or NULL */
	int32_t nseeds;
};

/* Writes the seeds, which are the last records that were read. */
static void flush_seeds(struct reader *reader)
{
	struct seeds *seeds = reader->seeds;
	int64_t offset = -1;

	if (reader->nseeds > 0 && cf_step_goes_on(seeds->step)) {
		cf_replay_assume(seeds->replay, "topic %s has the records that were fetched from it",
				 seeds->set->topic);
		offset = cf_partition_write(seeds->replay, seeds->step, seeds->set, NULL, kw_batch_spec_default,
					    (struct kw_slice){seeds->bytes.p, seeds->bytes.n}, reader->nseeds);
	}
	for (int32_t i = 0; offset >= 0 && i < reader->nseeds; i++)
		cf_offsets_add(seeds->partition,
			       (struct cf_offset_run){reader->records->v[seeds->first + (size_t)i].offset, offset + i,
						      1, true});
	if (seeds)
		kw_buf_clear(&seeds->bytes);
	reader->nseeds = 0;
}

static void seed(struct reader *reader, const struct kw_item *item)
{
	struct seeds *seeds = reader->seeds;
	bool is_missing = !cf_offsets_find(seeds->partition, item->offset);

	if (!is_missing || seeds->bytes.n + item->size > SEED_BYTES)
		flush_seeds(reader);
	if (!is_missing)
		return;
	if (reader->nseeds == 0)
		seeds->first = reader->records->n;
	kw_record_put(&seeds->bytes, &(struct kw_record){.offsetDelta = reader->nseeds++,
							 .key = item->key,
							 .value = item->value,
							 .nheaders = item->nheaders,
							 .headers = item->headers});
}

static int read_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct reader *reader = arg;
	struct records *records = reader->records;

	(void)index;
	if (item->offset < reader->from)
		return 0;
	if (kw_item_check(item, NULL) || !KT_RESERVE(records->v, records->cap, records->n + 1) ||
	    !cf_digests_add(&records->digests, item))
		return KT_ECORRUPT;
	if (reader->seeds)
		seed(reader, item);
	records->v[records->n++] =
		(struct record){item->offset, records->digests.n - 1, reader->is_aborted, reader->is_uncommitted};
	return 0;
}

static void records_fini(struct records *records)
{
	free(records->v);
	cf_digests_fini(&records->digests);
}

static void read_set(struct reader *reader, const struct cf_record_set *set)
{
	struct kw_set entries = {.p = set->bytes.p, .n = set->bytes.n};
	bool *is_corrupt = &reader->records->is_corrupt;
	struct kw_entry entry;
	enum kw_walk why;
	int code = 0;

	while (!*is_corrupt && (code = kw_set_next(&entries, &entry, NULL)) > 0) {
		struct kw_batch batch = {0};

		if (entry.magic == BATCH_MAGIC)
			kw_batch_parse(entry.p, entry.size, &batch, NULL);
		reader->is_aborted = kc_is_aborted(set->decoded, &batch);
		reader->is_uncommitted = reader->replay && cf_batch_is_uncommitted(reader->replay, set, &batch);
		if (batch.attributes & KW_A_CONTROL)
			kc_end_aborted(set->decoded, &batch);
		*is_corrupt =
			kw_entry_check(&entry, NULL) || (!(batch.attributes & KW_A_CONTROL) &&
							 kw_entry_walk(&entry, NULL, read_record, reader, &why, NULL));
	}
	*is_corrupt |= code == KT_ECORRUPT;
	flush_seeds(reader);
}

/* ---- the request ---- */

static struct read *read_of(struct fetch *fetch, const char *topic, int32_t partition)
{
	return CF_TABLE_GET(&fetch->reads, struct read, "%s-%d", topic, (int)partition);
}

/* A session's response has partitions that its request omits. */
static json_t *add_partition(json_t *body, const struct cf_record_set *set, json_t *names)
{
	json_t *partition = json_pack("{s:i, s:i, s:i}", "partition", (int)set->partition, "fetchOffset", 0,
				      "partitionMaxBytes", DEFAULT_PARTITION_BYTES);
	json_t *topics = cf_array_member(body, "topics"), *topic = NULL;
	size_t i;

	json_array_foreach (topics, i, topic)
		if (strcmp(cf_topic_of(topic, names), set->topic) == 0)
			break;
	if (i == json_array_size(topics)) {
		topic = json_copy(set->topic_json);
		json_object_del(topic, "partitions");
		json_array_append_new(topics, topic);
	}
	json_array_append_new(cf_array_member(topic, "partitions"), partition);
	return partition;
}

/* Keeps the records that are on the target. */
static void drop_unmapped(struct cf_replay_step *step, struct read *read, const struct cf_record_set *set)
{
	size_t n = 0;

	for (size_t i = 0; i < read->wanted.n; i++)
		if (cf_offsets_find(read->partition, read->wanted.v[i].offset))
			read->wanted.v[n++] = read->wanted.v[i];
	if (n < read->wanted.n)
		cf_step_conclude(step, read->partition->has_unplaced ? CF_STEP_NOT_COMPARED : CF_STEP_NOT_CHECKED,
				 "some fetched records of topic %s were not compared, because %s", set->topic,
				 read->partition->has_unplaced ? "a write has no recorded offset, as with acks=0"
							       : "the replay adds no records to a topic that existed");
	read->wanted.n = n;
}

static void plan_records(struct cf_replay *replay, struct cf_replay_step *step, struct fetch *fetch,
			 const struct cf_record_set *set)
{
	struct read *read = read_of(fetch, set->topic, set->partition);
	struct seeds seeds = {replay, step, set, cf_replay_partition(replay, set->topic, set->partition), {0}, 0};
	struct reader reader = {.records = &read->wanted, .from = cf_integer(read->request, "fetchOffset", 0)};

	if (!cf_replay_open_topic(replay, step, set->topic))
		return;
	if (!read->request)
		read->request = add_partition(step->request.body, set, replay->names);
	read->partition = seeds.partition;
	if (cf_sandbox_owns(replay->sandbox, set->topic) && !read->partition->has_unplaced)
		reader.seeds = &seeds;
	read_set(&reader, set);
	kw_buf_fini(&seeds.bytes);
	drop_unmapped(step, read, set);
	if (read->wanted.is_corrupt)
		cf_step_conclude(
			step, CF_STEP_NOT_CHECKED,
			"a fetched batch of topic %s is corrupt, and cannot be written to the target; save it with "
			"`conformance inspect CAPTURE --to-incident FILE`",
			set->topic);
}

static void set_integer(json_t *object, const char *name, json_int_t value)
{
	if (json_object_get(object, name))
		json_object_set_new(object, name, json_integer(value));
}

static void aim(struct read *read)
{
	int64_t recorded = read->seen < read->wanted.n ? read->wanted.v[read->seen].offset
						       : cf_integer(read->request, "fetchOffset", 0);
	int64_t target = cf_offsets_translate(read->partition, recorded);

	set_integer(read->request, "fetchOffset", target >= 0 ? target : read->partition->end);
}

/* Also forgets the recorded results of the partitions that are not fetched. */
static void plan(struct cf_replay *replay, struct cf_replay_step *step, struct fetch *fetch)
{
	json_t *body = step->request.body, *topic, *partition, *result;
	const char *key;
	size_t i, k;
	void *next;

	json_array_foreach (json_object_get(body, "topics"), i, topic) {
		const char *name = cf_topic_of(topic, replay->names);

		json_array_foreach (json_object_get(topic, "partitions"), k, partition) {
			*read_of(fetch, name, cf_partition_index(partition)) = (struct read){
				.request = partition,
				.partition = cf_replay_partition(replay, name, cf_partition_index(partition))};
			set_integer(partition, "currentLeaderEpoch", -1);
			set_integer(partition, "lastFetchedEpoch", -1);
		}
	}
	for (const struct cf_record_set *set = step->wanted.sets; set < step->wanted.sets + step->wanted.nsets; set++)
		if (set->bytes.n > 0 && !cf_error_code(set->json))
			plan_records(replay, step, fetch, set);
	for (i = 0; i < fetch->reads.n; i++)
		if (((struct read *)fetch->reads.v[i].value)->partition)
			aim(fetch->reads.v[i].value);
	json_object_foreach_safe (step->wanted.results, next, key, result)
		if (*key && !cf_result_code(result) && !CF_TABLE_GET(&fetch->reads, struct read, "%s", key)->request)
			json_object_del(step->wanted.results, key);
	if (cf_integer(body, "sessionEpoch", NO_SESSION) != NO_SESSION)
		cf_step_conclude(step, CF_STEP_PARTIAL,
				 "fetch sessions are not tested; each Fetch is sent without one");
	set_integer(body, "maxWaitMs", 0);
	set_integer(body, "sessionId", 0);
	set_integer(body, "sessionEpoch", NO_SESSION);
	json_object_del(body, "forgottenTopicsData");
	json_object_del(body, "rackId");
}

/* ---- the response ---- */

static void report_record(struct cf_replay_call *call, const struct cf_record_set *set, struct read *read,
			  const char *problem)
{
	int64_t recorded = read->wanted.v[read->seen].offset;

	cf_step_conclude(call->step, CF_STEP_DIFFERENT,
			 "Fetch: a record %s: offset %" PRId64 " of %s-%d, which is offset %" PRId64 " on the target",
			 problem, recorded, set->topic, (int)set->partition,
			 cf_offsets_translate(read->partition, recorded));
	read->seen = read->wanted.n;
}

static void compare_records(struct cf_replay_call *call, const struct cf_record_set *set, struct read *read,
			    const struct records *got)
{
	bool compares_outcomes =
		cf_integer(call->body, "isolationLevel", 0) != READ_UNCOMMITTED && !call->replay->has_guessed_outcome;

	for (size_t i = 0; i < got->n && read->seen < read->wanted.n; i++) {
		const struct record *wanted = &read->wanted.v[read->seen];
		const struct cf_offset_run *run = cf_offsets_find(read->partition, wanted->offset);
		int64_t offset = cf_offsets_translate(read->partition, wanted->offset);

		if (i > 0 && got->v[i].offset <= got->v[i - 1].offset)
			report_record(call, set, read, "follows a repeated offset");
		else if (i > 0 && offset <= got->v[i - 1].offset)
			return; /* it was written before the last one, and needs another Fetch */
		else if (got->v[i].offset < offset)
			continue;
		else if (got->v[i].offset > offset)
			report_record(call, set, read, "is missing");
		else if (cf_digests_differ(&read->wanted.digests, wanted->digest, &got->digests, got->v[i].digest,
					   false))
			report_record(call, set, read, "has another key, value or header");
		else if (compares_outcomes && !run->is_seeded && got->v[i].is_aborted != wanted->is_aborted)
			report_record(call, set, read, wanted->is_aborted ? "is no longer aborted" : "is now aborted");
		else
			read->seen++;
		if (wanted->is_aborted && (run->is_seeded || !compares_outcomes))
			cf_step_conclude(
				call->step, CF_STEP_PARTIAL,
				"whether a fetched record is aborted is not compared, because the capture lacks "
				"requests of its transaction");
		read->has_advanced = call->replay->report.has_compared_data = true;
	}
	if (got->is_corrupt && read->seen < read->wanted.n)
		report_record(call, set, read, "is in a corrupt batch");
}

/* The first batch may begin before the fetch offset, but must reach it. */
static void check_start(struct cf_replay_call *call, const struct cf_record_set *set, int64_t fetch_offset)
{
	struct kw_batch batch;

	if (kw_batch_parse(set->bytes.p, set->bytes.n, &batch, NULL) == 0 && batch.magic == BATCH_MAGIC &&
	    kw_next_offset(&batch) <= fetch_offset)
		cf_step_conclude(call->step, CF_STEP_DIFFERENT,
				 "Fetch: the first batch ends before the fetch offset: it begins at %" PRId64
				 " in %s-%d, and the target was asked for %" PRId64,
				 batch.baseOffset, set->topic, (int)set->partition, fetch_offset);
}

/* The target may return more records than the recorded broker did, but none of a transaction that is still open. If the
 * transaction has timed out on the target, the response lists it as aborted. */
static void check_isolation(struct cf_replay_call *call, const struct cf_record_set *set, const struct read *read,
			    const struct records *got)
{
	const struct records *wanted = &read->wanted;
	int64_t last = wanted->n ? cf_offsets_translate(read->partition, wanted->v[wanted->n - 1].offset) : -1;

	for (size_t i = 0; i < got->n; i++)
		if (got->v[i].offset > last && got->v[i].is_uncommitted && !got->v[i].is_aborted)
			cf_step_conclude(
				call->step, CF_STEP_DIFFERENT,
				"Fetch: read_committed returned a record of an open transaction: offset %" PRId64
				" of %s-%d on the target",
				got->v[i].offset, set->topic, (int)set->partition);
}

/* The target may return more records than the recorded broker did, but only those that the replay has written. A record
 * that is changed in the same way as in the recording is no difference. */
static void check_ledger(struct cf_replay_call *call, const struct cf_record_set *set, const struct read *read)
{
	struct cf_fetched fetched = {.bytes = set->bytes, .from = -1, .may_skip = true};
	struct cf_finding finding = {0};

	cf_ledger_check(cf_replay_ledger(call->replay, set->topic, set->partition), &fetched, &finding);
	for (size_t i = 0; finding.kind == CF_KIND_CHANGED && i < read->seen; i++)
		if (finding.offset == cf_offsets_translate(read->partition, read->wanted.v[i].offset))
			return;
	if (finding.kind)
		cf_step_conclude(call->step, CF_STEP_DIFFERENT, "Fetch: on the target, %s", finding.text);
}

static void inspect_response(struct cf_replay_call *call, const struct cf_message *response)
{
	bool checks_isolation = cf_integer(call->body, "isolationLevel", 0) != READ_UNCOMMITTED &&
				cf_producers_have_open_transaction(call->replay);

	cf_times_compare_fetch(call->replay, call->step, response);
	for (const struct cf_record_set *set = response->sets; set < response->sets + response->nsets; set++) {
		struct read *read = read_of(call->arg, set->topic, set->partition);
		int64_t from = cf_integer(read->request, "fetchOffset", 0);
		struct records got = {0};

		if (set->bytes.n > 0)
			check_start(call, set, from);
		if (read->seen < read->wanted.n || checks_isolation)
			read_set(&(struct reader){.records = &got, .from = from, .replay = call->replay}, set);
		compare_records(call, set, read, &got);
		if (checks_isolation)
			check_isolation(call, set, read, &got);
		if (set->bytes.n > 0)
			check_ledger(call, set, read);
		records_fini(&got);
	}
}

/* An open transaction hides all later records, which the recording may have had earlier. It can be one that the replay
 * holds open, or any in a topic that existed. */
static enum cf_progress progress(struct cf_replay_call *call, const char *key, json_t *result)
{
	struct read *read = CF_TABLE_GET(&((struct fetch *)call->arg)->reads, struct read, "%s", key);
	bool has_advanced = read->has_advanced;

	read->has_advanced = false;
	if (read->seen == read->wanted.n || cf_result_code(result))
		return CF_CALL_DONE;
	aim(read);
	if (!has_advanced && (cf_producers_have_open_transaction(call->replay) ||
			      !cf_sandbox_owns(call->replay->sandbox, cf_text(result, "topic"))))
		set_integer(call->body, "isolationLevel", READ_UNCOMMITTED);
	return has_advanced ? CF_CALL_ADVANCES : CF_CALL_WAITS;
}

static void conclude(struct cf_replay *replay, struct cf_replay_step *step, const char *key, const struct read *read)
{
	json_t *got = json_object_get(step->got, key);

	if (read->seen < read->wanted.n && !cf_result_code(got))
		cf_step_conclude(step, CF_STEP_DIFFERENT, "Fetch: a record was not returned: offset %" PRId64 " of %s",
				 read->wanted.v[read->seen].offset, key);
	if (cf_result_code(got) == KW_ERR_OFFSET_OUT_OF_RANGE && read->wanted.n == 0 &&
	    !cf_sandbox_owns(replay->sandbox, cf_text(got, "topic"))) {
		cf_step_conclude(step, CF_STEP_NOT_COMPARED, "topic %s existed on the target, with other offsets",
				 cf_text(got, "topic"));
		json_object_del(step->got, key);
	}
}

void cf_replay_fetch(struct cf_replay *replay, struct cf_replay_step *step)
{
	struct cf_replay_call call = cf_replay_call_of(replay, step);
	struct fetch fetch = {0};

	call.inspect = inspect_response;
	call.progress = progress;
	call.arg = &fetch;
	plan(replay, step, &fetch);
	if (cf_step_goes_on(step))
		cf_replay_call_run(&call);
	for (size_t i = 0; i < fetch.reads.n; i++) {
		struct read *read = fetch.reads.v[i].value;

		if (step->got)
			conclude(replay, step, fetch.reads.v[i].key, read);
		records_fini(&read->wanted);
	}
	cf_table_fini(&fetch.reads);
	cf_replay_call_fini(&call);
}
