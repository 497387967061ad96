#include "lib/payload/shape.h"

#include <stdio.h>

#include "lib/payload/json.h"
#include "lib/wire/varint.h"

enum { PLAUSIBLE_ID = 1 << 24, PLAUSIBLE_INDEXES = 4, SURE_PERCENT = 75 };

const char *const kp_shape_names[] = {"null", "empty", "JSON", "text", "Protobuf", "binary"};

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

bool kp_tag_guess(const struct kp_part *part, struct kp_tag *tag)
{
	return kp_tag_read(part, tag, NULL, 0) &&
	       (tag->in_header || (tag->id.number > 0 && tag->id.number < PLAUSIBLE_ID));
}

static bool is_json(struct kw_slice data)
{
	size_t i = 0;

	while (i < data.n && data.p[i] <= ' ')
		i++;
	return i < data.n && (data.p[i] == '{' || data.p[i] == '[') && kp_json_check(data.p, data.n, NULL);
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

static struct kp_group classify(const struct kp_census *census, const struct kp_part *part, struct kw_slice *payload)
{
	struct kp_group group;
	struct kp_fault ignored;
	struct kp_tag tag;

	group.tagged = part->data.n >= 0 &&
		       (census->has_schemas ? kp_tag_read(part, &tag, NULL, 0) : kp_tag_guess(part, &tag));
	group.in_header = group.tagged && tag.in_header;
	group.id = group.tagged ? tag.id : (struct kp_id){0};
	*payload = payload_of(part, group.tagged ? &tag : NULL);
	if (group.tagged && census->has_schemas)
		group.shape = KP_SHAPE_BINARY;
	else if (!group.tagged && part->data.n <= 0)
		group.shape = part->data.n < 0 ? KP_SHAPE_NULL : KP_SHAPE_EMPTY;
	else if (is_json(*payload))
		group.shape = KP_SHAPE_JSON;
	else if (!group.tagged && kp_is_text(payload->p, payload->n))
		group.shape = KP_SHAPE_TEXT;
	else
		group.shape = check_protobuf(*payload, group.tagged && !group.in_header, &ignored) ? KP_SHAPE_PROTOBUF
												   : KP_SHAPE_BINARY;
	return group;
}

/* ---- counting ---- */

static bool has_same_tag(const struct kp_group *a, const struct kp_group *b)
{
	return a->tagged == b->tagged && a->in_header == b->in_header && kp_id_compare(&a->id, &b->id) == 0;
}

struct kp_group *kp_census_add(struct kp_census *census, const struct kp_part *part, int32_t partition, int64_t offset)
{
	struct kw_slice payload;
	struct kp_group found = classify(census, part, &payload);

	if (part->data.n >= 0 && census->size != part->data.n)
		census->size = kp_census_total(census) == 0 ? part->data.n : -1;
	++*(found.tagged ? &census->tagged : &census->untagged[found.shape]);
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
	census->groups[census->n] =
		(struct kp_group){found.id, found.tagged, found.in_header, found.shape, 1, partition, offset, ""};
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
	enum kp_shape shape = group->shape, usual;

	if (shape == KP_SHAPE_NULL || total == 0)
		return shape;
	if (kp_census_is_tagged(census) && !group->tagged)
		return KP_SHAPES;
	if (kp_census_is_tagged(census))
		return (usual = usual_payload(census, group)) == KP_SHAPE_BINARY && shape != KP_SHAPE_JSON ? shape
													   : usual;
	if (2 * counts[KP_SHAPE_JSON] >= total)
		return KP_SHAPE_JSON;
	if (2 * (counts[KP_SHAPE_JSON] + counts[KP_SHAPE_TEXT] + counts[KP_SHAPE_EMPTY]) > total &&
	    counts[KP_SHAPE_TEXT] > 0 && !(are_numbers(census) && 10 * counts[KP_SHAPE_TEXT] < 9 * total))
		return shape <= KP_SHAPE_TEXT && !group->tagged ? shape : KP_SHAPE_TEXT;
	if (100 * counts[KP_SHAPE_PROTOBUF] >= SURE_PERCENT * total && !are_numbers(census))
		return shape == KP_SHAPE_EMPTY ? shape : KP_SHAPE_PROTOBUF;
	return shape == KP_SHAPE_JSON && !are_numbers(census) ? KP_SHAPE_BINARY : shape;
}

static bool is_outlier(const struct kp_census *census, const struct kp_group *group)
{
	enum kp_shape shape = expected(census, group);

	/* A payload behind a prefix is not what a consumer of the plain format expects. */
	return shape != group->shape ||
	       (group->tagged && !group->in_header && shape != KP_SHAPE_BINARY && !kp_census_is_tagged(census) &&
		2 * census->untagged[shape] >= kp_census_total(census));
}

bool kp_census_has_outliers(const struct kp_census *census)
{
	for (size_t i = 0; i < census->n; i++)
		if (is_outlier(census, &census->groups[i]))
			return true;
	return false;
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
	if (!largest || largest->tagged || largest == *first || (!(*first)->tagged && (*first)->shape != KP_SHAPE_JSON))
		return NULL;
	return largest;
}

/* Why a payload lacks the shape; false if there is nothing to add. */
static bool find_fault(const struct kp_group *group, enum kp_shape wanted, struct kw_slice data, struct kp_fault *fault)
{
	size_t good = kt_utf8_valid(data.p, data.n);

	if (wanted == KP_SHAPE_JSON)
		return !kp_json_check(data.p, data.n, fault);
	if (wanted == KP_SHAPE_PROTOBUF)
		return !check_protobuf(data, group->tagged && !group->in_header, fault);
	return wanted == KP_SHAPE_TEXT && good < data.n && !kp_fail(fault, NULL, good, "the data is not UTF-8");
}

bool kp_census_differs(const struct kp_census *census, const struct kp_part *part, char *reason, size_t size)
{
	struct kw_slice payload;
	const struct kp_group group = classify(census, part, &payload);
	const char *name = kp_part_name(part);
	enum kp_shape wanted = expected(census, &group);
	char line[520], id[KP_ID_TEXT_SIZE];
	struct kp_fault fault;
	bool explained;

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
	if (wanted == KP_SHAPE_JSON && !explained && group.shape != KP_SHAPE_JSON)
		snprintf(reason, size, "the %s is a JSON scalar, but most %ss are objects or arrays", name, name);
	else if (wanted == KP_SHAPES)
		snprintf(reason, size, "the %s has no schema id, unlike most %ss of the topic: %s", name, name, line);
	else if (group.tagged && !kp_census_is_tagged(census))
		snprintf(reason, size, "the %s has the schema id %s, but most %ss of the topic are plain %s", name,
			 kp_id_text(&group.id, id), name, kp_shape_names[wanted]);
	else
		snprintf(reason, size, "the %s is not %s, unlike most %ss %s%s: %s", name, kp_shape_names[wanted], name,
			 group.tagged ? "with schema id " : "of the topic",
			 group.tagged ? kp_id_text(&group.id, id) : "", line);
	return true;
}
