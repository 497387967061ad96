/* seek: an actor looks up the earliest offset, the latest offset and the offsets for many timestamps. */
#include <string.h>

#include "conformance/run/actors/call.h"
#include "conformance/run/verbs/verbs.h"

enum { SAMPLES = 24 };

static const struct cf_arg seek_args[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of topic names"},
	{"partitions", CF_ARG_ARRAY, false, "partitions to look up (default: all)"},
	{"start", CF_ARG_INT, false, "expected log start offset (default: the result of the last `trim` step)"},
	{"isolationLevel", CF_ARG_INT, false,
	 "isolation level: 0 for read_uncommitted (default), 1 for "
	 "read_committed"},
	CF_VERSION_ARG,
	{0},
};

static json_int_t time_of(const struct cf_log *log, size_t index)
{
	return cf_integer(log->entries[index].record, "timestamp", -1);
}

static json_int_t start_of(const struct cf_call *call, const struct cf_partition *partition)
{
	return cf_integer(call->args, "start", cf_log_of(call->run->history, partition)->start);
}

static bool has_transactions(const struct cf_log *log)
{
	for (size_t i = 0; i < log->n; i++)
		if (log->entries[i].transaction)
			return true;
	return false;
}

/* The history has no markers, and knows an append time only once a Fetch has shown it. */
static bool knows_times(const struct cf_log *log)
{
	for (size_t i = 0; i < log->n; i++)
		if (log->entries[i].transaction || json_object_get(log->entries[i].record, CF_CLAIMED_TIME))
			return false;
	return true;
}

/* The history has no markers, so in a log with transactions it gives only a lower bound for the end. */
static void check_latest(struct cf_call *call, const struct cf_partition *partition, const struct cf_log *log,
			 json_int_t got)
{
	bool open = cf_integer(call->args, "isolationLevel", 0) == 1 && cf_log_stable(log) < log->n;
	json_int_t end = open ? cf_log_offset(log, cf_log_stable(log)) : cf_log_end(log, log->n);

	if (got < end || (got > end && (open || !has_transactions(log))))
		cf_call_violation(call, CF_KIND_OFFSET_LOOKUP,
				  "ListOffsets returned %lld as the latest offset of partition %s, but %s %lld%s",
				  (long long)got, partition->label,
				  open ? "an open transaction begins at" : "the produced records end at",
				  (long long)end,
				  open ? " (with read_committed, ListOffsets must return the last stable offset)" : "");
}

static void check_time(struct cf_call *call, const struct cf_partition *partition, const struct cf_log *log,
		       json_int_t time, json_t *result)
{
	size_t i = cf_log_search(log, start_of(call, partition));

	while (i < log->n && time_of(log, i) < time)
		i++;
	if (cf_integer(result, "offset", -1) != cf_log_offset(log, i))
		cf_call_violation(call, CF_KIND_TIME_LOOKUP,
				  "ListOffsets by timestamp returned offset %lld of partition %s, expected %lld",
				  (long long)cf_integer(result, "offset", -1), partition->label,
				  (long long)cf_log_offset(log, i));
	else if (i < log->n && cf_integer(result, "timestamp", -1) != time_of(log, i))
		cf_call_note_wrong_value(
			call, "timestamp",
			"ListOffsets by timestamp did not return the timestamp of offset %lld of partition %s: "
			"it returned %lld, but the record's timestamp is %lld",
			(long long)cf_log_offset(log, i), partition->label,
			(long long)cf_integer(result, "timestamp", -1), (long long)time_of(log, i));
}

static json_t *request_body(const struct cf_call *call, struct cf_partitions partitions, json_int_t time)
{
	json_t *topics = json_array();
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (partitions, i, partition)
		cf_partition_add(topics, "name", "partitions", partition,
				 json_pack("{s:i, s:i, s:I}", "partitionIndex", partition->index, "currentLeaderEpoch",
					   partition->leader_epoch, "timestamp", time));
	return json_pack("{s:i, s:I, s:i, s:o}", "replicaId", -1, "isolationLevel",
			 cf_integer(call->args, "isolationLevel", 0), "timeoutMs", call->run->target->profile->timeout,
			 "topics", topics);
}

