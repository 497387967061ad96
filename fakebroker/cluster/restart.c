/* Stopping and starting one of our nodes while the others serve. */
#include <stdlib.h>

#include "fakebroker/cluster/fetch_sessions.h"
#include "lib/config/defs.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/mutant_hooks.h"
#include "fakebroker/cluster/releases.h"

enum { CLOSE_MS = 2000 };

static const char *role(const struct fb_node *node)
{
	return node->controller ? "controller" : "broker";
}

/* ---- stopping ---- */

/* What the controller does of a broker that wants to go: if it leads anything, others do first. It is registered still,
 * unless somebody unregistered it. */
static void retire(struct fb_cluster *cluster, struct fb_node *node)
{
	struct fb_broker *broker = fb_cluster_broker(cluster, node->id);
	bool leads = fb_broker_leads(cluster, node->id);

	if (node->controller) {
		fb_controller_set_stopped(cluster, true);
		return;
	}
	node->stopped = true;
	if (!broker || !broker->own) {
		fb_broker_leaves(cluster, node->id);
		fb_wrote(cluster);
		return;
	}
	if (leads) {
		broker->inControlledShutdown = true;
		fb_write_controlled_shutdown(cluster, broker);
		fb_broker_leaves(cluster, node->id);
		fb_wrote(cluster);
	}
	broker->own = false;
	broker->fenced = true;
	broker->contact_ns = 0;
	fb_broker_leaves(cluster, node->id);
	fb_write_fencing(cluster, broker);
	fb_wrote(cluster);
}

int fb_node_stop(struct fb_cluster *cluster, struct fb_node *node, bool *held, struct kt_err *err)
{
	bool stopped;

	pthread_rwlock_wrlock(&cluster->lock);
	stopped = node->stopped;
	if (!stopped)
		retire(cluster, node);
	pthread_rwlock_unlock(&cluster->lock);
	if (stopped)
		return kt_fail(err, KT_EUSAGE, "%s %d is already stopped", role(node), node->id);
	if (!node->controller)
		fb_mutant_stopping(cluster, node);
	*held = fb_server_close(cluster->server, node, CLOSE_MS, NULL) < 0;
	if (!node->controller) {
		fb_node_close_observer(cluster, node);
		fb_fetch_sessions_clear(node->fetch_sessions);
	}
	fb_server_poke(cluster->server);   /* fetches that wait elsewhere look at their partitions again */
	fb_log_line(KASSAY_INFO, "%s %d stopped%s", role(node), node->id,
		    *held ? ", but one of its threads is still blocked by a request" : "");
	return 0;
}

/* ---- starting ---- */

int fb_static_check_change(const struct fb_cluster *cluster, const struct fb_static_change *change, struct kt_err *err)
{
	/* No listener reads this config, so it can change. The conformance suite uses it as a secret. */
	bool is_unused = kw_str_is(fb_listener_key(change->name), "ssl.key.password");
	int code = is_unused ? 0 : fb_static_check_restart(change->name, err);

	return code || change->value.n < 0 ? code : fb_cluster_check_static(cluster, change->name, change->value, err);
}

/* All or nothing, unless memory runs out. */
static int change_statics(struct fb_cluster *cluster, int32_t id, const struct fb_static_change *changes, size_t n,
			  struct kt_err *err)
{
	for (size_t i = 0; i < n; i++)
		if (fb_static_check_change(cluster, &changes[i], err) < 0)
			return err->code;
	for (size_t i = 0; i < n; i++) {
		if (changes[i].value.n < 0)
			fb_configs_unset_static(cluster->configs, id, changes[i].name);
		else if (fb_cluster_set_static(cluster, id, changes[i].name, changes[i].value, NULL, err) < 0)
			return err->code;
	}
	return 0;
}

static bool has_validators(const struct fb_static_change *changes, size_t n)
{
	size_t prefix = strlen(FB_VALIDATOR_PREFIX);

	for (size_t i = 0; i < n; i++)
		if (changes[i].name.n >= (int32_t)prefix && memcmp(changes[i].name.s, FB_VALIDATOR_PREFIX, prefix) == 0)
			return true;
	return false;
}

/* As a new incarnation. A refusal is KT_EPEER, and KT_EPLUGIN when the validators that it is to have cannot be had. */
static int readmit(struct fb_cluster *cluster, struct fb_node *node, const struct fb_static_change *changes, size_t n,
		   struct kt_err *err)
{
	const struct kw_uuid former = node->incarnationId;
	struct kt_err why = {0};
	int code = KT_EPLUGIN;

	kw_uuid_random(&node->incarnationId);
	node->stopped = false;
	if (fb_node_join(cluster, node, &why) < 0) {
		node->incarnationId = former;   /* that of the registration, which is ours still */
		code = KT_EPEER;
	} else if ((n == 0 && !node->whyStopped) ||
		   fb_topics_reconfigure(cluster, has_validators(changes, n), &why) == 0) {
		return 0;
	}
	retire(cluster, node);
	return kt_fail(err, why.code == KT_ENOMEM ? KT_ENOMEM : code, "%s", why.text);
}

static int lead_again(struct fb_cluster *cluster, struct fb_node *node, struct kt_err *err)
{
	if (fb_controller_configure(cluster, err) < 0 || fb_release_adopt(cluster, err) < 0)
		return err->code;
	kw_uuid_random(&node->incarnationId);
	fb_controller_set_stopped(cluster, false);
	fb_write_controller(cluster);
	return 0;
}

/* Under the lock: everything but what takes time. */
static int admit(struct fb_cluster *cluster, struct fb_node *node, const struct fb_node_changes *with,
		 struct kt_err *err)
{
	if (!node->stopped)
		return kt_fail(err, KT_EUSAGE, "%s %d is already running", role(node), node->id);
	if (change_statics(cluster, node->id, with->changes, with->n, err) < 0)
		return err->code;
	if (with->release)
		node->release = with->release;
	if (fb_release_check(cluster, node, err) < 0)
		return err->code;
	return node->controller ? lead_again(cluster, node, err) : readmit(cluster, node, with->changes, with->n, err);
}

/* Remembers the outcome. A broker that failed to start is stopped as before, with its new static values. */
static void conclude(struct fb_cluster *cluster, struct fb_node *node, const struct kt_err *why)
{
	pthread_rwlock_wrlock(&cluster->lock);
	if (why->code && !node->stopped)
		retire(cluster, node);
	free(node->whyStopped);
	node->whyStopped = why->code ? strdup(why->text) : NULL;
	pthread_rwlock_unlock(&cluster->lock);
	if (why->code && !node->controller)
		fb_node_close_observer(cluster, node);
}

int fb_node_start(struct fb_cluster *cluster, struct fb_node *node, const struct fb_node_changes *with,
		  struct kt_err *err)
{
	struct kt_err why = {0};

	pthread_rwlock_wrlock(&cluster->lock);
	admit(cluster, node, with, &why);
	pthread_rwlock_unlock(&cluster->lock);
	if (why.code == KT_EUSAGE)
		return kt_fail(err, why.code, "%s", why.text);
	if (!why.code && !node->controller)
		fb_node_observe(cluster, node, &why);
	if (!why.code)
		fb_server_reopen(cluster->server, node, &why);
	conclude(cluster, node, &why);
	if (why.code) {
		fb_log_line(KASSAY_WARN, "%s %d failed to start: %s", role(node), node->id, why.text);
		return kt_fail(err, why.code, "%s", why.text);
	}
	fb_log_line(KASSAY_INFO, "%s %d started", role(node), node->id);
	fb_server_poke(cluster->server);
	return 0;
}
