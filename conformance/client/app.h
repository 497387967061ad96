/* What librdkafka's tasks share. They run in the child process (child.h), where the first failure ends the process, so
 * no function here returns an error and nothing is freed.
 *
 * Records are numbered from 0. Record n goes to partition n % partitions, and its contents follow from n. A reader
 * therefore knows exactly which record must come next in each partition. Counts of records are for each partition.
 *
 * A task tests only its own workflow. It uses plain records unless their shape is its subject, and names the other
 * workflow while it prepares something.
 */
#ifndef KASSAY_CONFORMANCE_APP_H
#define KASSAY_CONFORMANCE_APP_H

#include "conformance/base/kind.h"
#include "conformance/base/workflow.h"
#include "lib/client/rdkafka.h"

enum { CF_APP_MAX_RECORDS = 2000, CF_APP_MAX_PARTITIONS = 8, CF_APP_POLL_MS = 50 };
/* The size of a value that compresses well, and of which a few exceed a small fetch. */
enum { CF_APP_LONG_VALUE = 1500 };

/* The second transactional id of a task that has reported "hasSecondId". */
#define CF_APP_SECOND_ID "%s-2"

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

enum cf_app_shape { CF_APP_PLAIN, CF_APP_ODD_KEYS, CF_APP_ODD_VALUES, CF_APP_HEADERS };

/* The records that were written to a topic. */
struct cf_app_log {
	const char *topic;
	int partitions, count, unreported;
	enum cf_app_shape shape;
	int value_size;		/* or 0 for a short text */
	bool has_timestamps;	/* of the application's own, which a reader must get */
	bool tests_storage;	/* the task is about writing, so a record that its partition ends without is lost */
	bool expects_rejection; /* of the record that is being written */
	bool lacks_acks;	/* it is written with acks=0 */
	int64_t epoch;		/* the timestamp of record 0 */
	int64_t offsets[CF_APP_MAX_RECORDS];	  /* from delivery reports; negative if unknown */
	int64_t append_times[CF_APP_MAX_RECORDS]; /* from delivery reports; 0 unless the broker has set the time */
	bool uncommitted[CF_APP_MAX_RECORDS];	  /* its transaction is aborted or open */
	int last_reported[CF_APP_MAX_PARTITIONS]; /* the number in each partition's latest delivery report */
};

/* The progress of one reader, or of a whole group, through a log. */
struct cf_app_cursor {
	struct cf_app_log *log;
	bool uncommitted;		       /* uncommitted records are expected too */
	bool expects_append_time;	       /* the topic has LogAppendTime */
	bool needs_end;			       /* the consumer must report the end of each partition */
	bool checks_offsets;		       /* they must be consecutive, and those of the delivery reports */
	enum cf_kind wrong_start;	       /* if the broker chooses the first offset: the kind of a wrong choice */
	int next[CF_APP_MAX_PARTITIONS];       /* the number of each partition's next record */
	bool has_begun[CF_APP_MAX_PARTITIONS]; /* the partition has delivered a record */
	int64_t last_offset[CF_APP_MAX_PARTITIONS]; /* of its latest one */
	bool is_at_end[CF_APP_MAX_PARTITIONS];	    /* the consumer last reported the partition's end */
};

struct cf_app {
	const char *task, *topic, *id;
	const char *second_topic; /* the case's "topic-out", with as many partitions */
	int partitions, replicas;
	int partition;		      /* the only one that is read, where the application says so */
	int batch_bytes;	      /* the size of a batch that the topic and the client both accept */
	int session_ms;		      /* a short session timeout that the broker accepts */
	struct json_t *topic_configs; /* of a topic that the task creates: name -> value */
	bool keeps_topics;	      /* the broker does not allow topic deletion */
	bool sets_timestamps;	      /* the topic has LogAppendTime, although its case did not ask for that */
	bool has_groups;	      /* consumers can join a group */
	int verified;		      /* records that were read and found right */
	struct cf_app_log log;	      /* of the topic */
};

struct cf_app_task {
	const char *name;
	void (*run)(struct cf_app *app);
};

