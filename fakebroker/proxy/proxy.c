/* The life of the proxy, and its part of the control API. */
#include <stdlib.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/proxy/brokers.h"
#include "fakebroker/proxy/dial.h"
#include "fakebroker/proxy/retries.h"
#include "fakebroker/proxy/topics.h"

static int check_bootstrap(const char *list, struct kt_err *err)
{
	struct kt_err why = {0};
	char host[KT_HOST_MAX];
	int port;

	for (; list; list = kc_next_address(list))
		if (kc_parse_address(list, host, sizeof host, &port, &why))
			return kt_fail(err, why.code, "--upstream: %s", why.text);
	return 0;
}

int fb_proxy_attach(struct fb_cluster *cluster, const struct fb_proxy_opts *opts, struct kt_err *err)
{
	struct fb_proxy *proxy = cluster->proxy = calloc(1, sizeof *proxy);

	if (!proxy)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	proxy->cluster = cluster;
	proxy->opts = *opts;
	proxy->nupstreams = 1;
	pthread_mutex_init(&proxy->lock, NULL);
	for (size_t i = 0; i < FB_MAX_NODES; i++) {
		struct fb_node *node = &cluster->nodes[i];

		proxy->upstreams[i] = (struct fb_upstream){.proxy = proxy, .node = node, .listed = true};
		node->id = FB_BOOTSTRAP_ID;
		node->vacant = node->stopped = i > 0;
		node->nlisteners = node->vacant ? 0 : 1;
	}
	if (check_bootstrap(opts->bootstrap, err) ||
	    (opts->command_config && kc_login_load(&proxy->login, opts->command_config, err)))
		return err->code;
	return kc_login_check(&proxy->login, err);
}

void fb_proxy_stop(struct fb_proxy *proxy)
{
	if (proxy)
		fb_dials_join(proxy);
}

void fb_proxy_free(struct fb_proxy *proxy)
{
	if (!proxy)
		return;
	for (size_t i = 1; i < FB_MAX_NODES; i++)
		proxy->cluster->nodes[i].nlisteners = 0; /* the bootstrap node owns their stores */
	kc_login_fini(&proxy->login);
	fb_senders_free(proxy->senders);
	pthread_mutex_destroy(&proxy->lock);
	free(proxy);
}

bool fb_proxy_has_credentials(const struct fb_proxy *proxy)
{
	return proxy->login.sasl || proxy->login.identity;
}

/* ---- discovery ---- */

/* Leaves *metadata NULL if the broker closes the connection, as it does if clients must authenticate themselves. */
static int fetch_metadata(struct fb_proxy *proxy, struct kw_arena *arena, void **metadata, struct kt_err *err)
{
	const struct kw_MetadataRequest no_topics = {.allowAutoTopicCreation = true};
	int64_t deadline = kc_now_ms() + proxy->opts.timeout_ms;
	char host[KT_HOST_MAX];
	struct kc_conn *conn;
	int port, rc;

	if (fb_upstream_candidate(proxy->upstreams, proxy->upstreams->preferred, host, &port, err) ||
	    kc_connect(host, port, FB_PROXY_CLIENT_ID, deadline, &conn, err))
		return err->code;
	kc_use_login(conn, &proxy->login);
	rc = kc_negotiate(conn, deadline, err);
	if (rc == 0 && kc_version(conn, KW_API_Metadata, -1) < 0)
		rc = kt_fail(err, KT_EPEER,
			     "port %d of %s does not support Metadata requests; --upstream must be a "
			     "broker listener, not a controller listener",
			     port, host);
	if (rc == 0) {
		rc = kc_call(conn, KW_API_Metadata, kc_version(conn, KW_API_Metadata, -1), &no_topics, deadline, arena,
			     metadata, err);
		if (rc && !proxy->login.sasl && kc_fate(conn) != KC_OPEN) {
			fb_log_line(KASSAY_INFO,
				    "the upstream cluster requires SASL; clients must authenticate with their own "
				    "credentials, which the proxy forwards");
			proxy->clients_need_sasl = true;
			*metadata = NULL;
			rc = 0;
		}
	}
	kc_free(conn);
	return rc;
}

