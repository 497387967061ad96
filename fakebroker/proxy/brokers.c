#include "fakebroker/proxy/brokers.h"

#include <stdlib.h>

#include "fakebroker/cluster/advertised.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/net/bind.h"

/* At startup, a busy port for the first listener is an error. Otherwise any port is better than none. */
static int open_port(struct fb_proxy *proxy, struct fb_node *node, int port, int *bound, struct kt_err *err)
{
	struct fb_server *server = proxy->cluster->server;
	struct kt_err why = {0};

	if (port > UINT16_MAX)
		kt_fail(&why, KT_ERANGE, "--port %d is too high: this broker's port would exceed 65535",
			proxy->opts.port);
	else if (fb_server_listen(server, proxy->opts.host, port, node, bound, &why) == 0)
		return 0;
	if ((!proxy->started && node->nlisteners == 0) || port == 0)
		return kt_fail(err, why.code, "broker %d: %s", node->id, why.text);
	fb_log_line(KASSAY_WARN, "broker %d: %s; the proxy uses a free port for this broker instead", node->id,
		    why.text);
	return fb_server_listen(server, proxy->opts.host, 0, node, bound, err);
}

/* The listeners share the bootstrap node's stores and users. After a failure, the next call opens the remaining ones.
 */
static int open_listeners(struct fb_proxy *proxy, struct fb_node *node, struct kt_err *err)
{
	const struct fb_node *bootstrap = &proxy->cluster->nodes[0];

	for (; node->nlisteners < bootstrap->nlisteners; node->nlisteners++) {
		struct fb_auth *listener = &node->listeners[node->nlisteners];

		*listener = bootstrap->listeners[node->nlisteners];
		fb_advertised_shift(&listener->advertised, (int)(node - bootstrap));
		if (open_port(proxy, node, proxy->opts.port ? listener->port + (int)(node - bootstrap) : 0,
			      &listener->port, err))
			return err->code;
	}
	memcpy(node->host, bootstrap->host, sizeof node->host);
	node->port = node->listeners[0].port;
	return 0;
}

static struct fb_upstream *add_broker(struct fb_proxy *proxy, int32_t id, struct kt_err *err)
{
	struct fb_cluster *cluster = proxy->cluster;
	struct fb_node *node = &cluster->nodes[proxy->nupstreams];
	struct kt_err why = {0};

	if (proxy->nupstreams == FB_MAX_NODES) {
		kt_fail(err, KT_ELIMIT,
			"cannot forward to broker %d: the proxy has already seen %d different broker ids, which is "
			"its limit",
			id, FB_MAX_NODES - 1);
		return NULL;
	}
	pthread_rwlock_wrlock(&cluster->lock);
	node->id = id;
	node->vacant = node->stopped = open_listeners(proxy, node, err) != 0;
	pthread_rwlock_unlock(&cluster->lock);
	if (node->vacant)
		return NULL;
	if (fb_node_observe(cluster, node, &why))
		fb_log_line(KASSAY_ERROR, "cannot set up the observers for broker %d: %s", id, why.text);
	return &proxy->upstreams[proxy->nupstreams++];
}

const struct fb_node *fb_brokers_learn(struct fb_proxy *proxy, int32_t id, struct kw_str host, int port,
				       struct kt_err *err)
{
	char name[KT_HOST_MAX], address[KT_ADDRESS_MAX];
	struct fb_upstream *upstream = NULL;

	if (id < 0 || port <= 0)
		return NULL;
	snprintf(name, sizeof name, "%.*s", host.n, host.s);
	kt_address(address, sizeof address, name, port);
	pthread_mutex_lock(&proxy->lock);
	for (size_t i = 1; i < proxy->nupstreams && !upstream; i++)
		if (proxy->upstreams[i].node->id == id)
			upstream = &proxy->upstreams[i];
	if (!upstream)
		upstream = add_broker(proxy, id, err);
	if (upstream && strcmp(upstream->address, address) != 0) {
		memcpy(upstream->address, address, sizeof address);
		fb_log_line(KASSAY_INFO, "proxy port %d forwards to broker %d at %s", upstream->node->port, id,
			    address);
	}
	pthread_mutex_unlock(&proxy->lock);
	return upstream ? upstream->node : NULL;
}

static void mark_listed(struct fb_proxy *proxy, const struct kw_MetadataResponse *metadata)
{
	pthread_mutex_lock(&proxy->lock);
	for (size_t i = 1; i < proxy->nupstreams; i++) {
		struct fb_upstream *upstream = &proxy->upstreams[i];

		upstream->listed = false;
		for (int32_t k = 0; k < metadata->brokers.n; k++)
			upstream->listed |= metadata->brokers.v[k].nodeId == upstream->node->id;
	}
	pthread_mutex_unlock(&proxy->lock);
}

static int by_id(const void *a, const void *b)
{
	const struct kw_MetadataResponse_MetadataResponseBroker *x = a, *y = b;

	return (x->nodeId > y->nodeId) - (x->nodeId < y->nodeId);
}

/* In id order, so that a restarted proxy assigns the same ports. */
int fb_brokers_learn_all(struct fb_proxy *proxy, const struct kw_MetadataResponse *metadata, struct kw_arena *arena,
			 struct kt_err *err)
{
	struct kw_MetadataResponse_MetadataResponseBroker *sorted;
	size_t n = (size_t)metadata->brokers.n;

