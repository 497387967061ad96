/* Reads that are sent to a distant broker before their turn.
 *
 * A step may make hundreds of reads, each of which costs a round trip. A verb that can guess its next reads pipelines
 * them here, and then goes on as usual. If it sends the very request that was guessed, that request is already on its
 * way. Otherwise the remaining guesses are discarded. So a step checks the same requests at any distance, and a wrong
 * guess costs only time. A guess must not change the broker's state.
 *
 * A broker serves the requests of one connection in turn, so a pipeline saves only the time on the network. If a series
 * shows that the broker itself is slow, the case spreads its later ones over more connections, which are called lanes.
 */
#ifndef KASSAY_CONFORMANCE_PREFETCH_H
#define KASSAY_CONFORMANCE_PREFETCH_H

#include "conformance/run/session/request.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/state.h"

enum { CF_MAX_GUESSES = 64 };

struct cf_prefetch {
	struct cf_run *run;
	struct cf_link *link; /* the actor's own */
	int64_t begun_at;
	struct cf_guess {
		json_t *body;
		struct cf_versions versions;
		struct cf_request request;
		struct cf_sent_request sent;
	} guesses[CF_MAX_GUESSES];
	size_t next, n;
};

/* Starts a series of guesses. Returns false if the broker is near, or an earlier series is still in use. */
bool cf_prefetch_begin(struct cf_prefetch *prefetch, struct cf_run *run, const char *actor, struct cf_destination to,
		       struct kt_err *err);
/* Sends a guess, unless the series is full. Takes body. */
void cf_prefetch_add(struct cf_prefetch *prefetch, int api, struct cf_versions versions, json_t *body);

/* For call.c. If the next guess is this request, it becomes *request. If not, all guesses are discarded. */
bool cf_prefetch_claim(struct cf_prefetch *prefetch, struct cf_request *request, struct cf_versions versions,
		       json_t *body, struct kt_err *err);
/* Shows the last response to the link's watcher, which by itself checks only the end of a pipeline. */
void cf_prefetch_watch(const struct cf_prefetch *prefetch, const struct cf_link *link, json_t *response);
void cf_prefetch_discard(struct cf_prefetch *prefetch);

#endif
