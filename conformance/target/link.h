/* A connection to one address of the target that is opened when it is needed, and opened again after it broke. */
#ifndef KASSAY_CONFORMANCE_LINK_H
#define KASSAY_CONFORMANCE_LINK_H

#include "conformance/target/due.h"
#include "conformance/target/limits.h"
#include "conformance/base/protocol.h"
#include "conformance/base/registration_layout.h"
#include "conformance/suite/verb.h"
#include "lib/client/client.h"
#include "lib/client/login.h"

#define CF_CLIENT_ID "kassay-conformance"

enum { CF_LATEST = -1 };

struct cf_link;

/* Sees the traffic of a link. The request in question is link->request. */
struct cf_watcher {
	/* An error keeps the request from being sent. */
	int (*before_send)(void *arg, const struct cf_link *link, struct kt_err *err);
	/* Gets the response to link->request. May be NULL, like the following. */
	void (*on_response)(void *arg, const struct cf_link *link, json_t *response);
	/* Gets every decoded response first, also one to an earlier request of a pipeline. */
	void (*on_any_response)(void *arg, const struct cf_link *link, int32_t correlation, int api, int version,
				json_t *response);
	/* May change an edited frame, without its size field, before it is sent. */
	void (*adapt)(void *arg, uint8_t *frame, size_t size);
	void *arg;
};

struct cf_launcher;

struct cf_link {
	char host[256];
	int port;
	int timeout;             /* ms that one answer may take */
	struct cf_limits *limits;   /* or NULL */
	const struct kc_login *login;   /* or NULL */
	const struct cf_registration_layout *layout;   /* NULL: that of the kit's schema */
	json_t *evidence;        /* object of somebody else, or NULL: gets the last exchange of cf_link_ask() of
				    which the answer cannot be read */
	struct kc_conn *conn;    /* NULL while there is none */
	struct cf_due due;       /* what is still to come on it */
	struct cf_launcher *launcher;   /* or NULL; starts the broker again if a search for a version crashes it */
	bool is_corked;
	bool is_cautious;        /* it opens with librdkafka's version of ApiVersions, and not with the newest */
	bool stranger;           /* its requests are meant to be denied */
	bool before_login;       /* the broker awaits a SASL exchange, so no request can test the connection */
	bool was_refused;        /* the last failure to connect was because nothing listens there */
	bool unasked;            /* a frame came on it that answers nothing that was sent */
	const struct cf_watcher *watcher;   /* or NULL */
	struct cf_sent_request request;          /* the last one, if there is a watcher */
	struct kw_slice frame;                   /* its bytes without the size field; only during before_send() */
	int64_t throttled_until;            /* kc_now_ms() before which the broker wants no request (KIP-219) */
	int64_t sent_at;                    /* kc_now_ms() of the last write */
	int64_t quiet_ms;                   /* for which nothing had been written before that */
};

/* Errors: KT_ENET, KT_ECLOSED, KT_ETIMEOUT, KT_ENOMEM as in lib/client; KT_EPEER when the peer refuses ApiVersions or
 * the login. KT_ECORRUPT is always the target's fault: an answer is there and cannot be read, has the correlation id of
 * another request, or has a defect that is not tolerated (defects.h). Its text names the API. */

/* Connects and asks ApiVersions unless the link is open. */
int cf_link_open(struct cf_link *link, struct kt_err *err);
/* Whether the connection has ended while its SASL session was due for renewal. A broker closes it if the session
 * expires before it reads a request. */
static inline bool cf_link_session_ended(const struct cf_link *link)
{
	return link->conn && kc_fate(link->conn) != KC_OPEN && kc_reauth_due(link->conn);
}

/* Connects again if the broker has closed the connection after at least two idle seconds, as it does after
 * connections.max.idle.ms. */
int cf_link_reopen_idle(struct cf_link *link, struct kt_err *err);
/* Opens the link to the first address of a bootstrap list that responds. */
int cf_link_bootstrap(struct cf_link *link, const char *list, struct kt_err *err);
void cf_link_close(struct cf_link *link);

/* The version that is used for a request: `version`, or with CF_LATEST the highest that both sides know, but not above
 * max (-1 = no bound). KT_EABSENT when the target does not list it. */
int cf_link_version(struct cf_link *link, int api, int version, int max, struct kt_err *err);

