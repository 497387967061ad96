/* How the cluster lets topics be created.
 *
 * Clusters demand a replication factor or configs, or forbid manual assignments, and each product has its own error
 * code for that. The run therefore tries these once, and remembers what is accepted and with which code the rest is
 * denied. A broker bug that rejects such a topic looks the same, so the headline counts the cases that it costs. */
#ifndef KASSAY_CONFORMANCE_CREATION_H
#define KASSAY_CONFORMANCE_CREATION_H

#include "conformance/target/new_topic.h"
#include "conformance/run/session/session.h"

/* Whether this error names no limit, as with INVALID_REQUEST and UNKNOWN_SERVER_ERROR. The run adapts to it too, but a
 * case that it stops is inconclusive. */
bool cf_is_vague_denial(int error);
/* The results of an admin request for each of its topics or resources, and whether any of them has no error. */
json_t *cf_results_of(json_t *response);
bool cf_has_effect(json_t *response);
/* Such a response has no error, but does not accept its request either. One in a wrong layout often reads like that.
 * invariants.complete reports it. */
bool cf_lacks_results(int api, json_t *response);
#define CF_NO_RESULT "the response has no result for the request"

/* Creates and deletes trial topics. Sets target->limits, and the replication factor of `profile`, which is the
 * target's, unless the user has chosen one. */
void cf_creation_learn(struct cf_target *target, struct cf_profile *profile);

enum { CF_DENIAL_SIZE = 300 };
/* Creates such a topic under a name of its own, and deletes it. Returns the error with which it is denied twice, or 0.
 */
int cf_creation_try(struct cf_target *target, struct cf_new_topic topic, char why[CF_DENIAL_SIZE]);

/* Returns the error with which a known limit has denied a topic of a CreateTopics or CreatePartitions request, or 0. */
int cf_creation_denial(const struct cf_session *session, const struct cf_sent_request *request, json_t *response);
/* Adds --topic-config to a topic of a CreateTopics request, except the configs that it has or that the expectations of
 * `step`, which may be NULL, mention. */
void cf_creation_add_configs(const struct cf_target *target, const struct cf_step *step, json_t *topic);
/* Returns a new copy of a case's CreateTopics request, with the accepted replication factor instead of 1 and with
 * --topic-config. A value that the case's expectations mention is left alone. */
json_t *cf_creation_adapt(const struct cf_session *session, json_t *body);

#endif
