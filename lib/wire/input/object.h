/* Identifies bytes of unknown origin as record batches, a request or a response.
 *
 * Every reading is tried. One is accepted only with evidence for it: a CRC, a matching size, a body that ends with
 * the last byte, or readable names. Bytes are never called malformed merely because a guess fails to decode them. */
#ifndef KASSAY_WIRE_INPUT_OBJECT_H
#define KASSAY_WIRE_INPUT_OBJECT_H

#include "lib/wire/map.h"

enum { KW_SIZE_FIELD = 4 };

enum kw_object_kind { KW_OBJECT_ANY, KW_OBJECT_BATCHES, KW_OBJECT_REQUEST, KW_OBJECT_RESPONSE };
/* The first part of a frame that is present. */
enum kw_start { KW_START_ANY, KW_START_SIZE, KW_START_HEADER, KW_START_BODY };
/* Whether the outer structure decodes. Batches inside a valid frame can still be invalid. */
enum kw_fit { KW_FIT_NONE, KW_FIT_TRUNCATED, KW_FIT_MALFORMED, KW_FIT_VALID };

/* As a hint, zeroed members are unknown. */
struct kw_reading {
	enum kw_object_kind kind;
	enum kw_start start;
	const struct kw_msg *msg;
	int version;
};

struct kw_object {
	struct kw_slice bytes;
	struct kw_reading as; /* as.msg is NULL for batches and unknown APIs */
	enum kw_fit fit;
	int evidence;	 /* for readable strings and embedded batches; negative for implausible values */
	bool guessed;	 /* neither a header nor the hint gave the API and version */
	int min_version; /* if guessed: the oldest version that fits as well */
};

/* KT_ETYPE if no reading fits, or KT_EUSAGE if the bytes are ambiguous or contradict the hint; object then has the
 * best reading. A hint with both kind and start is always obeyed. */
int kw_identify(struct kw_slice bytes, const struct kw_reading *hint, struct kw_object *object, struct kt_err *err);
/* A complete frame whose reading is known. It is not decoded, so fit and evidence stay 0. */
struct kw_object kw_object_of(struct kw_slice bytes, struct kw_reading as);

/* Maps the fields of a frame up to the first error or the end of a truncated one. Offsets in the map, in *end and in
 * err count from the first byte. */
int kw_object_map(const struct kw_object *object, struct kw_map *map, size_t *end, struct kt_err *err);
/* The content of a string, bytes or records field of that map, including one that truncation has cut short. */
struct kw_slice kw_object_field(const struct kw_object *object, const struct kw_map *map, const struct kw_span *span);
/* Writes a request into an empty buffer, with the size and header that it lacks. */
int kw_object_put_request(const struct kw_object *request, struct kw_buf *frame, struct kt_err *err);
/* For a batch or message that seems cut short: the size at which its CRC matches, or 0. Any result means that its
 * length is wrong. */
size_t kw_size_by_crc(struct kw_slice entry);
/* The last component of a span's path. */
const char *kw_span_name(const struct kw_span *span);
/* For example "Fetch v10 response without size prefix and header". Returns out. */
const char *kw_object_describe(const struct kw_object *object, char *out, size_t size);

#endif
