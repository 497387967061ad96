/* Connects to one broker in the background, and notices within a second when a silent broker is back. */
#ifndef KASSAY_LOADGEN_CLIENT_DIALER_H
#define KASSAY_LOADGEN_CLIENT_DIALER_H

#include "lib/client/cluster.h"

struct lg_dialer;

enum lg_dialed {
	LG_DIAL_PENDING,
	LG_DIAL_FAILED,
	LG_DIAL_CONNECTED,
	LG_DIAL_OVERTAKEN, /* connected, but the broker ignores an earlier connection */
};

/* NULL without memory. `login` must outlive the dialer. If `expiring` is not NULL, the dialer takes that connection
 * over, and its first attempt only renews the SASL session. */
struct lg_dialer *lg_dialer_new(const struct kc_node *node, const char *client_id, const struct kc_login *login,
				struct kc_conn *expiring);
/* Cancels a dialer without waiting for its threads. It stays in the list `retired` until they have ended. */
void lg_dialer_retire(struct lg_dialer *dialer, struct lg_dialer **retired);
/* Frees a list of retired dialers, and waits for their threads. */
void lg_dialer_free(struct lg_dialer *dialer);
/* Call it often while it is pending, and not afterwards. Without `probes`, it starts no attempt beside the first. The
 * caller frees *conn. */
enum lg_dialed lg_dialer_poll(struct lg_dialer *dialer, bool probes, struct kc_conn **conn, struct kt_err *err);

#endif
