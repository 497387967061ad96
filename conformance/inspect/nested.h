/* Kafka's own formats inside records and bytes fields. Content that does not decode is never a fault: it may come
 * from a newer release or another group protocol. */
#ifndef KASSAY_CONFORMANCE_INSPECT_NESTED_H
#define KASSAY_CONFORMANCE_INSPECT_NESTED_H

#include "lib/wire/message.h"

enum cf_record_format {
	CF_RECORDS_OPAQUE,
	CF_RECORDS_METADATA,
	CF_RECORDS_GROUPS,
	CF_RECORDS_TRANSACTIONS,
	CF_RECORDS_SHARES
};

enum cf_record_format cf_record_format_of(struct kw_str topic);

struct cf_nested {
	const char *name; /* of the message */
	json_t *json;	  /* owned: {"version", "data"}; NULL if the bytes do not decode */
};

/* Decodes the key into decoded[0] and the value into decoded[1]. */
void cf_nested_record(enum cf_record_format format, struct kw_bytes key, struct kw_bytes value,
		      struct cf_nested decoded[2]);
/* Decodes a bytes field with this name: a consumer's subscription or assignment, or a forwarded principal. */
struct cf_nested cf_nested_field(const char *name, struct kw_slice bytes);

#endif
