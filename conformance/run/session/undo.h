/* The changes that a session has made to the cluster, and how they are reverted. The session itself lists its topics.
 */
#ifndef KASSAY_CONFORMANCE_SESSION_UNDO_H
#define KASSAY_CONFORMANCE_SESSION_UNDO_H

#include "conformance/run/session/session.h"

struct cf_undo {
	struct cf_session *session;

	/* The changes. */
	json_t *transactions, *groups; /* ids that were used */
	json_t *brokers;	       /* ids that were registered */
	json_t *acls;		       /* that may have been created (acls.h) */
	bool acls_in_doubt;	       /* a creation may still take effect */
	json_t *restore_points;	       /* see restore_points.h */
	int level_updates;	/* UpdateFeatures, also validations, that were not rejected and may not show yet */
	json_t *static_configs; /* config that a restart overrides -> its original DescribeConfigs entry */
	bool must_restart;	/* the broker is not running with its original configuration */
	FILE *journal;		/* see journal.h; NULL until the first cluster-wide change */

	/* For cf_undo_all(). */
	bool batches_deletions; /* see deletions.h */
	bool was_denied;	/* the session has ended for lack of access */

	/* From cf_undo_all(). */
	bool has_begun;
	bool unrestored;       /* a cluster-wide change could not be reverted */
	bool left_only_topics; /* the only failure was to delete a topic */
	int error;	       /* the first error code that it got, or 0 */
};

void cf_undo_init(struct cf_undo *undo, struct cf_session *session);
void cf_undo_fini(struct cf_undo *undo);
/* Ends the session's transactions, deletes its ACLs, groups and topics, and restores registrations, configs and the
 * level. `note` gets the first failure. */
void cf_undo_all(struct cf_undo *undo, char *note, size_t size);

#endif
