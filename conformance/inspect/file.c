#include "conformance/inspect/file.h"

#include "conformance/inspect/indexes.h"
#include "conformance/inspect/recovery.h"
#include "conformance/inspect/rejections.h"
#include "conformance/inspect/value.h"
#include "kw_messages.h"
#include "lib/logdir/partition.h"
#include "lib/logdir/snapshot.h"

/* ---- segments ---- */

/* Returns whether the effect of the remainder on log recovery is known. */
static bool show_remainder(struct cf_inspector *inspector, const struct kw_stream *stream,
			   struct cf_set_position *position, struct cf_recovery *recovery, bool is_closed)
{
	struct kw_slice rest = kw_stream_window(stream);
	struct kw_entry entry;
	char where[40];

	if (!is_closed && kw_stream_is_preallocated(stream)) {
		cf_tree_note(&inspector->tree, "preallocated",
			     "%zu zero bytes of unused space, as written by a broker with log.preallocate=true",
			     stream->size - stream->base);
		return false;
	}
	if (stream->at_end || kw_set_next(&(struct kw_set){.p = rest.p, .n = rest.n}, &entry, NULL) != KT_ETRUNC) {
		cf_inspect_batches(inspector, &rest, 0, rest.n, position);
		cf_recovery_add(recovery, &rest);
		return stream->at_end || recovery->at <= stream->base;
	}
	snprintf(where, sizeof where, "batch %zu", position->number);
	cf_inspect_fault(inspector, &(struct cf_place){.at = KW_E_LENGTH, .size = sizeof entry.length}, &rest, where,
			 stream->size && entry.magic == 2 ? "the batch length is wrong: the batch would extend past "
							    "the end of the file or fail its CRC check"
							  : "the batch length is implausibly large",
			 0);
	if (inspector->visitor.entry)
		inspector->visitor.entry(inspector->visitor.arg, inspector, rest, true);
	if (!recovery->why[0])
		snprintf(recovery->why, sizeof recovery->why, "the batch's length or CRC is wrong");
	return true;
}

/* A segment while it is shown. */
struct showing {
	struct cf_inspector *inspector;
	struct cf_input *input;
	struct cf_set_position position;
	struct cf_recovery recovery;
	struct cf_companions companions;
	size_t reported; /* damaged ranges */
	bool is_scanned, is_abandoned;
	bool has_footer; /* of a metadata snapshot */
};

/* Shows batches until the stream cannot frame another. */
static void show_run(struct showing *it, struct kt_err *err)
{
	struct cf_inspector *inspector = it->inspector;
	struct kw_stream *stream = &it->input->stream;
	struct kw_slice batches;

	while (!err->code && kw_stream_next_batches(stream, &batches, err)) {
		it->is_abandoned = inspector->visitor.wants_more &&
				   !inspector->visitor.wants_more(inspector->visitor.arg, inspector);
		if (it->is_abandoned)
			break;
		inspector->tree.base = it->companions.segment.end = stream->base;
		cf_inspect_batches(inspector, &batches, 0, batches.n, &it->position);
		cf_recovery_add(&it->recovery, &batches);
		it->has_footer =
			it->input->name.type == KW_FILE_METADATA_SNAPSHOT && kw_ends_with_snapshot_footer(batches);
		if (it->companions.n > 0)
			cf_segment_add(&it->companions.segment, &batches, err);
		if (inspector->progress)
			inspector->progress(inspector->progress_arg, stream->base, stream->size);
	}
	inspector->tree.base = stream->base;
}

static void scan_for_damage(struct showing *it, struct kt_err *err)
{
	struct kw_scan *scan = &it->companions.segment.scan;
	struct kw_reader reader;
	struct kw_stored first;

	it->is_scanned = true;
	*scan = (struct kw_scan){.base = it->input->name.base_offset, .limit = INT64_MAX};
	if (kw_reader_open(&reader, it->input->path, err) == 0) {
		if (scan->base < 0)
			scan->base =
				kw_reader_frame(&reader, 0, &first) == KW_FRAMED && first.first > 0 ? first.first : 0;
		kw_scan_run(scan, &reader);
	}
	kw_reader_close(&reader);
}

