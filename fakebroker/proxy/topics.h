/* A cache of upstream topics, kept as local topics so that rules, validators and observers find them as on the fake.
 * Call these under no lock. */
#ifndef KASSAY_FAKEBROKER_PROXY_TOPICS_H
#define KASSAY_FAKEBROKER_PROXY_TOPICS_H

#include "fakebroker/request/request.h"

/* Metadata has lookup by id from this version on (Kafka 3.1, like Fetch by id). */
enum { FB_LOOKUP_VERSION = 12 };

void fb_topics_learn(struct fb_cluster *cluster, const struct kw_MetadataResponse *metadata);
/* A Metadata request for the topic ids in req that are not cached, in its arena; NULL if there are none. */
const struct kw_MetadataRequest *fb_topics_lookup(struct fb_request *req);
/* A reference to the topic's validators, or NULL. With validators, *name is in req's arena. Returns a Kafka error code
 * if validators might apply but cannot be determined. */
int16_t fb_topics_chain(struct fb_request *req, const struct kw_ProduceRequest_TopicProduceData *data,
			struct fb_chain **chain, const char **name);
/* Unlike the others, this needs the cluster's lock once the proxy serves. */
bool fb_topics_have_validators(const struct fb_cluster *cluster, struct kw_arena *arena);

#endif
