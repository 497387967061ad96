/* Clients are tested on what producers usually write, so their bugs show where a broker has rewritten the log or a
 * producer differs from the others. The description covers a whole fetch, because some clients decode all of a response
 * before they deliver its first record. It gives hints and no verdict, since every property but the first is legal. */
#include "conformance/inspect/position/description.h"

#include <inttypes.h>

#include "lib/logdir/scan.h"

/* X(symbol, whether it is usual if most batches have it, text after "3 batches") */
#define PROPERTIES(X)                                                                                        \
	X(UNREADABLE, false, "that cannot be read")                                                          \
	X(EMPTY, false, "without records, as compaction leaves them")                                        \
	X(EMPTY_TAIL, false, "whose last offsets have no records, so a client must skip to the batch's end") \
	X(HOLES, false, "from which compaction has removed records")                                         \
	X(AFTER_GAP, false, "after a gap in the offsets")                                                    \
	X(DELETE_HORIZON, false, "with a delete horizon in place of the base timestamp")                     \
	X(ABORTED, false, "of aborted records, which a read_committed consumer must skip")                   \
	X(OPEN, false, "of the oldest transaction without a marker")                                         \
	X(ABORT_MARKER, false, "with an abort marker")                                                       \
	X(OTHER_MARKER, false, "with a commit marker or another control record")                             \
	X(OVERSIZED, false, "larger than the default fetch size of 1 MiB")                                   \
	X(NEW_EPOCH, false, "with another leader epoch than the one before")                                 \
	X(OLD_FORMAT, false, "in the old message format 0 or 1")                                             \
	X(WIDE_OFFSETS, false, "with offsets beyond 32 bits")                                                \
	X(NULL_HEADER, false, "with a null header value")                                                    \
	X(NULL_VALUE, false, "with a null value (a tombstone)")                                              \
	X(EMPTY_VALUE, true, "with an empty value")                                                          \
	X(NULL_KEY, true, "with a null key")                                                                 \
	X(HEADERS, true, "with headers")                                                                     \
	X(NO_TIMESTAMP, true, "without a timestamp")                                                         \
	X(APPEND_TIME, true, "with the timestamp type LogAppendTime")                                        \
	X(UNCOMPRESSED, true, "without compression")                                                         \
	X(GZIP, true, "compressed with gzip")                                                                \
	X(SNAPPY, true, "compressed with snappy")                                                            \
	X(LZ4, true, "compressed with lz4")                                                                  \
	X(ZSTD, true, "compressed with zstd")

enum property {
#define X(symbol, can_be_usual, text) symbol,
	PROPERTIES(X)
#undef X
		PROPERTY_COUNT
};

static const struct {
	bool can_be_usual;
	const char *text;
} properties[] = {
#define X(symbol, can_be_usual, text) {can_be_usual, text},
	PROPERTIES(X)
#undef X
};

enum { TEXT_SIZE = 200 };

/* ---- the properties of a batch ---- */

struct batch_facts {
	bool has[PROPERTY_COUNT];
	int64_t records, last_record;
};

static int add_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct batch_facts *facts = arg;

	(void)index;
	facts->records++;
	facts->last_record = item->offset;
	facts->has[NULL_VALUE] |= item->value.n < 0;
	facts->has[EMPTY_VALUE] |= item->value.n == 0;
	facts->has[NULL_KEY] |= item->key.n < 0;
	facts->has[HEADERS] |= item->nheaders > 0;
	facts->has[NO_TIMESTAMP] |= item->timestamp < 0;
	facts->has[APPEND_TIME] |= item->timestampType == KW_LOG_APPEND_TIME;
	for (int32_t i = 0; item->headers && i < item->nheaders; i++)
		facts->has[NULL_HEADER] |= item->headers[i].value.n < 0;
	return 0;
}

