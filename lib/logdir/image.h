/* Applies metadata records to a broker's image, as a controller does. */
#ifndef KASSAY_LOGDIR_IMAGE_H
#define KASSAY_LOGDIR_IMAGE_H

#include "lib/logdir/broker.h"
#include "lib/logdir/reader.h"

struct kw_replay {
	/* Set by the caller. */
	struct kw_broker *broker;
	json_t *names; /* of the topics, by id */

	bool is_unsure;	     /* a record could not be decoded, perhaps because it is from a later release */
	const char *failure; /* what the first rejected record refers to, such as "a topic"; NULL if none */
	int64_t failed_at;
	int control_type; /* of the last batch; -1 for data */
};

/* `arg` is a struct kw_replay; the signature is that of kw_scan.visit. */
void kw_replay_batch(void *arg, struct kw_reader *reader, const struct kw_stored *batch);
/* What a controller rejects when it applies a batch a second time, such as "creates a topic"; NULL if nothing. */
const char *kw_replay_repeat(const struct kw_replay *replay, struct kw_reader *reader, const struct kw_stored *batch);

#endif
