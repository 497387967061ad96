/* The verbs that only the cases of cases.json have. They take their samples and values from the case's rule. */
#ifndef KASSAY_CONFORMANCE_POLICY_VERBS_H
#define KASSAY_CONFORMANCE_POLICY_VERBS_H

#include "conformance/suite/verb.h"
#include "lib/client/retry.h"
#include "lib/wire/errors.h"

extern const struct cf_verb cf_use_topic_verb, cf_enable_verb, cf_samples_verb, cf_offer_verb, cf_route_verb;

/* Kafka's Java client also retries some errors that the kit's own client gives up on. */
static inline bool cf_clients_retry(int error)
{
	return kc_is_retriable(error) || error == KW_ERR_CORRUPT_MESSAGE ||
	       error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID;
}

static inline json_t *cf_topic_metadata_request(const char *topic, bool creates)
{
	return json_pack("{s:[{s:s}], s:b}", "topics", "name", topic, "allowAutoTopicCreation", creates);
}

#endif
