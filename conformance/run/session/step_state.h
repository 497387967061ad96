/* The state of one attempt of a step, or of side requests within it. A new attempt replaces all of it. */
#ifndef KASSAY_CONFORMANCE_SESSION_STEP_STATE_H
#define KASSAY_CONFORMANCE_SESSION_STEP_STATE_H

#include "conformance/base/attempts.h"
#include "conformance/suite/step.h"
#include "conformance/target/target.h"
#include "conformance/target/trail.h"

enum cf_role { CF_TO_BROKER, CF_TO_CONTROLLER, CF_TO_LEADER, CF_TO_GROUP, CF_TO_TRANSACTION };

/* An obstacle that a request has met. verdict/obstacles.c decides whether it explains a failure. */
struct cf_sighting {
	enum cf_obstacle obstacle;
	char reason[500];
};

struct cf_address {
	char host[KT_HOST_MAX];
	int port;
};

/* Who sends a request, and how it may differ from its step's text. */
struct cf_send_options {
	const char *actor;    /* the step's `as`; "" for the case itself */
	int below_version;    /* an API version below this one is preferred; 0 for the newest */
	bool adapts_creation; /* a CreateTopics request follows the cluster's limits (creation.h) */
};

/* The connections that a step's requests have taken. */
struct cf_step_routing {
	struct cf_link *used;		  /* the last one, which is pinged after the step; or NULL */
	struct cf_link *struck;		  /* on which a request got a retriable error, or NULL */
	int lookup_error;		  /* of the last FindCoordinator, or 0 */
	bool misroute;			  /* the next request to a leader or coordinator must go to another broker */
	const struct cf_link *wrong_link; /* where that request went, until its response has been read */
	enum cf_role wrong_role;	  /* that the broker there does not have */
};

/* A sign that a step's failure may come from lost or surplus records. */
struct cf_suspicion {
	bool is_raised;
	struct cf_partition_ledger *missed; /* where a consumer has passed a record, or NULL */
	int64_t offset;			    /* of that record */
};

struct cf_step_state {
	const struct cf_step *step; /* NULL before and after its verb runs */
	struct cf_send_options options;
	struct cf_step_routing routing;
	struct cf_sighting met; /* the last obstacle; see cf_meet() */
	json_t *asked;		/* object: the exchange of a cf_link_ask() whose response is unreadable */
	const char *tolerated;	/* a deviation that the step has accepted, as clients do; or NULL */
	bool skipped;		/* the step does not apply to the case's current state */
	bool has_acknowledged;	/* the broker has acknowledged a write of the step */
	struct cf_suspicion suspicion;
	json_t *violations; /* borrowed: invariant id -> the first exchange that broke it */

	/* For side requests; see cf_side_begin(). */
	struct cf_step_state *outer;	    /* of the step that sends them */
	struct cf_trail_mark trail;	    /* as it was before them */
	const struct cf_address *bootstrap; /* the broker that replaces the tested one, or NULL */
	bool expects_unknown_topics;	    /* so that error does not make the routes stale */
};

#endif
