/* What a capture shows about its topics: their names, and the configs that explain what the broker accepted and
 * rejected. */
#ifndef KASSAY_CONFORMANCE_PCAP_TOPICS_H
#define KASSAY_CONFORMANCE_PCAP_TOPICS_H

#include "conformance/pcap/message.h"
#include "conformance/pcap/table.h"

#define CF_TIMESTAMP_AFTER_MAX "message.timestamp.after.max.ms"

/* Zeroed at first. */
struct cf_seen_topics {
	json_t *names;		   /* by topic id; may be NULL */
	struct cf_table evidence;  /* by name or id */
	struct cf_table sightings; /* of batches */
	size_t nsightings[2];	   /* in topics that had a name, and an id */
};

/* Notes an exchange of any API, whose request was sent at a time in ms since 1970. Either message may be empty. */
void cf_seen_topics_add(struct cf_seen_topics *topics, const struct cf_message *request,
			const struct cf_message *response, int64_t time_ms);
/* Notes the batches that an exchange wrote or fetched. After the last, they may give names to further topic ids. */
void cf_seen_topics_add_batches(struct cf_seen_topics *topics, const struct cf_message *request,
				const struct cf_message *response);
void cf_seen_topics_match_ids(struct cf_seen_topics *topics);
/* Returns a new object {TOPIC: {CONFIG: {"value", "error", "claim"}}}. "error" is the error code that the config
 * explains, or 0. "claim" states the assumption and its reason, and follows the words "topic NAME". */
json_t *cf_seen_topics_configs(struct cf_seen_topics *topics);
void cf_seen_topics_fini(struct cf_seen_topics *topics);

/* Whether Kafka rejects the record set of a Produce request of this version, whatever the topic's configs. */
bool cf_set_is_malformed(struct kw_slice records, int version);
/* Whether a record of the set has no key. */
bool cf_set_has_keyless(struct kw_slice records);

#endif