/* Names the damaged ranges up to where the stream stopped. True if it has moved on to intact batches. */
static bool resume(struct showing *it, struct kt_err *err)
{
	struct cf_segment *segment = &it->companions.segment;
	struct kw_stream *stream = &it->input->stream;
	const struct kw_damage *damage = NULL;
	char text[300];

	if (!it->inspector->faults || !stream->size || strcmp(it->input->path, "-") == 0)
		return false;
	if (!it->is_scanned)
		scan_for_damage(it, err);
	it->inspector->tree.base = 0;
	while (it->reported < segment->scan.ndamage && segment->scan.damage[it->reported].at <= stream->base) {
		damage = &segment->scan.damage[it->reported++];
		if (damage->next < 0)
			continue;
		kw_damage_text(damage, INT64_MAX, text, sizeof text);
		cf_tree_leaf(&it->inspector->tree,
			     &(struct cf_place){.at = damage->at, .size = damage->end - damage->at}, "damaged range",
			     json_pack("{s:I, s:I}", "firstOffset", (json_int_t)damage->first, "resumeOffset",
				       (json_int_t)damage->next),
			     text, false);
		if (!*it->inspector->note)
			snprintf(it->inspector->note, sizeof it->inspector->note, "%s", text);
	}
	/* If the stream passed the range batch by batch, it has shown what follows. */
	if (!damage || damage->next < 0 || (damage->end < stream->base && damage->kind != KW_DAMAGE_HEADER) ||
	    stream->base >= stream->size)
		return false;
	while (segment->n && segment->v[segment->n - 1].at >= damage->at)
		segment->n--;
	it->position.next_offset = damage->first;
	return kw_stream_seek(stream, damage->end, err) == 0;
}

static bool is_in_running_broker(const char *file)
{
	char dir[PATH_MAX];

	if (!kw_log_partition_above(file, dir))
		return false;
	*basename(dir) = '\0';
	return kw_shutdown_of(dir) == KW_SHUTDOWN_RUNNING;
}

/* A running broker appends before it indexes, so the segment must be read after its indexes. If compaction has
 * replaced the segment meanwhile, the indexes may be those of the new one. */
static void follow_running_broker(struct showing *it, struct kt_err *err)
{
	struct cf_segment *segment = &it->companions.segment;

	segment->is_growing = !segment->is_closed;
	it->inspector->cut_is_fine |= segment->is_growing;
	if (!kw_stream_is_at(&it->input->stream, it->input->path))
		it->inspector->excerpt = true;
	else if (!err->code && kw_is_regular_file(it->input->path))
		kw_stream_reread(&it->input->stream, err);
}

/* In a directory, the verdict reports this. Early releases wrote bootstrap.checkpoint without a footer. */
static void check_footer(const struct showing *it)
{
	const struct cf_input *input = it->input;
	struct cf_inspector *inspector = it->inspector;

	if (input->name.type != KW_FILE_METADATA_SNAPSHOT || it->has_footer || inspector->excerpt ||
	    inspector->faults || inspector->file_faults ||
	    (inspector->batches && strcmp(basename(input->path), "bootstrap.checkpoint") == 0))
		return;
	cf_inspect_fault(inspector, &(struct cf_place){.at = input->stream.base}, &(struct kw_slice){0}, "",
			 KW_NO_SNAPSHOT_FOOTER, 0);
}

/* Returns false if the visitor wants nothing of the segment. */
static bool begin_segment(struct showing *it, struct kt_err *err)
{
	const struct cf_visitor *visitor = &it->inspector->visitor;
	struct cf_input *input = it->input;
	bool is_live = input->name.type == KW_FILE_SEGMENT && input->name.base_offset >= 0 && !*input->name.state;
	bool is_partial = is_live && visitor->begins_at;
	size_t at;

	if (is_partial)
		it->companions.segment.is_closed = kw_has_later_segment(input->path);
	else
		cf_companions_load(&it->companions, input->path, err);
	if (input->name.base_offset >= 0 && is_in_running_broker(input->path))
		follow_running_broker(it, err);
	at = is_partial ? visitor->begins_at(visitor->arg, it->inspector, input->path, kw_stream_window(&input->stream))
			: 0;
	if (at > 0 && at != SIZE_MAX)
		kw_stream_seek(&input->stream, at, err);
	return at != SIZE_MAX;
}

