/* A consumer group whose members are actors.
 *
 * group.c applies a step's changes and then advances each member in turn, without blocking, until the group has
 * settled. member_classic.c and member_consumer.c are the two protocols. Members report the partitions that they get
 * through cf_group_take_ownership(), so a partition with two owners fails the step at the moment when it arises. */
#ifndef KASSAY_CONFORMANCE_GROUP_H
#define KASSAY_CONFORMANCE_GROUP_H

#include "conformance/run/actors/call.h"

/* Members react to a change only after CF_REACTION_DELAY_MS, which exposes a coordinator that does not wait for them.
 */
enum { CF_HEARTBEAT_MS = 100, CF_REACTION_DELAY_MS = 200 };

/* Where a step ends. All but the first leave a rebalance half done. */
enum cf_stage { CF_UNTIL_STABLE, CF_UNTIL_JOINING, CF_UNTIL_SYNCING, CF_UNTIL_REVOKING };

struct cf_group {
	struct cf_call *call;
	const char *id;
	enum cf_stage until;
	struct cf_actor *members[CF_ACTORS]; /* those that are running */
	size_t n;
	struct cf_partitions partitions; /* of all topics that a member subscribes to */
	json_t *assignments;		 /* generation -> member id -> the bytes that the leader assigned */
	json_t *log;			 /* what happened, for reports */
	bool rebalanced;		 /* a member that was stable has rejoined or changed its partitions */
};

struct cf_member_protocol {
	/* Sends the member's next request if that is due, or handles the response that has arrived. */
	void (*advance)(struct cf_group *group, struct cf_actor *actor);
	/* restarting: a static member that keeps its place until its session expires. */
	void (*leave)(struct cf_group *group, struct cf_actor *actor, bool restarting);
};

extern const struct cf_member_protocol cf_classic_member, cf_consumer_member;

/* Sends body, which is taken, to the coordinator. The response is read by cf_member_receive(). */
bool cf_member_send(struct cf_group *group, struct cf_actor *actor, int api, json_t *body);
/* Returns the response, also one with an error code, or NULL. */
json_t *cf_member_receive(struct cf_group *group, struct cf_actor *actor);
/* Whether the member drops the response just received, with its connection, as the setting `lossy` demands. */
bool cf_member_drops_response(struct cf_group *group, struct cf_actor *actor);
/* Handles an error that the protocol has no answer to: a transient one is retried, and others end the step. */
void cf_member_fail(struct cf_group *group, struct cf_actor *actor, int error);
/* After a restart of the broker, which began at `stopped_at`. If that met a rebalance, the coordinator may have
 * forgotten the members, who then join again. */
void cf_members_abandon_rebalance(struct cf_call *call, int64_t stopped_at);
/* Whether a member has yet to react to a change. The first call after a reaction starts its delay. */
bool cf_member_delays_reaction(struct cf_member *member, int default_ms);
/* Whether a member is slower than its rebalance timeout, and has let enough of that pass to be expelled. */
bool cf_member_is_overdue(const struct cf_member *member);
/* Checks that the coordinator describes the members and their partitions as the members know them. */
void cf_group_check_description(struct cf_group *group);
/* Adds partitions to those that a member owns. */
void cf_group_take_ownership(struct cf_group *group, struct cf_actor *actor, struct cf_partitions partitions);
/* Makes every member confirm its state with another heartbeat. */
void cf_group_changed(struct cf_group *group);
__attribute__((format(printf, 3, 4))) void cf_group_log(struct cf_group *group, const struct cf_actor *actor,
							const char *format, ...);

#endif
