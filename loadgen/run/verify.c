/* The final read, which decides what was lost. It runs after the last phase and the last step. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "loadgen/engine/scan.h"
#include "loadgen/run/key_offsets.h"
#include "loadgen/run/run.h"
#include "loadgen/workload/clock.h"

/* How long the high watermark may trail the acknowledged offsets. With acks=1 it waits until a dead follower has left
 * the ISR, which takes up to 1.5 times replica.lag.time.max.ms. */
#define GRACE LG_SECOND
#define GRACE_ACKS_1 (45 * LG_SECOND)

/* Longer than librdkafka's longest pause between attempts to reconnect. */
enum { LIVE_IDLE_MS = 15000, BRIEF_IDLE_MS = 2000, STOPPED_IDLE_MS = 500 };

/* The state of verifying one partition. */
struct verifier {
	struct lg_run *run;
	const struct lg_run_topic *topic;
	uint32_t topic_id;
	struct lg_log_check *log;
	const struct lg_reader_partition *live;
	struct lg_scan *scan;
	int32_t slot; /* the partition in the ledgers */
	bool keeps_keys;
	struct lg_key_offsets keys;
	struct lg_load *load; /* whose missing records are being explained */
	int64_t expired, superseded;
	bool has_unreplicated;	  /* among the missing records */
	int64_t youngest_expired; /* its age in ms */
};

/* The first phase after `load` (NULL: the first of all) that sends to the topic. */
static struct lg_load *next_load(const struct verifier *verifier, const struct lg_load *load)
{
	if (verifier->topic->owner)
		return load ? NULL : verifier->topic->owner;
	for (int i = load ? (int)load->number + 1 : 0; i < verifier->run->plan->nphases; i++)
		if (strcmp(verifier->run->plan->phases[i].topic, verifier->topic->name) == 0)
			return &verifier->run->phases[i].load;
	return NULL;
}

/* The phase of a stamp's producer, if it sends to the topic. */
static struct lg_load *load_of(const struct verifier *verifier, uint32_t producer)
{
	const struct lg_load *owner = verifier->topic->owner;

	return lg_run_load_of(verifier->run, producer, owner ? owner->topic : verifier->topic_id);
}

/* ---- acknowledgements ---- */

/* Finds offsets that were acknowledged twice, and the range that the scan has to cover. */
static int check_acks(struct verifier *verifier, struct lg_scan *scan, struct kt_err *err)
{
	struct lg_log_check *log = verifier->log;
	struct lg_extent *all;
	size_t n = 0;

	for (struct lg_load *load = NULL; (load = next_load(verifier, load));)
		n += lg_ledger_extents(load->ledger, verifier->slot)->n;
	all = calloc(n + 1, sizeof *all);
	if (!all)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	n = 0;
	for (struct lg_load *load = NULL; (load = next_load(verifier, load));) {
		const struct lg_extents *extents = lg_ledger_extents(load->ledger, verifier->slot);

		for (size_t i = 0; i < extents->n; i++) {
			if (extents->v[i].offset >= 0) /* the others count as misplaced */
				all[n++] = extents->v[i];
			log->known_end = MAX(log->known_end, extents->v[i].offset + extents->v[i].count);
		}
	}
	log->reused = lg_extents_reused(all, n, scan->from, &log->first_reused);
	if (n > 0)
		scan->from = MIN(scan->from, all[0].offset);
	scan->expected_end = log->known_end;
	free(all);
	return 0;
}

/* ---- records ---- */

/* A damaged stamp cannot be trusted, so the record is identified by the offset at which it was acknowledged. */
static void count_corrupt(struct verifier *verifier, struct lg_load *stamped, int64_t offset, const char *why)
{
	struct lg_log_check *log = verifier->log;

	if (!log->damage[0])
		snprintf(log->damage, sizeof log->damage, "offset %lld: %s", (long long)offset, why);
	for (struct lg_load *load = NULL; (load = next_load(verifier, load));) {
		int64_t sequence = lg_extents_sequence_at(lg_ledger_extents(load->ledger, verifier->slot), offset);

		if (sequence >= 0) {
			lg_ledger_see_corrupt(load->ledger, LG_FINAL, verifier->slot, sequence);
			return;
		}
	}
	if (stamped)
		lg_ledger_see_corrupt(stamped->ledger, LG_FINAL, verifier->slot, -1);
	else
		log->stray++;
}

