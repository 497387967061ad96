/* What the applications share. They run in the child process (child.h), where the first failure ends the process, so
 * no function here returns an error and nothing is freed.
 *
 * Records are numbered from 0. Record n goes to partition n % partitions, and its key, value, header and timestamp
 * follow from n. A reader therefore knows exactly which record must come next in each partition.
 *
 * An application begins with its workflow's ordinary task, on plain records. Its later stages name their condition.
 */
#ifndef KASSAY_CONFORMANCE_APP_H
#define KASSAY_CONFORMANCE_APP_H

#include "conformance/base/kind.h"
#include "lib/client/rdkafka.h"

enum { CF_APP_MAX_RECORDS = 2000, CF_APP_MAX_PARTITIONS = 8, CF_APP_POLL_MS = 10 };

/* The name of the topic that "topic-admin" creates beside the job's own. */
#define CF_APP_SECOND_TOPIC "%s-more"

/* The application that reads behind an invalid batch, its only stage, and the value of the records that it seeks.
 * Their keys count down from CF_APP_PLAIN_RECORDS. It reports the first key that it gets as its number of records. */
#define CF_APP_READ_BEHIND "read-behind"
#define CF_APP_READ_STAGE "read"
#define CF_APP_PLAIN_VALUE "a plain record of kassay"
enum { CF_APP_PLAIN_RECORDS = 8 };
/* A consumer needs fewer Fetch requests than this for the few batches of such a partition. */
enum { CF_APP_FUTILE_FETCHES = 6 };
/* It gives up once this many have failed, which takes librdkafka ten seconds. */
enum { CF_APP_UNSERVED_FETCHES = 100 };

struct cf_app {
	const char *topic, *id;
	int partitions, replicas;
	int partition;		      /* the only one that is read, where the application says so */
	struct json_t *topic_configs; /* of a topic that the application creates: name -> value */
	bool keeps_topics;	      /* the broker does not allow topic deletion */
	bool has_groups;	      /* consumers can join a group */
	int verified;		      /* records that were read and found right */
};

/* The records that were written to a topic. */
struct cf_app_log {
	const char *topic;
	int partitions, count, unreported;
	int first_unusual; /* from this record on, values may be null, empty or large, with a header */
	int64_t epoch;	   /* the timestamp of record 0 */
	int64_t offsets[CF_APP_MAX_RECORDS]; /* from delivery reports; negative if unknown */
	bool aborted[CF_APP_MAX_RECORDS];
	int last_reported[CF_APP_MAX_PARTITIONS]; /* the number in each partition's latest delivery report */
};

/* The progress of one reader, or of a whole group, through a log. */
struct cf_app_cursor {
	struct cf_app_log *log;
	bool uncommitted; /* aborted records are expected too */
	bool has_start;	  /* the application chose the first offset, instead of resuming at a committed one */
	int next[CF_APP_MAX_PARTITIONS];       /* the number of each partition's next record */
	bool is_at_end[CF_APP_MAX_PARTITIONS]; /* the consumer last reported the partition's end */
};

/* X(name, function, whether it has a group, whether it has a transactional id) */
#define CF_APPS(X)                                              \
	X("produce", cf_app_produce, false, false)              \
	X("idempotence", cf_app_idempotence, false, false)      \
	X("consume", cf_app_consume, false, false)              \
	X("seek", cf_app_seek, false, false)                    \
	X("group", cf_app_group, true, false)                   \
	X("offsets", cf_app_offsets, true, false)               \
	X("transactions", cf_app_transactions, false, true)     \
	X("exactly-once", cf_app_exactly_once, true, true)      \
	X("compaction", cf_app_compaction, false, false)        \
	X(CF_APP_READ_BEHIND, cf_app_read_behind, false, false) \
	X("routing", cf_app_routing, false, false)              \
	X("topic-admin", cf_app_topic_admin, false, false)      \
	X("config-admin", cf_app_config_admin, false, false)    \
	X("group-admin", cf_app_group_admin, true, false)

#define CF_X(name, function, group, transactions) void function(struct cf_app *app);
CF_APPS(CF_X)
#undef CF_X

/* ---- app.c: stages, failures and clients ---- */

