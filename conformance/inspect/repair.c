#include "conformance/inspect/repair.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "conformance/inspect/advice.h"
#include "conformance/inspect/script.h"
#include "kw_messages.h"
#include "lib/text/shell.h"
#include "lib/wire/control.h"
#include "lib/wire/input/log_dir.h"

enum { MARKER_MAX = 128, QUOTED_MAX = 4 * NAME_MAX + 3 };

/* A file or topic name as a shell word, which lasts until the end of the enclosing block. */
#define QUOTED(name) kt_shell_word(name, (char[QUOTED_MAX]){0}, QUOTED_MAX)

static bool exists(const struct cf_script *script, const char *name)
{
	return access(KW_PATH_IN(script->dir, name), F_OK) == 0;
}

static void require_unchanged(struct cf_script *script, const char *path)
{
	json_object_set_new_nocheck(script->touches, basename(path), json_true());
}

/* A broker that has run since the inspection has written to the last segment, or has begun a new one. */
static void require_same_end(struct cf_script *script)
{
	const struct kw_partition *partition = script->partition;
	char next[NAME_MAX + 1];

	if (!partition || !partition->nsegments)
		return;
	snprintf(next, sizeof next, "%020" PRId64 ".log", partition->written_end);
	require_unchanged(script, next);
	require_unchanged(script, partition->segments[partition->nsegments - 1].path);
}

static void save(struct cf_script *script, const char *path)
{
	if (!exists(script, basename(path)))
		return;
	require_unchanged(script, path);
	json_object_set_new_nocheck(script->saves, basename(path), json_true());
}

static void save_indexes(struct cf_script *script, const struct kw_log_segment *segment)
{
	char path[PATH_MAX];

	for (enum kw_index index = 0; index < KW_INDEX_KINDS; index++)
		save(script, kw_segment_file(segment, kw_index_suffix(index), path));
}

static void save_segment(struct cf_script *script, const struct kw_log_segment *segment)
{
	save(script, segment->path);
	save_indexes(script, segment);
}

/* Begins NAME.repaired, which later takes the place of NAME. */
static void replace(struct cf_script *script, const char *name)
{
	require_unchanged(script, name);
	save(script, name);
	cf_script_add(script->builds, ": >%s.repaired", name);
	cf_script_add(script->installs, "mv %s.repaired %s", name, name);
}

/* ---- segments ---- */

static void replace_segment(struct cf_script *script, const struct kw_log_segment *segment, char name[NAME_MAX])
{
	save_segment(script, segment);
	replace(script, kw_offset_name(segment->true_base, ".log", name));
}

static void copy_bytes(struct cf_script *script, const struct kw_log_segment *from, const char *to, size_t at,
		       size_t end)
{
	if (at < end)
		cf_script_add(
			script->builds,
			"dd if=%s iflag=skip_bytes,count_bytes skip=%zu count=%zu bs=1M status=none >>%s.repaired",
			QUOTED(basename(from->path)), at, end - at, to);
}

static void write_bytes(struct cf_script *script, const char *to, const uint8_t *p, size_t n)
{
	char octal[4 * MARKER_MAX + 1] = "";

	for (size_t i = 0, at = 0; i < n && i < MARKER_MAX; i++)
		at += (size_t)snprintf(octal + at, sizeof octal - at, "\\%o", p[i]);
	cf_script_add(script->builds, "printf '%s' >>%s.repaired", octal, to);
}

static void write_offset(struct cf_script *script, const char *to, int64_t offset)
{
	uint8_t bytes[sizeof offset];

	kw_wr64(bytes, (uint64_t)offset);
	write_bytes(script, to, bytes, sizeof bytes);
}

static void write_marker(struct cf_script *script, const char *to, const struct kw_lost_marker *marker)
{
	bool is_abort = marker->outcome == KW_OUTCOME_ABORTED;
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct kw_buf buf;

	spec.baseOffset = marker->offset;
	spec.partitionLeaderEpoch = marker->leader_epoch;
	spec.baseTimestamp = marker->timestamp;
	spec.producerId = marker->transaction.producer_id;
	spec.producerEpoch = marker->transaction.epoch;
	kw_buf_init(&buf, MARKER_MAX);
	cf_script_withhold_if(script,
			      kw_control_build(&spec, is_abort ? KW_CONTROL_ABORT : KW_CONTROL_COMMIT, 0,
					       &(struct kw_EndTxnMarker){0}, &buf, NULL) != 0,
			      "a lost transaction marker cannot be rebuilt");
	cf_script_add(script->builds, ": write the lost %s marker of producer %" PRId64 " at offset %" PRId64,
		      is_abort ? "abort" : "commit", spec.producerId, marker->offset);
	write_bytes(script, to, buf.p, buf.n);
	script->markers++;
	kw_buf_fini(&buf);
}

