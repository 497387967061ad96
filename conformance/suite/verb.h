/* What a step of a case can do. Each verb's file defines one descriptor, and other code decides from that. */
#ifndef KASSAY_CONFORMANCE_VERB_H
#define KASSAY_CONFORMANCE_VERB_H

#include "conformance/base/event.h"
#include "conformance/base/kind.h"
#include "conformance/base/obstacle.h"
#include "lib/text/json.h"

struct cf_run;
struct cf_session;
struct cf_undo;

enum cf_arg_type {
	CF_ARG_STR, CF_ARG_INT, CF_ARG_BOOL, CF_ARG_OBJECT, CF_ARG_ARRAY, CF_ARG_EDITS, CF_ARG_PATH, CF_ARG_VERSION,
	CF_ARG_ANY
};

/* A member of a verb's object. */
struct cf_arg {
	const char *name;
	enum cf_arg_type type;
	bool need;
	const char *help;
};

/* How the answer to a step came about. */
enum cf_fate {
	CF_KEPT,              /* a request behind it on the same connection was answered */
	CF_CLOSED,            /* the peer closed or reset the connection */
	CF_SILENT,            /* still open, but it answers nothing any more */
	CF_UNASKED,           /* a frame came on it that answers no request */
	CF_NO_CONNECTION,     /* the step judges none */
	CF_EXPIRED,           /* closed while its SASL session was due for renewal, which may be the cause */
};

/* Whether a verb that ends with this code has failed its step. */
static inline bool cf_is_broker_fault(int code)
{
	return code == KT_EWRONG || code == KT_ECORRUPT;
}

/* What a verb found out. All JSON is owned. */
struct cf_outcome {
	bool answered;        /* the verb has a result; false is reported as a missing response */
	int64_t elapsed_ms;   /* from the request to its response */
	enum cf_fate fate;
	json_t *body;         /* whole answer, NULL if there is none */
	json_t *subject;      /* what the expectation is matched against; part of body or of its own */
	json_t *at;           /* string: the path of subject in body, if it was selected by one */
	json_t *evidence;     /* object: request, response, what was found out on the way */
	enum cf_kind kind;    /* of the failure that the verb reports with KT_EWRONG, if it knows more than that */
	enum cf_obstacle obstacle;   /* that explains the verb's error, if only the verb can tell */
	char field[100];      /* that is wrong in that case, or "" */
	bool is_side_check;   /* what has failed only reads, and is not the case's subject, so the case can go on */
	int64_t idle_ms;      /* if the connection ended instead of a response: how long it had been quiet */
	bool session_ended;   /* an expired SASL session may have cost the step a response or a ping */
};

#define CF_SESSION_ENDED                                                                                  \
	"the broker closed the connection, probably because the SASL session expired before it read the " \
	"request; see connections.max.reauth.ms"

/* Ends a step that an expired SASL session has interrupted. Its case is repeated, or else inconclusive. */
static inline int cf_outcome_expire(struct cf_outcome *out, struct kt_err *err)
{
	out->session_ended = true;
	return kt_fail(err, KT_ECLOSED, CF_SESSION_ENDED);
}

/* Frees what it has, and leaves it empty. */
static inline void cf_outcome_fini(struct cf_outcome *out)
{
	json_decref(out->body);
	json_decref(out->subject);
	json_decref(out->at);
	json_decref(out->evidence);
	*out = (struct cf_outcome){0};
}

/* args are expanded and of the right types. Fills out; an error means that the question could not be put: KT_ENET,
 * KT_ECLOSED, KT_ETIMEOUT, KT_EPEER and KT_EREJECTED make the case inconclusive, KT_EABSENT unsupported, any other an
 * error. With KT_EWRONG the step fails, and so it does with KT_ECORRUPT (link.h): an answer on the way to it cannot be
 * read. */
typedef int cf_verb_fn(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err);

/* The same with a smaller scope. */
typedef int cf_session_verb_fn(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err);
typedef int cf_undo_verb_fn(struct cf_undo *undo, json_t *args, struct cf_outcome *out, struct kt_err *err);

enum cf_verb_flag {
	/* How its steps are judged. */
	CF_VERB_NEEDS_EXPECT = 1 << 0,        /* a step without an expectation checks nothing */
	CF_VERB_JUDGES_DENIALS = 1 << 1,      /* a denial is among its results, and no obstacle */
	CF_VERB_JUDGES_REJECTIONS = 1 << 2,   /* it sends many requests, and judges each rejection itself */
	CF_VERB_FILLS_GRID = 1 << 3,          /* it tries a grid of rules by paths */
	CF_VERB_COMPARES_RECORDS = 1 << 4,    /* it consumes, and compares each record with the produced one */
	CF_VERB_AWAITS_RECORDS = 1 << 5,      /* it can only wait for records, so a stall may be a timeout */

