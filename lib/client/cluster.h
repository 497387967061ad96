/* A Kafka cluster: finds the node that a request is for, and keeps one connection to each.
 *
 * One thread per cluster at a time. Connections that a cluster hands out are negotiated and stay its own. Ask again
 * rather than keep one over a further call on the cluster: what is closed or of no more use is replaced then. Deadlines
 * and errors as in client.h.
 */
#ifndef KASSAY_CLIENT_CLUSTER_H
#define KASSAY_CLIENT_CLUSTER_H

#include "lib/client/client.h"

/* For a command's first contact. The bootstrap addresses take turns, so a slow login needs several times its length. */
enum { KC_BOOTSTRAP_MS = 30000 };

struct kc_cluster;

struct kc_node {
	int32_t id;
	int port;
	char host[256];
};

struct kc_login;
struct kw_MetadataResponse;

/* Connects to one address, negotiates versions and logs in. *out is NULL on failure. */
int kc_dial(const char *host, int port, const char *client_id, const struct kc_login *login, int64_t deadline,
	    struct kc_conn **out, struct kt_err *err);
/* The same with no version of ApiVersions above `newest`. */
int kc_dial_up_to(int newest, const char *host, int port, const char *client_id, const struct kc_login *login,
		  int64_t deadline, struct kc_conn **out, struct kt_err *err);

/* Connects to the first of the comma-separated addresses that answers and asks it for the brokers. login (login.h) is
 * of all connections and may be NULL; it outlives the cluster. *out is NULL on failure. */
int kc_cluster_open(const char *bootstrap, const char *client_id, const struct kc_login *login, int64_t deadline,
		    struct kc_cluster **out, struct kt_err *err);
/* The same without connecting yet. */
int kc_cluster_new(const char *bootstrap, const char *client_id, const struct kc_login *login, struct kc_cluster **out,
		   struct kt_err *err);
void kc_cluster_free(struct kc_cluster *cluster);

/* Asks for the brokers again. */
int kc_cluster_refresh(struct kc_cluster *cluster, int64_t deadline, struct kt_err *err);
/* The brokers as last heard of, valid until the next call on cluster. */
size_t kc_cluster_nodes(const struct kc_cluster *cluster, const struct kc_node **nodes);
/* NULL if no such broker is known. */
const struct kc_node *kc_cluster_find(const struct kc_cluster *cluster, int32_t id);
/* Its id as last heard of; "" if it has none. */
const char *kc_cluster_id(const struct kc_cluster *cluster);

/* Any broker that responds; one with an open connection if there is one. Brokers that were silent come last. */
int kc_cluster_any(struct kc_cluster *cluster, int64_t deadline, struct kc_conn **conn, struct kt_err *err);
/* A broker by its id. KT_EPEER if the cluster has none, even after asking again. */
int kc_cluster_node(struct kc_cluster *cluster, int32_t id, int64_t deadline, struct kc_conn **conn,
		    struct kt_err *err);
/* The failure for a topic's error code: KT_EUNKNOWN if the name is wrong, else KT_EPEER. */
enum kt_code kc_topic_failure(int code);
/* The leader of a partition as of now. Waits until `appears` for a topic to appear and for a leader to be elected; each
 * answer may take until the deadline. */
int kc_cluster_leader(struct kc_cluster *cluster, const char *topic, int32_t partition, int64_t appears,
		      int64_t deadline, struct kc_conn **conn, struct kt_err *err);

/* Closes a connection that is of no more use, for example after KT_ETIMEOUT. */
void kc_cluster_drop(struct kc_cluster *cluster, struct kc_conn *conn);
/* Hands a connection over to the caller, who frees it. Returns it. */
struct kc_conn *kc_cluster_take(struct kc_cluster *cluster, struct kc_conn *conn);
/* From now on, a broker that stays silent for KC_HURRIED_WAIT_MS is not contacted again. kc_hurry() implies this. */
void kc_cluster_skip_silent(struct kc_cluster *cluster);

/* For route.c. */
int kc_cluster_set_brokers(struct kc_cluster *cluster, const struct kw_MetadataResponse *response, struct kt_err *err);
int kc_cluster_set_broker(struct kc_cluster *cluster, int32_t id, struct kw_str host, int port, struct kt_err *err);
/* Records the result of a call that began at `since`, and drops the connection if the call failed. */
void kc_cluster_note_call(struct kc_cluster *cluster, struct kc_conn *conn, int rc, int64_t since);
int64_t kc_cluster_patience_ms(const struct kc_cluster *cluster, const struct kc_conn *conn);
/* Whether another broker could take the place of a silent one. */
bool kc_cluster_has_several(const struct kc_cluster *cluster);

#endif
