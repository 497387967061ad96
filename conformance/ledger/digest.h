/* Records reduced to checksums, so that millions of them can be kept and compared. */
#ifndef KASSAY_CONFORMANCE_LEDGER_DIGEST_H
#define KASSAY_CONFORMANCE_LEDGER_DIGEST_H

#include "lib/wire/set.h"

struct cf_digest {
	uint32_t key, value;
	uint32_t first_header; /* index in the `headers` of its list */
	int32_t nheaders;      /* -1 in a message format that has none */
	bool has_key, has_value;
	bool was_compared; /* of a sent record, with a fetched one */
};

enum { CF_EXCERPT_BYTES = 28 };

/* The start of a key or a value. */
struct cf_excerpt {
	int32_t size; /* of the whole; negative for null */
	uint8_t start[CF_EXCERPT_BYTES];
};

/* All zero is an empty list. */
struct cf_digests {
	bool keeps_excerpts;	     /* only for records that the kit has made up, because reports show them */
	struct cf_excerpt *excerpts; /* of each record's key and value in turn */
	size_t excerpts_capacity;
	struct cf_digest *v;
	size_t n, capacity;
	uint32_t *headers;
	size_t nheaders, headers_capacity;
};

/* Returns false if memory runs out. */
bool cf_digests_add(struct cf_digests *list, const struct kw_item *item);
void cf_digests_fini(struct cf_digests *list);

/* Returns the parts in which a received record differs from a sent one, such as "key" or "value, headers"; or NULL. */
const char *cf_digests_differ(const struct cf_digests *sent, size_t sent_index, const struct cf_digests *received,
			      size_t received_index, bool allows_added_headers);
/* Writes ": expected A, got B" for the key if it differs, or else the value; "" if neither does, or without excerpts.
 */
void cf_digests_show(const struct cf_digests *sent, size_t sent_index, const struct cf_digests *received,
		     size_t received_index, char *text, size_t size);

#endif
