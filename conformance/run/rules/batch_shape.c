#include "conformance/run/rules/batch_shape.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/rules/batch_value.h"

enum { SMALL_BYTES = 1024, DEFAULT_MAX_BYTES = 1048588, CODEC_BITS = 7 };

/* The codec with which the batch was compressed, or else a known one that it claims. */
static enum kw_codec codec_of(json_t *batch)
{
	int used = kw_codec_find(cf_text(batch, "codec")),
	    claimed = (int)cf_integer(batch, "attributes", 0) & CODEC_BITS;

	return (enum kw_codec)(used > KW_NONE ? used : claimed <= KW_ZSTD ? claimed : KW_NONE);
}

void cf_batch_shape_record(json_t *trial, json_t *exchange)
{
	json_t *batches = cf_collect(json_object_get(exchange, "request"), "topicData.partitionData.records.batches");
	enum kw_codec codec = KW_NONE;

	for (size_t i = 0; !codec && i < json_array_size(batches); i++)
		codec = codec_of(json_array_get(batches, i));
	json_object_update_new(trial, json_pack("{s:i, s:I}", "codec", codec, "size",
						(json_int_t)json_string_length(cf_at(exchange, "requestHex[0]")) / 2));
	json_decref(batches);
}

struct cf_batch_shape cf_batch_shape_of(json_t *trial, const struct cf_target *target)
{
	json_int_t limit = strtoll(cf_text(target->settings, "message.max.bytes"), NULL, 10);
	json_int_t size =
		MIN(cf_integer(trial, "size", 0), limit > 0 ? MIN(limit, DEFAULT_MAX_BYTES) : DEFAULT_MAX_BYTES);

	return (struct cf_batch_shape){(enum kw_codec)cf_integer(trial, "codec", KW_NONE),
				       size > SMALL_BYTES ? size : 0};
}

json_t *cf_batches_of_shape(struct cf_batch_shape shape)
{
	const struct cf_batch_path path = {.codec = shape.codec, .producer_id = -1};
	json_t *batches = NULL;

	/* A codec's framing skips some sizes. Size 0 stands for any size, so the loop ends with a batch. */
	for (json_int_t size = shape.size; !batches && size >= 0; size--) {
		json_t *value = json_pack("{s:I}", "storedSize", size);

		batches = cf_batches_of_value(value, &path);
		json_decref(value);
	}
	return batches;
}

const char *cf_batch_shape_text(struct cf_batch_shape shape, char text[CF_SHAPE_TEXT_SIZE])
{
	snprintf(text, CF_SHAPE_TEXT_SIZE, "a valid %s batch",
		 shape.codec ? kw_codec_name((int)shape.codec) : "uncompressed");
	if (shape.size)
		snprintf(text + strlen(text), CF_SHAPE_TEXT_SIZE - strlen(text), " of %lld bytes", shape.size);
	return text;
}
