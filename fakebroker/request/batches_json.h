/* Inside control/: what producers sent, readable. */
#ifndef KASSAY_FAKEBROKER_CONTROL_BATCHES_JSON_H
#define KASSAY_FAKEBROKER_CONTROL_BATCHES_JSON_H

#include <jansson.h>

#include "fakebroker/cluster/cluster.h"
#include "kw_messages.h"

enum {
	FB_SHOWN_RECORDS = 100,    /* of one request */
	FB_SHOWN_BYTES = 1024,     /* of one key, value or header; of a longer one there is only its size */
	FB_WHOLE_BYTES = 192 << 20, /* of memory for the JSON of one request and its response, with whole records */
};

/* Puts "batches" beside every "records" of a Produce request's body, which json is the form of. */
void fb_add_batches(json_t *json, const struct kw_ProduceRequest *body);
/* The same for any message, and without those limits. Each topic that has records also gets its name as "topic", if
 * the cluster knows it. Subtracts the memory that this takes from *left, and sets "recordsCut" where that runs out.
 * Under no lock. */
void fb_add_whole_batches(json_t *json, const struct kw_msg *msg, const void *body, struct fb_cluster *cluster,
			  int64_t *left);

#endif
