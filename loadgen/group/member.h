/* One member of a consumer group. member.c has its loop, membership.c the two group protocols, coordinator.c the
 * requests and offsets, and copier.c the transactions. */
#ifndef KASSAY_LOADGEN_MEMBER_H
#define KASSAY_LOADGEN_MEMBER_H

#include "lib/wire/errors.h"
#include "loadgen/engine/fetcher.h"
#include "loadgen/group/consumer_group.h"

struct lg_owned {
	struct lg_member *member;
	int32_t partition;
	bool assigned;
	struct lg_claim claim;
	int64_t floor;	   /* see lg_history_process() */
	int64_t committed; /* as far as this member knows */
	bool out_of_range;
};

enum { LG_MEMBER_CALL_MS = 10000 };
enum { LG_NODE_UNKNOWN = -1, LG_NODE_UNREACHABLE = -2 };

struct lg_member {
	struct lg_consumer_group *group;
	int number, slot; /* a member that replaces a killed one has its slot, and so its transactional id */
	uint64_t random;
	_Atomic enum lg_change order; /* from the supervisor; a frozen member resets it when it wakes */
	_Atomic int64_t steady_at;    /* when it last sent a heartbeat that changed nothing; 0: never */
	atomic_bool ended;
	pthread_t thread;

	char id[LG_MEMBER_ID_SIZE];
	int32_t generation; /* or member epoch */
	bool joined, killed;
	struct kw_uuid topic_id;
	int64_t heartbeat_at, audit_at;
	struct kc_conn *coordinator; /* NULL: find it again */
	int32_t coordinator_node;
	struct lg_owned *owned;	    /* by partition */
	struct lg_fetcher *fetcher; /* a partition is active once it is assigned and has its position */
	int records;		    /* processed in this round */
	bool full;		    /* the round can take no more */
	struct lg_copier *copier;   /* LG_COPY */
	struct kw_arena arena;	    /* of one round */
};

/* ---- member.c ---- */

/* NULL when out of memory. */
struct lg_member *lg_member_new(struct lg_consumer_group *group, int number, int slot);
void lg_member_free(struct lg_member *member);
/* The thread's function. */
void *lg_member_run(void *arg);
/* Applies an assignment: assigned[partition]. `asked` is when its request was sent. Returns true if anything changed.
 */
bool lg_member_assign(struct lg_member *member, const bool *assigned, int64_t asked);
/* Gives up all partitions, and makes the member join again. */
void lg_member_reset(struct lg_member *member);
/* Carries out an order to die or to freeze. Returns false if the member is dead. */
bool lg_member_survives(struct lg_member *member);

/* True if the member has a position in the partition that it has not committed. */
static inline bool lg_member_is_ahead(const struct lg_member *member, int32_t partition)
{
	const struct lg_fetched *fetched = &member->fetcher->partitions[partition];

	return fetched->active && fetched->cursor.position > member->owned[partition].committed;
}

/* ---- membership.c ---- */

/* Joins, or sends a heartbeat if one is due. */
void lg_member_keep_membership(struct lg_member *member);
void lg_member_leave(struct lg_member *member);
/* Tells the history that partitions will pause until the session of this member has expired. */
void lg_member_await_expiry(const struct lg_member *member);

/* ---- coordinator.c ---- */

/* True when the group has been told to quit and its time for that is over. */
bool lg_member_must_end(const struct lg_member *member);
/* Zeroed memory for this round; NULL fails the group. */
void *lg_member_alloc(struct lg_member *member, size_t n, size_t size);
/* Sends a request to the group's coordinator, which is found as needed. Returns the response or NULL. */
const void *lg_member_call(struct lg_member *member, int api, const void *request);
/* Records that a request failed with this KT_E* code. */
void lg_member_note_no_response(struct lg_member *member, int api, int rc);
/* Records a Kafka error, which may end the membership or fail the group. */
void lg_member_note_error(struct lg_member *member, int api, int code);
/* The same for any code from the coordinator, which may also have moved. Returns the code. */
int lg_member_handle(struct lg_member *member, int api, int code);
/* KT_EVERSION unless the broker has the APIs that such a group needs. */
int lg_group_check_versions(const struct lg_consumer_group *group, const struct kc_conn *conn, struct kt_err *err);

enum lg_offset_read {
	LG_READ_TO_RESUME, /* of assigned partitions without a position, which they get */
	LG_READ_OWN,	   /* of active partitions: the member must see its own commits */
	LG_READ_ALL,	   /* after the run */
};

/* Sends OffsetFetch and has the history check the offsets. Returns true if all were returned. */
bool lg_member_read_offsets(struct lg_member *member, enum lg_offset_read which);
/* Sends OffsetCommit for the partitions in which the member is ahead. */
void lg_member_commit(struct lg_member *member);

#endif
