#include "lib/payload/catalog.h"

#include <stdio.h>

enum { MESSAGES_TRIED = 32, TIMESTAMP_BITS = 48 };

/* A part whose schema has been found. */
struct found {
	struct kp_tag tag;
	const struct kp_proto_message *messages[2];
	size_t nmessages;
};

int kp_catalog_use_untagged(struct kp_catalog *catalog, const char *message, struct kt_err *err)
{
	const struct kp_schema *schema = catalog->folder.untagged;

	catalog->untagged = kp_type_of(schema);
	catalog->untagged.strict = catalog->strict;
	catalog->untagged.logical = catalog->logical;
	catalog->untagged.portable = catalog->portable;
	if (schema->proto && schema->proto->nnested == 0)
		return kt_fail(err, KT_EUSAGE, "the Protobuf schema declares no message");
	if (message && (!schema->proto || !(catalog->untagged.message = kp_proto_find(schema->proto, message))))
		return kt_fail(err, KT_EUNKNOWN, "the schema has no Protobuf message '%s'", message);
	return 0;
}

void kp_catalog_fini(struct kp_catalog *catalog)
{
	kp_reader_free(catalog->reader);
	kp_folder_fini(&catalog->folder);
	kp_registry_close(catalog->registry);
	*catalog = (struct kp_catalog){0};
}

/* ---- reasons ---- */

__attribute__((format(printf, 3, 4), cold)) static enum kp_verdict
conclude(struct kp_result *result, enum kp_verdict verdict, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(result->reason, sizeof result->reason, fmt, ap);
	va_end(ap);
	kt_clean(result->reason);
	result->unchecked = verdict != KP_INVALID;
	return verdict;
}

/* "schema 7 (Avro shop.Order)" */
static const char *describe_schema(const struct kp_result *result, char *out, size_t size)
{
	const char *format = kp_format_names[result->type.schema->format], *name = kp_type_name(&result->type);
	char id[KP_ID_TEXT_SIZE];

	snprintf(out, size, "%s%s (%s%s%.80s)", result->tagged ? "schema " : "the schema",
		 result->tagged ? kp_id_text(&result->id, id) : "", format, *name ? " " : "", name);
	return out;
}

static bool has_prefix(const struct kp_part *part)
{
	struct kp_tag tag;

	return kp_tag_read(&(struct kp_part){.data = part->data, .header.n = -1}, &tag, NULL, 0) && !tag.id.is_guid;
}

/* ---- steps ---- */

static enum kp_verdict check_subject(const struct kp_catalog *catalog, const char *topic, const struct kp_part *part,
				     const struct found *found, struct kp_result *result)
{
	struct kp_type type = result->type;
	enum kp_verdict verdict = KP_INVALID;
	char why[400], schema[200];

	for (size_t i = 0; verdict == KP_INVALID && (i == 0 || i < found->nmessages); i++) {
		type.message = i < found->nmessages ? found->messages[i] : type.message;
		verdict = kp_registry_subject(
			catalog->registry, &result->id, type.schema,
			&(struct kp_subject){catalog->strategy, topic, part->is_key, kp_type_name(&type)}, why,
			sizeof why);
	}
	if (verdict == KP_VALID)
		return verdict;
	/* Deserializers do not look at the subject. */
	result->cause = catalog->strategy == KP_ANY_STRATEGY ? KP_ODD : KP_POLICY;
	result->odd_subject = true;
	result->foreign = verdict == KP_INVALID;
	describe_schema(result, schema, sizeof schema);
	if (verdict == KP_INVALID)
		return conclude(result, verdict, "the %s has %s, which %s", kp_part_name(part), schema, why);
	return conclude(result, verdict,
			"cannot look up the subject of the %s's %s: %s; the validator option subject.strategy=none "
			"skips this check",
			kp_part_name(part), schema, why);
}

static enum kp_verdict reject_id(const struct kp_part *part, const struct kp_tag *tag, struct kp_result *result)
{
	char id[KP_ID_TEXT_SIZE];