static bool belongs_in(const struct kw_lost_marker *marker, const struct kw_log_segment *segment)
{
	return marker->segment == segment && marker->outcome != KW_OUTCOME_UNKNOWN;
}

static bool lacks_marker(const struct kw_partition *partition, const struct kw_log_segment *segment)
{
	for (size_t i = 0; i < partition->nlost; i++)
		if (belongs_in(&partition->lost[i], segment))
			return true;
	return false;
}

static bool has_wrong_epoch(const struct kw_partition *partition, const struct kw_log_segment *segment)
{
	for (size_t i = 0; i < partition->nwrong_epochs; i++)
		if (partition->wrong_epochs[i].segment == segment)
			return true;
	return false;
}

static void copy_with_epochs(struct cf_script *script, const struct kw_log_segment *from, const char *to, size_t at,
			     size_t end)
{
	for (size_t i = 0; i < script->partition->nwrong_epochs; i++) {
		const struct kw_wrong_epoch *batch = &script->partition->wrong_epochs[i];
		uint8_t epoch[sizeof batch->expected];

		if (batch->segment != from || batch->at < at || batch->at >= end)
			continue;
		kw_wr32(epoch, (uint32_t)batch->expected);
		copy_bytes(script, from, to, at, batch->at + KW_B_LEADER_EPOCH);
		write_bytes(script, to, epoch, sizeof epoch);
		at = batch->at + KW_B_LEADER_EPOCH + sizeof epoch;
	}
	copy_bytes(script, from, to, at, end);
}

/* Copies intact batches, with the lost markers that belong between or after them. */
static void copy_batches(struct cf_script *script, const struct kw_log_segment *from, const char *to, size_t at,
			 size_t end)
{
	const struct kw_partition *partition = script->partition;
	size_t start = at;

	for (size_t i = 0; i < partition->nlost; i++) {
		const struct kw_lost_marker *marker = &partition->lost[i];

		if (!belongs_in(marker, from) || marker->at < start || marker->at > end)
			continue;
		copy_with_epochs(script, from, to, at, marker->at);
		write_marker(script, to, marker);
		at = marker->at;
	}
	copy_with_epochs(script, from, to, at, end);
}

/* The batches after a gap cannot be replayed, so the metadata log must end there. */
static bool ends_metadata(const struct cf_script *script, const struct kw_scan *scan, const struct kw_damage *damage)
{
	int64_t next = damage->next < 0 ? scan->limit : damage->next;

	return script->partition->is_metadata && damage->kind != KW_DAMAGE_OFFSET && next > damage->first &&
	       next > script->broker->snapshot;
}

static void save_later_segments(struct cf_script *script, const struct kw_log_segment *segment)
{
	while (++segment < script->partition->segments + script->partition->nsegments)
		save_segment(script, segment);
}

/* Whether a segment under its right name has every offset of a range. */
static bool has_all(const struct kw_log_segment *segment, int64_t first, int64_t end)
{
	return segment->true_base == segment->base && !segment->scan.ndamage && !segment->scan.ngaps &&
	       segment->base <= first && segment->scan.end >= end;
}

static bool overlap_is_repeated(const struct kw_log_segment *segment)
{
	return segment->scan.overlap_at && has_all(segment + 1, segment->scan.limit, segment->scan.end);
}

/* Keeps the intact batches of a segment, under its right name. False if the log ends with it. */
static bool rewrite(struct cf_script *script, const struct kw_log_segment *segment)
{
	const struct kw_scan *scan = &segment->scan;
	size_t at = 0, end = overlap_is_repeated(segment) ? scan->overlap_at : segment->size;
	char name[NAME_MAX];

	replace_segment(script, segment, name);
	for (size_t i = 0; i < scan->ndamage && scan->damage[i].at < end; i++) {
		const struct kw_damage *damage = &scan->damage[i];

		copy_batches(script, segment, name, at, damage->at);
		if (ends_metadata(script, scan, damage))
			return false;
		if (damage->kind == KW_DAMAGE_OFFSET)
			write_offset(script, name, damage->first);
		at = damage->kind == KW_DAMAGE_OFFSET ? damage->at + sizeof(int64_t) : damage->end;
	}
	copy_batches(script, segment, name, at, end);
	return true;
}