static bool is_new_epoch(const struct kw_buf *batch, const struct kw_buf *before)
{
	return batch->p[KW_E_MAGIC] == 2 && before->n > KW_E_MAGIC && before->p[KW_E_MAGIC] == 2 &&
	       kw_rd32(batch->p + KW_B_LEADER_EPOCH) != kw_rd32(before->p + KW_B_LEADER_EPOCH);
}

static struct batch_facts facts_of(const struct cf_stretch *stretch, size_t i)
{
	static const enum property codecs[] = {
		[KW_NONE] = UNCOMPRESSED, [KW_GZIP] = GZIP, [KW_SNAPPY] = SNAPPY, [KW_LZ4] = LZ4, [KW_ZSTD] = ZSTD};
	const struct cf_kept_batch *batch = &stretch->v[i];
	bool is_marker = batch->attributes & KW_A_CONTROL;
	struct batch_facts facts = {0};
	bool *has = facts.has;
	struct kw_entry entry;
	enum kw_walk why;

	if (kw_set_next(&(struct kw_set){.p = batch->bytes.p, .n = batch->bytes.n}, &entry, NULL) <= 0 ||
	    kw_entry_check(&entry, NULL) || kw_entry_walk(&entry, NULL, add_record, &facts, &why, NULL))
		return (struct batch_facts){.has[UNREADABLE] = true};
	has[EMPTY] = facts.records == 0;
	has[EMPTY_TAIL] = facts.records > 0 && facts.last_record < batch->last;
	has[HOLES] = facts.records > 0 && facts.records <= facts.last_record - batch->first;
	has[AFTER_GAP] = batch->first > (i > stretch->focus ? batch[-1].last + 1 : stretch->position);
	has[DELETE_HORIZON] = batch->attributes & KW_A_DELETE_HORIZON;
	has[ABORTED] = !is_marker && batch->state == CF_TXN_ABORTED;
	has[OPEN] = batch->state == CF_TXN_OPEN && batch->opened_at == cf_stretch_oldest_open(stretch);
	has[ABORT_MARKER] = is_marker && batch->state == CF_TXN_ABORTED;
	has[OTHER_MARKER] = is_marker && batch->state != CF_TXN_ABORTED;
	has[OVERSIZED] = entry.size > CF_DEFAULT_FETCH_BYTES;
	has[NEW_EPOCH] = i > stretch->focus && is_new_epoch(&batch->bytes, &batch[-1].bytes);
	has[OLD_FORMAT] = batch->has_old_format;
	has[WIDE_OFFSETS] = batch->last > INT32_MAX;
	if (!is_marker && facts.records > 0 && kw_entry_codec(&entry) <= KW_ZSTD)
		has[codecs[kw_entry_codec(&entry)]] = true;
	return facts;
}

/* ---- where they occur ---- */

struct occurrence {
	enum property property;
	size_t batches;
	size_t first, run; /* the index of the first one, and how many follow each other from there */
};

struct survey {
	struct occurrence of[PROPERTY_COUNT];
	size_t data_batches, largest;
};

static void take_survey(const struct cf_stretch *stretch, struct survey *survey)
{
	*survey = (struct survey){.largest = stretch->focus};
	for (size_t i = stretch->focus; i < stretch->end; i++) {
		struct batch_facts facts = facts_of(stretch, i);

		survey->data_batches += facts.records > 0 && !(stretch->v[i].attributes & KW_A_CONTROL);
		if (stretch->v[i].bytes.n > stretch->v[survey->largest].bytes.n)
			survey->largest = i;
		for (enum property property = 0; property < PROPERTY_COUNT; property++) {
			struct occurrence *it = &survey->of[property];

			if (!facts.has[property])
				continue;
			if (it->batches++ == 0)
				*it = (struct occurrence){.property = property, .batches = 1, .first = i};
			it->run += it->first + it->run == i;
		}
	}
}

static bool is_unusual(const struct survey *survey, const struct occurrence *it)
{
	return it->batches > 0 && (!properties[it->property].can_be_usual || 2 * it->batches <= survey->data_batches);
}

