/* Portable messages: one JSON body for every version of an API.
 *
 * A portable request names topics by name, and has one group, coordinator key, member or transaction at its top level.
 * Later versions replaced names by ids and single values by batches. cf_port_request() makes those changes, and
 * cf_port_response() adds the portable members to the response. A body that already has a version's form is left alone.
 */
#ifndef KASSAY_CONFORMANCE_PORTABLE_H
#define KASSAY_CONFORMANCE_PORTABLE_H

#include "conformance/base/protocol.h"

struct cf_port {
	int api, version;
	json_t *topic_ids; /* name -> id; may be NULL */
	bool lossy;	   /* drop every field that the version lacks, except validateOnly */
	bool needs_ids;	   /* even if it is lossy, a version with topic ids does not fit a topic that has none */
	bool batched;	   /* out: a single value was moved into a batch */
};

/* Rewrites body in place. Returns NULL, or the name of a field that the version cannot carry. Unless the port is lossy,
 * only fields that are ignorable or at their default are dropped. */
const char *cf_port_request(struct cf_port *port, json_t *body);
void cf_port_response(const struct cf_port *port, json_t *body);

#endif
