#include "conformance/target/crash_watch.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/base/notice.h"
#include "conformance/target/target.h"
#include "lib/client/wait.h"

/* A broker may close some connections at random, but hardly this many new ones in a row. */
enum { PINGS = 4 };
/* After a timeout, a link is opened again this much later. */
enum { REOPEN_MS = 500 };

struct cf_crash_watch {
	const struct cf_target *target;
	atomic_int *stop;
	atomic_int result; /* enum cf_crashed */
	atomic_bool must_end;
	bool has_thread;
	pthread_t thread;
	size_t count;
	struct cf_link *links; /* one for each broker, the tested one first */
	bool *is_watched;      /* for each: it was up when the watch began */
	struct pollfd *fds;    /* theirs, and then the event that wakes the thread */
	int event;
};

/* A proxy may respond to ApiVersions by itself. */
static int ask(struct cf_link *link)
{
	struct kt_err err = {0};
	json_t *response = NULL;

	cf_link_ask(link, "Metadata", CF_LATEST, json_pack("{s:[]}", "topics"), &response, &err);
	json_decref(response);
	if (err.code)
		cf_link_close(link);
	return err.code;
}

/* A name that does not resolve, or a network that is unreachable, says nothing about the broker. */
static bool is_reachable(const struct cf_link *link)
{
	struct kc_conn *conn = NULL;
	bool has_answered =
		kc_connect(link->host, link->port, "", kc_now_ms() + link->timeout, &conn, &(struct kt_err){0}) == 0 ||
		errno == ECONNREFUSED || errno == ECONNRESET;

	kc_free(conn);
	return has_answered;
}

static bool is_cut(int code)
{
	return code == KT_ECLOSED || code == KT_ENET;
}

/* Leaves the link open if the broker serves it. */
static bool is_down(struct cf_link *link, bool was_dropped)
{
	/* A close while no request is under way is no such accident, so one ping decides, before a restart ends. */
	int requests = was_dropped ? 1 : 1 + PINGS;

	if (was_dropped)
		cf_link_close(link);
	for (int i = 0; i < requests; i++)
		if (!is_cut(ask(link)))
			return false;
	return is_reachable(link);
}

static void report(struct cf_crash_watch *watch, const struct cf_link *link)
{
	int running = 0;

	watch->result = link == watch->links ? CF_TESTED_CRASHED : CF_PEER_CRASHED;
	atomic_compare_exchange_strong(watch->stop, &running, CF_STOP_FOR_CRASH);
	fprintf(cf_notice(), "conformance: the broker at %s:%d is down; stopping, because the cluster may be shared\n",
		link->host, link->port);
}

static bool must_end(const void *watch)
{
	return ((const struct cf_crash_watch *)watch)->must_end;
}

static void *run(void *arg)
{
	struct cf_crash_watch *watch = arg;
	struct pollfd *event = &watch->fds[watch->count];
	eventfd_t ignored;
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	kc_cancel_waits_if(must_end, watch);
	for (size_t i = 1; i < watch->count; i++)
		watch->is_watched[i] = !is_cut(ask(&watch->links[i]));
	*event = (struct pollfd){.fd = watch->event, .events = POLLIN};
	while (!watch->must_end && !watch->result) {
		int timeout_ms = -1;

		for (size_t i = 0; i < watch->count; i++) {
			struct kc_conn *conn = watch->links[i].conn;

			watch->fds[i] = (struct pollfd){.fd = conn ? kc_fd(conn) : -1, .events = POLLRDHUP};
			timeout_ms = watch->is_watched[i] && !conn ? REOPEN_MS : timeout_ms;
		}
		poll(watch->fds, watch->count + 1, timeout_ms);
		eventfd_read(watch->event, &ignored);
		for (size_t i = 0; i < watch->count && !watch->must_end && !watch->result; i++)
			if (watch->is_watched[i] &&
			    (event->revents || watch->fds[i].revents || !watch->links[i].conn) &&
			    is_down(&watch->links[i], watch->fds[i].revents != 0) && !watch->must_end)
				report(watch, &watch->links[i]);
	}
	return NULL;
}

static void add_link(struct cf_crash_watch *watch, json_t *broker)
{
	struct cf_link link = cf_target_broker(watch->target);

	if (!broker || (cf_integer(broker, "nodeId", -1) != watch->target->broker_id &&
			cf_node_address(broker, link.host, &link.port, &(struct kt_err){0}) == 0))
		watch->links[watch->count++] = link;
}

struct cf_crash_watch *cf_crash_watch_new(const struct cf_target *target, atomic_int *stop)
{
	json_t *brokers = json_object_get(target->metadata, "brokers");
	size_t most = json_array_size(brokers) + 1;
	struct cf_crash_watch *watch = malloc(sizeof *watch);

	if (!watch)
		return NULL;
	*watch = (struct cf_crash_watch){.target = target,
					 .stop = stop,
					 .links = calloc(most, sizeof *watch->links),
					 .is_watched = calloc(most, sizeof *watch->is_watched),
					 .fds = calloc(most + 1, sizeof *watch->fds),
					 .event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
	if (!watch->links || !watch->is_watched || !watch->fds || watch->event < 0) {
		cf_crash_watch_free(watch);
		return NULL;
	}
	add_link(watch, NULL);
	for (size_t i = 0; i + 1 < most; i++)
		add_link(watch, json_array_get(brokers, i));
	cf_crash_watch_resume(watch);
	return watch;
}

void cf_crash_watch_free(struct cf_crash_watch *watch)
{
	if (!watch)
		return;
	cf_crash_watch_pause(watch);
	if (watch->event >= 0)
		close(watch->event);
	free(watch->links);
	free(watch->is_watched);
	free(watch->fds);
	free(watch);
}

void cf_crash_watch_pause(struct cf_crash_watch *watch)
{
	if (!watch)
		return;
	watch->must_end = true;
	cf_crash_watch_note_close(watch);
	if (watch->has_thread)
		pthread_join(watch->thread, NULL);
	watch->has_thread = false;
	for (size_t i = 0; i < watch->count; i++)
		cf_link_close(&watch->links[i]);
}

void cf_crash_watch_resume(struct cf_crash_watch *watch)
{
	if (!watch || watch->result)
		return;
	watch->must_end = false;
	watch->is_watched[0] = !is_cut(ask(&watch->links[0]));
	watch->has_thread = pthread_create(&watch->thread, NULL, run, watch) == 0;
}

void cf_crash_watch_note_close(struct cf_crash_watch *watch)
{
	if (watch)
		eventfd_write(watch->event, 1);
}

enum cf_crashed cf_crash_watch_result(const struct cf_crash_watch *watch)
{
	return watch ? (enum cf_crashed)watch->result : CF_NONE_CRASHED;
}

void cf_crash_watch_clear_stop(struct cf_crash_watch *watch)
{
	int crashed = CF_STOP_FOR_CRASH;

	if (watch && atomic_compare_exchange_strong(watch->stop, &crashed, 0))
		watch->target->limits->stopped_at = 0;
}