	result->cause = tag->framing == KP_CONFLUENT ? KP_UNKNOWN_ID : KP_FOREIGN_FRAMING;
	kp_id_text(&tag->id, id);
	if (tag->framing != KP_CONFLUENT)
		return conclude(result, KP_INVALID,
				"the %s has %s's framing and the unknown schema %s %s; name a schema file after it",
				kp_part_name(part), kp_framing_names[tag->framing],
				tag->framing == KP_GLUE ? "version" : "id", id);
	return conclude(result, KP_INVALID, "the %s has the unknown schema id %s (%s)", kp_part_name(part), id,
			tag->in_header ? "in the record header" : "at byte 1");
}

/* With the id in a header, only some releases write the name, so an unknown one may be the start of the message. */
static const struct kp_proto_message *find_apicurio_message(const struct kp_proto_message *file,
							    const struct kp_tag *tag, struct kw_slice *rest)
{
	const struct kp_proto_message *named = kp_apicurio_message_read(file, rest);

	if (named || (!tag->in_header && kp_has_apicurio_name(*rest)))
		return named;
	return file->nnested == 1 ? file->nested[0] : NULL;
}

/* Sets the Protobuf messages that the part may be, and moves *rest past the bytes that select them. */
static void find_messages(const struct kp_proto_message *file, struct found *found, struct kw_slice *rest,
			  struct kp_result *result)
{
	const struct kp_tag *tag = &found->tag;

	/* Apicurio also writes a name after an id of 4 bytes. */
	if (tag->framing == KP_CONFLUENT) {
		found->nmessages = kp_indexes_read(file, rest, found->messages);
		if (found->nmessages || tag->in_header || !kp_has_apicurio_name(tag->rest))
			return;
		result->framing = KP_APICURIO;
		*rest = tag->rest;
	}
	if (tag->framing == KP_GLUE)
		found->messages[0] = tag->compressed ? NULL : kp_glue_message_read(file, rest);
	else
		found->messages[0] = find_apicurio_message(file, tag, rest);
	found->nmessages = found->messages[0] != NULL;
}

static enum kp_verdict find_schema(const struct kp_catalog *catalog, const char *topic, const struct kp_part *part,
				   struct found *found, struct kp_result *result)
{
	const struct kp_schema *schema;
	enum kp_verdict verdict = KP_INVALID;
	char why[400], id[KP_ID_TEXT_SIZE];
	struct kw_slice rest;
	bool local, rest_is_data;

	if (!(result->tagged = kp_tag_read(part, &found->tag, result->reason, sizeof result->reason)))
		return KP_INVALID;
	result->id = found->tag.id;
	result->framing = found->tag.framing;
	result->compressed = found->tag.compressed;
	rest = found->tag.rest;
	rest_is_data = !found->tag.in_header || result->framing == KP_APICURIO;
	if (found->tag.in_header && rest_is_data)
		rest = (struct kw_slice){part->data.p, (size_t)part->data.n};
	result->payload_at = rest_is_data ? (size_t)part->data.n - rest.n : 0;
	local = (schema = kp_folder_find(&catalog->folder, &result->id));
	if (!local && catalog->registry && result->framing == KP_CONFLUENT)
		verdict = kp_registry_schema(catalog->registry, &result->id, topic, part->is_key, &schema, why,
					     sizeof why);
	if (!schema && verdict != KP_INVALID)
		return conclude(result, verdict, "cannot use schema id %s to validate the %s: %s",
				kp_id_text(&result->id, id), kp_part_name(part), why);
	if (!schema)
		return reject_id(part, &found->tag, result);
	result->type = kp_type_of(schema);
	result->type.strict = catalog->strict;
	result->type.logical = catalog->logical;
	result->type.portable = catalog->portable;
	result->type.framed = result->framing == KP_CONFLUENT;
	found->nmessages = 0;
	if (schema->proto)
		find_messages(schema->proto, found, &rest, result);
	if (found->nmessages) {
		result->type.message = found->messages[0];
		result->payload_at = rest_is_data ? (size_t)part->data.n - rest.n : 0;
	}
	/* The subject may be the name of a message that is not known. */
	if (local || (schema->proto && !found->nmessages))
		return KP_VALID;
	return check_subject(catalog, topic, part, found, result);
}

