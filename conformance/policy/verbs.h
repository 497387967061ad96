/* The verbs that only the cases of cases.json have. They take their samples and values from the case's rule. */
#ifndef KASSAY_CONFORMANCE_POLICY_VERBS_H
#define KASSAY_CONFORMANCE_POLICY_VERBS_H

#include "conformance/suite/verb.h"

/* Of the topics for a record rule, unless another rule gives the number. */
enum { CF_RECORD_PARTITIONS = 2 };

extern const struct cf_verb cf_use_topic_verb, cf_enable_verb, cf_disable_verb, cf_samples_verb, cf_offer_verb,
	cf_route_verb;

#endif
