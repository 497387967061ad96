#include "conformance/run/rules/batch_value.h"

#include <stdlib.h>

#include "conformance/base/member.h"
#include "lib/text/base64.h"
#include "lib/text/random.h"
#include "lib/wire/batch.h"

enum { SIZE_TRIES = 8, STORED_SIZE_MAX = 16 << 20, COPIES_MAX = 10 };

static json_t *incompressible_bytes(size_t size)
{
	uint8_t *bytes = malloc(size + 1);
	uint64_t random = 1;

	if (!bytes)
		return NULL;
	for (size_t i = 0; i < size; i++)
		bytes[i] = (uint8_t)kt_random(&random);
	json_t *value = json_pack("{s:o}", "hex", kt_hex_json(bytes, size));

	free(bytes);
	return value;
}

/* Returns new records that make a batch of this size, or NULL. Varints and the codec's framing grow with the record's
 * value, so its length is corrected until the size is right. */
static json_t *records_of_size(json_int_t size, enum kw_codec stored_codec)
{
	json_int_t length = size;

	for (int i = 0; i < SIZE_TRIES && length >= 0 && length <= STORED_SIZE_MAX; i++) {
		json_t *records = json_pack("[{s:o}]", "value",
					    stored_codec ? incompressible_bytes((size_t)length)
							 : json_pack("{s:I}", "size", length));
		json_t *batches =
			json_pack("[{s:O, s:s}]", "records", records, "codec", kw_codec_name((int)stored_codec));
		struct kw_buf bytes = {0};

		kw_batches_from_json(batches, &bytes, &(struct kt_err){0});
		json_int_t excess = (json_int_t)bytes.n - size;

		kw_buf_fini(&bytes);
		json_decref(batches);
		if (excess == 0)
			return records;
		json_decref(records);
		length -= excess;
	}
	return NULL;
}

static void add_path(json_t *batch, const struct cf_batch_path *path)
{
	json_int_t attributes = cf_integer(batch, "attributes", 0);

	if (path->codec) {
		json_object_set_new(batch, "codec", json_string(kw_codec_name((int)path->codec)));
		attributes |= path->codec;
	}
	if (path->is_transactional)
		attributes |= KW_A_TRANSACTIONAL;
	if (attributes)
		json_object_set_new(batch, "attributes", json_integer(attributes));
	if (path->producer_id >= 0)
		json_object_update_missing_new(batch,
					       json_pack("{s:I, s:i, s:i}", "producerId", path->producer_id,
							 "producerEpoch", path->epoch, "baseSequence", path->sequence));
}

json_t *cf_batches_of_value(json_t *value, const struct cf_batch_path *path)
{
	json_int_t size = cf_integer(value, "storedSize", 0), copies = cf_integer(value, "copies", 1);
	json_t *records = size ? records_of_size(size, path->is_stored_uncompressed ? KW_NONE : path->codec)
			       : json_pack("[{s:s, s:s}]", "key", "k", "value", "v");

	if (!records)
		return NULL;
	json_t *batch = json_object(), *batches = json_array();

	/* Both members give the records as raw bytes. */
	if (!json_object_get(value, "body") && !json_object_get(value, "payload"))
		json_object_set(batch, "records", records);
	json_object_update(batch, value);
	json_object_del(batch, "storedSize");
	json_object_del(batch, "copies");
	add_path(batch, path);
	for (json_int_t i = 0; i < copies && i < COPIES_MAX; i++)
		json_array_append(batches, batch);
	json_decref(batch);
	json_decref(records);
	return batches;
}