static void on_damaged(void *verifier, int64_t offset, const char *why)
{
	count_corrupt(verifier, NULL, offset, why);
}

/* A topic whose configs cannot be read may be compacted too. */
static bool may_compact(const struct verifier *verifier)
{
	return verifier->topic->cleanup.compacts || !verifier->topic->cleanup.described;
}

/* Sequence keys are unique among the workers, so those of the others supersede nothing. */
static bool keys_may_repeat(const struct verifier *verifier)
{
	for (struct lg_load *load = NULL; (load = next_load(verifier, load));)
		if (load->phase->shape.key_mode == LG_KEY_COUNT || load->phase->workload)
			return true;
	return verifier->run->plan->worker.count == 0;
}

static int on_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct verifier *verifier = arg;
	struct lg_log_check *log = verifier->log;
	struct lg_received received = lg_received_in(verifier->topic_id, log->partition, batch, record);
	char damage[LG_DAMAGE_TEXT] = LG_NOT_SENT_TEXT;
	struct lg_load *load = NULL, *owner = verifier->topic->owner;
	struct lg_stamp stamp;
	enum lg_payload_state state = lg_record_check(&received, verifier->run->id, &stamp, damage);

	log->records++;
	if (state == LG_PAYLOAD_INTACT && !received.has_create_time && verifier->topic->cleanup.described &&
	    !verifier->topic->cleanup.append_time) {
		snprintf(damage, sizeof damage,
			 "the batch's timestamp type is LogAppendTime, but the topic is configured with CreateTime");
		state = LG_PAYLOAD_CORRUPT;
	}
	if (state != LG_PAYLOAD_FOREIGN)
		load = load_of(verifier, stamp.producer);
	if (load && (batch->attributes & KW_A_CODEC) != KW_NONE)
		load->counters.stored_compressed++;
	if (load && state == LG_PAYLOAD_INTACT)
		lg_added_headers_count(&verifier->run->added_headers, record, &stamp);
	if (owner)
		lg_ledger_check_skips(owner->ledger, verifier->slot, load ? stamp.sequence : -1, offset);
	if (state == LG_PAYLOAD_CORRUPT || (!load && owner && !owner->phase->workload->is_shared))
		count_corrupt(verifier, load, offset, damage);
	else if (load)
		lg_ledger_see(load->ledger, LG_FINAL, verifier->slot, stamp.sequence, offset);
	else
		log->foreign++;
	if (!verifier->keeps_keys ||
	    (load && lg_load_shape(load, verifier->slot, stamp.sequence)->key_mode == LG_KEY_SEQUENCE))
		return 0;
	return lg_key_offsets_put(&verifier->keys, record->key, offset);
}

/* ---- missing records ---- */

static bool is_superseded(const struct verifier *verifier, int64_t sequence, int64_t offset)
{
	const struct lg_load *load = verifier->load;
	const struct lg_shape *shape = lg_load_shape(load, verifier->slot, sequence);
	struct lg_draft draft;

	lg_load_stamp(load, verifier->slot, sequence, 0, &draft.stamp);
	lg_draft_key(&draft, shape, lg_spread(shape, verifier->topic->npartitions));
	return lg_key_offsets_get(&verifier->keys, draft.key) > MAX(offset, -1);
}

/* Partitions end in any order, so this keeps the ranges ordered by phase and partition, and drops the last one. */
static void add_lost(struct lg_run *run, const struct lg_lost_range *one)
{
	struct lg_lost_range *at = run->lost + run->nlost, *last;

	while (at > run->lost &&
	       (at[-1].phase != one->phase ? at[-1].phase > one->phase : at[-1].partition > one->partition))
		at--;
	last = at > run->lost ? at - 1 : NULL;
	if (last && last->phase == one->phase && last->partition == one->partition &&
	    last->sequence + last->count == one->sequence &&
	    one->offset == (last->offset == LG_NO_OFFSET ? LG_NO_OFFSET : last->offset + last->count)) {
		last->count++;
	} else if (at < run->lost + LG_LOST_RANGES) {
		run->nlost = MIN(run->nlost + 1, LG_LOST_RANGES);
		memmove(at + 1, at, (size_t)(run->lost + run->nlost - 1 - at) * sizeof *at);
		*at = *one;
	}
}

