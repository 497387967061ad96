/* The verbs, one a file. */
#ifndef KASSAY_CONFORMANCE_VERBS_H
#define KASSAY_CONFORMANCE_VERBS_H

#include "conformance/run/session/run.h"
#include "conformance/run/session/verb_table.h"

#define CF_VERSION_ARG {"version", CF_ARG_VERSION, false, "API version: a number, \"latest\" or {\"min\", \"max\"}"}
#define CF_DECODE_ARG {"decode", CF_ARG_BOOL, false, \
		       "true: decode a Fetch response into the records that a consumer receives"}
#define CF_STORED_ARG {"stored", CF_ARG_BOOL, false, "true: decode a Fetch response into the batches as stored"}

/* Sends the request that the arguments of `send` describe. */
int cf_send(struct cf_session *session, struct cf_send_options options, json_t *args, struct cf_request *request,
	    struct kt_err *err);

/* The whole verb `send`, with other options than those of the current step. */
int cf_send_and_receive(struct cf_session *session, struct cf_send_options options, json_t *args,
			struct cf_outcome *out, struct kt_err *err);
/* Adds the records of a fetched partition, and the headers of their batches, to the arrays "records" and "batches" of
 * subject. A batch that cannot be read ends the records with {"unreadable": reason}. Returns the offset after the last
 * batch; -1 if there is none, or one that cannot be read. */
json_int_t cf_records_decode(json_t *partition, json_t *subject);

/* Returns a new job (client/child.h) for the arguments of `client`. */
json_t *cf_client_job(const struct cf_session *session, json_t *args, json_t *id);

/* The traffic of `restart` has a version of Metadata that the kit does not use otherwise. */
enum { CF_TRAFFIC_VERSION = 2 };

/* Makes `observed` start at the current end of the channel, unless an earlier step did. `observedAll` always starts
 * there. */
void cf_observations_begin(struct cf_run *run);
/* Appends the channel's lines from that position on, if they fit the arguments of `observed` and "clientId". */
int cf_observations_read(const struct cf_session *session, int64_t from, json_t *args, json_t *lines,
			 struct kt_err *err);

/* Reads one answer as {"api": NAME, "version": N} says, or not at all with NULL; what the peer does is an outcome. */
int cf_read_raw(struct cf_link *link, json_t *answer, struct cf_outcome *out, struct kt_err *err);

#endif