static bool is_copy(const struct kw_partition *partition, const struct kw_log_segment *segment)
{
	for (size_t i = 0; i < partition->nsegments; i++) {
		const struct kw_log_segment *other = &partition->segments[i];
		bool is_twin = other->true_base == other->base && !other->scan.ndamage &&
			       other->size == segment->size && other->scan.end == segment->scan.end &&
			       other->scan.batches == segment->scan.batches;

		if (is_twin || has_all(other, segment->true_base, segment->scan.end))
			return true;
	}
	return false;
}

/* The segments that a compaction was to replace are deleted from the first one on. */
static bool is_needless_swap(const struct cf_script *script, const struct kw_log_segment *segment)
{
	return *kw_log_name_parse(segment->path).state && exists(script, KW_OFFSET_NAME(segment->base, ".log")) &&
	       kw_report_mentions(&script->partition->report, segment->path);
}

static void save_swap(struct cf_script *script, const struct kw_log_segment *segment)
{
	char path[PATH_MAX];

	save(script, segment->path);
	for (enum kw_index index = 0; index < KW_INDEX_KINDS; index++)
		if (*kw_log_name_parse(kw_segment_file(segment, kw_index_suffix(index), path)).state)
			save(script, path);
}

/* Two segments cannot get the same name. */
static bool name_is_free(const struct kw_partition *partition, const struct kw_log_segment *segment)
{
	for (const struct kw_log_segment *other = partition->segments;
	     other < partition->segments + partition->nsegments; other++)
		if (other->true_base == segment->true_base && (other < segment || other->base == other->true_base))
			return false;
	return true;
}

/* Kafka takes the file's time for the largest timestamp of an empty segment, and ends lookups by timestamp there. */
static void backdate_if_empty(struct cf_script *script, const struct kw_log_segment *segment)
{
	const struct kw_log_segment *before = segment;
	int64_t time;
	const char *name = KW_OFFSET_NAME(segment->base, ".log");

	while (before > script->partition->segments && !before->scan.batches)
		before--;
	time = before->scan.batches ? before->scan.max_timestamp : before->index_time;
	if (!segment->scan.batches && segment->scan.limit < INT64_MAX && time > 0 &&
	    !*kw_log_name_parse(segment->path).state &&
	    json_object_get(script->saves, KW_OFFSET_NAME(segment->base, ".timeindex"))) {
		require_unchanged(script, name);
		cf_script_add(script->installs, "touch -c -d @%" PRId64 " %s", time / 1000, name);
	}
}

/* An empty segment would make the log end after the gap, and Kafka would wait for those offsets forever. */
static void cut_metadata(struct cf_script *script, const struct kw_log_segment *segment)
{
	char name[NAME_MAX];

	if (script->partition->cut_at == 0) {
		int64_t end = segment > script->partition->segments ? segment[-1].scan.end : 0;

		save_segment(script, segment);
		for (size_t i = 0; i < script->partition->nsnapshots; i++)
			if (script->partition->snapshots[i] > end)
				save(script, KW_OFFSET_NAME(script->partition->snapshots[i], ".snapshot"));
		return;
	}
	replace_segment(script, segment, name);
	copy_bytes(script, segment, name, 0, script->partition->cut_at);
}

