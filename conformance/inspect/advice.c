#include "conformance/inspect/advice.h"

#include <inttypes.h>

const char *const cf_advice[KW_REMEDY_NONE + 1] = {
	[KW_REMEDY_CHOWN] = "give the files to the broker's OS user, make them writable for that user, "
			    "and run inspect again. If the broker runs as a different user, give it the whole "
			    "log directory instead",
	[KW_REMEDY_REPLICATE] = "if another in-sync replica has no such finding, move this partition's directory out "
				"of the log directory so that Kafka replicates the partition again. Otherwise, "
				"save the skipped records with conformance inspect SEGMENT and produce them again",
	[KW_REMEDY_RESTORE] = "restore this partition's directory from a backup. Or, if a majority of the controllers "
			      "has all the data, move the directory out of the log directory so that Kafka "
			      "replicates the partition again",
	[KW_REMEDY_MOUNT] = "mount or restore the directory's disk. If Kafka does not use this directory, run "
			    "inspect again on only the directories in the node's log.dirs and metadata.log.dir",
	[KW_REMEDY_RENAME_DIR] =
		"if this is a renamed partition directory with records that exist nowhere else, rename it back "
		"to TOPIC-PARTITION; otherwise move it out of the log directory",
	[KW_REMEDY_DELETED_TOPIC] = "the data is probably from a deleted topic of the same name, or from another "
				    "cluster. Restore the current topic's directory from a backup, or let Kafka "
				    "rename this directory as stray and create an empty partition",
	[KW_REMEDY_OTHER_PARTITION] = "find out which partition the records belong to, rename the directory "
				      "accordingly, and run inspect again. If they belong to this partition, "
				      "correct partition.metadata or log-start-offset-checkpoint, whichever is wrong",
	[KW_REMEDY_LOG_START] =
		"before Kafka starts, lower the partition's offset in log-start-offset-checkpoint. "
		"The commands set it to the first offset in leader-epoch-checkpoint, or to 0 if that file is "
		"damaged or its offset would make Kafka delete a segment. "
		"With 0, records deleted with DeleteRecords can become readable again",
	[KW_REMEDY_COMPARE] = "compare the records of the two files and decide which file to keep. Move the "
			      "other out of the log directory, along with both files' indexes. The file that "
			      "you keep must be named after its base offset",
	[KW_REMEDY_FIND_OFFSET] =
		"find the right base offsets on another replica or in the segment's indexes. Stop the broker, "
		"copy the segment, correct the wrong batch's first 8 bytes (big-endian), and run inspect again",
	[KW_REMEDY_RENAME] = "rename each misnamed segment to its first offset, padded to 20 digits. If a correctly "
			     "named segment already contains the same offsets, move the misnamed one out of the "
			     "log directory instead. Kafka "
			     "rebuilds the indexes",
	[KW_REMEDY_EXCISE] = "keep the intact batches and drop the damaged bytes; Kafka rebuilds the indexes",
	[KW_REMEDY_EPOCH] = "correct the batch's leader epoch, and reset the offsets of any consumer group "
			    "that committed the wrong epoch; no record is lost",
	[KW_REMEDY_CUT_METADATA] = "restore the directory from a backup, or truncate the metadata log at the gap, "
				   "which loses all later metadata changes",
	[KW_REMEDY_UNDELETE] = "remove the .deleted suffix from the segment's file name before Kafka starts; Kafka "
			       "rebuilds the indexes",
	[KW_REMEDY_RESTORE_NAME] = "decompress the file if necessary, restore its original name (for a segment, the "
				   "20-digit base offset and .log), and run inspect again",
	[KW_REMEDY_ACCEPT_LOSS] = "restore the missing data from a backup, or accept the loss",
	[KW_REMEDY_TOPIC_ID] = "write the topic's id into partition.metadata, unless the data is from a deleted topic "
			       "of the same name; kafka-topics.sh --describe shows the id",
	[KW_REMEDY_PROPERTIES] = "recreate meta.properties; the repair commands need the shell variables NODE_ID (this "
				 "node's node.id) and CLUSTER_ID (the cluster.id, shown on another node or in the "
				 "server log)",
	[KW_REMEDY_IDENTITY] = "correct the wrong meta.properties: the directories of a node need the same node.id and "
			       "cluster.id, and each needs its own directory.id",
	[KW_REMEDY_UNKNOWN_TOPIC] = "if the directory was copied here, move it out of the log directory; if the topic "
				    "should exist, restore the metadata log from a backup",
	[KW_REMEDY_DUPLICATE] = "keep the partition in one log directory only: move the outdated copy out of "
				"log.dirs, or complete the partition's move if one was interrupted; inspect "
				"--json gives each copy's logStartOffset and logEndOffset",
	[KW_REMEDY_REMOVE] = "move the affected file or directory out of the log directory; Kafka recreates any files "
			     "that it needs",
	[KW_REMEDY_MIGRATE] = "migrate the cluster from ZooKeeper to KRaft on Kafka 3.9 before the upgrade; do not "
			      "format this directory or start Kafka 4 on it until then",
	[KW_REMEDY_OLD_METADATA] =
		"stop the broker and back up the -stray directories, which hold the records. Return to the cluster's "
		"earlier metadata (ZooKeeper with the old release and meta.properties, or a backup of the metadata "
		"log), and rename each directory back to TOPIC-PARTITION. A ZooKeeper cluster must then migrate to "
		"KRaft on Kafka 3.9",
	[KW_REMEDY_NEWER_RELEASE] = "the files are intact; run a newer Kafka release",
	[KW_REMEDY_RAISE_LEVEL] = "on the old release, raise the level with kafka-features.sh --bootstrap-server "
				  "HOST:PORT upgrade --metadata VERSION, wait for the next metadata snapshot, and run "
				  "inspect again",
	[KW_REMEDY_SNAPSHOT] = "run the old release until this node has written a metadata snapshot, and run inspect"
			       " again. That takes an hour, unless you lower metadata.log.max.snapshot.interval.ms",
	[KW_REMEDY_ALTER_CONFIG] =
		"alter the config on the old release first: kafka-configs.sh --bootstrap-server "
		"HOST:PORT --alter --topic TOPIC --add-config NAME=VALUE. If the broker stays on its "
		"release, pass that with --release",
	[KW_REMEDY_REBUILD_INDEXES] = "remove the segment's indexes; Kafka rebuilds them and no record is lost",
	[KW_REMEDY_REPLAY] =
		"remove the indexes of the segment in which the transaction begins; Kafka then rebuilds the "
		"producer state from the log",
	[KW_REMEDY_ABORT] = "confirm the hanging transaction with kafka-transactions.sh find-hanging, then abort it on "
			    "the running cluster",
	[KW_REMEDY_DELETE_AGAIN] = "if the records were deleted on purpose, delete them again with "
				   "kafka-delete-records.sh after Kafka starts",
	[KW_REMEDY_DISCARD] = "move the file out of the log directory; Kafka does not need it",
	[KW_REMEDY_SKIP_RECORDS] =
		"if a consumer stops at the invalid records, reset its group's offset past them with "
		"kafka-consumer-groups.sh",
	[KW_REMEDY_NONE] = "no repair is needed",
};