/* An upper bound on a record's age in ms, with a second for the difference between clocks. Its timestamp is its
 * intended time. */
static int64_t age_of(const struct verifier *verifier, const struct lg_extent *extent)
{
	int64_t slowest = kh_max(&verifier->load->meter.total[LG_RESPONSE]) / LG_MS;

	return lg_wall() / LG_MS + 1000 - (extent ? extent->second * INT64_C(1000) - slowest : verifier->run->began_ms);
}

static enum lg_absence explain(void *arg, int64_t sequence, const struct lg_extent *extent)
{
	struct verifier *verifier = arg;
	const struct lg_log_check *log = verifier->log;
	struct lg_lost_range lost = {
		.phase = (int)verifier->load->number,
		.partition = verifier->slot,
		.sequence = sequence,
		.count = 1,
		.offset = extent ? extent->offset + (sequence - extent->sequence) : LG_NO_OFFSET,
		.second = extent ? extent->second : 0,
	};
	bool is_unreplicated = lg_ledger_may_be_unreplicated(verifier->load->ledger, verifier->slot, sequence);

	verifier->has_unreplicated |= is_unreplicated;
	if (may_compact(verifier) && age_of(verifier, extent) >= verifier->topic->cleanup.compaction_lag_ms &&
	    is_superseded(verifier, sequence, lost.offset)) {
		verifier->superseded++;
		return LG_COMPACTED;
	}
	if (MAX(lost.offset, verifier->topic->before[log->partition].end) < log->log_start) {
		verifier->expired++;
		verifier->youngest_expired = age_of(verifier, extent);
		return LG_EXPIRED;
	}
	if (is_unreplicated) {
		verifier->load->writers[lg_ledger_writer(verifier->load->ledger, verifier->slot, sequence)]
			.lost_with_leader++;
		return LG_LOST_WITH_LEADER;
	}
	add_lost(verifier->run, &lost);
	return LG_LOST;
}

/* Doubts the removal of records that the topic's configs do not explain. */
static void check_removals(const struct verifier *verifier)
{
	const struct lg_scan *scan = verifier->scan;
	const struct lg_cleanup *cleanup = &verifier->topic->cleanup;
	const struct lg_log_check *log = verifier->log;
	struct lg_run *run = verifier->run;
	int64_t log_bytes = scan->cursor.bytes;

	/* Retention may have measured the remaining offsets before they were compacted. */
	if (cleanup->compacts && scan->cursor.records > 0)
		log_bytes = log_bytes / scan->cursor.records * MIN(log->log_end - log->log_start, INT32_MAX);
	if (!cleanup->described && verifier->expired + verifier->superseded > 0)
		lg_run_doubt(run,
			     "%s-%d is missing records; DescribeConfigs failed, so loadgen cannot tell whether "
			     "retention or compaction removed them",
			     log->topic, (int)log->partition);
	else if (verifier->expired > 0 && !lg_cleanup_explains(cleanup, run->plan, log->topic, log->partition,
							       log->log_start, verifier->youngest_expired, log_bytes))
		lg_run_doubt(run,
			     "%s-%d: %lld records are below the log start offset, and the topic's retention settings "
			     "do not explain their removal",
			     log->topic, (int)log->partition, (long long)verifier->expired);
}

/* ---- the run ---- */

