#include "fakebroker/group/share_sessions.h"

#include "fakebroker/base/mutants.h"
#include "fakebroker/group/share_partition.h"

/* A key is this header, the group id and the member id. */
struct key_header {
	int32_t node, group_length;
};

static size_t key_size(struct kw_str group_id, struct kw_str member_id)
{
	return sizeof(struct key_header) + (size_t)group_id.n + (size_t)member_id.n;
}

static void write_key(char *key, int32_t node, struct kw_str group_id, struct kw_str member_id)
{
	const struct key_header header = {node, group_id.n};

	key = mempcpy(key, &header, sizeof header);
	key = mempcpy(key, group_id.s, (size_t)group_id.n);
	memcpy(key, member_id.s, (size_t)member_id.n);
}

struct fb_share_session *fb_share_session_find(const struct fb_group_call *call, struct kw_str group_id,
					       struct kw_str member_id)
{
	size_t size = key_size(group_id, member_id);
	char *key = kw_alloc(call->arena, size);
	struct fb_share_session *session;

	if (!key)
		return NULL;
	write_key(key, call->node, group_id, member_id);
	HASH_FIND(hh, call->groups->share_sessions, key, (unsigned)size, session);
	return session;
}

static void free_session(struct fb_groups *groups, struct fb_share_session *session)
{
	HASH_DEL(groups->share_sessions, session);
	fb_set_clear(&groups->memory, &session->partitions);
	fb_group_release(&groups->memory, session);
}

static bool has_room(const struct fb_group_call *call)
{
	int64_t n = 0;

	FB_HASH_EACH (session, call->groups->share_sessions)
		n += session->node == call->node;
	return n < fb_group_config(call, "group.share.max.share.sessions", 0);
}

static struct fb_share_session *add(const struct fb_group_call *call, struct kw_str group_id, struct kw_str member_id)
{
	size_t size = key_size(group_id, member_id);
	struct fb_share_session *session = fb_group_alloc(&call->groups->memory, sizeof *session + size);

	if (!session)
		return NULL;
	write_key(session->key, call->node, group_id, member_id);
	session->node = call->node;
	session->group_id = (struct kw_str){session->key + sizeof(struct key_header), group_id.n};
	session->member_id = (struct kw_str){session->group_id.s + group_id.n, member_id.n};
	HASH_ADD_KEYPTR(hh, call->groups->share_sessions, session->key, (unsigned)size, session);
	if (FB_HASH_ADDED(session))
		return session;
	fb_group_release(&call->groups->memory, session);
	return NULL;
}

int16_t fb_share_session_open(const struct fb_group_call *call, struct kw_str group_id, struct kw_str member_id,
			      uint64_t connection, struct fb_share_session **session)
{
	*session = fb_share_session_find(call, group_id, member_id);
	if (!*session && has_room(call))
		*session = add(call, group_id, member_id);
	if (!*session)
		return KW_ERR_SHARE_SESSION_LIMIT_REACHED;
	fb_set_clear(&call->groups->memory, &(*session)->partitions);
	(*session)->connection = connection;
	(*session)->epoch = 1;
	return 0;
}

int16_t fb_share_session_continue(struct fb_share_session *session, int32_t epoch)
{
	if (epoch == FB_SHARE_SESSION_OPEN)
		return KW_ERR_INVALID_SHARE_SESSION_EPOCH;
	if (!session)
		return KW_ERR_SHARE_SESSION_NOT_FOUND;
	if (epoch == FB_SHARE_SESSION_CLOSE)
		return 0;
	if (epoch != session->epoch && !fb_mutant(FB_M_SHARE_EPOCH_UNCHECKED))
		return KW_ERR_INVALID_SHARE_SESSION_EPOCH;
	session->epoch = epoch == INT32_MAX ? 1 : epoch + 1;
	return 0;
}

void fb_share_session_close(struct fb_groups *groups, struct fb_share_session *session)
{
	const struct fb_group *group = fb_group_find(groups, session->group_id);

	FB_HASH_EACH (share, group ? group->shares : NULL) {
		const struct fb_partition_id id = {.topic = share->partition->topic->id,
						   .index = share->partition->index};

		if (share->loaded_by == session->node && fb_set_find(&session->partitions, &id) &&
		    !fb_mutant(FB_M_SHARE_CLOSE_KEEPS_LOCKS))
			fb_share_release(share, session->member_id);
	}
	free_session(groups, session);
}

void fb_share_sessions_disconnect(struct fb_groups *groups, int32_t node, uint64_t connection, struct kw_str group_id)
{
	const struct fb_group *group = fb_group_find(groups, group_id);
	bool in_use = false;

	FB_HASH_EACH (session, groups->share_sessions) {
		if (session->connection == connection)
			fb_share_session_close(groups, session);
		else
			in_use |= session->node == node && kw_str_eq(session->group_id, group_id);
	}
	if (!group || in_use)
		return;
	FB_HASH_EACH (share, group->shares)
		if (share->loaded_by == node)
			fb_share_unload(share);
}

void fb_share_sessions_clear(struct fb_groups *groups)
{
	FB_HASH_EACH (session, groups->share_sessions)
		free_session(groups, session);
}
