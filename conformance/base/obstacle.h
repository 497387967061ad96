/* What can keep a case from judging the broker. attempts.c has the table of their consequences. */
#ifndef KASSAY_CONFORMANCE_OBSTACLE_H
#define KASSAY_CONFORMANCE_OBSTACLE_H

enum cf_obstacle {
	CF_NO_OBSTACLE,
	/* The kit itself */
	CF_OBSTACLE_GUARD,	 /* the request needs --cluster-wide */
	CF_OBSTACLE_WITHHELD,	 /* it could make this broker apply a validation, or log a secret */
	CF_OBSTACLE_UNCHECKED,	 /* the check for that got no response */
	CF_OBSTACLE_FOREIGN_ID,	 /* it has an id that may belong to another client */
	CF_OBSTACLE_NO_JOURNAL,	 /* it would change the cluster, and the undo journal cannot be written */
	CF_OBSTACLE_LATE_CLIENT, /* the kit's client missed a deadline of the protocol, or reordered its records */
	CF_OBSTACLE_SIGNAL,	 /* the run was interrupted */
	CF_OBSTACLE_BLOCKED,	 /* another case has shown that the request does not work (target/broken.h) */
	/* The cluster's configuration. "Unclear" is what may also be a bug. */
	CF_OBSTACLE_NO_FEATURE,	   /* the broker declines what is optional */
	CF_OBSTACLE_NOT_OFFERED,   /* the request belongs to a workflow whose APIs the broker does not list */
	CF_OBSTACLE_LIMIT,	   /* a broker config rules out the request */
	CF_OBSTACLE_OTHER_SETTING, /* a config differs from the one that the case assumes */
	CF_OBSTACLE_UNCLEAR_SETTING,
	CF_OBSTACLE_DENIAL, /* for lack of an ACL */
	CF_OBSTACLE_POLICY, /* a denial that no ACL would lift */
	CF_OBSTACLE_UNCLEAR_DENIAL,
	CF_OBSTACLE_TOPIC_DENIAL, /* the same for a new topic, whose room other cases may have taken */
	CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL,
	CF_OBSTACLE_NO_ROOM,	  /* a topic was rejected with an error that no known limit accounts for */
	CF_OBSTACLE_WRONG_LEADER, /* the cluster has not placed a partition where the case needs it */
	CF_OBSTACLE_UNCLEAR,	  /* the outcome cannot be established, and a repeat could not undo that */
	/* Passing conditions */
	CF_OBSTACLE_QUOTA,	   /* a mutation quota rejected a request that cannot be sent again */
	CF_OBSTACLE_QUOTA_WAIT,	   /* it rejected a request that the step sends again for as long as it may wait */
	CF_OBSTACLE_THROTTLE,	   /* a quota emptied a Fetch response */
	CF_OBSTACLE_RETRIABLE,	   /* an error that clients retry */
	CF_OBSTACLE_ONE_WAY_CLOSE, /* the only way to report such an error to a producer with acks=0 */
	CF_OBSTACLE_TIMEOUT,	   /* the kit waits less long than clients do */
	CF_OBSTACLE_CLOSE,	   /* unlike clients, a case does not go on after a closed connection */
	CF_OBSTACLE_SESSION_END,   /* a SASL session expired */
	CF_OBSTACLE_RETENTION,	   /* records with old timestamps were deleted */
	CF_OBSTACLE_RESEND,	   /* a producer without idempotence retried a batch */
	CF_OBSTACLE_SLOW_STOP,	   /* the broker had to be killed, although the case needs a clean stop */
	CF_OBSTACLE_SHARED_STATE,  /* another client may have changed the cluster's state */
	CF_NOBSTACLES
};

#endif
