#include "conformance/inspect/export/excerpt.h"

#include <sys/param.h>

#include "lib/logdir/position.h"
#include "lib/wire/input/log_dir.h"
#include "lib/wire/record_time.h"

enum { BATCH_AND_NEXT = 2 };

static bool parse_batch(const uint8_t *p, size_t n, struct kw_batch *batch)
{
	return kw_batch_parse(p, n, batch, NULL) == 0 && batch->magic == 2;
}

static int64_t last_offset(const uint8_t *p, size_t n)
{
	struct kw_batch batch;

	return parse_batch(p, n, &batch) ? kw_record_offset(&batch, batch.lastOffsetDelta) : batch.baseOffset;
}

static json_t *first_offset_of(const struct cf_excerpt *excerpt, uint32_t partition)
{
	return json_object_getn(excerpt->first_offsets, (const char *)&partition, sizeof partition);
}

static void note_offsets(struct cf_excerpt *excerpt, uint32_t partition, struct kw_slice bytes)
{
	int64_t first, last;

	if (!cf_batch_offsets(bytes, &first, &last))
		return;
	if (!excerpt->first_offsets)
		excerpt->first_offsets = json_object();
	if (!first_offset_of(excerpt, partition))
		json_object_setn_new_nocheck(excerpt->first_offsets, (const char *)&partition, sizeof partition,
					     json_integer(first));
	excerpt->source.has_others |= json_object_size(excerpt->first_offsets) > 1;
	if (partition == excerpt->partition)
		excerpt->source.last = MAX(excerpt->source.last, last);
}

static int64_t position_of(const struct cf_excerpt *excerpt)
{
	return excerpt->offset < 0 ? -1 : MAX(excerpt->offset, excerpt->log.start);
}

static void restart(struct cf_excerpt *excerpt, const struct cf_inspector *inspector, struct kw_slice bytes,
		    bool invalid)
{
	bool is_position = excerpt->found && !invalid && inspector->role == KW_STORED;

	excerpt->is_invalid = invalid;
	excerpt->role = inspector->role;
	excerpt->now = inspector->asked ? inspector->asked->now : 0;
	excerpt->version = inspector->in_produce ? inspector->version : -1;
	excerpt->partition = inspector->partition;
	excerpt->origin = inspector->origin;
	cf_stretch_fini(&excerpt->stretch);
	excerpt->stretch = (struct cf_stretch){.position = is_position ? position_of(excerpt) : -1,
					       .max_batches = excerpt->found ? BATCH_AND_NEXT : CF_EXCERPT_BATCHES,
					       .stable_end = INT64_MAX};
	cf_stretch_begin(&excerpt->stretch, &excerpt->lead_in, bytes);
	cf_batch_offsets(bytes, &excerpt->source.first, &excerpt->source.last);
	if (first_offset_of(excerpt, excerpt->partition))
		excerpt->source.first = json_integer_value(first_offset_of(excerpt, excerpt->partition));
}

/* A capture can have the same batch in many responses. */
static bool continues(const struct cf_excerpt *excerpt, const struct cf_inspector *inspector, struct kw_slice bytes)
{
	struct kw_slice last = cf_stretch_bytes(&excerpt->stretch, excerpt->stretch.n - 1);
	struct kw_entry entry, before;

	return excerpt->role == KW_STORED && inspector->role == KW_STORED &&
	       inspector->partition == excerpt->partition && kw_entry_parse(bytes.p, bytes.n, &entry, NULL) == 0 &&
	       kw_entry_parse(last.p, last.n, &before, NULL) == 0 && entry.offset > before.offset;
}

/* A capture or a log directory has the same offset in several partitions, and a producer's batches all begin at 0. */
enum fit { MISSES, FOLLOWS, PRODUCED_WITH_IT, STORED_WITH_IT };

static enum fit fit_of(int64_t offset, const struct cf_inspector *inspector, struct kw_slice bytes)
{
	if (last_offset(bytes.p, bytes.n) < offset)
		return MISSES;
	if (bytes.n < sizeof offset || (int64_t)kw_rd64(bytes.p) > offset)
		return FOLLOWS;
	return inspector->role == KW_STORED ? STORED_WITH_IT : PRODUCED_WITH_IT;
}

/* Returns whether the batch is the best one so far for the offset. */
static bool takes_offset(struct cf_excerpt *excerpt, const struct cf_inspector *inspector, struct kw_slice bytes)
{
	int fit = (int)fit_of(position_of(excerpt), inspector, bytes);

	if (excerpt->offset < excerpt->log.start)
		fit = MIN(fit, FOLLOWS);
	if (fit > excerpt->fit) {
		excerpt->fit = fit;
		excerpt->found = excerpt->is_ambiguous = false;
		return true;
	}
	excerpt->is_ambiguous |= fit == excerpt->fit && excerpt->found && inspector->partition != excerpt->partition;
	return false;
}

static bool is_selected(const struct cf_excerpt *excerpt, const struct cf_inspector *inspector)
{
	return excerpt->only_partition < 0 || inspector->origin.partition == excerpt->only_partition;
}

