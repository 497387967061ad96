/* Sends a well-formed request as a client would: in a version that the target has, split by leader, and again after a
 * transient error. Bodies and results have the recorded names; the sandbox translates them. */
#ifndef KASSAY_CONFORMANCE_REPLAY_CALL_H
#define KASSAY_CONFORMANCE_REPLAY_CALL_H

#include "conformance/replay/connection.h"

/* The connection for set-up requests. Those of a capture count from 1. */
enum { CF_SETUP_CONNECTION = 0 };

#define CF_SENT_TWICE "the request had to be sent again, and may have taken effect twice"

/* Among the results of a response, the later value decides. */
enum cf_progress {
	CF_CALL_DONE,
	CF_CALL_WAITS,	  /* the target may be behind: ask again after a pause */
	CF_CALL_ADVANCES, /* ask for more at once */
	CF_CALL_DIFFERS,  /* do not ask again, even for other results, because that could replace this one */
};

struct cf_replay_call {
	struct cf_replay *replay;
	struct cf_replay_step *step; /* gets the outcome if the call fails */
	uint64_t connection;
	int api, version;
	json_t *body;			  /* borrowed */
	const struct cf_record_set *sets; /* of a Produce request */
	size_t nsets;
	bool is_recorded;	/* it has the step's header, and expects the recorded errors */
	bool judges_duplicates; /* the caller decides which results a resend puts in doubt */
	/* Sees each response. May be NULL. For another attempt, it may change the body. */
	void (*inspect)(struct cf_replay_call *call, const struct cf_message *response);
	/* Whether a result without a transient error needs another attempt. May be NULL. */
	enum cf_progress (*progress)(struct cf_replay_call *call, const char *key, json_t *result);
	void *arg;
	/* Set by the call. */
	json_t *results, *response; /* of all attempts; the last body */
	bool may_be_duplicate;
};

/* The step's own request. */
struct cf_replay_call cf_replay_call_of(struct cf_replay *replay, struct cf_replay_step *step);
/* Returns whether every request got a response. The results of a recorded call also become step->got. */
bool cf_replay_call_run(struct cf_replay_call *call);
void cf_replay_call_fini(struct cf_replay_call *call);

/* One attempt, in two halves. */
struct cf_replay_connection *cf_replay_call_send(struct cf_replay_call *call, json_t *body);
bool cf_replay_call_receive(struct cf_replay_call *call, struct cf_replay_connection *connection);

/* Runs a call that sets up the step's starting state, and returns its new response body. If it fails, the result is
 * NULL and the step is not checked. */
json_t *cf_replay_call_set_up(struct cf_replay_call *call);
/* The same for a request without records. The body is taken. */
json_t *cf_set_up(struct cf_replay *replay, struct cf_replay_step *step, int api, int version, json_t *body);

/* Creates the topic if the target lacks it. Returns false if that fails; the step is then not checked. */
bool cf_replay_open_topic(struct cf_replay *replay, struct cf_replay_step *step, const char *topic);
/* The version in which a request is sent. */
int cf_replay_call_version(const struct cf_replay *replay, int api, int version);
/* States the assumption that clients can do without a recorded version, if the target lacks it. */
void cf_replay_assume_version(struct cf_replay *replay, int api, int version);
/* Leaves out what the recorded broker answered with a transient error: a partition, or the whole step. */
void cf_step_drop_transient(struct cf_replay *replay, struct cf_replay_step *step);

#endif
