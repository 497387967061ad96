/* Finds the broker that a request must go to, and keeps one connection per actor and address for the whole case. */
#ifndef KASSAY_CONFORMANCE_ROUTE_H
#define KASSAY_CONFORMANCE_ROUTE_H

#include "conformance/run/session/session.h"

struct cf_destination {
	enum cf_role role;
	const char *name; /* of the topic, group or transactional id */
	int partition;
	bool other;    /* any broker but that one */
	bool follower; /* with CF_TO_LEADER: an in-sync follower instead */
};

/* A new, closed link to the tested broker, or to the one that side requests use instead. */
struct cf_link cf_session_broker(const struct cf_session *session);
/* Returns the open link of an actor ("" is the case itself), which the step has then used. NULL on failure.
 */
struct cf_link *cf_session_route(struct cf_session *session, const char *actor, struct cf_destination to,
				 struct kt_err *err);
/* The actor's connection to the broker of another link. */
struct cf_link *cf_session_link_beside(struct cf_session *session, const char *actor, const struct cf_link *other,
				       struct kt_err *err);
/* The same for the actor of the current step. to: "broker" or NULL, "controller", "leader" or "follower" of partition 0
 * of the topic `of`, "coordinator" of the transactional id `of`, or "group", the coordinator of the group `of`. */
struct cf_link *cf_session_link(struct cf_session *session, const char *to, const char *of, struct kt_err *err);
/* An actor's link for the members to, topic, partition, groupId, transactionalId and other of a step's arguments.
 * `to` is the default of the first. */
struct cf_link *cf_session_step_link(struct cf_session *session, const char *actor, json_t *args, const char *to,
				     struct kt_err *err);
/* The link for the kit's own questions, which leaves those of the steps undisturbed. It opens on first use. */
struct cf_link *cf_session_lookup(struct cf_session *session);
/* Whether an error makes a client look up leaders and coordinators again. */
bool cf_may_have_moved(int error);
bool cf_is_unknown_topic(int error);
/* Forgets the cached routes if the response has an error that makes them stale. */
void cf_routes_note_response(struct cf_session *session, json_t *response);
/* Closes the connections of an actor. */
void cf_session_disconnect(struct cf_session *session, const char *actor);

#endif