	/* What it sends. */
	CF_VERB_HAS_API = 1 << 6,             /* its subject comes from the responses to the descriptor's `api` */
	CF_VERB_TAKES_REQUEST = 1 << 7,       /* its arguments "api" and "body" describe a request */
	CF_VERB_RACES = 1 << 8,               /* it sends its argument "requests" concurrently */
	CF_VERB_GENERATES_REQUESTS = 1 << 9,  /* nobody has reviewed them, so the guard always checks them */
	CF_VERB_TRIES_CONFIGS = 1 << 10,      /* many of them, in turn */
	CF_VERB_TRIES_SHARED_CONFIGS = 1 << 11,   /* without --cluster-wide, it only lists their rules */
	CF_VERB_LOADS_BROKER = 1 << 12,       /* so heavily that a shared cluster needs --cluster-wide */
	CF_VERB_RUNS_CLIENT = 1 << 13,        /* a real one, whose report is the subject */
	CF_VERB_USES_UNPRIVILEGED = 1 << 14,  /* the second principal, also in a step without `as` */

	/* What it reads. */
	CF_VERB_READS_LOG = 1 << 15,          /* once, so it may see only the replicated prefix */
	CF_VERB_READS_HISTORY = 1 << 16,      /* it checks the records or offsets that earlier steps have stored */
	CF_VERB_OBSERVES = 1 << 17,           /* it reads the observation channel of the tested broker */
	CF_VERB_NEEDS_OBSERVER = 1 << 18,     /* a control of an observer's case leaves its steps out */

	/* What it changes. */
	CF_VERB_STARTS_PRODUCER = 1 << 19,
	CF_VERB_WRITES_RECORDS = 1 << 20,     /* generated ones, which include the unusual records of the basics */
	CF_VERB_REMOVES_RECORDS = 1 << 21,
	CF_VERB_HIDES_CHANGES = 1 << 22,      /* it changes the broker by other means than the case's own requests */
	CF_VERB_RESTARTS_NODE = 1 << 23,      /* for its case alone */
	CF_VERB_BOUNCES = 1 << 24,            /* it shares a restart with other cases, and compares the logs */
	CF_VERB_WAITS = 1 << 25,              /* it lets time pass: its argument "ms", if it has one */
	CF_VERB_ABANDONS_MEMBER = 1 << 26,    /* whose session must then expire */
};

/* The members that an expectation may name. */
struct cf_verb_subject {
	enum { CF_OWN_SUBJECT, CF_RESPONSE, CF_RESPONSES } origin;   /* the last: to its argument "requests" */
	const char *members;    /* in the form of struct cf_spelling; beyond those of a response's schema */
	const char *argument;   /* that the step must have, or NULL */
};

struct cf_access;
typedef void cf_access_fn(void *arg, const struct cf_access *access);
/* Visits the accesses of a step with these arguments. */
typedef void cf_step_access_fn(json_t *args, cf_access_fn *visit, void *arg);

/* The lists of a descriptor. */
#define CF_SUBJECTS(...) ((const struct cf_verb_subject[]){__VA_ARGS__, {0}})
#define CF_ACCESSES(...) ((const struct cf_access[]){__VA_ARGS__, {0}})

struct cf_verb {
	const char *name, *help;
	const struct cf_arg *args;     /* ends with a NULL name */

	/* Exactly one is set. Its first parameter is all that the verb may change: a session has the connections and
	 * names, an undo also the changes to the cluster, and a run also the ledgers and the history of the actors. */
	cf_session_verb_fn *with_session;
	cf_undo_verb_fn *with_undo;
	cf_verb_fn *with_run;

	unsigned flags;                         /* enum cf_verb_flag */
	unsigned (*more_flags)(json_t *args);   /* those that depend on a step's arguments; or NULL */
	unsigned follows;                       /* a drawn step needs a step of its actor with this flag; or 0 */
	int api;                                /* with CF_VERB_HAS_API */
	enum cf_case_event event;               /* that its steps bring about */
	const char *event_arg;                  /* only if this argument is true; or NULL */
	const char *workflow;                   /* that is to blame for a failure that names no API; or NULL */

	/* The first that fits applies. Without one, the subject is a part of a response. */
	const struct cf_verb_subject *subjects;
	/* Returns the phrase for a wrong value in `field` of the subject, if no response has it. May be NULL. */
	const char *(*symptom)(const char *field, json_t *subject);

	/* Each may be NULL. */
	const struct cf_access *accesses;       /* `name` is the path of the argument that names the resource */
	cf_step_access_fn *more_accesses;       /* those that depend on other arguments, too */
	cf_step_access_fn *control_accesses;    /* through the fakebroker's control API; the arguments are expanded */
};

/* The API of the verb's subject, or -1 if it has no fixed one. */
static inline int cf_verb_api(const struct cf_verb *verb)
{
	return verb->flags & CF_VERB_HAS_API ? verb->api : -1;
}

/* Are all members known, those that are needed there, and of the right type? A string that is a variable passes for any
 * type unless expanded is set. obj is the verb's object. */
int cf_args_check(const struct cf_verb *verb, struct kt_obj *obj, bool expanded);

#endif
