/* Properties of a captured request that only decoding shows. */
#ifndef KASSAY_CONFORMANCE_PCAP_REQUEST_H
#define KASSAY_CONFORMANCE_PCAP_REQUEST_H

#include "conformance/pcap/frames.h"

enum { CF_REQUEST_MAP_MAX = 256 << 20 }; /* bytes for the fields of one request */

/* Whether the bytes begin with a whole request that decodes to its very end. They include the size field. */
bool cf_decodes_as_request(const uint8_t *p, size_t n);
/* Whether the frame is a well-formed request whose response a healthy broker may delay. */
bool cf_frame_may_wait(const struct cf_frame *frame);

#endif
