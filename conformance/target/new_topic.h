/* The CreateTopics request for a topic of the kit's own, with the replicas and configs that the cluster demands. */
#ifndef KASSAY_CONFORMANCE_NEW_TOPIC_H
#define KASSAY_CONFORMANCE_NEW_TOPIC_H

#include "lib/client/lease/run_name.h"
#include "conformance/target/target.h"

enum { CF_DEFAULT_FACTOR = -1 };

struct cf_new_topic {
	const char *name;
	int partitions;	 /* 0 means 1 */
	int factor;	 /* 0 means cf_target_factor() */
	bool assigned;	 /* one broker leads all partitions, so that one request can name several */
	int leader;	 /* the id of that broker */
	json_t *configs; /* name -> value, or NULL; they take precedence over --topic-config */
	bool bare;	 /* without --topic-config */
	bool dry;	 /* validateOnly */
};

/* The replication factor to request; it may be CF_DEFAULT_FACTOR. */
int cf_target_factor(const struct cf_target *target);
int cf_target_partitions(const struct cf_target *target);
/* A name that begins with $run, as a policy's template demands it. It lasts until the end of the enclosing block. */
#define CF_TOPIC_NAME(target, name)                                                     \
	kc_topic_name((char[KC_TOPIC_NAME_SIZE]){0}, (target)->profile->topic_template, \
		      (target)->profile->topicPrefix, name)
/* Whether the cluster accepts and applies manual assignments. */
bool cf_target_assigns(const struct cf_target *target);
/* For a broker that has ignored an assignment. `what` names the difference in a warning, which is printed once. */
void cf_target_stop_assigning(const struct cf_target *target, const char *what);
/* Returns a new body. */
json_t *cf_new_topic_request(const struct cf_target *target, const struct cf_new_topic *topic);
/* Asks whether a topic with one more config could be created. Returns a new response, or NULL with err. */
json_t *cf_new_topic_try_config(const struct cf_target *target, struct cf_link *link, const char *stem,
				const char *name, const char *value, struct kt_err *err);

#endif
