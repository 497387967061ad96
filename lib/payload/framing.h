/* How Confluent's serializers tag a key or value with its schema.
 *
 * The tag is the byte 0 and a 4-byte id, or the byte 1 and a 16-byte GUID. For Protobuf, message indexes follow. The
 * tag is a prefix of the data, or the value of the header __key_schema_id or __value_schema_id. As in Confluent's
 * deserializers, a header decides whenever it is present, and the data then has no prefix.
 *
 * AWS Glue's prefix is the byte 3, a compression byte and the UUID of a schema version, which is treated as a GUID.
 * Apicurio's own id has 8 bytes, after the byte 0 or in a header. It need not be the id of its Confluent-compatible
 * API, so only a folder can supply the schema.
 */
#ifndef KASSAY_PAYLOAD_FRAMING_H
#define KASSAY_PAYLOAD_FRAMING_H

#include "lib/payload/protobuf.h"
#include "lib/wire/buf.h"
#include "lib/wire/types.h"

#define KP_KEY_HEADER "__key_schema_id"
#define KP_VALUE_HEADER "__value_schema_id"

enum { KP_GUID_SIZE = 16, KP_ID_TEXT_SIZE = 40 };

/* Unused members are zero and there is no padding, so ids can be compared and hashed as bytes. */
struct kp_id {
	uint32_t is_guid;
	uint32_t number;
	uint8_t guid[KP_GUID_SIZE];
};

/* A decimal number, or 32 hexadecimal digits with or without hyphens. */
bool kp_id_parse(const char *text, struct kp_id *id);
const char *kp_id_text(const struct kp_id *id, char out[KP_ID_TEXT_SIZE]);
/* For qsort() and bsearch(), of structures that begin with an id. Numbers come before GUIDs. */
int kp_id_compare(const void *a, const void *b);

/* A record's key or value. */
struct kp_part {
	bool is_key;
	struct kw_bytes data;
	struct kw_bytes header;	     /* the value of its schema id header; null if there is none */
	struct kw_bytes apicurio_id; /* the same of Apicurio; its p is NULL if there is none */
	bool is_avro_json;	     /* an Apicurio header declares Avro's JSON encoding */
};

static inline const char *kp_part_name(const struct kp_part *part)
{
	return part->is_key ? "key" : "value";
}

enum kp_framing { KP_CONFLUENT, KP_GLUE, KP_APICURIO, KP_FRAMINGS };
/* "Confluent", ... */
extern const char *const kp_framing_names[];

struct kp_tag {
	struct kp_id id;
	bool in_header;
	enum kp_framing framing;
	bool compressed;      /* only Glue compresses, with zlib */
	struct kw_slice rest; /* of the header or the data, after the id */
};

/* False, with a reason such as "the value begins with ...", if the part has no tag. reason may be NULL. */
bool kp_tag_read(const struct kp_part *part, struct kp_tag *tag, char *reason, size_t size);

/* Whether the bytes after a Protobuf schema's id begin with a message's name, which Apicurio writes instead of indexes.
 */
bool kp_has_apicurio_name(struct kw_slice rest);
/* Inflates the payload of a compressed tag. Returns false with a fault. out needs kw_buf_fini() whatever the result. */
bool kp_tag_inflate(const struct kp_tag *tag, struct kw_buf *out, struct kp_fault *fault);

/* Reads message indexes from the start of *rest and moves it on. libprotobuf counts the hidden entry type of a map
 * among the nested messages, and Confluent's Java serializer does not, so the indexes can mean two messages. Returns
 * how many, 0 if the indexes are invalid. */
size_t kp_indexes_read(const struct kp_proto_message *file, struct kw_slice *rest,
		       const struct kp_proto_message *messages[2]);
/* The same for AWS Glue's single index, and for Apicurio's message name. NULL if there is no such message. */
const struct kp_proto_message *kp_glue_message_read(const struct kp_proto_message *file, struct kw_slice *rest);
const struct kp_proto_message *kp_apicurio_message_read(const struct kp_proto_message *file, struct kw_slice *rest);

#endif
