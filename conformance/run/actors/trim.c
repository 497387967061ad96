/* trim: an actor deletes the oldest records, and the history notes the new log start. */
#include "conformance/run/actors/call.h"
#include "conformance/run/verbs/verbs.h"

static const struct cf_arg trim_args[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of topic names"},
	{"partitions", CF_ARG_ARRAY, false, "partitions to delete records from (default: all)"},
	{"percent", CF_ARG_INT, true,
	 "percentage of the records to delete; only records before the first open transaction are counted"},
	CF_VERSION_ARG,
	{0},
};

static void trim_on_leader(struct cf_call *call, struct cf_partitions partitions)
{
	struct cf_history *history = call->run->history;
	json_t *topics = json_array(), *response;
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (partitions, i, partition) {
		struct cf_log *log = cf_log_of(history, partition);

		log->start = cf_log_percentile(log, cf_integer(call->args, "percent", 0));
		cf_partition_add(topics, "name", "partitions", partition,
				 json_pack("{s:i, s:I}", "partitionIndex", partition->index, "offset", log->start));
	}
	response = cf_call_ask(
		call, cf_leader_of(partitions.v[0]), KW_API_DeleteRecords, cf_call_versions(call, KW_API_DeleteRecords),
		json_pack("{s:o, s:i}", "topics", topics, "timeoutMs", call->run->target->profile->timeout));
	cf_partitions_foreach (partitions, i, partition) {
		json_int_t got = cf_integer(
			cf_partition_result(response, "topics", "name", "partitions", "partitionIndex", partition),
			"lowWatermark", -1);

		if (got != cf_log_of(history, partition)->start)
			cf_call_note_wrong_value(call, "lowWatermark",
						 "DeleteRecords returned %lld as the log start offset of partition %s, "
						 "expected %lld",
						 (long long)got, partition->label,
						 (long long)cf_log_of(history, partition)->start);
	}
}

static int verb_trim(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	return cf_call_each_leader(run, args, trim_on_leader, out, err);
}

const struct cf_verb cf_trim_verb = {
	.name = "trim",
	.help = "deletes the oldest produced records with DeleteRecords",
	.args = trim_args,
	.with_run = verb_trim,
	.flags = CF_VERB_REMOVES_RECORDS,
	.event = CF_EVENT_TRIM,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_DeleteRecords, CF_TOPIC, "topic", "Delete", true}),
};
