/* Groups and members: the state that all types of group have in common.
 *
 * Everything in group/ except groups.h runs under the cluster's lock and between fb_groups_lock() and
 * fb_groups_unlock(). Lock order: cluster, transactions, partition, groups. Functions that return int16_t return 0 or a
 * Kafka error code, UNKNOWN_SERVER_ERROR without memory. Responses are encoded after unlocking, so they must hold
 * copies.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_STATE_H
#define KASSAY_FAKEBROKER_GROUP_STATE_H

#include "fakebroker/base/hash.h"
#include "fakebroker/base/timers.h"
#include "fakebroker/cluster/cluster.h"
#include "fakebroker/group/assignor.h"
#include "kw_messages.h"
#include "lib/wire/errors.h"

#define FB_CONSUMER_PROTOCOL "consumer"

enum fb_group_type { FB_GROUP_CLASSIC, FB_GROUP_CONSUMER, FB_GROUP_SHARE };
enum fb_classic_state { FB_EMPTY, FB_PREPARING_REBALANCE, FB_COMPLETING_REBALANCE, FB_STABLE };
enum { FB_EPOCH_JOIN = 0, FB_EPOCH_LEAVE = -1, FB_EPOCH_STATIC_LEAVE = -2 };

struct fb_join_protocol {
	struct kw_str name, metadata;
};

struct fb_member {
	struct fb_group *group;
	struct kw_str id, instance_id, client_id, host, rack;
	int32_t session_ms, rebalance_ms;
	struct fb_timer session;
	struct kw_str *topics; /* subscribed names, sorted */
	int32_t ntopics;

	/* Classic protocol. A KIP-848 member has no protocols. */
	struct fb_join_protocol *protocols;
	int32_t nprotocols;
	struct kw_str assignment;
	bool reserved;	       /* only an id, handed out with MEMBER_ID_REQUIRED */
	bool joining, syncing; /* its JoinGroup or SyncGroup is blocked */
	bool synced;	       /* it sent SyncGroup in this generation */

	/* In a consumer group. A share group uses the epochs, `resolved` and `assigned`. */
	int32_t epoch, previous_epoch;
	struct kw_str regex, assignor;
	struct kw_str principal;	  /* with an authorizer: the regex matches only topics that it may describe */
	struct fb_partition_set resolved; /* the last partition of each subscribed topic that exists */
	struct fb_partition_set target, assigned, revoking;
	bool must_revoke_all; /* fb_groups_rebalance() */
	struct fb_timer revocation;
	bool has_voted; /* its assignor is counted in the group's votes */
	struct fb_member *next_assignee;

	UT_hash_handle hh, by_instance;
};

struct fb_group {
	struct fb_groups *groups;
	struct kw_str id, protocol_type;
	enum fb_group_type type;
	int32_t epoch;			      /* classic: the generation */
	struct fb_member *members, *reserved; /* by id, oldest first */
	struct fb_member *statics;	      /* by instance id */
	struct fb_offset *offsets;
	struct fb_share_partition *shares; /* in place of offsets, in a share group */
	bool had_shares;
	char common_protocol[32]; /* one that all classic members are known to support, or "" */

	/* Classic groups. */
	enum fb_classic_state state;
	struct kw_str protocol;
	struct fb_member *leader;
	struct fb_timer phase; /* ends the join or sync phase */
	int64_t state_since;
	int64_t empty_since;	   /* by the broker's clock */
	bool delaying;		   /* group.initial.rebalance.delay.ms is running */
	int32_t delay_limit;	   /* the longest rebalance timeout of the members that joined during the delay */
	struct fb_member *awaited; /* where the search for a member that has not rejoined continues, or NULL */

	/* The last epoch for which an assignment was computed or, in a classic group, received. */
	int32_t assignment_epoch;
	uint64_t topics_version; /* of the cluster when subscriptions were resolved */
	/* Set while all members subscribe alike and some have no partition: those that have one, in assignment order.
	 */
	struct fb_member *owners;
	int32_t votes[FB_NASSIGNORS]; /* of the members that the last assignment covers */
	enum fb_assignor assignor;    /* that computed it */

	UT_hash_handle hh;
};