static int compare_occurrences(const void *a, const void *b)
{
	const struct occurrence *x = a, *y = b;

	return x->first != y->first ? (x->first > y->first) - (x->first < y->first)
				    : (int)x->property - (int)y->property;
}

/* ---- the text ---- */

static const char *batches_word(size_t n)
{
	return n == 1 ? "batch" : "batches";
}

static json_t *property_line(const struct cf_stretch *stretch, const struct occurrence *it, const char *partition)
{
	const struct cf_kept_batch *first = &stretch->v[it->first];
	char more[TEXT_SIZE] = "";

	if (it->batches > it->run)
		snprintf(more, sizeof more, "; %zu more later in the fetch", it->batches - it->run);
	return json_sprintf("%s%s: %zu %s %s%s", partition, KW_OFFSETS(first->first, first[it->run - 1].last), it->run,
			    batches_word(it->run), properties[it->property].text, more);
}

static const char *delivery_text(const struct cf_stretch *stretch, const struct survey *survey, char text[TEXT_SIZE])
{
	const struct cf_kept_batch *batch = cf_stretch_first_delivery(stretch);
	const struct occurrence *unreadable = &survey->of[UNREADABLE];

	if (unreadable->batches > 0 && (!batch || &stretch->v[unreadable->first] < batch))
		return "a batch that cannot be read comes before any record to deliver";
	if (!batch)
		return "there is no record to deliver";
	if (batch->state == CF_TXN_OPEN)
		snprintf(text, TEXT_SIZE,
			 "a read_committed consumer waits for the transaction that began at offset %" PRId64,
			 batch->first);
	else
		snprintf(text, TEXT_SIZE, "the first %srecord to deliver is at offset %" PRId64,
			 survey->of[ABORTED].batches ? "committed " : "", batch->next_record);
	return text;
}

static json_t *position_line(const struct cf_stretch *stretch, const struct survey *survey, const char *partition,
			     bool is_ordinary)
{
	const struct cf_kept_batch *at = &stretch->v[stretch->focus], *largest = &stretch->v[survey->largest];
	const char *codec = kw_codec_name(at->attributes & KW_A_CODEC);
	const char *place = stretch->position < at->first    ? "before"
			    : stretch->position == at->first ? "at the start of"
							     : "inside";
	size_t n = stretch->end - stretch->focus;
	char delivery[TEXT_SIZE];

	return json_sprintf("%soffset %" PRId64 " is %s a %s%sbatch of %zu bytes (%s), and %s. Up to offset %" PRId64
			    ", a consumer fetches %zu %s; the largest has %zu bytes, at offset %" PRId64 "%s",
			    partition, stretch->position, place, codec && at->attributes & KW_A_CODEC ? codec : "",
			    codec && at->attributes & KW_A_CODEC ? " " : "", at->bytes.n,
			    KW_OFFSETS(at->first, at->last), delivery_text(stretch, survey, delivery),
			    stretch->v[stretch->end - 1].last, n, batches_word(n), largest->bytes.n, largest->first,
			    is_ordinary ? ". Only the consumer can show whether it reads these batches" : "");
}

json_t *cf_describe_position(const struct cf_stretch *stretch, int32_t partition)
{
	char prefix[sizeof "partition 2147483647, "] = "";
	struct occurrence unusual[PROPERTY_COUNT];
	json_t *lines = json_array();
	struct survey survey;
	size_t n = 0;

	if (partition >= 0)
		snprintf(prefix, sizeof prefix, "partition %d, ", (int)partition);
	take_survey(stretch, &survey);
	for (enum property property = 0; property < PROPERTY_COUNT; property++)
		if (is_unusual(&survey, &survey.of[property]))
			unusual[n++] = survey.of[property];
	qsort(unusual, n, sizeof *unusual, compare_occurrences);
	json_array_append_new(lines, position_line(stretch, &survey, prefix, n == 0));
	for (size_t i = 0; i < n; i++)
		json_array_append_new(lines, property_line(stretch, &unusual[i], prefix));
	return lines;
}
