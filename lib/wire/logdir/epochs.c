/* Finds batches with a damaged partitionLeaderEpoch, which no CRC covers. Such a batch is out of order between
 * neighbours that agree with leader-epoch-checkpoint; if they disagree too, the checkpoint is what is wrong. */
#include "lib/wire/logdir/steps.h"

/* The last batch may be the first of an epoch that an outdated checkpoint lacks, but not this many elections later. */
enum { NO_EPOCH = -1, ELECTIONS_MAX = 1 << 16 };

static void report_suspect(struct kw_partition *partition)
{
	const struct kw_epoch_check *check = &partition->epoch_check;
	const struct kw_stored *batch = &check->suspect;

	check->segment->wrong_epoch = (struct kw_wrong_epoch){true, batch->at, check->expected};
	kw_report_finding(&partition->report, KW_REMEDY_EPOCH, check->segment->path,
			  "the batch with %s has partitionLeaderEpoch %" PRId32 " instead of %" PRId32,
			  KW_OFFSETS(batch->first, batch->last), batch->leader_epoch, check->expected);
	kw_report_consequence(&partition->report, KW_EFFECT_SEEK, batch->first, batch->last,
			      "a consumer group that commits its position after %s can stall or rewind when it resumes",
			      KW_OFFSETS(batch->first, batch->last));
}

void kw_epochs_follow(struct kw_partition *partition, struct kw_log_segment *segment, const struct kw_stored *batch)
{
	struct kw_epoch_check *check = &partition->epoch_check;
	const struct kw_epochs *epochs = &partition->epochs;
	bool agrees;

	while (check->entry + 1 < epochs->n && epochs->v[check->entry + 1].start <= batch->first)
		check->entry++;
	if (partition->is_metadata || batch->magic < 2 || batch->leader_epoch == NO_EPOCH || !epochs->n ||
	    epochs->v[check->entry].start > batch->first)
		return;
	agrees = batch->leader_epoch == epochs->v[check->entry].epoch;
	if (check->segment && agrees &&
	    (check->suspect.leader_epoch > batch->leader_epoch || check->suspect.leader_epoch < check->last_agreed))
		report_suspect(partition);
	check->segment = agrees || check->disagreed ? NULL : segment;
	check->suspect = *batch;
	check->expected = (int32_t)epochs->v[check->entry].epoch;
	check->disagreed = !agrees;
	if (agrees)
		check->last_agreed = batch->leader_epoch;
}

void kw_epochs_finish(struct kw_partition *partition)
{
	const struct kw_epoch_check *check = &partition->epoch_check;

	if (check->segment && (check->suspect.leader_epoch < check->last_agreed ||
			       check->suspect.leader_epoch > (int64_t)check->expected + ELECTIONS_MAX))
		report_suspect(partition);
}
