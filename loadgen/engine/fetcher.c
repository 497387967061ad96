#include "loadgen/engine/fetcher.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/workload/clock.h"

enum { VERSION_MIN = 4, VERSION_MAX = 11, WAIT_MS = 100, PARTITION_BYTES = 1 << 20, RESPONSE_BYTES = 8 << 20 };
/* Connections beyond this many are read whenever the wait ends. */
enum { WATCHED_MAX = 1024 };

#define RESPONSE_TIMEOUT (10 * LG_SECOND)
#define BACKOFF (50 * LG_MS)

struct lg_fetcher *lg_fetcher_new(const struct lg_plan *plan, const char *topic, int32_t npartitions,
				  lg_fetched_fn *fetched, void *arg)
{
	struct lg_fetcher *fetcher = calloc(1, sizeof *fetcher);

	if (!fetcher)
		return NULL;
	fetcher->fetched = fetched;
	fetcher->arg = arg;
	kw_arena_init(&fetcher->arena, 512 << 20);
	fetcher->partitions = calloc((size_t)npartitions, sizeof *fetcher->partitions);
	if (lg_routes_init(&fetcher->routes, lg_plan_brokers(plan), &plan->login, topic, npartitions, KW_API_Fetch,
			   VERSION_MIN, VERSION_MAX, NULL) ||
	    !fetcher->partitions) {
		lg_fetcher_free(fetcher);
		return NULL;
	}
	for (int32_t p = 0; p < npartitions; p++)
		fetcher->partitions[p].lane = -1;
	return fetcher;
}

void lg_fetcher_free(struct lg_fetcher *fetcher)
{
	if (!fetcher)
		return;
	lg_routes_fini(&fetcher->routes);
	kw_arena_fini(&fetcher->arena);
	kw_buf_fini(&fetcher->out);
	free(fetcher->partitions);
	free(fetcher);
}

static void end_request(struct lg_fetcher *fetcher, int lane, const struct kt_err *err)
{
	fetcher->slots[lane].sent = 0;
	for (int32_t p = 0; p < fetcher->routes.npartitions; p++)
		if (fetcher->partitions[p].lane == lane)
			fetcher->partitions[p].lane = -1;
	if (!err->code)
		return;
	fetcher->trouble = *err;
	lg_lane_close(&fetcher->routes, &fetcher->routes.lanes[lane]);
}

static bool is_due(const struct lg_fetched *partition)
{
	return partition->active && partition->lane < 0;
}

