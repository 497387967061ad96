#include "lib/payload/shape.h"

#include <ctype.h>
#include <stdio.h>

#include "lib/payload/envelope.h"
#include "lib/payload/json.h"
#include "lib/wire/varint.h"

/* Binary data may also be valid text or Protobuf, so these need SURE_PERCENT of the records, where JSON needs
 * half. If the topic may be Avro, outliers are invalid only up to RARE_PER_MILLE; see is_weak_guess(). */
enum { PLAUSIBLE_ID = 1 << 24, PLAUSIBLE_INDEXES = 4, SURE_PERCENT = 75, RARE_PER_MILLE = 1 };
enum { LOW_ID = 1 << 17, SECOND_BRANCH = 2, ODD_FIRST_PERCENT = 10 };

const char *const kp_shape_names[] = {"null", "empty", "JSON", "Connect JSON envelope", "text", "Protobuf", "binary"};

static const struct kp_proto_message any_message = {.name = ""};

/* ---- one key or value ---- */

bool kp_is_text(const uint8_t *p, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (p[i] < ' ' && !(p[i] == '\033' && i + 1 < n && p[i + 1] == '[') &&
		    (i == 0 || (p[i] != '\t' && p[i] != '\n' && p[i] != '\r')))
			return false;
	return kt_utf8_valid(p, n) == n;
}

/* By its version and variant bits. */
static bool is_random_uuid(const uint8_t *uuid)
{
	return uuid[6] >> 4 == 4 && uuid[8] >> 6 == 2;
}

bool kp_tag_guess(const struct kp_part *part, struct kp_tag *tag)
{
	if (!kp_tag_read(part, tag, NULL, 0))
		return false;
	if (tag->in_header)
		return true;
	if (tag->framing == KP_GLUE)
		return is_random_uuid(tag->id.guid);
	/* A key that begins with a long, such as a windowed one, looks like an 8-byte id. */
	if (tag->framing == KP_APICURIO)
		return !part->is_key && tag->id.number < LOW_ID;
	return tag->id.number > 0 && tag->id.number < PLAUSIBLE_ID;
}

static bool is_json(struct kw_slice data)
{
	size_t i = 0;

	while (i < data.n && data.p[i] <= ' ')
		i++;
	return i < data.n && (data.p[i] == '{' || data.p[i] == '[') && kp_json_check(data.p, data.n, NULL);
}

/* Like an object, or an array of objects or strings. Other brackets begin many lines of a log. Protobuf often begins
 * with a line feed and a length, so white space is skipped only in front of a quoted name. */
static bool begins_like_json(struct kw_slice data)
{
	static const uint8_t mark[] = {0xef, 0xbb, 0xbf};
	size_t at = data.n > sizeof mark && memcmp(data.p, mark, sizeof mark) == 0 ? sizeof mark : 0;
	bool has_bracket = false;

	if (at < data.n && data.p[at] == '{')
		return true;
	for (; at < data.n && (isspace(data.p[at]) || data.p[at] == '[' || data.p[at] == '{'); at++)
		has_bracket |= !isspace(data.p[at]);
	return has_bracket && at < data.n && data.p[at] == '"';
}

static bool check_protobuf(struct kw_slice data, bool indexed, struct kp_fault *fault)
{
	const uint8_t *p = data.p, *end = data.p + data.n;
	int32_t count = 0, index = 0;

	if (indexed && (p = kw_take_varint(p, end, &count)) && count <= PLAUSIBLE_INDEXES)
		while (count > 0 && index >= 0 && p && (p = kw_take_varint(p, end, &index)))
			count--;
	if (!p || count != 0 || index < 0)
		return kp_fail(fault, NULL, 0, "the schema id is not followed by valid Protobuf message indexes");
	if (kp_proto_check(&any_message, false, p, (size_t)(end - p), NULL, fault))
		return true;
	fault->at += (size_t)(p - data.p);
	return false;
}

static struct kw_slice payload_of(const struct kp_part *part, const struct kp_tag *tag)
{
	if (tag && !tag->in_header)
		return tag->rest;
	return part->data.n > 0 ? (struct kw_slice){part->data.p, (size_t)part->data.n}
				: (struct kw_slice){(const uint8_t *)"", 0};
}

