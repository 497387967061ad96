#include "loadgen/measure/streams.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "loadgen/measure/ledger.h"

/* The records of one producer in one partition. */
struct stream {
	uint64_t key[3];
	struct lg_extents seen;
	int64_t skipped;
	struct lg_gap_range range;
};

static int compare_streams(const void *left, const void *right)
{
	const struct stream *a = left, *b = right;

	return memcmp(a->key, b->key, sizeof a->key);
}

static struct stream stream_for(const struct lg_stamp *stamp)
{
	return (struct stream){
		.key = {stamp->run, stamp->producer, (uint64_t)stamp->topic << 32 | (uint32_t)stamp->partition},
		.range = {stamp->topic, stamp->partition, INT64_MAX, 0}};
}

static struct stream *stream_of(struct lg_streams *streams, const struct lg_stamp *stamp)
{
	struct stream wanted = stream_for(stamp), *added;
	struct stream **found = tfind(&wanted, &streams->tree, compare_streams);

	if (found)
		return *found;
	added = malloc(sizeof *added);
	if (!added)
		return NULL;
	*added = wanted;
	if (tsearch(added, &streams->tree, compare_streams))
		return added;
	free(added);
	return NULL;
}

static int64_t width(const struct lg_extents *seen)
{
	return seen->n > 0 ? seen->v[seen->n - 1].sequence + seen->v[seen->n - 1].count - seen->v[0].sequence : 0;
}

bool lg_streams_see(struct lg_streams *streams, const struct lg_stamp *stamp, int64_t offset)
{
	struct lg_extent one = {.sequence = stamp->sequence, .offset = stamp->sequence, .count = 1};
	struct stream *stream = stream_of(streams, stamp);
	int64_t before;

	if (!stream || one.sequence < 0 || one.sequence > LG_OFFSET_MAX)
		return stream;
	if (lg_extents_find(&stream->seen, one.sequence)) {
		streams->duplicated++;
		return true;
	}
	before = width(&stream->seen);
	if (!lg_extents_add(&stream->seen, &one))
		return false;
	stream->skipped += width(&stream->seen) - before - 1;
	streams->skipped += width(&stream->seen) - before - 1;
	stream->range.first = MIN(stream->range.first, offset);
	stream->range.last = MAX(stream->range.last, offset);
	return true;
}

bool lg_streams_see_aborted(struct lg_streams *streams, const struct lg_stamp *stamp)
{
	struct stream wanted = stream_for(stamp), **found = tfind(&wanted, &streams->tree, compare_streams);
	struct lg_extents *seen = found ? &(*found)->seen : NULL;

	if (!seen || seen->n == 0 || stamp->sequence < seen->v[0].sequence ||
	    stamp->sequence >= seen->v[0].sequence + width(seen) || lg_extents_find(seen, stamp->sequence))
		return true;
	streams->aborted++;
	return lg_streams_see(streams, stamp, (*found)->range.first);
}

struct range_list {
	struct lg_gap_range *v; /* NULL while they are counted */
	size_t n;
};

static void list_range(const void *node, VISIT visit, void *arg)
{
	const struct stream *stream = *(const struct stream *const *)node;
	struct range_list *list = arg;

	if ((visit != postorder && visit != leaf) || stream->skipped == 0)
		return;
	if (list->v)
		list->v[list->n] = stream->range;
	list->n++;
}

bool lg_streams_gap_ranges(const struct lg_streams *streams, struct lg_gap_range **ranges, size_t *n)
{
	struct range_list list = {0};

	twalk_r(streams->tree, list_range, &list);
	list = (struct range_list){calloc(list.n + 1, sizeof *list.v), 0};
	if (list.v)
		twalk_r(streams->tree, list_range, &list);
	*ranges = list.v;
	*n = list.n;
	return list.v;
}

static void free_stream(void *stream)
{
	free(((struct stream *)stream)->seen.v);
	free(stream);
}

void lg_streams_fini(struct lg_streams *streams)
{
	tdestroy(streams->tree, free_stream);
}