/* A listener with SASL keeps the client's exchange to itself, so none could pass through. */
static int check_passthrough(const struct fb_node *node, struct kt_err *err)
{
	for (size_t i = 0; i < node->nlisteners; i++)
		if (fb_auth_has_sasl(&node->listeners[i]))
			return kt_fail(
				err, KT_EUSAGE,
				"the upstream cluster requires SASL: put credentials in the --command-config file, or "
				"disable SASL on the proxy's listener %s to forward the clients' own credentials",
				node->listeners[i].name);
	return 0;
}

int fb_proxy_discover(struct fb_proxy *proxy, struct kt_err *err)
{
	struct fb_upstream *bootstrap = proxy->upstreams;
	void *metadata = NULL;
	struct kw_arena arena;
	struct kt_err why;
	int rc;

	kw_arena_init(&arena, 0);
	do {
		kt_err_init(&why);
		rc = fetch_metadata(proxy, &arena, &metadata, &why);
	} while (rc && ++bootstrap->preferred < fb_upstream_candidates(bootstrap));
	if (rc)
		rc = kt_fail(err, KT_ECLOSED, "--upstream: %s%s", why.text,
			     bootstrap->preferred > 1 ? "; the other bootstrap servers failed too" : "");
	else if (metadata)
		rc = fb_brokers_learn_all(proxy, metadata, &arena, err);
	else
		rc = check_passthrough(bootstrap->node, err);
	if (rc == 0 && proxy->opts.audit && !fb_topics_have_validators(proxy->cluster, &arena))
		fb_log_line(KASSAY_WARN,
			    "--audit has no effect until record.validator.classes is set, because there is no record "
			    "validator to run");
	proxy->started = true;
	kw_arena_fini(&arena);
	return rc;
}

/* ---- control API ---- */

void fb_proxy_choose_observer(struct fb_proxy *proxy, const json_t *choice)
{
	struct fb_cluster *cluster = proxy->cluster;

	pthread_rwlock_wrlock(&cluster->lock);
	json_decref(cluster->observer_choice);
	cluster->observer_choice = json_deep_copy(choice);
	pthread_rwlock_unlock(&cluster->lock);
}

static json_t *node_json(const struct fb_upstream *upstream)
{
	const struct fb_node *node = upstream->node;
	bool bootstrap = node->id == FB_BOOTSTRAP_ID;

	return json_pack("{s:i, s:s, s:s, s:i, s:s, s:b, s:I}", "id", node->id, "role",
			 bootstrap ? "bootstrap" : "broker", "host", node->host, "port", node->port, "upstream",
			 bootstrap ? upstream->proxy->opts.bootstrap : upstream->address, "running",
			 upstream->listed && !upstream->failing, "requests", (json_int_t)node->requests);
}

void fb_proxy_amend_status(struct fb_proxy *proxy, json_t *status)
{
	static const char *const local[] = {"release",	     "clusterId", "metadataVersion", "metadataVersionName",
					    "features",	     "lax",	  "mutants",	     "clock",
					    "registrations", "topics",	  "logMemory",	     "events"};
	json_t *nodes = json_array();

	for (size_t i = 0; i < sizeof local / sizeof *local; i++)
		json_object_del(status, local[i]);
	pthread_mutex_lock(&proxy->lock);
	for (size_t i = 0; i < proxy->nupstreams; i++)
		json_array_append_new(nodes, node_json(&proxy->upstreams[i]));
	json_object_set_new(status, "rejections", fb_rejections_json(&proxy->rejections));
	pthread_mutex_unlock(&proxy->lock);
	json_object_set_new(status, "nodes", nodes);
	json_object_set_new(status, "upstream", json_string(proxy->opts.bootstrap));
	json_object_set_new(status, "audit", json_boolean(proxy->opts.audit));
}