/* X(name, workflow, its tasks up to one without a name, whether it has a group, whether it has a transactional id) */
#define CF_APPS(X)                                                                 \
	X("produce", "produce", cf_produce_tasks, false, false)                    \
	X("idempotence", "idempotent-produce", cf_idempotence_tasks, false, false) \
	X("consume", "consume", cf_consume_tasks, false, false)                    \
	X("seek", "seek", cf_seek_tasks, false, false)                             \
	X("group", "consumer-group", cf_group_tasks, true, false)                  \
	X("offsets", "committed-offsets", cf_offsets_tasks, true, false)           \
	X("transactions", "transactions", cf_transactions_tasks, false, true)      \
	X("exactly-once", "exactly-once", cf_exactly_once_tasks, true, true)       \
	X("compaction", "compaction", cf_compaction_tasks, false, false)           \
	X(CF_APP_READ_BEHIND, "", cf_read_behind_tasks, false, false)              \
	X("routing", "routing", cf_routing_tasks, false, false)                    \
	X("topic-admin", "topic-admin", cf_topic_admin_tasks, false, false)        \
	X("config-admin", "config-admin", cf_config_admin_tasks, false, false)     \
	X("group-admin", "group-admin", cf_group_admin_tasks, true, false)

#define CF_X(name, workflow, tasks, group, transactions) extern const struct cf_app_task tasks[];
CF_APPS(CF_X)
#undef CF_X

/* ---- app.c: stages, failures and clients ---- */

/* Begins a stage. Its name completes "failed to ...". */
__attribute__((format(printf, 1, 2))) void cf_app_stage(const char *format, ...);
/* The time left for the stage, at least 1 ms. */
int cf_app_left_ms(void);
bool cf_app_expired(void);
/* Pauses before a read is repeated, because brokers learn of a change some time after it was confirmed. Returns false
 * once the stage is over. */
bool cf_app_may_retry(void);
/* The number of requests of an API that the clients have sent. */
int cf_app_sent(int api);
/* Makes the client lose the response to its next Produce request, and the connection with it. */
void cf_app_lose_next_response(void);
/* Whether a Produce request has failed, even if librdkafka has then retried it. */
bool cf_app_has_failed_request(void);
/* code is the error that librdkafka returned, or 0. */
__attribute__((format(printf, 2, 3))) _Noreturn void cf_app_fail(rd_kafka_resp_err_t code, const char *format, ...);
/* Sets the kind of the failure that follows, if it is more than an error of the client. `api` is the one whose
 * responses show it, and `field` the part that is wrong. Both may be NULL. */
void cf_app_diagnose(enum cf_kind kind, const char *api, const char *field);
/* Names the workflow that is to blame for a failure from now on; NULL for that of the case. */
void cf_app_blame(const char *workflow);
/* Reports that the task's topic has replaced one of the same name. */
void cf_app_note_recreation(void);
/* Returns CF_APP_SECOND_ID, and reports that it needs a clean-up. */
const char *cf_app_second_id(const struct cf_app *app);
/* Reports an error after which the task goes on, unless it repeats the last one. */
void cf_app_note_error(const char *text);
/* Ends the task without a verdict, because of a legal event that it cannot verify. */
_Noreturn void cf_app_abandon(const char *event);
_Noreturn void cf_app_skip(const char *obstacle);
/* Fail unless the call succeeded. */
void cf_app_check(rd_kafka_resp_err_t code);
void cf_app_check_error(rd_kafka_error_t *error);
/* Whether the error says that a coordinator is starting or moving, so that the call may be repeated. */
bool cf_app_coordinator_unready(rd_kafka_resp_err_t code);
void cf_app_expect(const char *subject, int64_t expected, int64_t actual);
void cf_app_expect_text(const char *subject, const char *expected, const char *actual);
/* A property of the kit's own: the consumer takes and gives up partitions only while it is polled. */
#define CF_APP_REBALANCE_IN_POLL "rebalance.in.poll"
/* A client with the job's properties and these names and values, which end with NULL. */
__attribute__((sentinel)) rd_kafka_t *cf_app_client(rd_kafka_type_t type, ...);
/* A new list of the topic's partitions, each with this offset. */
rd_kafka_topic_partition_list_t *cf_app_partitions(const struct cf_app *app, int64_t offset);

/* ---- records.c: writing and verifying ---- */

void cf_app_log_init(struct cf_app_log *log, const char *topic, int partitions);
int64_t cf_app_timestamp(const struct cf_app_log *log, int number);
/* Writes `count` further records and waits for their delivery reports. */
void cf_app_write(rd_kafka_t *producer, struct cf_app_log *log, int count);
/* Writes one record that the broker should reject and no reader expects. Returns whether it was acknowledged. */
bool cf_app_is_accepted(rd_kafka_t *producer, struct cf_app_log *log);
/* Writes in a stage of its own, in batches of CF_APP_BATCH, for a task that is about something else. */
enum { CF_APP_BATCH = 10 };
void cf_app_fill(struct cf_app_log *log, int count);
void cf_app_on_delivery(rd_kafka_t *rk, const rd_kafka_message_t *message, void *opaque);

