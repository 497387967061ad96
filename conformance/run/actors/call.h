/* The requests of one step of an actor.
 *
 * The first problem ends the step, and later functions do nothing. A Kafka error code becomes the step's subject, so
 * that a case can expect it. A missing response, or one that contradicts the history, fails the step. */
#ifndef KASSAY_CONFORMANCE_CALL_H
#define KASSAY_CONFORMANCE_CALL_H

#include "conformance/run/actors/history.h"
#include "conformance/run/session/run.h"
#include "conformance/run/actors/prefetch.h"
#include "conformance/run/verdict/retry.h"

struct cf_call {
	struct cf_run *run;
	struct cf_actor *actor;
	json_t *args;
	struct cf_outcome *out; /* has the last exchange */
	struct kt_err *err;
	struct cf_prefetch prefetch;
	int64_t started_at;
	int error; /* the Kafka error that ended the step, or 0 */
	char message[200];
	bool is_misled;		   /* the last response came from the wrong broker, with an error that is no redirect */
	bool has_timed_out;	   /* the last request got no response, and its connection stayed open */
	enum cf_kind kind;	   /* of the violation that ended the step */
	enum cf_obstacle obstacle; /* that explains why the step has ended, if only the actor can tell */
	char field[sizeof((struct cf_outcome *)0)->field]; /* a copy, because the name may belong to a response */
};

bool cf_call_begin(struct cf_call *call, struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err);
/* Takes subject, an object. Returns the verb's result. */
int cf_call_end(struct cf_call *call, json_t *subject);

static inline bool cf_call_ok(const struct cf_call *call)
{
	return !call->error && !call->err->code;
}

/* If the step was drawn and is impossible now, marks it as skipped and returns true. */
bool cf_call_skips(struct cf_call *call, bool impossible);
/* Ends the step with an error code of the last response. */
void cf_call_fail_on_error(struct cf_call *call, int error);
/* Fails the step. */
__attribute__((format(printf, 3, 4))) void cf_call_violation(struct cf_call *call, enum cf_kind kind,
							     const char *format, ...);
/* The same for state that the broker has not kept. `subject` names it, such as "topic configs". */
__attribute__((format(printf, 3, 4))) void cf_call_lost_state(struct cf_call *call, const char *subject,
							      const char *format, ...);
/* The same for a wrong value of a response's field that does not stop a client. */
__attribute__((format(printf, 3, 4))) void cf_call_wrong_value(struct cf_call *call, const char *field,
							       const char *format, ...);
/* The same for a value that suggests lost, changed or duplicated records. The ledger reads the log, and decides. */
__attribute__((format(printf, 3, 4))) void cf_call_suspect(struct cf_call *call, const char *field, const char *format,
							   ...);
/* Tells the ledger that the failure which follows is about a record that the consumer was owed, and has passed. */
void cf_call_note_miss(struct cf_call *call, const struct cf_partition *partition, json_int_t offset);
/* The same for one on which the rest of the step does not depend, so that the step and its case go on. */
__attribute__((format(printf, 3, 4))) void cf_call_note_wrong_value(struct cf_call *call, const char *field,
								    const char *format, ...);

/* Like cf_retry_until(), in a wait for a change that the broker has acknowledged. A slow broker explains a failure
 * after the deadline, so the case is then repeated. */
bool cf_call_awaits_change(struct cf_call *call, int64_t deadline);
/* The time until which an actor retries, or waits for progress. */
int64_t cf_call_deadline(const struct cf_call *call);

/* The versions that the step allows for the verb's main API. */
struct cf_versions cf_call_versions(const struct cf_call *call, int api);
/* Sends body, which is taken. False if the step has ended. */
bool cf_call_send(struct cf_call *call, struct cf_request *request, struct cf_versions versions, json_t *body);
/* The portable response, valid until the next one; NULL if the step has ended. */
json_t *cf_call_receive(struct cf_call *call, struct cf_request *request);
/* Both, on the actor's connection to `to`, with retries. Any other error code ends the step. */
json_t *cf_call_ask(struct cf_call *call, struct cf_destination to, int api, struct cf_versions versions, json_t *body);

/* The partitions of a topic, or of an array of topics, with their leaders. `only` is NULL or an array of
 * partition numbers. */
struct cf_partitions cf_call_partitions(struct cf_call *call, json_t *topics, json_t *only);
/* The same for the step's `topic` and `partitions`. The step ends if there are none. */
struct cf_partitions cf_call_step_partitions(struct cf_call *call);
/* A whole verb, which visits those partitions leader by leader. */
int cf_call_each_leader(struct cf_run *run, json_t *args,
			void (*visit)(struct cf_call *call, struct cf_partitions partitions), struct cf_outcome *out,
			struct kt_err *err);
struct cf_destination cf_leader_of(const struct cf_partition *partition);
/* A new ListOffsets request for one partition. */
json_t *cf_lookup_body(const struct cf_partition *partition, json_int_t timestamp);
/* The element for a partition in a response: response.topics[name=...].list[index=...]. */
json_t *cf_partition_result(json_t *response, const char *topics, const char *name, const char *list, const char *index,
			    const struct cf_partition *partition);
/* Starts a series of guesses in call->prefetch; see cf_prefetch_begin(). */
bool cf_call_prefetches(struct cf_call *call, struct cf_destination to);

#endif
