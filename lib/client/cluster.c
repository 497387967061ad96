#include "lib/client/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/conn.h"
#include "lib/client/login.h"
#include "lib/client/retry.h"
#include "lib/client/route.h"
#include "lib/client/silence.h"
#include "lib/client/wait.h"
#include "lib/text/address.h"
#include "lib/wire/arena.h"

enum { BROKERS_MAX = 4096 };

/* A connection, found by its address: a broker is the same whether it was reached by bootstrap or by its id. */
struct link {
	char host[256];
	int port;
	bool is_listed;          /* as a bootstrap address or a current broker */
	bool is_candidate;       /* within kc_cluster_any() */
	struct kc_conn *conn;    /* or NULL */
};

struct kc_cluster {
	char *client_id;
	const struct kc_login *login;
	char id[256];
	struct kc_node *nodes;
	size_t nnodes;
	struct link *links;      /* the bootstrap addresses first */
	size_t nlinks, nbootstrap;
	int64_t skips_since;     /* a broker that timed out since then is not contacted again */
};

static int fail_memory(struct kt_err *err)
{
	return kt_fail(err, KT_ENOMEM, "out of memory");
}

/* ---- connections ---- */

static enum kc_versions_fault fault_of(int code)
{
	if (kc_is_connection_error(code))
		return KC_VERSIONS_CLOSED;
	return code == KT_ETIMEOUT || code == KT_ENOMEM || code == KT_EPEER ? KC_VERSIONS_WORKED
									    : KC_VERSIONS_UNREADABLE;
}

/* Some brokers close the connection on a version of ApiVersions that they do not know. librdkafka asks in version 3,
 * and then in version 0. A single close may have any cause, so the newest version gets two tries. */
int kc_dial_up_to(int newest, const char *host, int port, const char *client_id, const struct kc_login *login,
		  int64_t deadline, struct kc_conn **out, struct kt_err *err)
{
	newest = MIN(newest, kw_request(KW_API_ApiVersions)->versions.max);
	const int versions[] = {newest, newest, MIN(newest, KC_LIBRDKAFKA_API_VERSIONS), 0};
	enum kc_versions_fault fault = KC_VERSIONS_WORKED;
	struct kt_err first = {0}, later = {0};

	for (size_t i = 0; (i == 0 || fault) && i < sizeof versions / sizeof *versions; i++) {
		int rc = kc_connect(host, port, client_id, deadline, out, err);

		if (rc)
			return rc;
		kc_use_login(*out, login);
		(*out)->versions_below = versions[i] + 1;
		(*out)->versions_fault = versions[i] < newest ? fault : KC_VERSIONS_WORKED;
		kt_err_init(&later);
		rc = kc_negotiate(*out, deadline, &later);
		if (rc == 0)
			return 0;
		if (!first.code || kc_api_versions(*out))
			first = later;
		fault = kc_api_versions(*out) ? KC_VERSIONS_WORKED : fault_of(rc);
		kc_free(*out);
		*out = NULL;
	}
	if (err && !err->code)
		*err = first;
	errno = 0;
	return first.code;
}

int kc_dial(const char *host, int port, const char *client_id, const struct kc_login *login, int64_t deadline,
	    struct kc_conn **out, struct kt_err *err)
{
	return kc_dial_up_to(INT16_MAX, host, port, client_id, login, deadline, out, err);
}

/* The link to an address, a new one if need be; NULL when memory runs out. */
static struct link *link_to(struct kc_cluster *cluster, const char *host, int port)
{
	struct link *grown;

	for (size_t i = 0; i < cluster->nlinks; i++) {
		if (cluster->links[i].port == port && strcmp(cluster->links[i].host, host) == 0)
			return &cluster->links[i];
	}
	grown = realloc(cluster->links, (cluster->nlinks + 1) * sizeof *grown);
	if (!grown)
		return NULL;
	cluster->links = grown;
	grown += cluster->nlinks++;
	*grown = (struct link){.port = port};
	snprintf(grown->host, sizeof grown->host, "%s", host);
	return grown;
}