static void repair_segments(struct cf_script *script)
{
	const struct kw_partition *partition = script->partition;

	for (size_t i = 0; i < partition->ndeleted; i++)
		rewrite(script, &partition->deleted[i]);
	for (size_t i = 0; i < partition->nsegments; i++) {
		const struct kw_log_segment *segment = &partition->segments[i];
		bool is_misnamed = segment->true_base != segment->base, continues = true;

		if (is_needless_swap(script, segment)) {
			save_swap(script, segment);
		} else if (segment == partition->cut_segment &&
			   partition->report.findings->remedy == KW_REMEDY_CUT_METADATA) {
			cut_metadata(script, segment);
			continues = false;
		} else if (is_misnamed && is_copy(partition, segment)) {
			save_segment(script, segment);
		} else if (is_misnamed && !name_is_free(partition, segment)) {
			cf_script_withhold_if(script, true, "two segments would get the same name");
		} else if (is_misnamed || segment->scan.ndamage || overlap_is_repeated(segment) ||
			   lacks_marker(partition, segment) || has_wrong_epoch(partition, segment)) {
			continues = rewrite(script, segment);
		} else if (segment->index_end > segment->scan.end || (segment->index_is_wrong && !segment->recovered)) {
			save_indexes(script, segment);
		}
		if (!continues) {
			script->cuts_log = true;
			script->avoids_cut = kw_report_has_remedy(&partition->report, KW_REMEDY_RESTORE_NAME);
			cf_script_withhold_if(script, script->avoids_cut,
					      "a renamed file may hold the missing offsets");
			save_later_segments(script, segment);
			return;
		}
	}
}

/* ---- other files ---- */

static void write_properties(struct cf_script *script, const char *file)
{
	cf_script_withhold_if(script, script->broker->identity.uses_zookeeper,
			      "a broker that uses ZooKeeper needs version 0 of meta.properties");
	cf_script_add(script->checks, ": \"${NODE_ID:?}\" \"${CLUSTER_ID:?}\"");
	replace(script, file);
	cf_script_add(script->builds,
		      "printf 'version=1\\nnode.id=%%s\\ncluster.id=%%s\\n' \"$NODE_ID\" \"$CLUSTER_ID\" >>%s.repaired",
		      file);
	if (*script->broker->directory_id)
		cf_script_add(script->builds, "echo directory.id=%s >>%s.repaired", script->broker->directory_id, file);
	else
		cf_script_add(script->builds,
			      "grep -saxE -m1 'directory.id=[A-Za-z0-9_-]{22}' %s >>%s.repaired || true", file, file);
}

/* The repairs of other partitions may edit the same file, so only this partition's line must be unchanged. */
static void correct_start_offset(struct cf_script *script, const char *file)
{
	const char *name = script->partition->name;
	const json_t *offsets = script->broker->identity.checkpoints[KW_LOG_START].offsets;

	cf_script_withhold_if(script, strpbrk(name, "'\\") != NULL,
			      "the partition's name contains a quote or backslash");
	cf_script_add(script->checks,
		      "awk -v RS='\\r\\n|\\r|\\n' -v name='%s' '$1 \"-\" $2 == name { offset = $3 } "
		      "END { exit offset != %" PRId64
		      " }' \"$logs/%s\" || fail '%s has changed since the inspection; run inspect again'",
		      name, (int64_t)json_integer_value(json_object_get(offsets, name)), file, file);
	cf_script_add(script->builds,
		      "awk -v RS='\\r\\n|\\r|\\n' -v name='%s' '$1 \"-\" $2 == name { $3 = \"%" PRId64 "\" } 1' "
		      "\"$logs/%s\" >\"$logs/%s.repaired\"",
		      name, script->partition->safe_start, file, file);
	cf_script_add(script->installs, "keep \"$logs/%s\"", file);
	cf_script_add(script->installs, "mv \"$logs/%s.repaired\" \"$logs/%s\"", file, file);
}

/* Kafka rebuilds the producer state when it recovers a segment, which a missing index makes it do. */
static void replay_from(struct cf_script *script, int64_t offset)
{
	const struct kw_partition *partition = script->partition;
	size_t n = partition->nsegments;

	while (n > 1 && partition->segments[n - 1].base > offset)
		n--;
	if (n && !partition->is_metadata)
		save_indexes(script, &partition->segments[n - 1]);
}