	if (n == 0)
		return 0;
	sorted = kw_alloc(arena, n * sizeof *sorted);
	if (!sorted)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	qsort(memcpy(sorted, metadata->brokers.v, n * sizeof *sorted), n, sizeof *sorted, by_id);
	for (size_t i = 0; i < n && !err->code; i++)
		fb_brokers_learn(proxy, sorted[i].nodeId, sorted[i].host, sorted[i].port, err);
	mark_listed(proxy, metadata);
	return err->code;
}

/* ---- candidates ---- */

static bool is_bootstrap(const struct fb_upstream *upstream)
{
	return upstream == upstream->proxy->upstreams;
}

unsigned fb_upstream_candidates(struct fb_upstream *upstream)
{
	struct fb_proxy *proxy = upstream->proxy;
	unsigned n;

	if (!is_bootstrap(upstream))
		return 1;
	pthread_mutex_lock(&proxy->lock);
	n = (unsigned)proxy->nupstreams;
	pthread_mutex_unlock(&proxy->lock);
	for (const char *rest = kc_next_address(proxy->opts.bootstrap); rest; rest = kc_next_address(rest))
		n++;
	return n;
}

/* Forwarding to one of our own ports would open connections without end. */
static bool is_own_address(const struct fb_proxy *proxy, const char *host, int port)
{
	const char *bound = fb_is_localhost(proxy->opts.host) ? "127.0.0.1" : proxy->opts.host;
	bool wildcard = strspn(bound, "0.:") == strlen(bound);
	bool both_ipv4 = strncmp(host, "127.", 4) == 0 && strncmp(bound, "127.", 4) == 0;
	bool own_host = strcmp(host, bound) == 0 || strcmp(host, proxy->cluster->nodes->host) == 0 ||
			(kt_is_loopback(host) && (wildcard || (kt_is_loopback(bound) && !both_ipv4)));

	for (size_t i = 0; own_host && i < proxy->nupstreams; i++)
		for (size_t k = 0; k < proxy->cluster->nodes[i].nlisteners; k++)
			if (proxy->cluster->nodes[i].listeners[k].port == port)
				return true;
	return false;
}

int fb_upstream_candidate(struct fb_upstream *upstream, unsigned index, char host[KT_HOST_MAX], int *port,
			  struct kt_err *err)
{
	struct fb_proxy *proxy = upstream->proxy;
	const char *address = is_bootstrap(upstream) ? proxy->opts.bootstrap : upstream->address;
	int rc;

	for (index %= fb_upstream_candidates(upstream); address && index > 0; index--)
		address = kc_next_address(address);
	pthread_mutex_lock(&proxy->lock);
	rc = kc_parse_address(address ? address : proxy->upstreams[1 + index].address, host, KT_HOST_MAX, port, err);
	if (rc == 0 && is_own_address(proxy, host, *port))
		rc = kt_fail(err, KT_ENET,
			     "port %d of %s is the proxy's own port, so the proxy would forward to "
			     "itself; choose another --port",
			     *port, host);
	pthread_mutex_unlock(&proxy->lock);
	return rc;
}

/* ---- health ---- */

void fb_upstream_failed(struct fb_upstream *upstream, const char *reason)
{
	if (atomic_exchange(&upstream->failing, true))
		return;
	if (is_bootstrap(upstream))
		fb_log_repeated(KASSAY_WARN, "the connection to the upstream bootstrap server failed: %s", reason);
	else
		fb_log_repeated(KASSAY_WARN, "upstream broker %d: %s", upstream->node->id, reason);
}

/* False if there is no other candidate, or another connection has failed over already. */
static bool fail_over(struct fb_upstream *upstream, unsigned candidate)
{
	unsigned next = (candidate + 1) % fb_upstream_candidates(upstream);

	return next != candidate && atomic_compare_exchange_strong(&upstream->preferred, &candidate, next);
}

static void candidate_failed(struct fb_upstream *upstream, unsigned candidate, const char *reason)
{
	char host[KT_HOST_MAX] = "", address[KT_ADDRESS_MAX], line[KT_ADDRESS_MAX + 100];
	int port = 0;

	fb_upstream_candidate(upstream, candidate, host, &port, NULL);
	snprintf(line, sizeof line, "%s from %s", reason, kt_address(address, sizeof address, host, port));
	fb_upstream_failed(upstream, line);
}

/* A port forwarder accepts connections for a broker that is down. */
void fb_upstream_hung_up(struct fb_upstream *upstream, unsigned candidate)
{
	fail_over(upstream, candidate);
	candidate_failed(upstream, candidate, "the connection was closed without an ApiVersions response");
}

/* Late responses end `failing`, so an episode of slowness ends only after a quiet period. */
void fb_upstream_slow(struct fb_upstream *upstream, unsigned candidate)
{
	enum { QUIET_MS = 60000 };
	int timeout_ms = upstream->proxy->opts.timeout_ms;
	int64_t now = kc_now_ms();
	bool new_episode = atomic_exchange(&upstream->slow_until, now + timeout_ms + QUIET_MS) <= now;
	char reason[64];

	snprintf(reason, sizeof reason, "no response for %d ms", timeout_ms);
	if (fail_over(upstream, candidate) || new_episode)
		candidate_failed(upstream, candidate, reason);
}

void fb_upstream_responded(struct fb_upstream *upstream)
{
	if (upstream->failing && atomic_exchange(&upstream->failing, false))
		fb_log_line(KASSAY_INFO,
			    is_bootstrap(upstream) ? "the upstream bootstrap server is responding again"
						   : "upstream broker %d is responding again",
			    upstream->node->id);
}
