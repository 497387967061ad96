#include "fakebroker/control/control.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/thread.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <stdlib.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/control/tasks.h"
#include "fakebroker/base/thread.h"
#include "fakebroker/hooks/callers.h"
#include "fakebroker/hooks/profile/profile.h"
#include "fakebroker/net/bind.h"
#include "lib/text/address.h"

/* libevent reads no further than MAX_READ, and answers in HTML then. */
enum { MAX_BODY = 16 * 1024 * 1024, MAX_READ = 2 * MAX_BODY, MAX_VALUES = 500000, TIMEOUT_S = 60 };
/* Intervals: of conditions while somebody waits, and of the search for stuck hooks. */
enum { POLL_MS = 10, SAMPLE_MS = 100 };

/* A POST /v1/wait, or a GET of an empty list with a timeout, that is not answered yet. */
struct waiter {
	struct waiter *next, **prev;
	struct fb_control *control;
	struct event *timer;
	struct fb_task *task;
};

struct fb_control {
	pthread_mutex_t cluster_lock; /* held while the control thread uses tasks.cluster */
	struct fb_recorder *recorder; /* outlives a reset */
	struct fb_resetter resetter;
	struct fb_guard guard;
	bool on_loopback;
	struct event_base *base;
	struct evhttp *http;
	struct event *stop, *sample;
	struct event *recorded;    /* activated when a request was recorded, and every POLL_MS, while somebody waits */
	struct waiter *waiters;
	struct fb_tasks tasks;     /* those that take their time */
	pthread_t thread;
	bool running;
};

/* ---- answers ---- */

static int read_body(struct evhttp_request *http, struct kt_json *doc, struct kt_err *err)
{
	struct evbuffer *in = evhttp_request_get_input_buffer(http);
	size_t n = evbuffer_get_length(in);
	const char *text;

	if (n == 0)
		return 0;
	text = (const char *)evbuffer_pullup(in, -1);
	if (!text)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (kt_json_parse_within(doc, "body", text, n, MAX_VALUES, err) < 0)
		return err->code;
	return fb_paths_check_json(fb_guard_trust(http), doc->root, err);
}

/* All that evhttp knows, so that a wrong one is answered by us. */
static const struct {
	enum evhttp_cmd_type type;
	const char *name;
} methods[] = {
	{EVHTTP_REQ_GET, "GET"}, {EVHTTP_REQ_POST, "POST"}, {EVHTTP_REQ_HEAD, "HEAD"}, {EVHTTP_REQ_PUT, "PUT"},
	{EVHTTP_REQ_DELETE, "DELETE"}, {EVHTTP_REQ_OPTIONS, "OPTIONS"}, {EVHTTP_REQ_TRACE, "TRACE"},
	{EVHTTP_REQ_CONNECT, "CONNECT"}, {EVHTTP_REQ_PATCH, "PATCH"},
};

enum { NMETHODS = sizeof methods / sizeof methods[0] };

static const char *method_of(struct evhttp_request *http)
{
	enum evhttp_cmd_type type = evhttp_request_get_command(http);
	size_t i = 0;

	while (i + 1 < NMETHODS && methods[i].type != type)
		i++;
	return methods[i].name;
}

static void allow_methods(struct evhttp *http)
{
	unsigned all = 0;

	for (size_t i = 0; i < NMETHODS; i++)
		all |= methods[i].type;
	evhttp_set_allowed_methods(http, (ev_uint16_t)all);
}

static int append_text(const char *text, size_t n, void *out)
{
	return evbuffer_add(out, text, n);
}

/* False if there is no text, or no memory for it. */
static bool put_text(struct evbuffer *out, const struct fb_answer *answer)
{
	if (!answer->json)
		return answer->text && evbuffer_add(out, answer->text, strlen(answer->text)) == 0;
	if (json_dump_callback(answer->json, append_text, out, answer->is_compact ? JSON_COMPACT : JSON_INDENT(2)) == 0)
		return evbuffer_add(out, "\n", 1) == 0;
	evbuffer_drain(out, evbuffer_get_length(out));
	return false;
}

