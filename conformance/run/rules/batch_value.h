/* Turns a value of a batch rule into the batches of a Produce request. */
#ifndef KASSAY_CONFORMANCE_RULES_BATCH_VALUE_H
#define KASSAY_CONFORMANCE_RULES_BATCH_VALUE_H

#include <jansson.h>
#include <stdbool.h>

#include "lib/wire/compress.h"

/* What a path adds to each value. */
struct cf_batch_path {
	enum kw_codec codec;
	bool is_converted; /* the topic stores the batch uncompressed */
	bool is_transactional;
	json_int_t producer_id; /* -1 for none */
	int epoch, sequence;
};

/* A value is a batch as in lib/wire/batch.h, with one record unless it has its own. It may also have "storedSize", the
 * exact size of the batch in the log, and "copies", the number of such batches. Returns a new array, or NULL if no
 * batch has that size. */
json_t *cf_batches_of_value(json_t *value, const struct cf_batch_path *path);

#endif