static void look_up(struct cf_call *call, struct cf_partitions partitions, json_int_t time)
{
	json_t *response =
		cf_call_ask(call, cf_leader_of(partitions.v[0]), KW_API_ListOffsets,
			    cf_call_versions(call, KW_API_ListOffsets), request_body(call, partitions, time));

	for (size_t i = 0; response && i < partitions.n; i++) {
		const struct cf_partition *partition = partitions.v[i];
		const struct cf_log *log;
		json_t *result;

		result = cf_partition_result(response, "topics", "name", "partitions", "partitionIndex", partition);
		log = cf_log_of(call->run->history, partition);
		if (!result)
			cf_call_violation(call, CF_KIND_UNREADABLE, "the ListOffsets response omits partition %s",
					  partition->label);
		else if (time == KW_LATEST_TIMESTAMP)
			check_latest(call, partition, log, cf_integer(result, "offset", -1));
		else if (time != KW_EARLIEST_TIMESTAMP && knows_times(log))
			check_time(call, partition, log, time, result);
		else if (time == KW_EARLIEST_TIMESTAMP && cf_integer(result, "offset", -1) != start_of(call, partition))
			cf_call_violation(call, CF_KIND_OFFSET_LOOKUP,
					  "ListOffsets returned %lld as the earliest offset of partition %s, "
					  "expected %lld",
					  (long long)cf_integer(result, "offset", -1), partition->label,
					  (long long)start_of(call, partition));
	}
}

/* Asks for the times of some records, and for the millisecond after each. */
static void seek_on_leader(struct cf_call *call, struct cf_partitions partitions)
{
	const struct cf_log *log = cf_log_of(call->run->history, partitions.v[0]);
	size_t n = knows_times(log) ? log->n : 0;
	json_int_t times[3 + 2 * SAMPLES] = {KW_EARLIEST_TIMESTAMP, KW_LATEST_TIMESTAMP};
	size_t ntimes = 2;

	if (n > 0)
		times[ntimes++] = 0;
	for (size_t i = 0; i < n && i < SAMPLES; i++) {
		json_int_t time = time_of(log, n <= SAMPLES ? i : i * (n - 1) / (SAMPLES - 1));

		times[ntimes++] = time;
		times[ntimes++] = time + 1;
	}
	if (cf_call_prefetches(call, cf_leader_of(partitions.v[0])))
		for (size_t i = 0; i < ntimes; i++)
			cf_prefetch_add(&call->prefetch, KW_API_ListOffsets, cf_call_versions(call, KW_API_ListOffsets),
					request_body(call, partitions, times[i]));
	for (size_t i = 0; i < ntimes && cf_call_ok(call); i++)
		look_up(call, partitions, times[i]);
}

/* Many cases of other workflows look up offsets on the side. */
static int verb_seek(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_workflow *workflow = run->instance->cas->workflow;
	bool is_side = workflow && workflow != cf_workflow_find("seek");

	run->session.current->skipped = is_side && run->skips_side_checks;
	if (!run->session.current->skipped)
		cf_call_each_leader(run, args, seek_on_leader, out, err);
	out->is_side_check = is_side && (out->kind == CF_KIND_TIME_LOOKUP || out->kind == CF_KIND_OFFSET_LOOKUP);
	return err->code;
}

const struct cf_verb cf_seek_verb = {
	.name = "seek",
	.help = "checks ListOffsets against the produced records",
	.args = seek_args,
	.with_run = verb_seek,
	.flags = CF_VERB_READS_HISTORY,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_ListOffsets, CF_TOPIC, "topic", "Describe", false}),
};