/* Sends bytes as they are and notes them in evidence, an object. */
int cf_link_send(struct cf_link *link, const void *p, size_t n, json_t *evidence, struct kt_err *err);
/* The same without evidence, for a read that the watcher is not to see. */
int cf_link_send_unwatched(struct cf_link *link, const void *p, size_t n, struct kt_err *err);
/* While it is set, the kernel collects the sent bytes for up to 200 ms. */
void cf_link_cork(struct cf_link *link, bool is_corked);
/* Edits a whole frame (lib/wire/edit.h; edits NULL = none) and sends it, in pieces and with the sending side closed
 * behind it if they say so. *bad_edits tells a failure of the edits from one of the connection. */
int cf_link_send_edited(struct cf_link *link, struct kw_buf *frame, json_t *edits, json_t *evidence, bool *bad_edits,
			struct kt_err *err);
/* The whole frame of a request whose body is JSON; tags, if not NULL, is an array of {"tag", "hex"} to append to the
 * body. The caller finishes frame. KT_ENOMEM; KT_EUSAGE, whatever is wrong with the body. */
int cf_link_encode(struct cf_link *link, int api, int version, json_t *body, json_t *tags, struct kw_buf *frame,
		   struct kt_err *err);
/* Reads one frame, notes it in evidence, and decodes it as the answer to the oldest request that has none. */
int cf_link_receive(struct cf_link *link, int api, int version, json_t *evidence, json_t **body, struct kt_err *err);
/* The same without decoding. The frame lacks its size field, and is also set if its correlation id is wrong. */
int cf_link_receive_frame(struct cf_link *link, json_t *evidence, struct kw_slice *frame, struct kt_err *err);
/* The same of any answer, of which only the correlation id is looked at. */
int cf_link_receive_any(struct cf_link *link, json_t *evidence, int32_t *correlation, struct kt_err *err);

/* Sends a request by name and returns the answer as JSON; body is taken. For the kit's own questions. Closes the link
 * on failure. */
int cf_link_ask(struct cf_link *link, const char *api, int version, json_t *body, json_t **answer, struct kt_err *err);
/* The same on an open link, whether or not the target lists the version; body is not taken. */
int cf_link_exchange(struct cf_link *link, int api, int version, json_t *body, json_t **response, struct kt_err *err);
/* Like cf_link_ask(), but behaves as a client does: sends a portable body (portable.h) in the newest common version,
 * if possible up to max (or CF_LATEST), drops the fields that this version lacks, and retries retriable errors for up
 * to three timeouts. Under a mutation quota, topics are created and deleted one at a time, with more patience. */
int cf_link_call(struct cf_link *link, int api, int max, json_t *body, json_t **response, struct kt_err *err);

/* When a call stops retrying. */
struct cf_retries {
	int64_t until;           /* kc_now_ms(); 0 for three timeouts */
	bool seeks_controller;   /* NOT_CONTROLLER is returned at once */
};

/* cf_link_call() with CF_LATEST, and other retries. */
int cf_link_call_with(struct cf_link *link, int api, struct cf_retries retries, json_t *body, json_t **response,
		      struct kt_err *err);
/* Repeats such a call in older versions while it gets no readable response, if link->limits learns versions. */
int cf_link_read_any(struct cf_link *link, int api, json_t *body, json_t **response, struct kt_err *err);
/* errorCode of an answer or a part of it; 0 if it has none. */
int cf_error_code(json_t *answer);
/* The same for people, with errorMessage: "INVALID_CONFIG (40): words" (kw_error_text). Returns buf. */
const char *cf_error_text(json_t *answer, char *buf, size_t size);

/* What became of the connection: asks `api` on it and waits for the answer. That is ApiVersions, or Metadata, which a
 * proxy must forward. Frames that come before it, late answers and those that nobody asked for, are noted in evidence,
 * which may be NULL. Closes the link unless it is kept. A close by the peer is CF_CLOSED or CF_EXPIRED. */
enum cf_fate cf_link_ping(struct cf_link *link, int api, json_t *evidence);
static inline enum cf_fate cf_link_fate(struct cf_link *link, json_t *evidence)
{
	return cf_link_ping(link, KW_API_ApiVersions, evidence);
}
/* The round trip in ms, or 0 if the peer is near. Call it right after a response. */
int cf_link_distance(struct cf_link *link);

#endif
