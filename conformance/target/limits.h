/* The limits of a target that a run discovers and adapts to. All links to the target's brokers share them. Only the
 * atomic members may change while cases run concurrently. Every function accepts NULL for no limits. */
#ifndef KASSAY_CONFORMANCE_LIMITS_H
#define KASSAY_CONFORMANCE_LIMITS_H

#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "conformance/target/crash_watch.h"
#include "conformance/target/proofs.h"
#include "lib/client/response.h"

/* The default timeout times this is the request.timeout.ms of Java and librdkafka. */
enum { CF_CLIENT_PATIENCE = 6 };
/* More than a whole run creates, unless it repeats many cases. */
enum { CF_MAX_KEPT_TOPICS = 4000 };

/* What the cases have learned from reading effects back (run/verdict/effects.h). The arrays are by API key. */
enum { CF_WRITES_UNBLAMED, CF_WRITES_SUSPECTED, CF_WRITES_BLAMED };
enum { CF_METADATA_UNTRIED, CF_METADATA_ONLY_READS, CF_METADATA_UNCLEAR, CF_METADATA_CREATES };
struct cf_effect_record {
	atomic_int writes[KC_API_KEYS];	      /* whether an accepted request has had no effect, and fails the run */
	atomic_int silent_reads[KC_API_KEYS]; /* negative once a read has got a response */
	atomic_int metadata;
};

struct cf_limits {
	atomic_bool is_slow;		 /* every new link waits CF_CLIENT_PATIENCE timeouts for a response */
	int max_connections;		 /* if the broker reports a limit that a run can reach; else 0 */
	const char *connection_setting;	 /* the name of that limit */
	int factor_error;		 /* of CreateTopics with one replica, or 0 */
	int assignment_error;		 /* with a manual assignment */
	atomic_bool ignores_assignments; /* CreateTopics accepts one, but creates other partitions or replicas */
	int config_error;		 /* without --topic-config */
	json_t *unreadable;		 /* API name -> {"step": the first unreadable exchange, "ceiling": a version} */
	struct cf_defects *defects;	 /* see defects.h */
	struct cf_broken *broken;	 /* see broken.h */
	atomic_bool wants_plain_records; /* the broker has a fault that only null, empty or headers show */
	atomic_bool has_failure;	 /* a case has failed for certain; only then may the run take shortcuts */
	atomic_bool postpones_deletions; /* to the final sweep, because they may hang the broker */
	atomic_int kept_topics;		 /* that were to be left to it */
	atomic_bool has_leftovers;	 /* something of the run could not be removed */
	json_t *trial_runs;		 /* the run names of the set-up's trial topics, if those are left to it too */
	json_t *deletion_batch;		 /* see run/session/deletions.h */
	pthread_mutex_t batch_lock;
	struct cf_proofs proofs;     /* they have a lock, and may change at any time */
	json_t *peers;		     /* Metadata's other brokers that were up when the run began, or NULL */
	bool learns_versions;	     /* an unreadable response lowers the ceiling of its API */
	int ceiling_changes;	     /* set-up is repeated until this stops growing */
	pthread_mutex_t quota_queue; /* held while a topic is created or deleted, if has_quota */
	atomic_bool has_quota;	     /* a mutation quota has rejected a request */
	atomic_llong futile_ms[3]; /* of each API with a quota: the longest wait in vain since a request last passed */
	int64_t quota_wait_ms;	   /* for which set-up and undo wait in that queue; twice as long if patient */
	atomic_int silent_reads;   /* read-backs in a row that got no response */
	atomic_bool has_stayed_stale[KC_API_KEYS]; /* a step has waited in vain for this API to show a change */
	struct cf_effect_record effects;
	struct cf_crash_watch *crash_watch; /* NULL unless the cluster is shared */
	const atomic_int *stop;		    /* set by a signal handler, or by that watch; may be NULL */
	atomic_llong stopped_at;	    /* kc_now_ms() when a wait first noticed that, or 0 */
};

/* Returns NULL if there is no memory. */
struct cf_limits *cf_limits_new(void);
void cf_limits_free(struct cf_limits *limits);

static inline enum cf_crashed cf_limits_crashed(const struct cf_limits *limits)
{
	return cf_crash_watch_result(limits ? limits->crash_watch : NULL);
}

/* Makes the calling thread's waits end shortly after a signal, until kc_cancel_waits_if(NULL, NULL). */
void cf_limits_heed_signals(struct cf_limits *limits);

/* Whether a mutation quota applies to this API. */
bool cf_changes_topics(int api);
bool cf_is_over_quota(json_t *response);
/* Whether to send a request of such an API again, which the quota has been rejecting since `started_at`. It is not if
 * a wait of `wait_ms` has been in vain before, and after a signal only if it deletes a topic. Pauses before it returns
 * true. */
bool cf_quota_retry(struct cf_limits *limits, int api, int64_t started_at, int64_t wait_ms);
/* Notes that the quota has let a request of such an API pass. */
void cf_quota_passed(struct cf_limits *limits, int api);
/* Whether brokers use this error to deny a valid topic: for a policy, a lack of room or a feature they omit. */
bool cf_is_topic_limit(int error);

/* The workflow that depends on an API which set-up uses; NULL for other APIs. */
const char *cf_set_up_workflow(int api);
/* The newest version to send if a request leaves the choice. */
int cf_limits_ceiling(const struct cf_limits *limits, int api);
/* Lowers the ceiling below the version of `step`, whose response is unreadable. If there was no older version to
 * choose, the ceiling is lifted again. */
void cf_limits_avoid(struct cf_limits *limits, json_t *step);
/* Whether that has happened. */
bool cf_limits_tried_all_versions(const struct cf_limits *limits, int api);

#endif