static void on_entry(void *arg, const struct cf_inspector *inspector, struct kw_slice bytes, bool invalid)
{
	struct cf_excerpt *excerpt = arg;
	bool is_match;

	if (inspector->role == KW_STORED)
		note_offsets(excerpt, inspector->partition, bytes);
	if (!excerpt->found || strcmp(inspector->origin.topic, excerpt->origin.topic) == 0)
		cf_sample_add(&excerpt->sample, &inspector->origin, bytes, excerpt->found);
	if (excerpt->frame_bytes.n > 0 || !is_selected(excerpt, inspector))
		return;
	if (inspector->partition != excerpt->lead_in_partition)
		cf_lead_in_fini(&excerpt->lead_in);
	excerpt->lead_in_partition = inspector->partition;
	is_match = (excerpt->offset < 0 ? invalid : takes_offset(excerpt, inspector, bytes)) && !excerpt->found;
	excerpt->found |= is_match;
	if (excerpt->stretch.n == 0 || is_match)
		restart(excerpt, inspector, bytes, invalid);
	else if (continues(excerpt, inspector, bytes))
		cf_stretch_add(&excerpt->stretch, bytes);
	/* A producer's earlier batch matters only if it is in the same request. */
	if (!excerpt->found && (inspector->role == KW_STORED || inspector->in_produce))
		cf_lead_in_set_previous(&excerpt->lead_in, bytes);
	if (!excerpt->found && excerpt->offset >= 0 && inspector->role == KW_STORED)
		cf_lead_in_follow_transaction(&excerpt->lead_in, bytes);
}

/* Another partition may fit the position as well, and is read until that is known. */
static bool wants_more(void *arg, const struct cf_inspector *inspector)
{
	struct cf_excerpt *excerpt = arg;

	if (excerpt->offset < 0)
		return true;
	if (!is_selected(excerpt, inspector) || (excerpt->is_ambiguous && excerpt->fit == STORED_WITH_IT)) {
		excerpt->source.has_others = true;
		return false;
	}
	if (!excerpt->found || inspector->partition != excerpt->partition || !cf_stretch_is_complete(&excerpt->stretch))
		return true;
	excerpt->source.last = INT64_MAX;
	return false;
}

/* A transaction whose marker is skipped must not stay open. */
static size_t begins_at(void *arg, const struct cf_inspector *inspector, const char *segment, struct kw_slice head)
{
	struct cf_excerpt *excerpt = arg;
	size_t at;

	if (!wants_more(excerpt, inspector))
		return SIZE_MAX;
	at = kw_segment_byte_before(segment, excerpt->log.first_relevant);
	if (at > 0) {
		note_offsets(excerpt, inspector->partition, head);
		cf_lead_in_fini(&excerpt->lead_in);
	}
	return at;
}

static void on_frame(void *arg, const struct kw_object *frame, bool malformed)
{
	struct cf_excerpt *excerpt = arg;

	cf_lead_in_fini(&excerpt->lead_in);
	if (!malformed || excerpt->found || excerpt->offset >= 0)
		return;
	kw_put(&excerpt->frame_bytes, frame->bytes.p, frame->bytes.n);
	excerpt->frame = *frame;
	excerpt->frame.bytes.p = excerpt->frame_bytes.p;
	excerpt->found = true;
}

struct cf_visitor cf_excerpt_visitor(struct cf_excerpt *excerpt, bool may_skip)
{
	return (struct cf_visitor){.entry = on_entry,
				   .frame = on_frame,
				   .begins_at = may_skip && excerpt->offset >= 0 ? begins_at : NULL,
				   .wants_more = may_skip ? wants_more : NULL,
				   .arg = excerpt};
}

void cf_excerpt_enter(struct cf_excerpt *excerpt, const char *file)
{
	struct kw_log_name name = kw_log_name_parse(file);
	struct cf_log_bounds *log = &excerpt->log;
	char dir[PATH_MAX];

	if (excerpt->offset < 0)
		return;
	if (name.type != KW_FILE_SEGMENT || name.base_offset < 0 || *name.state || !kw_log_partition_above(file, dir)) {
		*log = (struct cf_log_bounds){0};
	} else if (strcmp(dir, log->dir) != 0) {
		snprintf(log->dir, sizeof log->dir, "%s", dir);
		log->start = kw_log_start_in(dir);
		log->first_relevant = kw_first_relevant_offset(dir, position_of(excerpt));
	}
}

int cf_excerpt_finish(struct cf_excerpt *excerpt, const char *purpose, struct kt_err *err)
{
	cf_stretch_finish(&excerpt->stretch);
	if (excerpt->stretch.failed)
		return kt_fail(err, KT_ENOMEM, "%s: out of memory", purpose);
	if (excerpt->offset >= 0 && !excerpt->found && excerpt->stretch.n > 0 && !excerpt->source.has_others)
		return kt_fail(err, KT_ERANGE, "%s: --offset %lld is beyond the last batch, which ends at offset %lld",
			       purpose, (long long)excerpt->offset, (long long)excerpt->source.last);
	if (excerpt->offset >= 0 && !excerpt->found)
		return kt_fail(err, KT_ERANGE, "%s: --offset %lld is beyond the last batch%s", purpose,
			       (long long)excerpt->offset, excerpt->only_partition < 0 ? "" : " of that partition");
	if (excerpt->is_ambiguous)
		return kt_fail(err, KT_EUSAGE,
			       "%s: --offset %lld fits batches of several partitions or topics; choose one with "
			       "--partition, or a capture's response with --exchange",
			       purpose, (long long)excerpt->offset);
	if (excerpt->stretch.n == 0 && excerpt->frame_bytes.n == 0)
		return kt_fail(err, KT_ETYPE, "%s: the input contains neither a record batch nor a malformed frame",
			       purpose);
	return 0;
}

void cf_excerpt_fini(struct cf_excerpt *excerpt)
{
	cf_stretch_fini(&excerpt->stretch);
	cf_lead_in_fini(&excerpt->lead_in);
	cf_sample_fini(&excerpt->sample);
	json_decref(excerpt->first_offsets);
	kw_buf_fini(&excerpt->frame_bytes);
}