struct fb_groups {
	struct fb_cluster *cluster;
	pthread_mutex_t lock;
	struct fb_group_memory memory;
	struct fb_group *table;
	struct fb_share_session *share_sessions;
	struct fb_pending_offset *pending; /* offsets of open transactions */
	uint64_t commits;		   /* numbers the commits */
	struct fb_timers timers;
	struct fb_timer cleanup;
	int64_t clock;	  /* the broker's clock, for retention */
	int64_t now;	  /* for timers: the clock plus `rewound`, so it never decreases */
	int64_t rewound;  /* total of the clock's backward jumps */
	int64_t tick_due; /* deadline for which a tick is scheduled */
};

/* The request that the coordinator is handling. */
struct fb_group_call {
	struct fb_groups *groups;
	struct kw_arena *arena;
	int32_t node;
	int version;
	struct kw_str client_id, principal;
	const char *address;
	const char *message; /* of the last fb_group_reject() */
};

/* Locking also fires due timers; unlocking schedules a tick for the next one. */
void fb_groups_lock(struct fb_groups *groups);
void fb_groups_unlock(struct fb_groups *groups);
void fb_groups_after(struct fb_groups *groups, struct fb_timer *timer, int64_t ms, void (*fire)(void *), void *arg);
/* A broker config of the node that handles the call. */
int64_t fb_group_config(const struct fb_group_call *call, const char *name, int64_t fallback);
/* A broker config "group.NAME", unless the group has its own config NAME. */
int32_t fb_group_setting(const struct fb_group_call *call, struct kw_str group_id, const char *name);
/* Sets call->message and returns error. */
int16_t fb_group_reject(struct fb_group_call *call, int16_t error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* The group's partition of __consumer_offsets; NULL until that topic exists. */
struct fb_partition *fb_group_partition(const struct fb_cluster *cluster, struct kw_str id);
struct fb_group *fb_group_find(const struct fb_groups *groups, struct kw_str id);
/* 0 or NOT_COORDINATOR. *group is NULL on error and if the group does not exist. */
int16_t fb_group_open(const struct fb_group_call *call, struct kw_str id, struct fb_group **group);
/* After a change of coordinator: ends blocked requests and restarts all timers, as loading a group does in Kafka.
 * Without a coordinator the timers are suspended. */
void fb_group_reload(struct fb_group *group);
/* The longest rebalance timeout of the members. */
int32_t fb_group_rebalance_timeout(const struct fb_group *group);
/* An empty classic group, or NULL. */
struct fb_group *fb_group_new(struct fb_groups *groups, struct kw_str id);
/* Its offsets must have been removed. */
void fb_group_free(struct fb_group *group);
/* Retries the group's blocked requests. */
void fb_group_wake(const struct fb_group *group);
int32_t fb_group_size(const struct fb_group *group);
/* A classic group without members is not empty while its rebalance waits for a reserved member id. */
bool fb_group_is_empty(const struct fb_group *group);
const char *fb_group_type_name(const struct fb_group *group);
const char *fb_group_state_name(const struct fb_group *group);

/* These three return NULL if there is no such member. */
struct fb_member *fb_member_find(const struct fb_group *group, struct kw_str id);
struct fb_member *fb_member_find_reserved(const struct fb_group *group, struct kw_str id);
struct fb_member *fb_member_find_static(const struct fb_group *group, struct kw_str instance_id);
/* 0, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. group may be NULL. */
int16_t fb_member_identify(const struct fb_group *group, struct kw_str id, struct kw_str instance_id,
			   struct fb_member **member);
/* NULL without memory. */
struct fb_member *fb_member_new(struct fb_group *group, struct kw_str id, struct kw_str instance_id, bool reserved);
/* Replaces a static member by one with a new id and the same state, but no running timers. NULL: nothing changed. */
struct fb_member *fb_member_replace(struct fb_member *old, struct kw_str id);
void fb_member_free(struct fb_member *member);
bool fb_member_set_client(struct fb_member *member, const struct fb_group_call *call);

static inline bool fb_member_is_classic(const struct fb_member *member)
{
	return member->nprotocols > 0;
}

/* In a consumer group: does the member own exactly its target assignment? */
bool fb_member_is_reconciled(const struct fb_member *member);

#endif
