/* Builds the batches of a Produce request from a value, which is one test input of a rule such as "the CRC is right".
 */
#ifndef KASSAY_CONFORMANCE_RULES_BATCH_VALUE_H
#define KASSAY_CONFORMANCE_RULES_BATCH_VALUE_H

#include <jansson.h>
#include <stdbool.h>

#include "lib/wire/compress.h"

/* The settings of the producer and the topic with which a value is sent. */
struct cf_batch_path {
	enum kw_codec codec;
	bool is_stored_uncompressed; /* the topic stores the batch uncompressed */
	bool is_transactional;
	json_int_t producer_id; /* -1 for none */
	int epoch, sequence;
};

/* A value is a batch as in lib/wire/batch.h, with one record unless it has its own. It may also have "storedSize", the
 * exact size of the batch in the log, and "copies", the number of such batches. Returns a new array, or NULL if no
 * batch has that size. */
json_t *cf_batches_of_value(json_t *value, const struct cf_batch_path *path);

#endif