static enum kp_shape untagged_shape(struct kw_slice data)
{
	if (data.n == 0)
		return KP_SHAPE_EMPTY;
	if (is_json(data))
		return kp_json_is_envelope(data.p, data.n, NULL, NULL) ? KP_SHAPE_ENVELOPE : KP_SHAPE_JSON;
	if (kp_is_text(data.p, data.n))
		return KP_SHAPE_TEXT;
	return check_protobuf(data, false, &(struct kp_fault){0}) ? KP_SHAPE_PROTOBUF : KP_SHAPE_BINARY;
}

static enum kp_shape tagged_shape(const struct kp_tag *tag, struct kw_slice payload)
{
	if (!tag->compressed && is_json(payload))
		return KP_SHAPE_JSON;
	return tag->framing == KP_CONFLUENT && check_protobuf(payload, !tag->in_header, &(struct kp_fault){0})
		       ? KP_SHAPE_PROTOBUF
		       : KP_SHAPE_BINARY;
}

static struct kp_group classify(const struct kp_census *census, const struct kp_part *part, struct kw_slice *payload)
{
	struct kp_group group;
	struct kp_tag tag;

	group.tagged = part->data.n >= 0 &&
		       (census->has_schemas ? kp_tag_read(part, &tag, NULL, 0) : kp_tag_guess(part, &tag));
	group.in_header = group.tagged && tag.in_header;
	group.framing = group.tagged ? tag.framing : KP_CONFLUENT;
	group.id = group.tagged ? tag.id : (struct kp_id){0};
	*payload = payload_of(part, group.tagged ? &tag : NULL);
	if (group.tagged)
		group.shape = census->has_schemas ? KP_SHAPE_BINARY : tagged_shape(&tag, *payload);
	else
		group.shape = part->data.n < 0 ? KP_SHAPE_NULL : untagged_shape(*payload);
	return group;
}

/* ---- counting ---- */

static bool has_same_tag(const struct kp_group *a, const struct kp_group *b)
{
	return a->tagged == b->tagged && a->in_header == b->in_header && a->framing == b->framing &&
	       kp_id_compare(&a->id, &b->id) == 0;
}

struct kp_group *kp_census_add(struct kp_census *census, const struct kp_part *part, int32_t partition, int64_t offset)
{
	struct kw_slice payload;
	struct kp_group found = classify(census, part, &payload);

	if (part->data.n >= 0 && census->size != part->data.n)
		census->size = kp_census_total(census) == 0 ? part->data.n : -1;
	++*(found.tagged ? &census->tagged : &census->untagged[found.shape]);
	census->framings[found.framing] += found.tagged;
	census->bad_envelopes +=
		found.shape == KP_SHAPE_ENVELOPE && !kp_envelope_check(payload.p, payload.n, &(struct kp_fault){0});
	census->json += found.shape == KP_SHAPE_JSON || found.shape == KP_SHAPE_ENVELOPE;
	census->broken_json += found.shape >= KP_SHAPE_TEXT && !census->has_schemas && begins_like_json(payload);
	census->odd_first += found.shape == KP_SHAPE_TEXT && *payload.p & 1;
	for (size_t i = 0, at = census->last; i < census->n; i++, at = at + 1 < census->n ? at + 1 : 0) {
		if (census->groups[at].shape == found.shape && has_same_tag(&census->groups[at], &found)) {
			census->groups[census->last = at].count++;
			return NULL;
		}
	}
	if (found.tagged && census->n + KP_SHAPES >= KP_GROUPS) {
		census->ungrouped++;
		return NULL;
	}
	census->groups[census->n] = (struct kp_group){
		found.id, found.tagged, found.in_header, found.framing, found.shape, 1, partition, offset, ""};
	return &census->groups[census->n++];
}

int64_t kp_census_total(const struct kp_census *census)
{
	int64_t total = census->tagged;

	for (int shape = KP_SHAPE_EMPTY; shape < KP_SHAPES; shape++)
		total += census->untagged[shape];
	return total;
}

/* ---- outliers ---- */

static bool is_json_shape(enum kp_shape shape)
{
	return shape == KP_SHAPE_JSON || shape == KP_SHAPE_ENVELOPE;
}

static bool are_envelopes(const struct kp_census *census)
{
	return 2 * census->untagged[KP_SHAPE_ENVELOPE] > kp_census_total(census);
}

/* Serialized integers and UUIDs can look like anything. */
static bool are_numbers(const struct kp_census *census)
{
	return census->size == 4 || census->size == 8 || census->size == 16;
}

