#include "loadgen/engine/scan.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/client/dial.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/workload/clock.h"

enum { FETCH_VERSION = 11, FETCH_BYTES = 1 << 20, CONNECT_MS = 10000, FIRST_SHARE_MS = 2000 };

/* The timeout of a run that the user has stopped. */
#define STOPPED_PATIENCE (KC_HURRIED_WAIT_MS * LG_MS)
#define ANNOUNCE_AFTER (2 * LG_SECOND)

struct scanner {
	struct lg_scan *scan;
	struct kc_cluster **cluster;
	int32_t leader; /* -1: look it up */
	int64_t share_ms;
	struct kw_arena arena;
	bool located;	       /* position and log_end are set */
	int64_t grace_end;     /* 0: not begun */
	int64_t missing_since; /* 0: the last Metadata response had the partition */
};

/* ---- locating ---- */

static int find_leader(struct scanner *scanner, struct kt_err *err)
{
	const struct lg_scan *scan = scanner->scan;
	struct kc_route route = {KC_LEADER, scan->topic, scan->partition};
	int64_t since = scanner->missing_since;
	int code = KW_ERR_NONE;

	if (!*scanner->cluster &&
	    kc_cluster_new(lg_plan_brokers(scan->plan), LG_CLIENT_ID, &scan->plan->login, scanner->cluster, err))
		return err->code;
	if (scan->patience == 0)
		kc_cluster_skip_silent(*scanner->cluster);
	kc_cluster_locate(*scanner->cluster, route, kc_now_ms() + CONNECT_MS, &scanner->leader, &code, err);
	scanner->missing_since = 0;
	if (code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION)
		scanner->missing_since = since ? since : lg_now();
	return err->code;
}

/* A silent leader gets a share of the time before the partition is looked up again. A slow one gets more next time. */
static const void *ask_leader(struct scanner *scanner, int api, int max_version, const void *body, struct kt_err *err)
{
	struct kc_request request = {.route = {.role = KC_BROKER, .index = scanner->leader},
				     .api = api,
				     .max_version = max_version,
				     .body = body};
	const void *response =
		kc_cluster_call(*scanner->cluster, &request, kc_now_ms() + scanner->share_ms, &scanner->arena, err);

	if (err->code == KT_ETIMEOUT)
		scanner->share_ms = MIN(2 * scanner->share_ms, LG_ADMIN_MS);
	return response;
}

static int list_offset(struct scanner *scanner, int64_t which, int64_t *offset, struct kt_err *err)
{
	struct lg_offset_query query;
	const void *response;
	int code;

	lg_offset_query_init(&query, scanner->scan->topic, scanner->scan->partition, which);
	response = ask_leader(scanner, KW_API_ListOffsets, LG_OFFSET_QUERY_VERSION, &query.request, err);
	return response ? lg_offset_query_result(response, offset, &code, err) : err->code;
}

/* Finds the leader and the bounds of the log. Leaves `located` false while the high watermark may still catch up. */
static int locate(struct scanner *scanner, struct kt_err *err)
{
	struct lg_scan *scan = scanner->scan;
	int64_t end = 0;

	if (find_leader(scanner, err) || list_offset(scanner, KW_EARLIEST_TIMESTAMP, &scan->log_start, err) ||
	    list_offset(scanner, KW_LATEST_TIMESTAMP, &end, err))
		return err->code;
	if (scan->log_start < 0 || scan->log_start > end || end > LG_OFFSET_MAX)
		return kt_fail(err, KT_ECORRUPT, "ListOffsets returned the invalid offset range %lld to %lld",
			       (long long)scan->log_start, (long long)end);
	if (!scanner->grace_end)
		scanner->grace_end = lg_now() + scan->grace;
	if (!scanner->located) {
		scan->cursor.log_end = scan->until > 0 ? MIN(end, scan->until) : end;
		scan->cursor.position = scan->from <= end ? scan->from : 0;
		scanner->located = end >= scan->expected_end || lg_now() >= scanner->grace_end;
	}
	scan->cursor.position = MAX(scan->cursor.position, scan->log_start);
	return 0;
}

