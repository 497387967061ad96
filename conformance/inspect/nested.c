#include "conformance/inspect/nested.h"

#include <stdlib.h>

#include "conformance/base/member.h"
#include "kw_messages.h"
#include "lib/text/base64.h"
#include "lib/wire/compress.h"
#include "lib/wire/varint.h"

enum { VERSION_SIZE = 2, METADATA_FRAME_VERSION = 1 };

enum cf_record_format cf_record_format_of(struct kw_str topic)
{
	static const char *const topics[] = {
		[CF_RECORDS_METADATA] = "__cluster_metadata",
		[CF_RECORDS_GROUPS] = "__consumer_offsets",
		[CF_RECORDS_TRANSACTIONS] = "__transaction_state",
		[CF_RECORDS_SHARES] = "__share_group_state",
	};

	for (enum cf_record_format format = CF_RECORDS_METADATA; format <= CF_RECORDS_SHARES; format++)
		if (kw_str_is(topic, topics[format]))
			return format;
	return CF_RECORDS_OPAQUE;
}

static const struct kw_msg *field_message(const char *name)
{
	static const struct {
		const char *name;
		const struct kw_msg *msg;
	} fields[] = {
		{"metadata", &kw_msg_ConsumerProtocolSubscription},
		{"memberMetadata", &kw_msg_ConsumerProtocolSubscription},
		{"subscription", &kw_msg_ConsumerProtocolSubscription},
		{"assignment", &kw_msg_ConsumerProtocolAssignment},
		{"memberAssignment", &kw_msg_ConsumerProtocolAssignment},
		{"requestPrincipal", &kw_msg_DefaultPrincipalData},
	};

	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
		if (strcmp(name, fields[i].name) == 0)
			return fields[i].msg;
	return NULL;
}

static struct cf_nested decode(const struct kw_msg *msg, int version, const uint8_t *p, size_t n)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct cf_nested nested = {0};
	void *decoded;
	size_t used;

	if (msg && kw_decode(msg, version, p, n, &arena, &decoded, &used, NULL) == 0 && used == n)
		nested = (struct cf_nested){msg->name, json_pack("{s:i, s:o}", "version", version, "data",
								 kw_to_json(msg, version, decoded, NULL))};
	kw_arena_fini(&arena);
	return nested;
}

static struct cf_nested decode_versioned(const struct kw_msg *msg, struct kw_slice bytes)
{
	if (bytes.n < VERSION_SIZE)
		return (struct cf_nested){0};
	return decode(msg, (int16_t)kw_rd16(bytes.p), bytes.p + VERSION_SIZE, bytes.n - VERSION_SIZE);
}

struct cf_nested cf_nested_field(const char *name, struct kw_slice bytes)
{
	return decode_versioned(field_message(name), bytes);
}

/* Replaces the base64 of the members' subscriptions and assignments by their content. */
static void expand_members(json_t *members)
{
	json_t *member, *value;
	const char *name;
	size_t i;

	json_array_foreach (members, i, member) {
		json_object_foreach (member, name, value) {
			size_t n = field_message(name) ? json_string_length(value) : 0;
			uint8_t *bytes = n ? malloc(n + 3) : NULL;
			long size = bytes ? kt_base64_decode(json_string_value(value), n, bytes) : 0;
			json_t *content =
				size > 0 ? cf_nested_field(name, (struct kw_slice){bytes, (size_t)size}).json : NULL;

			if (content)
				json_object_set(member, name, json_object_get(content, "data"));
			json_decref(content);
			free(bytes);
		}
	}
}

static void name_transaction_status(json_t *data)
{
	static const char *const names[] = {"Empty",	      "Ongoing",       "PrepareCommit", "PrepareAbort",
					    "CompleteCommit", "CompleteAbort", "Dead",		"PrepareEpochFence"};
	size_t status = (size_t)cf_integer(data, "transactionStatus", -1);

	if (status < sizeof names / sizeof *names)
		json_object_set_new(data, "transactionStatus", json_string(names[status]));
}

/* Each coordinator numbers its record types from 0. */
static enum cf_record_format format_of_message(const struct kw_msg *msg)
{
	if (msg->kind == KW_METADATA_RECORD)
		return CF_RECORDS_METADATA;
	if (strstr(msg->name, "TransactionLog"))
		return CF_RECORDS_TRANSACTIONS;
	return strstr(msg->name, "ShareSnapshot") || strstr(msg->name, "ShareUpdate") ? CF_RECORDS_SHARES
										      : CF_RECORDS_GROUPS;
}

static const struct kw_msg *record_message(enum cf_record_format format, enum kw_kind kind, int64_t type)
{
	for (size_t i = 0; i < kw_msg_count(); i++) {
		const struct kw_msg *msg = kw_msg_at(i);

		if (msg->kind == kind && msg->key == type && format_of_message(msg) == format)
			return msg;
	}
	return NULL;
}

/* Three varints precede the message: frame version, type and version. */
static struct cf_nested decode_metadata(const uint8_t *p, const uint8_t *end)
{
	uint32_t header[3];

	for (size_t i = 0; i < 3; i++) {
		int size = kw_get_uvarint(p, end, &header[i]);

		if (size <= 0 || header[i] > INT16_MAX || header[0] != METADATA_FRAME_VERSION)
			return (struct cf_nested){0};
		p += size;
	}
	return decode(record_message(CF_RECORDS_METADATA, KW_METADATA_RECORD, header[1]), (int)header[2], p,
		      (size_t)(end - p));
}

void cf_nested_record(enum cf_record_format format, struct kw_bytes key, struct kw_bytes value,
		      struct cf_nested decoded[2])
{
	json_t *data;
	int type;

	decoded[0] = decoded[1] = (struct cf_nested){0};
	if (format == CF_RECORDS_METADATA && value.n > 0)
		decoded[1] = decode_metadata(value.p, value.p + value.n);
	if (format <= CF_RECORDS_METADATA || key.n < VERSION_SIZE)
		return;
	type = kw_rd16(key.p);
	decoded[0] = decode(record_message(format, KW_COORDINATOR_KEY, type), 0, key.p + VERSION_SIZE,
			    (size_t)key.n - VERSION_SIZE);
	if (!decoded[0].json || value.n < 0)
		return;
	decoded[1] = decode_versioned(record_message(format, KW_COORDINATOR_VALUE, type),
				      (struct kw_slice){value.p, (size_t)value.n});
	data = json_object_get(decoded[1].json, "data");
	name_transaction_status(data);
	expand_members(json_object_get(data, "members"));
	expand_members(json_object_get(json_object_get(data, "classicMemberMetadata"), "supportedProtocols"));
}