bool kp_census_is_tagged(const struct kp_census *census)
{
	return census->tagged > 0 && 2 * (census->tagged - census->ungrouped) >= kp_census_total(census) &&
	       !(are_numbers(census) && census->untagged[KP_SHAPE_BINARY] > 0);
}

bool kp_census_is_structured(const struct kp_census *census)
{
	return kp_census_is_tagged(census) ||
	       2 * (census->untagged[KP_SHAPE_JSON] + census->untagged[KP_SHAPE_ENVELOPE]) > kp_census_total(census);
}

/* The shape that nearly all payloads of a group's schema id have; else binary. Short Avro can pass for Protobuf. */
static enum kp_shape usual_payload(const struct kp_census *census, const struct kp_group *group)
{
	int64_t counts[KP_SHAPES] = {0}, total = 0;

	for (const struct kp_group *other = census->groups; other < census->groups + census->n; other++) {
		if (has_same_tag(other, group)) {
			counts[other->shape] += other->count;
			total += other->count;
		}
	}
	/* The baseline of a group lacks the ids of newer schemas. */
	if (total == 0)
		return group->shape;
	if (2 * counts[KP_SHAPE_JSON] >= total)
		return KP_SHAPE_JSON;
	return 100 * counts[KP_SHAPE_PROTOBUF] >= SURE_PERCENT * total ? KP_SHAPE_PROTOBUF : KP_SHAPE_BINARY;
}

/* The shape that a group should have had, or KP_SHAPES if it should have had a tag. Returns its own if it fits. */
static enum kp_shape expected(const struct kp_census *census, const struct kp_group *group)
{
	const int64_t total = kp_census_total(census), *counts = census->untagged;
	const int64_t json = counts[KP_SHAPE_JSON] + counts[KP_SHAPE_ENVELOPE];
	enum kp_shape shape = group->shape, usual;

	if (shape == KP_SHAPE_NULL || total == 0)
		return shape;
	if (kp_census_is_tagged(census) && (!group->tagged || 2 * census->framings[group->framing] < census->tagged))
		return KP_SHAPES;
	/* Glue compresses record by record. */
	if (kp_census_is_tagged(census) && group->framing == KP_GLUE)
		return shape;
	if (kp_census_is_tagged(census))
		return (usual = usual_payload(census, group)) == KP_SHAPE_BINARY && shape != KP_SHAPE_JSON ? shape
													   : usual;
	if (are_envelopes(census))
		return KP_SHAPE_ENVELOPE;
	if (2 * json >= total)
		return shape == KP_SHAPE_ENVELOPE ? shape : KP_SHAPE_JSON;
	if (100 * (json + counts[KP_SHAPE_TEXT] + counts[KP_SHAPE_EMPTY]) >= SURE_PERCENT * total &&
	    counts[KP_SHAPE_TEXT] > 0 && !(are_numbers(census) && 10 * counts[KP_SHAPE_TEXT] < 9 * total))
		return shape <= KP_SHAPE_TEXT && !group->tagged ? shape : KP_SHAPE_TEXT;
	if (100 * counts[KP_SHAPE_PROTOBUF] >= SURE_PERCENT * total && !are_numbers(census))
		return shape == KP_SHAPE_EMPTY ? shape : KP_SHAPE_PROTOBUF;
	return is_json_shape(shape) && !are_numbers(census) && 2 * counts[KP_SHAPE_BINARY] > total ? KP_SHAPE_BINARY
												   : shape;
}

static bool is_outlier(const struct kp_census *census, const struct kp_group *group)
{
	enum kp_shape shape = expected(census, group);

	/* A payload behind a prefix is not what a consumer of the plain format expects. */
	return shape != group->shape ||
	       (group->tagged && !group->in_header && shape != KP_SHAPE_BINARY && !kp_census_is_tagged(census) &&
		2 * census->untagged[shape] >= kp_census_total(census));
}

bool kp_census_has_broken_json(const struct kp_census *census)
{
	return census->broken_json > 0 && 2 * (census->json + census->broken_json) >= kp_census_total(census);
}

bool kp_census_has_outliers(const struct kp_census *census)
{
	for (size_t i = 0; i < census->n; i++)
		if (is_outlier(census, &census->groups[i]))
			return true;
	return census->bad_envelopes > 0 && are_envelopes(census);
}

