#include "loadgen/measure/streams.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "loadgen/measure/ledger.h"

/* The records of one producer in one partition. */
struct stream {
	uint64_t key[3];
	struct lg_extents seen;
};

static int compare_streams(const void *left, const void *right)
{
	const struct stream *a = left, *b = right;

	return memcmp(a->key, b->key, sizeof a->key);
}

static struct stream *stream_of(struct lg_streams *streams, const struct lg_stamp *stamp)
{
	struct stream wanted = {.key = {stamp->run, stamp->producer, (uint64_t)stamp->partition}}, *added;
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

bool lg_streams_see(struct lg_streams *streams, const struct lg_stamp *stamp)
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
	streams->skipped += width(&stream->seen) - before - 1;
	return true;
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
