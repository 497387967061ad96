#include "loadgen/engine/scan.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/wire/control.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/workload/clock.h"

enum { FETCH_VERSION = 11, FETCH_BYTES = 1 << 20, CONNECT_MS = 10000 };

/* The timeout of a run that the user has stopped. */
#define STOPPED_PATIENCE (2 * LG_SECOND)

struct scanner {
	struct lg_scan *scan;
	struct kc_cluster **cluster;
	struct kc_conn *leader; /* NULL: look it up */
	struct kw_arena arena;
	bool located;	       /* position and log_end are set */
	int64_t grace_end;     /* 0: not begun */
	int64_t missing_since; /* 0: the last Metadata response had the partition */
	const struct kw_batch *batch;
	int control_type;
};

/* ---- locating ---- */

static int find_leader(struct scanner *scanner, struct kt_err *err)
{
	const struct lg_scan *scan = scanner->scan;
	int64_t deadline = kc_now_ms() + CONNECT_MS, since = scanner->missing_since;
	const struct kw_MetadataResponse_MetadataResponseTopic *topic;
	struct kw_MetadataResponse *metadata;
	struct kc_conn *any;

	scanner->missing_since = 0;
	if (!*scanner->cluster && kc_cluster_open(lg_plan_brokers(scan->plan), "kassay-loadgen", &scan->plan->login,
						  deadline, scanner->cluster, err))
		return err->code;
	if (kc_cluster_leader(*scanner->cluster, scan->topic, scan->partition, 0, deadline, &scanner->leader, err) == 0)
		return 0;
	if (kc_cluster_any(*scanner->cluster, deadline, &any, err) ||
	    lg_metadata(any, scan->topic, deadline, &scanner->arena, &metadata, err) || metadata->topics.n != 1)
		return err->code;
	topic = metadata->topics.v;
	if (topic->errorCode == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION ||
	    (topic->errorCode == KW_ERR_NONE && topic->partitions.n <= scan->partition))
		scanner->missing_since = since ? since : lg_now();
	return err->code;
}

/* Finds the leader and the bounds of the log. Leaves `located` false while the high watermark may still catch up. */
static int locate(struct scanner *scanner, struct kt_err *err)
{
	struct lg_scan *scan = scanner->scan;
	int64_t end;
	int code;

	if (find_leader(scanner, err) ||
	    lg_list_offset(scanner->leader, scan->topic, scan->partition, LG_EARLIEST, &scan->log_start, &code, err) ||
	    lg_list_offset(scanner->leader, scan->topic, scan->partition, LG_LATEST, &end, &code, err))
		return err->code;
	if (scan->log_start < 0 || scan->log_start > end || end > LG_OFFSET_MAX)
		return kt_fail(err, KT_ECORRUPT, "ListOffsets returned the range %lld to %lld",
			       (long long)scan->log_start, (long long)end);
	if (!scanner->grace_end)
		scanner->grace_end = lg_now() + scan->grace;
	if (!scanner->located) {
		scan->log_end = end;
		scan->position = scan->from <= end ? scan->from : 0;
		scanner->located = end >= scan->expected_end || lg_now() >= scanner->grace_end;
	}
	scan->position = MAX(scan->position, scan->log_start);
	return 0;
}

/* ---- batches ---- */

static int visit_record(void *arg, int32_t index, const struct kw_record *record)
{
	struct scanner *scanner = arg;
	struct lg_scan *scan = scanner->scan;
	int64_t offset = scanner->batch->baseOffset + record->offsetDelta;

	(void)index;
	if (scanner->batch->attributes & KW_A_CONTROL)
		return kw_control_read_key(record->key, NULL, &scanner->control_type, NULL);
	if (offset < scan->position) /* as a consumer does */
		return 0;
	scan->position = offset + 1;
	return scan->record(scan->arg, offset, scanner->batch, record);
}

/* The aborted transaction that the batch belongs to, or NULL. */
static struct kw_FetchResponse_AbortedTransaction *find_aborted(const struct kw_FetchResponse_PartitionData *data,
								const struct kw_batch *batch)
{
	for (int32_t i = 0; (batch->attributes & KW_A_TRANSACTIONAL) && i < data->abortedTransactions.n; i++) {
		struct kw_FetchResponse_AbortedTransaction *aborted = &data->abortedTransactions.v[i];

		if (aborted->producerId == batch->producerId && aborted->firstOffset <= batch->baseOffset)
			return aborted;
	}
	return NULL;
}

/* The header is not to be trusted either: where its two counts differ, the scan advances by one offset. */
static void skip_damaged(struct lg_scan *scan, const struct kw_batch *batch, const char *why)
{
	int64_t end = batch->lastOffsetDelta == (int64_t)batch->count - 1 ? batch->baseOffset + batch->count : 0;

	scan->position = MAX(scan->position, batch->baseOffset);
	do
		scan->damaged(scan->arg, scan->position++, why);
	while (scan->position < MIN(end, scan->log_end));
}

