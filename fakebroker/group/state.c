#include "fakebroker/group/state.h"

#include "lib/config/message.h"
#include "fakebroker/config/topicname.h"

void fb_groups_lock(struct fb_groups *groups)
{
	int64_t clock;

	pthread_mutex_lock(&groups->lock);
	clock = fb_cluster_now(groups->cluster);
	if (clock + groups->rewound < groups->now)
		groups->rewound = groups->now - clock;
	groups->clock = clock;
	groups->now = clock + groups->rewound;
	fb_timers_run(&groups->timers, groups->now);
}

void fb_groups_unlock(struct fb_groups *groups)
{
	int64_t next = fb_timers_next(&groups->timers);

	if (next < groups->tick_due && !fb_clock_frozen(groups->cluster->clock)) {
		groups->tick_due = next;
		fb_server_tick_in(groups->cluster->server, next - groups->now);
	}
	pthread_mutex_unlock(&groups->lock);
}

/* At least 1 ms, so that a timer which sets itself again cannot spin. */
void fb_groups_after(struct fb_groups *groups, struct fb_timer *timer, int64_t ms, void (*fire)(void *), void *arg)
{
	int64_t due;

	if (__builtin_add_overflow(groups->now, ms > 0 ? ms : 1, &due))
		due = INT64_MAX;
	fb_timer_set(&groups->timers, timer, due, fire, arg);
}

int64_t fb_group_config(const struct fb_group_call *call, const char *name, int64_t fallback)
{
	return fb_configs_long(call->groups->cluster->configs, FB_BROKER, KW_NULL_STR, call->node, name, fallback);
}

int32_t fb_group_setting(const struct fb_group_call *call, struct kw_str group_id, const char *name)
{
	return (int32_t)fb_configs_long(call->groups->cluster->configs, FB_GROUP, group_id, call->node,
					name + strlen("group."), fb_group_config(call, name, 0));
}

int16_t fb_group_reject(struct fb_group_call *call, int16_t error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	call->message = fb_message_cap(fb_vmessage(call->arena, format, args), call->arena);
	va_end(args);
	return error;
}

/* ---- groups ---- */

struct fb_partition *fb_group_partition(const struct fb_cluster *cluster, struct kw_str id)
{
	return fb_coordinator_partition(cluster, FB_OFFSETS_TOPIC, id);
}

struct fb_group *fb_group_find(const struct fb_groups *groups, struct kw_str id)
{
	struct fb_group *group;

	HASH_FIND(hh, groups->table, id.s, (unsigned)id.n, group);
	return group;
}

int32_t fb_group_rebalance_timeout(const struct fb_group *group)
{
	int32_t longest = 0;

	FB_HASH_EACH (member, group->members)
		if (member->rebalance_ms > longest)
			longest = member->rebalance_ms;
	return longest;
}

static void restart(struct fb_group *group, struct fb_timer *timer, int64_t ms)
{
	bool offline = fb_group_partition(group->groups->cluster, group->id)->leader == FB_NO_LEADER;

	if (timer->link)
		fb_groups_after(group->groups, timer, offline ? INT64_MAX : ms, timer->fire, timer->arg);
}

void fb_group_reload(struct fb_group *group)
{
	FB_HASH_EACH (member, group->reserved)
		fb_member_free(member);
	FB_HASH_EACH (member, group->members) {
		member->joining = member->syncing = false;
		restart(group, &member->session, member->session_ms);
		restart(group, &member->revocation, member->rebalance_ms);
	}
	group->delaying = false;
	restart(group, &group->phase, fb_group_rebalance_timeout(group));
	fb_group_wake(group);
}

int16_t fb_group_open(const struct fb_group_call *call, struct kw_str id, struct fb_group **group)
{
	const struct fb_partition *partition = fb_group_partition(call->groups->cluster, id);

	*group = NULL;
	if (!partition || partition->leader != call->node)
		return KW_ERR_NOT_COORDINATOR;
	*group = fb_group_find(call->groups, id);
	return 0;
}

