/* Finds batches with a damaged partitionLeaderEpoch, which no CRC covers. Such a batch is out of order between
 * batches that agree with leader-epoch-checkpoint. If the log is in order, the checkpoint is what is wrong. */
#include "lib/logdir/steps.h"

enum { NO_EPOCH = -1 };
/* The last batches may be of an epoch that an outdated checkpoint lacks, but not this many elections later. */
enum { ELECTIONS_MAX = 1 << 16 };

static void report(struct kw_partition *partition, const struct kw_wrong_epoch *it)
{
	const char *offsets = KW_OFFSETS(it->offsets.first, it->offsets.last);

	KW_APPEND(partition->err, partition->wrong_epochs, partition->nwrong_epochs, partition->wrong_epochs_cap, *it);
	kw_report_finding(&partition->report, KW_REMEDY_EPOCH, it->segment->path,
			  "the batch with %s has partitionLeaderEpoch %" PRId32 " instead of %" PRId32, offsets,
			  it->stored, it->expected);
	kw_report_consequence(
		&partition->report, KW_EFFECT_SEEK, it->offsets.first, it->offsets.last,
		"a consumer group whose last commit was for a record at %s can stall or rewind when it resumes",
		offsets);
}

/* Damage rarely hits the same field of many batches in a row, so a run of more than KW_SUSPECTS_MAX is blamed on the
 * checkpoint. */
static void judge_suspects(struct kw_partition *partition, int64_t highest)
{
	struct kw_epoch_check *check = &partition->epoch_check;

	for (size_t i = 0; i < check->nsuspects && check->nsuspects <= KW_SUSPECTS_MAX; i++)
		if (check->suspects[i].stored < check->last_agreed || check->suspects[i].stored > highest)
			report(partition, &check->suspects[i]);
	check->nsuspects = 0;
}

void kw_epochs_follow(struct kw_partition *partition, const struct kw_log_segment *segment,
		      const struct kw_stored *batch)
{
	struct kw_epoch_check *check = &partition->epoch_check;
	const struct kw_epochs *epochs = &partition->epochs;
	int32_t expected;

	while (check->entry + 1 < epochs->n && epochs->v[check->entry + 1].start <= batch->first)
		check->entry++;
	if (partition->is_metadata || batch->magic < 2 || batch->leader_epoch == NO_EPOCH || !epochs->n ||
	    epochs->v[check->entry].start > batch->first)
		return;
	expected = (int32_t)epochs->v[check->entry].epoch;
	if (batch->leader_epoch == expected) {
		judge_suspects(partition, expected);
		check->last_agreed = expected;
	} else if (check->nsuspects++ < KW_SUSPECTS_MAX) {
		check->suspects[check->nsuspects - 1] = (struct kw_wrong_epoch){
			segment, batch->at, {batch->first, batch->last}, batch->leader_epoch, expected};
	}
}

void kw_epochs_finish(struct kw_partition *partition)
{
	const struct kw_epoch_check *check = &partition->epoch_check;
	const struct kw_epochs *epochs = &partition->epochs;
	bool has_next = check->nsuspects && check->entry + 1 < epochs->n;

	/* A later entry bounds the epoch only if it begins where the log ends; its offset may be damaged too. */
	if (has_next && epochs->v[check->entry + 1].start == partition->segments[partition->nsegments - 1].scan.end)
		judge_suspects(partition, epochs->v[check->entry + 1].epoch);
	else
		judge_suspects(partition, (int64_t)check->last_agreed + ELECTIONS_MAX);
}