static int read_batch(struct scanner *scanner, const struct kw_FetchResponse_PartitionData *data,
		      const struct kw_batch *batch, struct kt_err *err)
{
	struct kw_FetchResponse_AbortedTransaction *aborted = find_aborted(data, batch);
	struct lg_scan *scan = scanner->scan;
	enum kw_walk walk;
	int rc = 0;

	if (batch->crc != kw_batch_crc(batch->p, batch->size)) {
		skip_damaged(scan, batch, "the CRC of the batch is wrong");
		return 0;
	}
	scanner->batch = batch;
	scanner->control_type = -1;
	if (!aborted || (batch->attributes & KW_A_CONTROL))
		rc = kw_batch_walk(batch, NULL, visit_record, scanner, &walk, NULL);
	if (rc == KT_ENOMEM || rc == KT_ELIMIT)
		return kt_fail(err, rc, "no memory to read a batch");
	if (rc)
		skip_damaged(scan, batch, "the records of the batch cannot be decoded");
	for (; aborted && scanner->control_type == KW_CONTROL_ABORT; aborted = find_aborted(data, batch))
		aborted->firstOffset = INT64_MAX;
	scan->position = MAX(scan->position, batch->baseOffset + batch->lastOffsetDelta + 1);
	return 0;
}

static int read_batches(struct scanner *scanner, const struct kw_FetchResponse_PartitionData *data, struct kt_err *err)
{
	size_t size = (size_t)MAX(data->records.n, 0);
	struct kw_batch batch;

	for (size_t at = 0; at < size; at += batch.size) {
		int rc = kw_batch_parse(data->records.p + at, size - at, &batch, NULL);

		if (rc == KT_ETRUNC && at > 0)
			break;
		if (rc || batch.magic != 2 || batch.baseOffset < 0 || batch.baseOffset > LG_OFFSET_MAX) {
			skip_damaged(scanner->scan, &(struct kw_batch){0}, "the batch header is malformed");
			break;
		}
		scanner->scan->bytes += (int64_t)batch.size;
		scanner->scan->records += batch.count;
		if (read_batch(scanner, data, &batch, err))
			return err->code;
	}
	return 0;
}

static int fetch(struct scanner *scanner, struct kt_err *err)
{
	struct lg_scan *scan = scanner->scan;
	struct kw_FetchRequest_FetchPartition partition;
	struct kw_FetchRequest_FetchTopic topic = {.topic = kw_str(scan->topic), .partitions = {&partition, 1}};
	struct kw_FetchRequest *request = kw_new(kw_request(KW_API_Fetch), &scanner->arena);
	const struct kw_FetchResponse_PartitionData *data;
	const struct kw_FetchResponse *response;

	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kw_set_defaults(&kw_FetchRequest_FetchPartition_struct, &partition);
	partition.partition = scan->partition;
	partition.fetchOffset = scan->position;
	partition.partitionMaxBytes = request->maxBytes = FETCH_BYTES;
	request->isolationLevel = scan->committed ? 1 : 0;
	request->topics.v = &topic;
	request->topics.n = 1;
	response = lg_call(scanner->leader, KW_API_Fetch, FETCH_VERSION, request, &scanner->arena, err);
	if (!response)
		return err->code;
	if (response->errorCode)
		return lg_rejected("Fetch", response->errorCode, KW_NULL_STR, err);
	if (response->responses.n != 1 || response->responses.v->partitions.n != 1)
		return 0; /* throttled */
	data = response->responses.v->partitions.v;
	if (data->errorCode)
		return lg_rejected("Fetch", data->errorCode, KW_NULL_STR, err);
	if (scan->follow)
		scan->log_end = MAX(scan->log_end, MIN(data->highWatermark, LG_OFFSET_MAX));
	return read_batches(scanner, data, err);
}

/* ---- the loop ---- */

/* Sends the next request. Returns true unless the scan is stuck. */
static bool advance(struct scanner *scanner, struct kt_err *why)
{
	int64_t before = scanner->scan->position;
	bool fetching = scanner->located && scanner->leader, was_located = scanner->located;

	kw_arena_reset(&scanner->arena);
	if (fetching ? fetch(scanner, why) : locate(scanner, why)) {
		kc_cluster_free(*scanner->cluster);
		*scanner->cluster = NULL;
		scanner->leader = NULL;
		return false;
	}
	if (fetching && scanner->scan->position == before)
		kt_fail(why, KT_ETIMEOUT, "Fetch returns no records%s",
			scanner->scan->committed ? "; a transaction may be open" : "");
	return !was_located || scanner->scan->position > before;
}

static int scan_to_end(struct scanner *scanner, struct kt_err *err)
{
	struct lg_scan *scan = scanner->scan;
	bool stopped = lg_stopped();
	int64_t patience = stopped ? MIN(scan->patience, STOPPED_PATIENCE) : scan->patience, moved = lg_now();

	while (!scanner->located || scan->position < scan->log_end) {
		struct kt_err why = {0};

		if (advance(scanner, &why))
			moved = lg_now();
		if (lg_stopped() && !stopped)
			return kt_fail(err, KT_ETIMEOUT, "the verification was stopped");
		/* A broker that has just started may not know all topics yet. */
		if (scanner->missing_since &&
		    (scan->missing ||
		     lg_now() - scanner->missing_since > (int64_t)(scan->plan->verify_timeout * 1e9) / 3)) {
			scan->log_start = scan->log_end = scan->position = 0;
			scan->missing = true;
			return 0;
		}
		if (why.code == KT_ENOMEM || (why.code && lg_now() - moved > patience))
			return kt_fail(err, why.code, "%s", why.text);
		if (why.code || !scanner->located)
			lg_pause(50 * LG_MS);
	}
	scan->missing = false;
	return 0;
}

int lg_scan(struct lg_scan *scan, struct kc_cluster **cluster, struct kt_err *err)
{
	struct scanner scanner = {.scan = scan, .cluster = cluster};
	int rc;

	scan->position = scan->from;
	kw_arena_init(&scanner.arena, 512 << 20);
	rc = scan_to_end(&scanner, err);
	kw_arena_fini(&scanner.arena);
	return rc;
}
