/* Stopping and starting nodes: POST /v1/nodes/ID/stop, and /v1/nodes/ID/start with static values to change. And their
 * addresses: /v1/advertised-listeners. */
#include <stdlib.h>

#include "fakebroker/cluster/advertised.h"
#include "fakebroker/control/endpoints.h"
#include "fakebroker/control/mutant_restart.h"
#include "fakebroker/rules/events.h"
#include "fakebroker/rules/scheduler.h"

enum { CONFLICT = 409 };

static void answer_node(struct fb_cluster *cluster, const struct fb_node *node, bool held, struct fb_answer *answer)
{
	answer->json = fb_node_json(cluster, node);
	if (held)
		json_object_set_new(answer->json, "held", json_true());
}

/* X(of fb_node_start() and fb_node_stop(), what a program reads): input that is right, but cannot be followed now */
#define CONFLICTS(X)                                                            \
	X(KT_EPEER, "refused")     /* the controller refuses the registration */ \
	X(KT_EUSAGE, "state")      /* it runs, or is stopped, already */        \
	X(KT_ETIMEOUT, "held")     /* a request holds up a thread */            \
	X(KT_EPLUGIN, "failed")    /* what it is configured with cannot be had */ \
	X(KT_EVERSION, "failed")   /* its release rejects a config or level */  \
	X(KT_ENET, "failed")                                                    \
	X(KT_ESYS, "failed")

static void refuse(struct fb_answer *answer, const struct kt_err *err)
{
	static const struct {
		int code;
		const char *text;
	} conflicts[] = {
#define X(code, text) {code, text},
		CONFLICTS(X)
#undef X
	};

	for (size_t i = 0; i < sizeof conflicts / sizeof conflicts[0]; i++) {
		if (conflicts[i].code != err->code)
			continue;
		fb_answer_error(answer, CONFLICT, "%s", err->text);
		json_object_set_new(answer->json, "code", json_string(conflicts[i].text));
		return;
	}
	fb_answer_err(answer, err);
}

static void stop(const struct fb_ask *ask, struct fb_node *node, struct fb_answer *answer)
{
	struct kt_err err = {0};
	bool held = false;

	if (ask->body.root)
		fb_answer_error(answer, 400, "%s does not accept a request body", ask->path);
	else if (fb_node_stop(ask->cluster, node, &held, &err) < 0)
		refuse(answer, &err);
	else
		answer_node(ask->cluster, node, held, answer);
}

static void start(const struct fb_ask *ask, struct fb_node *node, struct fb_answer *answer)
{
	struct fb_node_changes with = {0};
	struct kt_err err = {0};
	struct kt_obj obj;

	if (ask->body.root) {
		kt_obj_root(&obj, &ask->body, &err);
		fb_node_changes_read(&obj, &with);
		kt_obj_done(&obj);
	}
	if (!err.code) {
		if (!node->controller)
			fb_mutant_restart(ask->cluster);
		fb_node_start(ask->cluster, node, &with, &err);
	}
	if (err.code)
		refuse(answer, &err);
	else
		answer_node(ask->cluster, node, false, answer);
	free(with.changes);
}

bool fb_is_node_path(const char *rest)
{
	const char *slash = strchr(rest, '/');

	return slash && (strcmp(slash, "/stop") == 0 || strcmp(slash, "/start") == 0);
}

void fb_post_node(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	const char *slash = strchr(rest, '/');
	struct fb_node *node = NULL;
	char digits[12] = "";
	int64_t id;

	if (slash && slash - rest < (ptrdiff_t)sizeof digits)
		snprintf(digits, sizeof digits, "%.*s", (int)(slash - rest), rest);
	if (fb_parse_digits(digits, 0, INT32_MAX, &id, NULL) == 0)
		node = fb_cluster_node(ask->cluster, (int32_t)id);
	fb_scheduler_pause(ask->cluster->scheduler);
	if (!fb_is_node_path(rest)) {
		fb_answer_error(answer, 404,
				"the control API has no path %s; /v1/nodes/ID/stop or /v1/nodes/ID/start is expected",
				ask->path);
	} else if (!node) {
		fb_answer_error(answer, 404, "there is no node \"%.*s\"", (int)(slash - rest), rest);
	} else if (strcmp(slash, "/stop") == 0) {
		stop(ask, node, answer);
	} else {
		start(ask, node, answer);
	}
	fb_scheduler_resume(ask->cluster->scheduler);
}

void fb_get_advertised(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	pthread_rwlock_rdlock(&ask->cluster->lock);
	answer->json = fb_listeners_json(ask->cluster);
	pthread_rwlock_unlock(&ask->cluster->lock);
}

void fb_put_advertised(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	const char *value = "";
	int node = FB_ALL_NODES;
	struct kt_err err = {0};
	struct kt_obj obj;

	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	kt_obj_need(&obj, "value", NULL);
	kt_obj_str(&obj, "value", &value);
	kt_obj_int(&obj, "node", 0, INT32_MAX, &node);
	if (kt_obj_done(&obj) || fb_advertise(ask->cluster, node, value, &err))
		fb_answer_err(answer, &err);
	else
		fb_get_advertised(ask, rest, answer);
}