static void send_answer(struct evhttp_request *http, struct fb_answer *answer)
{
	struct evbuffer *out = evbuffer_new();
	bool has_text = out && put_text(out, answer);
	struct evkeyvalq *headers = evhttp_request_get_output_headers(http);
	const char *type = answer->json ? "application/json" : "text/plain; version=0.0.4; charset=utf-8";
	char disposition[80];
	bool whole;

	if (has_text)
		evhttp_add_header(headers, "Content-Type", type);
	if (out && answer->bytes.n) {
		evbuffer_add(out, answer->bytes.p, answer->bytes.n);
		evhttp_add_header(headers, "Content-Type", "application/octet-stream");
		snprintf(disposition, sizeof disposition, "attachment; filename=\"%s\"", answer->file);
		evhttp_add_header(headers, "Content-Disposition", disposition);
	}
	if (answer->allow[0])
		evhttp_add_header(headers, "Allow", answer->allow);
	/* A 200 that is neither text nor a file is one for which there was no memory. */
	whole = out && (has_text || answer->file[0] || answer->status != 200);
	evhttp_send_reply(http, whole ? answer->status : 500, NULL, out);
	if (out)
		evbuffer_free(out);
	fb_answer_drop(answer);
}

/* ---- waiting ---- */

static void request_recorded(void *arg)
{
	event_active(((struct fb_control *)arg)->recorded, 0, 0);
}

static void waiter_free(struct waiter *waiter)
{
	struct fb_control *control = waiter->control;

	*waiter->prev = waiter->next;
	if (waiter->next)
		waiter->next->prev = waiter->prev;
	if (!control->waiters) {
		fb_recorder_notify(control->recorder, NULL, NULL);
		event_del(control->recorded);
	}
	fb_answer_drop(&waiter->task->answer);
	fb_task_free(waiter->task);
	event_free(waiter->timer);
	free(waiter);
}

static void end_wait(struct waiter *waiter, bool met)
{
	struct evhttp_request *http = waiter->task->http;
	struct fb_answer answer = waiter->task->answer;

	waiter->task->answer = (struct fb_answer){0};
	evhttp_connection_set_closecb(evhttp_request_get_connection(http), NULL, NULL);
	waiter_free(waiter);
	if (answer.wait)
		fb_answer_waited(&answer, met);
	send_answer(http, &answer);
}

static bool is_met(struct waiter *waiter)
{
	struct fb_control *control = waiter->control;
	struct fb_task *task = waiter->task;
	bool met;

	pthread_mutex_lock(&control->cluster_lock);
	task->ask.cluster = control->tasks.cluster;
	if (task->answer.wait) {
		met = fb_condition_holds(&task->answer.condition, task->ask.cluster);
	} else {
		fb_answer_drop(&task->answer);
		task->answer = (struct fb_answer){.status = 200};
		fb_endpoint(&task->ask, &task->answer);
		met = !task->answer.repeat;
	}
	pthread_mutex_unlock(&control->cluster_lock);
	return met;
}

static void on_recorded(evutil_socket_t fd, short what, void *arg)
{
	struct fb_control *control = arg;
	struct waiter *next;

	(void)fd;
	(void)what;
	for (struct waiter *waiter = control->waiters; waiter; waiter = next) {
		next = waiter->next;
		if (is_met(waiter))
			end_wait(waiter, true);
	}
}

static void on_wait_over(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	end_wait(arg, is_met(arg));
}

/* The client went away: evhttp frees the request itself. */
static void on_waiter_closed(struct evhttp_connection *evcon, void *arg)
{
	(void)evcon;
	waiter_free(arg);
}