const struct kp_group *kp_census_change(const struct kp_census *census, const struct kp_group **first)
{
	const struct kp_group *end = census->groups + census->n, *largest = NULL;

	*first = NULL;
	for (const struct kp_group *group = census->groups; group < end; group++) {
		if (group->shape == KP_SHAPE_NULL)
			continue;
		*first = *first ? *first : group;
		largest = largest && largest->count >= group->count ? largest : group;
	}
	if (!largest || largest->tagged || largest == *first || (!(*first)->tagged && !is_json_shape((*first)->shape)))
		return NULL;
	return largest;
}

static bool is_protobuf(const void *is_indexed, const uint8_t *p, size_t n)
{
	return check_protobuf((struct kw_slice){p, n}, *(const bool *)is_indexed, &(struct kp_fault){0});
}

/* Why a payload lacks the shape; false if there is nothing to add. */
static bool find_fault(const struct kp_group *group, enum kp_shape wanted, struct kw_slice data, struct kp_fault *fault)
{
	size_t good = kt_utf8_valid(data.p, data.n);
	bool is_indexed = group->tagged && !group->in_header;

	if (is_json_shape(wanted))
		return !kp_json_check(data.p, data.n, fault);
	if (wanted == KP_SHAPE_PROTOBUF && !check_protobuf(data, is_indexed, fault)) {
		kp_blame_line_ending(data.p, data.n, is_protobuf, &is_indexed, fault);
		return true;
	}
	return wanted == KP_SHAPE_TEXT && good < data.n && !kp_fail(fault, NULL, good, "the data is not UTF-8");
}

/* Avro with two leading nulls passes for a schema id. That id is then rarely low, which takes a third null, and the
 * topic's other values begin with a union's first or second branch. */
static bool may_be_avro_with_nulls(const struct kp_census *census, const struct kp_group *odd, struct kw_slice data)
{
	int64_t low = 0;

	if (odd->in_header || odd->framing == KP_GLUE || odd->shape == KP_SHAPE_EMPTY || census->framings[KP_GLUE] > 0)
		return false;
	/* More nulls pass for an id of 8 bytes. */
	if (odd->tagged)
		return true;
	for (const struct kp_group *group = census->groups; group < census->groups + census->n; group++)
		if (group->tagged && (group->in_header || group->id.number < LOW_ID))
			low += group->count;
	return *data.p <= SECOND_BRANCH || 2 * low < census->tagged;
}

/* Avro has no signature. Its short values pass for text, Protobuf or a schema id, often in most records of a topic but
 * not in all, and the other records are then just as valid. So unless something rules Avro out, such a format counts
 * only if deviations are rare, or there is just one. This leaves real damage undecided if it is frequent. */
static bool is_weak_guess(const struct kp_census *census, const struct kp_group *odd, struct kw_slice data,
			  enum kp_shape wanted)
{
	bool is_tagged = kp_census_is_tagged(census);
	int64_t outliers = 0;

	if (is_json_shape(wanted) || is_json_shape(odd->shape))
		return false;
	if (wanted == KP_SHAPES && !may_be_avro_with_nulls(census, odd, data))
		return false;
	/* In Avro, an odd first byte is a negative number. */
	if (wanted == KP_SHAPE_TEXT && 100 * census->odd_first >= ODD_FIRST_PERCENT * census->untagged[KP_SHAPE_TEXT])
		return false;
	for (const struct kp_group *group = census->groups; group < census->groups + census->n; group++)
		if (!is_json_shape(group->shape) && (!is_tagged || wanted == KP_SHAPES || has_same_tag(group, odd)) &&
		    is_outlier(census, group))
			outliers += group->count;
	return outliers > 1 && 1000 * outliers > RARE_PER_MILLE * kp_census_total(census);
}

/* If most envelopes fail, they may be another format with the same two members. */
static bool envelope_differs(const struct kp_census *census, const struct kp_part *part,
			     struct kp_difference *difference)
{
	bool is_common = 2 * census->bad_envelopes > census->untagged[KP_SHAPE_ENVELOPE];
	struct kp_fault fault;
	char line[520];

	if (kp_envelope_check(part->data.p, (size_t)part->data.n, &fault))
		return false;
	difference->usual = KP_SHAPE_ENVELOPE;
	difference->cause = is_common || fault.cause == KP_UNDECIDED ? KP_UNDECIDED : KP_OUTLIER;
	snprintf(difference->reason, sizeof difference->reason,
		 "the %s is not a valid envelope for Kafka Connect's JsonConverter: %s", kp_part_name(part),
		 kp_fault_line(&fault, 0, line, sizeof line));
	return true;
}

