/* The upstream connection of one client: connecting, renewing the SASL session, back-pressure and stall detection.
 *
 * A link connects for the client's first request and never reconnects. All of it runs on the client's loop.
 */
#ifndef KASSAY_FAKEBROKER_PROXY_LINK_H
#define KASSAY_FAKEBROKER_PROXY_LINK_H

#include "fakebroker/net/outbound.h"
#include "fakebroker/proxy/state.h"

/* Limits of one connection. A frame is always accepted whole, so it can exceed the window. */
enum { FB_LINK_WINDOW = 4 << 20, FB_LINK_IN_FLIGHT = 128 };

/* A request that awaits its response. */
struct fb_flight {
	struct fb_flight *prev, *next;
	size_t bytes;
	int32_t wait_ms; /* how long a healthy broker may hold it */
	bool probe;	 /* a healthy broker always responds to it */
	/* Takes the response, which is NULL if the link is lost. Returning false closes the link. */
	bool (*landed)(struct fb_flight *flight, struct fb_frame *response);
};

struct fb_link {
	struct fb_upstream *upstream;
	struct fb_conn *client, *broker; /* broker is NULL while not connected */
	struct kc_conn *login;		 /* the SASL session; its transport is lent to `broker` */
	struct fb_dial *dial;
	unsigned candidate; /* of the upstream's addresses */
	struct event *watchdog;
	struct fb_flight *flights; /* oldest first */
	size_t nflights, flight_bytes;
	int64_t quiet_ms;    /* time without progress, as counted by the watchdog */
	bool busy;	     /* the client has a waiting request, which must end before a lost link closes the client */
	bool blocked;	     /* that request waits in fb_link_block() */
	bool unacknowledged; /* it has carried acks=0 data, which no client will send again */
	bool dialing;
	bool responded;
	bool backlogged; /* counted in upstream->backlogs */
	bool throttled;	 /* responses are not read until the client reads */
	bool lost;
};

/* False without memory; call fb_link_fini() in either case. Requests that are already queued are still written after
 * it. */
bool fb_link_init(struct fb_link *link, struct fb_upstream *upstream, struct fb_conn *client);
void fb_link_fini(struct fb_link *link);

/* For the client's current request: FB_REPLY if it may be sent, otherwise FB_WAIT or FB_CLOSE. */
enum fb_outcome fb_link_ready(struct fb_link *link);
/* Makes that request wait for the link's next event. FB_WAIT, or FB_CLOSE if the link is lost. */
enum fb_outcome fb_link_block(struct fb_link *link);
/* Takes the content of buf, which may refer to `frame`. flight is NULL if no response is due. */
void fb_link_send_take(struct fb_link *link, struct kw_buf *buf, struct fb_frame *frame, struct fb_flight *flight);
/* Closes the upstream connection, fails the requests in flight, then closes the client. */
void fb_link_close(struct fb_link *link);
/* Call this when bytes were written to the client. */
void fb_link_client_wrote(struct fb_link *link);

#endif
