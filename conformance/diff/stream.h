/* Deals the malformed requests of a seed into sequences.
 *
 * A seed stands for one stream of requests, each for some kind of topic. Users keep seeds, so the stream must not
 * change between releases. A sequence has one topic, and so gets the next requests for that kind of topic. The seed of
 * its first action is the index in cf_diff_topics; that of each other action is the state from which cf_mutation()
 * draws. */
#ifndef KASSAY_CONFORMANCE_DIFF_STREAM_H
#define KASSAY_CONFORMANCE_DIFF_STREAM_H

#include "conformance/diff/mutation.h"
#include "conformance/diff/sequence.h"

struct cf_stream {
	struct cf_dice dice; /* starts with the seed */
	int undrawn;	     /* the number of requests that may still be drawn */
	struct cf_actions waiting[CF_DIFF_NTOPICS];
};

/* The next sequence. It has no actions if the stream has ended. */
struct cf_actions cf_stream_next(struct cf_stream *stream, const struct cf_generator *generator);

#endif
