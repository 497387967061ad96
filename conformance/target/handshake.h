/* The first requests to a target, which every client sends: ApiVersions and Metadata. In a run, a response that cannot
 * be decoded goes into link->limits->unreadable. The errors are those of link.h. */
#ifndef KASSAY_CONFORMANCE_HANDSHAKE_H
#define KASSAY_CONFORMANCE_HANDSHAKE_H

#include "conformance/target/link.h"

/* Opens the link to the first address of a bootstrap list that responds. A run may leave it closed again. */
int cf_handshake_connect(struct cf_link *link, const char *bootstrap, struct kt_err *err);
/* These return the responses as new references. */
int cf_handshake_versions(struct cf_link *link, json_t **apis, struct kt_err *err);
int cf_handshake_brokers(struct cf_link *link, json_t **metadata, struct kt_err *err);

/* Whether Java's client can decode the response in the evidence of an ApiVersions request of this version. */
bool cf_java_can_read_versions(json_t *evidence, int version);

#endif
