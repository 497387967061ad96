/* Fits recorded requests to a target: creates their topics, translates topic ids and finds the right broker.
 *
 * Unless cluster-wide changes are allowed, topics, groups and transactional ids also get this run's prefix, ids that
 * may belong to other clients are replaced, every request has to pass the send guard, and everything is removed at the
 * end. Even if they are allowed, a request may delete only the replay's own topics, except on a fakebroker. */
#ifndef KASSAY_CONFORMANCE_REPLAY_SANDBOX_H
#define KASSAY_CONFORMANCE_REPLAY_SANDBOX_H

#include <signal.h>
#include <stdatomic.h>

#include "conformance/run/session/guard.h"
#include "conformance/run/session/route.h"
#include "lib/wire/input/object.h"

enum { CF_PARTITIONS_MAX = 2000 }; /* of a topic that the replay creates */

struct cf_sandbox {
	struct cf_session session;
	struct cf_undo undo;
	struct cf_guard guard;
	bool isolated;
	const atomic_int *interrupted;
	json_t *names;	    /* recorded topic id -> recorded name */
	json_t *partitions; /* recorded name or id -> number that the requests need */
	json_t *growing;    /* recorded name -> number of partitions until a recorded request adds some */
	json_t *topics;	    /* recorded name -> the target's Metadata for it */
	json_t *met;	    /* recorded names that a request has had -> true */
	bool has_conflict;  /* an existing topic lacks a value of --topic-config */
	json_t *originals;  /* a name or topic id on the target -> the recorded name */
	json_t *created;    /* recorded name of a topic that the replay has created -> true */
	/* Returns a new object with the configs for a topic that is about to be created. May be NULL. With it, the
	 * creation is not announced. */
	json_t *(*configs_of)(void *arg, const char *topic);
	void *arg;
};

struct cf_preparing {
	bool has_target_ids; /* the producer, member and session ids are the target's already */
	json_t *results; /* of the recorded response (pcap/message.h), or NULL; a topic that it lacked is not created */
};

struct cf_prepared {
	struct kw_buf frame;
	struct cf_link broker; /* not open; port 0 if any broker will do */
};

void cf_sandbox_init(struct cf_sandbox *sandbox, const struct cf_target *target, const atomic_int *interrupted);
/* False, with a message on stderr, if something stays on the target that should not. */
bool cf_sandbox_fini(struct cf_sandbox *sandbox);

/* Notes the partitions of a request, or the topic ids of a response. Call it for all frames before the first is sent.
 */
void cf_sandbox_learn(struct cf_sandbox *sandbox, const struct kw_object *frame);
/* Notes a CreatePartitions request that will be sent, with its recorded results. Its topics begin with fewer. */
void cf_sandbox_expect_growth(struct cf_sandbox *sandbox, json_t *request, json_t *results);
/* Adds recorded names by topic id. Call it after cf_sandbox_learn(). */
void cf_sandbox_name_topics(struct cf_sandbox *sandbox, json_t *names);
/* frame begins with its size. Missing topics are created. KT_EUSAGE if the guard blocks the request. The caller frees
 * out->frame in any case. */
int cf_sandbox_prepare(struct cf_sandbox *sandbox, struct kw_slice frame, const struct cf_preparing *how,
		       struct cf_prepared *out, struct kt_err *err);

/* The following take a topic's recorded name. */

/* Creates the topic if it is missing. Errors as above. */
int cf_sandbox_open_topic(struct cf_sandbox *sandbox, const char *topic, struct kt_err *err);
/* Whether the target's metadata lists the topic. */
bool cf_sandbox_has_topic(struct cf_sandbox *sandbox, const char *topic);
/* Notes that a recorded request has created the topic. */
void cf_sandbox_adopt(struct cf_sandbox *sandbox, const char *topic);
/* Whether the topic holds only what the replay has written. */
bool cf_sandbox_owns(const struct cf_sandbox *sandbox, const char *topic);
/* The node id of a partition's leader; 0 if it is unknown. */
int cf_sandbox_leader(struct cf_sandbox *sandbox, const char *topic, int32_t partition);
void cf_sandbox_forget_leaders(struct cf_sandbox *sandbox);

#endif