static bool matches(const struct kp_catalog *catalog, const struct kp_part *part, const struct kp_result *result,
		    struct kp_fault *fault)
{
	const uint8_t *p = (part->data.n > 0 ? part->data.p : (const uint8_t *)"") + result->payload_at;
	size_t n = (size_t)part->data.n - result->payload_at;

	if (catalog->reader && !part->is_key)
		return kp_reader_diagnose(catalog->reader, &result->type, p, n, fault);
	return kp_type_diagnose(&result->type, p, n, fault);
}

/* Producers that build the prefix by hand often forget the message indexes. */
static bool lacks_indexes(const struct kp_part *part, const struct found *found, struct kp_result *result)
{
	const struct kp_proto_message *file = result->type.schema->proto;
	struct kp_fault ignored;

	for (size_t i = 0; file && result->framing == KP_CONFLUENT && !found->tag.in_header && i < file->nnested &&
			   i < MESSAGES_TRIED;
	     i++) {
		if (kp_proto_check(file->nested[i], true, found->tag.rest.p, found->tag.rest.n, NULL, &ignored)) {
			result->type.message = file->nested[i];
			result->payload_at = (size_t)part->data.n - found->tag.rest.n;
			return true;
		}
	}
	return false;
}

static enum kp_verdict reject_indexes(const struct kp_part *part, const struct found *found, bool lacking,
				      struct kp_result *result)
{
	char schema[200];

	describe_schema(result, schema, sizeof schema);
	result->cause = KP_UNREADABLE;
	if (found->tag.in_header)
		return conclude(result, KP_INVALID,
				"the header __%s_schema_id has no valid Protobuf message index for %s",
				kp_part_name(part), schema);
	return conclude(result, KP_INVALID, "the %s has %s Protobuf message index after the id of %s (at byte %zu)",
			kp_part_name(part), lacking ? "no" : "an invalid", schema, result->payload_at);
}

/* Kafka Streams appends one or two timestamps to a windowed key, and in changelogs a sequence number.
 * Other trailing bytes are rarely a time in milliseconds. */
static bool ends_with_window(const struct kp_part *part, const struct kp_fault *fault, const struct kp_result *result)
{
	size_t left = (size_t)part->data.n - result->payload_at - fault->at;
	uint64_t timestamp;

	if (!part->is_key || *fault->path || fault->at == 0 || (left != 8 && left != 12 && left != 16))
		return false;
	timestamp = kw_rd64(part->data.p + part->data.n - left);
	return timestamp > 0 && timestamp >> TIMESTAMP_BITS == 0;
}

static enum kp_verdict reject_payload(const struct kp_part *part, const struct kp_fault *fault,
				      struct kp_result *result)
{
	bool misframed = result->payload_at == 0 && has_prefix(part);
	const char *hint = "";
	char schema[200], line[520];

	result->odd_subject = false;
	/* Without its prefix removed, data that a decoder accepts is read as garbage. */
	result->cause = misframed && fault->cause == KP_ODD ? KP_UNDECIDED : fault->cause;
	if (result->cause == KP_UNREADABLE && !result->compressed && ends_with_window(part, fault, result))
		result->cause = KP_UNDECIDED;
	if (result->compressed)
		hint = "; bytes count from the start of the inflated data";
	else if (fault->cause == KP_UNDECIDED && result->type.schema->transforms_fields)
		hint = "; a rule of the schema, such as field encryption, may be the cause";
	else if (misframed)
		hint = result->tagged ? "; the data appears to begin with a schema id, but the schema id in the "
					"record header takes precedence"
				      : "; the data appears to begin with a schema id, but the validator is configured "
					"for data without an id";
	else if (result->type.schema->avro && strstr(fault->text, "logical type"))
		hint = "; the validator option avro.logical.types=false turns this check off";
	else if (ends_with_window(part, fault, result))
		hint = "; if Kafka Streams has appended a window to the key, set the validator option part=value to "
		       "validate only the value";
	return conclude(result, KP_INVALID,
			fault->cause == KP_INCOMPATIBLE ? "the reader's schema cannot read this %s of %s: %s%s"
							: "the %s does not match %s: %s%s",
			kp_part_name(part), describe_schema(result, schema, sizeof schema),
			kp_fault_line(fault, result->compressed ? 0 : result->payload_at, line, sizeof line), hint);
}

