/* Decoding bytes as UTF-8 replaces each undecodable one with U+FFFD, and the result is always valid UTF-8. A string
 * field may have that character anyway. Elsewhere its three bytes also occur by chance, as in a double or an image, but
 * hardly amid valid UTF-8. Damage that hits only strings is missed. */
#include "lib/payload/lossy.h"

#include <string.h>
#include <sys/param.h>

#define REPLACEMENT "\xef\xbf\xbd"

/* A damaged number can have a few bytes before its first replacement. */
enum { FAULT_BYTES = 8 };

struct search {
	struct kp_visitor visitor;
	const uint8_t *unsearched; /* the end of the last string or bytes field */
	bool in_structure, in_bytes;
};

bool kp_has_replacement(struct kw_slice data)
{
	return data.n > 0 && memmem(data.p, data.n, REPLACEMENT, strlen(REPLACEMENT));
}

static bool has_replacement(const uint8_t *from, const uint8_t *to)
{
	return from < to && kp_has_replacement((struct kw_slice){from, (size_t)(to - from)});
}

static bool is_utf8(const uint8_t *from, const uint8_t *to)
{
	return kt_utf8_valid(from, (size_t)(to - from)) == (size_t)(to - from);
}

static void visit(struct kp_visitor *visitor, const struct kp_event *event)
{
	struct search *search = (struct search *)visitor;

	if (!event->p || (event->kind != KP_STRING && event->kind != KP_MAP_KEY && event->kind != KP_BYTES))
		return;
	search->in_structure |= has_replacement(search->unsearched, event->p);
	search->unsearched = event->p + event->n;
	search->in_bytes |= event->kind == KP_BYTES && has_replacement(event->p, search->unsearched) &&
			    is_utf8(event->p, search->unsearched);
}

bool kp_was_text(const struct kp_type *type, struct kw_slice data, size_t payload_at)
{
	const uint8_t *payload = data.p + MIN(payload_at, data.n), *end = data.p + data.n, *parsed = end;
	struct search search = {.visitor.visit = visit, .unsearched = payload};
	struct kp_fault fault;

	/* The replacement of a schema id's last byte reaches into the payload. */
	if (payload > data.p && has_replacement(data.p, MIN(payload + strlen(REPLACEMENT) - 1, end)))
		return is_utf8(data.p, end);
	if (!type->schema || type->schema->json)
		return false;
	if (!kp_type_check(type, payload, (size_t)(end - payload), &search.visitor, &fault))
		parsed = payload + MIN(fault.at + FAULT_BYTES, (size_t)(end - payload));
	search.in_structure |= has_replacement(search.unsearched, parsed);
	return search.in_bytes || (search.in_structure && is_utf8(payload, end));
}
