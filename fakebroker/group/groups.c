#include "fakebroker/group/groups.h"

#include "lib/config/parse.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/group/classic.h"
#include "fakebroker/group/offsets.h"
#include "fakebroker/group/share_partition.h"
#include "fakebroker/group/share_sessions.h"

enum { MS_PER_MINUTE = 60000 };

/* Expires offsets, then deletes the groups that have nothing left. Share groups never expire. */
static void clean_up(void *arg)
{
	struct fb_groups *groups = arg;
	int64_t retention_ms = fb_cluster_setting(groups->cluster, "offsets.retention.minutes", 0) * MS_PER_MINUTE;

	FB_HASH_EACH (group, groups->table) {
		fb_offsets_expire(group, retention_ms);
		if (group->type != FB_GROUP_SHARE && !group->offsets && !group->members && !group->reserved)
			fb_group_delete(group);
	}
	fb_groups_after(groups, &groups->cleanup,
			fb_cluster_setting(groups->cluster, "offsets.retention.check.interval.ms", 0), clean_up,
			groups);
}

static void delete_all(struct fb_groups *groups)
{
	FB_HASH_EACH (group, groups->table)
		fb_group_delete(group);
	fb_share_sessions_clear(groups);
}

/* ---- events of the cluster ---- */

static void on_tick(struct fb_cluster *cluster)
{
	fb_groups_lock(cluster->groups);
	cluster->groups->tick_due = INT64_MAX;
	fb_groups_unlock(cluster->groups);
}

static void on_marker(struct fb_cluster *cluster, const struct fb_partition *partition, const struct fb_marker *marker)
{
	fb_groups_lock(cluster->groups);
	fb_offsets_end_transaction(cluster->groups, partition, marker);
	fb_groups_unlock(cluster->groups);
}

static void on_leader_changed(const struct fb_cluster *cluster, const struct fb_partition *partition)
{
	bool coordinates = strcmp(partition->topic->name, FB_OFFSETS_TOPIC) == 0;

	fb_groups_lock(cluster->groups);
	FB_HASH_EACH (group, cluster->groups->table) {
		struct fb_share_partition *share = fb_share_find(group, partition);

		if (share && share->loaded_by != partition->leader)
			fb_share_unload(share);
		if (coordinates && fb_group_partition(cluster, group->id) == partition)
			fb_group_reload(group);
	}
	fb_groups_unlock(cluster->groups);
}

static void on_topic_deleting(struct fb_cluster *cluster, const struct fb_topic *topic)
{
	fb_groups_lock(cluster->groups);
	if (strcmp(topic->name, FB_OFFSETS_TOPIC) == 0)
		delete_all(cluster->groups);
	FB_HASH_EACH (group, cluster->groups->table) {
		fb_share_remove(group, topic);
		FB_HASH_EACH (offset, group->offsets)
			if (offset->partition->topic == topic)
				fb_offset_remove(offset);
	}
	fb_groups_unlock(cluster->groups);
}

static void on_destroy(struct fb_cluster *cluster)
{
	delete_all(cluster->groups);
	pthread_mutex_destroy(&cluster->groups->lock);
	free(cluster->groups);
}

int fb_groups_attach(struct fb_cluster *cluster, struct kt_err *err)
{
	static const struct fb_cluster_events events = {on_tick, on_marker, on_leader_changed, on_topic_deleting,
							on_destroy};
	struct fb_groups *groups = calloc(1, sizeof *groups);

	if (!groups)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	groups->cluster = cluster;
	groups->memory.limit = (size_t)fb_cluster_setting(cluster, "kit.groups.max.bytes", 0);
	groups->now = fb_cluster_now(cluster);
	groups->tick_due = INT64_MAX;
	pthread_mutex_init(&groups->lock, NULL);
	clean_up(groups);
	cluster->groups = groups;
	cluster->events = &events;
	return 0;
}

/* ---- inspection and fault injection ---- */

static struct fb_groups *enter(struct fb_cluster *cluster)
{
	pthread_rwlock_rdlock(&cluster->lock);
	fb_groups_lock(cluster->groups);
	return cluster->groups;
}

static void leave(struct fb_cluster *cluster)
{
	fb_groups_unlock(cluster->groups);
	pthread_rwlock_unlock(&cluster->lock);
}

bool fb_groups_status(struct fb_cluster *cluster, struct kw_str id, struct fb_group_status *status)
{
	const struct fb_group *group = fb_group_find(enter(cluster), id);
	bool found = group != NULL;

	if (found)
		*status = (struct fb_group_status){
			.type = fb_group_type_name(group),
			.state = fb_group_state_name(group),
			.members = fb_group_size(group),
			.epoch = group->epoch,
			.coordinator = fb_group_partition(cluster, id)->leader,
		};
	leave(cluster);
	return found;
}

int64_t fb_groups_committed(struct fb_cluster *cluster, struct kw_str id, struct kw_str topic, int32_t partition)
{
	const struct fb_group *group = fb_group_find(enter(cluster), id);
	const struct fb_offset *offset = fb_offset_find(group, fb_partition_find(cluster, topic, partition));
	int64_t committed = offset && offset->value.sequence ? offset->value.offset : -1;

	leave(cluster);
	return committed;
}

int fb_groups_rebalance(struct fb_cluster *cluster, struct kw_str id, struct kt_err *err)
{
	struct fb_group *group = fb_group_find(enter(cluster), id);
	int code = 0;

	if (!group || !group->members) {
		code = kt_fail(err, KT_EUNKNOWN, "group %.*s %s", FB_STR(id),
			       group ? "has no members" : "does not exist");
	} else if (group->type == FB_GROUP_CLASSIC) {
		fb_classic_rebalance(group);
	} else {
		group->epoch++;
		FB_HASH_EACH (member, group->members)
			member->must_revoke_all = !fb_member_is_classic(member);
	}
	leave(cluster);
	return code;
}

void fb_groups_disconnect(struct fb_cluster *cluster, int32_t node, uint64_t connection, struct kw_str share_group)
{
	fb_share_sessions_disconnect(enter(cluster), node, connection, share_group);
	leave(cluster);
}

void fb_groups_clear(struct fb_cluster *cluster)
{
	delete_all(enter(cluster));
	leave(cluster);
}
