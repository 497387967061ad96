/* The requests of a case that change state, from when they are sent until their effects have been read. For effects.c.
 *
 * A claim can be checked only while nothing else may have changed its state. So it is given up if a later request names
 * its resource before it is read, or if another request for that resource is in flight at the same time. A request
 * without a clear outcome stays in flight for good. */
#ifndef KASSAY_CONFORMANCE_VERDICT_CHANGES_H
#define KASSAY_CONFORMANCE_VERDICT_CHANGES_H

#include "conformance/run/session/state_reader.h"
#include "lib/client/effects.h"

/* What is known about one effect of a request. */
struct cf_check {
	struct kc_effect effect;
	bool has_before, was_read, is_closed;
	struct kc_reading before;
};

struct cf_change {
	struct cf_change *next;
	const struct cf_link *link; /* until the response has come */
	struct cf_address broker;
	int32_t correlation;
	struct cf_sent_request sent;
	json_t *response;
	json_t *names, *rivals; /* of the resources that it writes, and that others wrote meanwhile; as keys */
	struct kw_arena arena;
	struct kc_exchange exchange;
	struct kc_effects effects;
	struct cf_check *checks;
	size_t nchecks;
	bool is_in_flight;
};

/* Zero it, and set `run` and `unsettled`, an object. */
struct cf_changes {
	struct cf_run *run;
	struct cf_change *first; /* the newest */
	json_t *unsettled;	 /* the resources with a change that may yet propagate, as keys */
	int64_t calm_until;	 /* no timeout of a member or a transaction ends before that; 0 if there is none */
	json_int_t read, unread; /* numbers of claims */
	json_int_t overwritten;	 /* of the unread, those that met another change */
	char why_unread[200];	 /* for one of the others */
};

/* Whether the state is one that any client of the cluster may change. */
bool cf_claim_is_about_cluster(const struct kc_claim *claim);

/* Returns the change that link->request is, or NULL. Its checks are those that are known without a response. */
struct cf_change *cf_change_new(struct cf_changes *changes, const struct cf_link *link);
/* Whether its resources are free of other changes that are in flight or may yet propagate. */
bool cf_change_is_alone(const struct cf_changes *changes, const struct cf_change *change, const struct kc_claim *claim);
/* Notes that it is sent now. Takes the change. */
void cf_changes_add(struct cf_changes *changes, struct cf_change *change);
void cf_changes_note_response(struct cf_changes *changes, const struct cf_link *link, int32_t correlation, int api,
			      json_t *response);

/* Counts a check as read, once. */
void cf_check_count(struct cf_changes *changes, struct cf_check *check);
/* Closes a check, and counts it if it has not been read. `why` is NULL if it has met another change. */
void cf_check_give_up(struct cf_changes *changes, struct cf_check *check, const char *why);
/* Frees the changes that are done with. */
void cf_changes_prune(struct cf_changes *changes);
void cf_changes_fini(struct cf_changes *changes);

#endif
