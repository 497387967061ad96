/* The verbs, one a file. */
#ifndef KASSAY_CONFORMANCE_VERBS_H
#define KASSAY_CONFORMANCE_VERBS_H

#include "conformance/run/run.h"

#define CF_VERSION_ARG {"version", CF_ARG_VERSION, false, "a number, \"latest\" or {\"min\", \"max\"}"}
#define CF_DECODE_ARG {"decode", CF_ARG_BOOL, false, "true: a Fetch response has the records that a consumer receives"}

/* X(name, function, expectation needed, help) */
#define CF_VERBS(X)                                                                                              \
	X(produce, cf_verb_produce, true, "a Produce request with one partition's valid or invalid batches")       \
	X(send, cf_verb_send, true, "any request, its body as JSON")                                             \
	X(receive, cf_verb_receive, true, "the response to a request that `send` did not await")                \
	X(raw, cf_verb_raw, true, "raw bytes")                                                           \
	X(frame, cf_verb_frame, true, "a recorded request under another topic's name")                           \
	X(fetch, cf_verb_fetch, true, "one partition's records, decoded")                                        \
	X(compact, cf_verb_compact, true, "triggers or waits for log compaction")                 \
	X(endOffset, cf_verb_end_offset, true, "the log end offset, to check whether anything was appended")      \
	X(init, cf_verb_init, false, "an actor becomes an idempotent or transactional producer")                 \
	X(write, cf_verb_write, false, "an actor produces records, which the history keeps")                     \
	X(retry, cf_verb_retry, false, "an actor sends its last Produce requests again")                         \
	X(end, cf_verb_end, false, "an actor commits or aborts its transaction")                                 \
	X(read, cf_verb_read, false, "an actor consumes to the end, and must get the history's records")         \
	X(seek, cf_verb_seek, false, "an actor looks up offsets, which must match the history")                    \
	X(trim, cf_verb_trim, false, "an actor deletes the oldest records of the history")                       \
	X(commit, cf_verb_commit, false, "an actor commits offsets")                                             \
	X(committed, cf_verb_committed, false, "a group's offsets, read in every way that the broker offers")    \
	X(group, cf_verb_group, false, "actors join or leave a group, until each partition has one owner")       \
	X(createTopic, cf_verb_create_topic, false, "an actor creates a topic and waits for its leaders")        \
	X(growTopic, cf_verb_grow_topic, false, "an actor adds partitions and waits for their leaders")          \
	X(deleteTopic, cf_verb_delete_topic, false, "an actor deletes a topic and waits until it is gone")       \
	X(move, cf_verb_move, false, "an actor reassigns a partition, so that another broker leads it")           \
	X(pause, cf_verb_pause, false, "lets time pass, for cases about timeouts")                               \
	X(probe, cf_verb_probe, false, "a harmless request that must get a response")                               \
	X(alter, cf_verb_alter, true, "IncrementalAlterConfigs for one resource")                                \
	X(describe, cf_verb_describe, true, "DescribeConfigs for one resource")                                  \
	X(register, cf_verb_register, true, "BrokerRegistration with valid defaults; unregistered at the end")      \
	X(level, cf_verb_level, false, "changes metadata.version; restored at the end")                          \
	X(restart, cf_verb_restart, true, "restarts the broker with other static configs, until the end")        \
	X(walk, cf_verb_walk, true, "tries every metadata.version change from each level")                     \
	X(race, cf_verb_race, true, "concurrent requests")                           \
	X(client, cf_verb_client, true, "an application on librdkafka, in a child process")                     \
	X(control, cf_verb_control, true, "a request to the kit's control API")                                  \
	X(observing, cf_verb_observing, true, "configures the observer that writes the observation file") \
	X(observed, cf_verb_observed, true, "the observer's calls since the `observing` step")

#define CF_X(name, fn, need, help) cf_verb_fn fn;
CF_VERBS(CF_X)
#undef CF_X

#define CF_X(name, fn, need, help) extern const struct cf_arg cf_args_##name[];
CF_VERBS(CF_X)
#undef CF_X

/* Sends the request that the arguments of `send` describe. */
int cf_send(struct cf_run *run, json_t *args, struct cf_request *request, struct kt_err *err);

/* Adds the records of a fetched partition, and the headers of their batches, to the arrays "records" and "batches" of
 * subject. A batch that cannot be read ends the records with {"unreadable": reason}. Returns the offset after the last
 * batch; -1 if there is none, or one that cannot be read. */
json_int_t cf_records_decode(json_t *partition, json_t *subject);

/* Makes `observed` start at the current end of the channel, unless an earlier step did. */
void cf_observations_begin(struct cf_run *run);

/* Reads one answer as {"api": NAME, "version": N} says, or not at all with NULL; what the peer does is an outcome. */
int cf_read_raw(struct cf_link *link, json_t *answer, struct cf_outcome *out, struct kt_err *err);

#endif