struct fb_group *fb_group_new(struct fb_groups *groups, struct kw_str id)
{
	const size_t tables = 4 * (sizeof(UT_hash_table) + HASH_INITIAL_NUM_BUCKETS * sizeof(UT_hash_bucket));
	struct fb_group *group = fb_group_alloc_with(&groups->memory, sizeof *group + (size_t)id.n, tables);

	if (!group)
		return NULL;
	group->groups = groups;
	group->id = (struct kw_str){memcpy(group + 1, id.s, (size_t)id.n), id.n};
	group->empty_since = groups->clock;
	HASH_ADD_KEYPTR(hh, groups->table, group->id.s, (unsigned)id.n, group);
	if (FB_HASH_ADDED(group))
		return group;
	fb_group_release(&groups->memory, group);
	return NULL;
}

void fb_group_free(struct fb_group *group)
{
	struct fb_groups *groups = group->groups;

	FB_HASH_EACH (member, group->members)
		fb_member_free(member);
	FB_HASH_EACH (member, group->reserved)
		fb_member_free(member);
	fb_timer_cancel(&groups->timers, &group->phase);
	HASH_DEL(groups->table, group);
	fb_group_release(&groups->memory, group->protocol_type.s);
	fb_group_release(&groups->memory, group->protocol.s);
	fb_group_release(&groups->memory, group);
}

void fb_group_wake(const struct fb_group *group)
{
	fb_server_wake(group->groups->cluster->server, group);
}

int32_t fb_group_size(const struct fb_group *group)
{
	return (int32_t)HASH_COUNT(group->members);
}

bool fb_group_is_empty(const struct fb_group *group)
{
	return group->type == FB_GROUP_CLASSIC ? group->state == FB_EMPTY : !group->members;
}

const char *fb_group_type_name(const struct fb_group *group)
{
	static const char *const names[] = {"classic", "consumer", "share"};

	return names[group->type];
}