/* Open as far as can be told now. */
static bool is_open(const struct link *link)
{
	return link->conn && kc_wait_close(link->conn, kc_now_ms()) == KC_OPEN;
}

/* One short timeout is no reason to give a broker up, because it may only be slow. */
static bool is_given_up(const struct kc_cluster *cluster, const struct link *link)
{
	struct kc_liveness liveness = kc_liveness_of(link->host, link->port);

	return liveness.silent_at >= MIN(cluster->skips_since, kc_hurried_at()) &&
	       liveness.silent_at - liveness.silent_since >= KC_HURRIED_WAIT_MS;
}

/* rc is the result of a wait that began at `since`. */
static void note_wait(const struct link *link, int rc, int64_t since)
{
	if (rc != KT_ETIMEOUT)
		kc_note_responded(link->host, link->port);
	else if (!kc_thread_is_cancelled())
		kc_note_silent(link->host, link->port, since);
}

/* A negotiated connection, the kept one if it is still open. */
static int connect_link(const struct kc_cluster *cluster, struct link *link, int64_t deadline, struct kc_conn **conn,
			struct kt_err *err)
{
	int64_t began = kc_now_ms();
	char address[KT_ADDRESS_MAX];
	int rc;

	*conn = is_open(link) ? link->conn : NULL;
	if (*conn)
		return 0;
	if (is_given_up(cluster, link)) {
		kt_address(address, sizeof address, link->host, link->port);
		return kt_fail(err, KT_ETIMEOUT, "%s did not respond to an earlier request", address);
	}
	kc_free(link->conn);
	rc = kc_dial(link->host, link->port, cluster->client_id, cluster->login, deadline, &link->conn, err);
	if (rc == 0)
		kc_note_connected(link->host, link->port, kc_now_ms() - began);
	else
		note_wait(link, rc, began);
	*conn = link->conn;
	return rc;
}

static int connect_node(struct kc_cluster *cluster, const struct kc_node *node, int64_t deadline,
			struct kc_conn **conn, struct kt_err *err)
{
	struct link *link = link_to(cluster, node->host, node->port);

	return link ? connect_link(cluster, link, deadline, conn, err) : fail_memory(err);
}

static struct link *link_of(const struct kc_cluster *cluster, const struct kc_conn *conn)
{
	for (size_t i = 0; conn && i < cluster->nlinks; i++) {
		if (cluster->links[i].conn == conn)
			return &cluster->links[i];
	}
	return NULL;
}

struct kc_conn *kc_cluster_take(struct kc_cluster *cluster, struct kc_conn *conn)
{
	struct link *link = link_of(cluster, conn);

	if (link)
		link->conn = NULL;
	return conn;
}

void kc_cluster_drop(struct kc_cluster *cluster, struct kc_conn *conn)
{
	kc_free(kc_cluster_take(cluster, conn));
}

void kc_cluster_note_call(struct kc_cluster *cluster, struct kc_conn *conn, int rc, int64_t since)
{
	const struct link *link = link_of(cluster, conn);

	if (link)
		note_wait(link, rc, since);
	if (rc)
		kc_cluster_drop(cluster, conn);
}

int64_t kc_cluster_patience_ms(const struct kc_cluster *cluster, const struct kc_conn *conn)
{
	const struct link *link = link_of(cluster, conn);

	return link ? kc_patience_ms(link->host, link->port) : KC_SILENCE_MS;
}

bool kc_cluster_has_several(const struct kc_cluster *cluster)
{
	return cluster->nnodes ? cluster->nnodes > 1 : cluster->nbootstrap > 1;
}

void kc_cluster_skip_silent(struct kc_cluster *cluster)
{
	cluster->skips_since = MIN(cluster->skips_since, kc_now_ms());
}

