/* Properties of a captured request that only decoding shows. */
#ifndef KASSAY_CONFORMANCE_PCAP_REQUEST_H
#define KASSAY_CONFORMANCE_PCAP_REQUEST_H

#include "conformance/pcap/frames.h"

enum { CF_REQUEST_MAP_MAX = 256 << 20 }; /* bytes for the fields of one request */

/* Of a request with its size field; it is null or empty if the header has none. */
struct kw_str cf_client_id_of(struct kw_slice frame);
bool cf_is_known_request(int api, int version);
/* Whether a request seems to begin here, with its size field, in bytes that a client is known to have sent. */
bool cf_is_request(const uint8_t *p, size_t n);
/* Where the first request in a packet begins, or n. from_client: the sender is known to be a Kafka client. */
size_t cf_find_request(const uint8_t *p, size_t n, bool from_client);
/* Whether the bytes begin with a whole request that decodes to its very end. They include the size field. */
bool cf_decodes_as_request(const uint8_t *p, size_t n);
/* Whether the frame is a well-formed request whose response a healthy broker may delay. */
bool cf_frame_may_wait(const struct cf_frame *frame);

#endif
