/* The family `share`. A sequence either delivers records (share.c) or changes members and offsets (share_admin.c).
 * Kafka's leaders learn of an administrator's change only when they reload a partition, so none does both. */
#ifndef KASSAY_CONFORMANCE_DIFF_FAMILIES_SHARE_H
#define KASSAY_CONFORMANCE_DIFF_FAMILIES_SHARE_H

#include "conformance/diff/sequence.h"

#define CF_SHARE_GROUP "${run}-group"

enum { CF_SHARE_MEMBERS = 3, CF_SHARE_OFFSETS = 512 };

struct cf_drawn_sharer {
	const char *name, *id;
	char member_epoch[CF_TOKEN_SIZE]; /* "" unless it is in the group */
	int session_epoch;		  /* of its next request; 0 without a session */
	bool has_partition;		  /* in its session */
};

struct cf_drawn_share {
	struct cf_drawn_sharer members[CF_SHARE_MEMBERS];
	const struct cf_drawn_sharer *holders[CF_SHARE_OFFSETS]; /* by offset */
	int log_end, acquired_end;
	bool few_locks, has_deletions, has_transactions, has_aborts, in_transaction;
};

extern const struct cf_operation cf_share_admin_operations[];

struct cf_drawn_sharer *cf_draw_sharer(struct cf_sequence *seq);
/* Makes the member join with a subscription to "$topic". */
void cf_share_join(struct cf_sequence *seq, struct cf_drawn_sharer *member);
/* Reads all start offsets, and thereby waits until both brokers have stored them. */
void cf_share_await_offsets(struct cf_sequence *seq);

#endif