/* The candidate whose last timeout is longest ago, and among equals one with an open connection. NULL if none. */
static struct link *best_candidate(struct kc_cluster *cluster, size_t *candidates)
{
	int64_t best_rank = INT64_MAX;
	struct link *best = NULL;

	*candidates = 0;
	for (struct link *link = cluster->links; link < cluster->links + cluster->nlinks; link++) {
		int64_t rank;

		if (!link->is_candidate)
			continue;
		++*candidates;
		rank = 2 * kc_liveness_of(link->host, link->port).silent_at + !link->conn;
		if (rank < best_rank) {
			best_rank = rank;
			best = link;
		}
	}
	return best;
}

/* The candidates take turns. One that fails is out; one that times out gets twice the time in the next round. */
int kc_cluster_any(struct kc_cluster *cluster, int64_t deadline, struct kc_conn **conn, struct kt_err *err)
{
	enum { DOUBLINGS_MAX = 10 };
	int64_t since = kc_now_ms();
	struct kt_err failure = {0};
	size_t candidates, timeouts = 0;
	struct link *link;

	for (size_t i = 0; i < cluster->nlinks; i++)
		cluster->links[i].is_candidate = cluster->links[i].is_listed;
	while ((link = best_candidate(cluster, &candidates))) {
		int64_t now = kc_now_ms(), end = deadline;
		size_t round = MIN(timeouts / candidates, DOUBLINGS_MAX);
		struct kt_err why = {0};

		if (candidates > 1)
			end = now + MIN((deadline - now) / 2, kc_patience_ms(link->host, link->port) << round);
		if (connect_link(cluster, link, end, conn, &why) == 0)
			return 0;
		link->is_candidate = why.code == KT_ETIMEOUT && kc_now_ms() >= end;
		timeouts += link->is_candidate;
		/* The user knows the bootstrap addresses, so their errors say most. */
		if (!failure.code || link < cluster->links + cluster->nbootstrap)
			failure = why;
		if (kc_now_ms() >= deadline || kc_wait_is_cancelled(since))
			break;
	}
	return kt_fail(err, failure.code, "%s", failure.text);
}

/* ---- brokers ---- */

static int take_host(struct kc_node *node, struct kw_str host, struct kt_err *err)
{
	if (host.n < 1 || (size_t)host.n >= sizeof node->host)
		return kt_fail(err, KT_EPEER, "the host name of node %d has an invalid length of %d bytes",
			       (int)node->id, (int)host.n);
	snprintf(node->host, sizeof node->host, "%.*s", (int)host.n, host.s);
	return 0;
}

const struct kc_node *kc_cluster_find(const struct kc_cluster *cluster, int32_t id)
{
	for (size_t i = 0; i < cluster->nnodes; i++) {
		if (cluster->nodes[i].id == id)
			return &cluster->nodes[i];
	}
	return NULL;
}

int kc_cluster_set_broker(struct kc_cluster *cluster, int32_t id, struct kw_str host, int port, struct kt_err *err)
{
	const struct kc_node *known = kc_cluster_find(cluster, id);
	size_t at = known ? (size_t)(known - cluster->nodes) : cluster->nnodes;
	struct kc_node node = {.id = id, .port = port}, *nodes;
	struct link *link;
	int rc = take_host(&node, host, err);

	if (rc < 0)
		return rc;
	link = link_to(cluster, node.host, port);
	nodes = link ? realloc(cluster->nodes, (cluster->nnodes + 1) * sizeof *nodes) : NULL;
	if (!nodes)
		return fail_memory(err);
	link->is_listed = true;
	cluster->nodes = nodes;
	cluster->nnodes += at == cluster->nnodes;
	nodes[at] = node;
	return 0;
}