static int send_request(struct lg_fetcher *fetcher, int index, struct kt_err *err)
{
	struct lg_routes *routes = &fetcher->routes;
	struct lg_lane *lane = &routes->lanes[index];
	struct kw_FetchRequest_FetchTopic topic = {.topic = kw_str(routes->topic)};
	struct kw_FetchRequest request = lg_fetch_request(&topic, 1, RESPONSE_BYTES);

	kw_arena_reset(&fetcher->arena);
	topic.partitions.v = kw_new_array(&kw_FetchRequest_FetchPartition_struct, routes->npartitions, &fetcher->arena);
	if (!topic.partitions.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	fetcher->first = (fetcher->first + 1) % routes->npartitions;
	for (int32_t i = 0; i < routes->npartitions; i++) {
		int32_t p = (fetcher->first + i) % routes->npartitions;
		struct lg_fetched *partition = &fetcher->partitions[p];

		if (routes->leaders[p] != index || !is_due(partition))
			continue;
		partition->lane = index;
		partition->asked = partition->cursor.position;
		topic.partitions.v[topic.partitions.n++] = lg_fetch_partition(
			p, partition->asked, partition->max_bytes ? partition->max_bytes : PARTITION_BYTES);
	}
	request.maxWaitMs = WAIT_MS;
	request.minBytes = 1;
	request.isolationLevel = 1;
	fetcher->slots[index].sent = lg_now();
	kw_buf_clear(&fetcher->out);
	if (kc_encode(lane->conn, KW_API_Fetch, lane->version, &request, &fetcher->out,
		      &fetcher->slots[index].correlation, err))
		return err->code;
	return kc_write(lane->conn, fetcher->out.p, fetcher->out.n, kc_now_ms() + LG_ADMIN_MS, err);
}

static void send_requests(struct lg_fetcher *fetcher)
{
	struct lg_routes *routes = &fetcher->routes;

	for (int32_t p = 0; p < routes->npartitions; p++) {
		struct lg_lane *lane;
		struct kt_err err;

		if (!is_due(&fetcher->partitions[p]))
			continue;
		kt_err_init(&err);
		lane = lg_routes_lane(routes, p, &err);
		if (lane) {
			int index = (int)(lane - routes->lanes);

			if (!fetcher->slots[index].sent && lg_now() >= fetcher->slots[index].retry_at &&
			    lg_lane_ready(routes, lane, 0, &err) && send_request(fetcher, index, &err))
				end_request(fetcher, index, &err);
		}
		if (err.code)
			fetcher->trouble = err;
	}
}

static void note_error(struct lg_fetcher *fetcher, int lane, int code)
{
	kt_err_init(&fetcher->trouble);
	lg_rejected("Fetch", code, KW_NULL_STR, &fetcher->trouble);
	fetcher->routes.stale = true;
	fetcher->slots[lane].retry_at = lg_now() + BACKOFF;
}

/* A partition that was moved or deactivated since the request is left out. */
static int read_partition(struct lg_fetcher *fetcher, int lane, const struct kw_FetchResponse_PartitionData *data,
			  struct kt_err *err)
{
	struct lg_fetched *partition;

	if (data->partitionIndex < 0 || data->partitionIndex >= fetcher->routes.npartitions)
		return 0;
	partition = &fetcher->partitions[data->partitionIndex];
	if (!partition->active || partition->lane != lane || partition->asked != partition->cursor.position)
		return 0;
	partition->cursor.log_end = MIN(data->highWatermark, LG_OFFSET_MAX);
	if (data->errorCode)
		note_error(fetcher, lane, data->errorCode);
	else if (lg_cursor_read(&partition->cursor, data, err))
		return err->code;
	fetcher->fetched(fetcher->arg, data->partitionIndex, data);
	return 0;
}

static int read_response(void *arg, struct lg_lane *lane, const uint8_t *p, size_t n, struct kt_err *err)
{
	struct lg_fetcher *fetcher = arg;
	int index = (int)(lane - fetcher->routes.lanes);
	const struct kw_FetchResponse *response;
	int32_t correlation;
	void *decoded;

	kw_arena_reset(&fetcher->arena);
	if (kc_decode(KW_API_Fetch, lane->version, p, n, &fetcher->arena, &correlation, &decoded, err))
		return err->code;
	if (!fetcher->slots[index].sent || correlation != fetcher->slots[index].correlation)
		return kt_fail(err, KT_ECORRUPT, "a Fetch response has the unexpected correlation id %d",
			       (int)correlation);
	response = decoded;
	fetcher->throttled += response->throttleTimeMs > 0;
	if (response->errorCode)
		note_error(fetcher, index, response->errorCode);
	for (int32_t t = 0; t < response->responses.n; t++)
		for (int32_t i = 0; i < response->responses.v[t].partitions.n; i++)
			if (read_partition(fetcher, index, &response->responses.v[t].partitions.v[i], err))
				return err->code;
	end_request(fetcher, index, err);
	return 0;
}

/* Unlike a Produce request, a Fetch can safely be repeated on the new leader. */
static bool should_abandon(struct lg_fetcher *fetcher, int index)
{
	struct lg_routes *routes = &fetcher->routes;
	int64_t sent = fetcher->slots[index].sent;
	enum lg_lane_state state = lg_lane_watch(routes, &routes->lanes[index], sent ? sent + WAIT_MS * LG_MS : 0);

	if (state == LG_LANE_RESPONSIVE)
		return false;
	for (int32_t p = 0; p < routes->npartitions; p++)
		if (fetcher->partitions[p].lane == index && routes->leaders[p] != index)
			return true;
	return state == LG_LANE_DEAD || lg_now() - sent >= RESPONSE_TIMEOUT;
}

static void read_responses(struct lg_fetcher *fetcher)
{
	for (int i = 0; i < fetcher->routes.nlanes; i++) {
		struct lg_lane *lane = &fetcher->routes.lanes[i];
		struct kt_err err = {0};

		if (!fetcher->slots[i].sent)
			continue;
		if (lg_lane_read(lane, read_response, fetcher, &err) == 0) {
			if (!should_abandon(fetcher, i))
				continue;
			kt_err_init(&err);
			kt_fail(&err, KT_ETIMEOUT, "broker %d did not respond to Fetch in time", (int)lane->node);
		}
		end_request(fetcher, i, &err);
	}
}

void lg_fetchers_poll(struct lg_fetcher *const *fetchers, size_t n, int64_t until)
{
	struct pollfd fds[WATCHED_MAX];
	nfds_t watched = 0;

	for (size_t f = 0; f < n; f++) {
		const struct lg_routes *routes = &fetchers[f]->routes;

		send_requests(fetchers[f]);
		for (int i = 0; i < routes->nlanes && watched < WATCHED_MAX; i++)
			if (fetchers[f]->slots[i].sent)
				fds[watched++] = (struct pollfd){.fd = kc_fd(routes->lanes[i].conn), .events = POLLIN};
	}
	poll(fds, watched, (int)MAX((until - lg_now() + LG_MS - 1) / LG_MS, 0));
	for (size_t f = 0; f < n; f++)
		read_responses(fetchers[f]);
}
