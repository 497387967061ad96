/* Keeps a ledger (ledger/ledger.h) for each partition of a case, from the requests and responses on its links. */
#ifndef KASSAY_CONFORMANCE_SESSION_LEDGERS_H
#define KASSAY_CONFORMANCE_SESSION_LEDGERS_H

#include "conformance/ledger/ledger.h"
#include "conformance/run/session/state.h"

struct cf_partition_ledger {
	char topic[256];
	int partition;
	struct cf_ledger ledger;
	struct cf_finding finding; /* the latest that a fetched record has caused */
	struct cf_partition_ledger *next;
	/* For verdict/read_back.c. */
	bool is_reading;
	int errors;			  /* permanent ones and unreadable batches, since the read last advanced */
	int64_t start, position, checked; /* where the read began; the next offset; that of the last round */
};

/* Notes link->request, which is about to be sent. */
void cf_ledgers_note_request(struct cf_run *run, const struct cf_link *link);
/* The request whose response is still to be noted. Its body is borrowed, and NULL if the ledgers do not await it. */
struct cf_sent_request cf_ledgers_awaited(const struct cf_run *run, const struct cf_link *link, int32_t correlation);
/* Notes the response to the request with this correlation id. Wrong records become findings (cf_run_find()). */
void cf_ledgers_note_response(struct cf_run *run, const struct cf_link *link, int32_t correlation, int api,
			      json_t *response);
/* Notes that a close has rejected one more of the link's Produce requests with acks=0, counted from the last. */
void cf_ledgers_note_close(struct cf_run *run, const struct cf_link *link);
/* After something that may have changed any log in any way. */
void cf_ledgers_give_up(struct cf_run *run);
/* After something that may have emptied any log. Partitions that get their first write later are still checked. */
void cf_ledgers_forget_writes(struct cf_run *run);
void cf_ledgers_fini(struct cf_run *run);

struct cf_account cf_ledgers_count(const struct cf_run *run);
/* Whether every record that was acknowledged, or sent with acks=0, has been fetched. */
bool cf_ledgers_are_read(const struct cf_run *run);
/* Returns the row's "ledger" as a new object; NULL if no record was acknowledged. */
json_t *cf_ledgers_json(const struct cf_run *run);

/* The ledger of a partition with its facts up to date; NULL unless the case owns or names the topic. */
struct cf_partition_ledger *cf_ledger_of(struct cf_run *run, const char *topic, int partition);
/* Whether a step names the topic. One that names no topic, such as a share consumer's, may concern any. */
bool cf_step_concerns(const struct cf_session *session, const struct cf_step *step, const char *topic);
/* The name of a message's topic, which may have only an id; "" if it is unknown. */
const char *cf_topic_named_by(const struct cf_session *session, json_t *topic);

#endif
