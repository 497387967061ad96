#include "conformance/inspect/export/excerpt.h"

#include "lib/wire/record_time.h"

enum { GARBAGE_MAX = 256 };

static void store(struct kw_buf *buf, struct kw_slice bytes)
{
	struct kw_entry entry;

	if (bytes.n > GARBAGE_MAX && kw_set_next(&(struct kw_set){.p = bytes.p, .n = bytes.n}, &entry, NULL) < 0 &&
	    entry.size != bytes.n)
		bytes.n = GARBAGE_MAX;
	kw_buf_clear(buf);
	kw_put(buf, bytes.p, bytes.n);
}

static void keep(struct cf_excerpt *excerpt, struct kw_slice bytes)
{
	store(&excerpt->entries[excerpt->n++], bytes);
}

static bool parse_batch(const uint8_t *p, size_t n, struct kw_batch *batch)
{
	return kw_batch_parse(p, n, batch, NULL) == 0 && batch->magic == 2;
}

static int64_t last_offset(const uint8_t *p, size_t n)
{
	struct kw_batch batch;

	return parse_batch(p, n, &batch) ? kw_record_offset(&batch, batch.lastOffsetDelta) : batch.baseOffset;
}

static bool has_open_transaction(const struct cf_excerpt *excerpt, int64_t producer_id)
{
	struct kw_batch kept;

	for (size_t i = excerpt->n; i-- > 0;)
		if (parse_batch(excerpt->entries[i].p, excerpt->entries[i].n, &kept) && kept.producerId == producer_id)
			return (kept.attributes & (KW_A_TRANSACTIONAL | KW_A_CONTROL)) == KW_A_TRANSACTIONAL;
	return false;
}

static bool ends_kept_transaction(const struct cf_excerpt *excerpt, struct kw_slice bytes)
{
	struct kw_batch marker;

	return parse_batch(bytes.p, bytes.n, &marker) && marker.attributes & KW_A_CONTROL &&
	       has_open_transaction(excerpt, marker.producerId);
}

bool cf_excerpt_is_complete(const struct cf_excerpt *excerpt)
{
	struct kw_batch kept;

	for (size_t i = 0; i < excerpt->n; i++)
		if (parse_batch(excerpt->entries[i].p, excerpt->entries[i].n, &kept) &&
		    has_open_transaction(excerpt, kept.producerId))
			return false;
	return excerpt->found && excerpt->n > excerpt->focus + 1;
}

static void restart(struct cf_excerpt *excerpt, const struct cf_inspector *inspector, struct kw_slice bytes)
{
	const struct kw_buf *previous = &excerpt->previous;

	excerpt->n = 0;
	excerpt->role = inspector->role;
	excerpt->now = inspector->asked ? inspector->asked->now : 0;
	excerpt->version = inspector->in_produce ? inspector->version : -1;
	excerpt->partition = inspector->partition;
	excerpt->origin = inspector->origin;
	if (previous->n > 0 && excerpt->previous_partition == inspector->partition)
		keep(excerpt, (struct kw_slice){previous->p, previous->n});
	excerpt->focus = excerpt->n;
	keep(excerpt, bytes);
}

/* A capture can have the same batch in many responses. */
static bool continues(const struct cf_excerpt *excerpt, const struct cf_inspector *inspector, struct kw_slice bytes)
{
	const struct kw_buf *last = &excerpt->entries[excerpt->n - 1];
	struct kw_entry entry, before;

	return excerpt->role == KW_STORED && inspector->role == KW_STORED &&
	       inspector->partition == excerpt->partition && kw_entry_parse(bytes.p, bytes.n, &entry, NULL) == 0 &&
	       kw_entry_parse(last->p, last->n, &before, NULL) == 0 && entry.offset > before.offset;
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
	int fit = (int)fit_of(excerpt->offset, inspector, bytes);

	if (fit > excerpt->fit) {
		excerpt->fit = fit;
		excerpt->found = excerpt->is_ambiguous = false;
		return true;
	}
	excerpt->is_ambiguous |= fit == excerpt->fit && excerpt->found && inspector->partition != excerpt->partition;
	return false;
}

static void on_entry(void *arg, const struct cf_inspector *inspector, struct kw_slice bytes, bool invalid)
{
	struct cf_excerpt *excerpt = arg;
	size_t wanted = excerpt->found ? excerpt->focus + 2 : CF_EXCERPT_BATCHES;
	bool matches;

	if (excerpt->frame_bytes.n > 0 ||
	    (excerpt->only_partition >= 0 && inspector->origin.partition != excerpt->only_partition))
		return;
	matches = excerpt->offset < 0 ? invalid : takes_offset(excerpt, inspector, bytes);
	if (excerpt->n == 0 || (matches && !excerpt->found)) {
		restart(excerpt, inspector, bytes);
		excerpt->is_invalid = invalid;
	} else if (continues(excerpt, inspector, bytes) &&
		   (excerpt->n < wanted || ends_kept_transaction(excerpt, bytes))) {
		keep(excerpt, bytes);
	}
	excerpt->found |= matches;
	/* A producer's earlier batch matters only if it is in the same request. */
	if (!excerpt->found && (inspector->role == KW_STORED || inspector->in_produce)) {
		store(&excerpt->previous, bytes);
		excerpt->previous_partition = inspector->partition;
	}
}

static void on_frame(void *arg, const struct kw_object *frame, bool malformed)
{
	struct cf_excerpt *excerpt = arg;

	kw_buf_clear(&excerpt->previous);
	if (!malformed || excerpt->found || excerpt->offset >= 0)
		return;
	kw_put(&excerpt->frame_bytes, frame->bytes.p, frame->bytes.n);
	excerpt->frame = *frame;
	excerpt->frame.bytes.p = excerpt->frame_bytes.p;
	excerpt->found = true;
}

struct cf_visitor cf_excerpt_visitor(struct cf_excerpt *excerpt)
{
	return (struct cf_visitor){on_entry, on_frame, excerpt};
}

void cf_excerpt_fini(struct cf_excerpt *excerpt)
{
	for (size_t i = 0; i < sizeof excerpt->entries / sizeof *excerpt->entries; i++)
		kw_buf_fini(&excerpt->entries[i]);
	kw_buf_fini(&excerpt->previous);
	kw_buf_fini(&excerpt->frame_bytes);
}
