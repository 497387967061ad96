#include "conformance/inspect/export/sample.h"

/* Of the batches that are kept, and of the records that are read from them. */
enum { BYTES_MAX = 64 << 20 };

static void drop_oldest(struct cf_sample *sample)
{
	sample->bytes -= sample->ring[sample->first].bytes.n;
	kw_buf_fini(&sample->ring[sample->first].bytes);
	sample->first = (sample->first + 1) % CF_SAMPLE_BATCHES;
	sample->n--;
}

void cf_sample_add(struct cf_sample *sample, const struct cf_partition_name *origin, struct kw_slice batch,
		   bool follows_incident)
{
	struct cf_sampled_batch *slot;

	while (!follows_incident && (2 * sample->n >= CF_SAMPLE_BATCHES || 2 * sample->bytes >= BYTES_MAX))
		drop_oldest(sample);
	if (sample->n == CF_SAMPLE_BATCHES || sample->bytes >= BYTES_MAX)
		return;
	slot = &sample->ring[(sample->first + sample->n++) % CF_SAMPLE_BATCHES];
	*slot = (struct cf_sampled_batch){.origin = *origin};
	kw_put(&slot->bytes, batch.p, batch.n);
	sample->bytes += slot->bytes.n;
}

void cf_sample_fini(struct cf_sample *sample)
{
	while (sample->n > 0)
		drop_oldest(sample);
}

/* The NUL sets these apart from the names of headers. */
struct kp_part_id cf_payload_part(bool is_key)
{
	return is_key ? (struct kp_part_id){"key", sizeof "key"} : (struct kp_part_id){"value", sizeof "value"};
}

struct kp_part_id cf_header_part(struct kw_str name)
{
	return name.n > 0 ? (struct kp_part_id){name.s, (size_t)name.n} : (struct kp_part_id){"", 0};
}

struct census {
	struct kp_fields *fields;
	const struct cf_partition_name *origin;
	size_t records, bytes;
};

static void count_payload(struct census *census, const struct cf_record *record, bool is_key)
{
	struct kp_part part = kv_record_part(&record->view, is_key);
	struct kw_slice data = {part.data.p, part.data.n > 0 ? (size_t)part.data.n : 0};
	struct kp_tag tag;

	if (data.n > 0 && kp_tag_read(&part, &tag, NULL, 0) && !tag.in_header)
		data = tag.rest;
	if (data.n > 0)
		kp_fields_count(census->fields, cf_payload_part(is_key), census->records, data.p, data.n);
}

static int count_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct census *census = arg;
	struct cf_record record;

	(void)index;
	cf_record_init(&record, item, census->origin);
	count_payload(census, &record, true);
	count_payload(census, &record, false);
	for (int32_t i = 0; item->headers && i < item->nheaders; i++)
		if (item->headers[i].value.n > 0)
			kp_fields_count(census->fields, cf_header_part(item->headers[i].key), census->records,
					item->headers[i].value.p, (size_t)item->headers[i].value.n);
	census->records++;
	census->bytes += item->size;
	return census->bytes >= BYTES_MAX;
}

static const struct cf_sampled_batch *batch_at(const struct cf_sample *sample, size_t i)
{
	return &sample->ring[(sample->first + i) % CF_SAMPLE_BATCHES];
}

/* A capture can have the same batch in many responses. */
static bool is_repeated(const struct cf_sample *sample, size_t i)
{
	const struct cf_sampled_batch *batch = batch_at(sample, i);

	while (i-- > 0)
		if (batch_at(sample, i)->origin.partition == batch->origin.partition &&
		    batch_at(sample, i)->bytes.n == batch->bytes.n &&
		    memcmp(batch_at(sample, i)->bytes.p, batch->bytes.p, batch->bytes.n) == 0)
			return true;
	return false;
}

void cf_sample_find_fields(const struct cf_sample *sample, const char *topic, struct kp_fields *fields)
{
	struct census census = {.fields = fields};

	for (size_t i = 0; i < sample->n && census.bytes < BYTES_MAX; i++) {
		const struct cf_sampled_batch *batch = batch_at(sample, i);
		struct kw_set set = {.p = batch->bytes.p, .n = batch->bytes.n};
		struct kw_entry entry;
		enum kw_walk why;

		census.origin = &batch->origin;
		if (strcmp(batch->origin.topic, topic) == 0 && kw_set_next(&set, &entry, NULL) > 0 &&
		    kw_entry_check(&entry, NULL) == 0 && !is_repeated(sample, i))
			kw_entry_walk(&entry, NULL, count_record, &census, &why, NULL);
	}
	kp_fields_decide(fields);
}