static void show_segment(struct cf_inspector *inspector, struct cf_input *input, struct kt_err *err)
{
	int64_t base = input->name.base_offset;
	struct showing it = {.inspector = inspector,
			     .input = input,
			     .position = {.next_offset = base,
					  .in_segment = input->name.type == KW_FILE_SEGMENT && base >= 0,
					  .base_offset = base},
			     .recovery = {.rebuild = kw_rebuild_begin(base, KW_DEFAULT_INDEX_INTERVAL)}};
	struct cf_segment *segment = &it.companions.segment;
	struct kw_stream *stream = &input->stream;
	bool recovery_known = false;

	if (!inspector->role_given)
		inspector->role = KW_STORED;
	/* These are still being written. */
	inspector->excerpt = strcmp(input->name.state, ".part") == 0 || strcmp(input->name.state, ".cleaned") == 0;
	if (inspector->log_end && *inspector->log_end > it.position.next_offset)
		it.position.next_offset = *inspector->log_end;
	if (!begin_segment(&it, err))
		return;
	do {
		show_run(&it, err);
		if (it.is_abandoned)
			break;
		recovery_known |=
			!err->code && show_remainder(inspector, stream, &it.position, &it.recovery, segment->is_closed);
	} while (!err->code && resume(&it, err));
	inspector->tree.base = 0;
	cf_note_file_fault(inspector, input->path);
	if (inspector->log_end)
		*inspector->log_end = inspector->faults ? 0 : it.position.next_offset;
	if (recovery_known && (inspector->faults > 0 || (inspector->asked && inspector->asked->detailed)))
		cf_inspect_recovery(inspector, &it.recovery,
				    stream->at_end || !stream->size ? stream->base + stream->window.n : stream->size);
	if (!err->code && !it.is_abandoned) {
		check_footer(&it);
		cf_inspect_companions(inspector, &it.companions);
	}
	cf_companions_fini(&it.companions);
}

/* ---- batches and frames ---- */

static int count_fault(void *count, const struct kw_fault *fault)
{
	(void)fault;
	++*(int *)count;
	return 0;
}

/* A producer sends one data batch at offset 0. If it is valid only in a log, its leader epoch decides: a broker never
 * stores -1, and producers send -1 or 0. */
static enum kw_role guess_role(struct kw_slice bytes, bool *ambiguous)
{
	struct kw_set set = {.p = bytes.p, .n = bytes.n};
	int produced = 0, stored = 0;
	struct kw_entry entry;

	if (kw_set_next(&set, &entry, NULL) <= 0 || set.at < set.n || entry.magic < 2 || entry.offset != 0)
		return KW_STORED;
	kw_entry_faults(&entry, KW_PRODUCED, count_fault, &produced);
	kw_entry_faults(&entry, KW_STORED, count_fault, &stored);
	if (stored >= produced)
		return KW_PRODUCED;
	if (kw_rd16(entry.p + KW_B_ATTRIBUTES) & KW_A_CONTROL)
		return KW_STORED;
	*ambiguous |= stored == 0 && kw_rd32(entry.p + KW_B_LEADER_EPOCH) == 0;
	return (int32_t)kw_rd32(entry.p + KW_B_LEADER_EPOCH) < 0 ? KW_PRODUCED : KW_STORED;
}

/* Batches that all begin at offset 0 are separate sends, such as retries, and no log. */
static bool are_separate_sends(struct kw_slice bytes)
{
	struct kw_set set = {.p = bytes.p, .n = bytes.n};
	struct kw_entry entry;

	while (kw_set_next(&set, &entry, NULL) > 0)
		if (entry.magic < 2 || entry.offset != 0 || (int32_t)kw_rd32(entry.p + KW_B_LEADER_EPOCH) > 0)
			return false;
	return set.at == set.n && set.n > 0;
}

static void show_batches(struct cf_inspector *inspector, struct kw_slice bytes, bool *ambiguous)
{
	inspector->role = guess_role(bytes, ambiguous);
	inspector->was_accepted = bytes.n > KW_B_MAGIC && (int32_t)kw_rd32(bytes.p + KW_B_LEADER_EPOCH) > 0;
	cf_inspect_set(inspector, &bytes, 0, bytes.n, -1);
	inspector->was_accepted = false;
	cf_tree_note(&inspector->tree, "assumed",
		     inspector->role == KW_STORED ? "the batches were stored by a broker; use --produced to validate "
						    "them as producer input"
						  : "the batches were sent by a producer; use --stored to validate "
						    "them as stored log data");
}

static void show_object(struct cf_inspector *inspector, const struct kw_object *object, bool *ambiguous)
{
	struct kw_set set = {.p = object->bytes.p, .n = object->bytes.n};
	struct kw_entry entry;

	if (object->as.kind != KW_OBJECT_BATCHES)
		cf_inspect_object(inspector, object);
	else if (inspector->role_given)
		cf_inspect_set(inspector, &object->bytes, 0, object->bytes.n, -1);
	else if (!are_separate_sends(object->bytes))
		show_batches(inspector, object->bytes, ambiguous);
	else
		while (kw_set_next(&set, &entry, NULL) > 0)
			show_batches(inspector, (struct kw_slice){entry.p, entry.size}, ambiguous);
}

