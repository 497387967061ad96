/* A session with the target: its connections, routes and names, and the state of its current step. Cases, the set-up
 * and `replay` each have one. A session must not be moved or copied. */
#ifndef KASSAY_CONFORMANCE_SESSION_SESSION_H
#define KASSAY_CONFORMANCE_SESSION_SESSION_H

#include <stdarg.h>
#include <stdio.h>

#include "conformance/base/ids.h"
#include "conformance/base/portable.h"
#include "conformance/run/session/step_state.h"
#include "conformance/suite/case.h"
#include "conformance/target/trail.h"

struct cf_request {
	struct cf_session *session; /* that sent it; NULL if the frame has more than its body shows */
	struct cf_link *link;
	struct cf_port port;
	bool verbatim;	  /* the body is not ported */
	json_t *evidence; /* owned from cf_request_send() until cf_request_receive() */
};

enum { CF_LINKS = 64, CF_PENDING = 16 };

struct cf_actor_link {
	char actor[CF_ACTOR_SIZE];
	struct cf_link link;
};

/* A request whose response a later step reads. */
struct cf_pending {
	char actor[CF_ACTOR_SIZE];
	struct cf_request request;
};

/* Prefix of the reason of a case that needs --cluster-wide. */
#define CF_NOT_CLUSTER_WIDE "cluster-wide: runs only with --cluster-wide"

/* How the creation of a session's topics went. */
struct cf_topic_setup {
	int api;	/* CreateTopics or ListOffsets, if a topic's set-up failed at it; else 0 */
	int error;	/* with which the broker rejected the last topic, or 0 */
	bool is_plain;	/* that topic asked for no more than the topic of the sanity case */
	bool misplaced; /* the case configures or observes a broker that does not lead its topics */
};

struct cf_session {
	const struct cf_target *target;
	const struct cf_instance *instance; /* whose versions and topics apply; cf_no_instance outside a case */
	bool acts_as_client;		    /* it caches routes, rejoins groups, and allows for limits on topics */

	/* Names. */
	json_t *prefix;	       /* of all its names; unlike $run, a case cannot change it */
	json_t *vars;	       /* variable -> value */
	struct cf_ids ids;     /* that the broker has given to it */
	json_t *topics;	       /* the names of the topics that it has created */
	json_t *pinned_topics; /* those of them that got the target's pins */
	json_t *topic_ids;     /* name -> id as text */
	struct cf_topic_setup setup;

	/* Connections and routes. */
	struct cf_actor_link links[CF_LINKS];
	size_t nlinks;
	struct cf_link lookup;		       /* finds leaders and coordinators without disturbing those links */
	const struct cf_watcher *watcher;      /* of all links, or NULL */
	struct cf_pending pending[CF_PENDING]; /* oldest first */
	size_t npending;
	json_t *routes;	 /* actor and destination -> index in links; cleared when one may be stale */
	json_t *leaders; /* ids of the brokers that lead the topics of the set-up */

	/* What the responses have shown. */
	struct cf_step_state *current; /* `step_state`, or that of side requests */
	struct cf_step_state step_state;
	json_t *violations;	 /* invariant id -> the first exchange that broke it */
	json_t *struck_exchange; /* the evidence of the last request that got a retriable error */
	json_t *served;		 /* the APIs that have responded without such an error, as keys */
};

/* An instance of an empty case. */
extern const struct cf_instance cf_no_instance;

/* The session's names begin with the topic prefix, run_name and index. */
void cf_session_init(struct cf_session *session, const struct cf_target *target, const char *run_name, size_t index);
void cf_session_fini(struct cf_session *session);
/* Closes the connections with unread responses, which a later request would take for its own. */
void cf_session_drop_pending(struct cf_session *session);

/* Begins an attempt of a step, and replaces all state of the previous one. `step` may be NULL. */
void cf_step_begin(struct cf_session *session, const struct cf_step *step, struct cf_send_options options);
/* Ends the attempt, so that later requests are not the step's. Its obstacle and evidence stay, to be judged. */
void cf_step_end(struct cf_session *session);

/* Begins side requests: those that a step needs, but that must neither fail nor excuse it. Until one of the next two
 * functions ends them, their obstacles and evidence go to `side`, which starts as a copy of the step's state. */
void cf_side_begin(struct cf_session *session, struct cf_step_state *side);
/* Ends the side requests, and drops their obstacle, evidence, errors and timeouts. */
void cf_side_end(struct cf_session *session);
/* Ends the side requests, and gives all of that to the step. */
void cf_side_merge(struct cf_session *session);

/* Whether the send guard has stopped a request of the current step. */
static inline bool cf_is_blocked(const struct cf_session *session)
{
	enum cf_obstacle met = session->current->met.obstacle;

	return met == CF_OBSTACLE_GUARD || met == CF_OBSTACLE_WITHHELD || met == CF_OBSTACLE_UNCHECKED ||
	       met == CF_OBSTACLE_FOREIGN_ID || met == CF_OBSTACLE_NO_JOURNAL;
}

/* Whether an ACL or a policy has denied a request of the current step. */
static inline bool cf_is_denied(const struct cf_session *session)
{
	enum cf_obstacle met = session->current->met.obstacle;

	return met == CF_OBSTACLE_DENIAL || met == CF_OBSTACLE_POLICY || met == CF_OBSTACLE_UNCLEAR_DENIAL ||
	       met == CF_OBSTACLE_TOPIC_DENIAL || met == CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL;
}

/* Notes an obstacle. An obstacle of the guard is never replaced, and blocks the step's further requests. */
__attribute__((format(printf, 3, 4))) void cf_meet(struct cf_session *session, enum cf_obstacle obstacle,
						   const char *format, ...);

/* Replaces the step's obstacle, also one of the guard. It is for a verb that goes on after obstacles, and reports the
 * one that belongs to its result. */
void cf_set_obstacle(struct cf_session *session, struct cf_sighting sighting);

/* Sets a variable; value is taken. */
static inline void cf_session_set(struct cf_session *session, const char *name, json_t *value)
{
	json_object_set_new(session->vars, name, value);
}

#endif