static void repair_file(struct cf_script *script, const struct kw_finding *finding, bool is_cause)
{
	const struct kw_partition *partition = script->partition;
	int64_t base = kw_log_name_parse(finding->file).base_offset;

	if (finding->remedy == KW_REMEDY_REMOVE || (finding->remedy == KW_REMEDY_DISCARD && is_cause)) {
		save(script, finding->file);
		/* After a clean shutdown, Kafka takes a partition without snapshots for one without producers. */
		if (partition && kw_log_name_parse(finding->file).type == KW_FILE_PRODUCER_SNAPSHOT)
			replay_from(script, INT64_MAX);
	} else if (finding->remedy == KW_REMEDY_PROPERTIES) {
		write_properties(script, finding->file);
	} else if (!partition) {
		return;
	} else if (finding->remedy == KW_REMEDY_TOPIC_ID && *partition->topic_id) {
		replace(script, finding->file);
		cf_script_add(script->builds, "printf 'version: 0\\ntopic_id: %s' >>%s.repaired", partition->topic_id,
			      finding->file);
	} else if (finding->remedy == KW_REMEDY_REPLAY) {
		replay_from(script, kw_transactions_oldest(&partition->written)->first);
	} else if (finding->remedy == KW_REMEDY_LOG_START) {
		correct_start_offset(script, finding->file);
	} else if (finding->remedy == KW_REMEDY_REBUILD_INDEXES) {
		for (size_t i = 0; i < partition->nsegments; i++)
			if (partition->segments[i].base == base && is_needless_swap(script, &partition->segments[i]))
				return;
			else if (partition->segments[i].base == base)
				save_indexes(script, &partition->segments[i]);
		save(script, finding->file);
	}
}

/* ---- advice ---- */

static const char *caveat(const struct cf_script *script, const struct kw_finding *cause)
{
	if (script->broker->shutdown == KW_SHUTDOWN_RUNNING)
		return ". To get the repair commands, stop the broker and run inspect again";
	if (strcmp(cause->file, "quorum-state") == 0)
		return ". Without quorum-state, the controller forgets its vote in the last KRaft election. "
		       "If there are other controllers, move the file only while their quorum has a leader. If the "
		       "file was edited, correct it instead";
	if (cause->remedy == KW_REMEDY_REMOVE && strcmp(cause->file, "log-start-offset-checkpoint") == 0)
		return ". As a side effect, records deleted with DeleteRecords become readable again in every "
		       "partition if their segment still exists. So if the file is still legible, correct the marked "
		       "line instead; Kafka accepts no extra blanks or lines";
	if (strcmp(cause->file, "lost+found") == 0)
		return ". If the log directory is the root of a file system, point log.dirs at a subdirectory instead";
	if (cause->remedy == KW_REMEDY_PROPERTIES && script->broker->image.state == KW_IMAGE_ABSENT)
		return ". On a broker that uses ZooKeeper, removing the file is enough";
	if (cause->remedy == KW_REMEDY_PROPERTIES && !*script->broker->directory_id)
		return ". If partitions have no leader after Kafka starts, restart Kafka once more";
	if (script->markers)
		return ". The commands also write the lost transaction markers again, "
		       "so that each transaction keeps its outcome";
	return "";
}

static json_t *advice_text(const struct cf_script *script, const struct kw_finding *cause)
{
	const struct kw_partition *partition = script->partition;
	const struct kw_transaction *open = partition ? kw_transactions_oldest(&partition->served) : NULL;
	const char *index = partition ? strrchr(partition->name, '-') : NULL, *text = cf_advice[cause->remedy];
	bool loses_data = partition && (cause->remedy == KW_REMEDY_EXCISE || cause->remedy == KW_REMEDY_CUT_METADATA ||
					cause->remedy == KW_REMEDY_ACCEPT_LOSS);

	if (script->avoids_cut)
		text = cf_advice[KW_REMEDY_RESTORE_NAME];
	else if (cause->remedy == KW_REMEDY_EXCISE && script->cuts_log)
		text = cf_advice[KW_REMEDY_CUT_METADATA];
	if (cause->remedy == KW_REMEDY_ABORT && open)
		return json_sprintf("%s: kafka-transactions.sh --bootstrap-server HOST:PORT abort --topic %s "
				    "--partition %s --start-offset %" PRId64,
				    text, index ? QUOTED(partition->topic) : "TOPIC", index ? QUOTED(index + 1) : "N",
				    open->first);
	for (size_t i = 0; partition && i < partition->nsegments; i++)
		if (strcmp(basename(partition->segments[i].path), cause->file) == 0 &&
		    is_needless_swap(script, &partition->segments[i]))
			return json_string("move the .swap files out of the log directory; the original segments "
					   "that they would replace still exist");
	if (!loses_data)
		return json_sprintf("%s%s", text, caveat(script, cause));
	return json_sprintf(
		"if %s has all the data, move this partition's directory out of the log directory so that Kafka "
		"replicates the partition again. Otherwise, %s%s",
		partition->is_metadata ? "a majority of the controllers" : "another in-sync replica", text,
		caveat(script, cause));
}