int kc_cluster_set_brokers(struct kc_cluster *cluster, const struct kw_MetadataResponse *response, struct kt_err *err)
{
	int rc = 0;

	if (response->brokers.n > BROKERS_MAX)
		return kt_fail(err, KT_ELIMIT, "the cluster has more than %d brokers, which is the limit", BROKERS_MAX);
	cluster->nnodes = 0;
	for (size_t i = cluster->nbootstrap; i < cluster->nlinks; i++)
		cluster->links[i].is_listed = false;
	for (int32_t i = 0; i < response->brokers.n && rc == 0; i++) {
		const struct kw_MetadataResponse_MetadataResponseBroker *broker = &response->brokers.v[i];

		rc = kc_cluster_set_broker(cluster, broker->nodeId, broker->host, broker->port, err);
	}
	if (response->clusterId.n > 0)
		snprintf(cluster->id, sizeof cluster->id, "%.*s", (int)response->clusterId.n, response->clusterId.s);
	return rc;
}

const char *kc_cluster_id(const struct kc_cluster *cluster)
{
	return cluster->id;
}

int kc_cluster_refresh(struct kc_cluster *cluster, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	kc_cluster_metadata(cluster, NULL, deadline, &arena, &why);
	kw_arena_fini(&arena);
	return why.code ? kt_fail(err, why.code, "%s", why.text) : 0;
}

size_t kc_cluster_nodes(const struct kc_cluster *cluster, const struct kc_node **nodes)
{
	*nodes = cluster->nodes;
	return cluster->nnodes;
}

int kc_cluster_node(struct kc_cluster *cluster, int32_t id, int64_t deadline, struct kc_conn **conn,
		    struct kt_err *err)
{
	const struct kc_node *node = kc_cluster_find(cluster, id);
	int rc;

	if (!node) {
		rc = kc_cluster_refresh(cluster, deadline, err);
		if (rc < 0)
			return rc;
		node = kc_cluster_find(cluster, id);
	}
	if (!node)
		return kt_fail(err, KT_EPEER, "the cluster's metadata lists no broker with id %d", (int)id);
	return connect_node(cluster, node, deadline, conn, err);
}

/* ---- life ---- */

/* The bootstrap addresses become the first links. */
static int take_bootstrap(struct kc_cluster *cluster, const char *list, struct kt_err *err)
{
	char host[256];
	int port, rc;

	if (!list)
		return kt_fail(err, KT_EUSAGE, "no bootstrap address was given");
	for (; list; list = kc_next_address(list)) {
		rc = kc_parse_address(list, host, sizeof host, &port, err);
		if (rc < 0)
			return rc;
		if (!link_to(cluster, host, port))
			return fail_memory(err);
	}
	cluster->nbootstrap = cluster->nlinks;
	for (size_t i = 0; i < cluster->nlinks; i++)
		cluster->links[i].is_listed = true;
	return 0;
}

int kc_cluster_new(const char *bootstrap, const char *client_id, const struct kc_login *login, struct kc_cluster **out,
		   struct kt_err *err)
{
	struct kc_cluster *cluster = calloc(1, sizeof *cluster);
	int rc;

	*out = NULL;
	if (!cluster)
		return fail_memory(err);
	cluster->login = login;
	cluster->skips_since = INT64_MAX;
	if (client_id && !(cluster->client_id = strdup(client_id)))
		rc = fail_memory(err);
	else
		rc = take_bootstrap(cluster, bootstrap, err);
	if (rc < 0)
		kc_cluster_free(cluster);
	else
		*out = cluster;
	return rc;
}

int kc_cluster_open(const char *bootstrap, const char *client_id, const struct kc_login *login, int64_t deadline,
		    struct kc_cluster **out, struct kt_err *err)
{
	int rc = kc_cluster_new(bootstrap, client_id, login, out, err);

	if (rc == 0 && (rc = kc_cluster_refresh(*out, deadline, err))) {
		kc_cluster_free(*out);
		*out = NULL;
	}
	return rc;
}

void kc_cluster_free(struct kc_cluster *cluster)
{
	if (!cluster)
		return;
	for (size_t i = 0; i < cluster->nlinks; i++)
		kc_free(cluster->links[i].conn);
	free(cluster->links);
	free(cluster->nodes);
	free(cluster->client_id);
	free(cluster);
}