/* JsonConverter ignores a byte order mark and what follows an envelope, and other parsers do not. */
static bool is_padded_envelope(struct kw_slice data, size_t fault_at)
{
	static const uint8_t mark[] = {0xef, 0xbb, 0xbf};

	if (data.n > sizeof mark && memcmp(data.p, mark, sizeof mark) == 0)
		return untagged_shape((struct kw_slice){data.p + sizeof mark, data.n - sizeof mark}) ==
		       KP_SHAPE_ENVELOPE;
	return kp_json_is_envelope(data.p, fault_at, NULL, NULL);
}

bool kp_census_differs(const struct kp_census *census, const struct kp_part *part, struct kp_difference *difference)
{
	const size_t size = sizeof difference->reason;
	char *reason = difference->reason;
	struct kw_slice payload;
	const struct kp_group group = classify(census, part, &payload);
	const char *name = kp_part_name(part);
	enum kp_shape wanted = expected(census, &group);
	char line[520], id[KP_ID_TEXT_SIZE];
	struct kp_fault fault;
	bool explained, is_scalar, may_be_string, is_padded;

	if (group.shape == KP_SHAPE_ENVELOPE && are_envelopes(census))
		return envelope_differs(census, part, difference);
	if (!is_outlier(census, &group))
		return false;
	explained = wanted != KP_SHAPES && find_fault(&group, wanted, payload, &fault);
	if (explained)
		kp_fault_line(&fault, (size_t)part->data.n - payload.n, line, sizeof line);
	else if (group.shape == KP_SHAPE_BINARY)
		snprintf(line, sizeof line, "the data is binary and begins with 0x%02x", payload.n ? *payload.p : 0);
	else
		snprintf(line, sizeof line, "the data is %s", kp_shape_names[group.shape]);
	/* Text can be a well-formed message. */
	if (wanted == KP_SHAPE_PROTOBUF && group.shape == KP_SHAPE_TEXT && !explained)
		return false;
	difference->usual = kp_census_is_tagged(census) ? KP_SHAPES : wanted;
	/* Any JSON parser reads a scalar; only a consumer that maps it to a class fails. */
	is_scalar = wanted == KP_SHAPE_JSON && !explained && !is_json_shape(group.shape) && !group.tagged;
	/* Every string deserializer reads UTF-8. Java's reads any bytes, and other clients rarely decode keys. */
	may_be_string = wanted == KP_SHAPE_TEXT && (part->is_key || !explained);
	is_padded = wanted == KP_SHAPE_ENVELOPE && explained && is_padded_envelope(payload, fault.at);
	difference->cause = is_scalar || is_padded || may_be_string || (explained && fault.cause == KP_UNDECIDED) ||
					    is_weak_guess(census, &group, payload, wanted)
				    ? KP_UNDECIDED
				    : KP_OUTLIER;
	if (wanted == KP_SHAPE_ENVELOPE && !explained)
		snprintf(reason, size,
			 "the %s is not an object of exactly 'schema' and 'payload', unlike most %ss of the "
			 "topic; Kafka Connect's JsonConverter fails on it with schemas.enable=true",
			 name, name);
	else if (wanted == KP_SHAPES && group.tagged)
		snprintf(reason, size, "the %s has %s's framing, unlike most %ss of the topic", name,
			 kp_framing_names[group.framing], name);
	else if (wanted == KP_SHAPE_JSON && !explained && group.shape != KP_SHAPE_JSON)
		snprintf(reason, size, "the %s is a JSON scalar, but most %ss are objects or arrays", name, name);
	else if (wanted == KP_SHAPES)
		snprintf(reason, size, "the %s has no schema id, unlike most %ss of the topic: %s", name, name, line);
	else if (group.tagged && !kp_census_is_tagged(census))
		snprintf(reason, size, "the %s has the schema id %s, but most %ss of the topic are plain %s", name,
			 kp_id_text(&group.id, id), name, kp_shape_names[wanted]);
	else
		snprintf(reason, size, "the %s is not %s, unlike most %ss %s%s: %s", name,
			 kp_shape_names[is_json_shape(wanted) ? KP_SHAPE_JSON : wanted], name,
			 group.tagged ? "with schema id " : "of the topic",
			 group.tagged ? kp_id_text(&group.id, id) : "", line);
	return true;
}
