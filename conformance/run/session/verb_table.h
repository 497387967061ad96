/* The table of verbs. verbs/ and actors/ implement them. */
#ifndef KASSAY_CONFORMANCE_VERB_TABLE_H
#define KASSAY_CONFORMANCE_VERB_TABLE_H

#include "conformance/run/session/undo.h"
#include "conformance/suite/step.h"

/* X(name, function, scope, expectation needed, help)
 *
 * The scope is the struct that the function gets, and so all that it may change: a `session` has the connections and
 * names, an `undo` also the changes to the cluster, and a `run` also the ledgers and the history of the actors. */
#define CF_VERBS(X)                                                                                                  \
	X(produce, cf_verb_produce, session, true,                                                                   \
	  "sends a Produce request with valid or invalid batches for one partition")                                 \
	X(send, cf_verb_send, session, true, "sends any request, with its body given as JSON")                       \
	X(receive, cf_verb_receive, session, true, "reads the response to a request that `send` left pending")       \
	X(raw, cf_verb_raw, session, true, "sends raw bytes")                                                        \
	X(frame, cf_verb_frame, session, true, "sends a recorded request with its topics renamed")                   \
	X(fetch, cf_verb_fetch, session, true, "fetches and decodes one partition's records")                        \
	X(compact, cf_verb_compact, session, true, "triggers or waits for log compaction")                           \
	X(endOffset, cf_verb_end_offset, session, true, "reads the log end offset, to check for appended records")   \
	X(init, cf_verb_init, run, false, "initializes an idempotent or transactional producer")                     \
	X(write, cf_verb_write, run, false, "produces records and remembers them for later checks")                  \
	X(retry, cf_verb_retry, run, false, "resends a producer's last Produce requests")                            \
	X(end, cf_verb_end, run, false, "commits or aborts a producer's transaction")                                \
	X(read, cf_verb_read, run, false, "consumes to the log end and compares with the produced records")          \
	X(seek, cf_verb_seek, run, false, "checks ListOffsets against the produced records")                         \
	X(readAlong, cf_verb_read_along, run, false, "reads a partition while later steps' requests are in flight")  \
	X(trim, cf_verb_trim, run, false, "deletes the oldest produced records with DeleteRecords")                  \
	X(commit, cf_verb_commit, run, false, "commits a consumer group's offsets")                                  \
	X(committed, cf_verb_committed, run, false,                                                                  \
	  "reads a group's offsets with every supported form of OffsetFetch")                                        \
	X(group, cf_verb_group, run, false, "adds or removes group members and waits for the rebalance")             \
	X(shareJoin, cf_verb_share_join, run, false, "joins a share group and waits for the assignment")             \
	X(shareFetch, cf_verb_share_fetch, run, false, "acquires records and checks each delivery")                  \
	X(shareAck, cf_verb_share_ack, run, false, "acknowledges the records that a share consumer holds")           \
	X(shareClose, cf_verb_share_close, run, false, "closes or kills a share consumer")                           \
	X(createTopic, cf_verb_create_topic, run, false, "creates a topic and waits for its leaders")                \
	X(growTopic, cf_verb_grow_topic, run, false, "adds partitions and waits for their leaders")                  \
	X(deleteTopic, cf_verb_delete_topic, run, false, "deletes a topic and waits until it is gone")               \
	X(move, cf_verb_move, run, false, "reassigns a partition, so that another broker leads it")                  \
	X(bounce, cf_verb_bounce, run, false,                                                                        \
	  "restarts the broker and checks that the topics of the case are as before")                                \
	X(age, cf_verb_age, run, false, "waits until the other cases have run and the case's data is old")           \
	X(sweep, cf_verb_sweep, run, false, "sends a request in every version, with one field changed at a time")    \
	X(storm, cf_verb_storm, run, false, "repeats requests on several connections at once")                       \
	X(pause, cf_verb_pause, session, false, "waits for a fixed time, to test timeouts")                          \
	X(probe, cf_verb_probe, session, false, "checks that the broker still responds to a valid request")          \
	X(alter, cf_verb_alter, session, true, "sends IncrementalAlterConfigs for one resource")                     \
	X(describe, cf_verb_describe, session, true, "sends DescribeConfigs for one resource")                       \
	X(everyConfig, cf_verb_every_config, run, false, "tries legal or illegal values of each standard config")    \
	X(batchRules, cf_verb_batch_rules, run, false,                                                               \
	  "tries rules for batches with each kind of producer and storage")                                          \
	X(configRules, cf_verb_config_rules, run, false, "tries each config's limits with each API and operation")   \
	X(requestRules, cf_verb_request_rules, run, false, "tries rules for a request that has validateOnly")        \
	X(register, cf_verb_register, run, true, "registers a broker, which is unregistered after the case")         \
	X(grant, cf_verb_grant, undo, false, "replaces the ACLs of the case; deleted after the case")                \
	X(level, cf_verb_level, undo, false, "changes metadata.version; restored after the case")                    \
	X(restart, cf_verb_restart, run, true,                                                                       \
	  "restarts the broker with other static configs; restored after the case")                                  \
	X(walk, cf_verb_walk, undo, true, "tries every metadata.version change from each level")                     \
	X(race, cf_verb_race, session, true, "sends several requests concurrently")                                  \
	X(client, cf_verb_client, run, true, "runs a test application on a real client")                             \
	X(control, cf_verb_control, run, true, "sends a request to the fakebroker's control API")                    \
	X(observing, cf_verb_observing, run, true, "configures the observer that writes the observation file")       \
	X(observedAll, cf_verb_observed_all, run, false,                                                             \
	  "checks that each request of the case has reached the observer")                                           \
	X(observedAddress, cf_verb_observed_address, run, false, "checks the client address that the observer gets") \
	X(observedLife, cf_verb_observed_life, run, false, "checks an observer's calls from configure() to close()") \
	X(registered, cf_verb_registered, run, true, "reads the static configs that the controller has stored")      \
	X(observed, cf_verb_observed, run, true, "reads the observer calls recorded since the `observing` step")

/* Like cf_verb_fn, with a smaller scope. */
typedef int cf_session_verb_fn(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err);
typedef int cf_undo_verb_fn(struct cf_undo *undo, json_t *args, struct cf_outcome *out, struct kt_err *err);
typedef cf_verb_fn cf_run_verb_fn;

/* The `run` member of a verb's row. It calls the verb's function with its scope. */
#define CF_VERB(name) cf_dispatch_##name

#define CF_X(name, fn, scope, need, help) cf_##scope##_verb_fn fn; cf_verb_fn CF_VERB(name);
CF_VERBS(CF_X)
#undef CF_X

#define CF_X(name, fn, scope, need, help) extern const struct cf_arg cf_args_##name[];
CF_VERBS(CF_X)
#undef CF_X

#endif