/* Takes the task. */
static void start_wait(struct fb_control *control, struct fb_task *task)
{
	struct evhttp_request *http = task->http;
	struct fb_answer *answer = &task->answer;
	struct waiter *waiter = calloc(1, sizeof *waiter);
	struct timeval tv = {(time_t)(answer->timeout_ms / 1000), (suseconds_t)(answer->timeout_ms % 1000 * 1000)};

	if (waiter)
		waiter->timer = evtimer_new(control->base, on_wait_over, waiter);
	if (!waiter || !waiter->timer) {
		free(waiter);
		fb_answer_error(answer, 500, "out of memory");
		send_answer(http, answer);
		fb_task_free(task);
		return;
	}
	waiter->control = control;
	waiter->task = task;
	waiter->next = control->waiters;
	waiter->prev = &control->waiters;
	if (waiter->next)
		waiter->next->prev = &waiter->next;
	control->waiters = waiter;
	evhttp_connection_set_closecb(evhttp_request_get_connection(http), on_waiter_closed, waiter);
	event_add(waiter->timer, &tv);
	fb_recorder_notify(control->recorder, request_recorded, control);
	event_add(control->recorded, &(struct timeval){0, POLL_MS * 1000});
	event_active(control->recorded, 0, 0);
}

/* ---- every request ---- */

/* False: answered already. */
static bool read_ask(struct evhttp_request *http, struct fb_ask *ask, struct fb_answer *answer)
{
	const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(http);
	const char *path = evhttp_uri_get_path(uri), *query = evhttp_uri_get_query(uri);
	struct kt_err err = {0};
	size_t n = 0;

	ask->method = method_of(http);
	ask->path = path ? evhttp_uridecode(path, 0, &n) : NULL;
	if (evbuffer_get_length(evhttp_request_get_input_buffer(http)) > MAX_BODY)
		fb_answer_error(answer, 413, "the request body is larger than %d bytes, the control API's limit",
				MAX_BODY);
	else if (!ask->path)
		fb_answer_error(answer, 400, "the URL path is malformed");
	else if (strlen(ask->path) != n)
		fb_answer_error(answer, 400, "the URL path contains a NUL byte");
	else if (query && evhttp_parse_query_str(query, ask->params) < 0)
		fb_answer_error(answer, 400, "the query string is malformed: NAME=VALUE&... is expected");
	else if (read_body(http, &ask->body, &err) < 0)
		fb_answer_err(answer, &err);
	return !answer->json;
}

static void finish(struct fb_task *task)
{
	struct fb_control *control = (struct fb_control *)((char *)task->owner - offsetof(struct fb_control, tasks));

	if (task->http && (task->answer.wait || task->answer.repeat)) {
		start_wait(control, task);
		return;
	}
	if (!task->http)
		fb_answer_drop(&task->answer);
	else
		send_answer(task->http, &task->answer);
	fb_task_free(task);
}

static void on_request(struct evhttp_request *http, void *arg)
{
	struct fb_control *control = arg;
	struct fb_task *task = fb_task_new(&control->tasks, http);

	if (!task) {
		evhttp_send_reply(http, 500, NULL, NULL);
		return;
	}
	task->ask.resetter = control->resetter;
	if (fb_guard_admits(&control->guard, control->on_loopback, http, &task->answer) &&
	    read_ask(http, &task->ask, &task->answer)) {
		if (fb_endpoint_is_slow(&task->ask)) {
			fb_tasks_put(&control->tasks, task);
			return;
		}
		pthread_mutex_lock(&control->cluster_lock);
		task->ask.cluster = control->tasks.cluster;
		fb_endpoint(&task->ask, &task->answer);
		pthread_mutex_unlock(&control->cluster_lock);
	}
	finish(task);
}

/* ---- the thread ---- */

static void on_stop(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	event_base_loopbreak(arg);
}

static void on_sample(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	fb_hook_calls_sample(fb_now_ns(), NULL, arg);
	fb_profile_expire();
}

static void *run(void *arg)
{
	struct fb_control *control = arg;

	event_base_loop(control->base, EVLOOP_NO_EXIT_ON_EMPTY);
	return NULL;
}

/* By default, evhttp closes a socket before it removes it from the epoll set, when another thread may have reused its
 * number. A bufferevent that owns the socket closes it afterwards. */
static struct bufferevent *new_bufferevent(struct event_base *base, void *arg)
{
	(void)arg;
	return bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
}

