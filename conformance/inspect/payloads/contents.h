/* Counts valid data that some consumers cannot read: codecs, old message formats, transaction markers and binary header
 * values. */
#ifndef KASSAY_CONFORMANCE_INSPECT_CONTENTS_H
#define KASSAY_CONFORMANCE_INSPECT_CONTENTS_H

#include <stdio.h>

#include "conformance/inspect/payloads/unusual.h"

/* Zeroed at first. */
struct cf_contents {
	int64_t batches[KW_ZSTD + 1]; /* of data, by codec */
	int64_t markers, old_format;
	json_t *binary_headers; /* name -> number of values */
	struct cf_unusual unusual;
};

void cf_contents_add_entry(struct cf_contents *contents, const struct kw_entry *entry);
/* Returns whether the record has a binary header value. */
bool cf_contents_add_record(struct cf_contents *contents, const struct kw_item *item);
/* A new {"batches": {CODEC: N}, "markers": N, "binaryHeaders": {NAME: N}}, with "oldFormat": N unless it is 0. */
json_t *cf_contents_json(const struct cf_contents *contents);
void cf_contents_print(FILE *out, const struct cf_contents *contents);
void cf_contents_fini(struct cf_contents *contents);

#endif
