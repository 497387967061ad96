/* Masks records so that the valid ones stay valid and the poison records keep their findings. */
#ifndef KASSAY_CONFORMANCE_INSPECT_MASK_PAYLOAD_H
#define KASSAY_CONFORMANCE_INSPECT_MASK_PAYLOAD_H

#include "conformance/inspect/payloads/payloads.h"
#include "conformance/inspect/record_cursor.h"
#include "lib/payload/mask/mask.h"

/* Zeroed except for the first four members, and the masker's names. */
struct cf_payload_mask {
	struct cf_payloads *payloads; /* NULL: keys and values are opaque */
	const struct cf_partition_name *origin;
	bool has_poison; /* the incident is about an invalid record */
	bool has_ids;	 /* the values begin with a schema id, and do not just look so */
	struct kp_masker masker;
	bool in_damaged_entry; /* whose keys and values are opaque too */
	bool lacks_schema;     /* a value with a schema id had no findings, but masking has made it undecodable */
	bool has_compressed;   /* a payload, which cannot be masked in place */
};

/* Gives a whole record to the masker, which masks it in place after its first pass. */
void cf_mask_payloads(struct cf_payload_mask *mask, const struct cf_record_fields *fields, size_t size);
/* Equal for entries whose records have the same findings. */
uint32_t cf_findings_hash(struct cf_payload_mask *mask, struct kw_slice entry);
/* Adds the schemas of an entry's records to an incident's "schemas", unless they are there, and counts its values. */
void cf_collect_schemas(struct cf_payload_mask *mask, struct kw_slice entry, json_t *schemas, struct kp_census *values);
/* The element of "schemas" for --reader-schema, or NULL. */
json_t *cf_reader_schema_json(const struct cf_payloads *payloads);

/* Whether deserializers choose a schema, class or format by this header. Masking keeps it with the names. */
bool cf_header_chooses_type(struct kw_str header);

#endif
