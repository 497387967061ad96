/* Counts a capture's rejections by error, client and topic. */
#ifndef KASSAY_CONFORMANCE_PCAP_REJECTED_H
#define KASSAY_CONFORMANCE_PCAP_REJECTED_H

#include "conformance/pcap/message.h"
#include "conformance/pcap/table.h"

enum { CF_REJECTION_TEXT_SIZE = 700 };

struct cf_rejection {
	int api, code;
	const char *client, *topic; /* the topic may be an id, or "" */
	const char *message;	    /* the broker's first one, or "" */
	const char *broker;	    /* for inspect: the address of the first broker that returned it, or NULL */
	bool has_other_brokers;
	uint64_t first, last; /* exchanges */
	uint64_t requests;
	uint64_t reproduced, last_reproduced; /* for replay: a count, and an exchange */
};

/* The broker's error message in a result, or "". */
const char *cf_result_message(json_t *result);
/* Counts a result with an error, once for each exchange. Returns its entry in the table. */
struct cf_rejection *cf_rejected_add(struct cf_table *rejections, uint64_t exchange, int api, struct kw_str client,
				     json_t *result);
/* Adds errors that were counted elsewhere. Those of one topic's partitions usually share their requests. */
void cf_rejected_merge(struct cf_table *rejections, const struct cf_rejection *more);
/* "INVALID_RECORD for client crm on topic users", without control characters. `names` has topic names by id. */
const char *cf_rejection_text(const struct cf_rejection *rejection, json_t *names, char text[CF_REJECTION_TEXT_SIZE]);

bool cf_is_topic_id(const char *topic);
/* Whether the topic of any rejection is known only by its id. */
bool cf_rejected_lack_name(const struct cf_table *rejections, json_t *names);

#define CF_TOPIC_ID_HINT "the capture has only a topic's id; `kafka-topics.sh --describe --topic-id ID` shows its name"

#endif