/* A cursor that has passed `count` records. */
struct cf_app_cursor cf_app_cursor(struct cf_app_log *log, int count);
/* The number of records that the cursor has yet to pass, in all partitions. */
int cf_app_remaining(const struct cf_app_cursor *cursor);
/* Checks that a polled message, which is taken and may be NULL, is the next record of its partition. Without a cursor,
 * it only checks for an error. */
void cf_app_verify(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_message_t *message);
/* Fails if the stage has expired while records are missing. */
void cf_app_check_progress(const struct cf_app_cursor *cursor);

/* ---- reader.c: consuming without a group ---- */

struct cf_app_reader {
	rd_kafka_t *consumer;
	rd_kafka_topic_t *topic;
	rd_kafka_queue_t *queue;
};

/* Starts a consumer at `offset` in every partition. `name` and `value` are a further property, or NULL. */
struct cf_app_reader cf_app_reader(const struct cf_app_log *log, int64_t offset, const char *name, const char *value);
/* Reads to the end of every partition, and verifies that it has exactly the cursor's records. */
void cf_app_read_on(struct cf_app *app, struct cf_app_reader reader, struct cf_app_cursor *cursor);
/* Both in one, with a reader that is stopped afterwards. */
void cf_app_read(struct cf_app *app, struct cf_app_cursor cursor, int64_t offset, const char *name, const char *value);

/* ---- members.c: consuming in a group ---- */

/* A consumer of the task's group that has not subscribed. `name` and `value` are a further property, or NULL. */
rd_kafka_t *cf_app_group_consumer(const struct cf_app *app, const char *name, const char *value);
void cf_app_subscribe(rd_kafka_t *consumer, const char *topic);
/* Both in one, for the task's topic. */
rd_kafka_t *cf_app_member(const struct cf_app *app, const char *name, const char *value);
/* The same in a stage of its own, for a task of another workflow. It returns once the member has all partitions. */
rd_kafka_t *cf_app_join(struct cf_app *app, struct cf_app_cursor *cursor);
/* The cursor of a group that has committed this offset. */
struct cf_app_cursor cf_app_resumed(struct cf_app_log *log, int offset);
/* Returns a bit for each partition of the topic that is assigned. */
unsigned cf_app_assignment(rd_kafka_t *consumer, const char *topic);
/* Polls the members until each has an equal share and every partition has one owner. `second` may be NULL. Without a
 * cursor, their records are not verified. */
void cf_app_await_balance(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second);
/* Polls the members until they have read all records of the cursor. `second` may be NULL. */
void cf_app_poll(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second);
/* Commits the positions of a member, for a task of another workflow. */
void cf_app_commit(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *member);
/* Commits without joining the group. */
void cf_app_commit_offsets(rd_kafka_t *consumer, const rd_kafka_topic_partition_list_t *offsets);
/* The same with one offset for all partitions, in a stage of its own, for a task of another workflow. */
void cf_app_store_offset(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset);
/* The group's offsets for all partitions, as a new list. */
rd_kafka_topic_partition_list_t *cf_app_committed(const struct cf_app *app, rd_kafka_t *consumer);
/* Fails unless the group has committed this offset, or -1 for none, in every partition. */
void cf_app_expect_committed(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset);
/* The same for a change that takes effect later. */
void cf_app_await_committed(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset);

/* ---- admin.c: the admin API ---- */

/* The task's admin client, and the queue for its results. */
rd_kafka_t *cf_app_admin(void);
rd_kafka_queue_t *cf_app_results(void);
/* Waits for the next result. The second also fails if the request as a whole has. */
rd_kafka_event_t *cf_app_next_result(void);
rd_kafka_event_t *cf_app_result(void);
void cf_app_expect_one_result(size_t count);
/* Deletes the task's topic and creates it again, with an empty log. */
void cf_app_recreate_topic(struct cf_app *app);
/* Deletes the records before an offset. */
void cf_app_trim(const struct cf_app *app, int64_t offset);
/* Returns the error of deleting a group. */
rd_kafka_resp_err_t cf_app_delete_group(const char *group);

#endif
