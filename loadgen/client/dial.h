/* Connections of our own client to the brokers of the target. */
#ifndef KASSAY_LOADGEN_DIAL_H
#define KASSAY_LOADGEN_DIAL_H

#include "kw_messages.h"
#include "lib/client/login.h"
#include "lib/client/route.h"

#define LG_CLIENT_ID "kassay-loadgen"
#define LG_LOGIN_HINT "give the TLS and SASL settings with --command-config FILE"

/* Connects to the first address of "host:port,host:port" that answers, negotiates versions and logs in. login outlives
 * *out. deadline is in ms of kc_now_ms(). *out is NULL on failure. */
int lg_dial(const char *bootstrap, const struct kc_login *login, int64_t deadline, struct kc_conn **out,
	    struct kt_err *err);
struct lg_dialed_route {
	struct kc_conn *conn; /* the caller frees it */
	int32_t node;
	int code; /* the Kafka error of the lookup */
};
/* The same for the broker that has a role. */
int lg_dial_route(const char *bootstrap, const struct kc_login *login, struct kc_route route, int64_t deadline,
		  struct lg_dialed_route *out, struct kt_err *err);
/* kc_cluster_metadata() on a connection of its own. */
const struct kw_MetadataResponse *lg_look_up(const char *bootstrap, const struct kc_login *login, const char *topic,
					     int64_t deadline, struct kw_arena *arena, struct kt_err *err);
/* Only that: whether somebody answers at one of the addresses, to whom the login is good. What our own client
 * cannot read in its answers is not asked here. *brokers gets the addresses, followed by those of the brokers. */
int lg_reach(const char *bootstrap, const struct kc_login *login, int64_t deadline, struct kw_arena *keep,
	     const char **brokers, struct kt_err *err);
int lg_dial_host(const char *host, int port, const struct kc_login *login, int64_t deadline, struct kc_conn **out,
		 struct kt_err *err);
int lg_dial_as(const char *client_id, const char *host, int port, const struct kc_login *login, int64_t deadline,
	       struct kc_conn **out, struct kt_err *err);
/* One broker's view of a topic, or of none if topic is NULL; in the arena. */
int lg_metadata(struct kc_conn *conn, const char *topic, int64_t deadline, struct kw_arena *arena,
		struct kw_MetadataResponse **out, struct kt_err *err);
/* Waits, at most until the deadline, until every reachable broker lists a new topic. */
void lg_await_topic(const char *bootstrap, const struct kc_login *login, const char *topic, int64_t deadline);

#endif
