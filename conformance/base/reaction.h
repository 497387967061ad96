/* What a client does about an error code. Two codes can stand for each other only if that is the same. */
#ifndef KASSAY_CONFORMANCE_BASE_REACTION_H
#define KASSAY_CONFORMANCE_BASE_REACTION_H

#include <stdbool.h>

/* Whether clients retry, rejoin their group or give up after the code `got`, as they would after the right one. */
bool cf_clients_react_alike(int api, int right, int got);
/* The client that fails on this code in this API, although the code is retriable in others; or NULL. */
const char *cf_client_ended_by(int api, int error);
/* "retry", "split the batch", "rejoin the group" or "give up" */
const char *cf_client_reaction(int api, int error);

#endif