static void numeric_host(int fd, char *host, socklen_t size)
{
	struct sockaddr_storage ss;
	socklen_t n = sizeof ss;

	*host = '\0';
	if (getsockname(fd, (struct sockaddr *)&ss, &n) == 0)
		getnameinfo((struct sockaddr *)&ss, n, host, size, NULL, 0, NI_NUMERICHOST);
}

int fb_control_new(struct fb_cluster *cluster, const struct fb_guard *guard, int port, struct fb_control **out,
		   int *bound, struct kt_err *err)
{
	struct fb_control *control = calloc(1, sizeof *control);
	char address[KT_ADDRESS_MAX];
	struct fb_bound sockets;
	int code = 0;

	*out = control;
	if (!control)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	pthread_mutex_init(&control->cluster_lock, NULL);
	control->recorder = cluster->recorder;
	control->guard = *guard;
	evthread_use_pthreads();
	control->base = event_base_new();
	control->http = control->base ? evhttp_new(control->base) : NULL;
	control->stop = control->base ? event_new(control->base, -1, 0, on_stop, control->base) : NULL;
	control->recorded = control->base ? event_new(control->base, -1, EV_PERSIST, on_recorded, control) : NULL;
	control->sample = control->base ? event_new(control->base, -1, EV_PERSIST, on_sample, NULL) : NULL;
	if (!control->sample || !control->http || !control->stop || !control->recorded ||
	    fb_tasks_init(&control->tasks, control->base, finish))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	control->tasks.cluster = cluster;
	event_add(control->sample, &(struct timeval){0, SAMPLE_MS * 1000});
	allow_methods(control->http);
	evhttp_set_max_body_size(control->http, MAX_READ);
	evhttp_set_max_headers_size(control->http, 64 * 1024);
	evhttp_set_timeout(control->http, TIMEOUT_S);
	evhttp_set_bevcb(control->http, new_bufferevent, NULL);
	evhttp_set_gencb(control->http, on_request, control);
	if (fb_bind(guard->host, port, " for the control API", &sockets, err))
		return KT_ENET;
	*bound = sockets.port;
	numeric_host(sockets.fds[0], address, sizeof address);
	for (int i = 0; i < sockets.n; i++) {
		/* Connections inherit it. Otherwise the end of a long response waits for a delayed acknowledgement. */
		setsockopt(sockets.fds[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
		if (evhttp_accept_socket(control->http, sockets.fds[i]) < 0)
			code = kt_fail(err, KT_ENOMEM, "out of memory");
	}
	control->on_loopback = kt_is_loopback(address);
	if (!control->on_loopback && !guard->token)
		fb_log_line(KASSAY_WARN, "the control API listens on %s without a token, so anyone who can reach it "
			    "can control the broker; set --control-token, or set --control-host to a loopback address",
			    address);
	return code;
}

void fb_control_switch(struct fb_control *control, struct fb_cluster *cluster)
{
	pthread_mutex_lock(&control->cluster_lock);
	control->tasks.cluster = cluster;
	pthread_mutex_unlock(&control->cluster_lock);
}

int fb_control_serve(struct fb_control *control, struct fb_resetter resetter, struct kt_err *err)
{
	control->resetter = resetter;
	if (fb_tasks_serve(&control->tasks, err) < 0)
		return err->code;
	if (fb_thread_start(&control->thread, NULL, run, control) != 0)
		return kt_fail(err, KT_ESYS, "cannot start the thread of the control API");
	control->running = true;
	return 0;
}

void fb_control_stop(struct fb_control *control)
{
	if (!control)
		return;
	if (control->running) {
		event_active(control->stop, 0, 0);
		pthread_join(control->thread, NULL);
	}
	while (control->waiters) {
		evhttp_connection_set_closecb(evhttp_request_get_connection(control->waiters->task->http), NULL, NULL);
		waiter_free(control->waiters);
	}
	fb_tasks_fini(&control->tasks);
	if (control->recorded)
		event_free(control->recorded);
	if (control->sample)
		event_free(control->sample);
	if (control->stop)
		event_free(control->stop);
	if (control->http)
		evhttp_free(control->http);
	if (control->base)
		event_base_free(control->base);
	pthread_mutex_destroy(&control->cluster_lock);
	free(control);
}
