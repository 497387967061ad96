/* Fast path for Produce responses. Acknowledgements on one connection differ only in fixed-size fields, so a
 * comparison with an earlier, decoded one replaces the decoder. */
#ifndef KASSAY_LOADGEN_ACK_H
#define KASSAY_LOADGEN_ACK_H

#include "kw_messages.h"

struct lg_ack {
	int32_t correlation, partition;
	int64_t base_offset;
};

/* Zeroed, it matches nothing. It is valid for one API version. */
struct lg_ack_template {
	uint8_t frame[320];
	size_t size, fields_at, fields_end; /* from the partition index to the last offset */
};

/* Keeps a response for one partition, without its size field, as the template, unless it is throttled. */
void lg_ack_learn(struct lg_ack_template *template, int version, const uint8_t *p, size_t n,
		  const struct kw_ProduceResponse *decoded);
/* False if the response needs the decoder. */
bool lg_ack_match(const struct lg_ack_template *template, const uint8_t *p, size_t n, struct lg_ack *ack);

#endif