bool cf_inspect_objects(struct cf_inspector *inspector, const struct kw_objects *objects)
{
	bool ambiguous = false;

	if (objects->rebuilt && !inspector->role_given) {
		inspector->role = KW_STORED;
		inspector->role_given = true;
	}
	inspector->rebuilt = objects->rebuilt;
	inspector->excerpt = objects->notation != NULL;
	for (size_t i = 0; i < objects->n; i++)
		show_object(inspector, &objects->v[i], &ambiguous);
	if (objects->approximate)
		snprintf(inspector->note, sizeof inspector->note,
			 "the kafka-dump-log output omits data for %zu of its batches, so kassay substituted "
			 "filler bytes and recomputed the CRC",
			 objects->approximate);
	if (objects->skipped) {
		snprintf(inspector->note, sizeof inspector->note,
			 "skipped %zu of the input's bytes, which are not recognized as Kafka data or use a "
			 "different text encoding than the rest of the input",
			 objects->skipped);
		inspector->incomplete = true;
	}
	return !ambiguous;
}

/* ---- any input ---- */

static void open_root(struct cf_inspector *inspector, const struct cf_input *input)
{
	static const char *const inputs[] = {"log segment",	"network capture",    "requests, responses or batches",
					     "kassay document", "log directory file", "error messages",
					     "record value"};
	static const char *const kinds[] = {"", "record batches", "request", "response"};
	const struct kw_objects *objects = &input->objects;
	size_t size = input->stream.at_end ? input->stream.window.n : input->stream.size;
	char text[120];

	if (input->kind == CF_IN_OBJECTS || input->kind == CF_IN_DOCUMENT || input->kind == CF_IN_ERRORS)
		size = objects->n == 1 ? objects->v->bytes.n : 0;
	if (input->kind == CF_IN_VALUE)
		size = input->value.n;
	snprintf(text, sizeof text, "%s%s%s", objects->n == 1 ? kinds[objects->v->as.kind] : inputs[input->kind],
		 objects->notation ? ", as " : "", objects->notation ? objects->notation : "");
	cf_tree_open(&inspector->tree, &(struct cf_place){.size = size, .none = size == 0}, input->path, text);
}

int cf_inspect_input(struct cf_inspector *inspector, struct cf_input *input, const struct cf_pcap_filter *filter,
		     struct kt_err *err)
{
	struct kw_slice bytes = kw_stream_window(&input->stream);

	open_root(inspector, input);
	switch (input->kind) {
	case CF_IN_SEGMENT:
		show_segment(inspector, input, err);
		break;
	case CF_IN_PCAP:
		cf_inspect_pcap(inspector, cf_input_capture(input), filter, err);
		break;
	case CF_IN_OBJECTS:
		if (!cf_inspect_objects(inspector, &input->objects))
			kt_fail(err, KT_EUSAGE,
				"is valid as stored log data, but invalid as producer input; specify its origin with "
				"--stored (from a log) or --produced (from a producer)");
		break;
	case CF_IN_DOCUMENT:
		if (cf_inspect_document(inspector, input->document.root, err) == 0)
			kt_fail(err, KT_ETYPE, "contains neither record batches nor Kafka requests or responses");
		break;
	case CF_IN_BESIDE:
		cf_inspect_alone(inspector, input->path, &bytes, input->name.base_offset);
		break;
	case CF_IN_VALUE:
		cf_inspect_value(inspector, input->value);
		break;
	case CF_IN_ERRORS:
		cf_error_log_show(&input->errors, &inspector->tree);
		inspector->incomplete = true;
		break;
	}
	/* A write's error is routine only if some write succeeds. */
	if (inspector->write_error && !inspector->has_written && !inspector->rejections)
		cf_inspect_rejection(inspector, KW_API_Produce, kw_error_name(inspector->write_error));
	if (inspector->rejections && !inspector->faults && inspector->tree.json)
		cf_tree_note(&inspector->tree, "rejected", "%s", inspector->rejection);
	if (inspector->payloads && *inspector->payloads->times.note && inspector->tree.json)
		cf_tree_note(&inspector->tree, "implausibleTimestamp", "%s", inspector->payloads->times.note);
	if (err->code)
		cf_tree_leaf(&inspector->tree, &(struct cf_place){.none = true}, "error", json_string(err->text),
			     err->text, true);
	cf_tree_close(&inspector->tree);
	return err->code;
}