/* This repair needs root, and the others must not run as root, so it comes alone. It changes no content. */
static json_t *access_repair(const struct kw_broker *broker, const struct kw_partition *partition)
{
	const struct kw_report *report = &broker->report;
	json_t *commands = json_array();
	char dir[PATH_MAX], word[4 * PATH_MAX];
	bool is_printable = realpath(partition ? partition->dir : broker->dir, dir) && kt_shell_is_printable(dir);

	if (is_printable && partition) {
		kt_shell_word(dir, word, sizeof word);
		cf_script_add(commands, "chown -hR %u %s && chmod -R u+rwX %s", broker->user, word, word);
	}
	for (size_t i = 0; is_printable && !partition && i < report->nfindings; i++) {
		const char *path = KW_PATH_IN(dir, report->findings[i].file);

		if (report->findings[i].remedy != KW_REMEDY_CHOWN || access(path, F_OK) || !kt_shell_is_printable(path))
			continue;
		kt_shell_word(path, word, sizeof word);
		cf_script_add(commands, "chown -h %u %s && chmod u+rw %s", broker->user, word, word);
	}
	return json_pack("{s:s, s:o, s:b, s:s*}", "text", cf_advice[KW_REMEDY_CHOWN], "commands", commands, "needsRoot",
			 true, "withheld", is_printable ? NULL : CF_UNPRINTABLE_PATH);
}

static bool changes_no_file(enum kw_remedy remedy)
{
	return remedy == KW_REMEDY_NEWER_RELEASE || remedy == KW_REMEDY_RAISE_LEVEL || remedy == KW_REMEDY_SNAPSHOT ||
	       remedy == KW_REMEDY_ALTER_CONFIG || remedy == KW_REMEDY_MIGRATE || remedy == KW_REMEDY_OLD_METADATA;
}

json_t *cf_repair_json(const struct kw_broker *broker, const struct kw_partition *partition)
{
	const struct kw_report *report = partition ? &partition->report : &broker->report;
	struct cf_script script = {
		.broker = broker, .partition = partition, .dir = partition ? partition->dir : broker->dir};
	json_t *repair, *commands;

	if (!report->nfindings)
		return NULL;
	if (report->findings->remedy == KW_REMEDY_CHOWN)
		return access_repair(broker, partition);
	if (changes_no_file(report->findings->remedy))
		return json_pack("{s:s, s:[]}", "text", cf_advice[report->findings->remedy], "commands");
	script.saves = json_object();
	script.checks = json_array();
	script.builds = json_array();
	script.installs = json_array();
	script.touches = json_object();
	cf_script_withhold_if(&script, broker->shutdown == KW_SHUTDOWN_RUNNING, "the broker is running");
	cf_script_withhold_if(&script, kw_lock_state_of(broker->dir) == KW_LOCK_UNKNOWN,
			      "the .lock file cannot be checked, so the broker may be running, and data "
			      "that it is writing may look damaged; run inspect as the broker's OS user");
	cf_script_withhold_if(&script,
			      kw_report_has_remedy(report, KW_REMEDY_COMPARE) ||
				      kw_report_has_remedy(report, KW_REMEDY_FIND_OFFSET) ||
				      kw_report_has_remedy(report, KW_REMEDY_OTHER_PARTITION),
			      "the files alone do not show which data is correct");
	if (partition)
		repair_segments(&script);
	for (size_t i = 0; i < report->nfindings; i++)
		repair_file(&script, &report->findings[i], report->findings[i].remedy == report->findings->remedy);
	for (size_t i = 0; partition && i < partition->nsegments; i++)
		backdate_if_empty(&script, &partition->segments[i]);
	require_same_end(&script);
	commands = cf_script_assemble(&script);
	repair = json_pack("{s:o*, s:o, s:s*}", "text", advice_text(&script, report->findings), "commands", commands,
			   "withheld", script.withheld);
	if (partition)
		cf_advice_add_undecided(partition, repair);
	json_decref(script.saves);
	json_decref(script.touches);
	json_decref(script.checks);
	json_decref(script.builds);
	json_decref(script.installs);
	return repair;
}
