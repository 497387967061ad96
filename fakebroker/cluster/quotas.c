#include "fakebroker/cluster/quotas.h"

#include <stdlib.h>

const char *const fb_quota_types[] = {"user", "client-id", "ip"};
const struct fb_quota_key fb_quota_keys[] = {
	{.name = "producer_byte_rate", .integer = true},
	{.name = "consumer_byte_rate", .integer = true},
	{.name = "request_percentage"},
	{.name = "controller_mutation_rate"},
	{.name = "connection_creation_rate", .for_ip = true, .integer = true},
};

int fb_quota_type(struct kw_str name)
{
	for (int i = 0; i < FB_QUOTA_NTYPES; i++)
		if (kw_str_is(name, fb_quota_types[i]))
			return i;
	return -1;
}

int fb_quota_key(struct kw_str name)
{
	for (int i = 0; i < FB_QUOTA_NKEYS; i++)
		if (kw_str_is(name, fb_quota_keys[i].name))
			return i;
	return -1;
}

static bool same_entity(const struct fb_quota_entity *a, const struct fb_quota_entity *b)
{
	for (int i = 0; i < FB_QUOTA_NTYPES; i++)
		if (a->has[i] != b->has[i] || !kw_str_eq(a->names[i], b->names[i]))
			return false;
	return true;
}

/* The names are stored behind the struct. */
static struct fb_quota *quota_new(const struct fb_quota_entity *entity)
{
	struct fb_quota *quota;
	size_t size = sizeof *quota;
	char *space;

	for (int i = 0; i < FB_QUOTA_NTYPES; i++)
		size += entity->names[i].n > 0 ? (size_t)entity->names[i].n : 0;
	quota = calloc(1, size);
	if (!quota)
		return NULL;
	quota->entity = *entity;
	space = (char *)(quota + 1);
	for (int i = 0; i < FB_QUOTA_NTYPES; i++) {
		quota->entity.names[i].s = space;
		if (entity->names[i].n > 0)
			space = mempcpy(space, entity->names[i].s, (size_t)entity->names[i].n);
	}
	return quota;
}

bool fb_quota_set(struct fb_quota **list, const struct fb_quota_entity *entity, int key, double value)
{
	struct fb_quota *quota;
	int n = 0;

	for (; *list && !same_entity(&(*list)->entity, entity); n++)
		list = &(*list)->next;
	if (!*list && n < FB_MAX_QUOTAS)
		*list = quota_new(entity);
	quota = *list;
	if (!quota)
		return value == 0;
	quota->values[key] = value;
	for (int i = 0; i < FB_QUOTA_NKEYS; i++)
		if (quota->values[i] != 0)
			return true;
	*list = quota->next;
	free(quota);
	return true;
}

void fb_quotas_free(struct fb_quota *list)
{
	while (list) {
		struct fb_quota *next = list->next;

		free(list);
		list = next;
	}
}
