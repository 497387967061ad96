/* Creates the topics of a case, and keeps their ids. */
#ifndef KASSAY_CONFORMANCE_TOPICS_H
#define KASSAY_CONFORMANCE_TOPICS_H

#include "conformance/run/session/reads.h"
#include "conformance/run/session/session.h"

/* Creates the topics of the case and waits until their leaders serve them. */
int cf_topics_create(struct cf_session *session, struct kt_err *err);
/* Asks Metadata for the id of a topic, and stores it in session->topic_ids if there is one. */
void cf_topic_learn_id(struct cf_session *session, const char *name);
/* Stores the id of a topic, or forgets it if id is NULL or zero. */
void cf_topic_note_id(struct cf_session *session, const char *name, json_t *id);
/* Waits until the topics of the case are served again. */
int cf_topics_await(struct cf_session *session, struct kt_err *err);
/* The lower of `wanted` and the number of partitions of a topic that the broker has auto-created for the case. */
int cf_topic_partitions(const struct cf_session *session, const char *name, int wanted);
/* The case's "topics" for its row, as a new object. */
json_t *cf_topics_describe(const struct cf_session *session);
/* Whether the target described its topic defaults, and this config is not among them. */
bool cf_lacks_topic_config(const struct cf_target *target, const char *name);
/* Creates one topic. spec is {"partitions", "configs"}; pins, which may be NULL, are further configs. */
int cf_topic_create(struct cf_session *session, const char *name, json_t *spec, json_t *pins, struct kt_err *err);
/* The same with another leader than the tested broker, if the cluster accepts assignments. */
int cf_topic_create_on(struct cf_session *session, int leader, const char *name, json_t *spec, json_t *pins,
		       struct kt_err *err);

#endif
