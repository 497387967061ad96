#include "lib/payload/framing.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#define ZLIB_CONST
#include <zlib.h>

#include "lib/payload/json.h"
#include "lib/text/base64.h"
#include "lib/text/number.h"
#include "lib/wire/varint.h"

enum { MAGIC_ID = 0, MAGIC_GUID = 1, ID_TAG_SIZE = 5, GUID_TAG_SIZE = 1 + KP_GUID_SIZE };
enum { MAGIC_GLUE = 3, GLUE_PLAIN = 0, GLUE_ZLIB = 5, GLUE_TAG_SIZE = 2 + KP_GUID_SIZE };
enum { INFLATED_MAX = 16 << 20, INFLATE_STEP = 16 << 10 };
enum { APICURIO_TAG_SIZE = 1 + sizeof(int64_t), APICURIO_NAME_TAG = 0x0a, APICURIO_NAME_AT = 3 };

const char *const kp_framing_names[] = {"Confluent", "AWS Glue", "Apicurio"};

bool kp_id_parse(const char *text, struct kp_id *id)
{
	int64_t number = 0;
	bool is_number = strlen(text) < 2 * KP_GUID_SIZE && kt_parse_int(text, 0, UINT32_MAX, &number, NULL) == 0;

	*id = (struct kp_id){.is_guid = !is_number, .number = (uint32_t)number};
	for (size_t i = 0; !is_number && i < KP_GUID_SIZE; i++, text += 2) {
		text += *text == '-';
		if (!isxdigit((unsigned char)text[0]) || !isxdigit((unsigned char)text[1]))
			return false;
		kt_hex_decode(text, 2, &id->guid[i]);
	}
	return is_number || *text == '\0';
}

const char *kp_id_text(const struct kp_id *id, char out[KP_ID_TEXT_SIZE])
{
	char hex[2 * KP_GUID_SIZE + 1];

	kt_hex_encode(id->guid, KP_GUID_SIZE, hex);
	if (id->is_guid)
		snprintf(out, KP_ID_TEXT_SIZE, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12, hex + 16, hex + 20);
	else
		snprintf(out, KP_ID_TEXT_SIZE, "%u", (unsigned)id->number);
	return out;
}

int kp_id_compare(const void *a, const void *b)
{
	const struct kp_id *x = a, *y = b;

	if (x->is_guid != y->is_guid)
		return x->is_guid ? 1 : -1;
	return x->is_guid ? memcmp(x->guid, y->guid, KP_GUID_SIZE) : (x->number > y->number) - (x->number < y->number);
}

/* ---- tags ---- */

/* The usual cause of a missing tag is a producer with another serializer. */
static const char *guess_content(const uint8_t *p, size_t n)
{
	if (n >= 4 && memcmp(p, "Obj\1", 4) == 0)
		return "; the data is an Avro container file";
	if (n >= 2 && memcmp(p, "\xc3\1", 2) == 0)
		return "; the data has Avro's single-object encoding";
	if (!isdigit(*p) && kp_json_check(p, n, NULL))
		return "; the data is plain JSON";
	return isprint(*p) && kt_utf8_valid(p, n) == n ? "; the data is plain text" : "";
}

static void explain(const struct kp_part *part, struct kw_bytes bytes, char *reason, size_t size)
{
	char subject[48];

	snprintf(subject, sizeof subject, part->header.n >= 0 ? "header __%s_schema_id" : "%s", kp_part_name(part));
	if (bytes.n > 0 && *bytes.p > MAGIC_GUID)
		snprintf(reason, size, "the %s has no schema id: unknown magic byte 0x%02x%s (at byte 0)", subject,
			 *bytes.p, guess_content(bytes.p, (size_t)bytes.n));
	else if (bytes.n > 0 && *bytes.p == MAGIC_GUID)
		snprintf(reason, size,
			 "the %s has the magic byte 0x01, but is too short for a schema GUID (at byte %d)", subject,
			 (int)bytes.n);
	else
		snprintf(reason, size, "the %s is too short for a schema id (at byte %d)", subject, (int)bytes.n);
}

static bool read_glue(struct kw_bytes data, struct kp_tag *tag)
{
	if (data.n < GLUE_TAG_SIZE || data.p[0] != MAGIC_GLUE || (data.p[1] != GLUE_PLAIN && data.p[1] != GLUE_ZLIB))
		return false;
	*tag = (struct kp_tag){.id.is_guid = true,
			       .framing = KP_GLUE,
			       .compressed = data.p[1] == GLUE_ZLIB,
			       .rest = {data.p + GLUE_TAG_SIZE, (size_t)(data.n - GLUE_TAG_SIZE)}};
	memcpy(tag->id.guid, data.p + 2, KP_GUID_SIZE);
	return true;
}

/* No registry assigns the id 0, which the upper half of an 8-byte id looks like. */
static bool read_apicurio(const struct kp_part *part, struct kp_tag *tag)
{
	const struct kw_bytes data = part->data;
	bool in_header = part->apicurio_id.n == sizeof(int64_t);
	uint64_t id;

	if (!in_header && (data.n < APICURIO_TAG_SIZE || *data.p != MAGIC_ID))
		return false;
	id = kw_rd64(in_header ? part->apicurio_id.p : data.p + 1);
	if (id == 0 || id > UINT32_MAX)
		return false;
	*tag = (struct kp_tag){.id.number = (uint32_t)id, .in_header = in_header, .framing = KP_APICURIO};
	if (!in_header)
		tag->rest = (struct kw_slice){data.p + APICURIO_TAG_SIZE, (size_t)(data.n - APICURIO_TAG_SIZE)};
	return true;
}

