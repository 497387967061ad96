/* A connection from inside: conn.c moves its bytes, call.c knows what they mean. */
#ifndef KASSAY_CLIENT_CONN_H
#define KASSAY_CLIENT_CONN_H

#include "lib/client/client.h"
#include "lib/security/transport.h"
#include "lib/text/address.h"
#include "lib/wire/arena.h"
#include "lib/wire/buf.h"

struct kw_ApiVersionsResponse;
struct kc_login;

/* What became of a newer ApiVersions request than the one that succeeded. */
enum kc_versions_fault {
	KC_VERSIONS_WORKED,
	KC_VERSIONS_CLOSED,
	KC_VERSIONS_UNREADABLE,
	KC_VERSIONS_WRONG_ERROR,
	KC_VERSIONS_EMPTY,
};

struct kc_conn {
	struct ks_transport transport;
	enum kc_fate fate;
	int fate_errno;              /* of KC_RESET */
	char peer[KT_ADDRESS_MAX];   /* "host:port" */
	char host[KT_HOST_MAX];
	char *client_id;             /* or NULL */
	const struct kc_login *login;   /* or NULL */
	bool logged_in;
	int64_t session_ms;          /* see kc_session_ms() */
	int64_t reauth_at;           /* when the SASL session must be renewed; 0 = never */
	int64_t throttled_until;     /* kc_call() sends nothing before this time */
	enum kc_versions_fault versions_fault;
	int versions_version;        /* the version of the ApiVersions request that succeeded */
	int versions_below;          /* ApiVersions is asked in a version below this one; 0 = in the newest */
	bool answered;               /* since ApiVersions, anything */
	int32_t correlation;         /* of the next request */

	uint8_t *in;                 /* what has arrived; [taken, arrived) is still to be read */
	size_t incap, taken, arrived;
	struct kw_buf out;           /* of kc_call, kept for its memory */

	struct kw_arena arena;       /* of versions */
	const struct kw_ApiVersionsResponse *versions;
};

#endif
