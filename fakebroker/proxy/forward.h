/* The upstream backend: sends a request over its client's link and turns the broker's frame into the response. */
#ifndef KASSAY_FAKEBROKER_PROXY_FORWARD_H
#define KASSAY_FAKEBROKER_PROXY_FORWARD_H

#include "fakebroker/proxy/link.h"
#include "fakebroker/proxy/passthrough.h"

/* The proxy's part of a session. */
struct fb_relay {
	struct fb_link link;
	struct fb_passthrough sasl;
};

enum fb_payload {
	FB_DECODED,
	FB_OPAQUE, /* a request that cannot be decoded; rules and observers do not see it */
	FB_TOKEN,  /* a bare SASL token */
};

/* In this order; stages that do not apply are skipped. */
enum fb_stage { FB_RECEIVED, FB_RESOLVING, FB_RESOLVED, FB_MATCHED, FB_STARTED, FB_VALIDATED, FB_SENT, FB_RETURNED };

/* The proxy's part of a request, in req->kept. */
struct fb_forward {
	struct fb_flight flight; /* first, so that the link's callback finds the rest */
	struct fb_request *req;
	enum fb_payload payload;
	enum fb_stage stage;
	int version;				 /* in which it goes to the broker */
	const struct kw_MetadataRequest *lookup; /* for unknown topic ids, or NULL */
	const void *as_received;		 /* the body that req->frame encodes */
	const void *outgoing;			 /* the body after rules and validators; NULL if nothing is left */
	struct fb_rejected *rejected;
	struct fb_frame *response; /* req->frames holds the reference */
	bool pipelined;		   /* the link owns the request, and the client's next one may start */
	bool rewritten;		   /* req->response differs from the broker's frame */
};

/* Looks up unknown topic ids over the client's link. FB_REPLY when done. */
enum fb_outcome fb_forward_resolve(struct fb_request *req);
/* The backend. After FB_WAIT with `pipelined` set, the request responds and frees itself. */
enum fb_outcome fb_forward(struct fb_request *req);

#endif
