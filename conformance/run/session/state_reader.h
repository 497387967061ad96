/* Reads the state that a claim is about (lib/client/claim.h), beside the requests of a case.
 *
 * Its requests are side requests, which the watcher does not see, and always have the run's main login. A broker that
 * does not respond to an API would cost every case a timeout, so a case ends its reads at the first silence, and the
 * run stops using an API that has never responded. */
#ifndef KASSAY_CONFORMANCE_SESSION_STATE_READER_H
#define KASSAY_CONFORMANCE_SESSION_STATE_READER_H

#include "conformance/run/session/session.h"
#include "lib/client/claim.h"

enum { CF_READER_LINKS = 8 };

/* Zero it, and set `session`. */
struct cf_state_reader {
	struct cf_session *session;
	struct cf_link links[CF_READER_LINKS], *link; /* the second is that of the current read */
	size_t opened;
	struct kw_arena arena; /* has the responses and readings since cf_state_reader_forget() */
	struct cf_cached_response *cache;
	json_t *evidence; /* if not NULL, gets the exchange of each read */
	bool has_sent;	  /* since the caller has cleared this */
	struct kt_err silence;
};

/* `owner` is the leader or coordinator that has the state, unless every broker has it. */
int cf_state_read(struct cf_state_reader *reader, const struct kc_claim *claim, const struct cf_address *owner,
		  struct kc_reading *reading, struct kt_err *err);
/* Until this is called, a request that has been sent before gets the same response. */
void cf_state_reader_forget(struct cf_state_reader *reader);
void cf_state_reader_fini(struct cf_state_reader *reader);

/* Whether Metadata may create a topic that is only asked about: its versions are too old to forbid that, or the broker
 * has ignored allowAutoTopicCreation. A run's first call may send requests to find out. */
bool cf_metadata_may_create(struct cf_session *session);

#endif
