#include "conformance/target/broken.h"

#include <stdlib.h>

#include "lib/client/client.h"
#include "lib/client/response.h"

enum { VERSION_BITS = 32, SLOW_CLEANUP_MS = 1000, FUTILE_CLEANUPS = 3 };
enum { SHAPE_SLOTS = 262139, FNV_PRIME = 16777619 };

struct cf_broken {
	struct cf_break *latest;
	atomic_uint served[KC_API_KEYS]; /* a bit for each version */
	atomic_bool survived[SHAPE_SLOTS];
	struct cf_ceiling ceilings[KC_API_KEYS];
	atomic_int slow_cleanups[CF_CLEANUPS];
};

struct cf_broken *cf_broken_new(void)
{
	struct cf_broken *broken = calloc(1, sizeof *broken);

	for (int api = 0; broken && api < KC_API_KEYS; api++)
		broken->ceilings[api].version = INT16_MAX;
	return broken;
}

void cf_broken_free(struct cf_broken *broken)
{
	while (broken && broken->latest) {
		struct cf_break *entry = broken->latest;

		broken->latest = entry->next;
		free(entry);
	}
	free(broken);
}

static bool is_tracked(const struct cf_limits *limits, int api)
{
	return limits && api >= 0 && api < KC_API_KEYS;
}

static unsigned version_mask(int version)
{
	if (version < 0)
		return ~0U;
	return version < VERSION_BITS ? 1U << version : 0;
}

struct cf_break *cf_break_add(const struct cf_limits *limits, const struct cf_break *entry)
{
	struct cf_break *copy = is_tracked(limits, entry->request.api) ? malloc(sizeof *copy) : NULL;

	if (!copy)
		return NULL;
	*copy = *entry;
	copy->next = limits->broken->latest;
	limits->broken->latest = copy;
	if (!entry->has_one_shape)
		limits->broken->served[entry->request.api] &=
			~version_mask(entry->has_all_versions ? -1 : entry->request.version);
	return copy;
}

const struct cf_break *cf_break_find(const struct cf_limits *limits, int api, int version)
{
	for (const struct cf_break *entry = limits ? limits->broken->latest : NULL; entry; entry = entry->next)
		if (entry->request.api == api && !entry->has_one_shape &&
		    (entry->has_all_versions || entry->request.version == version))
			return entry;
	return NULL;
}

const struct cf_break *cf_break_find_shape(const struct cf_limits *limits, uint32_t shape)
{
	for (const struct cf_break *entry = limits ? limits->broken->latest : NULL; entry; entry = entry->next)
		if (entry->has_one_shape && entry->request.shape == shape)
			return entry;
	return NULL;
}

static uint32_t mix(uint32_t hash, uint32_t value)
{
	return (hash ^ value) * FNV_PRIME;
}

/* The order of an object's members does not count, and of a list only the first element does. */
static uint32_t shape_of(json_t *value)
{
	uint32_t hash = mix(1, json_typeof(value)), members = 0;
	const char *name;
	json_t *member;

	json_object_foreach (value, name, member) {
		uint32_t own = shape_of(member);

		for (const char *at = name; *at; at++)
			own = mix(own, (unsigned char)*at);
		members += own;
	}
	if (json_array_size(value) > 0)
		members = shape_of(json_array_get(value, 0));
	hash = mix(mix(hash, members), json_string_length(value) > 0);
	return mix(mix(hash, json_integer_value(value) < 0), json_integer_value(value) > 0);
}

uint32_t cf_request_shape(int api, int version, json_t *body)
{
	uint32_t shape = mix(mix(body ? shape_of(body) : 0, (uint32_t)api), (uint32_t)version);

	return shape ? shape : 1;
}

bool cf_has_survived(const struct cf_limits *limits, uint32_t shape)
{
	return limits && limits->broken->survived[shape % SHAPE_SLOTS];
}

void cf_note_survived(const struct cf_limits *limits, uint32_t shape)
{
	if (limits && shape)
		limits->broken->survived[shape % SHAPE_SLOTS] = true;
}

bool cf_was_served(const struct cf_limits *limits, int api, int version)
{
	return is_tracked(limits, api) && (limits->broken->served[api] & version_mask(version)) != 0;
}

void cf_note_served(const struct cf_limits *limits, int api, int version)
{
	if (is_tracked(limits, api) && version >= 0)
		limits->broken->served[api] |= version_mask(version);
}

struct cf_ceiling cf_broken_ceiling(const struct cf_limits *limits, int api)
{
	return is_tracked(limits, api) ? limits->broken->ceilings[api] : (struct cf_ceiling){.version = INT16_MAX};
}

void cf_broken_set_ceiling(const struct cf_limits *limits, int api, struct cf_ceiling ceiling)
{
	if (is_tracked(limits, api))
		limits->broken->ceilings[api] = ceiling;
}

bool cf_cleanup_is_futile(const struct cf_limits *limits, enum cf_cleanup kind)
{
	return limits && limits->broken->slow_cleanups[kind] >= FUTILE_CLEANUPS &&
	       (limits->has_failure || (limits->stop && *limits->stop));
}

void cf_cleanup_note(const struct cf_limits *limits, enum cf_cleanup kind, int64_t started_at, bool has_failed)
{
	if (limits && !has_failed)
		limits->broken->slow_cleanups[kind] = 0;
	else if (limits && kc_now_ms() - started_at >= SLOW_CLEANUP_MS)
		limits->broken->slow_cleanups[kind]++;
}

void cf_cleanup_renew(const struct cf_limits *limits)
{
	for (enum cf_cleanup kind = 0; limits && kind < CF_CLEANUPS; kind++)
		limits->broken->slow_cleanups[kind] = 0;
}