bool kp_tag_read(const struct kp_part *part, struct kp_tag *tag, char *reason, size_t size)
{
	struct kw_bytes bytes = part->header.n >= 0 ? part->header : part->data;
	int32_t n = bytes.n > 0 && *bytes.p == MAGIC_GUID ? GUID_TAG_SIZE : ID_TAG_SIZE;

	if (part->header.n < 0 && read_apicurio(part, tag))
		return true;
	if (bytes.n < n || *bytes.p > MAGIC_GUID) {
		if (part->header.n < 0 && read_glue(bytes, tag))
			return true;
		if (reason)
			explain(part, bytes, reason, size);
		return false;
	}
	*tag = (struct kp_tag){.in_header = part->header.n >= 0, .rest = {bytes.p + n, (size_t)(bytes.n - n)}};
	tag->id.is_guid = *bytes.p == MAGIC_GUID;
	if (tag->id.is_guid)
		memcpy(tag->id.guid, bytes.p + 1, KP_GUID_SIZE);
	else
		tag->id.number = kw_rd32(bytes.p + 1);
	return true;
}

bool kp_tag_inflate(const struct kp_tag *tag, struct kw_buf *out, struct kp_fault *fault)
{
	z_stream stream = {.next_in = tag->rest.p, .avail_in = (uInt)tag->rest.n};
	uint8_t chunk[INFLATE_STEP];
	int rc = inflateInit(&stream);

	*out = (struct kw_buf){.max = INFLATED_MAX};
	while (rc == Z_OK && !out->failed) {
		stream.next_out = chunk;
		stream.avail_out = sizeof chunk;
		rc = inflate(&stream, Z_NO_FLUSH);
		kw_put(out, chunk, sizeof chunk - stream.avail_out);
	}
	inflateEnd(&stream);
	if (out->failed || rc == Z_MEM_ERROR)
		return KP_FAIL_AS(KP_UNDECIDED, fault, NULL, 0,
				  "validation stopped: the data inflates to more than %d MiB", INFLATED_MAX >> 20);
	return rc == Z_STREAM_END || kp_fail(fault, NULL, 0, "the zlib stream is corrupt or truncated");
}

/* ---- Protobuf messages ---- */

/* The name is field 1 of a message that has its size in front. Names that need two bytes for it are not recognized. */
bool kp_has_apicurio_name(struct kw_slice rest)
{
	return rest.n > 3 && rest.n > rest.p[0] && rest.p[1] == APICURIO_NAME_TAG && rest.p[2] + 2 == rest.p[0] &&
	       isalpha(rest.p[3]);
}

const struct kp_proto_message *kp_apicurio_message_read(const struct kp_proto_message *file, struct kw_slice *rest)
{
	const struct kp_proto_message *message;
	char name[UINT8_MAX + 1];
	size_t size;

	if (!kp_has_apicurio_name(*rest))
		return NULL;
	size = 1 + (size_t)rest->p[0];
	snprintf(name, sizeof name, "%.*s", (int)(size - APICURIO_NAME_AT), (const char *)rest->p + APICURIO_NAME_AT);
	message = kp_proto_find(file, name);
	if (message)
		*rest = (struct kw_slice){rest->p + size, rest->n - size};
	return message;
}

const struct kp_proto_message *kp_glue_message_read(const struct kp_proto_message *file, struct kw_slice *rest)
{
	uint32_t index = 0;
	int used = rest->n > 0 ? kw_get_uvarint(rest->p, rest->p + rest->n, &index) : 0;

	if (used <= 0 || index >= file->nmessages)
		return NULL;
	*rest = (struct kw_slice){rest->p + used, rest->n - (size_t)used};
	return file->by_name[index];
}

static const struct kp_proto_message *nested_at(const struct kp_proto_message *outer, int32_t index, bool count_maps)
{
	for (size_t i = 0; outer && index >= 0 && i < outer->nnested; i++)
		if ((count_maps || !outer->nested[i]->is_map_entry) && index-- == 0)
			return outer->nested[i]->is_map_entry ? NULL : outer->nested[i];
	return NULL;
}

size_t kp_indexes_read(const struct kp_proto_message *file, struct kw_slice *rest,
		       const struct kp_proto_message *messages[2])
{
	const uint8_t *end = rest->p + rest->n, *p;
	const struct kp_proto_message *counted = file, *skipped = file;
	int32_t count, index;
	size_t n = 0;

	if (!(p = kw_take_varint(rest->p, end, &count)) || count < 0)
		return 0;
	if (count == 0)
		counted = skipped = nested_at(file, 0, true);
	for (; count > 0 && (counted || skipped); count--) {
		if (!(p = kw_take_varint(p, end, &index)))
			return 0;
		counted = nested_at(counted, index, true);
		skipped = nested_at(skipped, index, false);
	}
	if (counted)
		messages[n++] = counted;
	if (skipped && skipped != counted)
		messages[n++] = skipped;
	*rest = (struct kw_slice){p, (size_t)(end - p)};
	return n;
}
