/* What may remove records from each topic of a case, according to the configs that the case has sent and the defaults
 * that the run has read. The ledger excuses a missing record only by these facts. */
#ifndef KASSAY_CONFORMANCE_SESSION_TOPIC_FACTS_H
#define KASSAY_CONFORMANCE_SESSION_TOPIC_FACTS_H

#include "conformance/run/session/state.h"

/* A config counts from the request that sets it, and stays, because the records that it removes do not come back. */
struct cf_topic_facts {
	struct cf_topic_facts *next;
	bool sets_compaction, sets_retention;
	bool resets_configs; /* so the cluster's defaults may apply in place of the pins */
	bool is_deleted;
	char name[]; /* "" for the broker's configs, which are the defaults of all topics */
};

/* Adds the entry if it is missing. Without memory, the ledgers give up, and the result is a scratch entry. */
struct cf_topic_facts *cf_topic_facts(struct cf_run *run, const char *topic);
/* Notes the configs in a request of any API. */
void cf_topic_facts_note(struct cf_run *run, int api, json_t *request);
bool cf_topic_may_compact(struct cf_run *run, const char *topic);
bool cf_topic_may_expire(struct cf_run *run, const char *topic);
void cf_topic_facts_fini(struct cf_run *run);

#endif
