/* The legal batch that is nearest to an invalid one: it has the same codec, and the same size as far as that is legal.
 */
#ifndef KASSAY_CONFORMANCE_RULES_BATCH_SHAPE_H
#define KASSAY_CONFORMANCE_RULES_BATCH_SHAPE_H

#include "conformance/target/target.h"
#include "lib/wire/compress.h"

struct cf_batch_shape {
	enum kw_codec codec;
	json_int_t size; /* in bytes; 0 for a batch that is too small for its size to matter */
};

/* A trial describes a partition with an invalid batch. This sets its "codec" and "size" from the Produce request that
 * sent the batch. */
void cf_batch_shape_record(json_t *trial, json_t *exchange);
struct cf_batch_shape cf_batch_shape_of(json_t *trial, const struct cf_target *target);

/* Returns a new array with one such batch. */
json_t *cf_batches_of_shape(struct cf_batch_shape shape);

enum { CF_SHAPE_TEXT_SIZE = 80 };
/* Writes and returns a text such as "a valid gzip batch of 70000 bytes". */
const char *cf_batch_shape_text(struct cf_batch_shape shape, char text[CF_SHAPE_TEXT_SIZE]);

#endif
