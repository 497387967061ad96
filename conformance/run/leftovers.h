/* Finds the topics, groups and open transactions that runs with the same prefix have on a cluster. */
#ifndef KASSAY_CONFORMANCE_LEFTOVERS_H
#define KASSAY_CONFORMANCE_LEFTOVERS_H

#include "conformance/target/target.h"

enum cf_leftover { CF_LEFT_TRANSACTION, CF_LEFT_GROUP, CF_LEFT_TOPIC, CF_LEFTOVER_KINDS };

/* Returns a new array of names. It is incomplete if err is set. */
json_t *cf_leftovers_find(const struct cf_target *target, enum cf_leftover kind, struct kt_err *err);

#endif
