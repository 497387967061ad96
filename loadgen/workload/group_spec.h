/* A consumer group that reads the records of a phase while they are written. */
#ifndef KASSAY_LOADGEN_GROUP_SPEC_H
#define KASSAY_LOADGEN_GROUP_SPEC_H

#include "lib/text/json.h"

enum lg_group_role { LG_CONSUME, LG_COPY, LG_GROUP_ROLES };
enum lg_group_protocol { LG_CLASSIC, LG_CONSUMER_PROTOCOL };
enum { LG_GROUP_MEMBERS_MAX = 100 };

struct lg_group_spec {
	int members;		   /* 0: the phase has no such group */
	int protocol;		   /* enum lg_group_protocol */
	int records;		   /* per commit or transaction, at most */
	const char *id;		   /* prefix of the group id and of transactional ids */
	double churn;		   /* seconds between a recovery and the next change of members; 0: no changes */
	bool requires_churn;	   /* the user has set it, so a run without a change is inconclusive */
	double session, max_stall; /* seconds */
	/* LG_COPY */
	const char *to;
	double abort_share;
	bool requires_abort; /* the user has set the share, so a run without an abort is inconclusive */
};

extern const struct lg_group_spec lg_group_spec_default;
extern const char *const lg_group_role_names[];	    /* the members of a phase and of its result */
extern const char *const lg_group_protocol_names[]; /* NULL at the end */

/* Reads the phase's member for the role, if it has one. */
void lg_group_spec_read(struct lg_group_spec *spec, struct kt_obj *phase, enum lg_group_role role);

#endif
