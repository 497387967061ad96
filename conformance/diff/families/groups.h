/* What the parts of the family `groups` share. A sequence uses the requests of one protocol, or the actors of
 * histories. */
#ifndef KASSAY_CONFORMANCE_DIFF_FAMILIES_GROUPS_H
#define KASSAY_CONFORMANCE_DIFF_FAMILIES_GROUPS_H

#include "conformance/diff/families/records.h"

#define CF_GROUP_ID "${run}-group"

enum { CF_GROUP_MEMBERS = 3 };

enum cf_member_step { CF_NEXT_JOIN, CF_NEXT_SYNC, CF_NEXT_HEARTBEAT };

struct cf_drawn_member {
	const char *name;
	char id[CF_TOKEN_SIZE], generation[CF_TOKEN_SIZE]; /* id is "" outside the group */
	char old_id[CF_TOKEN_SIZE], old_generation[CF_TOKEN_SIZE];
	bool is_static, leads;
	enum cf_member_step next;
	int subscription, protocols;
	int joins;
};

struct cf_drawn_group {
	struct cf_drawn_member members[CF_GROUP_MEMBERS];
	bool is_consumer; /* KIP-848 */
	bool has_other_topic;
	bool sticky_first;    /* the order of the assignors */
	const char *protocol; /* that the last JoinGroup response named */
	char scope[16];	      /* changes when the group is deleted */
	int deletions, assignments;
};

struct cf_drawn_member *cf_draw_member(struct cf_sequence *seq);
struct cf_ask cf_to_group(struct cf_sequence *seq, const char *actor, int api, int version);
/* {"groupId", "memberId", "groupInstanceId"} and the generation under this name. They are sometimes stale
 * or wrong. */
json_t *cf_member_identity(struct cf_sequence *seq, const struct cf_drawn_member *member, const char *generation);
void cf_member_forget(struct cf_drawn_member *member);

/* Operations of all sequences. */
void cf_group_commit(struct cf_sequence *seq);
void cf_group_administer(struct cf_sequence *seq);

extern const struct cf_operation cf_classic_operations[], cf_consumer_operations[];

#endif