/* Explains the missing records at once, so that only the partitions that are being read keep their keys in memory. */
static void on_ended(void *arg)
{
	struct verifier *verifier = arg;
	struct lg_log_check *log = verifier->log;

	log->complete = !verifier->scan->failure.code;
	log->missing = verifier->scan->missing;
	log->log_start = verifier->scan->log_start;
	log->log_end = verifier->scan->cursor.log_end;
	while (log->complete && (verifier->load = next_load(verifier, verifier->load)))
		lg_ledger_explain(verifier->load->ledger, verifier->slot, explain, verifier);
	lg_key_offsets_fini(&verifier->keys);
	/* A new leader that lacked records with acks=1 has rightly given their offsets to others. */
	if (verifier->has_unreplicated) {
		log->known_end = 0;
		check_acks(verifier, &(struct lg_scan){0}, &(struct kt_err){0});
	}
}

static int prepare_scan(struct verifier *verifier, struct kt_err *err)
{
	const struct lg_log_check *log = verifier->log;
	struct lg_scan *scan = verifier->scan;

	*scan = (struct lg_scan){
		.topic = log->topic,
		.partition = log->partition,
		.from = log->known_end,
		.grace = GRACE,
		.follow = verifier->topic->cleanup.compacts,
		.cursor = {.arg = verifier, .record = on_record, .damaged = on_damaged},
		.ended = on_ended,
	};
	for (struct lg_load *load = NULL; (load = next_load(verifier, load));) {
		lg_ledger_set_live_range(load->ledger, verifier->slot, verifier->live->begin, verifier->live->position);
		scan->committed |= lg_phase_has_transactions(load->phase);
		if (load->phase->acks == 1)
			scan->grace = MAX(scan->grace, load->last_acked + GRACE_ACKS_1 - lg_now());
	}
	verifier->keeps_keys = may_compact(verifier) && keys_may_repeat(verifier);
	return check_acks(verifier, scan, err);
}

/* The live reader ends first, so that all it saw was in the log before the final read. */
static void finish_live_reader(struct lg_run *run)
{
	int more_ms = (int)MIN(run->plan->verify_timeout * 1e3, (double)LIVE_IDLE_MS) - BRIEF_IDLE_MS;

	for (int t = 0; t < run->ntopics && !run->topics[t].owner; t++) {
		const struct verifier verifier = {.run = run, .topic = &run->topics[t]};

		for (int32_t p = 0; p < verifier.topic->npartitions; p++) {
			int64_t end = verifier.topic->before[p].end;

			for (struct lg_load *load = NULL; (load = next_load(&verifier, load));) {
				const struct lg_extents *acked = lg_ledger_extents(load->ledger, p);

				if (acked->n > 0)
					end = MAX(end, acked->v[acked->n - 1].offset + acked->v[acked->n - 1].count);
			}
			lg_reader_set_target(run->reader, verifier.topic->name, p, end);
		}
	}
	if (!lg_reader_wait(run->reader, run->stopped ? STOPPED_IDLE_MS : BRIEF_IDLE_MS, !run->stopped) &&
	    !lg_stopped() && more_ms > 0) {
		fprintf(stderr,
			"loadgen: the consumer that verifies records during the load is %s; waiting up to "
			"%.0f s for it\n",
			lg_reader_throttled(run->reader) > 0 ? "throttled by a quota" : "stuck", more_ms / 1e3);
		lg_reader_wait(run->reader, more_ms, true);
	}
	lg_reader_stop(run->reader);
}

/* Damage that a consumer met counts even if the final read found none. */
static void add_live_findings(struct lg_log_check *log, const struct lg_reader_partition *live)
{
	log->known_end = MAX(log->known_end, live->last_record);
	if (log->damage[0])
		return;
	log->stray = live->stray;
	log->bad_batches = live->bad_batches;
	snprintf(log->damage, sizeof log->damage, "%s", live->damage);
}

/* A consumer that cannot read what is in the log is a finding too. Cleanup or truncation may have overtaken it. */
static void check_live_end(const struct verifier *verifier)
{
	const struct lg_reader_partition *live = verifier->live;
	const struct lg_log_check *log = verifier->log;

	if (live->position >= log->log_start && live->position < MIN(live->target, log->log_end))
		lg_run_doubt(verifier->run, "the verifying consumer stopped at offset %lld of %s-%d: %s",
			     (long long)live->position, log->topic, (int)log->partition,
			     live->trouble[0] ? live->trouble : "no more records arrived");
}

