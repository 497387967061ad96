/* POST /v1/reset: builds the cluster again, as at startup, and puts it behind the same ports.
 *
 * No state can survive by oversight this way. The cluster id, the listeners and the recorder's ids are carried over.
 */
#include "fakebroker/cli/start.h"
#include "fakebroker/rules/scheduler.h"

enum { BLOCKED_MS = 10000 };

/* The listeners' stores and users are shared until one of the two clusters disowns them. */
static void inherit(struct fb_cluster *next, const struct fb_cluster *old)
{
	memcpy(next->id, old->id, sizeof next->id);
	next->server = old->server;
	for (size_t i = 0; i < next->nnodes; i++) {
		struct fb_node *node = &next->nodes[i];

		memcpy(node->listeners, old->nodes[i].listeners, sizeof node->listeners);
		memcpy(node->host, old->nodes[i].host, sizeof node->host);
		node->nlisteners = old->nodes[i].nlisteners;
		node->port = old->nodes[i].port;
	}
}

static void discard(struct fb_cluster *cluster)
{
	for (size_t i = 0; cluster && i < cluster->nnodes; i++)
		cluster->nodes[i].nlisteners = 0;
	fb_dismantle(cluster);
}

static int build(struct fb_broker_process *next, const struct fb_cluster *old, struct kt_err *err)
{
	if (fb_assemble(next, err))
		return err->code;
	inherit(next->cluster, old);
	if (fb_configure(next->cluster, &next->properties, &next->settings, err) ||
	    fb_set_control_url(next->cluster, old->control_url, err))
		return err->code;
	return fb_bring_up(next, err);
}

static int switch_over(struct fb_broker_process *process, struct fb_cluster *next, struct kt_err *err)
{
	struct fb_cluster *old = process->cluster;

	fb_scheduler_stop(old->scheduler);
	fb_server_stop(process->server);
	for (size_t i = 0; i < old->nnodes; i++)
		fb_server_retag(process->server, &old->nodes[i], &next->nodes[i]);
	fb_recorder_keep_whole(process->recorder, false);
	fb_recorder_keep_frames(process->recorder, false);
	fb_recorder_set_reader(process->recorder, FB_NO_READER);
	fb_recorder_clear(process->recorder);
	process->cluster = next;
	fb_control_switch(process->control, next);
	fb_server_restart(process->server, next, err);
	for (size_t i = 0; i < old->nnodes; i++)
		if (old->nodes[i].stopped)
			fb_server_reopen(process->server, &next->nodes[i], err);
	fb_scheduler_start(next->scheduler);
	discard(old);
	return err->code;
}

int fb_reset(void *arg, struct kt_err *err)
{
	struct fb_broker_process *process = arg, next = *process;

	/* Closes no listener, but fails if a hook blocks an event loop, which could not be stopped. */
	if (fb_server_close(process->server, NULL, BLOCKED_MS, NULL))
		return kt_fail(err, KT_ETIMEOUT,
			       "cannot reset the cluster: a record validator or request observer is blocking a "
			       "request; for details, see \"stuckHooks\" in the response to GET /v1/status");
	next.cluster = NULL;
	if (build(&next, process->cluster, err) == 0)
		return switch_over(process, next.cluster, err);
	discard(next.cluster);
	return err->code;
}
