/* Records what happened to the requests of one thread: to name the request that crashed the target, and to tell
 * whether a result rests on a timeout or a denial. Links report to the trail of their thread, so the kit's own set-up
 * requests are covered like those of steps. */
#ifndef KASSAY_CONFORMANCE_TRAIL_H
#define KASSAY_CONFORMANCE_TRAIL_H

#include "conformance/target/broken.h"
#include "conformance/target/target.h"

/* What has gone wrong with the requests of the current step. A later success of the same API clears the first two. */
struct cf_step_failures {
	struct cf_failed_request unanswered, rejected;
	struct cf_failed_request encoded; /* the last request that was admitted */
	const struct cf_break *withheld;  /* has kept a request from being sent; or NULL */
	bool has_timed_out;		  /* a wait for any response has */
	bool is_futile;			  /* the last response had the error of a broken request */
};

/* The members of a trail that can excuse a step. */
struct cf_trail_mark {
	struct cf_step_failures failures;
	bool timed_out;
};

struct cf_trail {
	const struct cf_target *target;
	const char *case_id;   /* NULL during set-up */
	struct kw_buf request; /* the first without a response, or else the last; with its size field; may be empty */
	int64_t sent_at;       /* kc_now_ms() of that request */
	struct cf_failed_request recorded; /* what that request is, if it was the last before a crash */
	bool is_unlikely;		   /* to have caused a crash: it got a response, or was part of the clean-up */
	bool was_held;			   /* it had waited long when its connection ended */
	char silent_host[KT_HOST_MAX];
	int silent_port;  /* of the node that has not responded since that request; otherwise 0 */
	bool refused;	  /* the target's broker refused a connection; later requests are not recorded */
	bool peer_down;	  /* the same for one of limits->peers */
	bool closed_late; /* after the case had its verdict, a connection was closed at another API than closed_api */
	bool cleaning_up; /* the case has its verdict, so the members below no longer change */
	bool timed_out;	  /* the kit gave up waiting for a response, other than to a side request */
	bool has_waited;  /* the same for any request */
	bool was_closed;  /* the peer closed a connection, or one could not be opened */
	bool was_slow;	  /* a response took longer than the profile's timeout */
	int closed_api;	  /* of the last request at which that happened */
	int retry_ms;	  /* of the pauses between retries */
	int topic_error;  /* the last error of CreateTopics, CreatePartitions or a mutation quota, or 0 */

	struct cf_step_failures failures;
	struct cf_failed_request stuck; /* the request that has ended the attempt */
	const struct cf_break *blocker; /* the last one that cf_trail_find_blocker() has returned */
	bool announces_waits;		/* for set-up and the basics, until it has announced one */
	int64_t began_at;
	bool tests_hook;	/* which may be what breaks the request, so the case judges the failure */
	bool has_passed_before; /* the case, in the baseline */

	/* The terms of this attempt. */
	bool is_patient;	 /* new links wait CF_CLIENT_PATIENCE timeouts for a response */
	bool keeps_topics;	 /* until the end of the run */
	int capped_api, ceiling; /* the newest version to send of one API; that is negative for none */

	char step[64];		/* how a reason names the current step, or "" */
	json_t *trailing_bytes; /* API name -> the description of its first response with such bytes; or NULL */
};

/* Records the requests of the calling thread until cf_trail_end(). */
void cf_trail_begin(struct cf_trail *trail, const struct cf_target *target);
void cf_trail_end(struct cf_trail *trail);
/* Returns the recorded request as a new object with the members of a step: "requestHex" and, as far as it can be
 * decoded, "api", "version" and "request". It also has "sentAt", "unlikely", "held", and "familiar" if the broker has
 * survived its shape. NULL if nothing was sent. */
json_t *cf_trail_request(const struct cf_trail *trail);
/* The id of the case that the calling thread runs, or NULL. */
const char *cf_trail_case(void);

/* Whether the calling thread's attempt, or the whole run, has a client's patience. `limits` may be NULL. */
bool cf_trail_is_patient(const struct cf_limits *limits);
/* Whether a topic is left to the final sweep, instead of being deleted now. It is then counted. */
bool cf_trail_keeps_topic(struct cf_limits *limits);
/* When the wait for a response to a request that was sent then begins. Once a step has waited in vain on one
 * connection, the requests on its others have had that time too. */
int64_t cf_trail_wait_start(int64_t sent_at);

/* Fails with KT_EABSENT if the request must not be sent (broken.h). */
int cf_trail_admit(const struct cf_limits *limits, int api, int version, json_t *body, struct kt_err *err);
/* The version of cf_broken_ceiling(), as far as it applies to the current case. */
int cf_trail_ceiling(const struct cf_limits *limits, int api);
/* The broken request that the current step has met, or NULL. `error` is the code that has failed the step, or 0. */
const struct cf_break *cf_trail_find_blocker(int error);
/* For cf_side_begin() and cf_side_end(): the second forgets the failures and timeouts since the first. */
struct cf_trail_mark cf_trail_mark(void);
void cf_trail_rewind(const struct cf_trail_mark *mark);
/* Whether a retry is pointless, because the last request has only ever got that error. */
bool cf_trail_is_futile(void);
/* The time after which cf_trail_note_waiting() tells the user what the thread waits for; or 0. */
int cf_trail_notice_ms(void);

/* These do nothing in a thread without a trail. */
void cf_trail_note_request(const void *frame, size_t size);
void cf_trail_note_waiting(void);
void cf_trail_note_retry(int pause_ms);
void cf_trail_note_refusal(const char *host, int port);
/* After the kit itself has restarted the broker, they are no sign of a crash. */
void cf_trail_forget_refusals(void);
/* Also forgets the recorded request. */
void cf_trail_forget(void);
/* `code` is the result of waiting for a response: KT_OK, KT_ETIMEOUT, or another error of the connection. */
void cf_trail_note_wait(const struct cf_link *link, int code);
/* `error` is the first one in the response, or 0. */
void cf_trail_note_response(int api, int version, int error);
void cf_trail_note_error(int api, int error);
void cf_trail_note_step(size_t number, const char *verb);
void cf_trail_note_trailing_bytes(int api, const char *description);
/* An attempt of a case begins, is ended by a step or the set-up, or has its verdict. */
void cf_trail_note_attempt(void);
void cf_trail_note_stop(void);
void cf_trail_note_cleanup(void);

#endif
