#include "fakebroker/request/mentions.h"

#include "lib/wire/fields.h"

static bool value_mentions(const struct kw_field *field, const void *value, const struct fb_wanted_topic *want)
{
	static const struct kw_uuid none;

	if (field->sub)
		return value && fb_mentions(field->sub, value, want);
	if (field->entity == KW_ENTITY_TOPIC)
		return kw_str_is(*(const struct kw_str *)value, want->name);
	return !kw_uuid_eq(want->id, none) && kw_uuid_eq(*(const struct kw_uuid *)value, want->id);
}

bool fb_mentions(const struct kw_struct *st, const void *body, const struct fb_wanted_topic *want)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		const void *at = kw_field_at(field, body);

		if (!field->sub && field->entity != KW_ENTITY_TOPIC && field->entity != KW_ENTITY_TOPIC_ID)
			continue;
		if (!kw_field_is_array(field)) {
			if (value_mentions(field, kw_is_pointer(field) ? *(void *const *)at : at, want))
				return true;
			continue;
		}
		for (int32_t i = 0; i < ((const struct kw_arr *)at)->n; i++)
			if (value_mentions(field, kw_element_at(field, at, i), want))
				return true;
	}
	return false;
}

struct fb_wanted_topic fb_want_topic(struct fb_cluster *cluster, const char *name)
{
	struct fb_wanted_topic want = {.name = name};
	const struct fb_topic *topic;

	pthread_rwlock_rdlock(&cluster->lock);
	topic = fb_topic_find(cluster, kw_str(name));
	if (topic)
		want.id = topic->id;
	pthread_rwlock_unlock(&cluster->lock);
	return want;
}