/* Begins a stage. Its name completes "failed to ...". */
__attribute__((format(printf, 1, 2))) void cf_app_stage(const char *format, ...);
/* Ends the ordinary task, and names the event or option that the following stages depend on. */
void cf_app_when(const char *condition);
/* The time left for the stage, at least 1 ms. */
int cf_app_left_ms(void);
bool cf_app_expired(void);
/* The number of Fetch requests that the clients have sent. */
int cf_app_fetches(void);
/* Whether a Produce request has failed, even if librdkafka has then retried it. */
bool cf_app_has_failed_request(void);
/* code is the error that librdkafka returned, or 0. */
__attribute__((format(printf, 2, 3))) _Noreturn void cf_app_fail(rd_kafka_resp_err_t code, const char *format, ...);
/* Sets the kind of the failure that follows, if it is more than an error of the client. `api` is the one
 * whose responses show it, or NULL. */
void cf_app_diagnose(enum cf_kind kind, const char *api);
/* Names the workflow that is to blame for a failure from now on; NULL for that of the case. */
void cf_app_blame(const char *workflow);
/* Notes a wrong offset in a delivery report. Applications run all the same, so it fails only at the end. */
void cf_app_note_offset(int number, int64_t reported, int64_t actual);
/* Reports an error after which the application goes on, unless it repeats the last one. */
void cf_app_note_error(const char *text);
/* Ends the application without a verdict, because of a legal event that it cannot verify. */
_Noreturn void cf_app_abandon(const char *event);
_Noreturn void cf_app_skip(const char *obstacle);
/* Fail unless the call succeeded. */
void cf_app_check(rd_kafka_resp_err_t code);
void cf_app_check_error(rd_kafka_error_t *error);
/* Whether the error says that a coordinator is starting or moving, so that the call may be repeated. */
bool cf_app_coordinator_unready(rd_kafka_resp_err_t code);
void cf_app_expect(const char *subject, int64_t expected, int64_t actual);
/* A client with the job's properties and these names and values, which end with NULL. */
__attribute__((sentinel)) rd_kafka_t *cf_app_client(rd_kafka_type_t type, ...);

/* ---- records.c: writing and verifying ---- */

void cf_app_log_init(struct cf_app_log *log, const char *topic, int partitions);
int64_t cf_app_timestamp(const struct cf_app_log *log, int number);
/* Makes the records that are written from now on unusual, and names that as the condition. */
void cf_app_use_unusual_records(struct cf_app_log *log);
/* Writes the next `count` records and waits for their delivery reports. */
void cf_app_write(rd_kafka_t *producer, struct cf_app_log *log, int count);
/* The same in several batches, for a producer without idempotence in an application that is about something else. */
void cf_app_fill(rd_kafka_t *producer, struct cf_app_log *log, int count);
void cf_app_on_delivery(rd_kafka_t *rk, const rd_kafka_message_t *message, void *opaque);

/* A cursor before record `first`. */
struct cf_app_cursor cf_app_cursor(struct cf_app_log *log, int first);
/* The number of records that the cursor has yet to pass. */
int cf_app_remaining(const struct cf_app_cursor *cursor);
/* Checks that a polled message, which is taken and may be NULL, is the next record of its partition. Returns true if
 * it was a record. Without a cursor, it only checks for an error. */
bool cf_app_verify(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_message_t *message);
/* Fails if the stage has expired while records are missing. */
void cf_app_check_progress(const struct cf_app_cursor *cursor);
/* Reads every partition from `offset` to its end without a group, and verifies that it has exactly the cursor's
 * records. The consumer needs enable.partition.eof. */
void cf_app_read(struct cf_app *app, rd_kafka_t *consumer, struct cf_app_cursor cursor, int64_t offset);
/* The same for the whole log, with a default consumer. */
void cf_app_read_back(struct cf_app *app, struct cf_app_log *log);

/* ---- group.c ---- */

/* Fails unless the group has committed this offset, or -1 for none, in every partition. `metadata` may be NULL. */
void cf_app_expect_committed(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset, const char *metadata);
/* A consumer of the application's group that has subscribed to the topic. */
rd_kafka_t *cf_app_subscribe(const struct cf_app *app);
/* Polls the members until each has an equal share and every partition has one owner. `second` may be NULL. Without a
 * cursor, their records are not verified. */
void cf_app_await_balance(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second);
/* Polls a group's consumer until it has read `count` further records. */
void cf_app_poll(struct cf_app *app, rd_kafka_t *consumer, struct cf_app_cursor *cursor, int count);

#endif
