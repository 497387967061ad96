/* What the recorded broker made of a capture's requests: its rejections, and what an incident needs of the first. */
#ifndef KASSAY_CONFORMANCE_INSPECT_RECORDED_H
#define KASSAY_CONFORMANCE_INSPECT_RECORDED_H

#include "conformance/inspect/inspect.h"
#include "conformance/pcap/lasting.h"
#include "conformance/pcap/topics.h"

/* A producer's last accepted batch in a partition. */
struct cf_last_batch {
	bool is_known;
	int epoch;
	int64_t next_sequence;
};

/* The first rejection of the kind that makes the best incident. */
struct cf_first_rejection {
	int code; /* 0 if there is none */
	int api, version;
	uint64_t exchange;
	int64_t time_ms;
	json_t *configs; /* of a topic that got INVALID_CONFIG: [{"name", "value"}]; owned, may be NULL */
	/* Of Produce. */
	char topic[256]; /* a name or an id */
	struct kw_buf records;
	struct cf_last_batch before;
};

/* Of the batches that got INVALID_RECORD or CORRUPT_MESSAGE. */
struct cf_rejected_content {
	bool lacks_key, is_compressed;
};

/* The responses that list a topic more often than their request. */
struct cf_repeats {
	uint64_t count;
	uint64_t exchange; /* of the first, with its API and topic */
	int api;
	char topic[256];
};

/* Zeroed at first, except for keeps_first. */
struct cf_recorded {
	bool keeps_first;
	struct cf_first_rejection first;
	bool has_rejection; /* also one without an error code of its own, such as a disconnect */
	struct cf_seen_topics topics;
	struct cf_lasting lasting;
	struct cf_repeats repeats;
	struct cf_table rejections, last_batches;
	json_t *results;		     /* of the current exchange, or NULL */
	struct cf_rejected_content rejected; /* of that exchange */
};

/* For each exchange, before it is shown. */
void cf_recorded_add(struct cf_recorded *recorded, const struct cf_exchange *exchange, bool is_selected);
/* Whether the current response accepts a partition. `topic` is a name or the bytes of an id. recorded may be NULL. */
bool cf_recorded_accepts(const struct cf_recorded *recorded, struct kw_slice topic, bool is_id, int32_t partition);
/* The broker's message for an error code of the current response, or "". recorded may be NULL. */
const char *cf_recorded_message(const struct cf_recorded *recorded, int code);
/* At the end of the capture: a line for each error, client and topic. */
void cf_recorded_show(struct cf_inspector *inspector);
void cf_recorded_fini(struct cf_recorded *recorded);

#endif