/* ---- fetching ---- */

static int fetch(struct scanner *scanner, struct kt_err *err)
{
	struct lg_scan *scan = scanner->scan;
	struct kw_FetchRequest_FetchPartition partition =
		lg_fetch_partition(scan->partition, scan->cursor.position, FETCH_BYTES);
	struct kw_FetchRequest_FetchTopic topic = {.topic = kw_str(scan->topic), .partitions = {&partition, 1}};
	struct kw_FetchRequest request = lg_fetch_request(&topic, 1, FETCH_BYTES);
	const struct kw_FetchResponse_PartitionData *data;
	const struct kw_FetchResponse *response;

	request.isolationLevel = scan->committed ? 1 : 0;
	response = ask_leader(scanner, KW_API_Fetch, FETCH_VERSION, &request, err);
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
		scan->cursor.log_end = MAX(scan->cursor.log_end, MIN(data->highWatermark, LG_OFFSET_MAX));
	return lg_cursor_read(&scan->cursor, data, err);
}

/* ---- the loop ---- */

/* Sends the next request. Returns true unless the scan is stuck. */
static bool advance(struct scanner *scanner, struct kt_err *why)
{
	int64_t before = scanner->scan->cursor.position;
	bool fetching = scanner->located && scanner->leader >= 0, was_located = scanner->located;

	kw_arena_reset(&scanner->arena);
	if (fetching ? fetch(scanner, why) : locate(scanner, why)) {
		scanner->leader = -1;
		return false;
	}
	if (fetching && scanner->scan->cursor.position == before)
		kt_fail(why, KT_ETIMEOUT,
			"the Fetch response has no records, although the end offset has not been reached%s",
			scanner->scan->committed ? "; a transaction may be open" : "");
	return !was_located || scanner->scan->cursor.position > before;
}

static int scan_to_end(struct scanner *scanner, struct kt_err *err)
{
	struct lg_scan *scan = scanner->scan;
	bool stopped = lg_stopped(), announced = false;
	int64_t patience = stopped ? MIN(scan->patience, STOPPED_PATIENCE) : scan->patience, moved = lg_now();

	while (!scanner->located || scan->cursor.position < scan->cursor.log_end) {
		struct kt_err why = {0};

		if (advance(scanner, &why))
			moved = lg_now();
		if (lg_stopped() && !stopped)
			return kt_fail(err, KT_ETIMEOUT, "the verification was stopped");
		/* A broker that has just started may not know all topics yet. */
		if (scanner->missing_since &&
		    (scan->missing ||
		     lg_now() - scanner->missing_since > (int64_t)(scan->plan->verify_timeout * 1e9) / 3)) {
			scan->log_start = scan->cursor.log_end = scan->cursor.position = 0;
			scan->missing = true;
			return 0;
		}
		if (why.code == KT_ENOMEM || (why.code && lg_now() - moved > patience))
			return kt_fail(err, why.code, "%s", why.text);
		if (why.code && !announced && lg_now() - moved > ANNOUNCE_AFTER) {
			fprintf(stderr, "loadgen: cannot read %s-%d (%s); retrying for up to %.0f s\n", scan->topic,
				(int)scan->partition, why.text, (double)patience / 1e9);
			announced = true;
		}
		if (why.code || !scanner->located)
			lg_pause(50 * LG_MS);
	}
	scan->missing = false;
	return 0;
}

int lg_scan(struct lg_scan *scan, struct kc_cluster **cluster, struct kt_err *err)
{
	struct scanner scanner = {.scan = scan, .cluster = cluster, .leader = -1, .share_ms = FIRST_SHARE_MS};
	int rc;

	scan->cursor.position = scan->from;
	kw_arena_init(&scanner.arena, 512 << 20);
	rc = scan_to_end(&scanner, err);
	kw_arena_fini(&scanner.arena);
	return rc;
}
