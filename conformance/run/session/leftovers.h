/* Finds the topics, groups and open transactions that loads, and runs with the same prefix, have on a cluster. */
#ifndef KASSAY_CONFORMANCE_LEFTOVERS_H
#define KASSAY_CONFORMANCE_LEFTOVERS_H

#include "conformance/target/target.h"

enum cf_leftover { CF_LEFT_TRANSACTION, CF_LEFT_GROUP, CF_LEFT_TOPIC, CF_LEFTOVER_KINDS };

/* Returns a new array with the names of all topics, or NULL. */
json_t *cf_topics_list(const struct cf_target *target);
/* Returns a new array of names. It is incomplete if err is set. A topic name that is not UTF-8 is {"hex": ...}. */
json_t *cf_leftovers_find(const struct cf_target *target, enum cf_leftover kind, struct kt_err *err);

/* Copies such a name into buf, cut to size, and returns buf. */
const char *cf_leftover_text(json_t *name, char *buf, size_t size);

/* Deletes a topic by its name, which may be invalid. */
int cf_leftover_delete_topic(const struct cf_target *target, json_t *name, struct kt_err *err);

/* Deletes the remaining ACLs and topics of one run. A broker may create topics that no case asked for: it can ignore
 * validateOnly or allowAutoTopicCreation, or accept an invalid name. Returns whether no topic of the run remains. */
bool cf_leftovers_sweep(const struct cf_target *target, const char *run_name, struct kt_err *err);

#endif