const char *fb_group_state_name(const struct fb_group *group)
{
	static const char *const classic[] = {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"};

	if (group->type == FB_GROUP_CLASSIC)
		return classic[group->state];
	if (!group->members)
		return "Empty";
	if (group->type == FB_GROUP_SHARE)
		return "Stable";
	if (group->epoch > group->assignment_epoch)
		return "Assigning";
	FB_HASH_EACH (member, group->members)
		if (!fb_member_is_reconciled(member))
			return "Reconciling";
	return "Stable";
}

/* ---- members ---- */

static struct fb_member *find_in(struct fb_member *table, struct kw_str id)
{
	struct fb_member *member = NULL;

	if (id.n > 0)
		HASH_FIND(hh, table, id.s, (unsigned)id.n, member);
	return member;
}

struct fb_member *fb_member_find(const struct fb_group *group, struct kw_str id)
{
	return find_in(group->members, id);
}

struct fb_member *fb_member_find_reserved(const struct fb_group *group, struct kw_str id)
{
	return find_in(group->reserved, id);
}

struct fb_member *fb_member_find_static(const struct fb_group *group, struct kw_str instance_id)
{
	struct fb_member *member = NULL;

	if (instance_id.n >= 0)
		HASH_FIND(by_instance, group->statics, instance_id.n ? instance_id.s : "", (unsigned)instance_id.n,
			  member);
	return member;
}

int16_t fb_member_identify(const struct fb_group *group, struct kw_str id, struct kw_str instance_id,
			   struct fb_member **member)
{
	*member = group ? fb_member_find(group, id) : NULL;
	if (*member && (instance_id.n < 0 || kw_str_eq((*member)->instance_id, instance_id)))
		return 0;
	*member = NULL;
	return group && fb_member_find_static(group, instance_id) ? KW_ERR_FENCED_INSTANCE_ID
								  : KW_ERR_UNKNOWN_MEMBER_ID;
}

static struct fb_member **table_of(const struct fb_member *member)
{
	return member->reserved ? &member->group->reserved : &member->group->members;
}

/* Adds a copy of `model` under the given id. */
static struct fb_member *insert(const struct fb_member *model, struct kw_str id)
{
	struct fb_group_memory *memory = &model->group->groups->memory;
	struct fb_member *member = fb_group_alloc(memory, sizeof *member + (size_t)id.n);
	struct fb_member **table = table_of(model);

	if (!member)
		return NULL;
	*member = *model;
	member->session = member->revocation = (struct fb_timer){0};
	member->by_instance = (UT_hash_handle){0};
	member->id = (struct kw_str){memcpy(member + 1, id.s, (size_t)id.n), id.n};
	HASH_ADD_KEYPTR(hh, *table, member->id.s, (unsigned)id.n, member);
	if (FB_HASH_ADDED(member))
		return member;
	fb_group_release(memory, member);
	return NULL;
}

/* False without memory. */
static bool index_instance(struct fb_member *member)
{
	struct kw_str id = member->instance_id;

	if (id.n >= 0)
		HASH_ADD_KEYPTR(by_instance, member->group->statics, id.n ? id.s : "", (unsigned)id.n, member);
	return id.n < 0 || member->by_instance.tbl;
}

/* Frees the member itself, not what it points to. */
static void erase(struct fb_member *member)
{
	struct fb_group *group = member->group;
	struct fb_member **table = table_of(member);

	fb_timer_cancel(&group->groups->timers, &member->session);
	fb_timer_cancel(&group->groups->timers, &member->revocation);
	if (group->awaited == member)
		group->awaited = member->hh.next;
	group->owners = NULL;
	if (member->by_instance.tbl)
		HASH_DELETE(by_instance, group->statics, member);
	HASH_DEL(*table, member);
	if (group->leader == member)
		group->leader = group->members;
	if (member->joining || member->syncing)
		fb_group_wake(group);
	fb_group_release(&group->groups->memory, member);
}

struct fb_member *fb_member_new(struct fb_group *group, struct kw_str id, struct kw_str instance_id, bool reserved)
{
	const struct fb_member model = {
		.group = group, .reserved = reserved, .rack = KW_NULL_STR, .assignor = KW_NULL_STR};
	struct fb_member *member = id.n > 0 ? insert(&model, id) : NULL;

	if (!member ||
	    (fb_group_set_str(&group->groups->memory, &member->instance_id, instance_id) && index_instance(member)))
		return member;
	fb_member_free(member);
	return NULL;
}

struct fb_member *fb_member_replace(struct fb_member *old, struct kw_str id)
{
	struct fb_member *member = id.n > 0 ? insert(old, id) : NULL;

	if (!member)
		return NULL;
	member->joining = member->syncing = false;
	if (!index_instance(member)) {
		erase(member);
		return NULL;
	}
	if (old->group->leader == old)
		old->group->leader = member;
	erase(old);
	return member;
}

void fb_member_free(struct fb_member *member)
{
	const void *owned[] = {
		member->instance_id.s, member->client_id.s, member->host.s,	  member->rack.s,
		member->topics,	       member->protocols,   member->assignment.s, member->regex.s,
		member->assignor.s,    member->resolved.v,  member->target.v,	  member->assigned.v,
		member->revoking.v,    member->principal.s,
	};

	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		fb_group_release(&member->group->groups->memory, owned[i]);
	erase(member);
}

bool fb_member_set_client(struct fb_member *member, const struct fb_group_call *call)
{
	const char *host = kw_sprintf(call->arena, "/%s", call->address);

	return host && fb_group_set_str(&call->groups->memory, &member->host, kw_str(host)) &&
	       fb_group_set_str(&call->groups->memory, &member->client_id, call->client_id);
}

bool fb_member_is_reconciled(const struct fb_member *member)
{
	return member->epoch == member->group->assignment_epoch && member->revoking.n == 0 &&
	       member->assigned.n == member->target.n;
}
