/* One connection of a capture: who is the broker, and which answer belongs to which request. */
#ifndef KASSAY_CONFORMANCE_PCAP_DIALOG_H
#define KASSAY_CONFORMANCE_PCAP_DIALOG_H

#include "conformance/pcap/pcap.h"

struct cf_request;

enum { CF_SERVED_APIS = 128 };

/* What all connections of a capture share. */
struct cf_dialogs {
	const struct cf_pcap_ops *ops;
	uint64_t exchanges;              /* told so far */
	struct kw_endpoint *brokers;     /* that were found by content */
	size_t nbrokers;
	int64_t begin_us;                /* of the first packet */
	uint64_t newest_begin;           /* the first packet of the newest connection */
	int served[CF_SERVED_APIS];      /* by API: 1 + the version that last got a response, or 0 */
	bool failed;                     /* out of memory */
};

struct cf_dialog_side {
	struct cf_dialog *dialog;
	int side;
};

struct cf_dialog {
	struct cf_dialogs *all;
	const struct kw_tcp_conn *conn;
	enum cf_talk talk;
	int client;
	uint64_t passed[2];              /* bytes that went by while it was not known who is the client */
	struct kw_buf early[2];          /* those of them that are still of use */
	struct cf_frames frames[2];      /* by side, as in conn->ends */
	struct cf_dialog_side sides[2];
	struct cf_request *first, **last;   /* requests from the oldest one without a response on */
	size_t nwaiting;                 /* of them */
	size_t held;                     /* bytes of the responses that they hold */
	size_t waiting_bytes;            /* of the requests themselves */
	size_t proxy_header;             /* bytes of it that are still to be skipped */
	bool gave_up;                    /* on one of them, since there were too many */
	bool tokens;                     /* SaslHandshake v0 was answered: what has no header is a token */
	bool was_waiting;                /* as in cf_exchange */
	uint64_t exchanges;
	uint64_t blind_write;            /* the last exchange, if it is a write with acks=0; otherwise 0 */
	int64_t blind_write_us;
	bool is_closing;                 /* a side has finished */
	uint64_t rejected_write;         /* as in cf_talked */
	uint64_t missing_at_start;       /* bytes; tcpdump drops some while it starts, which only delays its start */
	struct cf_dialog *next_deferred; /* of read.c */
};

/* NULL without memory. */
struct cf_dialog *cf_dialog_new(struct cf_dialogs *all, const struct kw_tcp_conn *conn);
void cf_dialog_free(struct cf_dialog *dialog);
/* As in kw_tcp_ops. */
void cf_dialog_data(struct cf_dialog *dialog, int side, const uint8_t *p, size_t n, const struct kw_tcp_at *at);
void cf_dialog_gap(struct cf_dialog *dialog, int side, uint64_t n, const struct kw_tcp_at *at);
void cf_dialog_finished(struct cf_dialog *dialog, int side);
/* Whether the broker closed the connection during a well-formed request that may wait, such as a Fetch, although
 * it has served that version before, and no connection has begun since. A rejected client reconnects, so the broker has
 * more likely been stopped. */
bool cf_dialog_was_cut_short(const struct cf_dialog *dialog);
/* Tells what is left of it. */
void cf_dialog_ended(struct cf_dialog *dialog);

#endif