void cf_advice_add_undecided(const struct kw_partition *partition, json_t *repair)
{
	enum { NAMED_MAX = 5 };
	const char *text = json_string_value(json_object_get(repair, "text"));
	json_t *undecided = json_array();
	char list[NAMED_MAX * 100] = "";

	for (size_t i = 0, at = 0; i < partition->nlost; i++) {
		const struct kw_transaction *it = &partition->lost[i].transaction;

		if (partition->lost[i].outcome != KW_OUTCOME_UNKNOWN)
			continue;
		if (json_array_size(undecided) < NAMED_MAX)
			at += (size_t)snprintf(list + at, sizeof list - at, "%s%s of producer %" PRId64, at ? ", " : "",
					       KW_OFFSETS(it->first, it->last), it->producer_id);
		json_array_append_new(undecided, json_pack("{s:I, s:I, s:I}", "producerId", (json_int_t)it->producer_id,
							   "firstOffset", (json_int_t)it->first, "lastOffset",
							   (json_int_t)it->last));
	}
	if (*list && text) {
		const char *more = json_array_size(undecided) > NAMED_MAX ? " and others" : "";

		json_object_set_new(repair, "text",
				    json_sprintf("%s. The files do not show whether the records at %s%s "
						 "were committed or aborted, so read_committed consumers "
						 "may receive them, skip them or stall at them",
						 text, list, more));
		json_object_set(repair, "undecided", undecided);
	}
	json_decref(undecided);
}
