#include "loadgen/engine/cursor.h"

#include <sys/param.h>

#include "lib/client/aborted.h"
#include "lib/wire/control.h"
#include "loadgen/measure/ledger.h"

static int visit_record(void *arg, int32_t index, const struct kw_record *record)
{
	struct lg_cursor *cursor = arg;
	int64_t offset = cursor->batch->baseOffset + record->offsetDelta;

	(void)index;
	if (cursor->batch->attributes & KW_A_CONTROL)
		return kw_control_read_key(record->key, NULL, &cursor->control_type, NULL);
	if (offset < cursor->position) /* as a consumer does */
		return 0;
	int rc = (cursor->is_aborted ? cursor->aborted : cursor->record)(cursor->arg, offset, cursor->batch, record);

	if (rc != LG_CURSOR_FULL)
		cursor->position = offset + 1;
	return rc;
}

/* The header is not to be trusted either: where its two counts differ, the cursor advances by one offset. */
static void skip_damaged(struct lg_cursor *cursor, const struct kw_batch *batch, const char *why)
{
	int64_t end = batch->lastOffsetDelta == (int64_t)batch->count - 1 ? batch->baseOffset + batch->count : 0;

	cursor->position = MAX(cursor->position, batch->baseOffset);
	do
		cursor->damaged(cursor->arg, cursor->position++, why);
	while (cursor->position < MIN(end, cursor->log_end));
}

static int read_batch(struct lg_cursor *cursor, const struct kw_FetchResponse_PartitionData *data,
		      const struct kw_batch *batch, struct kt_err *err)
{
	bool aborted = kc_is_aborted(data, batch);
	enum kw_walk walk;
	int rc = 0;

	if (batch->crc != kw_batch_crc(batch->p, batch->size)) {
		skip_damaged(cursor, batch, "the CRC of the batch is wrong");
		return 0;
	}
	cursor->batch = batch;
	cursor->control_type = -1;
	cursor->is_aborted = aborted;
	if (!aborted || cursor->aborted || (batch->attributes & KW_A_CONTROL))
		rc = kw_batch_walk(batch, NULL, visit_record, cursor, &walk, NULL);
	if (rc == LG_CURSOR_FULL)
		return rc;
	if (rc == KT_ENOMEM || rc == KT_ELIMIT)
		return kt_fail(err, rc,
			       "cannot read a record batch: the batch is too large, or loadgen is out of memory");
	if (rc)
		skip_damaged(cursor, batch, "the records of the batch cannot be decoded");
	cursor->markers += (batch->attributes & KW_A_CONTROL) && batch->baseOffset >= cursor->position;
	if (cursor->control_type == KW_CONTROL_ABORT)
		kc_end_aborted(data, batch);
	cursor->position = MAX(cursor->position, batch->baseOffset + batch->lastOffsetDelta + 1);
	return 0;
}

int lg_cursor_read(struct lg_cursor *cursor, const struct kw_FetchResponse_PartitionData *data, struct kt_err *err)
{
	size_t size = (size_t)MAX(data->records.n, 0);
	struct kw_batch batch;

	for (size_t at = 0; at < size; at += batch.size) {
		int rc = kw_batch_parse(data->records.p + at, size - at, &batch, NULL);

		if (rc == KT_ETRUNC && at > 0)
			break;
		if (rc || batch.magic != 2 || batch.baseOffset < 0 || batch.baseOffset > LG_OFFSET_MAX) {
			skip_damaged(cursor, &(struct kw_batch){0}, "the batch header is malformed");
			break;
		}
		cursor->bytes += (int64_t)batch.size;
		cursor->records += batch.count;
		rc = read_batch(cursor, data, &batch, err);
		if (rc)
			return rc == LG_CURSOR_FULL ? 0 : rc;
	}
	return 0;
}
