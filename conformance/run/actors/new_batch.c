#include "conformance/run/actors/new_batch.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/wire/batch.h"

enum { RECORD_GAP_MS = 3, KEY_PADDING = 300 };

static json_t *new_value(struct cf_call *call, json_int_t number)
{
	size_t size = (size_t)cf_integer(call->args, "size", 0), n;
	char *text = malloc(size + CF_ID_SIZE);
	json_t *value;

	if (!text)
		return NULL;
	n = (size_t)snprintf(text, CF_ID_SIZE, "%s record %lld ", call->actor->name, (long long)number);
	for (; n < size; n++)
		text[n] = (char)('a' + cf_random(call->run) % 26);
	value = json_stringn(text, n);
	free(text);
	return value;
}

/* Long keys differ only at their start, in their middle or at their end. */
static json_t *cyclic_key(json_int_t n)
{
	int before = n % 4 >= 2 ? KEY_PADDING : 0, after = n % 2 ? KEY_PADDING : 0;

	return json_sprintf("key-%*s%lld%*s", before, "", (long long)n, after, "");
}

/* Some keys and values are null or empty, and some records have headers. Every batch has at least `size` bytes, so
 * that none slips below a size limit. Once sanity.records has shown a fault with such records, they would only hide
 * other faults. */
static json_t *new_record(struct cf_call *call, json_int_t nth_in_partition, bool begins_batch)
{
	bool needs_value = begins_batch && json_object_get(call->args, "size");
	json_int_t number = call->run->history->written++, keys = cf_integer(call->args, "keys", 0);
	json_int_t time =
		call->run->history->start_ms + cf_integer(call->args, "timeShiftMs", 0) + number * RECORD_GAP_MS;
	json_t *key = keys > 0 ? cyclic_key(nth_in_partition % keys) : json_sprintf("key-%lld", (long long)number);
	json_t *record = json_pack("{s:o, s:o, s:[]}", "key", key, "value", new_value(call, number), "headers");

	if (cf_flag(call->args, "shuffled"))
		time += (json_int_t)(cf_random(call->run) % 200);
	json_object_set_new(record, "timestamp", json_integer(time));
	if (call->run->target->limits && call->run->target->limits->wants_plain_records)
		return record;
	if (keys <= 0 && number % 5 == 3)
		json_object_set_new(record, "key", json_null());
	if (!needs_value && number % 11 == 7)
		json_object_set_new(record, "value", json_null());
	if (keys <= 0 && number % 17 == 9)
		json_object_set_new(record, "key", json_string(""));
	if (!needs_value && number % 13 == 8)
		json_object_set_new(record, "value", json_string(""));
	if (number % 4 == 1)
		json_object_set_new(record, "headers",
				    json_pack("[{s:s, s:o}, {s:s, s:n}]", "key", "n", "value",
					      json_sprintf("%lld", (long long)number), "key", "n", "value"));
	return record;
}

static void stamp(struct cf_call *call, const struct cf_partition *partition, json_t *batch, json_int_t count)
{
	json_int_t *sequence = &cf_log_of(call->run->history, partition)->sequences[call->actor->index];
	const struct cf_producer *producer = &call->actor->producer;

	json_object_update_new(batch, json_pack("{s:I, s:i, s:I}", "producerId", producer->id, "producerEpoch",
						producer->epoch, "baseSequence", *sequence));
	*sequence += count;
}

struct cf_batch cf_new_batch(struct cf_call *call, const struct cf_partition *partition, json_int_t nth)
{
	const char *codec = json_string_value(json_object_get(call->args, "codec"));
	struct cf_producer *producer = &call->actor->producer;
	json_int_t count = cf_integer(call->args, "records", 3), base = 0;
	json_t *records = json_array(), *batch = json_pack("{s:s*}", "codec", codec);

	for (json_int_t i = 0; i < count; i++) {
		json_t *record = new_record(call, nth * count + i, i == 0), *encoded = json_copy(record);

		if (i == 0)
			base = cf_integer(record, "timestamp", 0);
		json_object_del(encoded, "timestamp");
		json_object_set_new(encoded, "timestampDelta", json_integer(cf_integer(record, "timestamp", 0) - base));
		json_array_append_new(cf_array_member(batch, "records"), encoded);
		json_array_append_new(records, record);
	}
	json_object_set_new(batch, "baseTimestamp", json_integer(base));
	if (producer->id >= 0)
		stamp(call, partition, batch, count);
	if (*producer->transactional_id)
		json_object_set_new(batch, "attributes",
				    json_integer(KW_A_TRANSACTIONAL | (codec ? kw_codec_find(codec) & KW_A_CODEC : 0)));
	return (struct cf_batch){.partition = partition, .encoded = batch, .records = records, .offset = -1};
}