static enum kp_verdict reject_apicurio(const struct kp_part *part, enum kp_cause cause, const char *detail,
				       struct kp_result *result)
{
	result->cause = cause;
	return conclude(result, KP_INVALID, "the %s has Apicurio's framing, %s", kp_part_name(part), detail);
}

static enum kp_verdict check_compressed(const struct kp_catalog *catalog, const struct kp_part *part,
					const struct kp_tag *tag, struct kp_result *result)
{
	struct kp_fault fault;
	struct kw_buf data;
	bool ok = kp_tag_inflate(tag, &data, &fault);
	struct kw_slice rest = {data.p, data.n};
	struct kp_result inflated = {.type = result->type};

	if (ok && result->type.schema->proto) {
		inflated.type.message = kp_glue_message_read(result->type.schema->proto, &rest);
		inflated.payload_at = data.n - rest.n;
		ok = inflated.type.message || kp_fail(&fault, NULL, 0, "the Protobuf message index is invalid");
		result->type = ok ? inflated.type : result->type;
	}
	ok = ok && matches(catalog, &(struct kp_part){.is_key = part->is_key, .data = {data.p, (int32_t)data.n}},
			   &inflated, &fault);
	kw_buf_fini(&data);
	return ok ? KP_VALID : reject_payload(part, &fault, result);
}

static void begin(struct kp_result *result)
{
	result->cause = KP_UNREADABLE;
	result->compressed = result->tagged = result->foreign = result->odd_subject = result->unchecked = false;
	result->type = (struct kp_type){0};
	result->payload_at = 0;
	result->framing = KP_CONFLUENT;
}

enum kp_verdict kp_catalog_check(const struct kp_catalog *catalog, const char *topic, const struct kp_part *part,
				 struct kp_result *result)
{
	struct kp_fault fault, ignored;
	enum kp_verdict verdict;
	struct found found;

	begin(result);
	if (catalog->untagged.schema) {
		result->type = catalog->untagged;
		return matches(catalog, part, result, &fault) ? KP_VALID : reject_payload(part, &fault, result);
	}
	verdict = find_schema(catalog, topic, part, &found, result);
	if (result->framing == KP_APICURIO && !catalog->apicurio)
		return reject_apicurio(part, KP_FOREIGN_FRAMING,
				       "which needs the validator option apicurio.framing=true", result);
	/* Data that does not match its schema is invalid whatever the subject is. */
	if (!result->type.schema)
		return verdict;
	if (result->framing == KP_APICURIO && part->is_avro_json)
		return reject_apicurio(part, KP_UNDECIDED, "with Avro's JSON encoding, which is not supported", result);
	if (result->framing == KP_APICURIO && result->type.schema->proto && !found.nmessages)
		return reject_apicurio(part, KP_UNDECIDED, "and its data does not name a message of the schema",
				       result);
	if (result->compressed)
		return check_compressed(catalog, part, &found.tag, result);
	if (result->type.schema->proto && found.nmessages == 0)
		return reject_indexes(part, &found, lacks_indexes(part, &found, result), result);
	if (matches(catalog, part, result, &fault) ||
	    (fault.cause == KP_ODD && verdict != KP_VALID && result->cause == KP_POLICY))
		return verdict;
	if (found.nmessages > 1) {
		result->type.message = found.messages[1];
		if (matches(catalog, part, result, &ignored))
			return verdict;
		result->type.message = found.messages[0];
	}
	return fault.cause == KP_UNREADABLE && lacks_indexes(part, &found, result)
		       ? reject_indexes(part, &found, true, result)
		       : reject_payload(part, &fault, result);
}

bool kp_catalog_prefetch(const struct kp_catalog *catalog, const char *topic, const struct kp_part *part)
{
	struct kp_result result;
	struct found found;

	begin(&result);
	return catalog->registry && kp_tag_read(part, &found.tag, NULL, 0) &&
	       find_schema(catalog, topic, part, &found, &result) == KP_PENDING;
}