static void finish_partition(const struct verifier *verifier)
{
	struct lg_log_check *log = verifier->log;

	verifier->run->verified &= log->complete;
	if (log->complete)
		check_removals(verifier);
	else
		lg_run_doubt(verifier->run, "verification is incomplete: %s-%d cannot be read beyond offset %lld: %s",
			     log->topic, (int)log->partition, (long long)verifier->scan->cursor.position,
			     verifier->scan->failure.text);
	add_live_findings(log, verifier->live);
	check_live_end(verifier);
}

/* The checks that span the partitions of a topic. */
static void finish_topic(struct lg_run *run, const struct lg_run_topic *topic, const struct lg_log_check *logs)
{
	const struct verifier verifier = {.run = run, .topic = topic};
	bool whole = !may_compact(&verifier);
	struct lg_tally tally;

	/* A workload's transactions span topics, and those in doubt are not resolved. */
	if (topic->owner)
		return;
	for (int32_t p = 0; p < topic->npartitions; p++)
		whole = whole && logs[p].log_start <= topic->before[p].end;
	for (struct lg_load *load = NULL; (load = next_load(&verifier, load));) {
		if (whole)
			lg_ledger_resolve_transactions(load->ledger);
		lg_run_tally(run, (int)load->number, -1, &tally);
		if (!load->guarantee.kept && tally.lost > 0 && tally.seen == 0)
			lg_run_doubt(run, "none of the records that phase \"%s\" sent with acks=0 is in the log",
				     load->phase->name);
	}
}

/* Sets up a log, a verifier and a scan for each partition, in the order of the topics. */
static int prepare_scans(struct lg_run *run, struct verifier *verifiers, struct lg_scan *scans, struct kt_err *err)
{
	static const struct lg_reader_partition unread;

	for (struct lg_run_topic *topic = run->topics; topic < run->topics + run->ntopics; topic++) {
		lg_run_update_cleanup(run, topic);
		for (int32_t p = 0; p < topic->npartitions; p++) {
			size_t i = run->nlogs++;

			run->logs[i] = (struct lg_log_check){
				.topic = topic->name, .partition = p, .known_end = topic->before[p].end};
			verifiers[i] = (struct verifier){.run = run,
							 .topic = topic,
							 .topic_id = lg_topic_id(topic->name),
							 .log = &run->logs[i],
							 .live = topic->owner ? &unread : lg_reader_at(run->reader, i),
							 .scan = &scans[i],
							 .slot = topic->first_slot + p};
			prepare_scan(&verifiers[i], err);
		}
	}
	return err->code;
}

static void finish_topics(struct lg_run *run, const struct verifier *verifiers)
{
	run->verified = true;
	for (const struct verifier *verifier = verifiers; verifier < verifiers + run->nlogs; verifier++) {
		finish_partition(verifier);
		if (verifier->log->partition == verifier->topic->npartitions - 1)
			finish_topic(run, verifier->topic, verifier->log - verifier->log->partition);
	}
}

void lg_run_verify(struct lg_run *run)
{
	struct kt_err err = {0};
	struct lg_scanner *scanner = lg_scanner_new(run->plan, (int64_t)(run->plan->verify_timeout * 1e9), &err);
	struct verifier *verifiers;
	struct lg_scan *scans;
	size_t partitions = 1;

	for (int t = 0; t < run->ntopics; t++)
		partitions += (size_t)run->topics[t].npartitions;
	finish_live_reader(run);
	run->verify_began = (double)(lg_now() - run->start) / 1e9;
	run->logs = calloc(partitions, sizeof *run->logs);
	verifiers = calloc(partitions, sizeof *verifiers);
	scans = calloc(partitions, sizeof *scans);
	if (!run->logs || !verifiers || !scans) {
		kt_fail(&err, KT_ENOMEM, "out of memory");
	} else if (prepare_scans(run, verifiers, scans, &err) == 0) {
		lg_scanner_read(scanner, scans, run->nlogs);
		finish_topics(run, verifiers);
	}
	if (err.code)
		lg_run_doubt(run, "verification is incomplete: %s", err.text);
	free(scans);
	free(verifiers);
	lg_scanner_free(scanner);
}
