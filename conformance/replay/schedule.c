#include "conformance/replay/schedule.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

enum { EVENTS_MAX = 4096, BYTES_MAX = 16 << 20, MS_US = 1000 };

struct cf_event {
	struct cf_event *previous, *next;
	uint64_t packet;
	enum cf_event_kind kind;
	struct cf_replay_step *step; /* owned, except by CF_EVENT_BEGIN */
};

static size_t size_of(const struct cf_replay_step *step)
{
	return step->request_frame.n + step->response_frame.n;
}

static void free_step(struct cf_replay_step *step)
{
	cf_message_fini(&step->request);
	cf_message_fini(&step->wanted);
	kw_buf_fini(&step->request_frame);
	kw_buf_fini(&step->response_frame);
	json_decref(step->got);
	free(step);
}

static void run_first(struct cf_schedule *schedule)
{
	struct cf_event *event = schedule->first;

	schedule->first = event->next;
	*(event->next ? &event->next->previous : &schedule->last) = NULL;
	schedule->events--;
	schedule->bytes -= size_of(event->step);
	schedule->run(schedule->arg, event->kind, event->step);
	if (event->kind != CF_EVENT_BEGIN)
		free_step(event->step);
	free(event);
}

static bool insert(struct cf_schedule *schedule, uint64_t packet, enum cf_event_kind kind, struct cf_replay_step *step)
{
	struct cf_event *event = malloc(sizeof *event), *before = schedule->last;

	if (!event)
		return false;
	while (before && before->packet > packet)
		before = before->previous;
	*event = (struct cf_event){before, before ? before->next : schedule->first, packet, kind, step};
	*(before ? &before->next : &schedule->first) = event;
	*(event->next ? &event->next->previous : &schedule->last) = event;
	schedule->events++;
	schedule->bytes += size_of(step);
	return true;
}

static uint64_t *free_at(struct cf_schedule *schedule, uint64_t connection)
{
	return CF_TABLE_GET(&schedule->free_at, uint64_t, "%" PRIu64, connection);
}

static struct cf_replay_step *new_step(const struct cf_exchange *x)
{
	struct cf_replay_step *step = malloc(sizeof *step);
	struct kw_slice response = cf_frame_content(x->response);
	bool has_ended = x->conn->end == KW_TCP_CLOSED || x->conn->end == KW_TCP_RESET;

	if (!step)
		return NULL;
	*step = (struct cf_replay_step){.number = x->number,
					.connection = x->conn->number,
					.api = x->api,
					.version = x->version,
					.time_ms = x->request->end.time_us / MS_US,
					.is_token = x->token,
					.broker_closed = !x->response && has_ended && x->conn->ended_by == !x->client &&
							 !x->was_waiting,
					.has_response = x->response != NULL,
					.response_is_whole = response.p && !x->fault,
					.response_version = x->response_version,
					.missing = x->request->missing,
					.is_cut = x->request->cut};
	kw_put(&step->request_frame, x->request->bytes.p, x->request->bytes.n);
	kw_put(&step->response_frame, response.p, response.n);
	if (!step->request_frame.failed && !step->response_frame.failed)
		return step;
	free_step(step);
	return NULL;
}

bool cf_schedule_add(struct cf_schedule *schedule, const struct cf_exchange *exchange)
{
	uint64_t *free_since = free_at(schedule, exchange->conn->number);
	uint64_t start = MAX(exchange->request->end.packet, *free_since);
	uint64_t end = exchange->response ? MAX(exchange->response->begin.packet, start) : start;
	bool waits = exchange->api == KW_API_Fetch || exchange->api == KW_API_JoinGroup ||
		     exchange->api == KW_API_DeleteTopics;
	struct cf_replay_step *step = new_step(exchange);

	*free_since = end;
	if (!step)
		return false;
	/* Without its beginning, a JoinGroup still runs as a whole. */
	if (exchange->api == KW_API_JoinGroup && start < end && !insert(schedule, start, CF_EVENT_BEGIN, step)) {
		free_step(step);
		return false;
	}
	if (!insert(schedule, waits ? end : start, CF_EVENT_RUN, step)) {
		cf_schedule_finish(schedule);
		free_step(step);
		return false;
	}
	while (schedule->events > EVENTS_MAX || schedule->bytes > BYTES_MAX)
		run_first(schedule);
	return true;
}

bool cf_schedule_close(struct cf_schedule *schedule, uint64_t connection)
{
	struct cf_replay_step *step = calloc(1, sizeof *step);

	if (step && insert(schedule, *free_at(schedule, connection), CF_EVENT_CLOSE, step)) {
		step->connection = connection;
		return true;
	}
	free(step);
	return false;
}

void cf_schedule_finish(struct cf_schedule *schedule)
{
	while (schedule->first)
		run_first(schedule);
	cf_table_fini(&schedule->free_at);
}
