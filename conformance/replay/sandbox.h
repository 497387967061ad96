/* Fits recorded requests to a target: creates their topics, translates topic ids and finds the right broker.
 *
 * Unless cluster-wide changes are allowed, topics, groups and transactional ids also get this run's prefix, producer,
 * member and session ids are translated, every request has to pass the send guard, and everything is removed at the
 * end. */
#ifndef KASSAY_CONFORMANCE_REPLAY_SANDBOX_H
#define KASSAY_CONFORMANCE_REPLAY_SANDBOX_H

#include <signal.h>

#include "conformance/run/run.h"
#include "lib/wire/input/object.h"

struct cf_sandbox {
	struct cf_run run;
	bool isolated;
	const volatile sig_atomic_t *interrupted;
	json_t *names;	    /* recorded topic id -> recorded name */
	json_t *partitions; /* recorded name or id -> number that the requests need */
	json_t *topics;	    /* recorded name -> the target's Metadata for it */
	json_t *met;	    /* recorded names that a request has had -> true */
	bool has_conflict;  /* an existing topic lacks a value of --topic-config */
	json_t *ids;	    /* translations of producer, session and member ids (base/ids.h) */
};

struct cf_prepared {
	struct kw_buf frame;
	struct cf_link broker; /* not open; port 0 if any broker will do */
	bool own_topic;	       /* the replay has created the first topic */
};

void cf_sandbox_init(struct cf_sandbox *sandbox, const struct cf_target *target,
		     const volatile sig_atomic_t *interrupted);
/* False, with a message on stderr, if something stays on the target that should not. */
bool cf_sandbox_fini(struct cf_sandbox *sandbox);

/* Notes the partitions of a request, or the topic ids of a response. Call it for all frames before the first is sent.
 */
void cf_sandbox_learn(struct cf_sandbox *sandbox, const struct kw_object *frame);
/* Notes the ids that the target gave out in place of the recorded ones. Both responses begin with their size. */
void cf_sandbox_pair(struct cf_sandbox *sandbox, int api, int version, const struct kw_slice *recorded,
		     const struct kw_slice *now);
/* frame begins with its size. Missing topics are created if `create` is set. KT_EUSAGE if the guard blocks the request.
 * The caller frees out->frame in any case. */
int cf_sandbox_prepare(struct cf_sandbox *sandbox, struct kw_slice frame, bool create, struct cf_prepared *out,
		       struct kt_err *err);

#endif
