/* Share consumers (KIP-932), and what the broker has told them about each record.
 *
 * share_member.c keeps the members in their group, share_fetch.c runs their sessions, and share_ledger.c checks each
 * delivery against the earlier ones. Everything here lives in the history's arena. */
#ifndef KASSAY_CONFORMANCE_SHARE_H
#define KASSAY_CONFORMANCE_SHARE_H

#include "conformance/run/actors/call.h"

enum cf_ack { CF_ACK_GAP, CF_ACK_ACCEPT, CF_ACK_RELEASE, CF_ACK_REJECT, CF_ACK_RENEW };
enum cf_share_state { CF_SHARE_AVAILABLE, CF_SHARE_HELD, CF_SHARE_ACCEPTED, CF_SHARE_REJECTED };
enum { CF_SHARE_CLOSE = -1 };

struct cf_share_record {
	enum cf_share_state state;
	int deliveries;
	bool may_be_uncounted;	      /* a restart has ended its last delivery, which Kafka does not store */
	bool is_gap;		      /* its holder found no record at this offset */
	const struct cf_actor *owner; /* of the last delivery */
	int64_t locked_until;	      /* the earliest time at which the lock may expire */
	enum cf_ack ack;	      /* in the owner's request in flight */
};

/* One partition in one group. */
struct cf_share_ledger {
	const struct cf_partition *partition;
	json_int_t floor;		 /* records below it must not be delivered */
	json_int_t start;		 /* records from here on must be delivered */
	struct cf_share_record *records; /* by offset */
	json_int_t n;
	struct cf_share_ledger *next;
};

struct cf_share_group {
	char id[CF_ID_SIZE];
	bool committed_only;
	bool checks_fields; /* only some cases do, so that one wrong field does not hide all other bugs */
	int delivery_limit, session_ms, configured_lock_ms; /* 0 if unknown */
	int lock_ms;					    /* as last reported */
	int64_t heartbeat_at;
	struct cf_share_ledger *ledgers;
	struct cf_share_group *next;
};

struct cf_share_session {
	int leader, epoch;
	struct cf_link *link; /* of its last request */
	struct cf_partitions partitions;
	struct cf_share_session *next;
};

struct cf_share_member {
	struct cf_share_group *group;
	const char *id;
	int epoch;
	int64_t heartbeat_at;
	struct cf_partitions subscribed, assigned;
	struct cf_share_session *sessions;
};

/* ---- share_member.c ---- */

/* The step's actor as a member. NULL if it has not joined, which skips a drawn step and is an error otherwise. */
struct cf_share_member *cf_share_member_of(struct cf_call *call);
/* Sends the heartbeats of a group's members, if they are due. */
void cf_share_keep_alive(struct cf_call *call, struct cf_share_group *group);
/* Removes the step's actor from its group, and waits until the others have its partitions. */
void cf_share_leave(struct cf_call *call);
/* Waits until the session of a killed member has expired, and the others have its partitions. */
void cf_share_await_expiry(struct cf_call *call, struct cf_share_group *group);
/* Ends the step as inconclusive, so that the case is repeated. */
void cf_share_too_slow(struct cf_call *call, const char *reason);

/* ---- share_ledger.c; the member is the step's actor ---- */

/* Zeroed memory. NULL ends the step. */
void *cf_share_alloc(struct cf_call *call, size_t size);
/* Creates the ledger on first use. NULL ends the step. */
struct cf_share_ledger *cf_share_ledger_of(struct cf_call *call, const struct cf_partition *partition);
/* Checks and notes what a ShareFetch, sent at that time, has acquired. Returns the number of records. */
json_int_t cf_share_deliver(struct cf_call *call, struct cf_share_ledger *ledger, json_t *fetched, int64_t sent_at);
/* The number of records that a fetching member must still get, and the offset of the first. */
json_int_t cf_share_due(struct cf_call *call, const struct cf_share_ledger *ledger, json_int_t *first);
/* New acknowledgementBatches for what the member holds. The records take the n types in turn. */
json_t *cf_share_acks(struct cf_call *call, struct cf_share_ledger *ledger, const enum cf_ack *types, size_t n);
/* Notes the result of those. An error ends the step, unless a lock may have expired. */
void cf_share_acknowledged(struct cf_call *call, struct cf_share_ledger *ledger, int error, int64_t sent_at);
/* Notes that the member's sessions have ended. */
void cf_share_release_all(struct cf_call *call);
/* Notes that a restart has ended an actor's sessions and locks, if it has any. */
void cf_share_lose_sessions(const struct cf_actor *actor);

#endif
