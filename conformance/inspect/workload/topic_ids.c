/* Some clients name a topic and others give its id, and a short recording may have no Metadata response with both. But
 * a consumer fetches the offsets at which a producer has just written. So an id gets the name with which it has shared
 * the most offsets. Topics that grow in lockstep may be swapped, which changes no total. */
#include "conformance/inspect/workload/topic_ids.h"

#include <stdlib.h>

#include "lib/text/memory.h"
#include "lib/wire/batch.h"

enum { RECENT_OFFSETS = 1 << 16 };

struct cf_recent_offset {
	int64_t offset;
	int partition;
	struct cf_seen_topic *id, *name;
};

struct match {
	struct cf_seen_topic *id, *name;
	size_t number, offsets;
};

void cf_topic_ids_note(struct cf_request_tally *tally, struct cf_seen_topic *topic, int partition, int64_t offset)
{
	const size_t size = RECENT_OFFSETS * sizeof *tally->recent_offsets;

	if (offset < 0 || topic->named || topic->has_id)
		return;
	if (!tally->recent_offsets)
		tally->recent_offsets = memset(kt_allocate(size), 0, size);
	struct cf_recent_offset *recent =
		&tally->recent_offsets[kw_crc32c((uint32_t)partition, &offset, sizeof offset) % RECENT_OFFSETS];

	if (recent->offset != offset || recent->partition != partition)
		*recent = (struct cf_recent_offset){.offset = offset, .partition = partition};
	*(topic->is_id ? &recent->id : &recent->name) = topic;
	if (!recent->id || !recent->name)
		return;
	struct match *match =
		CF_TABLE_GET(&tally->matches, struct match, "%p %p", (void *)recent->id, (void *)recent->name);

	*match = (struct match){recent->id, recent->name, match->id ? match->number : tally->matches.n,
				match->offsets + 1};
	recent->id = recent->name = NULL;
}

static int by_most_offsets(const void *a, const void *b)
{
	const struct match *x = ((const struct cf_table_entry *)a)->value,
			   *y = ((const struct cf_table_entry *)b)->value;

	if (x->offsets != y->offsets)
		return x->offsets > y->offsets ? -1 : 1;
	return (x->number > y->number) - (x->number < y->number);
}

void cf_topic_ids_resolve(struct cf_request_tally *tally)
{
	struct cf_table *matches = &tally->matches;

	if (matches->n > 0)
		qsort(matches->v, matches->n, sizeof *matches->v, by_most_offsets);
	for (size_t i = 0; i < matches->n; i++) {
		struct match *match = matches->v[i].value;

		if (match->id->named || match->name->has_id)
			continue;
		match->id->named = match->name;
		match->name->has_id = true;
	}
	cf_table_fini(matches);
}
